//! Explicit feedback on a bottleneck: a relay that forwards onto a slow link tells the sender, along the return route.
//! Spec: carriers, "Slow ways".

use super::Router;
use crate::context::{Context, Step};
use crate::egress::{Link, LinkJob, LinkRef, Speed};
use crate::error::DropReason;
use crate::wire::Reference;
use crate::wire::open::Slow;

impl Router<'_> {
    /// Tells the sender of a copy that it has gone onto a spare link. Spec CAR-24.
    pub(crate) fn report_slow_hop(
        &mut self,
        cx: &mut Context<'_>,
        from: LinkRef,
        reference: Reference,
    ) -> Option<()> {
        let to = self.returning_mut(reference)?.to?;
        let speed = cx.out.link(to).filter(|link| link.is_spare())?.speed?;
        if speed.is_worth_telling() {
            send_slow(cx, from, reference, speed);
        }
        Some(())
    }

    /// Forwards a SLOW towards the sender, at most once for each copy that passed here. Spec CAR-25.
    pub(crate) fn pass_slow(&mut self, cx: &mut Context<'_>, at: LinkRef, slow: Slow) -> Step {
        let entry = self.returning_mut(slow.reference);
        let entry = entry.filter(|entry| entry.to == Some(at));
        let entry = entry.ok_or(DropReason::ReceiptUnknown)?;
        if u32::from(entry.slows) >= entry.attempts.count_ones() {
            return Err(DropReason::RateLimited.into());
        }
        entry.slows += 1;
        let back = entry.from;
        send_slow(cx, back, slow.reference, Speed::from_frame(slow));
        Ok(None)
    }
}

fn send_slow(cx: &mut Context<'_>, to: LinkRef, reference: Reference, speed: Speed) {
    if !cx.is_muted(to) && !cx.out.link_is(to, Link::is_metered) {
        let report = LinkJob::Slow(speed.to_frame(reference));
        cx.out.push_control(to, report);
    }
}
