//! Where envelopes meet the accounts. Spec: accounts.

use crate::api::Role;
use crate::bounded::Idx;
use crate::concern::Concern;
use crate::crypto::Suite;
use crate::delivery::{Receipt, Settled};
use crate::dispatch::World;
use crate::egress::{Encoded, LinkRef, Queue, RoutingJob};
use crate::identity::Keys;
use crate::open::accounts::{self, Score, VitalSigns};
use crate::wire::Handle;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Charges a new copy, and makes room for it among those that wait. Spec ACC-3, ACC-11.
    #[inline(never)]
    pub(super) fn charge_copy(&mut self, from: LinkRef, dst: Handle, len: usize) {
        let Some(mut accounts) = self.open.accounts() else {
            return;
        };
        let payer = accounts.charge(&mut self.cx, from, len);
        accounts.ration(&mut self.cx, from, payer);
        while !self.routing.has_room(&self.cx, from, len) && self.cx.out.has_room() {
            let any = self.routing.is_within_share(&self.cx, from);
            if !accounts.give_way(&mut self.cx, &mut self.routing, (from, dst, len), |it| {
                any || it.from == from
            }) {
                break;
            }
        }
    }

    /// Makes room for a new copy on a blocked link. Spec ACC-11.
    pub(super) fn clear_way(&mut self, to: LinkRef, new: (LinkRef, Handle, usize)) {
        while self.routing.is_jammed(&self.cx, to)
            && self.cx.out.has_room()
            && self.open.accounts().is_some_and(|mut it| {
                it.give_way(&mut self.cx, &mut self.routing, new, |it| it.to == Some(to))
            })
        {}
    }

    /// Encodes the copy at the front of a queue, or the one whose turn it is. Spec ACC-12.
    #[inline(never)]
    pub(super) fn encode_in_turn(
        &mut self,
        to: LinkRef,
        queue: Queue,
        (front, serial): (Idx, u32),
        space: &mut [u8],
    ) -> Option<Encoded> {
        let (mut accounts, cx, routing) = (self.open.accounts()?, &mut self.cx, &mut self.routing);
        routing
            .forwards
            .get(front)
            .filter(|it| it.serial == serial && !it.dst.is_none())?;
        // Only a copy that has had to wait has a timer.
        let contested = routing.forward_timers.get(front).is_some();
        let next = contested
            .then(|| accounts.next_copy(cx, routing, to, queue))
            .flatten();
        let idx = next
            .filter(|idx| {
                routing
                    .forwards
                    .get(*idx)
                    .is_some_and(|it| cx.out.promote(to, queue, it.serial))
            })
            .unwrap_or(front);
        let copy = routing.forwards.get(idx)?;
        let (serial, from, len) = (copy.serial, copy.from, copy.envelope_len);
        let encoded = routing.encode(cx, to, RoutingJob::Forward { idx, serial }, space);
        if let Encoded::Part(_) = encoded {
            accounts.carried(cx, len as usize);
            if contested {
                accounts::Tables::end_turn(cx, routing, from, to, queue);
            }
        }
        Some(encoded)
    }

    /// A relay has returned the proof of this node's message. Spec ACC-4, ACC-18.
    pub(super) fn credit_proof(&mut self, settled: &Settled, at: LinkRef) -> Option<()> {
        let (mut accounts, link) = (self.open.accounts()?, self.cx.out.link(at)?);
        let by = if settled.link == Some(at) {
            link.handle
        } else {
            Handle::NONE
        };
        accounts.credit(by, settled.envelope?.len() as usize);
        accounts.note_proof(
            self.cx.now.since(settled.accepted),
            settled.session.is_some(),
        );
        Some(())
    }

    /// A new message has come. Its relay earns if this node chose the sender. Spec ACC-4.
    #[inline(never)]
    pub(super) fn credit_message(&mut self, receipt: &Receipt, len: usize) -> Option<()> {
        let (sender, link) = (
            self.session.contacts.get(receipt.contact)?,
            self.cx.out.link(receipt.arrival.link)?,
        );
        if sender.chosen && link.handle != sender.handle {
            self.open.accounts()?.credit(link.handle, len);
        }
        Some(())
    }

    pub(crate) fn role(&mut self) -> Role {
        self.open.accounts().map_or(Role::Client, |it| it.role())
    }

    pub(crate) fn score(&mut self) -> Score {
        self.open
            .accounts()
            .map(|it| it.score(&self.cx))
            .unwrap_or_default()
    }

    pub(crate) fn vital_signs(&mut self) -> VitalSigns {
        let signs = self
            .open
            .accounts()
            .map(|it| it.vital_signs(&self.cx))
            .unwrap_or_default();
        let size = self
            .open
            .overlay()
            .map_or(0, |it| it.status(self.cx.now).size);
        let (observed, evidence) = self.open.presence().map_or((0, 0), |it| it.counts());
        VitalSigns {
            size,
            observed,
            evidence,
            ..signs
        }
    }
}
