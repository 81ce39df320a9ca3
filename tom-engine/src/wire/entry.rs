//! A group's charter, and what its entries say. Spec: groups, "Charter", "Roster".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};

use super::manifest::is_hidden;
use super::roster::{EntryBytes, LABEL, SERVER};
use super::{Hash, Reader, hash};

/// The most bytes in a group's name.
pub(crate) const MAX_NAME_LEN: usize = 64;

/// The values of an entry's `kind`.
mod kind {
    pub(super) const ADD: u8 = 1;
    pub(super) const REMOVE: u8 = 2;
    pub(super) const OPEN: u8 = 3;
    pub(super) const CLOSE: u8 = 4;
    pub(super) const SEAL: u8 = 5;
}

/// What a group is founded with. It never changes, and its hash stands for the group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Charter {
    pub owner: PublicKey,
    pub nonce: [u8; 8],
    pub class: u8,
    pub name: String,
}

impl Charter {
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let owner = reader.key()?;
        let nonce = reader.array()?;
        let class = reader.u8()?;
        let name = str::from_utf8(reader.rest()).ok()?;
        let is_name = (1..=MAX_NAME_LEN).contains(&name.len()) && !name.contains(is_hidden);
        if class > SERVER || !is_name {
            return None;
        }
        Some(Self {
            owner,
            nonce,
            class,
            name: name.into(),
        })
    }

    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        [
            &self.owner.as_bytes()[..],
            &self.nonce,
            &[self.class],
            self.name.as_bytes(),
        ]
        .concat()
    }

    #[must_use]
    pub fn hash(&self) -> Hash {
        hash(&[b"ToM1-group", &self.to_bytes()])
    }
}

/// What an entry says. A CLOSE and a SEAL name the last entry that counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    Add {
        key: PublicKey,
        stay: u32,
        class: u8,
    },
    Remove {
        key: PublicKey,
        stay: u32,
    },
    Open(PublicKey),
    Close {
        last: Hash,
        time: u32,
    },
    Seal(Hash),
}

/// A change as it stands in an entry, where every kind has the same fields. Those that it does not use are 0.
struct Fields {
    kind: u8,
    subject: [u8; 32],
    number: u32,
    class: u8,
}

impl Fields {
    const fn new(kind: u8, subject: [u8; 32]) -> Self {
        Self {
            kind,
            subject,
            number: 0,
            class: 0,
        }
    }
}

impl Change {
    /// Spec GRP-1.
    pub(super) fn parse(reader: &mut Reader<'_>) -> Option<Self> {
        let kind = reader.u8()?;
        let subject = reader.array()?;
        let number = reader.u32()?;
        let class = reader.u8()?;
        let subject_as_key = || PublicKey::from_bytes(subject).ok();
        let change = match kind {
            kind::ADD if number > 0 && class <= SERVER => Self::Add {
                key: subject_as_key()?,
                stay: number,
                class,
            },
            kind::REMOVE if number > 0 && class == 0 => Self::Remove {
                key: subject_as_key()?,
                stay: number,
            },
            kind::OPEN if number == 0 && class == 0 => Self::Open(subject_as_key()?),
            kind::CLOSE if class == 0 => Self::Close {
                last: subject,
                time: number,
            },
            kind::SEAL if number == 0 && class == 0 => Self::Seal(subject),
            _ => return None,
        };
        Some(change)
    }

    fn to_fields(self) -> Fields {
        match self {
            Self::Add { key, stay, class } => Fields {
                number: stay,
                class,
                ..Fields::new(kind::ADD, *key.as_bytes())
            },
            Self::Remove { key, stay } => Fields {
                number: stay,
                ..Fields::new(kind::REMOVE, *key.as_bytes())
            },
            Self::Open(key) => Fields::new(kind::OPEN, *key.as_bytes()),
            Self::Close { last, time } => Fields {
                number: time,
                ..Fields::new(kind::CLOSE, last)
            },
            Self::Seal(last) => Fields::new(kind::SEAL, last),
        }
    }

    /// The entry that says this after `parent`.
    #[must_use]
    pub fn sign(self, keys: &impl Keys, parent: &Hash) -> EntryBytes {
        let fields = self.to_fields();
        let mut entry = [
            &parent[..],
            &[fields.kind],
            &fields.subject,
            &fields.number.to_le_bytes(),
            &[fields.class],
        ]
        .concat();
        let entry_hash = hash(&[LABEL, &entry]);
        let signature = keys.sign(&[LABEL, &entry_hash].concat());
        entry.extend(signature.0);
        core::array::from_fn(|at| entry[at])
    }
}
