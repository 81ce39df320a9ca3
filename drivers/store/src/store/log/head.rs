//! The first bytes of the log. They lie in one sector. If a power cut tears even that, `repair` does without them.

use std::io;

use tom_core::crypto::{Suite, Tom1};
use tom_core::identity::PublicKey;

use super::super::disk;
use super::super::original::Mark;
use super::super::record::take;
use super::super::upgrade::FIRST_LOG;
use super::damaged;

/// Later formats keep this and the version after it.
pub(in crate::store) const MAGIC: &[u8; 9] = b"tom-store";
/// The layout that this program writes.
pub(in crate::store) const VERSION: u64 = 4;
const CHECKSUM: usize = 32;
pub(in crate::store) const LEN: usize = MAGIC.len() + 8 + 32 + 32 + 16 + 8 + CHECKSUM;

/// What a store says about itself, in the clear.
#[derive(Clone, Copy, Default)]
pub(in crate::store) struct Head {
    pub(in crate::store) version: u64,
    pub(in crate::store) owner: [u8; 32],
    /// The id of its key.
    pub(in crate::store) key: [u8; 32],
    pub(in crate::store) file: Mark,
    /// The log was once whole up to here, so nothing before this is a torn write.
    pub(in crate::store) whole: u64,
}

/// What the first bytes of a file show.
pub(in crate::store) enum Condition {
    Whole(Head),
    /// They are part of such a head.
    Damaged,
    /// They are a whole head of another identity, or of a later format.
    Foreign,
    /// They do not resemble a head.
    Unknown,
}

fn first_bytes(file: &disk::File) -> io::Result<Vec<u8>> {
    let mut bytes = vec![0; LEN];
    let len = file.read_at(0, &mut bytes)?;
    bytes.truncate(len);
    Ok(bytes)
}

impl Head {
    /// Of a later format, only the version is read.
    pub(in crate::store) fn read(file: &disk::File) -> io::Result<Self> {
        Self::parse(&first_bytes(file)?).ok_or_else(|| damaged("its first bytes"))
    }

    pub(in crate::store) fn examine(file: &disk::File, owner: &PublicKey) -> io::Result<Condition> {
        let bytes = first_bytes(file)?;
        // A damaged magic or version shows in that the checksum fits the right ones.
        let rest = bytes.get(MAGIC.len() + 8..).unwrap_or_default();
        let corrected = (FIRST_LOG..=VERSION)
            .find_map(|version| Self::parse(&[&MAGIC[..], &version.to_le_bytes(), rest].concat()));
        let has_magic = bytes.starts_with(MAGIC) || MAGIC.starts_with(&bytes);
        Ok(match (Self::parse(&bytes), corrected) {
            (_, Some(head)) if head.owner != *owner.as_bytes() => Condition::Foreign,
            (Some(head), Some(right)) if head.version == right.version => Condition::Whole(head),
            (_, Some(_)) => Condition::Damaged,
            (Some(_), None) => Condition::Foreign,
            (None, None) if has_magic => Condition::Damaged,
            (None, None) => Condition::Unknown,
        })
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        let rest = &mut bytes.strip_prefix(MAGIC)?;
        let version = u64::from_le_bytes(take(rest)?);
        if (VERSION + 1..=u8::MAX.into()).contains(&version) {
            return Some(Self {
                version,
                ..Self::default()
            });
        }
        let head = Self {
            version,
            owner: take(rest)?,
            key: take(rest)?,
            file: take(rest)?,
            whole: u64::from_le_bytes(take(rest)?),
        };
        (head.to_bytes() == bytes).then_some(head)
    }

    fn to_bytes(self) -> Vec<u8> {
        let (version, whole) = (self.version.to_le_bytes(), self.whole.to_le_bytes());
        let mut bytes = [
            &MAGIC[..],
            &version,
            &self.owner,
            &self.key,
            &self.file,
            &whole,
        ]
        .concat();
        bytes.extend(Tom1::sha256(&[&bytes]));
        bytes
    }

    /// It is durable with the next sync.
    pub(super) fn write(self, file: &disk::File) -> io::Result<()> {
        file.write_at(0, &self.to_bytes())
    }
}
