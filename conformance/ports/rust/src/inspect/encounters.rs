//! The frames of encounters. Spec: encounters.

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::open::{EncounterFrame, EncounterFrameType, Offered};

use crate::ask::hex;

/// What a frame says.
pub(super) fn said(kind: EncounterFrameType, body: &[u8]) -> Result<Value, DropReason> {
    let ftype = kind.code();
    Ok(match EncounterFrame::parse(kind, body)? {
        EncounterFrame::Offer(offers) => {
            let entry = |it: Offered| json!({ "ref": hex(&it.reference.0), "head": hex(&it.head), "bar": it.bar });
            json!({ "ftype": ftype, "offered": Vec::from_iter(offers.map(entry)) })
        }
        EncounterFrame::Want { reference, level } => {
            json!({ "ftype": ftype, "ref": hex(&reference.0), "level": level })
        }
        EncounterFrame::Carry {
            budget,
            mark,
            envelope,
        } => json!({ "ftype": ftype, "budget": budget, "mark": mark, "envelope": hex(envelope) }),
    })
}
