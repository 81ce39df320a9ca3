//! Steps as lines of text, for the report of a failure.

use serde_json::Value;
use tom_core::error::DropReason;
use tom_core::wire::{Body, Envelope};

use super::step::Step;
use super::wire::{self, Frame};
use crate::craft::*;

/// Hex digits that are shown of an id or `ref`.
const ID_DIGITS: usize = 8;
/// Items that are shown of one step.
const MOST_ITEMS: usize = 4;
/// Steps that are shown from each end of a message's history.
const HISTORY_STEPS: usize = 8;
/// The port's last steps that are shown.
const LAST_STEPS: usize = 6;

/// A step, and the name of its node.
pub(super) struct Entry<'a> {
    pub(super) node: String,
    pub(super) step: &'a Step,
}

/// The steps that name this id or `ref`. Of a long history, the middle is left out.
pub(super) fn history(entries: &[Entry<'_>], reference: &str) -> String {
    let id = short(reference);
    let mut lines: Vec<String> = entries.iter().filter_map(|entry| line(entry, id)).collect();
    if lines.len() > 2 * HISTORY_STEPS {
        let middle = HISTORY_STEPS..lines.len() - HISTORY_STEPS;
        let gap = format!("\n    .. {} more steps", middle.len());
        lines.splice(middle, [gap]);
    }
    format!("\n  the steps that name {id}:{}", lines.concat())
}

/// The end of the port's steps.
pub(super) fn last_steps(entries: &[Entry<'_>]) -> String {
    let last = &entries[entries.len().saturating_sub(LAST_STEPS)..];
    let lines: String = last.iter().filter_map(|entry| line(entry, "")).collect();
    format!("\n  the port's last steps:{lines}")
}

/// A monotonic time as hours, minutes and seconds since the start.
pub(super) fn time(now: u64) -> String {
    let ms = now.saturating_sub(START);
    let seconds = ms / 1_000;
    format!(
        "{}:{:02}:{:02}.{:03}",
        seconds / 3_600,
        seconds / 60 % 60,
        seconds % 60,
        ms % 1_000
    )
}

/// The name and number of a drop reason.
pub(super) fn drop_name(number: u8) -> String {
    match DropReason::ALL
        .iter()
        .find(|reason| reason.code() == number)
    {
        Some(reason) => format!("{reason:?} ({number})"),
        None => number.to_string(),
    }
}

pub(super) fn short(id: &str) -> &str {
    id.get(..ID_DIGITS).unwrap_or(id)
}

/// One step, unless it does not name `id`.
fn line(entry: &Entry<'_>, id: &str) -> Option<String> {
    let inputs = inputs(entry.step);
    let outputs = outputs(entry.step);
    let is_named = inputs.iter().chain(&outputs).any(|item| item.contains(id));
    is_named.then(|| {
        let time = time(entry.step.now);
        let text = format!(
            "{time} {}: {} -> {}",
            entry.node,
            list(inputs, id),
            list(outputs, id)
        );
        // A port chooses the words of its outputs.
        format!("\n    {}", text.replace(char::is_control, "?"))
    })
}

/// Joins items. Those that name `id` come first, so that they are never left out.
fn list(mut items: Vec<String>, id: &str) -> String {
    if items.is_empty() {
        return "nothing".to_owned();
    }
    items.sort_by_key(|item| !item.contains(id));
    if items.len() > MOST_ITEMS {
        let rest = items.split_off(MOST_ITEMS);
        items.push(format!("{} more", rest.len()));
    }
    items.join(", ")
}

fn inputs(step: &Step) -> Vec<String> {
    match &step.input {
        None => vec!["restart".to_owned()],
        Some(input) if input["is"] == "datagram" => {
            wire::received(step).iter().map(frame).collect()
        }
        Some(input) => vec![event(input)],
    }
}

fn outputs(step: &Step) -> Vec<String> {
    let mut items: Vec<String> = step.events.iter().map(event).collect();
    items.extend(
        step.accepted
            .iter()
            .map(|id| format!("accepted {}", short(id))),
    );
    items.extend(
        step.drops
            .iter()
            .map(|number| format!("drop {}", drop_name(*number))),
    );
    items.extend(step.sent.iter().map(frame));
    items
}

/// An input or output that is no datagram.
fn event(event: &Value) -> String {
    let mut words = Vec::new();
    words.extend(event["is"].as_str().map(str::to_owned));
    words.extend(event["link"].as_u64().map(|link| format!("link {link}")));
    words.extend(event["message"].as_str().map(|id| short(id).to_owned()));
    words.extend(event["state"].as_str().map(str::to_owned));
    words.extend(
        event["payload"]
            .as_str()
            .map(|hex| format!("{} bytes", hex.len() / 2)),
    );
    words.join(" ")
}

fn frame(frame: &Frame) -> String {
    match (frame.ftype, frame.body.as_slice()) {
        (HELLO, _) => "HELLO".to_owned(),
        (ENVELOPE, _) => envelope(frame.envelope().unwrap_or_default()),
        (TAKEN, [_count, references @ ..]) => format!("TAKEN {}", ids(references.chunks(8))),
        (PASSED, reference) => format!("PASSED {}", ids([reference])),
        (REACH_ASK, _) => "REACH?".to_owned(),
        (REACH_ANSWER, _) => "REACH!".to_owned(),
        (CANDIDATES, _) => "CANDIDATES".to_owned(),
        (PING, _) => "PING".to_owned(),
        (ftype, _) => format!("frame {ftype}"),
    }
}

fn envelope(bytes: &[u8]) -> String {
    let Ok(envelope) = Envelope::parse(bytes) else {
        return "a malformed envelope".to_owned();
    };
    let own = wire::reference(bytes);
    let attempt = envelope.head.attempt;
    match envelope.body {
        Body::Seal { .. } => format!("SEAL {} attempt {attempt}", short(&own)),
        Body::Data { n16, .. } => format!("DATA {} n {n16} attempt {attempt}", short(&own)),
        Body::Resp { reference, .. } => format!("RESP {}", ids([reference.0])),
        Body::Ack(proofs) => format!("ACK {}", ids(proofs.map(|proof| proof.reference.0))),
        Body::Nack {
            reference, code, ..
        } => format!("NACK {code:?} {}", ids([reference.0])),
    }
}

fn ids(references: impl IntoIterator<Item = impl AsRef<[u8]>>) -> String {
    let shorten = |reference: &[u8]| short(&hex(reference)).to_owned();
    let ids: Vec<String> = references
        .into_iter()
        .map(|reference| shorten(reference.as_ref()))
        .collect();
    ids.join(" ")
}
