//! The option `--carrier`: links over a serial line, the pipes of a program, or stdin and stdout.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | what the command says about carriers |
//! | `option.rs` | the option's syntax |
//! | `open.rs` | opening one |
//! | `keep.rs` | opening it again after a loss |

mod keep;
mod open;
pub(crate) mod option;

use tom::api::reply::{CarrierStats, Gateway};
use tom::local_api::status::{Bus, BusStatus, Link, Status};

use crate::shared::Common;
use crate::shared::control::{self, Connection};
use crate::shared::output::say;
use crate::shared::people::who::Directory;
pub(crate) use keep::Kept;
pub(crate) use open::{check_stdio, stdio};

/// The lines of `tom status` about the carriers that are open, and about the gateway.
pub(crate) fn lines(status: &Status, names: &Directory) -> Vec<String> {
    let aside = match status.driver.proxy {
        Some(_) => ", and does not go through the proxy",
        None => "",
    };
    let mut lines = Vec::new();
    for stats in status.carrier_stats.iter().flatten() {
        let mut states = status.driver.carriers.iter();
        let state = states.find(|state| state.id == Some(stats.id));
        let name = state.map_or("of `tom attach`", |state| &state.name);
        let metered = if stats.metered { " and metered" } else { "" };
        lines.push(format!(
            "carrier    {} is open{metered}{aside}",
            say::printable(name)
        ));
        lines.push(figures(stats));
        // Otherwise it is among the warnings.
        if state.is_none_or(|state| state.error.is_none()) {
            lines.extend(stats.advice.iter().map(|why| format!("  no link: {why}")));
        }
    }
    lines.extend(status.gateway.iter().map(|it| gateway(it, names)));
    lines
}

fn figures(stats: &CarrierStats) -> String {
    let speed = stats.bytes_per_s.map(|it| format!(", {it} bytes a second"));
    format!(
        "  {} bytes in, {} out, {} packets damaged, {} repeated{}",
        stats.bytes_in,
        stats.bytes_out,
        stats.damaged,
        stats.repeats,
        speed.unwrap_or_default(),
    )
}

fn gateway(gateway: &Gateway, names: &Directory) -> String {
    let does = match (gateway.holds_mail, gateway.gives_time) {
        (true, true) => "holds this node's mail, and gives it the time",
        (true, false) => "holds this node's mail",
        (false, _) => "gives this node the time",
    };
    let name = names.name(&gateway.address.to_string());
    format!("gateway    {name} {does}")
}

/// Those about the others.
pub(crate) fn warnings(status: &Status) -> impl Iterator<Item = String> {
    status.driver.carriers.iter().filter_map(|carrier| {
        let why = carrier.error.as_ref()?;
        let trouble = match carrier.id {
            Some(_) => "gives no link",
            None => "is tried again and again",
        };
        let line = format!("carrier    {} {trouble}: {why}", carrier.name);
        Some(say::printable(&line))
    })
}

/// The bus in the JSON of a status.
pub(crate) fn bus(status: &serde_json::Value) -> anyhow::Result<Option<Bus>> {
    if tom::flavour::ROUTER {
        return Ok(None);
    }
    Ok(control::read::<BusStatus>(status)?.bus)
}

pub(crate) fn bus_lines(bus: &Bus, names: &Directory) -> Vec<String> {
    let mut lines = vec![format!(
        "bus        {} packets sent, {} heard",
        bus.sent, bus.heard
    )];
    if !bus.guests.is_empty() {
        lines.extend(crate::shared::radio::guest_lines(&bus.guests, names));
    }
    lines
}

pub(crate) fn carries(link: &Link) -> bool {
    link.transport == "carrier"
}

/// Whether the running node has a link with this peer, and only over carriers. Its silence then means little.
pub(crate) async fn is_only_link(common: &Common, peer: tom::Address) -> bool {
    let Ok(Some(mut node)) = Connection::find(common).await else {
        return false;
    };
    let Ok(status) = node.status().await else {
        return false;
    };
    let peer = peer.to_string();
    let mut links = status.links.iter().filter(|link| link.peer == peer);
    status.has_link(&peer) && links.all(carries)
}
