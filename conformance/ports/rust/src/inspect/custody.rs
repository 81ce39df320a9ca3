//! Frames, places and proofs of custody. Spec: custody.

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::open::{CheckWriter, CustodyFrame, CustodyFrameType, place_of, proof_of};
use tom_core::wire::{Handle, Reference, TooShort};

use crate::Not;
use crate::ask::{Ask, hex, unclear};
use crate::encode::written;

/// What a frame says.
pub(super) fn said(kind: CustodyFrameType, body: &[u8]) -> Result<Value, DropReason> {
    let ftype = kind.code();
    Ok(match CustodyFrame::parse(kind, body)? {
        CustodyFrame::Check { nonce, references } => {
            let refs: Vec<_> = references.map(|it| hex(&it.0)).collect();
            json!({ "ftype": ftype, "nonce": nonce, "refs": refs })
        }
        CustodyFrame::Store { nonce, envelope } => {
            json!({ "ftype": ftype, "nonce": nonce, "envelope": hex(envelope) })
        }
        CustodyFrame::Stored {
            nonce,
            reference,
            proof,
        } => {
            json!({ "ftype": ftype, "nonce": nonce, "ref": hex(&reference.0), "proof": hex(&proof) })
        }
    })
}

/// A frame with these fields.
pub(super) fn frame(kind: CustodyFrameType, fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    let nonce = fields.number("nonce")?;
    match kind {
        CustodyFrameType::Check => {
            let refs = fields.byte_strings("refs")?;
            let refs: Result<Vec<[u8; 8]>, _> = refs.into_iter().map(TryInto::try_into).collect();
            let refs = refs.map_err(|_| unclear("refs", "has one that is not of 8 bytes"))?;
            written(|out| {
                let mut frame = CheckWriter::start(out, nonce)?;
                match refs.iter().all(|it| frame.push(Reference(*it))) {
                    true => frame.finish(),
                    false => Err(TooShort),
                }
            })
        }
        CustodyFrameType::Store => {
            let envelope = fields.bytes("envelope")?;
            written(|out| {
                CustodyFrame::store(out, nonce, |space| {
                    space.get_mut(..envelope.len())?.copy_from_slice(&envelope);
                    Some(envelope.len())
                })
            })
        }
        CustodyFrameType::Stored => {
            let (reference, proof) = (Reference(fields.array("ref")?), fields.array("proof")?);
            written(|out| CustodyFrame::stored(out, nonce, reference, proof))
        }
    }
}

/// Where a message is kept.
pub(super) fn place(ask: Ask<'_>) -> Result<Value, Not> {
    let place = place_of(Handle(ask.array("dst")?), ask.number("expiry")?);
    Ok(json!({ "place": hex(&place.0) }))
}

/// A holder's proof that it has an envelope.
pub(super) fn proof(ask: Ask<'_>) -> Result<Value, Not> {
    let envelope = ask.bytes("bytes")?;
    let proof = proof_of(ask.number("nonce")?, [envelope.as_slice()].into_iter());
    Ok(json!({ "proof": hex(&proof) }))
}
