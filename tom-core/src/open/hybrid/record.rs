//! Pairs on durable storage. Spec: driver, "Records".

use super::pair::PairKey;
use super::{Pair, pair_id};
use crate::api::{RecordKey, RecordKind};
use crate::crypto::Key;
use crate::identity::PublicKey;
use crate::record::{RecordReader, RecordWriter};
use crate::time::Instant;
use crate::wire::TooShort;

/// The bits of a pair.
const CHOSEN: u8 = 1;
const PINNED: u8 = 2;
/// The bits of a key.
const PROMISED: u8 = 1;
const CONFIRMED: u8 = 2;

const fn bit(is_set: bool, value: u8) -> u8 {
    if is_set { value } else { 0 }
}

pub(super) fn key_of(peer: &PublicKey) -> RecordKey {
    RecordKey {
        kind: RecordKind::Pair,
        id: pair_id(peer),
    }
}

pub(super) fn write(pair: &Pair, out: &mut [u8]) -> Result<usize, TooShort> {
    let mut w = RecordWriter::new(out)?;
    let bits = bit(pair.is_chosen, CHOSEN) | bit(pair.is_pinned, PINNED);
    w.put(pair.peer.as_bytes())?.put(&[bits])?;
    for key in &pair.keys {
        let bits = bit(key.is_promised, PROMISED) | bit(key.is_confirmed, CONFIRMED);
        w.put(&[bits])?
            .put(&key.created.to_le_bytes())?
            .put(key.secret.as_bytes())?;
    }
    Ok(w.finish())
}

/// `None`: the record is malformed.
pub(super) fn read(bytes: &[u8], version: u32) -> Option<Pair> {
    let mut r = RecordReader::new(bytes)?;
    let mut pair = Pair::new(PublicKey::from_bytes(r.array()?).ok()?);
    let bits = r.u8()?;
    pair.is_chosen = bits & CHOSEN != 0;
    pair.is_pinned = bits & PINNED != 0;
    pair.is_kept = true;
    pair.version = version;
    while let Some(bits) = r.u8() {
        let key = PairKey {
            created: r.u32()?,
            secret: Key::new(r.array()?),
            serial: pair.take_serial(),
            is_promised: bits & PROMISED != 0,
            is_confirmed: bits & CONFIRMED != 0,
            fresh_until: Instant::ZERO,
        };
        pair.keys.push(key).ok()?;
    }
    Some(pair)
}
