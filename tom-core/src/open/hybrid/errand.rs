//! Questions and offers that no message's timer causes. They wait for a link. Spec LET-2, HYB-24.

use super::{Pairs, pair_id};
use crate::context::Context;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};

/// The pause between errands while the outbox is busy. A restore may bring thousands.
const PACE: Span = Span::from_millis(250);

/// What a pair's timer is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Errand {
    Ask,
    Offer,
}

impl Pairs<'_> {
    /// A pair has one errand at a time. Only the same one, if it is earlier, replaces it.
    pub(crate) fn plan(&mut self, peer: &PublicKey, errand: Errand, at: Instant) {
        if let Some(idx) = self.pairs.find(&pair_id(peer))
            && let Some(pair) = self.pairs.get_mut(idx)
            && (self.errands.get(idx)).is_none_or(|due| pair.errand == errand && at < due)
        {
            pair.errand = errand;
            self.errands.set(idx, at);
        }
    }

    pub(super) fn has_errand(&self, peer: &PublicKey) -> bool {
        let idx = self.pairs.find(&pair_id(peer));
        idx.and_then(|idx| self.errands.get(idx)).is_some()
    }

    pub(super) fn cancel_errand(&mut self, peer: &PublicKey) {
        if let Some(idx) = self.pairs.find(&pair_id(peer))
            && let Some(pair) = self.pairs.get_mut(idx)
        {
            pair.is_prepared = false;
            self.errands.clear(idx);
        }
    }

    pub(crate) fn next_errand_at(&self) -> Option<Instant> {
        let (at, _) = self.errands.next()?;
        Some(at.max(self.state.errands_from?))
    }

    /// Plans an offer after `wait`, if one is due. Spec LET-2.
    pub(crate) fn plan_offer(&mut self, cx: &Context<'_>, peer: &PublicKey, wait: Span) {
        if self.must_offer(cx, peer) {
            self.plan(peer, Errand::Offer, cx.now.plus(wait));
        }
    }

    /// Takes the next errand that is due. They are paced while the outbox is busy, and stop without a fast link.
    pub(crate) fn take_due_errand(
        &mut self,
        cx: &Context<'_>,
        is_outbox_busy: bool,
    ) -> Option<(PublicKey, Errand)> {
        if cx.now < self.next_errand_at()? || !cx.out.has_room() {
            return None;
        }
        if cx.out.lacks_fast_link() {
            self.state.errands_from = None;
            return None;
        }
        if is_outbox_busy {
            self.state.errands_from = Some(cx.now.plus(PACE));
        }
        self.take_errand()
    }

    fn take_errand(&mut self) -> Option<(PublicKey, Errand)> {
        let (_, idx) = self.errands.next()?;
        self.errands.clear(idx);
        self.pairs.get(idx).map(|pair| (pair.peer, pair.errand))
    }
}
