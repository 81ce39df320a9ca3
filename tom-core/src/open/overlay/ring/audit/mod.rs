//! Audits: a member has its leaves tested by strangers. Spec: audits.

mod observer;
mod validator;

pub(super) use observer::Histories;
pub(super) use validator::Validator;

use super::Origin;
use crate::api::{LinkId, Role};
use crate::context::{Context, Step};
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::open::overlay::{Host, Tables};
use crate::wire::open::{RoleFrame, RoleFrameType};

/// The type with this number, if it is AUDIT or AUDITED.
pub(crate) fn audit_type(code: u8) -> Option<RoleFrameType> {
    RoleFrameType::from_code(code)
        .filter(|it| matches!(it, RoleFrameType::Audit | RoleFrameType::Audited))
}

/// The way of a ROUTE with AUDIT or AUDITED ends here.
pub(super) fn on_frame<'a, H: Host<'a>>(
    host: &mut H,
    at: LinkRef,
    target: u64,
    frame: RoleFrame<'_>,
) -> Step {
    let (mut overlay, cx, routing) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    if let RoleFrame::Audited { point, passed } = frame {
        overlay.on_verdict(cx, at, point, passed)?;
    } else if let RoleFrame::Audit(order) = frame
        && overlay.on_order::<H::Suite>(cx, routing, at, target, &order)?
    {
        host.acted_as(Role::Validator);
    }
    Ok(None)
}

impl Tables<'_> {
    /// Spec AUD-1.
    fn send_past(
        &mut self,
        cx: &mut Context<'_>,
        audited: Option<LinkId>,
        target: u64,
        frame: RoleFrame<'_>,
    ) {
        // By its list, one neighbour could attract all orders and forge their verdicts.
        if let Some((to, _)) =
            self.any_neighbour(|it| Some(it.at.id) != audited && it.trusted_position().is_some())
        {
            self.request_over(cx, to, target, Origin::Notice, &frame.to_bytes());
        }
    }
}
