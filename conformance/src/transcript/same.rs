//! Normalises outputs for comparison. The outputs of one moment have no order. ACKs and TAKENs are
//! split into their entries, because a node may bundle them.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::decoded::{Decoded, listed};
use crate::craft::{ACK, ENVELOPE, HELLO, LINKS, ROUTE, TAKEN, hex, split_frames, unframed, unhex};
use crate::judge::Diff;

/// The fields that are compared in outputs other than transmissions.
const NAMED: [&str; 11] = [
    "is",
    "link",
    "pk",
    "candidates",
    "from",
    "message",
    "payload",
    "session",
    "direct",
    "state",
    "what",
];

/// Whether a field of an output is compared.
fn is_named(output: &Value, field: &str) -> bool {
    let more = match output["is"].as_str() {
        Some("role") => "role",
        Some("score") => {
            "given taken balance standing probation role relayStanding delivered passed failed"
        }
        Some("anchorSet") => "version",
        Some("anchorRead") => "version first days answered agree evidence confirmed",
        Some(_) | None => "",
    };
    NAMED.contains(&field) || more.split_whitespace().any(|it| it == field)
}

/// What a node put out in one step.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Outputs {
    /// `link:frame` in hex, except ACKs and TAKENs. A HELLO shows only its version and profile.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub frames: BTreeSet<String>,
    /// `link:head:ref:secret` of each pair, the head without the expiry.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub proofs: BTreeSet<String>,
    /// A refusal, the id of an accepted message, and all outputs except transmissions and records.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<Value>,
    /// `link:ref` of each TAKEN: it may come later by 20 ms, so it is compared in the end.
    #[serde(skip)]
    pub taken: BTreeSet<String>,
}

impl Outputs {
    /// The bodies of the frames of one type that left over a link.
    pub(crate) fn bodies(&self, link: u32, ftype: u8) -> Vec<Vec<u8>> {
        let start = format!("{link}:{ftype:02x} ");
        let bodies = self.frames.iter().filter_map(|it| it.strip_prefix(&start));
        bodies.filter_map(|it| unhex(&it.into()).ok()).collect()
    }

    /// The envelopes of one kind that left over a link.
    pub(crate) fn envelopes(&self, link: u32, kind: u8) -> Vec<Vec<u8>> {
        let bodies = self.bodies(link, ENVELOPE);
        bodies.iter().filter_map(|it| unframed(it, kind)).collect()
    }

    pub(crate) fn event(&self, is: &str) -> Option<&Value> {
        self.events.iter().find(|it| it["is"] == is)
    }

    /// Adds a refusal or the id of an accepted message, if the reply has one.
    pub fn verdict(&mut self, reply: &Value) {
        if reply["verdict"] == "refused" {
            self.events.push(json!({ "is": "refused" }));
        }
        if !reply["message"].is_null() {
            let id = &reply["message"];
            self.events.push(json!({ "is": "accepted", "message": id }));
        }
    }

    /// Adds earlier outputs.
    pub fn join(&mut self, before: Self) {
        self.frames.extend(before.frames);
        self.proofs.extend(before.proofs);
        self.taken.extend(before.taken);
        self.events.extend(before.events);
        self.events.sort_by_cached_key(Value::to_string);
    }

    /// Keeps only frames of these types. For a ROUTE, the frame inside must be of one too.
    pub fn watch(&mut self, types: &BTreeSet<u8>) {
        let byte = |hex: &str, at: usize| u8::from_str_radix(hex.get(2 * at..2 * at + 2)?, 16).ok();
        self.frames.retain(|frame| {
            let (_, frame) = frame.split_once(':').unwrap_or_default();
            let ftype = match frame.split_once(' ') {
                Some(("HELLO", _)) => Some(HELLO),
                Some((ftype, body)) => match byte(ftype, 0) {
                    Some(ROUTE) if types.contains(&ROUTE) => byte(body, 13).or(Some(ROUTE)),
                    ftype => ftype,
                },
                None => None,
            };
            ftype.is_some_and(|ftype| types.contains(&ftype))
        });
    }

    /// Keeps no frames but the first so many ENVELOPEs of these outputs.
    pub(super) fn keep_first(&mut self, count: usize, outputs: &[Value]) {
        let mut all = Vec::new();
        for output in outputs.iter().filter(|it| it["is"] == "transmit") {
            let (link, bytes) = (&output["link"], unhex(&output["bytes"]).unwrap_or_default());
            let envelopes = split_frames(&bytes).filter(|(ftype, _)| *ftype == ENVELOPE);
            all.extend(envelopes.map(|(ftype, body)| format!("{link}:{ftype:02x} {}", hex(body))));
        }
        self.frames = all.into_iter().take(count).collect();
    }

    /// Adds an output.
    pub fn add(&mut self, output: &Value) {
        match output["is"].as_str() {
            Some("transmit") => {
                let bytes = unhex(&output["bytes"]).unwrap_or_default();
                self.datagram(&output["link"], &bytes);
            }
            Some("check") => self.check(output),
            // The timing of records is up to the port.
            Some("persist" | "forget") => {}
            Some(_) | None => {
                let mut event = output.clone();
                if let Some(event) = event.as_object_mut() {
                    // A reply may have more fields than the book names.
                    event.retain(|field, _| is_named(output, field));
                }
                if event["is"] == "connect" {
                    event["ip"] = output["remote"]["ip"].clone();
                    event["path"] = path(output);
                }
                // Only the last state of a message in a step counts.
                let same = |it: &Value| it["is"] == "state" && it["message"] == event["message"];
                if event["is"] == "state" {
                    self.events.retain(|it| !same(it));
                }
                self.events.push(event);
                // What happens at one moment to different messages and peers has no order.
                self.events.sort_by_cached_key(Value::to_string);
            }
        }
    }

    /// Adds a check. A port search has thousands, so those with the same bytes and IP address share
    /// one event.
    fn check(&mut self, output: &Value) {
        let (ip, bytes) = (&output["remote"]["ip"], &output["bytes"]);
        let same = |it: &mut Value| it["ip"] == *ip && it["bytes"] == *bytes;
        let mut paths = vec![path(output)];
        for mut known in self.events.extract_if(.., same) {
            paths.append(known["paths"].as_array_mut().unwrap_or(&mut Vec::new()));
        }
        paths.sort_by(|a, b| a.as_str().cmp(&b.as_str()));
        self.events
            .push(json!({ "is": "checks", "ip": ip, "bytes": bytes, "paths": paths }));
        self.events.sort_by_cached_key(Value::to_string);
    }

    /// Adds the proofs of an ACK. Returns `false` for any other envelope.
    fn proofs(&mut self, link: &Value, envelope: &[u8]) -> bool {
        let Some(([vt, flags, path, _, _, _, _, dst @ ..], [count, pairs @ ..])) =
            envelope.split_first_chunk::<15>()
        else {
            return false;
        };
        if vt & 15 != ACK || usize::from(*count) * 24 != pairs.len() {
            return false;
        }
        // The expiry depends on what was gathered (ENV-16).
        let head = [[*vt, *flags, *path].as_slice(), dst].concat();
        let (pairs, _) = pairs.as_chunks::<24>();
        self.proofs.extend(pairs.iter().map(|pair| {
            let (reference, secret) = pair.split_at(8);
            let [head, reference, secret] = [&head, reference, secret].map(hex);
            format!("{link}:{head}:{reference}:{secret}")
        }));
        true
    }

    fn datagram(&mut self, link: &Value, bytes: &[u8]) {
        for (ftype, body) in split_frames(bytes) {
            match (ftype, body) {
                (HELLO, [version, profile, ..]) => {
                    self.frames
                        .insert(format!("{link}:HELLO {version} {profile}"));
                }
                (TAKEN, [count, refs @ ..]) if usize::from(*count) * 8 == refs.len() => {
                    let refs = refs.chunks(8).map(|it| format!("{link}:{}", hex(it)));
                    self.taken.extend(refs);
                }
                (ENVELOPE, [_, _, envelope @ ..]) if self.proofs(link, envelope) => {}
                _ => {
                    let plain = (ftype == LINKS).then(|| plain_links(body)).flatten();
                    let frame = format!("{ftype:02x} {}", hex(plain.as_deref().unwrap_or(body)));
                    self.frames.insert(format!("{link}:{frame}"));
                }
            }
        }
    }
}

/// The body of a LINKS without what a node may choose. See profiles-0.1.md, "Ring".
fn plain_links(body: &[u8]) -> Option<Vec<u8>> {
    let mut body = body.to_vec();
    let mut count_at = 17;
    for _ in 0..*body.get(16)? {
        count_at += 2 + usize::from(*body.get(count_at + 1)?);
    }
    let (head, slots) = body.split_at_mut_checked(count_at + 1)?;
    let [flags, versions @ .., _class] = head.first_chunk_mut::<10>()?;
    *flags &= !2;
    for version in versions.as_chunks_mut().0 {
        *version = u32::from(*version != [0; 4]).to_le_bytes();
    }
    head.get_mut(10..16)?.fill(0);
    let slots = slots.as_chunks_mut::<10>().0;
    for [number, link, ..] in &mut *slots {
        (*number, *link) = (0, *link & 0x80 | (*link & 0x7f).min(1));
    }
    slots.sort_unstable();
    Some(body)
}

/// `socket:port` of a check or a `connect`: the local socket and the remote port.
fn path(output: &Value) -> Value {
    format!("{}:{}", output["socket"], output["remote"]["port"]).into()
}

/// The first difference of a step.
#[must_use]
pub fn difference(expected: &Outputs, got: &Outputs) -> Option<Diff> {
    let frames = |own: &Outputs, other: &Outputs| {
        Vec::from_iter(
            own.frames
                .difference(&other.frames)
                .map(|frame| Decoded::sent(frame)),
        )
    };
    let proofs = |own: &Outputs, other: &Outputs| {
        Vec::from_iter(
            own.proofs
                .difference(&other.proofs)
                .map(|proof| Decoded::proof(proof)),
        )
    };
    let events = |own: &Outputs, other: &Outputs| {
        let mut left = own.events.clone();
        for event in &other.events {
            if let Some(at) = left.iter().position(|own| own == event) {
                left.remove(at);
            }
        }
        Vec::from_iter(left.iter().map(Decoded::event))
    };
    mismatch("frames", &frames(expected, got), &frames(got, expected))
        .or_else(|| mismatch("proofs", &proofs(expected, got), &proofs(got, expected)))
        .or_else(|| mismatch("events", &events(expected, got), &events(got, expected)))
}

/// Describes outputs that are missing or unexpected. If two are of one kind, it names the field in
/// which they differ.
fn mismatch(what: &str, missing: &[Decoded], unexpected: &[Decoded]) -> Option<Diff> {
    let Some(wanted) = missing.first() else {
        let at = format!("{what}: an unexpected {}", unexpected.first()?.name);
        return Some(Diff::new(at, "nothing more", listed(unexpected)));
    };
    let similar = unexpected.iter().filter(|other| other.name == wanted.name);
    let Some(nearest) = similar.min_by_key(|other| wanted.differing(other).count()) else {
        let at = format!("{what}: a missing {}", wanted.name);
        return Some(Diff::new(at, listed(missing), listed(unexpected)));
    };
    let field = wanted.differing(nearest).next().unwrap_or("bytes");
    let at = format!("{what}: `{field}` of {}", wanted.name);
    Some(Diff::new(
        at,
        wanted.with_whole(field),
        nearest.with_whole(field),
    ))
}
