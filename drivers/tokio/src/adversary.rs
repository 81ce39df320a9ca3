//! A relay that misbehaves on purpose, for demonstrations and tests.
//!
//! It is a legitimate neighbour: it proves its own identity, keeps its links and answers questions. It tampers only
//! with other nodes' bytes, between the socket and an honest engine. It cannot cause a wrong delivery; see
//! `tom demo`, steps `failover` and `tamper_refused`.

use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use portable_atomic::AtomicU64;
use tom_core::api::LinkId;
use tom_core::identity::Handle;
use tom_core::wire::{
    ENVELOPE_AT, Envelope, FRAME_HEAD_LEN, Frame, Frames, Kind, TakenWriter, message_id,
};

/// The relay's behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Mischief {
    /// Behaves correctly.
    None = 0,
    /// Answers TAKEN, then discards the envelope.
    Swallow = 1,
    /// Changes one byte of each sealed body it forwards.
    Tamper = 2,
}

/// Controls a misbehaving relay and counts its actions. Clones share their state.
#[derive(Clone, Debug, Default)]
pub struct Adversary(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    mode: AtomicU8,
    swallowed: AtomicU64,
    tampered: AtomicU64,
}

impl Adversary {
    /// Sets the behaviour.
    pub fn set(&self, mischief: Mischief) {
        self.0.mode.store(mischief as u8, Ordering::Relaxed);
    }

    /// Envelopes it has swallowed and altered so far.
    #[must_use]
    pub fn done(&self) -> (u64, u64) {
        (
            self.0.swallowed.load(Ordering::Relaxed),
            self.0.tampered.load(Ordering::Relaxed),
        )
    }

    fn is(&self, mischief: Mischief) -> bool {
        self.0.mode.load(Ordering::Relaxed) == mischief as u8
    }
}

impl tom_engine::Tamperer for Adversary {
    /// Filters input before the engine sees it. Edits `bytes` in place and returns the answer to send.
    fn incoming(&self, me: Handle, _: LinkId, bytes: &mut Vec<u8>) -> Vec<u8> {
        if !self.is(Mischief::Swallow) {
            return Vec::new();
        }
        let whole = std::mem::take(bytes);
        let mut answer = Vec::new();
        let mut frames = Frames::new(&whole);
        loop {
            let before = frames.rest();
            let Some(frame) = frames.next() else { break };
            let raw = before
                .get(..before.len() - frames.rest().len())
                .unwrap_or_default();
            let reference = frame.ok().and_then(|frame| match frame {
                Frame::Envelope { bytes, .. } => {
                    let envelope = Envelope::parse(bytes).ok()?;
                    let sealed = matches!(envelope.body.kind(), Kind::Seal | Kind::Data);
                    (sealed && envelope.head.dst != me).then(|| message_id(bytes))?
                }
                Frame::Hello(_)
                | Frame::Taken(_)
                | Frame::Passed(_)
                | Frame::ReachAsk(_)
                | Frame::ReachAnswer(_)
                | Frame::Candidates(_)
                | Frame::Ping(_) => None,
            });
            let Some(reference) = reference else {
                bytes.extend_from_slice(raw);
                continue;
            };
            let mut taken = [0; 12];
            if let Ok(writer) = TakenWriter::start(&mut taken, reference.reference()) {
                let len = writer.finish();
                answer.extend_from_slice(taken.get(..len).unwrap_or_default());
            }
            self.0.swallowed.fetch_add(1, Ordering::Relaxed);
        }
        answer
    }

    /// Filters the engine's output.
    fn outgoing(&self, _: LinkId, bytes: &mut Vec<u8>) {
        if !self.is(Mischief::Tamper) {
            return;
        }
        let mut at = 0;
        while let Some(rest) = bytes.get(at..)
            && let Some([_, l0, l1]) = rest.first_chunk::<FRAME_HEAD_LEN>()
        {
            let next = at + FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([*l0, *l1]));
            let sealed = match Frames::new(rest).next() {
                Some(Ok(Frame::Envelope { bytes, .. })) => Envelope::parse(bytes)
                    .ok()
                    .filter(|envelope| matches!(envelope.body.kind(), Kind::Seal | Kind::Data))
                    .map(|_| bytes.len()),
                Some(_) | None => None,
            };
            // A 16-byte tag follows the ciphertext.
            if let Some(len) = sealed
                && let Some(byte) = bytes.get_mut((at + ENVELOPE_AT + len).saturating_sub(17))
            {
                *byte ^= 1;
                self.0.tampered.fetch_add(1, Ordering::Relaxed);
            }
            at = next;
        }
    }
}
