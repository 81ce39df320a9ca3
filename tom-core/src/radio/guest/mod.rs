//! A node as the guest of a gateway: it joins, keeps in touch, and may sleep. Spec: radio, "Gateways"; sleep.

mod join;
mod memo;

use super::HOUR;
use super::air::Air;
use super::packet::{Mark, Short};
use super::queue::{NEVER, Stage};
use super::receive::Step;
use super::rejoin::{GuestKey, LEAVES, Mac, SLEEPS};
use super::router::Router;
use super::trail::{Back, Trail};
use crate::config::MAX_LIFE;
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

/// A node's stay with its gateway. The parameters are those of the router that it borrows.
#[derive(Clone, Default)]
pub(super) struct Stay<const N: usize, const BYTES: usize, const GUESTS: usize> {
    /// When the next CALL leaves, and how many have.
    call_at: Instant,
    calls: u8,
    /// The runs of the gateways that this node has joined, the oldest first.
    joined: heapless::Vec<[u8; 4], 4>,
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
    is_calling: bool,
    /// Mail may come until then.
    lingers_until: Instant,
    pub(super) has_own_clock: bool,
    /// The last answer has said that its gateway does not know this node.
    pub(super) is_stranger: bool,
    /// Its gateway has answered a REJOIN.
    pub(super) has_had_time: bool,
    /// The node has yet to get a new wall time.
    pub(super) tell_time: bool,
}

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Stay<N, BYTES, GUESTS> {
    /// `call_at` is when it first looks for a gateway.
    pub(super) fn new(call_at: Instant) -> Self {
        Self {
            call_at,
            ..Self::default()
        }
    }

    pub(super) const fn deadline(&self) -> Instant {
        self.call_at
    }

    fn is_due_to_rejoin(&self, now: Instant) -> bool {
        self.rejoin_at <= now
    }

    fn is_pinned(&self) -> bool {
        self.home.as_ref().is_some_and(|home| home.is_pinned)
    }

    pub(super) fn pin(
        &mut self,
        router: &Router<N, BYTES, GUESTS>,
        keys: &impl Keys,
        gateway: &PublicKey,
    ) {
        if is_sensor(router) {
            self.move_to(router, keys, gateway, true);
        }
    }

    /// Until when a sleeper's receiver has to stay on. Spec SLP-1.
    pub(super) fn listens_until(&self, router: &Router<N, BYTES, GUESTS>) -> Instant {
        let mut until = self.lingers_until;
        for trail in router
            .trails
            .iter()
            .filter(|trail| self.awaits_answer(trail))
        {
            until = until.max(trail.at.plus(Span::from_millis(router.times().round_trip)));
        }
        for item in router
            .hop
            .queue
            .items
            .iter()
            .filter(|item| item.stage == Stage::Sent)
        {
            until = until.max(item.due.min(item.until));
        }
        until
    }

    fn awaits_answer(&self, trail: &Trail) -> bool {
        let is_notice = trail.expiry == 0;
        let is_open = if is_notice {
            self.is_calling || self.question.is_some()
        } else {
            trail.secret.is_none() && !trail.is_refused()
        };
        is_open && matches!(trail.back, Back::Node(_))
    }

    pub(super) fn linger(&mut self, air: &Air) {
        self.lingers_until = air.after(air.times.round_trip);
    }

    /// A sleeper cannot afford a flood for each new recipient. Spec SLP-14.
    pub(super) fn way_home(&self, router: &Router<N, BYTES, GUESTS>) -> Option<Short> {
        let home = self.home.as_ref().filter(|_| router.settings().sleeps)?;
        router.ways.next_hop(home.handle)
    }

    fn move_to(
        &mut self,
        router: &Router<N, BYTES, GUESTS>,
        keys: &impl Keys,
        gateway: &PublicKey,
        is_pinned: bool,
    ) {
        let key = GuestKey::agree(keys, gateway, [&router.own, gateway]);
        self.home = key.ok().map(|key| Home {
            address: *gateway,
            handle: gateway.handle(),
            key,
            is_pinned,
        });
    }

    pub(super) const fn lacks_proof(&self) -> bool {
        self.unproven > 0
    }

    /// How long after its last copy the node's retry is ignored. Spec RAD-30, SLP-14.
    pub(super) fn retry_pause(&self, air: &Air) -> Span {
        let failures = if air.settings.sleeps {
            self.unproven
        } else {
            1
        };
        air.growing_pause(failures)
            .min(HOUR)
            .max(air.growing_pause(1))
    }

    /// An envelope of the node is about to leave, so the radio is on anyway. Spec SLP-4.
    pub(super) fn keep_in_touch(&mut self, router: &mut Router<N, BYTES, GUESTS>) {
        if router.now() < self.counts_at {
            return;
        }
        let is_in_trouble = self.unproven > 0 && self.rested_at <= router.now();
        self.counts_at = router.after(2 * router.times().round_trip);
        self.unproven = self.unproven.saturating_add(1);
        if is_in_trouble || self.is_due_to_rejoin(router.now()) {
            self.rejoin(router);
        }
    }

    /// About daily, but not together with all that were installed in the same hour.
    fn plan_rejoin(&mut self, air: &mut Air) {
        let day = MAX_LIFE.as_millis();
        let wait = day / 2 + air.rng.below(day);
        self.rejoin_at = air.after(wait);
    }

    /// Otherwise the gateway would go on drawing this node's mail. Spec DEV-20.
    pub(super) fn leave(&mut self, router: &mut Router<N, BYTES, GUESTS>) {
        self.send_rejoin(router, LEAVES);
    }

    #[inline(always)]
    fn rejoin(&mut self, router: &mut Router<N, BYTES, GUESTS>) -> Option<()> {
        self.send_rejoin(router, 0)
    }

    fn send_rejoin(&mut self, router: &mut Router<N, BYTES, GUESTS>, flags: u8) -> Option<()> {
        let home = self.home.as_ref()?;
        let habit = if router.settings().sleeps { SLEEPS } else { 0 };
        let unix = router.unix().unwrap_or(0);
        let rejoin = home.key.rejoin(
            &router.own,
            home.handle,
            unix,
            flags | habit,
            router.hop.air.rng.array(),
        );
        let life = Span::from_millis(2 * router.times().round_trip);
        let mark = own_mark(router);
        router
            .announce(&[&rejoin.to_bytes()], router.now(), life)?
            .mark = mark;
        self.question = Some((rejoin.mac, router.now().plus(life)));
        self.plan_rejoin(&mut router.hop.air);
        self.rested_at = router.now().plus(
            router
                .hop
                .air
                .growing_pause(self.unproven)
                .min(LONGEST_REST),
        );
        self.unanswered_rejoins = self.unanswered_rejoins.wrapping_add(1) % REJOINS_PER_CALL;
        if self.unanswered_rejoins == 0 && !self.is_pinned() {
            self.call(router);
        }
        Some(())
    }

    /// Spec SLP-6.
    pub(super) fn on_time(
        &mut self,
        router: &mut Router<N, BYTES, GUESTS>,
        body: &[u8],
        from: Short,
    ) -> Step {
        let question = self.question.filter(|(_, until)| router.now() < *until);
        let (home, (question, _)) = self
            .home
            .as_ref()
            .zip(question)
            .ok_or(DropReason::RespUnknown)?;
        let time = home.key.read_time(question, body)?;
        router.ways.learn(home.handle, from);
        self.question = None;
        self.unanswered_rejoins = 0;
        self.is_calling = false;
        self.call_at = NEVER;
        self.has_had_time = true;
        // A sleeper's own clock was probably set from an earlier answer.
        if router.settings().sleeps || !self.has_own_clock {
            router.wall = Some((UnixTime::from_secs(time.unix.into()), router.now()));
            self.tell_time = true;
            if !time.is_guest {
                self.rejoin_at = router.now();
            }
        }
        Ok(())
    }

    pub(super) fn on_own_proof(&mut self) {
        // A TIME would have come before the proof.
        self.question = None;
        self.is_calling = false;
        self.unproven = 0;
        self.unanswered_rejoins = 0;
    }

    /// Follows the mark of an answer to one of this node's items. Spec SLP-12.
    pub(super) fn heed(&mut self, router: &mut Router<N, BYTES, GUESTS>, mark: Option<Mark>) {
        self.is_stranger = mark == Some(Mark::Stranger(router.short()));
        if mark == Some(Mark::Mail(router.short())) {
            self.linger(&router.hop.air);
        } else if self.is_stranger && self.rested_at <= router.now() {
            self.rejoin(router);
            self.rested_at = router.now().plus(LONGEST_REST);
        } else if self.is_stranger && self.is_pinned() {
            // The REJOIN has not helped. Its ways may lead through another gateway, although its own is in range.
            router.ways.forget_all();
            // Its own may have heard the same item, and have mail.
            self.linger(&router.hop.air);
        }
    }
}

/// Whether the node joins a gateway, and relays for nobody.
fn is_sensor<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &Router<N, BYTES, GUESTS>,
) -> bool {
    router.settings().join && !router.settings().relay && !router.is_gateway()
}

/// Spec SLP-2.
pub(super) fn own_mark<const N: usize, const BYTES: usize, const GUESTS: usize>(
    router: &Router<N, BYTES, GUESTS>,
) -> Option<Mark> {
    is_sensor(router).then(|| Mark::Awake(router.short()))
}
