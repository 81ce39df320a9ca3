//! The frames that a step received and sent.

use tom_core::wire::message_id;

use crate::craft::*;
use crate::transcript::Step;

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
}

/// The frames of the step's input, if that is a datagram.
pub(super) fn received(step: &Step) -> Vec<Frame> {
    let input = step
        .input
        .as_ref()
        .filter(|input| input["is"] == "datagram");
    let datagram = input.and_then(|input| unhex(&input["bytes"]).ok());
    let datagram = datagram.unwrap_or_default();
    let frames = split_frames(&datagram).map(|(ftype, body)| Frame {
        ftype,
        body: body.to_vec(),
    });
    frames.collect()
}

/// The frames that the step sent, without its ACKs and TAKENs.
pub(super) fn sent(step: &Step) -> Vec<Frame> {
    step.out
        .frames
        .iter()
        .filter_map(|text| parse(text))
        .collect()
}

/// Reads a frame as a transcript writes it.
fn parse(text: &str) -> Option<Frame> {
    let (_link, frame) = text.split_once(':')?;
    let (ftype, body) = frame.split_once(' ')?;
    if ftype == "HELLO" {
        return Some(Frame {
            ftype: HELLO,
            body: Vec::new(),
        });
    }
    Some(Frame {
        ftype: u8::from_str_radix(ftype, 16).ok()?,
        body: unhex(&body.into()).ok()?,
    })
}

/// The `ref` of an envelope, in hex.
pub(super) fn reference(envelope: &[u8]) -> String {
    message_id(envelope).map_or_else(String::new, |id| hex(&id.0[..8]))
}
