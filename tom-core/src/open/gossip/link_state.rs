//! What a neighbour is to the broadcast tree.

use crate::bounded::Entry;
use crate::egress::LinkRef;
use crate::policy::Bucket;
use crate::time::Instant;

/// Broadcasts a minute, and at once. Spec GSP-10.
const MESSAGES: u32 = 600;
const MESSAGES_AT_ONCE: u32 = 128;
/// Blocks of 256 bytes they take, begun ones counted.
const BLOCKS: u32 = 1_200;
const BLOCKS_AT_ONCE: u32 = 256;
/// Other frames, and ids of broadcasts that did not come yet.
const WORDS: u32 = 1_200;
const WORDS_AT_ONCE: u32 = 256;

/// How much may still be said. Spec GSP-10.
#[derive(Clone, Debug)]
pub(crate) struct Meter {
    messages: Bucket,
    blocks: Bucket,
}

impl Meter {
    pub(crate) const fn new() -> Self {
        Self {
            messages: Bucket::full(MESSAGES_AT_ONCE),
            blocks: Bucket::full(BLOCKS_AT_ONCE),
        }
    }

    /// Takes the share of a broadcast of `len` bytes; `false`: that is too much.
    pub(crate) fn take(&mut self, now: Instant, len: usize) -> bool {
        self.messages.take(now, MESSAGES)
            && (0..len.div_ceil(256)).all(|_| self.blocks.take(now, BLOCKS))
    }
}

/// One neighbour.
#[derive(Clone, Debug)]
pub(crate) struct LinkState {
    pub(crate) at: LinkRef,
    /// Ids are enough for it.
    pub(crate) lazy: bool,
    /// The serial up to which it has what is cached here, or was told of it.
    pub(crate) next: u64,
    /// Below this it gets ids though it is eager: it may have those from others.
    told: u64,
    /// There is a job for it.
    pub(crate) queued: bool,
    pub(crate) meter: Meter,
    words: Bucket,
}

impl Entry for LinkState {
    type Key = u32;
    fn key(&self) -> u32 {
        self.at.id.0
    }
}

impl LinkState {
    /// A new neighbour: eager, and told of what is cached from `oldest` on. Spec GSP-5.
    pub(crate) const fn new(at: LinkRef, oldest: u64, serial: u64) -> Self {
        Self {
            at,
            lazy: false,
            next: oldest,
            told: serial,
            queued: false,
            meter: Meter::new(),
            words: Bucket::full(WORDS_AT_ONCE),
        }
    }

    /// Takes the share of one frame or id; `false`: that is too much.
    pub(crate) fn word(&mut self, now: Instant) -> bool {
        self.words.take(now, WORDS)
    }

    /// It wants whole broadcasts from now on.
    pub(crate) const fn graft(&mut self, serial: u64) {
        if self.lazy {
            self.lazy = false;
            self.told = serial;
        }
    }

    /// The broadcast of this serial came from it.
    pub(crate) const fn has(&mut self, serial: u64) {
        if self.next == serial {
            self.next = serial.saturating_add(1);
        }
    }

    /// Whether there is something for it, `serial` being the next number.
    pub(crate) const fn waits(&self, serial: u64) -> bool {
        self.next < serial
    }

    /// Whether its id is enough.
    pub(crate) const fn is_told(&self, serial: u64) -> bool {
        self.lazy || serial < self.told
    }

    /// All below this serial was handed on or named.
    pub(crate) fn served(&mut self, next: u64) {
        self.next = self.next.max(next);
    }
}
