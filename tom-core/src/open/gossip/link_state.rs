//! A neighbour's state in the broadcast tree.

use crate::egress::LinkRef;
use crate::policy::Bucket;
use crate::time::Instant;

/// The limit on broadcasts, per minute and in a burst. Spec GSP-10.
const MESSAGES: u32 = 600;
const MESSAGES_AT_ONCE: u32 = 128;
/// The limit on their size, rounded up to blocks of 256 bytes.
const BLOCKS: u32 = 1_200;
const BLOCKS_AT_ONCE: u32 = 256;
/// The limit on other frames, and on ids of unknown broadcasts.
const WORDS: u32 = 1_200;
const WORDS_AT_ONCE: u32 = 256;

/// A rate limit for broadcasts. Spec GSP-10.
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

    /// Charges a broadcast of `len` bytes. Returns `false` if it exceeds the limit.
    pub(crate) fn take(&mut self, now: Instant, len: usize) -> bool {
        self.messages.take(now, MESSAGES)
            && (0..len.div_ceil(256)).all(|_| self.blocks.take(now, BLOCKS))
    }
}

/// One neighbour.
#[derive(Clone, Debug)]
pub(crate) struct LinkState {
    pub(crate) at: LinkRef,
    /// Whether it gets only ids.
    pub(crate) lazy: bool,
    /// The first serial that was neither sent nor announced to it.
    pub(crate) next: u64,
    /// Below this serial even an eager neighbour gets only ids, because it may have those
    /// broadcasts already.
    told: u64,
    /// Whether a job is queued for it.
    pub(crate) queued: bool,
    pub(crate) meter: Meter,
    words: Bucket,
}

keyed! { LinkState, |link| -> u32 { link.at.id.0 } }

impl LinkState {
    /// A new neighbour. It starts eager, and gets the ids of cached broadcasts from `oldest` on.
    /// Spec GSP-5.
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

    /// Charges one frame or id. Returns `false` if it exceeds the limit.
    pub(crate) fn word(&mut self, now: Instant) -> bool {
        self.words.take(now, WORDS)
    }

    /// Makes the neighbour eager.
    pub(crate) const fn graft(&mut self, serial: u64) {
        if self.lazy {
            self.lazy = false;
            self.told = serial;
        }
    }

    /// Records that the neighbour has the broadcast with this serial.
    pub(crate) const fn has(&mut self, serial: u64) {
        if self.next == serial {
            self.next = serial.saturating_add(1);
        }
    }

    /// Whether anything below `serial` is still to be sent to it.
    pub(crate) const fn waits(&self, serial: u64) -> bool {
        self.next < serial
    }

    /// Whether it gets only the id of this broadcast.
    pub(crate) const fn is_told(&self, serial: u64) -> bool {
        self.lazy || serial < self.told
    }

    /// Records that all serials below `next` were sent or announced.
    pub(crate) fn served(&mut self, next: u64) {
        self.next = self.next.max(next);
    }
}
