//! A datagram counts as used if any of its parts was used. Spec: conformance, "step".

use tom_core::api::Verdict;
use tom_core::error::DropReason;
use tom_core::wire::{Body, Envelope, Frame, Frames};

/// Counts frames, the proofs of an ACK and the references of a TAKEN. A truncated rest is one part.
pub(crate) fn parts(datagram: &[u8]) -> usize {
    let frames = Frames::new(datagram);
    let parts = frames.map(|frame| match frame {
        Ok(Frame::Envelope { bytes, .. }) => match Envelope::parse(bytes).map(|read| read.body) {
            Ok(Body::Ack(pairs)) => pairs.count(),
            _ => 1,
        },
        Ok(Frame::Taken(references)) => references.count(),
        _ => 1,
    });
    parts.sum()
}

/// The core reports a datagram's first drop. A port says `dropped` only if no part was used.
pub(crate) fn judged(verdict: Verdict, parts: usize, dropped: u64) -> Verdict {
    let some = u64::try_from(parts).is_ok_and(|all| dropped < all);
    match verdict {
        Verdict::Dropped(reason) if some && reason != DropReason::UnknownLink => {
            Verdict::Accepted(None)
        }
        Verdict::Accepted(_) | Verdict::Refused(_) | Verdict::Dropped(_) => verdict,
    }
}

#[cfg(test)]
mod tests;
