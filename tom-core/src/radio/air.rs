//! When this node may transmit. Spec: radio, "Airtime".

use super::budget::{Budget, Lane};
use super::divide::div_rem;
use super::medium::{TURN, Times};
use super::packet::{FRAG_HEAD, HEAD};
use super::spent::Spent;
use super::{MeshSettings, MeshStats};
use crate::entropy::Drbg;
use crate::time::{Instant, Span};

/// The bounds of the window, in slots. Spec RAD-14.
const LEAST_WINDOW: u8 = 4;
const MOST_WINDOW: u8 = 64;

/// What a packet makes the sender wait for.
#[derive(Clone, Copy, Default)]
pub(super) struct Sequel {
    /// Further parts follow at once.
    pub(super) burst: bool,
    /// It holds a message.
    pub(super) messages: bool,
    /// It holds more than GOTs.
    pub(super) items: bool,
}

/// The channel as this node shares it: its times, the duty cycle, and whose turn it is. It knows no items.
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(super) struct Air {
    pub(super) settings: MeshSettings,
    pub(super) times: Times,
    pub(super) now: Instant,
    pub(super) rng: Drbg,
    pub(super) stats: MeshStats,
    pub(super) budget: Budget,
    pub(super) spent: Spent,
    /// Until when answers, and messages, leave the air to others.
    quiet: [Instant; 2],
    /// When this node's last packet ends.
    sending: Instant,
    /// The slots among which a random delay is drawn.
    window: u8,
}

impl Air {
    pub(super) fn new(settings: MeshSettings, times: Times, rng: Drbg, now: Instant) -> Self {
        Self {
            times,
            rng,
            stats: MeshStats::default(),
            budget: Budget::new(settings.duty, now),
            spent: Spent::default(),
            quiet: [now; 2],
            sending: now,
            window: LEAST_WINDOW,
            settings,
            now,
        }
    }

    /// The moment this many milliseconds from now.
    pub(super) fn after(&self, ms: u64) -> Instant {
        self.now.plus(Span::from_millis(ms))
    }

    /// A random delay of 1 to `slots` slots, in milliseconds.
    pub(super) fn jitter(&mut self, slots: u64) -> u64 {
        (1 + self.rng.below(slots)) * self.times.slot
    }

    /// Two round trips after one failure, and four times as long after each further one.
    pub(super) fn growing_pause(&self, failures: u8) -> Span {
        Span::from_millis(self.times.round_trip << (2 * failures.clamp(1, 12) - 1))
    }

    /// The bytes of an item in one FRAG.
    pub(super) fn part_size(&self) -> usize {
        self.settings.room() - HEAD - FRAG_HEAD
    }

    pub(super) fn widen(&mut self) {
        self.window = (self.window * 2).min(MOST_WINDOW);
    }

    pub(super) fn narrow(&mut self) {
        self.window = (self.window / 2).max(LEAST_WINDOW);
    }

    /// The first moment at which it is a lane's turn.
    pub(super) fn turn_of(&self, lane: Lane) -> Instant {
        let [answers, messages] = self.quiet;
        let quiet = match lane {
            Lane::Answers => answers,
            Lane::Messages => messages,
        };
        quiet.max(self.sending)
    }

    /// Spec RAD-12.
    pub(super) fn on_busy(&mut self) {
        self.stats.busy = self.stats.busy.wrapping_add(1);
        self.widen();
        let delay = self.times.slot + self.jitter(self.window.into());
        self.quiet = [self.after(delay); 2];
    }

    /// A packet has ended. Whoever was addressed speaks first. Spec RAD-13.
    pub(super) fn on_heard(&mut self) {
        self.stats.heard = self.stats.heard.wrapping_add(1);
        let jitter = self.jitter(self.window.into());
        self.quiet = [
            self.after(self.times.reply + div_rem(jitter, 2 * self.times.slot).1),
            self.after(self.times.reply + jitter),
        ];
    }

    /// Lets this node answer before the others may speak.
    pub(super) fn speak_next(&mut self) {
        self.quiet[0] = self.after(TURN.as_millis() / 2);
    }

    /// Lets messages leave as early as answers.
    pub(super) const fn hurry_messages(&mut self) {
        self.quiet[1] = self.quiet[0];
    }

    /// Leaves the air to a neighbour whose next part follows at once. Spec RAD-13.
    pub(super) fn await_part(&mut self) {
        let end = self.after(self.times.packet + self.times.slot);
        self.quiet = [end, self.quiet[1].max(end)];
    }

    /// When a silence will have shown that no further part comes. Spec RAD-17.
    pub(super) fn end_of_silence(&mut self) -> Instant {
        let jitter = self.jitter(2 * u64::from(self.window));
        self.after(2 * self.times.packet + jitter)
    }

    /// Books a packet that leaves now. Returns its end, and a random delay in milliseconds for what follows it.
    /// Spec RAD-13.
    pub(super) fn on_sent(&mut self, len: usize, sequel: Sequel) -> (Instant, u64) {
        let airtime = self.settings.medium.airtime(len);
        let start = self.now.plus(self.settings.medium.delay());
        let (end, times) = (start.plus(airtime), self.times);
        let lane = if sequel.messages {
            Lane::Messages
        } else {
            Lane::Answers
        };
        self.budget.spend(start, airtime, lane);
        self.spent.book(end, airtime);
        self.stats.sent = self.stats.sent.wrapping_add(1);
        self.sending = end;

        let jitter = self.jitter(self.window.into());
        let (answers, messages) = match sequel {
            Sequel { burst: true, .. } => (times.slot / 4, times.slot / 4),
            Sequel { items: true, .. } => (times.reply, times.reply + jitter),
            Sequel { .. } => (times.slot / 4, jitter),
        };
        let after = |ms| end.plus(Span::from_millis(ms));
        self.quiet = [after(answers), after(messages)];
        (end, jitter)
    }
}
