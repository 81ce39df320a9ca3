//! How encounters plug into the node: their frames, their timer, and what they need from others.

use super::frames::admit;
use super::{Encounters, Store};
use crate::concern::{Concern, Inputs};
use crate::context::{Context, Step};
use crate::egress::LinkRef;
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::open::custody;
use crate::timer::{Deadlines, Timer};
use crate::wire::Reference;
use crate::wire::open::{EncounterFrame, EncounterFrameType};

/// The tables of encounters and those they borrow.
pub(crate) type Borrowed<'t, 'a> = (Encounters<'t>, &'t mut Context<'a>, custody::Custody<'t>);

/// The node around encounters.
pub(crate) trait Host<'a> {
    /// `None`: the node does not roam.
    fn encounters(&mut self) -> Option<Borrowed<'_, 'a>>;
    /// Gives custody an envelope that came over a link. It stores that if it can.
    fn hold(&mut self, at: LinkRef, envelope: &[u8]) -> Result<Reference, DropReason>;
}

impl Concern for Encounters<'_> {
    fn deadlines(&mut self, next: &mut Deadlines) {
        next.add(Timer::Encounters, self.state.round);
    }

    fn streams(&mut self, _: &mut impl FnMut(&mut Drbg)) {}
}

impl<'a, H: Host<'a>> Inputs<H> for Store {
    const FRAMES: &'static [u8] = &[
        EncounterFrameType::Offer.code(),
        EncounterFrameType::Want.code(),
        EncounterFrameType::Carry.code(),
    ];

    fn frame(host: &mut H, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let kind = EncounterFrameType::from_code(ftype).ok_or(DropReason::UnknownFrame)?;
        let (mut encounters, cx, mut custody) =
            host.encounters().ok_or(DropReason::UnknownFrame)?;
        let frame = EncounterFrame::parse(kind, body)?;
        if let Err(reason) = admit(cx, at, &frame) {
            // What it cannot have now is offered again.
            let peer = cx.out.link(at).map(|link| link.handle);
            if let Some(known) = peer.and_then(|peer| encounters.acquaintance(peer)) {
                known.offered = 0;
            }
            return Err(reason.into());
        }
        match frame {
            EncounterFrame::Offer(offers) => encounters.on_offer(cx, &custody, at, offers),
            EncounterFrame::Want { reference, level } => {
                return encounters.on_want(cx, &mut custody, at, reference, level);
            }
            EncounterFrame::Carry {
                budget,
                mark,
                envelope,
            } => {
                // Whatever came in another way must not pass for this neighbour's.
                encounters.number(&mut custody);
                let reference = host.hold(at, envelope)?;
                if let Some((mut encounters, cx, mut custody)) = host.encounters()
                    && !custody.give_proof(cx, at, reference)
                {
                    encounters.on_carried(cx, &mut custody, at, reference, budget, mark);
                }
            }
        }
        Ok(None)
    }

    fn on_link_up(host: &mut H, at: LinkRef) {
        if let Some((mut encounters, cx, mut custody)) = host.encounters() {
            encounters.on_link_up(cx, &mut custody, at);
        }
    }

    fn tick(host: &mut H) {
        if let Some((mut encounters, cx, mut custody)) = host.encounters()
            && encounters.state.round.is_some_and(|at| at <= cx.now)
        {
            encounters.round(cx, &mut custody);
        }
    }
}
