//! Topics: their keys, proofs, publications and frames.

use anyhow::Result;
use serde_json::json;
use tom_core::crypto::{Suite, Tom1};

use super::*;

const LABEL: &[u8] = b"ToM1-publication";

pub(super) fn cases(sheet: &mut Sheet) -> Result<()> {
    keys(sheet)?;
    proofs(sheet)?;
    signatures(sheet)?;
    sheet.group("topicFrame");
    sheet.at("topics.md#frames", &["TOP-1"]);
    frames(sheet)?;
    publications(sheet)
}

fn keys(sheet: &mut Sheet) -> Result<()> {
    sheet.group("topic");
    sheet.at("topics.md#names", &[]);
    let (owner, secret) = (pk_of(sheet.array()), sheet.bytes(32));
    let (name, secret) = ("org.example.news", Some(&secret[..]));
    for (comment, name, owner, secret) in [
        ("an open topic", name, None, None),
        ("an owned topic", name, Some(owner), None),
        ("a private topic", name, None, secret),
        ("an owned and private topic", name, Some(owner), secret),
        ("a name of one byte", "a", None, None),
        ("a name of 64 bytes", &"x".repeat(64), None, None),
    ] {
        let named = cat![
            [name.len() as u8],
            name.as_bytes(),
            owner.unwrap_or_default()
        ];
        let key = Tom1::sha256(&[b"ToM1-topic", &named, secret.unwrap_or_default()]);
        let id = Tom1::sha256(&[b"ToM1-topic-id", &key]);
        let ask =
            json!({ "name": name, "owner": owner.map(|it| hex(&it)), "secret": secret.map(hex) });
        sheet.valid(
            comment,
            "Derived",
            ask,
            json!({ "key": hex(&key), "id": hex(&id[..8]) }),
        )?;
    }
    for (comment, flag, name, owner) in [
        ("no name", "BadName", "", None),
        ("a name of 65 bytes", "BadName", &"x".repeat(65), None),
        ("an upper-case letter", "BadName", "News", None),
        (
            "an owner of small order",
            "BadKey",
            name,
            Some(hex(&WEAK_KEY)),
        ),
    ] {
        sheet.refused(
            comment,
            flag,
            json!({ "name": name, "owner": owner, "secret": null }),
        )?;
    }
    Ok(())
}

fn proofs(sheet: &mut Sheet) -> Result<()> {
    sheet.group("topicProof");
    let (key, one, other) = (sheet.bytes(32), pk_of(sheet.array()), pk_of(sheet.array()));
    for (comment, sender, recipient) in [("one way", one, other), ("the way back", other, one)] {
        let proof = Tom1::sha256(&[b"ToM1-topic-proof", &key, &sender, &recipient]);
        let ask = json!({ "key": hex(&key), "sender": hex(&sender), "recipient": hex(&recipient) });
        sheet.valid(
            comment,
            "Derived",
            ask,
            json!({ "proof": hex(&proof[..16]) }),
        )?;
    }
    Ok(())
}

/// A publication without its signature. The grant is drawn, since the codec does not check it.
fn unsigned(sheet: &mut Sheet, publisher: [u8; 32], grant_len: u16, body_len: usize) -> Layout {
    let parts = [
        drawn(sheet, "nonce", 8),
        number("expiry", 4, UNIX + 90),
        (grant_len.to_le_bytes().to_vec(), json!({})),
        drawn(sheet, "grant", grant_len.into()),
        drawn(sheet, "body", body_len),
    ];
    let first = (publisher.to_vec(), json!({ "publisher": hex(&publisher) }));
    parts.into_iter().fold(first, joined)
}

fn signatures(sheet: &mut Sheet) -> Result<()> {
    sheet.group("publication");
    sheet.at("topics.md#publications", &[]);
    let (key, seed) = (sheet.bytes(32), sheet.array());
    let request = |key: &[u8], bytes: &[u8]| json!({ "key": hex(key), "bytes": hex(bytes) });
    let mut last = Vec::new();
    for (comment, grant_len, body_len) in [
        ("no grant and no body", 0, 0),
        ("a body", 0, 30),
        ("a grant and a body", 145, 30),
    ] {
        let (rest, _) = unsigned(sheet, pk_of(seed), grant_len, body_len);
        let hash = Tom1::sha256(&[LABEL, &key, &rest]);
        last = cat![signature(seed, LABEL, &hash), rest];
        sheet.valid(
            comment,
            "Derived",
            request(&key, &last),
            json!({ "hash": hex(&hash) }),
        )?;
    }
    sheet.refused(
        "in another topic",
        "Forged",
        request(&flipped(&key, 31, 1), &last),
    )?;
    for (comment, bytes) in [
        ("a wrong signature", flipped(&last, 32, 1)),
        (
            "an S that is not canonical",
            patched(&last, 0, &with_order_added(&last[..64])),
        ),
        (
            "another publisher",
            patched(&last, 64, &pk_of(sheet.array())),
        ),
        ("an expiry changed after signing", flipped(&last, 104, 1)),
        ("a grant changed after signing", flipped(&last, 110, 1)),
        (
            "a body changed after signing",
            flipped(&last, last.len() - 1, 1),
        ),
    ] {
        sheet.refused(comment, "Forged", request(&key, &bytes))?;
    }
    Ok(())
}

fn framed(sheet: &mut Sheet, ftype: u32, rest: Layout) -> Layout {
    joined(
        joined(number("type", 1, ftype), drawn(sheet, "topic", 8)),
        rest,
    )
}

fn proven(sheet: &mut Sheet, ftype: u32) -> Layout {
    let proof = drawn(sheet, "proof", 16);
    framed(sheet, ftype, proof)
}

fn refer(sheet: &mut Sheet, peers: &[[u8; 32]]) -> Layout {
    let bytes = peers.concat();
    let fields = json!({ "peers": listed(&bytes, 32) });
    joined(proven(sheet, 3), (bytes, fields))
}

fn naming(sheet: &mut Sheet, ftype: u32, count: usize) -> Layout {
    let rest = ids(sheet, count);
    framed(sheet, ftype, rest)
}

fn bare(sheet: &mut Sheet, ftype: u32) -> Layout {
    framed(sheet, ftype, (Vec::new(), json!({})))
}

fn frames(sheet: &mut Sheet) -> Result<()> {
    let peers = [(); 5].map(|()| pk_of(sheet.array()));
    let exact = [
        ("JOIN", proven(sheet, 1)),
        ("WELCOME", proven(sheet, 2)),
        ("REFER to none", refer(sheet, &[])),
        ("REFER to four", refer(sheet, &peers[..4])),
        ("HAVE", naming(sheet, 5, 3)),
        ("GRAFT", naming(sheet, 6, 1)),
        ("PRUNE", bare(sheet, 7)),
    ];
    all_exact(sheet, exact)?;
    let edges = [
        ("HAVE of none", naming(sheet, 5, 0)),
        ("GRAFT of none", naming(sheet, 6, 0)),
        ("HAVE of 128", naming(sheet, 5, 128)),
        ("GRAFT of 128", naming(sheet, 6, 128)),
    ];
    all_good(sheet, "Edge", edges)?;
    let beyond = [
        ("REFER to five", refer(sheet, &peers)),
        ("HAVE of 129", naming(sheet, 5, 129)),
        ("GRAFT of 129", naming(sheet, 6, 129)),
    ];
    all_bad(sheet, "OutOfRange", beyond)?;
    let keys = [
        ("REFER to a key of small order", refer(sheet, &[WEAK_KEY])),
        (
            "a second peer that is no point",
            refer(sheet, &[peers[0], NO_POINT]),
        ),
    ];
    all_bad(sheet, "BadKey", keys)?;
    let types = [("type 0", bare(sheet, 0)), ("type 8", bare(sheet, 8))];
    all_bad(sheet, "UnknownType", types)?;
    bad(sheet, "no bytes", "Cut", &[])
}

fn publish(sheet: &mut Sheet, publisher: [u8; 32], grant_len: u16, body_len: usize) -> Layout {
    let signature = drawn(sheet, "signature", 64);
    let publication = joined(signature, unsigned(sheet, publisher, grant_len, body_len));
    framed(sheet, 4, nested("publication", publication))
}

fn publications(sheet: &mut Sheet) -> Result<()> {
    let pk = pk_of(sheet.array());
    let plain = [
        ("PUBLISH", publish(sheet, pk, 0, 30)),
        ("PUBLISH with a grant", publish(sheet, pk, 258, 30)),
    ];
    all_good(sheet, "WellFormed", plain)?;
    for (name, grant_len) in [("an empty publication", 0), ("only a grant of one byte", 1)] {
        let frame = publish(sheet, pk, grant_len, 0);
        cut(sheet, name, &frame.0)?;
        good(sheet, name, "Edge", frame)?;
    }
    let longest = publish(sheet, pk, 484, LONGEST_BODY);
    good(sheet, "the longest body, after a grant", "Edge", longest)?;
    let (bytes, _) = publish(sheet, pk, 0, LONGEST_BODY + 1);
    bad(sheet, "a body too long", "OutOfRange", &bytes)?;
    let keys = [
        ("a publisher of small order", publish(sheet, WEAK_KEY, 0, 1)),
        (
            "a publisher that is no point",
            publish(sheet, NO_POINT, 0, 1),
        ),
    ];
    all_bad(sheet, "BadKey", keys)
}
