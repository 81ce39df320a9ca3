//! What an end repeats until there is a link. Spec: carriers, "Opening".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Carrier;
use super::description::Medium;

const KNOCK: &[u8] = b"\xa7ToM";
/// About what crosses between a try and its answer, with room for a cell in the way.
const TRY_BYTES: u64 = 400;
const LEAST_PAUSE: Span = Span::from_secs(1);
const LONGEST_PAUSE: Span = Span::from_secs(8);
/// Many absent guests share a bus.
const LONGEST_PAUSE_ON_BUS: Span = Span::from_secs(30);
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

/// The pause after a first try. Spec CAR-6.
pub(super) fn first_pause(carrier: &Carrier, round_trip: Span) -> Span {
    let speed = carrier.bytes_per_second;
    let crossing = speed.map_or(0, |speed| 1_000 * TRY_BYTES / u64::from(speed));
    Span::from_millis(LEAST_PAUSE.as_millis() + crossing + 2 * round_trip.as_millis())
}

pub(super) fn longest_pause(carrier: &Carrier, round_trip: Span) -> Span {
    let first = first_pause(carrier, round_trip);
    match carrier.medium {
        _ if carrier.is_metered => first.max(LONGEST_METERED_PAUSE),
        Medium::Bus(_) => first.times(8).max(LONGEST_PAUSE_ON_BUS),
        Medium::Bytes | Medium::Packets(_) => first.max(LONGEST_PAUSE),
    }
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
    /// Nothing is brought forward to before this.
    held_until: Instant,
    first_pause: Span,
    longest_pause: Span,
}

impl Opening {
    /// `round_trip` is what was declared or measured.
    pub(super) fn new(step: Step, carrier: &Carrier, round_trip: Span, now: Instant) -> Self {
        Self {
            step,
            began: now,
            due: now,
            tries: 0,
            doublings: 0,
            last_try: now,
            held_until: now,
            first_pause: first_pause(carrier, round_trip),
            longest_pause: longest_pause(carrier, round_trip),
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

    /// A link would be of use now, so one try is brought forward, to `pause` after the last. Spec CAR-33.
    pub(super) fn try_soon(&mut self, pause: Span) {
        let soon = self.last_try.plus(pause.max(self.first_pause));
        self.due = self.due.min(soon.max(self.held_until));
    }

    pub(super) const fn hold_until(&mut self, until: Instant) {
        (self.due, self.held_until) = (until, until);
    }

    /// This end has answered an INIT. A KNOCK would now make its peer begin again.
    pub(super) fn hold_knocks(&mut self, now: Instant) {
        if self.step == Step::Knock {
            self.hold_until(now.plus(self.first_pause.times(4).max(ANSWERED_PAUSE)));
        }
    }
}
