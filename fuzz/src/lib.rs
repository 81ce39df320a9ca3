//! Fuzz targets: each takes any bytes, panics when something that must hold does not, and says how
//! far the bytes got.
//!
//! * `cargo run --features tools --bin replay` plays the committed corpora (`.ci/steps/fuzz` does, on stable).
//! * `cargo test` tries random bytes for a few seconds each, on stable.
//! * An engine (nightly, or `RUSTC_BOOTSTRAP=1` on stable; `cargo install cargo-bolero`), from `fuzz/`:
//!   `cargo bolero test targets::node_sequence --sanitizer NONE --corpus-dir corpus/node_sequence
//!   --engine-args=-use_value_profile=1 -T 300s`. What it finds of interest is minimised into the corpus.
//! * `cargo run --features tools --bin seed` writes the generated part of the corpora again, the same each time.

pub mod airtime;
pub mod backup;
pub mod decode;
pub mod directory_frame;
pub mod engine;
pub mod file_notice;
pub mod framing;
pub mod grant;
pub mod group_frame;
pub mod invite;
pub mod kiss;
pub mod manifest;
pub mod node_sequence;
pub mod noise_link;
pub mod port_content;
pub mod radio_mesh;
pub mod retirement;
pub mod roster;
pub mod round_trip;
pub mod scenario;
pub mod session_windows;
pub mod store_log;
pub mod stream_frame;
pub mod topic_frame;
pub mod web;
// Here and not in a folder of tests: the engines link no other test binary of this crate.
#[cfg(test)]
mod targets;

#[path = "../../tom-core/tests/network.rs"]
mod network;
/// The world of nodes and tapes, shared with the core's tests.
#[path = "../../tom-core/tests/tape/mod.rs"]
pub mod tape;

/// One target.
pub struct Target {
    pub name: &'static str,
    /// Runs it on any bytes; how often they got as far as `goal` says.
    pub run: fn(&[u8]) -> u64,
    /// What a useful corpus reaches.
    pub goal: &'static str,
    /// The generated corpus, by file name.
    pub seeds: fn() -> Vec<(String, Vec<u8>)>,
}

/// All targets.
pub const TARGETS: &[Target] = &[
    Target {
        name: "decode",
        run: decode::run,
        goal: "envelopes and ring frames read to their end",
        seeds: decode::seeds,
    },
    Target {
        name: "round_trip",
        run: round_trip::run,
        goal: "values written back",
        seeds: decode::seeds,
    },
    Target {
        name: "session_windows",
        run: session_windows::run,
        goal: "counters received behind the first epoch",
        seeds: session_windows::seeds,
    },
    Target {
        name: "node_sequence",
        run: node_sequence::run,
        goal: "sessions established",
        seeds: node_sequence::seeds,
    },
    Target {
        name: "noise_link",
        run: noise_link::run,
        goal: "links up with an authenticated peer",
        seeds: noise_link::seeds,
    },
    Target {
        name: "radio_mesh",
        run: radio_mesh::run,
        goal: "messages proven over the air",
        seeds: radio_mesh::seeds,
    },
    Target {
        name: "kiss",
        run: kiss::run,
        goal: "frames found",
        seeds: kiss::seeds,
    },
    Target {
        name: "framing",
        run: framing::run,
        goal: "frames found",
        seeds: framing::seeds,
    },
    Target {
        name: "invite",
        run: invite::run,
        goal: "invites read",
        seeds: invite::seeds,
    },
    Target {
        name: "engine",
        run: engine::run,
        goal: "records and requests understood",
        seeds: engine::seeds,
    },
    Target {
        name: "scenario",
        run: scenario::run,
        goal: "scenarios and lists of events read",
        seeds: scenario::seeds,
    },
    Target {
        name: "port_content",
        run: port_content::run,
        goal: "contents read",
        seeds: port_content::seeds,
    },
    Target {
        name: "stream_frame",
        run: stream_frame::run,
        goal: "frames read",
        seeds: stream_frame::seeds,
    },
    Target {
        name: "grant",
        run: grant::run,
        goal: "grants read or signed",
        seeds: grant::seeds,
    },
    Target {
        name: "directory_frame",
        run: directory_frame::run,
        goal: "frames read",
        seeds: directory_frame::seeds,
    },
    Target {
        name: "web",
        run: web::run,
        goal: "requests, streams and descriptions read",
        seeds: web::seeds,
    },
    Target {
        name: "manifest",
        run: manifest::run,
        goal: "entries read",
        seeds: manifest::seeds,
    },
    Target {
        name: "file_notice",
        run: file_notice::run,
        goal: "notices read",
        seeds: file_notice::seeds,
    },
    Target {
        name: "retirement",
        run: retirement::run,
        goal: "statements read",
        seeds: retirement::seeds,
    },
    Target {
        name: "group_frame",
        run: group_frame::run,
        goal: "frames read and entries taken",
        seeds: group_frame::seeds,
    },
    Target {
        name: "roster",
        run: roster::run,
        goal: "entries taken",
        seeds: roster::seeds,
    },
    Target {
        name: "topic_frame",
        run: topic_frame::run,
        goal: "frames read",
        seeds: topic_frame::seeds,
    },
    Target {
        name: "store_log",
        run: store_log::run,
        goal: "damaged stores opened",
        seeds: store_log::seeds,
    },
    Target {
        name: "backup",
        run: backup::run,
        goal: "sets of decisions restored",
        seeds: backup::seeds,
    },
    Target {
        name: "airtime",
        run: airtime::run,
        goal: "minutes read",
        seeds: airtime::seeds,
    },
];

/// A corpus of these files.
fn named<const N: usize>(files: [(&str, &[u8]); N]) -> Vec<(String, Vec<u8>)> {
    files
        .map(|(name, bytes)| (name.into(), bytes.into()))
        .into()
}

/// Bytes read one after the other, zeros behind their end.
pub struct Reader<'a>(pub &'a [u8]);

impl Reader<'_> {
    pub fn u8(&mut self) -> u8 {
        let Some((first, rest)) = self.0.split_first() else {
            return 0;
        };
        self.0 = rest;
        *first
    }

    pub fn u16(&mut self) -> u16 {
        u16::from_le_bytes([self.u8(), self.u8()])
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// A stream of numbers for generated corpora.
pub struct Numbers(tom_core::entropy::Drbg);

impl Numbers {
    pub fn new(seed: u64) -> Self {
        let mut bytes = [0; 32];
        bytes[..8].copy_from_slice(&seed.to_le_bytes());
        Self(tom_core::entropy::Drbg::new(
            &tom_core::entropy::Seed::new(bytes),
            "corpus",
        ))
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.0.below(bound)
    }

    pub fn bytes(&mut self, len: usize) -> Vec<u8> {
        let mut bytes = vec![0; len];
        self.0.fill(&mut bytes);
        bytes
    }
}
