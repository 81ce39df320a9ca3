//! Spec: topics, "Names", "Publications", "Frames".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::group::{MAX_BODY, items};
use super::roster::ShortId;
use super::{Hash, Reader, hash, prefix, put_counted};

pub const LABEL: &[u8] = b"ToM1-publication";
pub const MAX_REFERRALS: usize = 4;

pub type Proof = [u8; 16];

#[must_use]
pub fn key(name: &str, owner: Option<&PublicKey>, secret: &[u8]) -> Hash {
    hash(&[
        b"ToM1-topic",
        &[name.len() as u8],
        name.as_bytes(),
        &owner.map_or([0; 32], |owner| *owner.as_bytes()),
        secret,
    ])
}

#[must_use]
pub fn id(key: &Hash) -> ShortId {
    prefix(&hash(&[b"ToM1-topic-id", key]))
}

#[must_use]
pub fn proof(key: &Hash, sender: &PublicKey, recipient: &PublicKey) -> Proof {
    prefix(&hash(&[
        b"ToM1-topic-proof",
        key,
        sender.as_bytes(),
        recipient.as_bytes(),
    ]))
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Publication<'a> {
    pub signature: [u8; 64],
    pub publisher: PublicKey,
    pub nonce: [u8; 8],
    pub expiry: u32,
    pub grant: &'a [u8],
    pub body: &'a [u8],
}

impl<'a> Publication<'a> {
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut r = Reader(bytes);
        let publication = Self {
            signature: r.array()?,
            publisher: r.key()?,
            nonce: r.array()?,
            expiry: r.u32()?,
            grant: r.counted()?,
            body: r.rest(),
        };
        (publication.body.len() <= MAX_BODY).then_some(publication)
    }

    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let mut out = [
            &self.signature[..],
            self.publisher.as_bytes(),
            &self.nonce,
            &self.expiry.to_le_bytes(),
        ]
        .concat();
        put_counted(&mut out, self.grant);
        out.extend(self.body);
        out
    }

    #[must_use]
    pub fn hash(&self, key: &Hash) -> Hash {
        hash(&[LABEL, key, &self.to_bytes()[64..]])
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    Join(Proof),
    Welcome(Proof),
    Refer(Proof, Vec<PublicKey>),
    Publish(Publication<'a>),
    Have(&'a [ShortId]),
    Graft(&'a [ShortId]),
    Prune,
}

impl<'a> Frame<'a> {
    /// Gives the topic's id too. Spec TOP-1.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<(ShortId, Self)> {
        let mut r = Reader(bytes);
        let (kind, topic) = (r.u8()?, r.array()?);
        let frame = match kind {
            1 => Self::Join(r.array()?),
            2 => Self::Welcome(r.array()?),
            3 => {
                let (proof, keys) = (
                    r.array()?,
                    items(&mut r).filter(|keys| keys.len() <= MAX_REFERRALS)?,
                );
                Self::Refer(
                    proof,
                    keys.iter()
                        .map(|key| PublicKey::from_bytes(*key).ok())
                        .collect::<Option<_>>()?,
                )
            }
            4 => Self::Publish(Publication::parse(r.rest())?),
            5 => Self::Have(items(&mut r)?),
            6 => Self::Graft(items(&mut r)?),
            7 => Self::Prune,
            _ => return None,
        };
        r.is_empty().then_some((topic, frame))
    }

    pub fn write(&self, topic: &ShortId, out: &mut Vec<u8>) {
        let mut put = |kind: u8, fields: &[u8]| out.extend([&[kind][..], topic, fields].concat());
        match self {
            Self::Join(proof) => put(1, proof),
            Self::Welcome(proof) => put(2, proof),
            Self::Refer(proof, keys) => put(
                3,
                &proof
                    .iter()
                    .chain(keys.iter().flat_map(PublicKey::as_bytes))
                    .copied()
                    .collect::<Vec<_>>(),
            ),
            Self::Publish(publication) => put(4, &publication.to_bytes()),
            Self::Have(ids) => put(5, ids.as_flattened()),
            Self::Graft(ids) => put(6, ids.as_flattened()),
            Self::Prune => put(7, &[]),
        }
    }
}
