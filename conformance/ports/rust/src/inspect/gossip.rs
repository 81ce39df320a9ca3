//! Frames and ids of broadcasts. Spec: gossip, "Frames" and "Once".

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::open::{GossipFrame, GossipFrameType, GossipId};

use crate::Not;
use crate::ask::{Ask, hex};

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

/// The id of a broadcast.
pub(super) fn id(ask: Ask<'_>) -> Result<Value, Not> {
    let id = GossipId::of(ask.number("expiry")?, &ask.bytes("payload")?);
    Ok(json!({ "id": hex(&id.0) }))
}
