//! Carries out an order: the audited member becomes a neighbour, and so is probed. Spec: audits, "Validators".

use super::{Store, send_past};
use crate::context::Context;
use crate::crypto::Suite;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::handle_of;
use crate::open::ring;
use crate::policy::FixedBucket;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::{Attachment, Order, RoleFrame};

/// The longest audit, and the oldest order apart from clock skew. Spec AUD-7, AUD-10.
const LIFE: Span = Span::from_secs(60);

#[derive(Clone, Debug, Default)]
pub(crate) struct Validator {
    audit: Option<Audit>,
    budget: FixedBucket<4>,
}

#[derive(Clone, Copy, Debug)]
struct Audit {
    position: u64,
    handle: Handle,
    point: u64,
    back: u64,
    end: Instant,
    /// How often the member had failed its probes before.
    failures: u8,
    /// When it refused ASK.
    refused: Option<Instant>,
}

impl Store {
    /// Returns whether the order is accepted. Spec AUD-7, AUD-8.
    pub(crate) fn on_order<C: Suite>(
        &mut self,
        ring: &mut ring::Ring<'_>,
        cx: &Context<'_>,
        routing: &routing::Router<'_>,
        at: LinkRef,
        target: u64,
        order: &Order<'_>,
    ) -> Result<bool, DropReason> {
        if cx.unix().is_none_or(|unix| {
            unix.abs_diff(order.time.into()) > cx.config.skew.as_secs() + LIFE.as_secs()
        }) {
            return Err(DropReason::StaleBeat);
        }
        if order.point() != target {
            return Err(DropReason::WrongLink);
        }
        if !order.is_signed::<C>() {
            return Err(DropReason::BadBeat);
        }
        let handle = handle_of(&order.member);
        if ring.position().is_none()
            || ring.is_small()
            || handle == cx.me
            || routing.well_linked_to(cx, handle).is_some()
        {
            return Ok(false);
        }
        let validator = &mut self.validator;
        if validator.audit.is_some() || !validator.budget.take(cx.now, 1) {
            return Err(DropReason::RateLimited);
        }
        let member = ring
            .members
            .note_hint(cx, &ring.neighbours, at, order.member, order.locator)
            .and_then(|position| ring.members.get(position));
        let audit = member
            .filter(|member| member.handle == handle)
            .map(|member| Audit {
                position: member.position,
                handle,
                point: target,
                back: order.back,
                end: cx.now.plus(LIFE),
                failures: member.failures,
                refused: None,
            });
        self.validator.audit = audit;
        ring.state.audited = audit.map(|audit| audit.handle);
        ring.review_soon(cx);
        Ok(audit.is_some())
    }

    /// Takes the next step of the audit under way, or ends it. Spec AUD-9, AUD-10.
    pub(crate) fn validate(
        &mut self,
        ring: &mut ring::Ring<'_>,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
    ) -> Option<()> {
        let mut audit = self.validator.audit.take()?;
        ring.state.audited = None;
        let member = ring.members.get(audit.position)?;
        let at = routing.well_linked_to(cx, audit.handle);
        let passed = at
            .and_then(|at| ring.neighbours.get(at))
            .is_some_and(|neighbour| neighbour.trust.has_passed());
        if passed || member.failures > audit.failures {
            let verdict = RoleFrame::Audited {
                point: audit.point,
                passed,
            };
            send_past(ring, cx, at.map(|at| at.id), audit.back, verdict);
            return None;
        }
        let refused = at.and_then(|at| cx.out.link(at)?.open.neighbours.refused);
        audit.refused = audit.refused.or(refused);
        if cx.now < member.avoid || refused != audit.refused || ring.is_due_or_plan(cx, audit.end) {
            return None;
        }
        self.validator.audit = Some(audit);
        ring.state.audited = Some(audit.handle);
        let what = refused.map_or(Attachment::Ask, |_| Attachment::Need);
        ring.link_to(cx, routing, audit.position, what, true)
            .map(drop)
    }
}
