//! Custody's frames along the ring. Spec CUS-4.

use super::Tables;
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Encoded, LinkJob};
use crate::open::ring::{self, Aim, Requester, Via, point};
use crate::time::Span;
use crate::wire::open::{
    CheckWriter, CustodyFrameType, MAX_CHECKED, ROUTE_HEAD_LEN, ROUTE_HOPS, RingFrame,
    RingFrameType, STORED_ENVELOPE_AT,
};
use crate::wire::{
    AckWriter, ENVELOPE_AT, FRAME_HEAD_LEN, Handle, Head, Kind, Proof, Reference, Trailers,
    wrap_envelope,
};

/// The wait for the ring's STORED. Spec CUS-4.
const RESEND: Span = Span::from_secs(5);
/// The ring's bit in an item's masks. It comes first among those asked.
const RING: u8 = 1;

/// Whether no way leads nearer to a recipient's handle.
pub(super) fn is_nearest(cx: &Context<'_>, ring: &ring::Tables<'_>, dst: Handle) -> bool {
    ring.first_hop(cx, Aim::at(point(dst), 0)).is_none()
}

impl Tables<'_> {
    /// Sends proofs, and CHECKs for a place's envelopes, to the member nearest to their recipient.
    pub(super) fn route_round(
        &mut self,
        cx: &mut Context<'_>,
        ring: &mut ring::Tables<'_>,
        place: Handle,
        dst: Handle,
        nonce: u32,
        proven: &[Reference],
    ) -> Option<()> {
        let aim = Aim::at(point(dst), 0);
        let mut out = [0; 8 + 8 * MAX_CHECKED];
        for reference in proven {
            let ack = self.ack_frame(*reference, &mut out)?;
            ring.request(cx, aim, Requester::Notice, ack);
        }
        self.resends
            .set(self.places.find(&place.0)?, cx.now.plus(RESEND));
        let mut items = self
            .items_of(place)
            .filter(|item| item.held & RING == 0)
            .peekable();
        while items.peek().is_some() {
            let mut frame = CheckWriter::start(&mut out, nonce).ok()?;
            while items.next_if(|item| frame.push(item.reference)).is_some() {}
            let len = frame.finish().ok()?;
            ring.request(cx, aim, Requester::Mail, out.get(..len)?);
        }
        Some(())
    }

    /// Asks again about the envelopes that the nearest member has not shown. Any link on the way may lose a frame.
    pub(super) fn resend(
        &mut self,
        cx: &mut Context<'_>,
        ring: &mut ring::Tables<'_>,
        idx: Idx,
    ) -> Option<()> {
        self.resends.clear(idx);
        let entry = self.places.get_mut(idx)?;
        entry.resends = entry.resends.checked_sub(1)?;
        let (place, dst, nonce) = (entry.place, entry.dst, entry.nonce);
        self.items_of(place).find(|item| item.held & RING == 0)?;
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            item.given &= !RING;
            next = item.after();
        }
        self.route_round(cx, ring, place, dst, nonce, &[])
    }

    /// Sends an envelope to the member nearest to its recipient.
    pub(super) fn route_store(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Tables<'_>,
        nonce: u32,
        idx: Idx,
    ) -> Option<()> {
        let item = self.items.get(idx)?;
        let len = STORED_ENVELOPE_AT + item.envelope.len() as usize;
        let to = ring.first_hop(cx, Aim::at(point(item.dst), ROUTE_HEAD_LEN + len))?;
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
        ring.note_request(cx.now, request, Requester::Mail, to);
        ring.neighbours.queue_frame(&mut cx.out, cx.now, to, &parts);
        cx.scratch.get_mut(..copied)?.fill(0);
        Some(())
    }

    /// Answers whether an envelope is held here. Spec CUS-5.
    pub(super) fn tell_stored(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Tables<'_>,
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

    /// Gives a node the proof of an envelope, if there is one here. Spec CUS-8.
    pub(crate) fn tell_proof(
        &self,
        cx: &mut Context<'_>,
        ring: &mut ring::Tables<'_>,
        via: Via,
        reference: Reference,
    ) -> bool {
        let Some(proof) = self.proofs.by_key(&reference.0) else {
            return false;
        };
        if let Via::Link(at) = via {
            let ack = LinkJob::Ack {
                reference,
                secret: proof.secret,
                expiry: proof.expiry,
            };
            cx.out.push_control(at, ack);
        } else if let Some(frame) = self.ack_frame(reference, &mut [0; 64]) {
            ring.reply(cx, via, frame);
        }
        true
    }

    fn ack_frame<'o>(&self, reference: Reference, out: &'o mut [u8]) -> Option<&'o [u8]> {
        let proof = self.proofs.by_key(&reference.0)?;
        let (head, secret) = (Head::answer(Kind::Ack, proof.expiry), proof.secret);
        let ack = AckWriter::start(
            out.get_mut(ENVELOPE_AT..)?,
            &head,
            Proof { reference, secret },
        );
        let len = ack.ok()?.finish();
        let len = wrap_envelope(out, len, &Trailers::NONE).ok()?;
        out.get(..len)
    }
}
