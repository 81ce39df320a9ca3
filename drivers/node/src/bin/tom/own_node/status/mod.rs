//! `tom status`: the running node's state in words. A summary for people comes first, and then the lines that scripts read.
//!
//! A line is left out if the node has nothing to say in it.

mod reachability;
mod roles;
#[cfg(feature = "cli")]
mod summary;

use tom::api::reply::Rendezvous;
use tom::api::request;
use tom::local_api::status::{Bus, Link, Network, Status};

use crate::people::peers::size;
use crate::shared::control::{self, Connection};
use crate::shared::output::{say, warnings};
use crate::shared::people::who::Directory;
use crate::shared::{Common, DONE, meet};

const HOUR_MS: u64 = 3_600_000;

pub(crate) async fn run(common: &Common) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let mut node = Connection::running(common).await?;
    let json = node.call_for_json(request::Status::new().into()).await?;
    if common.json {
        say::line(json);
        return Ok(DONE);
    }
    let names = Directory::ask(&dir, Some(&mut node)).await?;
    let bus = crate::shared::carrier::bus(&json)?;
    let status: Status = control::read(&json)?;
    #[cfg(feature = "cli")]
    let all = {
        let summary = summary::Summary::ask(common, &mut node, &status).await?;
        let details = lines(&status, bus.as_ref(), &names, summary.reach.is_local());
        let for_you = summary
            .offers
            .iter()
            .map(|line| format!("for you    {line}"));
        let first = summary.lines(&status, bus.as_ref());
        let retired = retirements(&mut node, &names).await;
        [
            first,
            vec![String::new()],
            details,
            retired,
            for_you.collect(),
        ]
        .concat()
    };
    #[cfg(not(feature = "cli"))]
    let all = lines(&status, bus.as_ref(), &names, false);
    all.iter().for_each(say::line);
    Ok(DONE)
}

/// The retired keys that somebody has still to hear of, and the node's own.
#[cfg(feature = "cli")]
async fn retirements(node: &mut Connection, names: &Directory) -> Vec<String> {
    let all = node.call(request::Retirements::new()).await;
    let mut lines = Vec::new();
    for retired in all.unwrap_or_default() {
        let address = retired.address.to_string();
        let name = crate::shared::people::who::without_suffix(&names.name(&address));
        if retired.recalling_at > 0 {
            lines.push(format!(
                "retired    {name}; holders may still have your mail for it, see `tom retired`"
            ));
        }
        match retired.untold.len() {
            0 if !names.is_own(&address) => {}
            0 => lines.push(format!(
                "retired    {name}; make a new identity in another folder"
            )),
            count => lines.push(format!(
                "retired    {name}; {count} have not proven that they have heard, see `tom retired`"
            )),
        }
    }
    lines
}

fn meeting(rendezvous: &Rendezvous, names: &Directory) -> Vec<String> {
    let state = match &rendezvous.outside {
        _ if !rendezvous.dht_answers => "the DHT does not answer".into(),
        Some(outside) => format!("through the DHT, which has seen this node at {outside}"),
        None => "through the DHT, whenever somebody is expected or missing".into(),
    };
    let mut lines = vec![format!("meeting    {state}")];
    for sought in &rendezvous.sought {
        let name = names.name(&sought.address.to_string());
        lines.push(format!("  {name} {}", meet::progress(sought.code)));
    }
    lines
}

/// `is_local`: the node's invite works from no other network.
fn lines(status: &Status, bus: Option<&Bus>, names: &Directory, is_local: bool) -> Vec<String> {
    let counters = &status.counters;
    let network = &status.network;
    let listening = match &status.driver.proxy {
        Some(proxy) => format!("nowhere; every link goes through {proxy}"),
        None => format!("{} (udp)", status.driver.listen),
    };
    let mut lines = vec![
        format!("address    {}", status.address),
        format!("listening  {listening}, up {}", say::span(status.uptime_s)),
        format!(
            "messages   {} sent, {} proven delivered, {} received, {} wait for `tom listen`",
            counters.sent, counters.delivered, counters.received, status.driver.waiting,
        ),
        format!(
            "relaying   {} handed on for others, {} proofs carried back",
            counters.forwarded, counters.acks_passed,
        ),
    ];
    lines.push(format!("release    {}", status.driver.release));
    lines.extend(crate::shared::options::tcp::status_line(status));
    for warning in warnings::lines(status) {
        // A warning may end with an address, which gets its name here.
        lines.push(match warning.rsplit_once(' ') {
            Some((start, party)) => format!("{start} {}", names.name(party)),
            None => warning,
        });
    }
    if network.neighbours > 0 {
        let serves = if network.serves && is_local {
            "strangers can dial this node, but only from its own network"
        } else if network.serves {
            "strangers can dial this node"
        } else {
            "nobody dials this node; relays hand on to it"
        };
        lines.push(format!(
            "network    {} neighbours, {} others known; {} can be dialled; {serves}",
            network.neighbours,
            network.peers,
            size(network),
        ));
        lines.push(ring(network));
    }
    lines.extend(roles::lines(status));
    for stranger in &status.slowed {
        lines.push(format!(
            "slowed     a stranger with {} messages, to {} an hour; answer or name them to end that: {}",
            stranger.debt,
            HOUR_MS / stranger.interval_ms.max(1),
            names.full_name(&stranger.address.to_string()),
        ));
    }
    for declined in &status.declines {
        let promise = declined.promise.replace('_', " ");
        lines.push(format!("gives up   {promise}: {}", declined.reason));
    }
    if network.kept > 0 {
        lines.push(format!(
            "custody    {} messages, {} bytes, for others who are away",
            network.kept, network.kept_bytes,
        ));
    }
    if status.driver.proxy.is_none() {
        lines.extend(reachability::lines(
            &status.driver.reachability,
            &status.links,
        ));
    }
    if let Some(rendezvous) = &status.rendezvous {
        lines.extend(meeting(rendezvous, names));
    }
    if let Some(radio) = &status.driver.radio {
        lines.extend(crate::shared::radio::lines(radio, names));
    }
    lines.extend(crate::shared::carrier::lines(status, names));
    let mut links = format!("links      {}", status.links.len());
    if !tom::flavour::ROUTER {
        if let Some(bus) = bus {
            lines.extend(crate::shared::carrier::bus_lines(bus, names));
            if !status.links.iter().any(crate::shared::carrier::carries) {
                links += " besides the bus, which reaches its nodes without one";
            }
        } else if status.driver.radio.is_some() {
            links += " besides the radio, which reaches its nodes without one";
        }
    }
    lines.push(links);
    lines.extend(status.links.iter().map(|entry| link(entry, names)));
    let unused: u64 = status.drops.iter().map(|drop| drop.count).sum();
    if unused > 0 {
        lines.push(format!(
            "unused     {unused} packets: late, repeated, damaged or for nobody known here (`tom --json status` tells them apart)"
        ));
    }
    lines
}

/// The node's place in the ring.
fn ring(network: &Network) -> String {
    let homes = match network.homes {
        1 => "1 home".to_owned(),
        count => format!("{count} homes"),
    };
    match &network.position {
        Some(position) => format!("ring       in it, at position {position}; {homes}"),
        None => format!("ring       not in it; {homes}"),
    }
}

fn link(link: &Link, names: &Directory) -> String {
    let how = if link.dialed { "dialled" } else { "accepted" };
    let whole_ms = link.rtt_us / 1_000;
    let tenths = link.rtt_us % 1_000 / 100;
    let round_trip = if crate::shared::carrier::carries(link) {
        String::new()
    } else {
        format!(", round trip {whole_ms}.{tenths} ms")
    };
    format!(
        "  {}  at {}, {how}, up {}{round_trip}",
        names.full_name(&link.peer),
        crate::shared::options::tcp::place(link),
        say::span(link.age_s),
    )
}
