//! The layouts above messages. It is public only for the conformance port and the fuzzers, and may change.
//!
//! What a parser accepts is written as the same bytes again. `None` means that the bytes are to be ignored.

pub mod directory;
mod entry;
pub mod grant;
pub mod group;
pub mod manifest;
pub mod name;
pub mod notice;
pub mod roster;
pub mod stream;
pub mod topic;
pub mod tree;
pub mod web;

use sha2::{Digest, Sha256};
use tom_core::identity::PublicKey;

pub type Hash = [u8; 32];

pub(crate) fn hash(parts: &[&[u8]]) -> Hash {
    parts
        .iter()
        .fold(Sha256::new(), Digest::chain_update)
        .finalize()
        .into()
}

pub(crate) fn prefix<const N: usize>(hash: &Hash) -> [u8; N] {
    core::array::from_fn(|at| hash[at])
}

/// Takes fields from the front.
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

    pub(crate) fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_le_bytes)
    }

    pub(crate) fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_le_bytes)
    }

    /// A byte of flags of which only bit 0 is known.
    pub(crate) fn flag(&mut self) -> Option<bool> {
        self.u8().filter(|flags| *flags < 2).map(|flags| flags == 1)
    }

    pub(crate) fn key(&mut self) -> Option<PublicKey> {
        PublicKey::from_bytes(self.array()?).ok()
    }

    /// Bytes after their length, which has two bytes.
    pub(crate) fn counted(&mut self) -> Option<&'a [u8]> {
        let len = u16::from_le_bytes(self.array()?);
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
pub(crate) fn put_counted(out: &mut alloc::vec::Vec<u8>, bytes: &[u8]) {
    out.extend((bytes.len() as u16).to_le_bytes());
    out.extend(bytes);
}
