//! Output: errors, notes, and the text and JSON forms of messages.

use std::io::{self, Write};

use serde_json::{Value, json};
use tom::{Message, MessageState, Reference};

use super::WrongInput;

/// What becomes of a message that is not proven delivered when a command ends.
pub(crate) const NODE_TRIES: &str = "the node goes on trying";
/// The same, when the message was written to disk and no node runs.
pub(crate) const NEXT_NODE_TRIES: &str = "it is kept, and `tom node` goes on trying";
/// The same, when the node stopped during the wait.
pub(crate) const NODE_STOPPED: &str = "the node has stopped; start it again with `tom node`";
/// The same, when nothing was written to disk.
pub(crate) const NOBODY_TRIES: &str = "this command has ended and no longer tries";

/// Writing to stdout failed.
#[derive(Debug, thiserror::Error)]
#[error("cannot write to stdout: {0}")]
pub(crate) struct Unprinted(pub(crate) io::Error);

/// The reader has gone. The command exits silently, as a filter does.
pub(crate) fn is_unread(error: &anyhow::Error) -> bool {
    let unprinted = error.downcast_ref::<Unprinted>();
    unprinted.is_some_and(|Unprinted(error)| error.kind() == io::ErrorKind::BrokenPipe)
}

/// Prints a line to stdout.
pub(crate) fn write(text: impl std::fmt::Display) -> Result<(), Unprinted> {
    let mut out = io::stdout().lock();
    writeln!(out, "{text}")
        .and_then(|()| out.flush())
        .map_err(Unprinted)
}

/// Prints a line to stdout, or ends the process.
pub(crate) fn line(text: impl std::fmt::Display) {
    if let Err(unprinted) = write(text) {
        let json = std::env::args_os().any(|arg| arg == "--json");
        let code = super::failed(json, &unprinted.into());
        std::process::exit(code.into());
    }
}

/// Prints an error to stderr: what happened, and the chain of reasons.
pub(crate) fn error(json: bool, error: &anyhow::Error) {
    let text = format!("{error:#}");
    if json {
        eprintln!("{}", json!({ "error": text }));
    } else {
        eprintln!("tom: {text}");
    }
}

/// Prints a note to stderr. In JSON mode it prints the fields together with the text.
pub(crate) fn note(json: bool, mut fields: Value, text: &str) {
    if json {
        fields["note"] = text.into();
        eprintln!("{fields}");
    } else {
        eprintln!("tom: {text}");
    }
}

/// A span of time for people: its two largest units.
pub(crate) fn span(secs: u64) -> String {
    match secs {
        0..60 => format!("{secs} s"),
        60..3_600 => format!("{} min {} s", secs / 60, secs % 60),
        _ => format!("{} h {} min", secs / 3_600, secs % 3_600 / 60),
    }
}

/// Bytes as hexadecimal digits.
pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes
        .iter()
        .fold(String::with_capacity(2 * bytes.len()), |mut text, byte| {
            text.push_str(&format!("{byte:02x}"));
            text
        })
}

/// Hexadecimal digits as bytes; white space between them does not count.
pub(crate) fn unhex(text: &str) -> Result<Vec<u8>, String> {
    let digits: Vec<char> = text.chars().filter(|c| !c.is_whitespace()).collect();
    if let Some((at, wrong)) = digits
        .iter()
        .enumerate()
        .find(|(_, c)| !c.is_ascii_hexdigit())
    {
        return Err(format!(
            "`{wrong}` (digit {}) is not hexadecimal; use 0-9 and a-f",
            at + 1
        ));
    }
    if !digits.len().is_multiple_of(2) {
        return Err(format!(
            "{} hexadecimal digits are not whole bytes; one is missing",
            digits.len()
        ));
    }
    let value = |c: &char| {
        c.to_digit(16)
            .and_then(|d| u8::try_from(d).ok())
            .unwrap_or(0)
    };
    Ok(digits
        .chunks_exact(2)
        .map(|pair| pair.iter().fold(0, |byte, digit| byte << 4 | value(digit)))
        .collect())
}

/// Formats a message id. The recipient knows only the first half, so that half is printed twice and both ends show
/// the same id.
pub(crate) fn id(reference: Reference) -> String {
    format!("{reference}{reference}")
}

/// The half of a message's id that counts; the other may be anything, or missing.
pub(crate) fn reference(id: &str) -> Result<Reference, WrongInput> {
    let bytes = unhex(id).unwrap_or_default();
    match bytes.split_first_chunk() {
        Some((half, [] | [_, _, _, _, _, _, _, _])) => Ok(Reference(*half)),
        _ => Err(WrongInput(format!(
            "`{id}` is no id of a message: those have 32 digits"
        ))),
    }
}

/// A message as JSON.
pub(crate) fn message(message: &Message) -> Value {
    // The send time is known only for the default lifetime, and a trace has a shorter one.
    let written = (!message.bytes.is_empty()).then_some(message.written);
    let written = written.and_then(|time| jiff::Timestamp::try_from(time).ok());
    json!({
        "message": {
            "from": message.from.to_string(),
            "id": id(message.id.reference),
            "time": written.map(|time| time.to_string()),
            "text": std::str::from_utf8(&message.bytes).ok(),
            "hex": hex(&message.bytes),
            "in_session": message.in_session,
            "neighbour": message.neighbour.to_string(),
            "direct": message.neighbour == message.from,
            "declared": message.relays().map(hop).collect::<Vec<_>>(),
        }
    })
}

fn hop(hop: tom::Relay) -> Value {
    json!({ "relay": hex(&hop.handle), "held_ms": hop.held.as_millis() })
}

/// Sanitises untrusted text, so that it cannot control the terminal.
pub(crate) fn printable(text: &str) -> String {
    text.chars()
        .map(|c| {
            if c.is_control() && c != '\n' && c != '\t' {
                '\u{fffd}'
            } else {
                c
            }
        })
        .collect()
}

/// What a state means, for people.
pub(crate) fn meaning(state: MessageState) -> &'static str {
    match state {
        MessageState::Pending => "no neighbour has it yet",
        MessageState::Sent => "on its way to a neighbour",
        MessageState::Relayed => "a neighbour has it",
        MessageState::Passed => "a relay says it handed it to the recipient's link",
        MessageState::Delivered => "the recipient has proven that it has it",
        MessageState::Read => "the recipient says it was read",
        MessageState::Expired => "its life is over and no proof came",
        _ => "under way",
    }
}

/// The number of holders as text, or nothing if there are none.
pub(crate) fn kept(holders: u64) -> String {
    match holders {
        0 => String::new(),
        1 => ", kept by 1 other".into(),
        _ => format!(", kept by {holders} others"),
    }
}

/// A delivery as JSON.
pub(crate) fn delivery(delivery: &tom::Delivery) -> Value {
    json!({
        "id": id(delivery.id.reference()),
        "state": delivery.state().name(),
        "delivered": delivery.is_delivered(),
        "holders": delivery.holders,
        "us": u64::try_from(delivery.took.as_micros()).unwrap_or(u64::MAX),
    })
}
