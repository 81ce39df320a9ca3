//! Orders audits of the leaf set, and keeps their results. Spec: audits, "Orders".

use crate::context::Context;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::Keys;
use crate::open::overlay::Tables;
use crate::open::overlay::ring::sector;
use crate::policy::backoff;
use crate::time::{Instant, Span};
use crate::wire::open::{Order, RoleFrame};

const DAY: Span = Span::from_secs(24 * 3_600);
/// So many failures in a row make a leaf suspect. Spec AUD-5.
const SUSPECT: u8 = 3;

/// One for each leaf, and for some former ones.
pub(crate) type Histories = heapless::Vec<History, 12>;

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

impl Tables<'_> {
    /// Sends the orders that are due, and marks the neighbours that have failed. Spec AUD-2, AUD-5.
    pub(crate) fn order_audits(&mut self, cx: &mut Context<'_>, keys: &impl Keys) {
        let (now, epoch) = (cx.now, self.rules.epoch);
        self.state.ring.audits.retain(|it| now.since(it.seen) < DAY);
        for (at, sector) in self.leaves().take(4).collect::<heapless::Vec<_, 4>>() {
            let audits = &mut self.state.ring.audits;
            let known = audits
                .iter()
                .position(|it| it.sector == sector)
                .map(|n| audits.remove(n));
            if audits.is_full() {
                audits.remove(0);
            }
            let mut it = known.unwrap_or_else(|| {
                let wait = Span::from_millis(self.state.rng.below(epoch.times(4).as_millis()));
                History {
                    sector,
                    seen: now,
                    due: now.plus(epoch.times(2)).plus(wait),
                    awaited: None,
                    orders: 0,
                    failures: 0,
                }
            });
            if !self.is_small() && self.is_due(cx, it.due) {
                (it.awaited, it.orders) = (self.order(cx, keys, at), it.orders.saturating_add(1));
                it.due = self.next_audit(cx, &it);
            }
            let _room = self.state.ring.audits.push(History { seen: now, ..it });
        }
        let (audits, small) = (&self.state.ring.audits, self.is_small());
        let failed = |position| {
            audits
                .iter()
                .any(|it| it.failures >= SUSPECT && it.seen == now && it.sector == sector(position))
        };
        self.neighbours
            .for_each_mut(|it| it.trust.failed_audits = !small && it.position.is_some_and(failed));
    }

    /// Spec AUD-3.
    fn next_audit(&mut self, cx: &Context<'_>, it: &History) -> Instant {
        let epoch = self.rules.epoch;
        let longest = if it.failures > 0 { epoch.times(6) } else { DAY };
        let wait = it
            .orders
            .checked_sub(1)
            .map_or(DAY, |n| backoff(epoch, longest, n.into()));
        let wait = self.about(wait);
        self.review_in(cx, wait)
    }

    /// Signs and sends an order, and returns its point.
    fn order(&mut self, cx: &mut Context<'_>, keys: &impl Keys, leaf: LinkRef) -> Option<u64> {
        let member = self.member(self.neighbour(leaf)?.position?)?.clone();
        let order = Order {
            signature: [0; 64],
            observer: [0; 32],
            time: cx.unix()?.try_into().ok()?,
            // No way leads to a member's own position.
            back: self.state.ring.position? ^ 1,
            member: member.key,
            locator: member.locator()?,
        }
        .signed_by(keys);
        self.send_past(cx, Some(leaf.id), order.point(), RoleFrame::Audit(order));
        Some(order.point())
    }

    /// Spec AUD-4.
    pub(super) fn on_verdict(
        &mut self,
        cx: &Context<'_>,
        over: LinkRef,
        point: u64,
        passed: bool,
    ) -> Result<(), DropReason> {
        let bearer = self.neighbour(over).and_then(|it| it.position).map(sector);
        let audits = &mut self.state.ring.audits;
        let n = audits
            .iter()
            .position(|it| it.awaited == Some(point) && !(passed && bearer == Some(it.sector)));
        let mut it = audits.remove(n.ok_or(DropReason::ReachUnknown)?);
        (it.orders, it.failures) = if passed {
            (0, 0)
        } else {
            (it.orders, it.failures.saturating_add(1))
        };
        (it.awaited, it.due) = (None, self.next_audit(cx, &it));
        let _room = self.state.ring.audits.push(it);
        self.review_soon(cx);
        Ok(())
    }
}
