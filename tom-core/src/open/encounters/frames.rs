//! Answers OFFER, WANT and CARRY. Spec ENC-6 to ENC-9.

use super::{Encounters, head};
use crate::context::{Context, Step};
use crate::egress::{Encoded, EncounterJob, LinkRef, Queue};
use crate::error::DropReason;
use crate::open::custody::{self, STORES_PER_MINUTE};
use crate::open::neighbours::{may_hash, may_request};
use crate::time::{Instant, Span};
use crate::wire::Reference;
use crate::wire::open::{CARRIED_ENVELOPE_AT, EncounterFrame, MAX_BUDGET, Offers};

/// An envelope that was asked for is expected for this long.
const EXPECTED: Span = Span::from_secs(2);

/// Checks that a frame may come over this link, and charges it to the link's budget. Spec ENC-3, ENC-9.
pub(super) fn admit(
    cx: &mut Context<'_>,
    at: LinkRef,
    frame: &EncounterFrame<'_>,
) -> Result<(), DropReason> {
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    if !link.open.encounter.is_possible() {
        return Err(DropReason::WrongLink);
    }
    let allowed = match frame {
        EncounterFrame::Offer(_) => return may_request(cx, at),
        EncounterFrame::Want { .. } => link.open.neighbours.stores.take(cx.now, STORES_PER_MINUTE),
        EncounterFrame::Carry { .. } => may_hash(cx, at, 0),
    };
    allowed.then_some(()).ok_or(DropReason::RateLimited)
}

impl Encounters<'_> {
    /// Spec ENC-6.
    pub(super) fn on_offer(
        &mut self,
        cx: &mut Context<'_>,
        custody: &custody::Custody<'_>,
        at: LinkRef,
        offers: Offers<'_>,
    ) {
        let gateway = cx.out.links.any(|link| link.is_active());
        for offer in offers {
            let (reference, level) = (offer.reference, self.level(offer.head));
            if !custody.give_proof(cx, at, reference)
                && (gateway || level >= offer.bar)
                && cx.unix().is_some()
                && custody.items.find(&reference.0).is_none()
                && self.starts_to_expect(reference, cx.now)
            {
                let job = EncounterJob::Want { reference, level };
                cx.out.push(at, Queue::Normal, job);
            }
        }
    }

    /// False: the envelope is expected already. Who joins a group is offered the same by several at once.
    fn starts_to_expect(&mut self, reference: Reference, now: Instant) -> bool {
        let wanted = &mut self.state.wanted;
        let expected =
            |(asked, at): &(_, Instant)| *asked == reference && now.since(*at) < EXPECTED;
        if wanted.iter().any(expected) {
            return false;
        }
        if wanted.is_full() {
            wanted.pop_front();
        }
        wanted.push_back((reference, now)).is_ok()
    }

    /// Spec ENC-7.
    pub(super) fn on_want(
        &mut self,
        cx: &mut Context<'_>,
        custody: &mut custody::Custody<'_>,
        at: LinkRef,
        reference: Reference,
        level: u8,
    ) -> Step {
        self.number(custody);
        let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
        let item = custody.items.by_key_mut(&reference.0);
        // Spec ENC-10.
        let item = item.filter(|item| cx.unix().is_some() && !item.has_expired(cx));
        let item = item.ok_or(DropReason::ReceiptUnknown)?;
        if !link.carries(CARRIED_ENVELOPE_AT + item.envelope.len() as usize) {
            return Ok(None);
        }
        let carrier = link.handle;
        let (taker, mark) = (head(carrier), self.mark(item).max(level));
        let travel = &mut item.travel;
        let again = travel.taker == taker;
        let share = if again { 0 } else { travel.budget / 2 };
        let job = EncounterJob::Carry {
            reference,
            budget: share.max(1),
            mark,
        };
        if cx.out.push(at, Queue::Bulk, job) {
            (travel.budget, travel.mark, travel.taker) = (travel.budget - share, mark, taker);
            travel.given = travel.given.saturating_add((!again).into());
            custody.note_replica(cx, reference, carrier);
        }
        Ok(None)
    }

    /// Custody has seen the envelope of a CARRY, and may hold it now. Spec ENC-8.
    pub(super) fn on_carried(
        &mut self,
        cx: &mut Context<'_>,
        custody: &mut custody::Custody<'_>,
        at: LinkRef,
        reference: Reference,
        budget: u8,
        mark: u8,
    ) -> Option<()> {
        let before = self.state.serial;
        let serial = self.number(custody);
        let idx = custody.items.find(&reference.0)?;
        let travel = &mut custody.items.get_mut(idx)?.travel;
        travel.budget = (travel.budget + budget - 1).min(MAX_BUDGET);
        travel.mark = travel.mark.max(mark);
        if serial == before {
            return None;
        }
        if let Some(giver) = self.acquaintance(cx.out.link(at)?.handle)
            && giver.offered == before
        {
            giver.offered = serial;
        }
        self.offer_all(cx, custody);
        Some(())
    }

    /// Encodes a job.
    pub(crate) fn encode_job(
        &self,
        cx: &mut Context<'_>,
        custody: &custody::Custody<'_>,
        at: LinkRef,
        job: EncounterJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        let written = match job {
            EncounterJob::Offer(job) => return self.encode_offer(cx, custody, at, job, space),
            EncounterJob::Want { reference, level } => {
                EncounterFrame::want(space, reference, level)
            }
            EncounterJob::Carry {
                reference,
                budget,
                mark,
            } => {
                let item = custody.items.by_key(&reference.0)?;
                EncounterFrame::carry(space, budget, mark, |space| {
                    custody.pool.copy_out(item.envelope, space)
                })
            }
        };
        Some(written.map_or(Encoded::NoRoom, Encoded::Done))
    }
}
