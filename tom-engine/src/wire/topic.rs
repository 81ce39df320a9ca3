//! A topic's key and id, its publications, and the frames between its subscribers. Spec: topics, "Names", "Publications", "Frames".

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::group::{MAX_BODY, read_items};
use super::roster::ShortId;
use super::{Hash, KEY_LEN, Reader, SIGNATURE_LEN, hash, prefix, put_counted, put_fields};

pub const LABEL: &[u8] = b"ToM1-publication";
/// The most subscribers that a REFER names.
pub const MAX_REFERRALS: usize = 4;

/// The first byte of a frame.
mod frame_type {
    pub(super) const JOIN: u8 = 1;
    pub(super) const WELCOME: u8 = 2;
    pub(super) const REFER: u8 = 3;
    pub(super) const PUBLISH: u8 = 4;
    pub(super) const HAVE: u8 = 5;
    pub(super) const GRAFT: u8 = 6;
    pub(super) const PRUNE: u8 = 7;
}

/// Shows one subscriber that another knows the topic's key.
pub type Proof = [u8; 16];

/// Names one subscription of a publisher.
pub type Run = [u8; 3];

/// The position of a publication among those of its publisher. Spec TOP-14.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Number {
    pub run: Run,
    pub count: u32,
}

impl Number {
    /// The start of a nonce that is a number.
    const MARK: [u8; 2] = *b"#n";

    #[must_use]
    pub const fn to_nonce(self) -> [u8; 8] {
        let ([a, b], [c, d, e], [f, g, h, _]) = (Self::MARK, self.run, self.count.to_le_bytes());
        [a, b, c, d, e, f, g, h]
    }

    /// Reads the nonce of a publication that [is numbered](Publication::is_numbered).
    #[must_use]
    pub const fn from_nonce([_, _, c, d, e, f, g, h]: [u8; 8]) -> Self {
        Self {
            run: [c, d, e],
            count: u32::from_le_bytes([f, g, h, 0]),
        }
    }
}

#[must_use]
pub fn key(name: &str, owner: Option<&PublicKey>, secret: &[u8]) -> Hash {
    let owner = owner.map_or(&[0; KEY_LEN], PublicKey::as_bytes);
    hash(&[
        b"ToM1-topic",
        &[name.len() as u8],
        name.as_bytes(),
        owner,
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
        let mut reader = Reader(bytes);
        let publication = Self {
            signature: reader.array()?,
            publisher: reader.key()?,
            nonce: reader.array()?,
            expiry: reader.u32()?,
            grant: reader.counted()?,
            body: reader.rest(),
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

    /// Spec TOP-6.
    #[must_use]
    pub fn is_numbered(&self) -> bool {
        self.nonce.starts_with(&Number::MARK)
    }

    /// It covers the topic's key, and all fields but the signature.
    #[must_use]
    pub fn hash(&self, key: &Hash) -> Hash {
        hash(&[LABEL, key, &self.to_bytes()[SIGNATURE_LEN..]])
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

/// Reads all the rest, as the keys in a REFER.
fn read_referrals(reader: &mut Reader<'_>) -> Option<Vec<PublicKey>> {
    let mut keys = Vec::new();
    while !reader.is_empty() {
        if keys.len() == MAX_REFERRALS {
            return None;
        }
        keys.push(reader.key()?);
    }
    Some(keys)
}

impl<'a> Frame<'a> {
    /// Gives the topic's id too. Spec TOP-1.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<(ShortId, Self)> {
        let reader = &mut Reader(bytes);
        let frame_type = reader.u8()?;
        let topic = reader.array()?;
        let frame = match frame_type {
            frame_type::JOIN => Self::Join(reader.array()?),
            frame_type::WELCOME => Self::Welcome(reader.array()?),
            frame_type::REFER => Self::Refer(reader.array()?, read_referrals(reader)?),
            frame_type::PUBLISH => Self::Publish(Publication::parse(reader.rest())?),
            frame_type::HAVE => Self::Have(read_items(reader)?),
            frame_type::GRAFT => Self::Graft(read_items(reader)?),
            frame_type::PRUNE => Self::Prune,
            _ => return None,
        };
        reader.is_empty().then_some((topic, frame))
    }

    /// Appends its bytes.
    pub fn write(&self, topic: &ShortId, out: &mut Vec<u8>) {
        let mut put =
            |frame_type: u8, fields: &[u8]| put_fields(out, &[&[frame_type], topic, fields]);
        match self {
            Self::Join(proof) => put(frame_type::JOIN, proof),
            Self::Welcome(proof) => put(frame_type::WELCOME, proof),
            Self::Refer(proof, keys) => {
                put(frame_type::REFER, proof);
                for key in keys {
                    out.extend(key.as_bytes());
                }
            }
            Self::Publish(publication) => put(frame_type::PUBLISH, &publication.to_bytes()),
            Self::Have(ids) => put(frame_type::HAVE, ids.as_flattened()),
            Self::Graft(ids) => put(frame_type::GRAFT, ids.as_flattened()),
            Self::Prune => put(frame_type::PRUNE, &[]),
        }
    }
}
