//! Custody's frames along the ring. Spec CUS-4.

use super::burst::{ASK_AGAIN, ROUND_STEP, ROUND_UNITS};
use super::encode::write_check;
use super::{ASKED, Custody, Reach};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Encoded, LinkJob, LinkRef, Queue};
use crate::open::ring::{self, Aim, Requester, Via, point};
use crate::routing;
use crate::time::Span;
use crate::wire::open::{
    CustodyFrameType, MAX_CHECKED, ROUTE_HEAD_LEN, ROUTE_HOPS, RingFrame, RingFrameType,
    STORED_ENVELOPE_AT,
};
use crate::wire::{
    AckWriter, ENVELOPE_AT, FRAME_HEAD_LEN, Handle, Head, Kind, Proof, Reference, Trailers,
    wrap_envelope,
};

/// The wait for the ring's STORED. Spec CUS-4.
const RESEND: Span = Span::from_secs(5);
/// The ring's bit in an item's masks. It comes first among those asked.
const RING: u8 = 1;
/// Room for the frame of an ACK with two proofs.
const ACK_FRAME: usize = 96;

/// Whether no way leads nearer to a recipient's handle.
pub(super) fn is_nearest(cx: &Context<'_>, ring: &ring::Ring<'_>, dst: Handle) -> bool {
    ring.sight().first_hop(cx, Aim::at(point(dst), 0)).is_none()
}

/// Whether a round for a recipient asks this node's leaf set. Lists lag, so a way may lead on to a member that has left.
pub(super) fn asks_leaf_set(cx: &Context<'_>, ring: &ring::Ring<'_>, dst: Handle) -> bool {
    ring.sight().is_nearer_than_leaf_set(dst) || is_nearest(cx, ring, dst)
}

impl Custody<'_> {
    /// Sends that member the next CHECKs of a round, and sets the round's timer.
    pub(super) fn route_round(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        place: Handle,
    ) -> Option<()> {
        let idx = self.places.find(&place.0)?;
        let entry = self.places.get(idx)?;
        let (large, nonce, aim) = (
            entry.is_large(cx),
            entry.nonce,
            Aim::at(point(entry.dst), 0),
        );
        let unasked = entry.along_ring && self.items_of(place).any(|item| item.checked & RING == 0);
        let entry = self.places.get_mut(idx)?;
        entry.stepping = large && unasked;
        if entry.along_ring || large {
            let again = if large { ASK_AGAIN } else { RESEND };
            self.resends.set(
                idx,
                cx.now.plus(if entry.stepping { ROUND_STEP } else { again }),
            );
        }
        let ring = reach.ring()?;
        // A STORE in a ROUTE is dropped if it has to wait.
        let blocked = || {
            ring.sight()
                .first_hop(cx, aim)
                .is_some_and(|to| cx.out.link_is(to, |link| link.blocked))
        };
        if !unasked || large && blocked() {
            return None;
        }
        let mut left = if large { ROUND_UNITS } else { u32::MAX };
        let mut out = [0; 8 + 8 * MAX_CHECKED];
        while let Encoded::Done(len) = write_check(self, place, nonce, RING, &mut left, &mut out) {
            ring.request(cx, aim, Requester::Mail, out.get(..len)?);
        }
        Some(())
    }

    /// Goes on with a round, or asks again about the envelopes that were not shown. Any link may lose a frame.
    pub(super) fn resend(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        reach: &mut Reach<'_>,
        idx: Idx,
    ) -> Option<()> {
        self.resends.clear(idx);
        let entry = self.places.get_mut(idx)?;
        let (place, large) = (entry.place, entry.is_large(cx));
        if core::mem::take(&mut entry.stepping) {
            return self.route_round(cx, reach, place);
        }
        entry.resends = entry.resends.checked_sub(1)?;
        let asked = entry.asked.clone();
        let links = (0..)
            .zip(&asked)
            .filter(|_| large)
            .filter_map(|(bit, handle)| Some((1 << bit, routing.well_linked_to(cx, *handle)?)));
        let links: heapless::Vec<(u8, LinkRef), ASKED> = links.collect();
        let ring_bit = if entry.along_ring { RING } else { 0 };
        let (all, mut missing) = (links.iter().fold(ring_bit, |all, (bit, _)| all | bit), 0);
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            let lacking = all & !item.held;
            (item.checked, item.given) = (item.checked & !lacking, item.given & !lacking);
            (missing, next) = (missing | lacking, item.after());
        }
        for (_, at) in links.into_iter().filter(|(bit, _)| missing & bit != 0) {
            cx.out.push(at, Queue::Bulk, CustodyJob::Check(place));
        }
        if missing != 0 {
            self.route_round(cx, reach, place);
        }
        Some(())
    }

    /// Sends an envelope to the member nearest to its recipient.
    pub(super) fn route_store(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        nonce: u32,
        idx: Idx,
    ) -> Option<()> {
        let item = self.items.get(idx)?;
        let len = STORED_ENVELOPE_AT + item.envelope.len() as usize;
        let to = ring
            .sight()
            .first_hop(cx, Aim::at(point(item.dst), ROUTE_HEAD_LEN + len))?;
        cx.scratch.complete();
        let copied = self.pool.copy_out(item.envelope, &mut cx.scratch)?;
        let request = ring.draw_nonce();
        let parts: [&[u8]; 5] = [
            &RingFrame::wrapper(RingFrameType::Route, request, ROUTE_HOPS, item.dst.0, len).ok()?,
            &[CustodyFrameType::Store.code()],
            &u16::try_from(len - FRAME_HEAD_LEN).ok()?.to_le_bytes(),
            &nonce.to_le_bytes(),
            cx.scratch.get(..copied)?,
        ];
        ring.requests.note(cx, request, Requester::Mail, to);
        ring.neighbours.queue_frame(&mut cx.out, cx.now, to, &parts);
        cx.scratch.get_mut(..copied)?.fill(0);
        Some(())
    }

    /// Answers whether an envelope is held here. Spec CUS-5.
    pub(super) fn tell_stored(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        via: Via,
        nonce: u32,
        reference: Reference,
    ) {
        let mut frame = [0; FRAME_HEAD_LEN + 20];
        if let Via::Link(at) = via {
            cx.out
                .push_control(at, CustodyJob::Stored { nonce, reference });
        } else if let Encoded::Done(_) = self.encode_stored(nonce, reference, &mut frame) {
            ring.reply(cx, via, &frame);
        }
    }

    /// Answers the question about an envelope's mark, if its recall is complete here. Spec CUS-26.
    pub(super) fn tell_confirmed(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        via: Via,
        nonce: u32,
        reference: Reference,
    ) {
        let mut frame = [0; FRAME_HEAD_LEN + 20];
        if let Via::Link(at) = via {
            cx.out
                .push_control(at, CustodyJob::Confirmed { nonce, reference });
        } else if let Encoded::Done(_) = self.encode_confirmed(cx, nonce, reference, &mut frame) {
            ring.reply(cx, via, &frame);
        }
    }

    /// Answers with the proof of an envelope, if there is one here. Spec CUS-8.
    pub(super) fn tell_proof(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Ring<'_>,
        via: Via,
        reference: Reference,
    ) -> bool {
        if let Via::Link(at) = via {
            return self.give_proof(cx, at, reference);
        }
        let mut frame = [0; ACK_FRAME];
        let frame = self.ack_frame(reference, &mut frame);
        frame.map(|frame| ring.reply(cx, via, frame)).is_some()
    }

    /// Gives a link's peer the proof of an envelope, if there is one here.
    pub(crate) fn give_proof(
        &self,
        cx: &mut Context<'_>,
        at: LinkRef,
        reference: Reference,
    ) -> bool {
        let Some(proof) = self.proofs.by_key(&reference.0) else {
            return false;
        };
        if proof.is_recalled {
            cx.out.push_control(at, CustodyJob::Recalled(reference));
        } else {
            let ack = LinkJob::Ack {
                reference,
                secret: proof.secret,
                expiry: proof.expiry,
            };
            cx.out.push_control(at, ack);
        }
        true
    }

    pub(super) fn encode_recalled(&self, reference: Reference, space: &mut [u8]) -> Encoded {
        let mut frame = [0; ACK_FRAME];
        let Some(frame) = self.ack_frame(reference, &mut frame) else {
            return Encoded::Gone;
        };
        let Some(space) = space.get_mut(..frame.len()) else {
            return Encoded::NoRoom;
        };
        space.copy_from_slice(frame);
        Encoded::Done(frame.len())
    }

    /// Spec CUS-23.
    fn ack_frame<'o>(&self, reference: Reference, out: &'o mut [u8]) -> Option<&'o [u8]> {
        let stored = self.proofs.by_key(&reference.0)?;
        let (head, secret) = (Head::answer(Kind::Ack, stored.expiry), stored.secret);
        let proof = Proof { reference, secret };
        let space = out.get_mut(ENVELOPE_AT..)?;
        let ack = if stored.is_recalled {
            let mut ack = AckWriter::start(space, &head, proof.mark()).ok()?;
            ack.push(proof).then_some(ack)?
        } else {
            AckWriter::start(space, &head, proof).ok()?
        };
        let len = ack.finish();
        let len = wrap_envelope(out, len, &Trailers::NONE).ok()?;
        out.get(..len)
    }
}

/// Sends proofs to the member nearest to their recipient.
pub(super) fn route_proofs(
    custody: &Custody<'_>,
    cx: &mut Context<'_>,
    ring: &mut ring::Ring<'_>,
    dst: Handle,
    proven: &[Reference],
) {
    for reference in proven {
        if let Some(ack) = custody.ack_frame(*reference, &mut [0; ACK_FRAME]) {
            ring.request(cx, Aim::at(point(dst), 0), Requester::Notice, ack);
        }
    }
}
