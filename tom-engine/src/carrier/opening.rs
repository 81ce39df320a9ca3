//! What an end repeats until there is a link. Spec: carriers, "Opening".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Carrier;

const KNOCK: &[u8] = b"\xa7ToM";
/// About what crosses between a try and its answer, with room for a cell in the way.
const TRY_BYTES: u64 = 400;
const LEAST_PAUSE: Span = Span::from_secs(1);
const LONGEST_PAUSE: Span = Span::from_secs(8);
const LONGEST_METERED_PAUSE: Span = Span::from_secs(3_600);
/// An end that has answered an INIT leaves its peer at least this long to go on.
const ANSWERED_PAUSE: Span = Span::from_secs(60);
const MAX_DOUBLINGS: u32 = 16;

/// An end has no link. It names itself if the other end has knocked too. Spec CAR-4.
pub(super) struct Knock(pub(super) Option<PublicKey>);

impl Knock {
    pub(super) fn parse(cell: &[u8]) -> Option<Self> {
        match cell.strip_prefix(KNOCK)? {
            [] => Some(Self(None)),
            key => Some(Self(Some(
                PublicKey::from_bytes(key.try_into().ok()?).ok()?,
            ))),
        }
    }

    pub(super) fn to_bytes(&self) -> Vec<u8> {
        let key = self.0.as_ref().map_or(&[][..], |key| key.as_bytes());
        [KNOCK, key].concat()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Knock,
    Dial {
        peer: PublicKey,
        init: Vec<u8>,
    },
    /// The session that this end has dialled waits for the peer's TERMS.
    Confirm,
}

/// A step, and when it is repeated. Spec CAR-6.
#[derive(Debug)]
pub(super) struct Opening {
    pub(super) step: Step,
    pub(super) began: Instant,
    pub(super) due: Instant,
    pub(super) tries: u32,
    doublings: u32,
    last_try: Instant,
    first_pause: Span,
    longest_pause: Span,
}

impl Opening {
    /// `round_trip` is what was declared or measured.
    pub(super) fn new(step: Step, carrier: &Carrier, round_trip: Span, now: Instant) -> Self {
        let crossing = carrier
            .bytes_per_second
            .map_or(0, |speed| 1_000 * TRY_BYTES / u64::from(speed));
        let first_pause = LEAST_PAUSE.as_millis() + crossing + 2 * round_trip.as_millis();
        let first_pause = Span::from_millis(first_pause);
        let longest_pause = if carrier.is_metered {
            LONGEST_METERED_PAUSE
        } else {
            LONGEST_PAUSE
        };
        Self {
            step,
            began: now,
            due: now,
            tries: 0,
            doublings: 0,
            last_try: now,
            first_pause,
            longest_pause: longest_pause.max(first_pause),
        }
    }

    pub(super) fn note_try(&mut self, now: Instant) {
        let pause = self.first_pause.times(1 << self.doublings);
        self.due = now.plus(pause.min(self.longest_pause));
        self.last_try = now;
        self.tries = self.tries.saturating_add(1);
        self.doublings = (self.doublings + 1).min(MAX_DOUBLINGS);
    }

    /// The peer is there, so the pauses start again.
    pub(super) fn hurry(&mut self) {
        self.due = self.due.min(self.last_try.plus(self.first_pause));
        self.doublings = 0;
    }

    /// Whether the other end was heard during the latest tries.
    pub(super) fn was_hurried(&self) -> bool {
        self.doublings < self.tries.min(MAX_DOUBLINGS)
    }

    /// This end has answered an INIT. A KNOCK would now make its peer begin again.
    pub(super) fn hold_knocks(&mut self, now: Instant) {
        if self.step == Step::Knock {
            self.due = now.plus(self.first_pause.times(4).max(ANSWERED_PAUSE));
        }
    }
}
