//! `tom status`: the running node's state in words, and the problems that its user has to fix.
//!
//! A line is left out if the node has nothing to say in it, as one of an earlier release may not.

mod reachability;
mod roles;

use serde_json::json;
use tom::api::reply::Queue;
use tom::api::request;

use super::control::status::{Link, Network, Status};
use super::control::{self, Connection};
use super::who::Directory;
use super::{Common, DONE, say};

/// A queue that is this full gets a warning, while there is still time to act.
const NEARLY_FULL_PERCENT: u32 = 75;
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
    for line in lines(&control::read(&json)?, &names) {
        say::line(line);
    }
    #[cfg(feature = "cli")]
    {
        let mut announcer = super::waiting::Announcer::new(tokio::time::Instant::now());
        for line in super::waiting::news(common, &mut node, &mut announcer).await? {
            say::line(format_args!("for you    {line}"));
        }
    }
    Ok(DONE)
}

/// The size of the network as text, estimated from the nearest positions in the ring.
pub(crate) fn size(network: &Network) -> String {
    let size = network.size;
    if size == 0 {
        return "an unknown number of nodes".into();
    }
    if network.size_error_percent >= 100 {
        return format!("{size} or more nodes");
    }
    let error = size.saturating_mul(network.size_error_percent) / 100;
    format!("{} to {} nodes", size - error, size.saturating_add(error))
}

fn lines(status: &Status, names: &Directory) -> Vec<String> {
    let counters = &status.counters;
    let network = &status.network;
    let listening = match &status.proxy {
        Some(proxy) => format!("nowhere; every link goes through {proxy}"),
        None => format!("{} (udp)", status.listen),
    };
    let mut lines = vec![
        format!("address    {}", status.address),
        format!("listening  {listening}, up {}", say::span(status.uptime_s)),
        format!(
            "messages   {} sent, {} proven delivered, {} received, {} wait for `tom listen`",
            counters.sent, counters.delivered, counters.received, status.waiting,
        ),
        format!(
            "relaying   {} handed on for others, {} proofs carried back",
            counters.forwarded, counters.acks_passed,
        ),
    ];
    lines.extend(super::tcp::status_line(status));
    for warning in warnings(status) {
        // A warning may end with an address, which gets its name here.
        lines.push(match warning.rsplit_once(' ') {
            Some((start, party)) => format!("{start} {}", names.name(party)),
            None => warning,
        });
    }
    if network.neighbours > 0 {
        let serves = if network.serves {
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
        lines.extend(ring(network));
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
    if network.kept > 0 {
        lines.push(format!(
            "custody    {} messages, {} bytes, for others who are away",
            network.kept, network.kept_bytes,
        ));
    }
    if status.proxy.is_none() {
        lines.extend(reachability::lines(status.reachability.as_ref()));
    }
    if let Some(radio) = &status.radio {
        lines.extend(super::radio::lines(radio, names));
    }
    lines.push(format!("links      {}", status.links.len()));
    lines.extend(status.links.iter().map(|entry| link(entry, names)));
    let unused: u64 = status.drops.iter().map(|drop| drop.count).sum();
    if unused > 0 {
        lines.push(format!(
            "unused     {unused} packets: late, repeated, damaged or for nobody known here (`tom --json status` tells them apart)"
        ));
    }
    lines
}

/// The node's place in the ring. A node of release 0.1 reports none.
fn ring(network: &Network) -> Option<String> {
    let homes = match network.homes? {
        1 => "1 home".to_owned(),
        count => format!("{count} homes"),
    };
    Some(match &network.position {
        Some(position) => format!("ring       in it, at position {position}; {homes}"),
        None => format!("ring       not in it; {homes}"),
    })
}

fn link(link: &Link, names: &Directory) -> String {
    let how = if link.dialed { "dialled" } else { "accepted" };
    let whole_ms = link.rtt_us / 1_000;
    let tenths = link.rtt_us % 1_000 / 100;
    format!(
        "  {}  at {}, {how}, up {}, round trip {whole_ms}.{tenths} ms",
        names.full_name(&link.peer),
        super::tcp::place(link),
        say::span(link.age_s),
    )
}

/// Prints the node's problems to stderr, after a message was not proven: they may be the cause.
pub(crate) fn warn(json: bool, status: &Status) {
    for warning in warnings(status) {
        let (subject, what) = warning.split_once(' ').unwrap_or_default();
        let text = format!("this node's {subject}: {}", what.trim_start());
        say::note(json, json!({ "problem": subject }), &text);
    }
}

/// Problems that the user has to fix.
fn warnings(status: &Status) -> Vec<String> {
    let mut lines = Vec::new();
    if status.store_fails() {
        lines.push("store      takes nothing, so messages wait: is its disk full?".into());
    }
    if status.twin.is_some() {
        lines.push(
            "identity   another node runs with it and gets part of its messages: end one of the two"
                .into(),
        );
    } else if status.copied {
        lines.push(
            "identity   its files were copied or put back: no other node may run with the other copy"
                .into(),
        );
    }
    if status.doubts_grants {
        lines.push(
            "grants     a revocation may be lost, so earlier ones are shut: check them, then run `tom grants --confirm`"
                .into(),
        );
    }
    if status.network.no_room {
        lines.push(
            "home       none found, since the nodes that can be dialled are full: the network needs more of them"
                .into(),
        );
    }
    if let Some(queues) = &status.queues {
        lines.extend(nearly_full(&queues.outgoing, "outbox", "for"));
        lines.extend(nearly_full(&queues.incoming, "inbox", "from"));
    }
    for recipient in &status.slowed_by {
        lines.push(format!(
            "pace       it has written much as a stranger, and is slowed by {recipient}"
        ));
    }
    lines.extend(super::proxy::warning(status));
    lines.extend(clock(status));
    lines.extend(status.radio.as_ref().and_then(super::radio::warning));
    lines
}

fn nearly_full(queue: &Queue, name: &str, relation: &str) -> Option<String> {
    let percent = queue.full_percent;
    if percent < NEARLY_FULL_PERCENT {
        return None;
    }
    let messages = queue.messages;
    let party = queue.heaviest?;
    Some(format!(
        "{name:10} {percent} % full: {messages} messages wait in the store, most {relation} {party}"
    ))
}

/// What is wrong with this machine's clock, if anything is.
fn clock(status: &Status) -> Option<String> {
    let ahead = status.clock_ahead_s;
    if ahead == 0 {
        return None;
    }
    let off = say::span(ahead.unsigned_abs());
    let which = if ahead > 0 { "ahead of" } else { "behind" };
    // With a single neighbour there is no majority.
    let advice = if status.links.len() < 2 {
        "check which of the two is wrong, and "
    } else {
        ""
    };
    Some(format!(
        "clock      {off} {which} the neighbours'; {advice}set it right"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_of_the_first_release_has_no_twin() {
        let warnings = |json| warnings(&control::read(&json).unwrap());
        assert_eq!(warnings(json!({ "store": "works" })), [""; 0]);
        assert_eq!(warnings(json!({ "twin": "tom1" })).len(), 1);
    }
}
