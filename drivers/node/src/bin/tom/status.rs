//! `tom status`

mod reachability;
mod roles;

use serde_json::{Value, json};
use tom::api::request;

use super::control::Conversation;
use super::who::Directory;
use super::{Common, DONE, say};

pub(crate) async fn run(common: &Common) -> anyhow::Result<u8> {
    let dir = common.dir()?;
    let mut node = Conversation::running(common).await?;
    let status = node.call(request::Status::new()).await?;
    if common.json {
        say::line(status);
    } else {
        for line in lines(&status, &Directory::ask(&dir, Some(&mut node)).await?) {
            say::line(line);
        }
    }
    Ok(DONE)
}

/// The size of the network as text, estimated from the nearest positions in the ring.
pub(crate) fn size(status: &Value) -> String {
    let at = |path| status.pointer(path).and_then(Value::as_u64).unwrap_or(0);
    let size = at("/network/size");
    match (size, at("/network/size_error_percent")) {
        (0, _) => "an unknown number of nodes".into(),
        (_, 100..) => format!("{size} or more nodes"),
        (_, error) => {
            let part = size.saturating_mul(error) / 100;
            format!("{} to {} nodes", size - part, size.saturating_add(part))
        }
    }
}

fn lines(status: &Value, names: &Directory) -> Vec<String> {
    let at = |path: &str| text(status.pointer(path));
    let array = |name: &str| status[name].as_array().into_iter().flatten();
    let mut lines = vec![
        format!("address    {}", at("/address")),
        format!(
            "listening  {} (udp), up {}",
            at("/listen"),
            say::span(number(status.get("uptime_s")))
        ),
        format!(
            "messages   {} sent, {} proven delivered, {} received, {} wait for `tom listen`",
            at("/counters/sent"),
            at("/counters/delivered"),
            at("/counters/received"),
            at("/waiting"),
        ),
        format!(
            "relaying   {} handed on for others, {} proofs carried back",
            at("/counters/forwarded"),
            at("/counters/acks_passed"),
        ),
    ];
    lines.extend(super::tcp::status_line(status));
    lines.extend(
        warnings(status)
            .into_iter()
            .map(|line| match line.rsplit_once(' ') {
                Some((start, party)) => format!("{start} {}", names.name(party)),
                None => line,
            }),
    );
    if at("/network/neighbours") != "0" {
        let serves = if at("/network/serves") == "true" {
            "strangers can dial this node"
        } else {
            "nobody dials this node; relays hand on to it"
        };
        lines.push(format!(
            "network    {} neighbours, {} others known; {} can be dialled; {serves}",
            at("/network/neighbours"),
            at("/network/peers"),
            size(status),
        ));
        lines.extend(ring(&status["network"]));
    }
    lines.extend(roles::lines(status));
    if at("/network/kept") != "0" {
        lines.push(format!(
            "custody    {} messages, {} bytes, for others who are away",
            at("/network/kept"),
            at("/network/kept_bytes"),
        ));
    }
    lines.extend(reachability::lines(&status["reachability"]));
    lines.extend(super::radio::lines(&status["radio"], names));
    lines.push(format!("links      {}", array("links").count()));
    lines.extend(array("links").map(|entry| link(entry, names)));
    let unused: u64 = array("drops").map(|drop| number(drop.get("count"))).sum();
    if unused > 0 {
        lines.push(format!(
            "unused     {unused} packets: late, repeated, damaged or for nobody known here (`tom --json status` tells them apart)"
        ));
    }
    lines
}

/// The node's place in the ring. A node of release 0.1 reports none.
fn ring(network: &Value) -> Option<String> {
    let homes = match network["homes"].as_u64()? {
        1 => "1 home".to_owned(),
        count => format!("{count} homes"),
    };
    Some(match network["position"].as_str() {
        Some(position) => format!("ring       in it, at position {position}; {homes}"),
        None => format!("ring       not in it; {homes}"),
    })
}

fn text(value: Option<&Value>) -> String {
    match value {
        Some(Value::String(text)) => text.clone(),
        other => other.map(Value::to_string).unwrap_or_default(),
    }
}

fn number(value: Option<&Value>) -> u64 {
    value.and_then(Value::as_u64).unwrap_or(0)
}

fn link(link: &Value, names: &Directory) -> String {
    let field = |name: &str| text(link.get(name));
    let peer = field("peer");
    let how = if field("dialed") == "true" {
        "dialled"
    } else {
        "accepted"
    };
    let us = number(link.get("rtt_us"));
    format!(
        "  {}  at {}, {how}, up {}, round trip {}.{} ms",
        names.full_name(&peer),
        super::tcp::place(link),
        say::span(number(link.get("age_s"))),
        us / 1_000,
        us % 1_000 / 100,
    )
}

/// Prints the node's problems to stderr, after a message was not proven: they may be the cause.
pub(crate) fn warn(json: bool, status: &Value) {
    for warning in warnings(status) {
        let (subject, what) = warning.split_once(' ').unwrap_or_default();
        let text = format!("this node's {subject}: {}", what.trim_start());
        say::note(json, json!({ "problem": subject }), &text);
    }
}

/// Problems that the user has to fix.
fn warnings(status: &Value) -> Vec<String> {
    let at = |path: &str| text(status.pointer(path));
    let mut lines = Vec::new();
    if at("/store") == "fails" {
        lines.push("store      takes nothing, so messages wait: is its disk full?".into());
    }
    if status["twin"].is_string() {
        lines.push(
            "identity   another node runs with it and gets part of its messages: end one of the two"
                .into(),
        );
    } else if at("/copied") == "true" {
        lines.push(
            "identity   its files were copied or put back: no other node may run with the other copy"
                .into(),
        );
    }
    if status["doubts_grants"] == true {
        lines.push(
            "grants     a revocation may be lost, so earlier ones are shut: check them, then run `tom grants --confirm`"
                .into(),
        );
    }
    lines.extend(nearly_full(&status["queues"]["outgoing"], "outbox", "for"));
    lines.extend(nearly_full(&status["queues"]["incoming"], "inbox", "from"));
    lines.extend(clock(status));
    lines.extend(super::radio::warning(&status["radio"]));
    lines
}

fn nearly_full(queue: &Value, name: &str, relation: &str) -> Option<String> {
    let percent = queue["full_percent"]
        .as_u64()
        .filter(|percent| *percent >= 75)?;
    let (messages, party) = (&queue["messages"], queue["heaviest"].as_str()?);
    Some(format!(
        "{name:10} {percent} % full: {messages} messages wait in the store, most {relation} {party}"
    ))
}

/// What is wrong with this machine's clock, if anything is.
fn clock(status: &Value) -> Option<String> {
    let ahead = status["clock_ahead_s"]
        .as_i64()
        .filter(|ahead| *ahead != 0)?;
    let off = say::span(ahead.unsigned_abs());
    let which = if ahead > 0 { "ahead of" } else { "behind" };
    // With a single neighbour there is no majority.
    let advice = if status["links"][1].is_null() {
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
        assert_eq!(warnings(&json!({ "store": "works" })), [""; 0]);
        assert_eq!(warnings(&json!({ "twin": "tom1" })).len(), 1);
    }
}
