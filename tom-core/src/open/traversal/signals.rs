//! Offers, answers, and what follows a failure. Spec: traversal, "Offer and answer" and "The end of a punch".

use super::{Need, PATIENCE, Phase, Punch, RESP_WAIT, Traversal};
use crate::bounded::Idx;
use crate::context::Context;
use crate::identity::PublicKey;
use crate::policy::backoff;
use crate::time::{Instant, Span};
use crate::wire::CandidateList;
use crate::wire::punch::Signal;

/// The longest wait between an answer and the first checks, in milliseconds.
const MAX_WAIT: u64 = 250;
/// The minimum interval between one peer's offers.
const OFFER_EVERY: Span = Span::from_secs(1);
const BACKOFF_FIRST: Span = Span::from_secs(10);
const BACKOFF_MAX: Span = Span::from_secs(600);

impl Traversal<'_> {
    /// Replaces the punch with a peer by one whose signal is still to be sent. `None`: there is no room.
    fn begin(&mut self, now: Instant, peer: PublicKey) -> Option<&mut Punch> {
        let earlier = self
            .find(&peer)
            .map(|(_, punch)| (punch.failures, punch.next_offer));
        let (failures, next_offer) = earlier.unwrap_or((0, now));
        if !self.forget(&peer) && self.punches.is_full() {
            self.evict();
        }
        let punch = Punch {
            peer,
            phase: Phase::Unsent,
            due: now.plus(RESP_WAIT),
            waited: false,
            ours: Signal::default(),
            theirs: None,
            candidates: CandidateList::new(),
            next_offer,
            failures,
        };
        let idx = self.punches.insert(punch).ok()?;
        self.schedule();
        self.punches.get_mut(idx)
    }

    /// Prepares an offer if one is due. False: there is no room for this peer. Spec NAT-6, NAT-9.
    pub(crate) fn offer(&mut self, now: Instant, peer: PublicKey) -> bool {
        let busy = |(_, punch): (Idx, &Punch)| punch.phase != Phase::Backoff || now < punch.due;
        self.find(&peer).is_some_and(busy) || self.begin(now, peer).is_some()
    }

    /// Prepares the answer to an offer. `lower`: this node has the lower key. False: there is no room for this
    /// peer. Spec NAT-7.
    pub(crate) fn on_offer(
        &mut self,
        now: Instant,
        peer: PublicKey,
        lower: bool,
        offer: Signal,
        candidates: CandidateList,
    ) -> bool {
        if let Some((_, punch)) = self.find(&peer)
            && (now < punch.next_offer || lower && punch.phase == Phase::Offered)
        {
            return true;
        }
        let Some(punch) = self.begin(now, peer) else {
            return false;
        };
        punch.ours = Signal {
            answer: true,
            wait: 0,
            ..offer
        };
        (punch.theirs, punch.candidates) = (Some(offer), candidates);
        punch.next_offer = now.plus(OFFER_EVERY);
        true
    }

    /// Spec NAT-8, NAT-10.
    pub(crate) fn on_answer(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        answer: Signal,
        candidates: CandidateList,
    ) {
        if let Some((idx, _)) = self.find(peer)
            && let Some(punch) = self.punches.get_mut(idx)
            && punch.ours.token == answer.token
            && punch.theirs.is_none()
        {
            (punch.theirs, punch.candidates) = (Some(answer), candidates);
            // The peer's first check may have overtaken its answer.
            if punch.phase == Phase::Offered {
                self.enter(idx, Phase::Round(0), now);
            }
        }
    }

    /// Takes the offer or answer that waits for this peer. `rtt` is the round trip over the relay. Spec NAT-10.
    pub(crate) fn take_signal(
        &mut self,
        cx: &Context<'_>,
        peer: &PublicKey,
        rtt: Span,
    ) -> Option<Signal> {
        let (idx, punch) = self
            .find(peer)
            .filter(|(_, punch)| punch.phase == Phase::Unsent)?;
        let mut ours = Signal {
            search: self.state.settings.search,
            low: self.state.settings.low_ports,
            mapping: self.status(cx).kind.into(),
            outside: self.outside(),
            ..punch.ours
        };
        if let Some(offer) = punch.theirs {
            let wait = Span::from_millis(MAX_WAIT.min(offer.wait.into()));
            self.enter(idx, Phase::Round(0), cx.now.plus(wait));
        } else {
            self.state.rng.fill(&mut ours.token);
            ours.wait = MAX_WAIT.min(rtt.as_millis() / 2) as u16;
            self.enter(idx, Phase::Offered, cx.now.plus(PATIENCE));
        }
        self.punches.get_mut(idx)?.ours = ours;
        Some(ours)
    }

    /// Prepares the second try, or starts the back-off. Spec NAT-23, NAT-24.
    pub(super) fn fail(&mut self, now: Instant, idx: Idx) -> Option<Need> {
        let punch = self.punches.get_mut(idx)?;
        let (peer, candidates) = (punch.peer, core::mem::take(&mut punch.candidates));
        if punch.theirs.is_some() && !punch.ours.answer && !punch.ours.second {
            self.begin(now, peer)?.ours.second = true;
        } else {
            punch.failures = punch.failures.saturating_add(1);
            let wait = backoff(BACKOFF_FIRST, BACKOFF_MAX, punch.failures);
            self.enter(idx, Phase::Backoff, now.plus(wait));
        }
        Some(Need::Fallback(peer, candidates))
    }
}
