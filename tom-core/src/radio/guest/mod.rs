//! A guest that relays for nobody keeps in touch with its gateway, and may sleep. Spec: sleep.

mod memo;

use super::packet::{Mark, Short};
use super::queue::{NEVER, Stage};
use super::receive::Step;
use super::rejoin::{GuestKey, Mac};
use super::trail::{Back, Trail};
use super::{HOUR, Mesh};
use crate::config::MAX_LIFE;
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::time::{Instant, Span, UnixTime};
use crate::wire::Handle;
pub use memo::MEMO_LEN;

const LONGEST_REST: Span = Span::from_secs(1_800);
/// After so many REJOINs without an answer, the gateway may have been replaced.
const REJOINS_PER_CALL: u8 = 8;

/// The gateway that gives a guest its time and its mail.
#[derive(Clone)]
struct Home {
    address: PublicKey,
    handle: Handle,
    key: GuestKey,
    is_pinned: bool,
}

#[derive(Clone, Default)]
pub(super) struct Stay {
    home: Option<Home>,
    /// From then on, the next envelope takes a REJOIN along.
    rejoin_at: Instant,
    /// Trouble causes no REJOIN before.
    rested_at: Instant,
    /// The REJOIN that has no answer yet, and until when one is fresh.
    question: Option<(Mac, Instant)>,
    unanswered_rejoins: u8,
    /// How often this node has sent since its last proof. Envelopes before `counts_at` count as one.
    unproven: u8,
    counts_at: Instant,
    /// It has sent a CALL, and heard no BEACON since.
    pub(super) is_calling: bool,
    /// Mail may come until then.
    lingers_until: Instant,
    pub(super) has_own_clock: bool,
    /// The node has yet to get a new wall time.
    pub(super) tell_time: bool,
    pub(super) spent: memo::Spent,
}

impl Stay {
    pub(super) fn is_due_to_rejoin(&self, now: Instant) -> bool {
        self.rejoin_at <= now
    }

    pub(super) fn is_pinned(&self) -> bool {
        self.home.as_ref().is_some_and(|home| home.is_pinned)
    }
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// Makes a joining mesh that does not relay use this gateway and no other. It then takes the time only from
    /// authenticated answers, which gateways and relays of release 0.4 or earlier do not give. `keys` are the node's.
    pub fn pin_gateway(&mut self, keys: &impl Keys, gateway: &PublicKey) {
        if self.is_sensor() {
            self.move_to(keys, gateway, true);
        }
    }

    /// Until when the receiver has to stay on. `None`: for ever, since the mesh does not
    /// [sleep](super::MeshSettings::sleeps). Ask again after each other call. Spec SLP-1.
    #[must_use]
    pub fn listens_until(&self) -> Option<Instant> {
        if !self.settings.sleeps {
            return None;
        }
        let mut until = self.stay.lingers_until;
        for trail in self.trails.iter().filter(|trail| self.awaits_answer(trail)) {
            until = until.max(trail.at.plus(Span::from_millis(self.times.round_trip)));
        }
        for item in self
            .queue
            .items
            .iter()
            .filter(|item| item.stage == Stage::Sent)
        {
            until = until.max(item.due.min(item.until));
        }
        Some(until)
    }

    fn awaits_answer(&self, trail: &Trail) -> bool {
        let is_notice = trail.expiry == 0;
        let is_open = if is_notice {
            self.stay.is_calling || self.stay.question.is_some()
        } else {
            trail.secret.is_none() && !trail.is_refused()
        };
        is_open && matches!(trail.back, Back::Node(_))
    }

    pub(super) fn linger(&mut self) {
        self.stay.lingers_until = self.after(self.times.round_trip);
    }

    fn is_sensor(&self) -> bool {
        self.settings.join && !self.settings.relay && !self.is_gateway()
    }

    /// Spec SLP-2.
    pub(super) fn own_mark(&self) -> Option<Mark> {
        self.is_sensor().then(|| Mark::Awake(self.short()))
    }

    /// A sleeper cannot afford a flood for each new recipient. Spec SLP-14.
    pub(super) fn way_home(&self) -> Option<Short> {
        let home = self.stay.home.as_ref().filter(|_| self.settings.sleeps)?;
        self.next_hop(home.handle)
    }

    fn move_to(&mut self, keys: &impl Keys, gateway: &PublicKey, is_pinned: bool) {
        let key = GuestKey::agree(keys, gateway, [&self.own, gateway]);
        self.stay.home = key.ok().map(|key| Home {
            address: *gateway,
            handle: gateway.handle(),
            key,
            is_pinned,
        });
    }

    /// Returns whether to send a JOIN to a gateway whose BEACON has a new run.
    pub(super) fn meet_gateway(
        &mut self,
        keys: &impl Keys,
        gateway: &PublicKey,
        unix: u32,
    ) -> bool {
        if !self.is_sensor() {
            return true;
        }
        let is_new = core::mem::take(&mut self.stay.is_calling) || self.stay.home.is_none();
        if is_new {
            self.move_to(keys, gateway, false);
            self.plan_rejoin();
        }
        if is_new && self.settings.sleeps {
            self.stop_calling();
        }
        // A JOIN cannot say that its guest sleeps, and a BEACON cannot be trusted to correct the time.
        let disagrees = self.unix().is_some_and(|own| own.abs_diff(unix) > 60);
        if disagrees || is_new && self.settings.sleeps {
            self.stay.rejoin_at = self.now;
        }
        is_new || !self.settings.sleeps
    }

    fn stop_calling(&mut self) {
        let is_call = |trail: &&Trail| trail.dst == Handle::NONE;
        let mut calls = self.trails.iter().filter(is_call);
        if let Some(at) = calls.find_map(|trail| self.queue.outgoing(trail.id)) {
            self.queue.finish(at);
        }
    }

    /// How long after its last copy the node's retry is ignored. Spec RAD-30, SLP-14.
    pub(super) fn retry_pause(&self) -> Span {
        let failures = if self.settings.sleeps {
            self.stay.unproven
        } else {
            1
        };
        self.growing_pause(failures)
            .min(HOUR)
            .max(self.growing_pause(1))
    }

    /// An envelope of the node is about to leave, so the radio is on anyway. Spec SLP-4.
    pub(super) fn keep_in_touch(&mut self) {
        if self.now < self.stay.counts_at {
            return;
        }
        let is_in_trouble = self.stay.unproven > 0 && self.stay.rested_at <= self.now;
        self.stay.counts_at = self.after(2 * self.times.round_trip);
        self.stay.unproven = self.stay.unproven.saturating_add(1);
        if is_in_trouble || self.stay.is_due_to_rejoin(self.now) {
            self.rejoin();
        }
    }

    /// About daily, but not together with all that were installed in the same hour.
    fn plan_rejoin(&mut self) {
        let day = MAX_LIFE.as_millis();
        let wait = day / 2 + self.rng.below(day);
        self.stay.rejoin_at = self.after(wait);
    }

    pub(super) fn rejoin(&mut self) -> Option<()> {
        let home = self.stay.home.as_ref()?;
        let unix = self.unix().unwrap_or(0);
        let rejoin = home.key.rejoin(
            &self.own,
            home.handle,
            unix,
            self.settings.sleeps,
            self.rng.array(),
        );
        let life = Span::from_millis(2 * self.times.round_trip);
        let mark = self.own_mark();
        self.announce(&[&rejoin.to_bytes()], self.now, life)?.mark = mark;
        self.stay.question = Some((rejoin.mac, self.now.plus(life)));
        self.plan_rejoin();
        self.stay.rested_at = self
            .now
            .plus(self.growing_pause(self.stay.unproven).min(LONGEST_REST));
        self.stay.unanswered_rejoins =
            self.stay.unanswered_rejoins.wrapping_add(1) % REJOINS_PER_CALL;
        if self.stay.unanswered_rejoins == 0 && !self.stay.is_pinned() {
            self.call();
        }
        Some(())
    }

    /// Spec SLP-6.
    pub(super) fn on_time(&mut self, body: &[u8], from: Short) -> Step {
        let question = self.stay.question.filter(|(_, until)| self.now < *until);
        let (home, (question, _)) = self
            .stay
            .home
            .as_ref()
            .zip(question)
            .ok_or(DropReason::RespUnknown)?;
        let time = home.key.read_time(question, body)?;
        self.learn(home.handle, from);
        self.stay.question = None;
        self.stay.unanswered_rejoins = 0;
        self.stay.is_calling = false;
        self.joining.call_at = NEVER;
        // A sleeper's own clock was probably set from an earlier answer.
        if self.settings.sleeps || !self.stay.has_own_clock {
            self.wall = Some((UnixTime::from_secs(time.unix.into()), self.now));
            self.stay.tell_time = true;
            if !time.is_guest {
                self.stay.rejoin_at = self.now;
            }
        }
        Ok(())
    }

    pub(super) fn on_own_proof(&mut self) {
        // A TIME would have come before the proof.
        self.stay.question = None;
        self.stay.is_calling = false;
        self.stay.unproven = 0;
        self.stay.unanswered_rejoins = 0;
    }

    /// Follows the mark of an answer to one of this node's items. Spec SLP-12.
    pub(super) fn heed(&mut self, mark: Option<Mark>) {
        if mark == Some(Mark::Mail(self.short())) {
            self.linger();
        } else if mark == Some(Mark::Stranger(self.short())) && self.stay.rested_at <= self.now {
            self.rejoin();
            self.stay.rested_at = self.now.plus(LONGEST_REST);
        }
    }
}
