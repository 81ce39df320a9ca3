//! The inputs of a node, as JSON. Spec: conformance, "step".

use serde::Serialize;
use serde_json::{Value, json};

use super::{hex, with};
use crate::profile::Profile;

/// The inputs that a sensor and a client take.
const BASIC: [&str; 8] = [
    "tick",
    "up",
    "down",
    "dialFailed",
    "datagram",
    "sent",
    "send",
    "taken",
];

/// The fields of a `reset`, without the time. Only a member has settings, which `asked` may name.
pub(crate) fn reset(profile: Profile, seed: &str, asked: &Value) -> Value {
    let mut config = json!({ "hardened": true });
    if profile == Profile::Member {
        config["durable"] = (asked["durable"] == true).into();
        config["hybrid"] = asked["hybrid"].as_str().unwrap_or("any").into();
        config["limits"] = with(json!({}), asked["limits"].clone());
        if asked["open"].is_object() {
            let usual = json!({ "custody": 1_024, "prekeys": true });
            config["open"] = with(usual, asked["open"].clone());
        }
    }
    json!({ "profile": profile, "seed": seed, "config": config })
}

/// Whether a node of this profile takes the input. If not, a case goes on without it.
pub(crate) fn is_for(profile: Profile, input: &Value) -> bool {
    profile == Profile::Member || BASIC.iter().any(|is| input["is"] == *is)
}

/// What the driver reports once it has sent a datagram or written a record, if the output asks for that.
pub(crate) fn done(output: &Value, disk_works: bool) -> Option<Value> {
    match output["is"].as_str()? {
        "transmit" if !output["ticket"].is_null() => Some(
            json!({ "is": "sent", "link": output["link"], "ticket": output["ticket"], "ok": true }),
        ),
        "persist" => {
            let result = json!({ "is": "persisted", "ok": disk_works });
            Some(with(output.clone(), result))
        }
        _ => None,
    }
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
