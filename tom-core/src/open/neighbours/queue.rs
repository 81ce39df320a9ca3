//! Finished frames that wait for their links.

use super::Neighbours;
use crate::bounded::Chain;
use crate::context::Context;
use crate::egress::{Egress, Encoded, LinkRef, OverlayJob, Queue};
use crate::flow;
use crate::session::Sealed;
use crate::time::{Instant, Span};
use crate::wire::{ENVELOPE_AT, MAX_HOPS, Proof, Trailers, set_path, wrap_envelope};

/// How long a frame waits. Spec RNG-25.
const LIFE: Span = Span::from_secs(5);

/// A finished frame that waits for its link.
#[derive(Clone, Debug)]
pub(crate) struct QueuedFrame {
    serial: u32,
    bytes: Chain,
    at: Instant,
}

keyed! { QueuedFrame, |frame| -> u32 { frame.serial } }

impl Neighbours<'_> {
    /// Queues a finished frame. A quarter of the room for relaying is left for copies.
    pub(crate) fn queue_frame(
        &mut self,
        out: &mut Egress<'_>,
        at: Instant,
        to: LinkRef,
        parts: &[&[u8]],
    ) -> bool {
        let len: usize = parts.iter().map(|part| part.len()).sum();
        let blocked = out.link(to).is_some_and(|link| link.blocked);
        // Blocked links get only half the table and half that room.
        let crowded = self.queued.len() >= self.queued.capacity() / 2;
        let takes = out
            .link(to)
            .is_some_and(|link| link.carries(len) && !(blocked && crowded));
        self.state.serial = self.state.serial.wrapping_add(1);
        let serial = self.state.serial;
        takes
            && !self.queued.is_full()
            && flow::leaves_free(out, len, if blocked { 2 } else { 4 })
            && out.push(to, Queue::Normal, OverlayJob::QueuedFrame(serial))
            && out.pool.store(parts).is_some_and(|bytes| {
                self.queued
                    .insert(QueuedFrame { serial, bytes, at })
                    .is_ok()
            })
    }

    pub(crate) fn encode_queued(
        &mut self,
        out: &mut Egress<'_>,
        serial: u32,
        space: &mut [u8],
    ) -> Encoded {
        let idx = self.queued.find(&serial);
        let Some((idx, bytes)) = idx.and_then(|idx| Some((idx, self.queued.get(idx)?.bytes)))
        else {
            return Encoded::Gone;
        };
        let Some(len) = out.pool.copy_out(bytes, space) else {
            return Encoded::NoRoom;
        };
        out.pool.free(bytes);
        self.queued.discard(idx);
        Encoded::Done(len)
    }

    /// Forgets frames whose link stayed blocked or went down.
    pub(crate) fn purge_queued(&mut self, cx: &mut Context<'_>) {
        while let Some(idx) = self.queued.oldest()
            && let Some(frame) = self.queued.get(idx)
            && cx.now.since(frame.at) >= LIFE
        {
            cx.out.pool.free(frame.bytes);
            self.queued.discard(idx);
        }
    }

    /// Queues the short envelope in the scratch buffer once, and returns the proof that its ACK would have.
    pub(crate) fn queue_envelope(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        sealed: &Sealed,
    ) -> Option<Proof> {
        let mut frame = [0; 256];
        let envelope = frame.get_mut(ENVELOPE_AT..ENVELOPE_AT + sealed.len)?;
        envelope.copy_from_slice(cx.scratch.get(..sealed.len)?);
        set_path(envelope, 0, MAX_HOPS);
        let len = wrap_envelope(&mut frame, sealed.len, &Trailers::NONE).ok()?;
        let sent = self.queue_frame(&mut cx.out, cx.now, at, &[frame.get(..len)?]);
        sent.then_some(Proof {
            reference: sealed.id.reference(),
            secret: sealed.secret,
        })
    }
}
