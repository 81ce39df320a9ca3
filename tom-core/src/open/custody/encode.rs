//! Encodes custody's frames. Spec: custody, "Frames".

use super::{Item, Tables};
use crate::context::Context;
use crate::egress::{CustodyJob, Encoded, LinkRef, Queue};
use crate::wire::open::{CheckWriter, CustodyFrame, proof_of};
use crate::wire::{
    ENVELOPE_AT, Handle, MAX_ATTEMPT, MAX_HOPS, Reference, Trailers, set_path, wrap_envelope,
};

impl Tables<'_> {
    /// Encodes a CHECK for a place's envelopes, starting at number `from`. One frame holds 16.
    pub(super) fn encode_check(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        place: Handle,
        from: u16,
        space: &mut [u8],
    ) -> Encoded {
        let Some(nonce) = self.place(place).map(|place| place.nonce) else {
            return Encoded::Gone;
        };
        let Ok(mut frame) = CheckWriter::start(space, nonce) else {
            return Encoded::NoRoom;
        };
        let mut items = self.items_of(place).skip(usize::from(from)).peekable();
        if items.peek().is_none() {
            return Encoded::Gone;
        }
        let mut asked = 0;
        while let Some(item) = items.peek() {
            if !frame.push(item.reference) {
                break;
            }
            asked += 1;
            items.next();
        }
        let more = items.peek().is_some();
        let Ok(len) = frame.finish() else {
            return Encoded::NoRoom;
        };
        if more {
            let from = from.saturating_add(asked);
            let job = CustodyJob::Check { place, from };
            cx.out.push(at, Queue::Bulk, job);
        }
        Encoded::Done(len)
    }

    /// Encodes a STORE.
    pub(super) fn encode_store(
        &self,
        nonce: u32,
        reference: Reference,
        space: &mut [u8],
    ) -> Encoded {
        let Some(item) = self.items.by_key(&reference.0) else {
            return Encoded::Gone;
        };
        CustodyFrame::store(space, nonce, |space| {
            self.pool.copy_out(item.envelope, space)
        })
        .map_or(Encoded::NoRoom, Encoded::Done)
    }

    /// Encodes a STORED, which says whether this node holds the envelope. Spec CUS-5.
    pub(super) fn encode_stored(
        &self,
        nonce: u32,
        reference: Reference,
        space: &mut [u8],
    ) -> Encoded {
        let item = self.items.by_key(&reference.0);
        let proof = item.map_or([0; 8], |item| {
            proof_of(nonce, self.pool.parts(item.envelope))
        });
        CustodyFrame::stored(space, nonce, reference, proof).map_or(Encoded::NoRoom, Encoded::Done)
    }

    /// Encodes the next envelope for a recipient that is back. The job ends when none is left. Spec
    /// CUS-7.
    pub(super) fn encode_hand_over(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        name: Handle,
        space: &mut [u8],
    ) -> Encoded {
        let place = self.place(name).filter(|place| place.over == Some(at));
        let Some(round) = place.map(|place| place.round) else {
            return Encoded::Gone;
        };
        let link = cx.out.link(at);
        let carried = |len: u32| link.is_some_and(|link| link.carries(ENVELOPE_AT + len as usize));
        let due = |item: &&Item| {
            item.own.is_none() && item.handed != round && carried(item.envelope.len())
        };
        let next = self.items_of(name).find(due);
        let Some((reference, envelope)) = next.map(|item| (item.reference, item.envelope)) else {
            return Encoded::Gone;
        };
        let copied = space
            .get_mut(ENVELOPE_AT..)
            .and_then(|space| self.pool.copy_out(envelope, space));
        let Some(len) = copied else {
            return Encoded::NoRoom;
        };
        let Ok(made) = wrap_envelope(space, len, &Trailers::NONE) else {
            return Encoded::NoRoom;
        };
        if let Some(envelope) = space.get_mut(ENVELOPE_AT..ENVELOPE_AT + len) {
            // Relays forward each attempt only once.
            let attempt = round.wrapping_sub(1) as u8 & MAX_ATTEMPT;
            set_path(envelope, attempt, MAX_HOPS);
        }
        if let Some(item) = self.items.by_key_mut(&reference.0) {
            item.handed = round;
        }
        cx.carried(at);
        Encoded::Part(made)
    }
}
