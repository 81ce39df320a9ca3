//! How encounters plug into the node: their frames, their timer, and what they need from others.

use core::convert::Infallible;

use super::frames::admit;
use super::{Store, Tables};
use crate::concern::{Concern, Inputs};
use crate::context::{Context, Step};
use crate::egress::{Encoded, LinkRef};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::open::{custody, overlay};
use crate::timer::{Deadlines, Timer};
use crate::wire::Reference;
use crate::wire::open::{EncounterFrame, EncounterFrameType};

/// The tables of encounters and those they borrow.
pub(crate) type Borrowed<'t, 'a> = (
    Tables<'t>,
    &'t mut Context<'a>,
    custody::Tables<'t>,
    overlay::Tables<'t>,
);

/// The node around encounters.
pub(crate) trait Host<'a> {
    /// `None`: the node does not roam.
    fn encounters(&mut self) -> Option<Borrowed<'_, 'a>>;
    /// Gives custody an envelope that came over a link. It stores that if it can.
    fn hold(&mut self, at: LinkRef, envelope: &[u8]) -> Result<Reference, DropReason>;
}

impl Concern for Tables<'_> {
    /// Its frames are made from custody's tables, so `dispatch` calls [`Tables::encode_job`] instead.
    type Job = Infallible;

    fn encode(
        &mut self,
        _: &mut Context<'_>,
        _: LinkRef,
        job: Infallible,
        _: &mut [u8],
    ) -> Encoded {
        match job {}
    }

    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Encounters, self.state.round);
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Option<Step> {
        let kind = EncounterFrameType::from_code(ftype)?;
        Some(on_frame(host, at, kind, body))
    }

    fn tick(host: &mut H) {
        if let Some((mut it, cx, mut custody, _)) = host.encounters()
            && it.state.round.is_some_and(|at| at <= cx.now)
        {
            it.round(cx, &mut custody);
        }
    }
}

fn on_frame<'a>(
    host: &mut impl Host<'a>,
    at: LinkRef,
    kind: EncounterFrameType,
    body: &[u8],
) -> Step {
    let (mut it, cx, mut custody, mut overlay) =
        host.encounters().ok_or(DropReason::UnknownFrame)?;
    let frame = EncounterFrame::parse(kind, body)?;
    if let Err(reason) = admit(cx, at, &frame) {
        // What it cannot have now is offered again.
        if let Some(known) = cx
            .out
            .link(at)
            .and_then(|link| it.acquaintance(link.handle))
        {
            known.offered = 0;
        }
        return Err(reason.into());
    }
    match frame {
        EncounterFrame::Offer(offers) => it.on_offer(cx, &custody, &mut overlay, at, offers),
        EncounterFrame::Want { reference, level } => {
            return it.on_want(cx, &mut custody, at, (reference, level));
        }
        EncounterFrame::Carry {
            budget,
            mark,
            envelope,
        } => {
            // Whatever came in another way must not pass for this neighbour's.
            it.number(&mut custody);
            let reference = host.hold(at, envelope)?;
            if let Some((mut it, cx, mut custody, mut overlay)) = host.encounters()
                && !custody.tell_proof(cx, &mut overlay, overlay::Via::Link(at), reference)
            {
                it.on_carried(cx, &mut custody, at, (reference, budget, mark));
            }
        }
    }
    Ok(None)
}
