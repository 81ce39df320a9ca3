//! Frames and positions of the ring. Spec: ring.

use serde_json::{Value, json};
use tom_core::error::DropReason;
use tom_core::wire::open::{
    Beat, LinksHead, Listed, Locator, MAX_ADDRESSES, MAX_LISTED, MAX_MEMBERS, RingFrame,
    RingFrameType, position_of,
};
use tom_core::wire::{Candidates, Handle};

use crate::Not;
use crate::ask::{Ask, hex, unclear};
use crate::encode::{candidates, written};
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

/// A frame with these fields.
pub(super) fn frame(kind: RingFrameType, fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    match kind {
        RingFrameType::Links => links(fields),
        RingFrameType::Route => wrapped(kind, fields, "target"),
        RingFrameType::Reply => wrapped(kind, fields, "from"),
        RingFrameType::Near => Ok(RingFrame::NEAR.to_vec()),
        RingFrameType::Members => members(fields),
        _ => Err(Not::Unsupported("a frame of a later version")),
    }
}

fn links(fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    let addresses = candidates(fields)?;
    let head = LinksHead {
        member: fields.truth("member")?,
        keep: fields.truth("keep")?,
        resend: fields.truth("resend")?,
        since: fields.number("since")?,
        version: fields.number("version")?,
        locator: locator(fields, &addresses)?,
    };
    let slots = entries(fields, "slots", MAX_LISTED, |it| {
        let listed = Listed {
            delay: it.number::<i8>("delay")?.cast_unsigned(),
            server: it.truth("server")?,
            sector: u32::from_be_bytes(it.array("sector")?),
            head: u32::from_be_bytes(it.array("head")?),
        };
        Ok((it.number("slot")?, listed))
    })?;
    written(|out| RingFrame::links(out, &head, slots.iter().copied()))
}

fn members(fields: Ask<'_>) -> Result<Vec<u8>, Not> {
    let addresses = entries(fields, "members", MAX_MEMBERS, candidates)?;
    let mut members = Vec::new();
    for (it, addresses) in fields.list("members")?.zip(&addresses) {
        members.push((it.array("pk")?, locator(it, addresses)?));
    }
    written(|out| RingFrame::members(out, members.iter().copied()))
}

fn wrapped(kind: RingFrameType, fields: Ask<'_>, point: &str) -> Result<Vec<u8>, Not> {
    let (nonce, hop) = (fields.number("nonce")?, fields.number("hop")?);
    let inner = fields.bytes("frame")?;
    let head = RingFrame::wrapper(kind, nonce, hop, fields.array(point)?, inner.len());
    let head = head.map_err(|_| unclear("frame", "is too long"))?;
    Ok([head.as_slice(), &inner].concat())
}

/// `addresses` is the encoded list of its candidates.
pub(super) fn locator<'a>(fields: Ask<'_>, addresses: &'a [u8]) -> Result<Locator<'a>, Not> {
    let coordinate = |name| fields.signed(name);
    entries(fields, "candidates", MAX_ADDRESSES, Ok)?;
    Ok(Locator {
        service: fields.number("class")?,
        coordinates: [coordinate("x")?, coordinate("y")?, coordinate("height")?],
        addresses: Candidates::parse(addresses)?,
    })
}

/// Reads a list. The core's writers would cut one that is too long.
pub(super) fn entries<'a, T>(
    fields: Ask<'a>,
    name: &str,
    most: usize,
    read: impl Fn(Ask<'a>) -> Result<T, Not>,
) -> Result<Vec<T>, Not> {
    if fields.list(name)?.count() > most {
        return Err(unclear(name, "are too many"));
    }
    fields.list(name)?.map(read).collect()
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
