//! Custody's frames along the ring. Spec CUS-4.

use super::Tables;
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Encoded, LinkJob, Queue};
use crate::open::overlay;
use crate::open::overlay::{Aim, Origin, Via, point};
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
pub(super) fn is_nearest(cx: &Context<'_>, overlay: &overlay::Tables<'_>, dst: Handle) -> bool {
    overlay.first_hop(cx, Aim::at(point(dst), 0)).is_none()
}

impl Tables<'_> {
    /// Sends proofs, and CHECKs for a place's envelopes, to the member nearest to their recipient.
    pub(super) fn route_round(
        &mut self,
        cx: &mut Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        (place, dst): (Handle, Handle),
        nonce: u32,
        proven: &[Reference],
    ) -> Option<()> {
        let aim = Aim::at(point(dst), 0);
        let mut out = [0; 8 + 8 * MAX_CHECKED];
        for reference in proven {
            overlay.request(
                cx,
                aim,
                Origin::Notice,
                self.ack_frame(*reference, &mut out)?,
            );
        }
        self.resends
            .set(self.places.find(&place.0)?, cx.now.plus(RESEND));
        let mut items = self.of(place).filter(|it| it.held & RING == 0).peekable();
        while items.peek().is_some() {
            let mut frame = CheckWriter::start(&mut out, nonce).ok()?;
            while items.next_if(|item| frame.push(item.reference)).is_some() {}
            let len = frame.finish().ok()?;
            overlay.request(cx, aim, Origin::Mail, out.get(..len)?);
        }
        Some(())
    }

    /// Asks again about the envelopes that the nearest member has not shown. Any link on the way may lose a frame.
    pub(super) fn resend(
        &mut self,
        cx: &mut Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        idx: Idx,
    ) -> Option<()> {
        self.resends.clear(idx);
        let it = self.places.get_mut(idx)?;
        it.resends = it.resends.checked_sub(1)?;
        let (place, dst, nonce) = (it.place, it.dst, it.nonce);
        self.of(place).find(|it| it.held & RING == 0)?;
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            item.given &= !RING;
            next = item.after();
        }
        self.route_round(cx, overlay, (place, dst), nonce, &[])
    }

    /// Sends an envelope to the member nearest to its recipient.
    pub(super) fn route_store(
        &self,
        cx: &mut Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        nonce: u32,
        idx: Idx,
    ) -> Option<()> {
        let item = self.items.get(idx)?;
        let len = STORED_ENVELOPE_AT + item.envelope.len() as usize;
        let to = overlay.first_hop(cx, Aim::at(point(item.dst), ROUTE_HEAD_LEN + len))?;
        cx.scratch.complete();
        let copied = self.pool.copy_out(item.envelope, &mut cx.scratch)?;
        let request = overlay.nonce();
        let parts: [&[u8]; 5] = [
            &RingFrame::wrapper(RingFrameType::Route, request, ROUTE_HOPS, item.dst.0, len).ok()?,
            &[CustodyFrameType::Store.code()],
            &u16::try_from(len - FRAME_HEAD_LEN).ok()?.to_le_bytes(),
            &nonce.to_le_bytes(),
            cx.scratch.get(..copied)?,
        ];
        overlay.lay_trail(cx.now, request, Origin::Mail, to);
        overlay.post(&mut cx.out, cx.now, to, &parts);
        cx.scratch.get_mut(..copied)?.fill(0);
        Some(())
    }

    /// Answers whether an envelope is held here. Spec CUS-5.
    pub(super) fn tell_stored(
        &self,
        cx: &mut Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        via: Via,
        nonce: u32,
        reference: Reference,
    ) {
        let mut frame = [0; FRAME_HEAD_LEN + 20];
        if let Via::Link(at) = via {
            cx.out
                .push(at, Queue::Control, CustodyJob::Stored { nonce, reference });
        } else if let Encoded::Done(_) = self.encode_stored(nonce, reference, &mut frame) {
            overlay.reply(cx, via, &frame);
        }
    }

    /// Gives a node the proof of an envelope, if there is one here. Spec CUS-8.
    pub(crate) fn tell_proof(
        &self,
        cx: &mut Context<'_>,
        overlay: &mut overlay::Tables<'_>,
        via: Via,
        reference: Reference,
    ) -> bool {
        let Some(done) = self
            .done
            .find(&reference.0)
            .and_then(|idx| self.done.get(idx))
        else {
            return false;
        };
        if let Via::Link(at) = via {
            let (secret, expiry) = (done.secret, done.expiry);
            cx.out.push(
                at,
                Queue::Control,
                LinkJob::Ack {
                    reference,
                    secret,
                    expiry,
                },
            );
        } else if let Some(frame) = self.ack_frame(reference, &mut [0; 64]) {
            overlay.reply(cx, via, frame);
        }
        true
    }

    fn ack_frame<'o>(&self, reference: Reference, out: &'o mut [u8]) -> Option<&'o [u8]> {
        let done = self.done.get(self.done.find(&reference.0)?)?;
        let (head, secret) = (Head::answer(Kind::Ack, done.expiry), done.secret);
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
