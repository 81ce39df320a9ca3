//! The answers that every concern sends: TAKEN, ACK and NACK. Spec: link; envelope.

use super::Context;
use crate::egress::{Encoded, LinkJob, LinkRef, Queue};
use crate::error::DropReason;
use crate::wire::{
    AckWriter, ENVELOPE_AT, Head, Kind, MAX_PROOFS, MAX_TRACE_LEN, NO_KEY_FOR_NOW, NackCode, Proof,
    Reference, Secret, TakenWriter, Trailers, emit_nack, message_id, wrap_envelope,
};

/// The declared path that came with an envelope.
pub(crate) type Trace = heapless::Vec<u8, MAX_TRACE_LEN>;

/// A received envelope's in-link, header and reference.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arrival {
    pub(crate) link: LinkRef,
    pub(crate) head: Head,
    pub(crate) reference: Reference,
}

impl Arrival {
    pub(crate) fn new(link: LinkRef, head: Head, bytes: &[u8]) -> Result<Self, DropReason> {
        let reference = message_id(bytes).ok_or(DropReason::Truncated)?.reference();
        Ok(Self {
            link,
            head,
            reference,
        })
    }
}

impl Context<'_> {
    /// Sends TAKEN for an accepted envelope. Spec LNK-17, LNK-18.
    pub(crate) fn send_taken(&mut self, link: LinkRef, reference: Reference) {
        self.out
            .push(link, Queue::Control, LinkJob::Taken(reference));
    }

    /// Sends a NACK over the envelope's in-link. Spec ENV-17, ENV-18, RTE-34, SES-31.
    pub(crate) fn nack(&mut self, arrival: Arrival, code: NackCode, arg: u32) {
        let now = self.now;
        let allowed = code != NackCode::NoKey
            || self
                .out
                .link_mut(arrival.link)
                .is_some_and(|link| link.nacks.take(now, 60));
        if !allowed {
            return;
        }
        let job = LinkJob::Nack {
            reference: arrival.reference,
            code: code.code(),
            arg,
            expiry: arrival.head.expiry,
        };
        self.out.push(arrival.link, Queue::Control, job);
    }

    /// Whether a later run of this node may have keys that this one lacks. Spec LET-8.
    #[inline]
    pub(crate) const fn may_lack_keys(&self) -> bool {
        #[cfg(feature = "open")]
        return !self.config.durable || self.own.has_unread_keys;
        #[cfg(not(feature = "open"))]
        false
    }

    /// Holders should keep a SEAL that a later run may read.
    #[inline]
    pub(crate) fn nack_unreadable_seal(&mut self, arrival: Arrival) {
        let is_for_now = self.may_lack_keys();
        let arg = if is_for_now { NO_KEY_FOR_NOW } else { 0 };
        self.nack(arrival, NackCode::NoKey, arg);
    }

    /// Sends an answer over an envelope's first and latest in-links. The attempt is not
    /// authenticated, so a replayed copy must not divert answers from the first.
    pub(crate) fn send_both(&mut self, first: LinkRef, last: LinkRef, job: LinkJob) -> bool {
        let to_first = first != last && self.out.push(first, Queue::Control, job);
        self.out.push(last, Queue::Control, job) || to_first
    }

    /// Acknowledges a duplicate over its in-link. The earlier ACK may have been lost on the direct
    /// link.
    pub(crate) fn ack_copy(&mut self, arrival: Arrival, secret: Secret, expiry: u32) {
        self.stats.duplicates += 1;
        let job = LinkJob::Ack {
            reference: arrival.reference,
            secret,
            expiry,
        };
        self.out.push(arrival.link, Queue::Control, job);
    }

    pub(crate) fn encode_taken(
        &mut self,
        at: LinkRef,
        queue: Queue,
        first: Reference,
        space: &mut [u8],
    ) -> Encoded {
        let Ok(mut frame) = TakenWriter::start(space, first) else {
            return Encoded::NoRoom;
        };
        self.out.pop(at, queue);
        while let Some((Queue::Control, LinkJob::Taken(next))) = self.out.front(at) {
            if !frame.push(next) {
                break;
            }
            self.out.pop(at, Queue::Control);
        }
        Encoded::Part(frame.finish())
    }

    /// Encodes consecutive queued proofs as one ACK. Spec ENV-16.
    pub(crate) fn encode_acks(
        &mut self,
        at: LinkRef,
        queue: Queue,
        first: Proof,
        expiry: u32,
        space: &mut [u8],
    ) -> Encoded {
        // An ACK has one expiry, so only proofs with the same expiry can be combined.
        let head = Head::answer(Kind::Ack, expiry);
        let mtu = space.len().min(1_200 + ENVELOPE_AT);
        let Some(slot) = space.get_mut(ENVELOPE_AT..mtu) else {
            return Encoded::NoRoom;
        };
        let Ok(mut acks) = AckWriter::start(slot, &head, first) else {
            return Encoded::NoRoom;
        };
        self.out.pop(at, queue);
        for _ in 1..MAX_PROOFS {
            let Some((
                Queue::Control,
                LinkJob::Ack {
                    reference,
                    secret,
                    expiry: other,
                },
            )) = self.out.front(at)
            else {
                break;
            };
            if other != expiry || !acks.push(Proof { reference, secret }) {
                break;
            }
            self.out.pop(at, Queue::Control);
        }
        let len = acks.finish();
        match wrap_envelope(space, len, &Trailers::NONE) {
            Ok(made) => Encoded::Part(made),
            Err(_) => Encoded::Gone,
        }
    }

    pub(crate) fn encode_nack(
        &self,
        reference: Reference,
        code: u8,
        arg: u32,
        expiry: u32,
        space: &mut [u8],
    ) -> Encoded {
        let Some(code) = NackCode::from_code(code) else {
            return Encoded::Gone;
        };
        let head = Head::answer(Kind::Nack, expiry);
        let Some(slot) = space.get_mut(ENVELOPE_AT..) else {
            return Encoded::NoRoom;
        };
        let Ok(len) = emit_nack(slot, &head, reference, code, arg) else {
            return Encoded::NoRoom;
        };
        wrap_envelope(space, len, &Trailers::NONE).map_or(Encoded::NoRoom, Encoded::Done)
    }
}
