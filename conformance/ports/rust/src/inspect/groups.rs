//! The engine's roster, and its codecs of groups and topics. Spec: conformance-addons, "Groups".

use serde_json::{Value, json};
use tom_core::identity::{Keys, Signature, SoftKeys};
use tom_engine::wire::group::{self, Post};
use tom_engine::wire::name;
use tom_engine::wire::roster::{Charter, Roster};
use tom_engine::wire::topic::{self, Publication};

use super::keys::public;
use crate::Not;
use crate::ask::{Ask, hex, unclear};

pub(super) fn inspect(ask: Ask<'_>) -> Result<Value, Not> {
    let read = |read: fn(&[u8]) -> Option<Value>| read(&ask.bytes("bytes")?).ok_or(Not::Refused);
    match ask.text("what")? {
        "charter" => read(|bytes| Charter::parse(bytes).as_ref().map(charter)),
        "roster" => roster(ask),
        "signPost" => sign_post(ask),
        "receipt" => receipt(ask),
        "groupFrame" => read(group_frame),
        "topic" => topic_key(ask),
        "topicProof" => topic_proof(ask),
        "publication" => publication(ask),
        "topicFrame" => read(topic_frame),
        _ => Err(unclear("what", "is nothing of the book's")),
    }
}

fn listed<const N: usize>(items: &[[u8; N]]) -> Vec<String> {
    items.iter().map(|item| hex(item)).collect()
}

fn charter(charter: &Charter) -> Value {
    json!({
        "owner": hex(charter.owner.as_bytes()), "nonce": hex(&charter.nonce),
        "class": charter.class, "name": charter.name, "hash": hex(&charter.hash()),
    })
}

fn roster(ask: Ask<'_>) -> Result<Value, Not> {
    let charter = Charter::parse(&ask.bytes("charter")?).ok_or(Not::Refused)?;
    let (mut roster, mut refused) = (Roster::new(charter), Vec::new());
    for (place, bytes) in ask.byte_strings("entries")?.into_iter().enumerate() {
        let entry = bytes.try_into().ok();
        if entry.and_then(|entry| roster.insert(&entry)).is_none() {
            refused.push(place);
        }
    }
    let (heads, view) = (roster.view(), ask.optional("view", Ask::arrays)?);
    let members = roster
        .members(view.as_ref().unwrap_or(&heads))
        .ok_or(Not::Refused)?;
    let shown = members.iter().map(|it| {
        let pk = hex(it.key.as_bytes());
        json!({ "pk": pk, "stay": it.stay, "class": it.class, "admin": it.is_admin })
    });
    Ok(json!({
        "refused": refused, "heads": listed(&heads),
        "members": Vec::from_iter(shown), "rank": roster.ranking(&members),
    }))
}

fn sign_post(ask: Ask<'_>) -> Result<Value, Not> {
    let (keys, bytes) = (SoftKeys::from_seed(ask.array("seed")?), ask.bytes("bytes")?);
    let post = Post::parse(&bytes).ok_or(Not::Refused)?;
    let hash = post.hash(&ask.array("group")?);
    let signature = keys.sign(&[group::POST_LABEL, &hash].concat());
    Ok(json!({ "hash": hex(&hash), "signature": hex(&signature.0) }))
}

fn receipt(ask: Ask<'_>) -> Result<Value, Not> {
    let keys = SoftKeys::from_seed(ask.array("seed")?);
    let (author, member) = (public(ask, "author")?, public(ask, "member")?);
    let other = if *keys.public() == member {
        author
    } else {
        member
    };
    let receipt = group::receipt(&keys, &other, &ask.array("hash")?, &member);
    Ok(json!({ "receipt": hex(&receipt.ok_or(Not::Refused)?) }))
}

fn post(post: Post<'_>) -> Value {
    json!({
        "author": post.author, "number": post.number, "clock": hex(&post.clock.to_le_bytes()),
        "expiry": post.expiry, "kind": post.kind, "view": listed(post.view), "body": hex(post.body),
    })
}

fn group_frame(bytes: &[u8]) -> Option<Value> {
    use group::Frame;
    let (id, frame) = Frame::parse(bytes)?;
    let mut fields = match frame {
        Frame::Invite { stay, charter: it } => {
            json!({ "type": 1, "stay": stay, "charter": charter(&it) })
        }
        Frame::Accept { stay, class } => json!({ "type": 2, "stay": stay, "class": class }),
        Frame::Decline(stay) => json!({ "type": 3, "stay": stay }),
        Frame::Leave(stay) => json!({ "type": 4, "stay": stay }),
        Frame::Sync { from, most, ids } => {
            json!({ "type": 5, "from": from, "most": most, "ids": listed(ids) })
        }
        Frame::Entries { next, entries } => {
            json!({ "type": 6, "next": next, "entries": listed(entries) })
        }
        Frame::Post {
            role,
            signature,
            post: it,
        } => {
            let signature = signature.map(|it| hex(&it));
            json!({ "type": 7, "role": role, "signature": signature, "post": post(it) })
        }
        Frame::Receipts(receipts) => {
            let receipts = receipts.iter().map(|it| {
                let member = u16::from_le_bytes([it[8], it[9]]);
                json!({ "id": hex(&it[..8]), "member": member, "receipt": hex(&it[10..]) })
            });
            json!({ "type": 8, "receipts": Vec::from_iter(receipts) })
        }
        Frame::Owed { post, bits } => json!({ "type": 9, "id": hex(&post), "bits": hex(bits) }),
        Frame::Here { sums, view } => {
            json!({ "type": 10, "sums": hex(&sums), "view": listed(view) })
        }
        Frame::Have { prove, ids } => json!({ "type": 11, "prove": prove, "ids": listed(ids) }),
        Frame::Want(ids) => json!({ "type": 12, "ids": listed(ids) }),
        Frame::Fetch(post) => json!({ "type": 13, "id": hex(&post) }),
        Frame::Gone(post) => json!({ "type": 14, "id": hex(&post) }),
        Frame::Dropped(stay) => json!({ "type": 15, "stay": stay }),
        Frame::Try(post) => json!({ "type": 16, "id": hex(&post) }),
        Frame::Busy(post) => json!({ "type": 17, "id": hex(&post) }),
        Frame::Soon(post) => json!({ "type": 18, "id": hex(&post) }),
    };
    fields["group"] = hex(&id).into();
    Some(fields)
}

fn topic_key(ask: Ask<'_>) -> Result<Value, Not> {
    let (text, owner) = (ask.text("name")?, ask.optional("owner", public)?);
    if !name::is_name(text) {
        return Err(Not::Refused);
    }
    let secret = ask.optional("secret", Ask::bytes)?.unwrap_or_default();
    let key = topic::key(text, owner.as_ref(), &secret);
    Ok(json!({ "key": hex(&key), "id": hex(&topic::id(&key)) }))
}

fn topic_proof(ask: Ask<'_>) -> Result<Value, Not> {
    let (sender, recipient) = (public(ask, "sender")?, public(ask, "recipient")?);
    let proof = topic::proof(&ask.array("key")?, &sender, &recipient);
    Ok(json!({ "proof": hex(&proof) }))
}

fn publication(ask: Ask<'_>) -> Result<Value, Not> {
    let bytes = ask.bytes("bytes")?;
    let it = Publication::parse(&bytes).ok_or(Not::Refused)?;
    let hash = it.hash(&ask.array("key")?);
    let signed = [topic::LABEL, &hash].concat();
    let verified = it.publisher.verify(&signed, &Signature(it.signature));
    verified.map_err(|_| Not::Refused)?;
    Ok(json!({ "hash": hex(&hash) }))
}

fn topic_frame(bytes: &[u8]) -> Option<Value> {
    use topic::Frame;
    let (id, frame) = Frame::parse(bytes)?;
    let mut fields = match frame {
        Frame::Join(proof) => json!({ "type": 1, "proof": hex(&proof) }),
        Frame::Welcome(proof) => json!({ "type": 2, "proof": hex(&proof) }),
        Frame::Refer(proof, peers) => {
            let peers = Vec::from_iter(peers.iter().map(|it| hex(it.as_bytes())));
            json!({ "type": 3, "proof": hex(&proof), "peers": peers })
        }
        Frame::Publish(it) => json!({ "type": 4, "publication": {
            "signature": hex(&it.signature), "publisher": hex(it.publisher.as_bytes()),
            "nonce": hex(&it.nonce), "expiry": it.expiry,
            "grant": hex(it.grant), "body": hex(it.body),
        }}),
        Frame::Have(ids) => json!({ "type": 5, "ids": listed(ids) }),
        Frame::Graft(ids) => json!({ "type": 6, "ids": listed(ids) }),
        Frame::Prune => json!({ "type": 7 }),
    };
    fields["topic"] = hex(&id).into();
    Some(fields)
}
