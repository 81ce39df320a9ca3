//! Frames and positions of the ring. Spec: ring.

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::open::{
    Beat, Listed, Locator, MAX_ADDRESSES, RingFrame, RingFrameType, position_of,
};
use tom_core::wire::{Candidates, Handle};

use crate::Not;
use crate::ask::{Ask, hex, unclear};
use crate::encode::candidates;
use crate::fields::{self, joined};

/// The fields of a frame.
pub(super) fn said(kind: RingFrameType, body: &[u8]) -> Result<Value, DropReason> {
    let fields = match RingFrame::parse(kind, body)? {
        RingFrame::Links(head, slots) => {
            let list = json!({
                "member": head.member, "keep": head.keep, "resend": head.resend,
                "since": head.since, "version": head.version,
                "slots": slots.map(slot_fields).collect::<Value>(),
            });
            with_locator(list, head.locator)
        }
        RingFrame::Route {
            nonce,
            hop,
            target,
            frame,
        } => {
            let target = hex(&target.to_be_bytes());
            json!({ "nonce": nonce, "hop": hop, "target": target, "frame": hex(frame) })
        }
        RingFrame::Reply {
            nonce,
            hop,
            from,
            frame,
        } => {
            json!({ "nonce": nonce, "hop": hop, "from": hex(&from.0), "frame": hex(frame) })
        }
        RingFrame::Near => json!({}),
        RingFrame::Members(members) => {
            let members = members.map(|(key, at)| with_locator(json!({ "pk": hex(&key) }), at));
            json!({ "members": members.collect::<Value>() })
        }
        _ => return Err(DropReason::UnknownFrame),
    };
    Ok(joined(json!({ "ftype": kind.code() }), fields))
}

fn slot_fields((slot, it): (u8, Listed)) -> Value {
    json!({
        "slot": slot, "server": it.server, "delay": it.delay,
        "sector": hex(&it.sector.to_be_bytes()), "head": hex(&it.head.to_be_bytes()),
    })
}

pub(super) fn with_locator(others: Value, locator: Locator<'_>) -> Value {
    let [x, y, height] = locator.coordinates;
    let locator = json!({
        "class": locator.service, "x": x, "y": y, "height": height,
        "candidates": fields::candidates(locator.addresses),
    });
    joined(others, locator)
}

/// `addresses` is the encoded list of its candidates.
pub(super) fn locator<'a>(fields: Ask<'_>, addresses: &'a [u8]) -> Result<Locator<'a>, Not> {
    let coordinate = |name| fields.signed(name);
    // The core's writer would cut a longer list.
    if fields.list("candidates")?.count() > MAX_ADDRESSES {
        return Err(unclear("candidates", "are too many"));
    }
    Ok(Locator {
        service: fields.number("class")?,
        coordinates: [coordinate("x")?, coordinate("y")?, coordinate("height")?],
        addresses: Candidates::parse(addresses)?,
    })
}

/// The position of a node with this handle and these addresses.
pub(super) fn position(ask: Ask<'_>) -> Result<Value, Not> {
    let addresses = candidates(ask)?;
    let position = position_of(Handle(ask.array("handle")?), Candidates::parse(&addresses)?);
    Ok(json!({ "position": hex(&position.to_be_bytes()) }))
}

/// Whether a peer record has the field ROUTES.
pub(super) fn routes(bytes: &[u8]) -> Result<Value, DropReason> {
    Ok(json!({ "routes": Beat::parse(bytes)?.routes }))
}
