//! When an encounter begins, and what is offered on it. Spec ENC-1, ENC-2, ENC-5.

use super::{Encounter, Encounters, ROAMS, head};
use crate::context::Context;
use crate::egress::{Encoded, EncounterJob, LinkRef, OfferJob, Queue};
use crate::open::custody::{self, Item};
use crate::open::neighbours::greet_again;
use crate::time::Span;
use crate::wire::Hello;
use crate::wire::open::{EncounterFrame, MAX_BUDGET, MAX_OFFERED, Offered};

/// An encounter that lasts is counted again this often.
const ROUND: Span = Span::from_secs(600);
/// After this long an acquaintance is offered everything again. It may have a proof by then, or a higher level.
const AGAIN: Span = Span::from_secs(3_600);
/// Only this many envelopes are offered, the newest.
const NEWEST: usize = 1_024;

impl Encounters<'_> {
    /// A link has come up. An acquaintance gets its offer in the datagram of the HELLO.
    pub(crate) fn on_link_up(
        &mut self,
        cx: &mut Context<'_>,
        custody: &mut custody::Custody<'_>,
        at: LinkRef,
    ) {
        let link = cx.out.link_mut(at);
        if let Some(link) = link.filter(|link| !link.open.peers.requested) {
            (link.open.encounter, link.relays) = (Encounter::Proposed, false);
            self.offer(cx, custody, at, true);
        }
    }

    /// A neighbour has said HELLO. Returns whether the link is an encounter.
    pub(crate) fn on_hello(
        &mut self,
        cx: &mut Context<'_>,
        custody: &mut custody::Custody<'_>,
        at: LinkRef,
        hello: &Hello,
    ) -> bool {
        let Some(link) = cx.out.link_mut(at) else {
            return false;
        };
        let (handle, begins) = (link.handle, link.open.encounter == Encounter::Proposed);
        if begins && hello.features & ROAMS == 0 {
            link.open.encounter = Encounter::Declined;
        }
        if !link.open.encounter.is_possible() {
            return false;
        }
        (link.open.encounter, link.relays) = (Encounter::Agreed, false);
        if begins && cx.unix().is_some() {
            self.count(handle, cx.now);
            self.note_pace(cx.now);
            self.state.round.get_or_insert(cx.now.plus(ROUND));
        } else if !begins
            && greet_again(cx, at)
            && let Some(known) = self.acquaintance(handle)
        {
            // It lacks this node's HELLO, and so the offer that came with it.
            known.offered = 0;
        }
        self.offer(cx, custody, at, false);
        true
    }

    /// Offers the new envelopes on all encounters.
    pub(crate) fn offer_all(&mut self, cx: &mut Context<'_>, custody: &mut custody::Custody<'_>) {
        let mut next = cx.out.links.oldest();
        while let Some(idx) = next {
            next = cx.out.links.after(idx);
            let link = cx.out.links.get(idx);
            if let Some(link) = link.filter(|link| link.open.encounter == Encounter::Agreed) {
                self.offer(cx, custody, LinkRef { idx, id: link.id }, false);
            }
        }
    }

    /// Counts the encounters that last, and lets all counts fade. Spec ENC-4.
    pub(super) fn round(&mut self, cx: &mut Context<'_>, custody: &mut custody::Custody<'_>) {
        self.fade(cx.now);
        for (_, link) in cx.out.links.iter() {
            if link.open.encounter == Encounter::Agreed {
                self.count(link.handle, cx.now);
            }
        }
        self.state.round = (!self.known.is_empty()).then(|| cx.now.plus(ROUND));
        self.offer_all(cx, custody);
    }

    /// Queues an offer of what the neighbour was not offered yet, and with `spare` of all that has a budget to share.
    /// A node without wall time has no acquaintances, and so offers nothing. Spec ENC-10.
    fn offer(
        &mut self,
        cx: &mut Context<'_>,
        custody: &mut custody::Custody<'_>,
        at: LinkRef,
        spare: bool,
    ) -> Option<()> {
        let serial = self.number(custody);
        let known = self.acquaintance(cx.out.link(at)?.handle)?;
        if cx.now.since(known.since) >= AGAIN {
            (known.offered, known.since) = (0, cx.now);
        }
        let (after, skip) = (known.offered, 0);
        let job = EncounterJob::Offer(OfferJob { after, spare, skip });
        if (spare || after != serial) && cx.out.push(at, Queue::Bulk, job) {
            known.offered = serial;
        }
        Some(())
    }

    /// Gives the envelopes that are new in custody a serial number and a budget. Returns the newest number.
    pub(super) fn number(&mut self, custody: &mut custody::Custody<'_>) -> u32 {
        let serial = self.state.serial.checked_add(1).unwrap_or(1);
        let mut next = custody.items.newest();
        while let Some(idx) = next
            && let Some(item) = custody.items.get_mut(idx)
            && item.travel.serial == 0
        {
            (item.travel.serial, self.state.serial) = (serial, serial);
            item.travel.budget = item.own.map_or(1, |_| MAX_BUDGET);
            next = custody.items.before(idx);
        }
        self.state.serial
    }

    pub(super) fn mark(&self, item: &Item) -> u8 {
        item.travel.mark.max(self.level(head(item.dst)))
    }

    /// The level from which a node is to take a copy. Spec ENC-5, ENC-11.
    fn bar(&self, item: &Item) -> u8 {
        let mark = self.mark(item);
        let anybody = item.travel.budget > 1 || mark == 0 && self.seldom_meets();
        if anybody { 0 } else { mark + 1 }
    }

    /// Encodes an OFFER that leaves out the newest `skip` envelopes, and queues another for the rest.
    pub(super) fn encode_offer(
        &self,
        cx: &mut Context<'_>,
        custody: &custody::Custody<'_>,
        at: LinkRef,
        OfferJob { after, spare, skip }: OfferJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        let link = cx.out.link(at)?;
        let peer = link.open.encounter.is_possible().then_some(link.handle)?;
        let items = &custody.items;
        let newest = core::iter::successors(items.newest(), |idx| items.before(*idx));
        let mut due = (0..)
            .zip(newest.take(NEWEST).filter_map(|idx| items.get(idx)))
            .skip(usize::from(skip))
            .filter(|(_, item)| item.travel.serial > after || spare && item.travel.budget > 1)
            .filter(|(_, item)| item.dst != peer);
        let entries: heapless::Vec<Offered, MAX_OFFERED> = (due.by_ref().take(MAX_OFFERED))
            .map(|(_, item)| Offered {
                reference: item.reference,
                head: head(item.dst),
                bar: self.bar(item),
            })
            .collect();
        entries.first()?;
        let Ok(len) = EncounterFrame::offer(space, &entries) else {
            return Some(Encoded::NoRoom);
        };
        if let Some((skip, _)) = due.next() {
            let job = EncounterJob::Offer(OfferJob { after, spare, skip });
            cx.out.push(at, Queue::Bulk, job);
        }
        Some(Encoded::Done(len))
    }
}
