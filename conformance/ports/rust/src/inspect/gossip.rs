//! Frames and ids of broadcasts. Spec: gossip, "Frames" and "Once".

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::TooShort;
use tom_core::wire::open::{GossipFrame, GossipFrameType, GossipId, HaveWriter};

use crate::Not;
use crate::ask::{Ask, hex};
use crate::encode::written;

/// What a frame says.
pub(super) fn said(kind: GossipFrameType, body: &[u8]) -> Result<Value, DropReason> {
    let ftype = kind.code();
    Ok(match GossipFrame::parse(kind, body)? {
        GossipFrame::Gossip {
            round,
            expiry,
            payload,
        } => json!({ "ftype": ftype, "round": round, "expiry": expiry, "payload": hex(payload) }),
        GossipFrame::Have(list) => {
            let had = list.map(|(id, round)| json!({ "id": hex(&id.0), "round": round }));
            json!({ "ftype": ftype, "had": had.collect::<Vec<_>>() })
        }
        GossipFrame::Graft(id) => json!({ "ftype": ftype, "id": hex(&id.0) }),
        GossipFrame::Prune => json!({ "ftype": ftype }),
    })
}

/// A frame with these fields.
pub(super) fn frame(fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    match fields.number::<u8>("ftype")? {
        17 => {
            let (round, expiry) = (fields.number("round")?, fields.number("expiry")?);
            let payload = fields.bytes("payload")?;
            written(|out| GossipFrame::gossip(out, round, expiry, &payload))
        }
        18 => {
            let had = fields.list("had")?;
            let had = had.map(|it| Ok((GossipId(it.array("id")?), it.number("round")?)));
            let had: Vec<(GossipId, u8)> = had.collect::<Result<_, Not>>()?;
            written(|out| {
                let mut frame = HaveWriter::start(out)?;
                match had.iter().all(|(id, round)| frame.push(*id, *round)) {
                    true => frame.finish(),
                    false => Err(TooShort),
                }
            })
        }
        19 => {
            let id = GossipId(fields.array("id")?);
            written(|out| GossipFrame::graft(out, id))
        }
        _ => written(GossipFrame::prune),
    }
}

/// The id of a broadcast.
pub(super) fn id(ask: Ask<'_>) -> Result<Value, Not> {
    let id = GossipId::of(ask.number("expiry")?, &ask.bytes("payload")?);
    Ok(json!({ "id": hex(&id.0) }))
}
