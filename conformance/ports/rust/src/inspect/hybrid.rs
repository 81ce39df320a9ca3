//! The PADs of the exchange, and the pair key. The core keeps its PADs private, so these are built from the layout.
//! Spec: hybrid, "The exchange".

use serde_json::{Value, json};
use tom_core::crypto::kem::{self, CIPHERTEXT_LEN, KEY_LEN};
use tom_core::crypto::{Key, Suite, Tom1};

use super::keys::public;
use crate::Not;
use crate::ask::{Ask, hex, unclear};

const QUESTIONS: [&[u8]; 2] = [b"kem?", b"kem!"];
const SECOND: u8 = 0x01;
pub(super) const KEEPS: u8 = 0x02;

pub(super) type Id = [u8; 8];
/// So much of a ciphertext's id is that of its key.
const OF_KEY: usize = 4;

/// What is sent in two halves.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Kind {
    name: &'static str,
    label: [u8; 4],
    half_len: usize,
}

const KEY: Kind = Kind {
    name: "key",
    label: *b"kem>",
    half_len: KEY_LEN / 2,
};

const CIPHERTEXT: Kind = Kind {
    name: "ciphertext",
    label: *b"kem<",
    half_len: CIPHERTEXT_LEN / 2,
};

struct Half<'a> {
    kind: Kind,
    id: Id,
    is_second: bool,
    keeps: bool,
    bytes: &'a [u8],
}

impl<'a> Half<'a> {
    fn parse(body: &'a [u8]) -> Option<Self> {
        let (label, rest) = body.split_first_chunk()?;
        let (id, rest) = rest.split_first_chunk()?;
        let (flags, bytes) = rest.split_first()?;
        let fits = |kind: &Kind| kind.label == *label && kind.half_len == bytes.len();
        Some(Self {
            kind: [KEY, CIPHERTEXT].into_iter().find(fits)?,
            id: *id,
            is_second: flags & SECOND != 0,
            keeps: flags & KEEPS != 0,
            bytes,
        })
    }
}

/// A key or a ciphertext that has arrived.
struct Whole<const LEN: usize> {
    id: Id,
    is_promised: bool,
    bytes: [u8; LEN],
}

/// Joins the request's `pads`. Spec HYB-6, HYB-7.
fn joined<const LEN: usize>(ask: Ask<'_>, kind: Kind) -> Result<Whole<LEN>, Not> {
    let bodies = ask.byte_strings("pads")?;
    let [earlier, later] = bodies.as_slice() else {
        return Err(unclear("pads", "are not two"));
    };
    let half = |body| Half::parse(body).filter(|half| half.kind == kind);
    let earlier = half(earlier).ok_or(Not::Refused)?;
    let later = half(later).ok_or(Not::Refused)?;
    if earlier.id != later.id || earlier.is_second == later.is_second {
        return Err(Not::Refused);
    }
    let bytes = if later.is_second {
        [earlier.bytes, later.bytes].concat()
    } else {
        [later.bytes, earlier.bytes].concat()
    };
    Ok(Whole {
        id: later.id,
        is_promised: later.keeps,
        bytes: bytes.try_into().map_err(|_| Not::Refused)?,
    })
}

fn pads(kind: Kind, id: Id, keeps: bool, whole: &[u8]) -> [String; 2] {
    let flags = if keeps { KEEPS } else { 0 };
    let body = |flags: u8, half: &[u8]| hex(&[&kind.label[..], &id, &[flags], half].concat());
    let (first, second) = whole.split_at(kind.half_len);
    [body(flags, first), body(flags | SECOND, second)]
}

pub(super) fn id_of(whole: &[u8]) -> Id {
    let hash = Tom1::sha256(&[whole]);
    hash.first_chunk().copied().unwrap_or_default()
}

fn pair_key(
    ask: Ask<'_>,
    shared: &Key,
    key: &[u8; KEY_LEN],
    ciphertext: &[u8; CIPHERTEXT_LEN],
) -> Result<String, Not> {
    let asker = public(ask, "asker")?;
    let answerer = public(ask, "answerer")?;
    let key_hash = Tom1::sha256(&[key]);
    let pair_key = kem::pair_key::<Tom1>(shared, [&asker, &answerer], &key_hash, ciphertext);
    Ok(hex(pair_key.as_bytes()))
}

pub(super) fn pad(ask: Ask<'_>) -> Result<Value, Not> {
    let body = ask.bytes("bytes")?;
    Ok(match Half::parse(&body) {
        Some(half) => json!({
            "kind": half.kind.name,
            "id": hex(&half.id),
            "second": half.is_second,
            "keeps": half.keeps,
            "half": hex(half.bytes),
        }),
        None if QUESTIONS.contains(&&body[..]) => json!({ "kind": "question" }),
        None => json!({ "kind": "ordinary" }),
    })
}

pub(super) fn key(ask: Ask<'_>) -> Result<Value, Not> {
    let key = kem::encapsulation_key(&ask.array("random")?);
    Ok(json!({ "pads": pads(KEY, id_of(&key), ask.truth("keeps")?, &key) }))
}

pub(super) fn encapsulate(ask: Ask<'_>) -> Result<Value, Not> {
    let key = joined(ask, KEY)?;
    if id_of(&key.bytes) != key.id {
        return Err(Not::Refused);
    }
    let random = ask.array("random")?;
    let (ciphertext, shared) = kem::encapsulate(&key.bytes, &random).ok_or(Not::Refused)?;
    let mut id = key.id;
    id[OF_KEY..].copy_from_slice(&id_of(&ciphertext)[..OF_KEY]);
    Ok(json!({
        "pads": pads(CIPHERTEXT, id, ask.truth("keeps")?, &ciphertext),
        "pairKey": pair_key(ask, &shared, &key.bytes, &ciphertext)?,
        "promised": key.is_promised,
    }))
}

pub(super) fn decapsulate(ask: Ask<'_>) -> Result<Value, Not> {
    let ciphertext = joined(ask, CIPHERTEXT)?;
    let random = ask.array("random")?;
    let key = kem::encapsulation_key(&random);
    if id_of(&key)[..OF_KEY] != ciphertext.id[..OF_KEY] {
        return Err(Not::Refused);
    }
    let shared = kem::decapsulate(&random, &ciphertext.bytes);
    Ok(json!({
        "pairKey": pair_key(ask, &shared, &key, &ciphertext.bytes)?,
        "promised": ciphertext.is_promised,
    }))
}
