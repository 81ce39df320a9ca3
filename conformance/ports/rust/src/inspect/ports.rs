//! The engine's codecs of streams, services and files. Spec: conformance-member, "Ports".

use serde_json::{Value, json};
use tom_core::identity::SoftKeys;
use tom_engine::wire::grant::{Grant, Terms};
use tom_engine::wire::manifest::{MAX_SIZE, Manifest};
use tom_engine::wire::notice::Notice;
use tom_engine::wire::{directory, name, stream, tree};

use super::keys::public;
use crate::Not;
use crate::ask::{Ask, hex, unclear};

pub(super) fn inspect(ask: Ask<'_>) -> Result<Value, Not> {
    let read = |read: fn(&[u8]) -> Option<Value>| read(&ask.bytes("bytes")?).ok_or(Not::Refused);
    match ask.text("what")? {
        "names" => names(ask),
        "streamFrame" => read(stream_frame),
        "signGrant" => sign_grant(ask),
        "grant" => read(grant),
        "directoryFrame" => read(directory_frame),
        "manifest" => read(manifest),
        "fileTree" => file_tree(ask),
        "fileGroup" => file_group(ask),
        "fileNotice" => read(file_notice),
        _ => super::groups::inspect(ask),
    }
}

/// Integers of 8 bytes are shown as their bytes, since not every reader of JSON holds them exactly.
fn long(number: u64) -> String {
    hex(&number.to_le_bytes())
}

fn names(ask: Ask<'_>) -> Result<Value, Not> {
    let (text, owner) = (ask.text("name")?, ask.optional("owner", public)?);
    if !name::is_name(text) {
        return Err(Not::Refused);
    }
    let service = name::service(text);
    let points = name::points(service, owner.as_ref()).map(|point| hex(&point));
    Ok(json!({ "port": hex(&name::port(text).0), "service": hex(&service), "points": points }))
}

fn stream_frame(bytes: &[u8]) -> Option<Value> {
    use stream::Frame;
    Some(match Frame::parse(bytes)? {
        Frame::Ask { nonce } => json!({ "type": 1, "nonce": long(nonce) }),
        Frame::Token { nonce, token } => {
            json!({ "type": 2, "nonce": long(nonce), "token": long(token) })
        }
        Frame::Open {
            stream,
            service,
            call,
            patience,
            grant,
        } => json!({
            "type": 3, "stream": long(stream), "service": hex(&service),
            "call": call, "patience": patience, "grant": hex(grant),
        }),
        Frame::Segment {
            stream,
            end,
            offset,
            bytes,
        } => json!({
            "type": 4, "stream": long(stream), "end": end,
            "offset": long(offset), "bytes": hex(bytes),
        }),
        Frame::Credit {
            stream,
            done,
            limit,
        } => json!({ "type": 5, "stream": long(stream), "done": done, "limit": long(limit) }),
        Frame::Reset {
            stream,
            unseen,
            reason,
            age,
        } => json!({
            "type": 6, "stream": long(stream), "unseen": unseen, "reason": reason, "age": age,
        }),
    })
}

fn sign_grant(ask: Ask<'_>) -> Result<Value, Not> {
    let keys = SoftKeys::from_seed(ask.array("seed")?);
    let terms = Terms {
        holder: public(ask, "holder")?,
        service: ask.array("service")?,
        rights: ask.number("rights")?,
        expiry: ask.number("expiry")?,
        depth: ask.number("depth")?,
    };
    let parent = match &ask.bytes("grant")?[..] {
        [] => None,
        bytes => Some(Grant::parse(bytes).ok_or(Not::Refused)?),
    };
    let longer = Grant::sign(&keys, parent.as_ref(), terms).ok_or(Not::Refused)?;
    Ok(json!({ "bytes": hex(longer.as_bytes()) }))
}

fn grant(bytes: &[u8]) -> Option<Value> {
    let grant = Grant::parse(bytes)?;
    let links = grant.links().iter().map(|link| {
        let terms = link.terms;
        json!({
            "id": hex(&link.id), "holder": hex(terms.holder.as_bytes()),
            "service": hex(&terms.service),
            "rights": terms.rights, "expiry": terms.expiry, "depth": terms.depth,
        })
    });
    Some(json!({ "issuer": hex(grant.issuer().as_bytes()), "links": Vec::from_iter(links) }))
}

fn directory_frame(bytes: &[u8]) -> Option<Value> {
    use directory::Frame;
    Some(match Frame::parse(bytes)? {
        Frame::Offer {
            nonce,
            service,
            minutes,
            tags,
            grant,
        } => json!({
            "type": 1, "nonce": long(nonce), "service": hex(&service),
            "minutes": minutes, "tags": tags, "grant": hex(grant),
        }),
        Frame::List {
            nonce,
            service,
            tags,
            owner,
        } => json!({
            "type": 2, "nonce": long(nonce), "service": hex(&service),
            "tags": tags, "owner": owner.map(|owner| hex(owner.as_bytes())),
        }),
        Frame::Entries { nonce, entries } => {
            let entries = entries.iter().map(|entry| {
                let pk = hex(entry.provider.as_bytes());
                json!({ "pk": pk, "tags": entry.tags, "grant": hex(entry.grant) })
            });
            json!({ "type": 3, "nonce": long(nonce), "entries": Vec::from_iter(entries) })
        }
    })
}

fn manifest(bytes: &[u8]) -> Option<Value> {
    let entries = Manifest::parse(bytes)?.entries.into_iter();
    let entries =
        entries.map(|it| json!({ "kind": it.kind as u8, "size": it.size, "path": it.path }));
    Some(json!({ "entries": Vec::from_iter(entries) }))
}

fn file_tree(ask: Ask<'_>) -> Result<Value, Not> {
    let (pattern, size) = (ask.bytes("pattern")?, ask.number::<u64>("size")?);
    if pattern.is_empty() || !(1..=MAX_SIZE).contains(&size) {
        return Err(unclear("pattern", "and `size` give no contents"));
    }
    // Long enough for a piece that begins anywhere in the pattern.
    let repeated = pattern.repeat(tree::PIECE as usize / pattern.len() + 2);
    let shape = tree::Shape { size };
    let leaves = (0..shape.pieces()).map(|piece| {
        let at = piece * tree::PIECE;
        let (start, len) = (at % pattern.len() as u64, tree::PIECE.min(size - at));
        tree::leaf(&repeated[start as usize..][..len as usize])
    });
    // By way of the groups, as a recipient checks it.
    let leaves = Vec::from_iter(leaves);
    let groups = leaves.chunks(shape.group_len() as usize).map(tree::root);
    Ok(json!({ "root": hex(&tree::root(&Vec::from_iter(groups))) }))
}

fn file_group(ask: Ask<'_>) -> Result<Value, Not> {
    let size = ask.number("size")?;
    let shape = tree::Shape { size };
    Ok(json!({ "pieces": shape.group_len(), "groups": shape.groups() }))
}

fn file_notice(bytes: &[u8]) -> Option<Value> {
    Some(match Notice::parse(bytes)? {
        Notice::Offer {
            transfer,
            root,
            size,
            manifest,
            files,
            name,
        } => json!({
            "type": 1, "transfer": hex(&transfer), "root": hex(&root),
            "size": size, "manifest": manifest, "files": files, "name": name,
        }),
        Notice::Done { transfer } => json!({ "type": 2, "transfer": hex(&transfer) }),
        Notice::Cancel { transfer, why } => {
            json!({ "type": 3, "transfer": hex(&transfer), "why": why })
        }
        Notice::Stopped { transfer, cause } => {
            json!({ "type": 5, "transfer": hex(&transfer), "cause": cause })
        }
    })
}

#[cfg(test)]
mod tests;
