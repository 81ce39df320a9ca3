//! Frames, proofs and events with their fields by name. The reference reads the bytes.

use std::fmt::{self, Write as _};

use serde_json::{Map, Value, json};

use crate::craft::{ENVELOPE, frame, hex, of, reply_to, split_frames, unhex};

/// The names of the frame types from 1 on. Spec: link, "Frame".
const FRAME_NAMES: &str = "HELLO ENVELOPE TAKEN PASSED REACH? REACH! CANDIDATES PING FRAG BUNDLE \
    NEIGHBOUR PEERS MEET FIND FOUND KEEP GOSSIP IHAVE GRAFT PRUNE CHECK STORE STORED LINKS ROUTE \
    REPLY NEAR MEMBERS VITALS PRESENCE? PRESENCE! AUDIT AUDITED OFFER WANT CARRY";
/// How many characters of a text are shown: a whole `ref`.
const SHOWN_TEXT: usize = 16;
/// How many entries of a list are shown.
const SHOWN_ENTRIES: usize = 3;

/// Something that a node received or put out.
pub(super) struct Decoded {
    /// The kind of envelope, the type of frame, or what an event `is`.
    pub(super) name: String,
    fields: Map<String, Value>,
}

impl Decoded {
    fn new(name: &str, fields: Value) -> Self {
        Self {
            name: name.escape_debug().to_string(),
            fields: fields.as_object().cloned().unwrap_or_default(),
        }
    }

    /// An input, or an output that is no transmission.
    pub(super) fn event(event: &Value) -> Self {
        let mut decoded = Self::new(event["is"].as_str().unwrap_or("output"), event.clone());
        decoded.fields.shift_remove("is");
        decoded
    }

    /// An entry of [`super::Outputs::proofs`].
    pub(super) fn proof(proof: &str) -> Self {
        let names = ["link", "header", "ref", "secret"].map(str::to_owned);
        let fields = names.into_iter().zip(proof.split(':').map(Value::from));
        Self::new("ACK", fields.collect())
    }

    /// An entry of [`super::Outputs::frames`].
    pub(super) fn sent(entry: &str) -> Self {
        let (link, rest) = entry.split_once(':').unwrap_or_default();
        let (ftype, body) = rest.split_once(' ').unwrap_or_default();
        let mut decoded = if ftype == "HELLO" {
            let (version, profile) = body.split_once(' ').unwrap_or_default();
            Self::new(ftype, json!({ "version": version, "profile": profile }))
        } else {
            let ftype = u8::from_str_radix(ftype, 16).unwrap_or_default();
            Self::frame(ftype, &unhex(&body.into()).unwrap_or_default())
        };
        decoded
            .fields
            .shift_insert(0, "link".to_owned(), link.into());
        decoded
    }

    /// The frames of a datagram.
    pub(super) fn datagram(bytes: &[u8]) -> Vec<Self> {
        let frames = split_frames(bytes).map(|(ftype, body)| Self::frame(ftype, body));
        frames.collect()
    }

    fn frame(ftype: u8, body: &[u8]) -> Self {
        let known = (1..)
            .zip(FRAME_NAMES.split(' '))
            .find(|(number, _)| *number == ftype);
        let name = known.map_or(format!("frame {ftype}"), |(_, name)| name.to_owned());
        let reply = reply_to("openDatagram", &of(&frame(ftype, body)));
        let mut decoded = Self::new(&name, reply["is"]["frames"][0].clone());
        decoded.fields.shift_remove("ftype");
        if decoded.fields.contains_key("drop") {
            decoded.fields.insert("bytes".to_owned(), hex(body).into());
        } else if ftype == ENVELOPE {
            decoded.open_envelope();
        }
        decoded
    }

    /// Replaces the bytes of an ENVELOPE frame by the envelope's fields, if they can be read.
    fn open_envelope(&mut self) {
        let reply = reply_to("envelope", &json!({ "bytes": self.fields.get("envelope") }));
        let Some(kind) = reply["is"]["kind"].as_str() else {
            self.fields.insert("drop".to_owned(), reply["drop"].clone());
            return;
        };
        let trailers = std::mem::replace(self, Self::new(kind, reply["is"].clone())).fields;
        self.fields.shift_remove("kind");
        for (name, shown_as) in [("trace", "TRACE"), ("stamp", "STAMP")] {
            let trailer = trailers.get(name).cloned().unwrap_or_default();
            self.fields.insert(shown_as.to_owned(), trailer);
        }
    }

    /// The names of the fields in which two differ. A `msgId` only follows from the others.
    pub(super) fn differing<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a str> {
        let added = other
            .fields
            .keys()
            .filter(|name| !self.fields.contains_key(*name));
        let names = self.fields.keys().chain(added).map(String::as_str);
        names.filter(|name| *name != "msgId" && self.fields.get(*name) != other.fields.get(*name))
    }

    /// One line, in which only this field is not shortened.
    pub(super) fn with_whole(&self, whole: &str) -> String {
        let mut line = self.name.clone();
        for (name, value) in &self.fields {
            if name == whole {
                let _ = write!(line, " {name}={value}");
            } else if !value.is_null() && *value != false {
                let _ = write!(line, " {}={}", name.escape_debug(), shortened(value));
            }
        }
        line
    }
}

impl fmt::Display for Decoded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.with_whole(""))
    }
}

/// Several on one line.
pub(super) fn listed(all: &[Decoded]) -> String {
    if all.is_empty() {
        return "nothing".to_owned();
    }
    some_of(all.iter().map(Decoded::to_string), "; ")
}

/// The first few entries, and how many follow.
fn some_of(entries: impl ExactSizeIterator<Item = String>, separator: &str) -> String {
    let more = entries.len().saturating_sub(SHOWN_ENTRIES);
    let mut shown = Vec::from_iter(entries.take(SHOWN_ENTRIES));
    if more > 0 {
        shown.push(format!("and {more} more"));
    }
    shown.join(separator)
}

fn shortened(value: &Value) -> String {
    match value {
        Value::String(text) => {
            let start = String::from_iter(text.chars().take(SHOWN_TEXT));
            let dots = if start.len() < text.len() { ".." } else { "" };
            format!("{}{dots}", start.escape_debug())
        }
        Value::Array(entries) => format!("[{}]", some_of(entries.iter().map(shortened), ", ")),
        Value::Object(fields) => {
            let field = |(name, value): (&String, &Value)| {
                format!("{}={}", name.escape_debug(), shortened(value))
            };
            format!("({})", Vec::from_iter(fields.iter().map(field)).join(" "))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => value.to_string(),
    }
}
