//! Frames and envelopes, built from the book. None of this code is shared with the reference.

use anyhow::{Context, Result};
use data_encoding::HEXLOWER;
use serde_json::Value;

// Kinds of envelope.
pub(crate) const SEAL: u8 = 1;
pub(crate) const RESP: u8 = 2;
pub(crate) const DATA: u8 = 3;
pub(crate) const ACK: u8 = 4;
pub(crate) const NACK: u8 = 5;

// Types of frame.
pub(crate) const HELLO: u8 = 1;
pub(crate) const ENVELOPE: u8 = 2;
pub(crate) const TAKEN: u8 = 3;
pub(crate) const PASSED: u8 = 4;
pub(crate) const REACH_ASK: u8 = 5;
pub(crate) const REACH_ANSWER: u8 = 6;
pub(crate) const CANDIDATES: u8 = 7;
pub(crate) const PING: u8 = 8;
pub(crate) const NEIGHBOUR: u8 = 11;
pub(crate) const PEERS: u8 = 12;
pub(crate) const MEET: u8 = 13;
pub(crate) const FIND: u8 = 14;
pub(crate) const FOUND: u8 = 15;
pub(crate) const KEEP: u8 = 16;
pub(crate) const GOSSIP: u8 = 17;
pub(crate) const IHAVE: u8 = 18;
pub(crate) const GRAFT: u8 = 19;
pub(crate) const PRUNE: u8 = 20;
pub(crate) const CHECK: u8 = 21;
pub(crate) const STORE: u8 = 22;
pub(crate) const STORED: u8 = 23;
pub(crate) const LINKS: u8 = 24;
pub(crate) const ROUTE: u8 = 25;
pub(crate) const REPLY: u8 = 26;
pub(crate) const NEAR: u8 = 27;
pub(crate) const MEMBERS: u8 = 28;
pub(crate) const VITALS: u8 = 29;
pub(crate) const PRESENCE_ASK: u8 = 30;
pub(crate) const PRESENCE: u8 = 31;
pub(crate) const AUDIT: u8 = 32;
pub(crate) const AUDITED: u8 = 33;
pub(crate) const OFFER: u8 = 34;
pub(crate) const WANT: u8 = 35;
pub(crate) const CARRY: u8 = 36;

// Flags of a header.
pub(crate) const P: u8 = 0x02;
pub(crate) const TRACE: u8 = 0x04;

/// The NACK code for an unknown session or prekey.
pub(crate) const NO_KEY: u8 = 1;
pub(crate) const NACK_TOO_BIG: u8 = 2;
pub(crate) const NACK_FULL: u8 = 3;
pub(crate) const NACK_NO_ROUTE: u8 = 4;
/// The offset of the code in a NACK.
pub(crate) const NACK_CODE_AT: usize = 23;
/// The place of `dst` in a header.
pub(crate) const DST: std::ops::Range<usize> = 7..15;
/// The offset of the key id in a SEAL.
pub(crate) const KID_AT: usize = 15;
/// The longest frame that any link carries.
pub(crate) const MAX_FRAME: u32 = 65_538;

/// Concatenates arrays, slices and vectors of bytes.
macro_rules! cat {
    ($($part:expr),+ $(,)?) => { <[&[u8]]>::concat(&[$(&$part[..]),+]) };
}
pub(crate) use cat;

pub(crate) fn hex(bytes: &[u8]) -> String {
    HEXLOWER.encode(bytes)
}

pub(crate) fn unhex(value: &Value) -> Result<Vec<u8>> {
    let text = value
        .as_str()
        .with_context(|| format!("not hex: {value}"))?;
    Ok(HEXLOWER.decode(text.as_bytes())?)
}

/// A copy with some bits of one byte inverted.
pub(crate) fn flipped(bytes: &[u8], at: usize, bits: u8) -> Vec<u8> {
    patched(bytes, at, &[bytes[at] ^ bits])
}

/// A copy with the bytes from `at` on overwritten.
pub(crate) fn patched(bytes: &[u8], at: usize, new: &[u8]) -> Vec<u8> {
    cat![bytes[..at], new, bytes[at + new.len()..]]
}

/// A number as postcard writes it.
pub(crate) fn varint(number: u32) -> Vec<u8> {
    match number {
        ..0x80 => vec![number as u8],
        _ => cat![[number as u8 | 0x80], varint(number >> 7)],
    }
}

fn with_length(bytes: &[u8]) -> Vec<u8> {
    let len = u16::try_from(bytes.len()).unwrap_or(u16::MAX);
    cat![len.to_le_bytes(), bytes]
}

pub(crate) fn frame(ftype: u8, body: &[u8]) -> Vec<u8> {
    cat![[ftype], with_length(body)]
}

/// An envelope in its frame.
pub(crate) fn framed(envelope: &[u8]) -> Vec<u8> {
    frame(ENVELOPE, &with_length(envelope))
}

/// The type and body of each frame of a datagram. The last body may be truncated.
pub(crate) fn split_frames(mut rest: &[u8]) -> impl Iterator<Item = (u8, &[u8])> {
    std::iter::from_fn(move || {
        let (&[ftype, low, high], more) = rest.split_first_chunk()?;
        let len = usize::from(u16::from_le_bytes([low, high])).min(more.len());
        rest = &more[len..];
        Some((ftype, &more[..len]))
    })
}

/// The envelope in the body of an ENVELOPE frame, if it is of this kind.
pub(crate) fn unframed(body: &[u8], kind: u8) -> Option<Vec<u8>> {
    let (len, rest) = body.split_first_chunk()?;
    let envelope = rest.get(..usize::from(u16::from_le_bytes(*len)))?;
    (envelope.first()? & 15 == kind).then(|| envelope.to_vec())
}

pub(crate) fn hello(profile: u8, max_frame: u32, unix: Option<u32>, features: u32) -> Vec<u8> {
    let unix = unix.map_or(vec![0], |unix| cat![[1], varint(unix)]);
    let body = cat![[1, profile], varint(max_frame), unix, varint(features)];
    frame(HELLO, &body)
}

/// The HELLO of a full node of the open network.
pub(crate) fn open_hello() -> Vec<u8> {
    hello(3, MAX_FRAME, None, 1)
}

pub(crate) fn ping(nonce: u8) -> Vec<u8> {
    frame(PING, &[nonce, 0])
}

/// The header of an envelope's first attempt.
pub(crate) fn header(kind: u8, flags: u8, hop: u8, expiry: u32, dst: &[u8]) -> Vec<u8> {
    cat![[0x10 | kind, flags, hop], expiry.to_le_bytes(), dst]
}

/// The same envelope under another attempt number.
pub(crate) fn attempt(envelope: &[u8], number: u8) -> Vec<u8> {
    patched(envelope, 2, &[number << 4 | envelope[2] & 15])
}

/// The expiry in an envelope's header.
pub(crate) fn expiry(envelope: &[u8]) -> Result<u32> {
    let bytes = envelope.get(3..7).context("a short envelope")?;
    Ok(u32::from_le_bytes(bytes.try_into()?))
}

/// A RESP, ACK or NACK.
pub(crate) fn answer(kind: u8, expiry: u32, body: &[u8]) -> Vec<u8> {
    cat![header(kind, 0, 8, expiry, &[0; 8]), body]
}

/// An ACK with one proof.
pub(crate) fn ack(expiry: u32, reference: &[u8], secret: &[u8]) -> Vec<u8> {
    answer(ACK, expiry, &cat![[1], reference, secret])
}

pub(crate) fn nack(expiry: u32, reference: &[u8], code: u8) -> Vec<u8> {
    answer(NACK, expiry, &cat![reference, [code], [0; 4]])
}

pub(crate) fn bad_tag(envelope: &[u8]) -> Vec<u8> {
    flipped(envelope, envelope.len() - 1, 1)
}
