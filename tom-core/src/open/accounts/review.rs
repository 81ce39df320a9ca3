//! Heavy use changes the score in seconds, so neighbours and the store hear of it before their usual time.
//! Spec MRT-7, MRT-9.

use super::Accounts;
use crate::context::Context;
use crate::egress::{AccountsJob, Link, LinkRef};
use crate::time::{Instant, Span};
use crate::wire::open::MAX_LISTED;

/// A review looks at every link, so it waits for so many units, and then for the rest of a burst.
const UNITS: u32 = 1_024;
const DELAY: Span = Span::from_secs(1);
/// Fewer units hardly move the balance.
const WORTH_STORING: u64 = 4_096;

#[derive(Clone, Debug, Default)]
pub(super) struct Review {
    pub(super) due: Option<Instant>,
    /// The units that were counted since the last one.
    unreviewed: u32,
    /// The sum of this node's totals in its record.
    pub(super) stored_sum: u64,
}

impl Accounts<'_> {
    #[inline]
    pub(super) fn plan_review(&mut self, cx: &Context<'_>, units: u32) {
        let is_record_stale = self.is_record_stale();
        let review = &mut self.state.review;
        review.unreviewed = review.unreviewed.saturating_add(units);
        if is_record_stale {
            review.due = Some(cx.now);
        } else if review.due.is_none() && review.unreviewed >= UNITS {
            review.due = Some(cx.now.plus(DELAY));
        }
    }

    pub(super) fn review_if_due(&mut self, cx: &mut Context<'_>) {
        if self
            .state
            .review
            .due
            .take_if(|due| *due <= cx.now)
            .is_none()
        {
            return;
        }
        self.state.review.unreviewed = 0;
        if self.is_record_stale() {
            self.store(cx);
        }
        let fallen = cx.out.links_where(|link| self.has_fallen(link));
        let links: heapless::Vec<LinkRef, MAX_LISTED> =
            fallen.map(|(at, _)| at).take(MAX_LISTED).collect();
        for at in links {
            cx.out.push_control(at, AccountsJob);
        }
    }

    fn is_record_stale(&self) -> bool {
        let stored = self.state.review.stored_sum;
        self.state.own.sum() >= stored + stored / 16 + WORTH_STORING
    }

    /// Whether a neighbour's standing is a quarter below what it was told.
    fn has_fallen(&self, link: &Link) -> bool {
        if !link.is_active() || !link.has_roles() {
            return false;
        }
        let told = self.node(link.handle).map_or(0, |node| node.told_standing);
        let (standing, _) = self.standing(link);
        4 * u16::from(standing) <= 3 * u16::from(told)
    }
}
