//! What a flood is denied: receipts, and answers to its requests. Spec ACC-23, ACC-25 to ACC-27.

use super::Accounts;
use super::ledger::{Account, Payer};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::open::neighbours::block_of;
use crate::policy::FixedBucket;
use crate::routing;
use crate::time::{Instant, Span};

/// A relay that loses more copies than this is overloaded. Spec ACC-23.
const LOSSES_PER_MINUTE: u32 = 600;
const LATELY: Span = Span::from_secs(2);
/// A block that has paused for so long goes first among the blocks. Spec ACC-25.
const SPARSE: Span = Span::from_secs(10);
/// A relay at which the copies of so many links wait is crowded. Spec ACC-27.
const CROWD: u32 = 32;

/// Whether this node is short of room.
#[derive(Clone, Debug)]
pub(super) struct Overload {
    /// The losses that have been counted.
    lost: u64,
    budget: FixedBucket<256>,
    until: Instant,
    crowded_until: Instant,
    /// Until then it is too early to tell the blocks that flood from the others.
    onset_until: Instant,
}

impl Overload {
    pub(super) const NONE: Self = Self {
        lost: 0,
        budget: FixedBucket::FULL,
        until: Instant::ZERO,
        crowded_until: Instant::ZERO,
        onset_until: Instant::ZERO,
    };

    fn note_losses(&mut self, now: Instant, lost: u64) {
        if !(core::mem::replace(&mut self.lost, lost)..lost)
            .all(|_| self.budget.take(now, LOSSES_PER_MINUTE))
        {
            self.until = now.plus(LATELY);
        }
    }

    fn note_crowd(&mut self, now: Instant) {
        if now >= self.crowded_until {
            self.onset_until = now.plus(LATELY);
        }
        (self.until, self.crowded_until) = (now.plus(LATELY), now.plus(LATELY));
    }
}

fn is_crowded(cx: &Context<'_>, routing: &routing::Router<'_>) -> bool {
    // Only a copy that has had to wait has a timer.
    routing.forward_timers.len() >= CROWD && {
        let mut givers = cx.out.links.filter(|link| link.holding > 0);
        givers.nth(CROWD as usize - 1).is_some()
    }
}

impl Accounts<'_> {
    /// Decides whether a link's requests are answered, also if the link itself has given no copy.
    #[inline]
    pub(super) fn review_muted(&self, cx: &mut Context<'_>, at: LinkRef) {
        let (now, overload) = (cx.now, &self.state.overload);
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        let floods =
            |block: &Account| block.dense && block.latest.is_some_and(|at| now.since(at) < LATELY);
        link.open.accounts.muted = now < overload.until
            && self.established(link.handle).is_none()
            && (now < overload.onset_until
                || self.blocks.by_key(&block_of(link)).is_some_and(floods));
    }

    /// Decides whether the copy that has just come gets receipts, or goes first.
    pub(super) fn ration(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        from: LinkRef,
        payer: Payer,
    ) {
        let (now, overload) = (cx.now, &mut self.state.overload);
        overload.note_losses(now, cx.stats.drops(DropReason::ForwardFull));
        if is_crowded(cx, routing) {
            overload.note_crowd(now);
        }
        let rationed = now < overload.until && payer.is_block();
        let account = self.account(payer);
        let pause = account
            .latest
            .replace(now)
            .map_or(SPARSE, |latest| now.since(latest));
        account.sparse = rationed && pause >= SPARSE;
        account.dense = pause < LATELY;
        if let Some(link) = cx.out.link_mut(from) {
            link.open.accounts.muted = rationed && account.dense;
        }
    }
}
