//! Makes, damages and describes bytes.

use std::fmt::Write as _;

use tom_core::wire::{Envelope, Frame, Frames};
use tom_sim::draw::mix;

/// Changes one bit of what is sealed in a datagram. Elsewhere one bit can make a length wrong, and
/// then sealed bytes are read as frames: what they seem to be does depend on the suite.
pub(super) fn damage(datagram: &mut [u8], number: u64) {
    let mut frames = Frames::new(datagram);
    let mut at = 0;
    let mut sealed = None;
    while let Some(frame) = frames.next() {
        let end = datagram.len() - frames.rest().len();
        if let Ok(Frame::Envelope { bytes, .. }) = frame
            && bytes.len() > 40
        {
            sealed = Some((at + 5 + 40, bytes.len() - 40));
        }
        at = end;
    }
    if let Some((at, len)) = sealed {
        let bit = mix(number ^ 5 << 40) as usize % (len * 8);
        datagram[at + bit / 8] ^= 1 << (bit % 8);
    }
}

/// A payload in few characters.
pub(super) fn digest(payload: &[u8]) -> String {
    let sum = payload
        .iter()
        .fold(0, |sum, byte| mix(sum ^ u64::from(*byte)));
    format!("{} bytes {sum:016x}", payload.len())
}

/// The kinds of a datagram's frames, and of the envelopes in them.
pub(super) fn kinds(datagram: &[u8]) -> String {
    let mut text = String::new();
    for frame in Frames::new(datagram) {
        match frame {
            Ok(Frame::Envelope { bytes, .. }) => match Envelope::parse(bytes) {
                Ok(envelope) => write!(text, " {:?}", envelope.body.kind()),
                Err(error) => write!(text, " {error:?}"),
            },
            Ok(other) => write!(text, " {:?}", other.frame_type()),
            Err(error) => write!(text, " {error:?}"),
        }
        .expect("a string");
    }
    text
}
