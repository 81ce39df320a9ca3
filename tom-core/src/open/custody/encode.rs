//! Encodes custody's frames. Spec: custody, "Frames".

use super::burst::pause_hand_over;
use super::burst::units;
use super::{Custody, Item};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{CustodyJob, Encoded, LinkRef, Queue};
use crate::wire::open::{CheckWriter, CustodyFrame, confirmation, proof_of};
use crate::wire::{
    ENVELOPE_AT, Handle, MAX_ATTEMPT, MAX_HOPS, Reference, Trailers, set_path, wrap_envelope,
};

impl Custody<'_> {
    /// Encodes a CHECK for the next envelopes of a place that this link's peer has not been asked about.
    pub(super) fn encode_check(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        place: Handle,
        space: &mut [u8],
    ) -> Encoded {
        let Some((entry, link)) = self.place_at(place).zip(cx.out.link(at)) else {
            return Encoded::Gone;
        };
        let Some(asked) = entry.asked.iter().position(|asked| *asked == link.handle) else {
            return Encoded::Gone;
        };
        let (bit, mut unlimited) = (1 << asked, u32::MAX);
        let encoded = write_check(self, place, entry.nonce, bit, &mut unlimited, space);
        if matches!(encoded, Encoded::Done(_))
            && self.items_of(place).any(|item| item.checked & bit == 0)
        {
            cx.out.push(at, Queue::Bulk, CustodyJob::Check(place));
        }
        encoded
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

    /// Encodes the STORED that confirms an envelope's recall, if that is complete here. Spec CUS-26.
    pub(super) fn encode_confirmed(
        &self,
        cx: &Context<'_>,
        nonce: u32,
        reference: Reference,
        space: &mut [u8],
    ) -> Encoded {
        let Some(age) = self.age_of_confirmation(cx, reference) else {
            return Encoded::Gone;
        };
        CustodyFrame::stored(space, nonce, reference.inverted(), confirmation(age))
            .map_or(Encoded::NoRoom, Encoded::Done)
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
        let idx = self.places.find(&name.0).unwrap_or(Idx::NONE);
        let place = self.places.get(idx).filter(|place| place.over == Some(at));
        let Some((round, pace)) = place.map(|place| (place.round, place.pace)) else {
            return Encoded::Gone;
        };
        let link = cx.out.link(at);
        let carried = |len: u32| link.is_some_and(|link| link.carries(ENVELOPE_AT + len as usize));
        let due = |item: &&Item| {
            item.own.is_none()
                && item.handed != round
                && !item.has_expired(cx)
                && item.rest.until <= cx.now
                && carried(item.envelope.len())
        };
        let next = self.items_of(name).find(due);
        let Some((reference, envelope)) = next.map(|item| (item.reference, item.envelope)) else {
            return Encoded::Gone;
        };
        if pace.is_spent() && cx.config.has_windows() {
            pause_hand_over(self, cx, idx);
            return Encoded::Gone;
        }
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
        if let Some(place) = self.places.get_mut(idx) {
            place.pace.spend(envelope.len());
        }
        cx.carried(at);
        Encoded::Part(made)
    }
}

/// Writes a CHECK of up to 16 envelopes that lack `bit` in `checked`, and takes their units from `left`.
pub(super) fn write_check(
    custody: &mut Custody<'_>,
    place: Handle,
    nonce: u32,
    bit: u8,
    left: &mut u32,
    space: &mut [u8],
) -> Encoded {
    if *left == 0 || custody.items_of(place).all(|item| item.checked & bit != 0) {
        return Encoded::Gone;
    }
    let Ok(mut frame) = CheckWriter::start(space, nonce) else {
        return Encoded::NoRoom;
    };
    let mut next = custody.first_of(place);
    while let Some(item) = custody.items.get_mut(next).filter(|_| *left > 0) {
        if item.checked & bit == 0 {
            if !frame.push(item.reference) {
                break;
            }
            item.checked |= bit;
            *left = left.saturating_sub(units(item.envelope.len()));
        }
        next = item.after();
    }
    frame.finish().map_or(Encoded::NoRoom, Encoded::Done)
}
