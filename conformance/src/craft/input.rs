//! The inputs of a node, as JSON. Spec: conformance, "step".

use serde::Serialize;
use serde_json::{Value, json};

use super::{START, UNIX, hex};
use crate::profile::Profile;

/// The fields of a `reset` that starts a volatile node with default settings.
pub(crate) fn reset(profile: Profile, seed: &str) -> Value {
    let config = json!({ "skew": 300, "durable": false, "maxEnvelope": null, "limits": {} });
    json!({ "profile": profile, "seed": seed, "now": START, "unix": UNIX, "config": config })
}

pub(crate) fn tick() -> Value {
    json!({ "is": "tick" })
}

pub(crate) fn up(link: u32, pk: &str, max_frame: u32, dialed: bool) -> Value {
    json!({
        "is": "up", "link": link, "pk": pk, "mtu": 1_200, "maxFrame": max_frame, "dialed": dialed,
    })
}

/// A link is `down`, `blocked` or `writable`.
pub(crate) fn link(link: u32, is: &str) -> Value {
    json!({ "is": is, "link": link })
}

pub(crate) fn datagram(link: u32, bytes: &[u8]) -> Value {
    json!({ "is": "datagram", "link": link, "bytes": hex(bytes) })
}

pub(crate) fn send(to: &str, payload: &[u8], lifetime: Option<u64>) -> Value {
    json!({ "is": "send", "to": to, "payload": hex(payload), "lifetime": lifetime, "class": 2 })
}

/// The application confirms a message.
pub(crate) fn confirm(from: impl Serialize, message: impl Serialize) -> Value {
    json!({ "is": "taken", "from": from, "message": message })
}
