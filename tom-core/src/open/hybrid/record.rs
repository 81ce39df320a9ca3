//! Pairs on durable storage. Spec: driver, "Records".

use alloc::boxed::Box;

use zeroize::Zeroizing;

use super::letter::MailedOffer;
use super::pad::Terms;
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
const HAS_OFFER: u8 = 4;
const ANSWERED: u8 = 8;
/// The bits of a key.
const PROMISED: u8 = 1;
const CONFIRMED: u8 = 2;
const READS_MARK: u8 = 4;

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
    w.put(pair.peer.as_bytes())?;
    if let Some(offer) = &pair.offer {
        w.put(&[bits | HAS_OFFER | bit(offer.is_answered, ANSWERED)])?
            .put(&offer.mailed.to_le_bytes())?
            .put(offer.seed.as_slice())?;
    } else {
        w.put(&[bits])?;
    }
    for key in &pair.keys {
        let bits = bit(key.terms.keeps, PROMISED)
            | bit(key.terms.reads_mark, READS_MARK)
            | bit(key.is_confirmed, CONFIRMED);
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
    if bits & HAS_OFFER != 0 {
        pair.offer = Some(Box::new(MailedOffer {
            mailed: r.u32()?,
            seed: Zeroizing::new(r.array()?),
            is_answered: bits & ANSWERED != 0,
        }));
    }
    while let Some(bits) = r.u8() {
        let key = PairKey {
            created: r.u32()?,
            secret: Key::new(r.array()?),
            serial: pair.take_serial(),
            terms: Terms {
                keeps: bits & PROMISED != 0,
                reads_mark: bits & READS_MARK != 0,
            },
            is_confirmed: bits & CONFIRMED != 0,
            fresh_until: Instant::ZERO,
            on_trial_until: Instant::ZERO,
        };
        pair.keys.push(key).ok()?;
    }
    Some(pair)
}
