//! A group's charter, and what its entries say. Spec: groups, "Charter", "Roster".

use alloc::string::String;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};

use super::manifest::is_hidden;
use super::roster::{EntryBytes, LABEL, SERVER};
use super::{Hash, Reader, hash};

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
        let mut r = Reader(bytes);
        let (owner, nonce, class) = (
            r.key()?,
            r.array()?,
            r.u8().filter(|class| *class <= SERVER)?,
        );
        let name = str::from_utf8(r.rest())
            .ok()
            .filter(|name| (1..=64).contains(&name.len()) && !name.contains(is_hidden))?;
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

impl Change {
    pub(super) fn parse(r: &mut Reader<'_>) -> Option<Self> {
        let (kind, subject, number, class) = (r.u8()?, r.array()?, r.u32()?, r.u8()?);
        let key = || PublicKey::from_bytes(subject).ok();
        Some(match (kind, number, class) {
            (1, stay @ 1.., ..=SERVER) => Self::Add {
                key: key()?,
                stay,
                class,
            },
            (2, stay @ 1.., 0) => Self::Remove { key: key()?, stay },
            (3, 0, 0) => Self::Open(key()?),
            (4, time, 0) => Self::Close {
                last: subject,
                time,
            },
            (5, 0, 0) => Self::Seal(subject),
            _ => return None,
        })
    }

    /// The entry that says this after `parent`.
    #[must_use]
    pub fn sign(self, keys: &impl Keys, parent: &Hash) -> EntryBytes {
        let (kind, subject, number, class) = match self {
            Self::Add { key, stay, class } => (1, *key.as_bytes(), stay, class),
            Self::Remove { key, stay } => (2, *key.as_bytes(), stay, 0),
            Self::Open(key) => (3, *key.as_bytes(), 0, 0),
            Self::Close { last, time } => (4, last, time, 0),
            Self::Seal(last) => (5, last, 0, 0),
        };
        let signed = [
            &parent[..],
            &[kind],
            &subject,
            &number.to_le_bytes(),
            &[class],
        ]
        .concat();
        let all = [
            &signed[..],
            &keys.sign(&[LABEL, &hash(&[LABEL, &signed])].concat()).0,
        ]
        .concat();
        core::array::from_fn(|at| all[at])
    }
}
