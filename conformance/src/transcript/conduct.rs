//! Rules for every datagram that a node sends. The comparison of outputs cannot see them, because it
//! ignores the order of frames and how they share datagrams. See profiles-0.1.md, "Transcripts".

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Outputs;
use super::announced::hellos;
use super::bundling::BUNDLING_MS;
use crate::craft::*;
use crate::judge::Diff;

/// The bit of HELLO's `features` that reports a twin. Spec LNK-33.
const TWIN: u64 = 1 << 2;
/// The bytes before a frame's body, and before the envelope in the body of an ENVELOPE.
const FRAME_HEADER: usize = 3;
const ELEN: usize = 2;

/// What the runner knows about a link that is up.
#[derive(Default)]
struct Link {
    mtu: u64,
    /// Whether the node has sent its first HELLO.
    greeted: bool,
    /// When the last datagram arrived, or the link became writable.
    heard_at: u64,
}

/// The links of a node during a transcript, by their numbers as text.
#[derive(Default)]
pub(super) struct Conduct {
    links: BTreeMap<String, Link>,
    /// The links that went down while a TAKEN could still be waiting.
    cut_short: BTreeSet<String>,
}

impl Conduct {
    /// Notes an input that the node accepted.
    pub(super) fn input(&mut self, now: u64, input: &Value) {
        let number = input["link"].to_string();
        match input["is"].as_str() {
            Some("up") => {
                let mtu = input["mtu"].as_u64().unwrap_or(u64::MAX);
                self.links.insert(
                    number,
                    Link {
                        mtu,
                        ..Link::default()
                    },
                );
            }
            Some("datagram" | "writable") => {
                self.links
                    .entry(number)
                    .and_modify(|link| link.heard_at = now);
            }
            Some("down") => self.down(now, number),
            Some(_) | None => {}
        }
    }

    fn down(&mut self, now: u64, number: String) {
        let link = self.links.remove(&number);
        if link.is_some_and(|link| now <= link.heard_at + BUNDLING_MS) {
            self.cut_short.insert(number);
        }
    }

    /// Notes that the node restarted, and so has no links.
    pub(super) fn restart(&mut self, now: u64) {
        for number in Vec::from_iter(self.links.keys().cloned()) {
            self.down(now, number);
        }
    }

    /// Whether an entry of [`Outputs`] is for a link that is up.
    pub(super) fn is_up(&self, entry: &str) -> bool {
        self.links.contains_key(link_of(entry))
    }

    /// Whether this TAKEN may have been lost with its link.
    pub(super) fn may_lack(&self, taken: &str) -> bool {
        self.cut_short.contains(link_of(taken))
    }

    /// Whether this entry of [`Outputs::frames`] is a HELLO that is not the first on its link.
    pub(super) fn is_repeated_hello(&self, frame: &str) -> bool {
        let link = self.links.get(link_of(frame));
        frame.contains(":HELLO 1 ") && link.is_some_and(|link| link.greeted)
    }

    /// A TAKEN that no recent datagram explains.
    pub(super) fn late_taken(&self, now: u64, out: &Outputs) -> Option<Diff> {
        out.taken.iter().find_map(|taken| {
            let waited = now.saturating_sub(self.links.get(link_of(taken))?.heard_at);
            let allowed = format!("within {BUNDLING_MS} ms of its envelope");
            let got = format!("{taken} after {waited} ms or more");
            (waited > BUNDLING_MS).then(|| Diff::new("the time of a TAKEN", allowed, got))
        })
    }

    /// Checks the outputs of a step, in their order.
    pub(super) fn outputs(&mut self, now: u64, outputs: &[Value]) -> Option<Diff> {
        for output in outputs {
            let number = output["link"].to_string();
            if output["is"] == "close" {
                self.down(now, number);
            } else if output["is"] == "transmit"
                && let Some(link) = self.links.get_mut(&number)
                && let Some(diff) = link.check(output)
            {
                return Some(diff);
            }
        }
        None
    }
}

impl Link {
    fn check(&mut self, transmit: &Value) -> Option<Diff> {
        let bytes = unhex(&transmit["bytes"]).unwrap_or_default();
        let frames = Vec::from_iter(split_frames(&bytes));
        let shown = &transmit["bytes"];
        let reframed = frames.iter().flat_map(|(ftype, body)| frame(*ftype, body));
        if shown.as_str() != Some(&hex(&Vec::from_iter(reframed))) {
            return Some(Diff::new("`len` of a frame", "whole frames (LNK-4)", shown));
        }
        if frames
            .iter()
            .any(|(ftype, body)| *ftype == ENVELOPE && is_misframed_ack(body))
        {
            return Some(Diff::new("`elen` of an ACK", "its length (LNK-13)", shown));
        }
        if frames.len() > 1 && bytes.len() as u64 > self.mtu {
            let allowed = format!("at most the `mtu` of {} bytes, or one frame", self.mtu);
            let got = format!("{} bytes in {} frames", bytes.len(), frames.len());
            return Some(Diff::new("the length of a datagram", allowed, got));
        }
        if let Some(hello) = hellos(transmit)
            .iter()
            .find(|hello| !hello["drop"].is_null())
        {
            let got = format!("{shown}, which gives {hello}");
            return Some(Diff::new(
                "the body of HELLO",
                "one that can be read (LNK-7)",
                got,
            ));
        }
        let (first, _) = frames.first()?;
        if !self.greeted && *first != HELLO {
            return Some(Diff::new(
                "the first frame on a link",
                "HELLO (LNK-8)",
                shown,
            ));
        }
        self.greeted = true;
        None
    }
}

/// Whether any of these outputs has a HELLO that reports a twin.
pub(super) fn reports_twin(outputs: &[Value]) -> bool {
    let mut features = outputs
        .iter()
        .flat_map(hellos)
        .filter_map(|hello| hello["features"].as_u64());
    features.any(|features| features & TWIN != 0)
}

/// An ACK has no trailers, and is compared without its `elen`.
fn is_misframed_ack(body: &[u8]) -> bool {
    let is_ack = body
        .get(ELEN)
        .is_some_and(|version_and_kind| version_and_kind & 15 == ACK);
    is_ack && framed(&body[ELEN..])[FRAME_HEADER..] != *body
}

/// The link of an entry of [`Outputs`].
fn link_of(entry: &str) -> &str {
    entry.split(':').next().unwrap_or_default()
}
