//! The problems of a node that its user has to mend.

use serde_json::json;
use tom::api::reply::{self, Queue};
use tom::api::{Code, request};
use tom::local_api::status::Status;

use super::say;
use crate::shared::control::Connection;

/// A queue that is this full gets a warning, while there is still time to act.
const NEARLY_FULL_PERCENT: u32 = 75;

/// Takes the reply to `deposit`, if there was one.
pub(crate) fn warn_of_unkept(deposit: Option<reply::Done>) {
    if deposit.is_some_and(|done| !done.ok) {
        let text = "no other node holds some of your messages, so they cannot arrive while this one is off; \
                    or a holder has not confirmed a recall, so that message still can";
        say::note(json!({ "unkept": true }), text);
    }
}

/// A closed port gets a note and no error, since what has arrived earlier can still be read.
pub(crate) async fn note_if_closed(node: &mut Connection, port: &str) -> anyhow::Result<()> {
    let ports = node.call(request::Ports::new()).await?;
    if !ports.iter().any(|open| open.port == port) {
        let text = format!(
            "this port is closed, so nothing new will come; open it with `tom port {port} --allow WHO`"
        );
        say::note(json!({ "closed": port }), &text);
    }
    Ok(())
}

/// Prints the node's problems to stderr, after a message was not proven: they may be the cause.
pub(crate) fn warn(status: &Status) {
    for warning in lines(status) {
        let (subject, what) = warning.split_once(' ').unwrap_or_default();
        let text = format!("this node's {subject}: {}", what.trim_start());
        say::note(json!({ "problem": subject }), &text);
    }
}

/// Why a message waits, if its state does not say that already.
pub(crate) fn obstacle(message: &reply::Unsettled) -> Option<String> {
    let why = &message.reason;
    if message.code == Code::AwaitsUnpin {
        return Some(format!("{why}; if you know why, `tom unpin` lets it go"));
    }
    let is_plain = matches!(message.code, Code::AwaitsPeer | Code::NodeStopped);
    (!is_plain).then(|| why.clone())
}

/// Problems that the user has to fix.
pub(crate) fn lines(status: &Status) -> Vec<String> {
    let mut lines = Vec::new();
    if status.store_fails() {
        let why = status.driver.store_error.as_deref();
        let why = why.unwrap_or("is its disk full, or very slow?");
        lines.push(format!(
            "store      takes nothing new, so messages wait: {why}"
        ));
    }
    if let Some(damage) = &status.driver.store_damage {
        lines.push(format!("store      {damage}"));
    }
    if status.twin.is_some() {
        lines.push(
            "identity   another node runs with it and gets part of its messages: end one of the two"
                .into(),
        );
    } else if status.driver.copied {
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
    lines.extend(crate::shared::options::proxy::warning(status));
    lines.extend(crate::shared::carrier::warnings(status));
    lines.extend(clock(status));
    lines.extend(
        status
            .driver
            .radio
            .as_ref()
            .and_then(crate::shared::radio::warning),
    );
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
    if status.gateway.as_ref().is_some_and(|it| it.gives_time) {
        return Some(format!(
            "clock      {off} {which} the gateway's, whose time this node uses"
        ));
    }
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
    fn only_a_node_with_a_twin_is_warned_of_one() {
        let warnings = |json| lines(&crate::shared::control::read(&json).unwrap());
        assert_eq!(warnings(json!({ "store": "works" })), [""; 0]);
        assert_eq!(warnings(json!({ "twin": "tom1" })).len(), 1);
    }
}
