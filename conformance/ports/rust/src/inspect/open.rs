//! Frames and peer records of the open network. Spec: overlay.

use serde_json::{Value, json};
use tom_core::crypto::Tom1;
use tom_core::error::DropReason;
use tom_core::identity::{Keys, SoftKeys};
use tom_core::time::Span;
use tom_core::wire::open::{
    Beat, BeatHead, BeatWriter, Beats, Contacts, ContactsWriter, CustodyFrameType,
    EncounterFrameType, GossipFrameType, OpenFrame, Prekey, RingFrameType, RoleFrameType, is_fresh,
};
use tom_core::wire::{Candidates, FRAME_HEAD_LEN, Frames, TooShort};

use super::{custody, encounters, gossip, ring, roles};
use crate::Not;
use crate::ask::{Ask, hex};
use crate::encode::{candidate_list, candidates, written};
use crate::fields;

/// Half the lifetime of a peer record.
const EPOCH: Span = Span::from_secs(600);

/// Decodes a datagram as a node of the open network does.
pub(super) fn datagram(bytes: &[u8]) -> Value {
    let (mut rest, mut frames) = (bytes, Vec::new());
    while !rest.is_empty() {
        let len = match rest {
            [_, low, high, ..] => FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([*low, *high])),
            _ => rest.len(),
        };
        let (one, behind) = rest.split_at(len.min(rest.len()));
        let open = match one {
            [ftype, _, _, body @ ..] if one.len() == len => open_said(*ftype, body),
            _ => Err(DropReason::UnknownFrame),
        };
        frames.push(match open {
            Ok(said) => said,
            // The frame is truncated, or does not belong to the open network.
            Err(DropReason::UnknownFrame) => match Frames::new(one).next() {
                Some(Ok(read)) => fields::frame(&read),
                Some(Err(drop)) => json!({ "drop": drop.code() }),
                None => Value::Null,
            },
            Err(drop) => json!({ "drop": drop.code() }),
        });
        rest = behind;
    }
    json!({ "frames": frames })
}

/// A frame of any chapter of the open network.
fn open_said(ftype: u8, body: &[u8]) -> Result<Value, DropReason> {
    if let Some(kind) = GossipFrameType::from_code(ftype) {
        return gossip::said(kind, body);
    }
    if let Some(kind) = RingFrameType::from_code(ftype) {
        return ring::said(kind, body);
    }
    if let Some(kind) = RoleFrameType::from_code(ftype) {
        return roles::said(kind, body);
    }
    if let Some(kind) = EncounterFrameType::from_code(ftype) {
        return encounters::said(kind, body);
    }
    match CustodyFrameType::from_code(ftype) {
        Some(kind) => custody::said(kind, body),
        None => OpenFrame::parse(ftype, body).map(|read| said(&read)),
    }
}

fn beats(list: Beats<'_>) -> Vec<String> {
    list.map(|beat| hex(beat.as_bytes())).collect()
}

fn contacts(list: Contacts<'_>) -> Value {
    list.map(|it| json!({ "pk": hex(&it.key), "candidates": fields::candidates(it.candidates) }))
        .collect()
}

fn said(frame: &OpenFrame<'_>) -> Value {
    match *frame {
        OpenFrame::Neighbour(what) => json!({ "ftype": 11, "what": what as u8 }),
        OpenFrame::Peers { wanted, beats: of } => {
            json!({ "ftype": 12, "answer": wanted, "beats": beats(of) })
        }
        OpenFrame::Meet { by, beat } => {
            json!({ "ftype": 13, "by": hex(&by.0), "beat": hex(beat.as_bytes()) })
        }
        OpenFrame::Find { nonce, handle } => {
            json!({ "ftype": 14, "nonce": nonce, "handle": hex(&handle.0) })
        }
        OpenFrame::Found {
            nonce,
            beats: of,
            contacts: near,
        } => {
            json!({ "ftype": 15, "nonce": nonce, "beats": beats(of), "contacts": contacts(near) })
        }
        OpenFrame::Keep(beat) => json!({ "ftype": 16, "beat": hex(beat.as_bytes()) }),
    }
}

/// Checks the form, time, key and signature of a peer record, and returns its fields.
pub(super) fn beat(ask: Ask<'_>) -> Result<Value, Not> {
    let bytes = ask.bytes("bytes")?;
    let beat = Beat::parse(&bytes)?;
    let skew = Span::from_secs(ask.number("skew")?);
    if !is_fresh(beat.head.time, ask.number("unix")?, EPOCH, skew) {
        return Err(DropReason::StaleBeat.into());
    }
    beat.verify::<Tom1>()?;
    let (_, signature) = bytes.split_at(bytes.len() - 64);
    Ok(json!({
        "pk": hex(&beat.key),
        "time": beat.head.time,
        "service": beat.head.service,
        "serves": beat.head.serves,
        "addresses": beat.addresses.map(fields::candidates),
        "name": beat.name,
        "prekey": beat.prekey.map(|it| json!({
            "kid": it.kid, "created": it.created, "spk": hex(&it.key),
        })),
        "relays": beat.relays.map(contacts),
        "signature": hex(signature),
    }))
}

/// A key and the list of its candidates as written.
type Near = ([u8; 32], Vec<u8>);

fn near(fields: Ask<'_>, name: &str) -> Result<Vec<Near>, Not> {
    let list = fields.list(name)?;
    list.map(|it| Ok((it.array("pk")?, candidates(it)?)))
        .collect()
}

fn prekey(fields: Ask<'_>) -> Result<Prekey, Not> {
    Ok(Prekey {
        kid: fields.number("kid")?,
        created: fields.number("created")?,
        key: fields.array("spk")?,
    })
}

/// Signs a peer record.
pub(super) fn sign(ask: Ask<'_>) -> Result<Value, Not> {
    let keys = SoftKeys::from_seed(ask.array("seed")?);
    let said = ask.object("fields")?;
    let head = BeatHead {
        time: said.number("time")?,
        service: said.number("service")?,
        serves: said.truth("serves")?,
    };
    let addresses = said.optional("addresses", |it, name| candidate_list(it.list(name)?))?;
    let relays = said.optional("relays", near)?;
    let name = said.optional("name", Ask::text)?;
    let prekey = said.optional("prekey", |it, name| prekey(it.object(name)?))?;
    let routes = said.optional("routes", Ask::truth)?;
    let bytes = written(|out| {
        let mut beat = BeatWriter::start(out, keys.public(), head)?;
        if let Some(list) = &addresses {
            beat.addresses(Candidates::parse(list).map_err(|_| TooShort)?)?;
        }
        if let Some(name) = name {
            beat.name(name)?;
        }
        if let Some(prekey) = &prekey {
            beat.prekey(prekey)?;
        }
        if let Some(list) = &relays {
            let mut all = true;
            beat.relays(|out| all = push(out, list))?;
            if !all {
                return Err(TooShort);
            }
        }
        if routes == Some(true) {
            beat.routes()?;
        }
        beat.sign(&keys)
    })?;
    Ok(json!({ "bytes": hex(&bytes) }))
}

/// Returns whether all contacts fit.
fn push(out: &mut ContactsWriter<'_, '_>, list: &[Near]) -> bool {
    list.iter().all(|(key, candidates)| {
        Candidates::parse(candidates).is_ok_and(|candidates| out.push(key, candidates))
    })
}
