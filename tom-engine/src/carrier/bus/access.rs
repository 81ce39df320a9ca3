//! Whose turn it is on a bus. Spec: carriers, "A bus".
//!
//! This is CSMA/CA with binary exponential back-off, as in IEEE 802.11: a node that was addressed may answer at once,
//! and all others first wait for that answer, and then for a random number of slots.

use tom_core::entropy::Drbg;
use tom_core::time::{Instant, Span};

/// A driver reports a frame when so many of its bytes have come.
const SENSED_BYTES: usize = 32;
/// The time that a driver needs to read a frame and answer it.
const REACTION: Span = Span::from_millis(10);
/// A driver that asks for a frame later than this has had to wait for the medium.
const TIMER_SLACK: Span = Span::from_millis(1);
/// A frame may pause for this long, as it does in a USB adapter.
const LONGEST_PAUSE: Span = Span::from_millis(20);
/// The mesh answers within this time.
const MESH_REACTION: Span = Span::from_millis(100);
/// The bounds of the contention window, in slots.
const LEAST_WINDOW: u64 = 4;
const FIRST_WINDOW: u64 = 16;
const MOST_WINDOW: u64 = 256;
/// The most frames of a burst. One that was contended for may have collided, and is short.
const CONTENDED_FRAMES: u32 = 6;
const ANSWER_FRAMES: u32 = 32;
const LONGEST_BURST: Span = Span::from_secs(2);
/// After so many answers in a row a node contends again, or two nodes would keep the bus.
const MAX_ANSWERS: u32 = 4;

/// What a frame of another node means for this one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Heard {
    /// Its sender goes on.
    More,
    LastForUs,
    LastForOthers,
    Mesh,
    Damaged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Turn {
    None,
    /// It has drawn its slot.
    Drawn(Instant),
    /// It has drawn another, since the driver has found the medium busy in the first.
    Redrawn(Instant),
    /// It may answer until then.
    Answer(Instant),
    Burst {
        frames_left: u32,
        until: Instant,
    },
}

#[derive(Debug)]
pub(super) struct Access {
    bytes_per_second: u64,
    round_trip: Span,
    longest_frame: usize,
    turn: Turn,
    /// Until then the bus is left to others.
    quiet_until: Instant,
    /// The same for the mesh, which keeps the pauses after its own packets by itself.
    mesh_quiet_until: Instant,
    /// When this node's last frame will have left.
    sent_until: Instant,
    window: u64,
    answers: u32,
    rng: Drbg,
}

impl Access {
    pub(super) fn new(speed: u32, round_trip: Span, longest_frame: usize, rng: Drbg) -> Self {
        Self {
            bytes_per_second: speed.into(),
            round_trip,
            longest_frame,
            turn: Turn::None,
            quiet_until: Instant::ZERO,
            mesh_quiet_until: Instant::ZERO,
            sent_until: Instant::ZERO,
            // Nodes that share a power supply start together.
            window: FIRST_WINDOW,
            answers: 0,
            rng,
        }
    }

    pub(super) const fn time_for(&self, bytes: usize) -> Span {
        Span::from_millis((1_000 * bytes as u64).div_ceil(self.bytes_per_second))
    }

    /// Within this time the others notice that a node has begun to send.
    fn slot(&self) -> Span {
        let one_way = Span::from_millis(self.round_trip.as_millis() / 2 + 1);
        self.time_for(SENSED_BYTES).plus(one_way)
    }

    /// Within this time the whole next frame has come, if it follows at once.
    fn reply_time(&self) -> Span {
        let frame = self.time_for(self.longest_frame);
        frame.plus(self.round_trip).plus(REACTION).plus(self.slot())
    }

    fn widen(&mut self) {
        self.window = (2 * self.window).min(MOST_WINDOW);
    }

    /// A part of a frame has come. It may be this node's own echo.
    pub(super) fn note_busy(&mut self, now: Instant) {
        if now <= self.sent_until.plus(self.slot()) {
            return;
        }
        let until = now.plus(self.slot()).plus(LONGEST_PAUSE);
        self.quiet_until = self.quiet_until.max(until);
        self.mesh_quiet_until = self.mesh_quiet_until.max(until);
        self.turn = Turn::None;
    }

    pub(super) fn note_heard(&mut self, now: Instant, heard: Heard) {
        let until = now.plus(self.reply_time());
        (self.quiet_until, self.mesh_quiet_until) = (until, until);
        self.turn = Turn::None;
        match heard {
            Heard::LastForUs => {
                self.window = (self.window / 2).max(LEAST_WINDOW);
                if self.answers < MAX_ANSWERS {
                    let half_a_frame = self.time_for(self.longest_frame / 2);
                    self.turn = Turn::Answer(now.plus(half_a_frame.max(REACTION)));
                }
            }
            Heard::Mesh => {
                (self.quiet_until, self.mesh_quiet_until) = (until.plus(MESH_REACTION), now);
            }
            Heard::Damaged => self.widen(),
            Heard::More | Heard::LastForOthers => {}
        }
    }

    /// Nodes that have all heard one frame would otherwise answer it together.
    pub(super) fn spread(&mut self, slots: u64) {
        self.window = self.window.max(slots);
    }

    pub(super) fn is_free_for_mesh(&self, now: Instant) -> bool {
        self.mesh_quiet_until <= now
    }

    /// Call it while there is a frame to send. Returns when that may be given to the driver.
    pub(super) fn contend(&mut self, now: Instant) -> Instant {
        let has_lapsed = match self.turn {
            Turn::None => true,
            Turn::Answer(until) => until < now,
            Turn::Burst { .. } => self.sent_until.plus(self.slot()) < now,
            // All who have waited for the end of a frame would begin together.
            Turn::Drawn(at) if at.plus(TIMER_SLACK) < now => {
                let slots = 1 + self.rng.below(self.window);
                self.turn = Turn::Redrawn(now.plus(self.slot().times(slots)));
                false
            }
            Turn::Drawn(_) | Turn::Redrawn(_) => false,
        };
        if has_lapsed {
            let wait = self.slot().times(self.rng.below(self.window));
            self.turn = Turn::Drawn(self.quiet_until.max(now).plus(wait));
        }
        self.turn_at().unwrap_or(now)
    }

    /// Call it while there is none.
    pub(super) fn withdraw(&mut self) {
        if matches!(self.turn, Turn::Drawn(_) | Turn::Redrawn(_)) {
            self.turn = Turn::None;
        }
    }

    pub(super) fn turn_at(&self) -> Option<Instant> {
        match self.turn {
            Turn::Drawn(at) | Turn::Redrawn(at) => Some(at),
            // A little early, so that no gap opens.
            Turn::Burst { .. } => {
                let early = self
                    .sent_until
                    .as_millis()
                    .saturating_sub(REACTION.as_millis());
                Some(Instant::from_millis(early))
            }
            Turn::None | Turn::Answer(_) => None,
        }
    }

    /// When a frame that is given to the driver now will have left.
    pub(super) fn end_of(&self, now: Instant, len: usize) -> Instant {
        self.sent_until.max(now).plus(self.time_for(len))
    }

    /// Books a frame of a line. Returns whether the burst goes on.
    pub(super) fn note_sent(&mut self, now: Instant, len: usize, has_more: bool) -> bool {
        let (frames, until) = match self.turn {
            Turn::Burst { frames_left, until } => (frames_left, until),
            Turn::Answer(_) => {
                self.answers += 1;
                (ANSWER_FRAMES, now.plus(LONGEST_BURST))
            }
            Turn::None | Turn::Drawn(_) | Turn::Redrawn(_) => {
                self.answers = 0;
                // An answer narrows it again.
                self.widen();
                (CONTENDED_FRAMES, now.plus(LONGEST_BURST))
            }
        };
        self.sent_until = self.end_of(now, len);
        self.quiet_until = self.sent_until.plus(self.reply_time());
        self.mesh_quiet_until = self.quiet_until;
        let goes_on = has_more && frames > 1 && self.sent_until < until;
        self.turn = if goes_on {
            let frames_left = frames - 1;
            Turn::Burst { frames_left, until }
        } else {
            Turn::None
        };
        goes_on
    }

    pub(super) fn note_sent_by_mesh(&mut self, now: Instant, len: usize) {
        self.sent_until = self.end_of(now, len);
        self.quiet_until = (self.sent_until.plus(self.reply_time())).plus(MESH_REACTION);
        self.turn = Turn::None;
    }
}
