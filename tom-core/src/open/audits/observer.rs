//! Orders audits of the leaf set, and keeps their results. Spec: audits, "Orders".

use super::{Store, send_past};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::Keys;
use crate::open::neighbours::sector;
use crate::open::ring;
use crate::policy::backoff;
use crate::time::{Instant, Span};
use crate::wire::open::{Order, RoleFrame};

const DAY: Span = Span::from_secs(24 * 3_600);
/// So many failures in a row make a leaf suspect. Spec AUD-5.
const SUSPECT: u8 = 3;

/// One for each leaf, and for some former ones.
pub(crate) type AuditHistories = heapless::Vec<History, 12>;

/// The audits of one sector. Spec AUD-6.
#[derive(Clone, Copy, Debug)]
pub(crate) struct History {
    sector: u32,
    /// When the sector last had a leaf.
    seen: Instant,
    due: Instant,
    /// The point of the order that awaits its verdict.
    awaited: Option<u64>,
    /// The orders since the last pass, and the failures among them.
    orders: u8,
    failures: u8,
}

impl Store {
    /// Sends the orders that are due, and marks the neighbours that have failed. Spec AUD-2, AUD-5.
    pub(crate) fn order_audits(
        &mut self,
        ring: &mut ring::Ring<'_>,
        cx: &mut Context<'_>,
        keys: &impl Keys,
    ) {
        let (now, epoch) = (cx.now, ring.rules.epoch);
        self.histories
            .retain(|history| now.since(history.seen) < DAY);
        let leaf_set: heapless::Vec<_, 4> = ring.sight().leaf_set_links().take(4).collect();
        for (at, sector) in leaf_set {
            let audits = &mut self.histories;
            let known = audits.iter().position(|history| history.sector == sector);
            let known = known.map(|n| audits.remove(n));
            if audits.is_full() {
                audits.remove(0);
            }
            let mut history = known.unwrap_or_else(|| {
                let wait = Span::from_millis(ring.rng.below(epoch.times(4).as_millis()));
                History {
                    sector,
                    seen: now,
                    due: now.plus(epoch.times(2)).plus(wait),
                    awaited: None,
                    orders: 0,
                    failures: 0,
                }
            });
            if !ring.is_small() && ring.is_due_or_plan(cx, history.due) {
                history.awaited = Self::order(ring, cx, keys, at);
                history.orders = history.orders.saturating_add(1);
                history.due = Self::next_audit(ring, cx, &history);
            }
            history.seen = now;
            let _room = self.histories.push(history);
        }
        let (audits, small) = (&self.histories, ring.is_small());
        let failed = |position| {
            audits.iter().any(|history| {
                history.failures >= SUSPECT
                    && history.seen == now
                    && history.sector == sector(position)
            })
        };
        ring.neighbours.table.for_each_mut(|neighbour| {
            neighbour.trust.failed_audits = !small && neighbour.position.is_some_and(failed)
        });
    }

    /// Spec AUD-3.
    fn next_audit(ring: &mut ring::Ring<'_>, cx: &Context<'_>, history: &History) -> Instant {
        let epoch = ring.rules.epoch;
        let failing = history.failures > 0;
        let longest = if failing { epoch.times(6) } else { DAY };
        let repeats = history.orders.checked_sub(1);
        let wait = repeats.map_or(DAY, |n| backoff(epoch, longest, n.into()));
        let wait = ring.jitter(wait);
        ring.review_in(cx, wait)
    }

    /// Signs and sends an order, and returns its point.
    fn order(
        ring: &mut ring::Ring<'_>,
        cx: &mut Context<'_>,
        keys: &impl Keys,
        audited: LinkRef,
    ) -> Option<u64> {
        let position = ring.neighbours.get(audited)?.position?;
        let member = ring.members.get(position)?.clone();
        let order = Order {
            signature: [0; 64],
            observer: [0; 32],
            time: cx.unix()?.try_into().ok()?,
            // No way leads to a member's own position.
            back: ring.position()? ^ 1,
            member: member.key,
            locator: member.locator()?,
        }
        .signed_by(keys);
        let point = order.point();
        send_past(ring, cx, Some(audited.id), point, RoleFrame::Audit(order));
        Some(point)
    }

    /// Spec AUD-4.
    pub(crate) fn on_verdict(
        &mut self,
        ring: &mut ring::Ring<'_>,
        cx: &Context<'_>,
        over: LinkRef,
        point: u64,
        passed: bool,
    ) -> Result<(), DropReason> {
        let neighbour = ring.neighbours.get(over);
        let bearer = neighbour.and_then(|neighbour| neighbour.position.map(sector));
        let audits = &mut self.histories;
        let n = audits.iter().position(|history| {
            history.awaited == Some(point) && !(passed && bearer == Some(history.sector))
        });
        let mut history = audits.remove(n.ok_or(DropReason::ReachUnknown)?);
        ring.state.health.note_verdict(passed);
        (history.orders, history.failures) = if passed {
            (0, 0)
        } else {
            (history.orders, history.failures.saturating_add(1))
        };
        (history.awaited, history.due) = (None, Self::next_audit(ring, cx, &history));
        let _room = self.histories.push(history);
        ring.review_soon(cx);
        Ok(())
    }
}
