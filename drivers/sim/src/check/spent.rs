//! Counts bytes on links by purpose.

use tom_core::wire::{FRAME_HEAD_LEN, FrameType};

use crate::time::Span;

/// The number of frame types counted separately. The last slot is for unknown types. Audits count as ROUTE.
const TYPES: usize = 38;
/// The frame that carries a whole broadcast. Spec: gossip, "Frames".
const GOSSIP: usize = 17;

/// Bytes by purpose, including headers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Spent {
    /// Handshakes that open links, and packets that close them.
    pub dials: u64,
    /// Keeping links alive.
    pub keep_alive: u64,
    /// Whole broadcasts, each copy counted.
    pub broadcasts: u64,
    /// Frames by their type. A datagram's overhead counts for its first envelope, else for its first frame.
    frames: [u64; TYPES],
}

impl Default for Spent {
    fn default() -> Self {
        Self {
            dials: 0,
            keep_alive: 0,
            broadcasts: 0,
            frames: [0; TYPES],
        }
    }
}

impl Spent {
    /// A datagram that took this many bytes on the wire.
    pub(crate) fn datagram(&mut self, bytes: &[u8], wire: u64) {
        let mut rest = bytes;
        let (mut told, mut first) = (0, None);
        while let Some((&[kind, l0, l1], behind)) = rest.split_first_chunk::<FRAME_HEAD_LEN>() {
            let len = usize::from(u16::from_le_bytes([l0, l1]));
            let at = usize::from(kind).min(TYPES - 1);
            let envelope = at == usize::from(FrameType::Envelope.code());
            if first.is_none() || envelope {
                first = Some(at);
            }
            self.broadcasts += u64::from(at == GOSSIP);
            let whole = (FRAME_HEAD_LEN + len) as u64;
            told += whole;
            self.add(at, whole);
            rest = behind.get(len..).unwrap_or_default();
        }
        self.add(first.unwrap_or(TYPES - 1), wire.saturating_sub(told));
    }

    /// A radio packet. It counts as an envelope, whatever the mesh has put in it.
    pub(crate) fn packet(&mut self, bytes: u64) {
        self.add(FrameType::Envelope.code().into(), bytes);
    }

    fn add(&mut self, at: usize, bytes: u64) {
        if let Some(sum) = self.frames.get_mut(at) {
            *sum += bytes;
        }
    }

    /// The difference from an earlier value.
    pub(crate) fn since(&self, before: &Self) -> Self {
        Self {
            dials: self.dials - before.dials,
            keep_alive: self.keep_alive.saturating_sub(before.keep_alive),
            broadcasts: self.broadcasts - before.broadcasts,
            frames: std::array::from_fn(|at| self.frames[at] - before.frames[at]),
        }
    }

    /// The bytes of envelopes.
    #[must_use]
    pub(crate) fn envelopes(&self) -> u64 {
        let at = usize::from(FrameType::Envelope.code());
        self.frames.get(at).copied().unwrap_or(0)
    }

    /// All bytes except those of envelopes.
    #[must_use]
    pub(crate) fn upkeep(&self) -> u64 {
        self.dials + self.keep_alive + self.frames.iter().sum::<u64>() - self.envelopes()
    }

    /// The bytes for each purpose, by name.
    pub(crate) fn by_name(&self) -> impl Iterator<Item = (&'static str, u64)> + '_ {
        let links = [("dials", self.dials), ("keep-alive", self.keep_alive)];
        let frames = NAMES.iter().copied().zip(self.frames);
        links.into_iter().chain(frames).filter(|(_, sum)| *sum > 0)
    }
}

/// The names of frames in the specification, by type.
const NAMES: [&str; TYPES] = [
    "0",
    "HELLO",
    "ENVELOPE",
    "TAKEN",
    "PASSED",
    "REACH?",
    "REACH!",
    "CANDIDATES",
    "PING",
    "9",
    "10",
    "NEIGHBOUR",
    "PEERS",
    "MEET",
    "FIND",
    "FOUND",
    "KEEP",
    "GOSSIP",
    "IHAVE",
    "GRAFT",
    "PRUNE",
    "CHECK",
    "STORE",
    "STORED",
    "LINKS",
    "ROUTE",
    "REPLY",
    "NEAR",
    "MEMBERS",
    "VITALS",
    "PRESENCE?",
    "PRESENCE!",
    "AUDIT",
    "AUDITED",
    "OFFER",
    "WANT",
    "CARRY",
    "others",
];

/// Maintenance cost and uptime.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Upkeep {
    /// All bytes except those of envelopes. In a run without traffic those are probes, and count too.
    pub bytes: u64,
    /// The total uptime of all nodes.
    pub up: Span,
    /// Links dialled.
    pub dials: u64,
}

impl Upkeep {
    /// The difference from an earlier value.
    #[must_use]
    pub(crate) const fn since(self, before: Self) -> Self {
        Self {
            bytes: self.bytes.saturating_sub(before.bytes),
            up: Span(self.up.0.saturating_sub(before.up.0)),
            dials: self.dials.saturating_sub(before.dials),
        }
    }

    /// Converts a count to a rate per node and second. `None` if no node was up.
    #[must_use]
    pub(crate) fn rate(self, sum: u64) -> Option<f64> {
        (self.up > Span::ZERO).then(|| sum as f64 * 1e9 / self.up.0 as f64)
    }
}

#[cfg(test)]
#[path = "spent_test.rs"]
mod tests;
