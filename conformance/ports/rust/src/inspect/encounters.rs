//! The frames of encounters. Spec: encounters.

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::Reference;
use tom_core::wire::open::{EncounterFrame, EncounterFrameType, Offered};

use crate::Not;
use crate::ask::{Ask, hex};
use crate::encode::written;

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

/// A frame with these fields.
pub(super) fn frame(fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    let kind = EncounterFrameType::from_code(fields.number("ftype")?);
    if kind == Some(EncounterFrameType::Offer) {
        let mut entries = Vec::new();
        for entry in fields.list("offered")? {
            entries.push(Offered {
                reference: Reference(entry.array("ref")?),
                head: entry.array("head")?,
                bar: entry.number("bar")?,
            });
        }
        return written(|out| EncounterFrame::offer(out, &entries));
    }
    if kind == Some(EncounterFrameType::Want) {
        let (reference, level) = (Reference(fields.array("ref")?), fields.number("level")?);
        return written(|out| EncounterFrame::want(out, reference, level));
    }
    let (budget, mark) = (fields.number("budget")?, fields.number("mark")?);
    let envelope = fields.bytes("envelope")?;
    written(|out| {
        EncounterFrame::carry(out, budget, mark, |space| {
            space.get_mut(..envelope.len())?.copy_from_slice(&envelope);
            Some(envelope.len())
        })
    })
}
