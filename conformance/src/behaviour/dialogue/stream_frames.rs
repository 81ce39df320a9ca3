//! The frames of streams, as a scripted peer writes and reads them. Spec: streams, "Frames".

use anyhow::Result;

use super::ports::{LIVE, SESSION, id_of, on_port};
use super::{Dialogue, Heard, PORT};
use crate::behaviour::{check, require};
use crate::craft::{cat, inspect, of};

pub(super) const STREAMS: &str = "tom.streams";
pub(super) const SERVICE: &str = "echo";
/// What either end may send before any CREDIT.
pub(super) const FIRST_LIMIT: u64 = 16_384;

// Types of frame.
pub(super) const ASK: u8 = 1;
pub(super) const TOKEN: u8 = 2;
pub(super) const OPEN: u8 = 3;
pub(super) const SEGMENT: u8 = 4;
pub(super) const CREDIT: u8 = 5;
pub(super) const RESET: u8 = 6;

// The one flag of each type, and its absence.
pub(super) const CALL: u8 = 1;
pub(super) const STREAM: u8 = 0;
pub(super) const END: u8 = 1;
pub(super) const MORE: u8 = 0;
pub(super) const UNSEEN: u8 = 1;
pub(super) const SEEN: u8 = 0;

// Reasons of a RESET.
pub(super) const ABORTED: u8 = 0;
pub(super) const GONE: u8 = 1;
pub(super) const STALE: u8 = 2;
pub(super) const OVERTAKEN: u8 = 3;
pub(super) const NOT_ALLOWED: u8 = 4;
pub(super) const BUSY: u8 = 5;
pub(super) const EXPIRED: u8 = 6;
pub(super) const REVOKED: u8 = 7;
pub(super) const VIOLATION: u8 = 8;

/// The bytes of a PORT before its frame.
const PORT_HEAD: usize = 5;

pub(super) fn ask(nonce: u64) -> Vec<u8> {
    cat![[ASK], nonce.to_le_bytes()]
}

pub(super) fn token(nonce: u64, token: u64) -> Vec<u8> {
    cat![[TOKEN], nonce.to_le_bytes(), token.to_le_bytes()]
}

/// A grant may follow.
pub(super) fn open(stream: u64, flags: u8, patience: u32) -> Result<Vec<u8>> {
    Ok(cat![
        [OPEN],
        stream.to_le_bytes(),
        id_of("service", SERVICE)?,
        [flags],
        patience.to_le_bytes()
    ])
}

pub(super) fn segment(stream: u64, offset: u64, bytes: &[u8], flags: u8) -> Vec<u8> {
    cat![
        [SEGMENT],
        stream.to_le_bytes(),
        [flags],
        offset.to_le_bytes(),
        bytes
    ]
}

pub(super) fn credit(stream: u64, limit: u64) -> Vec<u8> {
    cat![[CREDIT], stream.to_le_bytes(), [0], limit.to_le_bytes()]
}

pub(super) fn reset(stream: u64, reason: u8, flags: u8, age: u32) -> Vec<u8> {
    cat![
        [RESET],
        stream.to_le_bytes(),
        [flags, reason],
        age.to_le_bytes()
    ]
}

/// A well-formed frame of the node. Each method is for the types that have its field.
pub(super) struct Frame(pub(super) Heard);

impl Frame {
    fn integer(&self, at: usize, len: usize) -> u64 {
        let bytes = self.0.body[PORT_HEAD + at..][..len].iter();
        bytes.rfold(0, |number, byte| number << 8 | u64::from(*byte))
    }

    pub(super) fn port_flags(&self) -> u8 {
        self.0.body[0]
    }

    pub(super) fn nonce(&self) -> u64 {
        self.integer(1, 8)
    }

    pub(super) fn token(&self) -> u64 {
        self.integer(9, 8)
    }

    pub(super) fn stream(&self) -> u64 {
        self.integer(1, 8)
    }

    pub(super) fn patience(&self) -> u64 {
        self.integer(18, 4)
    }

    /// `end`, `done` or `unseen`.
    pub(super) fn has_flag(&self) -> bool {
        self.integer(9, 1) == 1
    }

    pub(super) fn limit(&self) -> u64 {
        self.integer(10, 8)
    }

    pub(super) fn bytes(&self) -> &[u8] {
        &self.0.body[PORT_HEAD + 18..]
    }

    /// The offset behind a SEGMENT's last byte.
    pub(super) fn reach(&self) -> u64 {
        self.integer(10, 8) + self.bytes().len() as u64
    }

    /// A RESET's `reason` and `flags`.
    pub(super) fn verdict(&self) -> (u8, u8) {
        (self.integer(10, 1) as u8, self.has_flag().into())
    }

    pub(super) fn age(&self) -> u64 {
        self.integer(11, 4)
    }
}

impl Dialogue {
    /// A peer sends a frame of a stream.
    pub(super) fn say(&mut self, peer: usize, frame: &[u8]) -> Result<()> {
        self.tell(peer, &on_port(STREAMS, LIVE | SESSION, frame)?)
            .map(drop)
    }

    /// Removes and returns the frames of one type that a peer has got.
    pub(super) fn frames(&mut self, peer: usize, kind: u8) -> Result<Vec<Frame>> {
        let head = cat![id_of("port", STREAMS)?, [kind]];
        let all = self.take(peer, |it| {
            it.what == PORT && it.body.get(1..=PORT_HEAD) == Some(&head)
        });
        for it in &all {
            let is_well_formed = inspect("streamFrame", &of(&it.body[PORT_HEAD..])).is_ok();
            check("STR-1", is_well_formed, "a well-formed frame")?;
            let flags = if kind <= TOKEN { LIVE } else { LIVE | SESSION };
            check(
                "STR-2",
                it.body[0] & flags == flags,
                "the flags `live` and `session`",
            )?;
        }
        Ok(all.into_iter().map(Frame).collect())
    }

    /// The last of them, which a rule asks for.
    pub(super) fn frame(&mut self, rule: &'static str, peer: usize, kind: u8) -> Result<Frame> {
        let names = [
            "an ASK",
            "a TOKEN",
            "an OPEN",
            "a SEGMENT",
            "a CREDIT",
            "a RESET",
        ];
        require(
            rule,
            self.frames(peer, kind)?.pop(),
            names[usize::from(kind - ASK)],
        )
    }

    /// The reason of the last RESET that a peer has got.
    pub(super) fn reason(&mut self, peer: usize) -> Result<Option<u8>> {
        Ok(self.frames(peer, RESET)?.pop().map(|it| it.verdict().0))
    }
}
