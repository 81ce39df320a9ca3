//! Audits: a member has its leaf set tested by strangers. Spec: audits.

mod observer;
mod validator;

use crate::api::LinkId;
use crate::concern::Inputs;
use crate::context::{Context, Step};
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::open::neighbours::Neighbour;
use crate::open::ring::{self, Requester};
use crate::wire::open::{RoleFrame, RoleFrameType};

#[derive(Clone, Debug, Default)]
pub(crate) struct Store {
    histories: observer::AuditHistories,
    validator: validator::Validator,
}

impl<'a, H: ring::Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[RoleFrameType::Audit.code(), RoleFrameType::Audited.code()];

    /// These frames travel only inside ROUTE. Spec AUD-1.
    fn frame(host: &mut H, _: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let kind = audit_type(ftype).filter(|_| host.ring().is_some());
        RoleFrame::parse(kind.ok_or(DropReason::UnknownFrame)?, body)?;
        Err(DropReason::WrongLink.into())
    }
}

/// The type with this number, if it is AUDIT or AUDITED.
pub(crate) fn audit_type(code: u8) -> Option<RoleFrameType> {
    RoleFrameType::from_code(code)
        .filter(|kind| matches!(kind, RoleFrameType::Audit | RoleFrameType::Audited))
}

/// Spec AUD-1, MRT-1.
fn send_past(
    ring: &mut ring::Ring<'_>,
    cx: &mut Context<'_>,
    audited: Option<LinkId>,
    target: u64,
    frame: RoleFrame<'_>,
) {
    let is_usable = |neighbour: &Neighbour| {
        Some(neighbour.at.id) != audited && neighbour.trusted_position().is_some()
    };
    let is_established =
        |neighbour: &Neighbour| is_usable(neighbour) && neighbour.is_established(cx);
    // The hop is random, since one neighbour could attract all orders by its list, and forge their verdicts.
    let first_hop = if ring.neighbours.values().any(is_established) {
        ring.any_neighbour(is_established)
    } else {
        ring.any_neighbour(is_usable)
    };
    if let Some((to, _)) = first_hop {
        ring.request_over(cx, to, target, Requester::Notice, &frame.to_bytes());
    }
}
