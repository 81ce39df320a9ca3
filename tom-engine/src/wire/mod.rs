//! The layouts above messages. It is public only for the conformance port and the fuzzers, and may change.
//!
//! What a parser accepts is written as the same bytes again. `None` means that the bytes are to be ignored.

pub mod directory;
mod entry;
pub mod grant;
pub mod group;
pub mod manifest;
mod membership;
pub mod name;
pub mod notice;
pub mod retirement;
pub mod roster;
pub mod stream;
pub mod topic;
pub mod tree;
pub mod web;

use alloc::vec::Vec;

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::PublicKey;

pub type Hash = [u8; 32];

/// The bytes of an Ed25519 signature, and of a public key.
pub(crate) const SIGNATURE_LEN: usize = 64;
const KEY_LEN: usize = 32;

/// The spec's H: SHA-256 of the parts, one after the other.
pub(crate) fn hash(parts: &[&[u8]]) -> Hash {
    Tom1::sha256(parts)
}

/// The first `N` bytes of a hash.
pub(crate) fn prefix<const N: usize>(hash: &Hash) -> [u8; N] {
    core::array::from_fn(|at| hash[at])
}

/// Takes fields from the front. Integers are little-endian. `None` means that the bytes end early, or are no such field.
#[derive(Debug)]
pub(crate) struct Reader<'a>(pub(crate) &'a [u8]);

impl<'a> Reader<'a> {
    pub(crate) fn bytes(&mut self, len: usize) -> Option<&'a [u8]> {
        self.0.split_off(..len)
    }

    pub(crate) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.bytes(N)?.try_into().ok()
    }

    pub(crate) fn u8(&mut self) -> Option<u8> {
        self.array().map(u8::from_le_bytes)
    }

    fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_le_bytes)
    }

    pub(crate) fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_le_bytes)
    }

    pub(crate) fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_le_bytes)
    }

    /// A byte of flags of which only bit 0 is known.
    pub(crate) fn flag(&mut self) -> Option<bool> {
        match self.u8()? {
            0 => Some(false),
            1 => Some(true),
            _ => None,
        }
    }

    pub(crate) fn key(&mut self) -> Option<PublicKey> {
        PublicKey::from_bytes(self.array()?).ok()
    }

    /// Bytes after their length, which has two bytes.
    pub(crate) fn counted(&mut self) -> Option<&'a [u8]> {
        let len = self.u16()?;
        self.bytes(len.into())
    }

    /// Bytes after their length, which has one byte.
    pub(crate) fn short_counted(&mut self) -> Option<&'a [u8]> {
        let len = self.u8()?;
        self.bytes(len.into())
    }

    pub(crate) fn rest(&mut self) -> &'a [u8] {
        core::mem::take(&mut self.0)
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// The counterpart of [`Reader::counted`].
pub(crate) fn put_counted(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend((bytes.len() as u16).to_le_bytes());
    out.extend(bytes);
}

/// The counterpart of [`Reader::short_counted`].
fn put_short_counted(out: &mut Vec<u8>, bytes: &[u8]) {
    out.push(bytes.len() as u8);
    out.extend(bytes);
}

/// Appends fields, one after the other.
fn put_fields(out: &mut Vec<u8>, fields: &[&[u8]]) {
    for field in fields {
        out.extend_from_slice(field);
    }
}
