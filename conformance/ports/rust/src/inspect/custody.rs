//! Frames, places and proofs of custody. Spec: custody.

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::Handle;
use tom_core::wire::open::{CustodyFrame, CustodyFrameType, place_of, proof_of};

use crate::Not;
use crate::ask::{Ask, hex};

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
