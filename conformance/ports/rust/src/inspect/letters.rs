//! An offer, its reply, and their pair key. The core keeps its letters private, so these are built from the layout.
//! Spec: letters.

use serde_json::{Value, json};
use tom_core::crypto::kem::{self, CIPHERTEXT_LEN, KEY_LEN};
use tom_core::crypto::{Key, Suite, Tom1};

use super::hybrid::{Id, KEEPS, id_of};
use super::keys::public;
use crate::Not;
use crate::ask::{Ask, hex};

const OFFER: &[u8] = b"kem]";
const REPLY: &[u8] = b"kem[";
const NO_KEY: u8 = 0x01;
const READS_MARK: u8 = 0x04;

struct Letter<const LEN: usize> {
    id: Id,
    flags: u8,
    prekey: u32,
    enclosure: [u8; LEN],
}

impl<const LEN: usize> Letter<LEN> {
    fn parse(label: &[u8], body: &[u8]) -> Option<Self> {
        let (id, rest) = body.strip_prefix(label)?.split_first_chunk()?;
        let (flags, rest) = rest.split_first()?;
        let (prekey, rest) = rest.split_first_chunk()?;
        Some(Self {
            id: *id,
            flags: *flags,
            prekey: u32::from_le_bytes(*prekey),
            enclosure: rest.try_into().ok()?,
        })
    }

    fn to_hex(&self, label: &[u8]) -> String {
        let prekey = self.prekey.to_le_bytes();
        hex(&[label, &self.id, &[self.flags], &prekey, &self.enclosure].concat())
    }
}

fn pair_key(
    ask: Ask<'_>,
    shared: &Key,
    key: &[u8; KEY_LEN],
    ciphertext: &[u8; CIPHERTEXT_LEN],
) -> Result<String, Not> {
    let ends = [&public(ask, "replier")?, &public(ask, "offerer")?];
    let pair_key = kem::pair_key::<Tom1>(shared, ends, &Tom1::sha256(&[key]), ciphertext);
    Ok(hex(pair_key.as_bytes()))
}

pub(super) fn offer(ask: Ask<'_>) -> Result<Value, Not> {
    let key = kem::encapsulation_key(&ask.array("random")?);
    let no_key = if ask.truth("noKey")? { NO_KEY } else { 0 };
    let offer = Letter {
        id: id_of(&key),
        flags: KEEPS | READS_MARK | no_key,
        prekey: ask.number("prekey")?,
        enclosure: key,
    };
    Ok(json!({ "bytes": offer.to_hex(OFFER) }))
}

pub(super) fn reply(ask: Ask<'_>) -> Result<Value, Not> {
    let offer = Letter::<KEY_LEN>::parse(OFFER, &ask.bytes("bytes")?).ok_or(Not::Refused)?;
    if id_of(&offer.enclosure) != offer.id || offer.flags & KEEPS == 0 {
        return Err(Not::Refused);
    }
    let random = ask.array("random")?;
    let (ciphertext, shared) = kem::encapsulate(&offer.enclosure, &random).ok_or(Not::Refused)?;
    let reply = Letter {
        id: offer.id,
        flags: KEEPS | READS_MARK,
        prekey: ask.number("prekey")?,
        enclosure: ciphertext,
    };
    Ok(json!({
        "bytes": reply.to_hex(REPLY),
        "pairKey": pair_key(ask, &shared, &offer.enclosure, &ciphertext)?,
        "noKey": offer.flags & NO_KEY != 0,
        "prekey": offer.prekey,
    }))
}

pub(super) fn key(ask: Ask<'_>) -> Result<Value, Not> {
    let reply = Letter::parse(REPLY, &ask.bytes("bytes")?).ok_or(Not::Refused)?;
    let random = ask.array("random")?;
    let key = kem::encapsulation_key(&random);
    if id_of(&key) != reply.id {
        return Err(Not::Refused);
    }
    let shared = kem::decapsulate(&random, &reply.enclosure);
    Ok(json!({
        "pairKey": pair_key(ask, &shared, &key, &reply.enclosure)?,
        "prekey": reply.prekey,
    }))
}
