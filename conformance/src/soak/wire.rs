//! The frames that a step received and sent.

use serde_json::Value;
use tom_core::wire::message_id;

use super::step::Step;
use crate::craft::*;

/// A frame on a link.
pub(super) struct Frame {
    pub(super) ftype: u8,
    pub(super) body: Vec<u8>,
}

impl Frame {
    /// The envelope in an ENVELOPE frame.
    pub(super) fn envelope(&self) -> Option<&[u8]> {
        let (len, rest) = self.body.split_first_chunk()?;
        let envelope = rest.get(..usize::from(u16::from_le_bytes(*len)))?;
        (self.ftype == ENVELOPE).then_some(envelope)
    }

    /// What it counts for as traffic. A node may bundle the entries of ACKs and TAKENs, so each counts as a frame.
    pub(super) fn weight(&self) -> usize {
        let count = match (self.ftype, self.envelope()) {
            (TAKEN, _) => self.body.first(),
            (_, Some(envelope @ [vt, ..])) if vt & 15 == ACK => envelope.get(DST.end),
            _ => None,
        };
        count.map_or(1, |count| usize::from(*count).max(1))
    }
}

/// The frames of the step's input, if that is a datagram.
pub(super) fn received(step: &Step) -> Vec<Frame> {
    let input = step
        .input
        .as_ref()
        .filter(|input| input["is"] == "datagram");
    input.map(frames_of).unwrap_or_default()
}

/// The frames of an input `datagram` or an output `transmit`.
pub(super) fn frames_of(datagram: &Value) -> Vec<Frame> {
    let datagram = unhex(&datagram["bytes"]).unwrap_or_default();
    let frames = split_frames(&datagram).map(|(ftype, body)| Frame {
        ftype,
        body: body.to_vec(),
    });
    frames.collect()
}

/// The `ref` of an envelope, in hex.
pub(super) fn reference(envelope: &[u8]) -> String {
    message_id(envelope).map_or_else(String::new, |id| hex(&id.0[..8]))
}
