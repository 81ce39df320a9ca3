//! The envelope, which is the unit that travels from sender to recipient. Spec: envelope.
//!
//! [`Envelope::parse`] checks every field once and returns a view, without copying. Encryption
//! works in place. Each `emit_*_head` function writes a header and returns the offset of the
//! ciphertext. For a received envelope, [`seal_noise_at`], [`RESP_NOISE_AT`] and [`data_sealed_at`]
//! give that offset.

mod emit;
mod head;
mod parse;
#[cfg(test)]
mod tests;

pub use emit::{
    AckWriter, emit_data_head, emit_nack, emit_resp_head, emit_seal_head, set_commit, set_path,
};
pub use head::Head;

use super::flags::{Flags, Kind};
use super::ids::{Commit, MessageId, Reference, Secret, Sid};

/// The header's length in bytes; the body begins here.
pub const HEAD_LEN: usize = 15;
/// The offset of the path byte, the only byte that a relay changes.
pub const PATH_AT: usize = 2;
/// The most hops an envelope may have left.
pub const MAX_HOPS: u8 = 8;
/// The highest attempt number.
pub(crate) const MAX_ATTEMPT: u8 = 15;
/// The longest envelope the format allows, in bytes. Spec ENV-6.
pub const MAX_ENVELOPE: usize = 65_535;
/// The envelope length that every relay carries, in bytes.
pub(crate) const MIN_CARRIED: usize = 1_200;
/// The most proofs one ACK carries.
pub(crate) const MAX_PROOFS: usize = 49;
/// The length of every RESP, in bytes.
pub const RESP_LEN: usize = 80;
/// The length of every NACK, in bytes.
#[cfg(test)]
pub(crate) const NACK_LEN: usize = 28;
/// The bytes that the first handshake message adds to its payload: an ephemeral key, a sealed static key and a tag.
pub(crate) const NOISE1_OVERHEAD: usize = 96;
/// The length of the second handshake message with its fixed 5-byte payload.
pub(crate) const NOISE2_LEN: usize = 53;
/// The length of an authentication tag.
pub const TAG_LEN: usize = 16;
/// Where the handshake message begins in a RESP.
pub const RESP_NOISE_AT: usize = 27;

/// The offset of `kid`, the number of the key that a SEAL is sealed to.
pub(crate) const KID_AT: usize = 15;
const SEAL_COMMIT_AT: usize = 16;
const DATA_COMMIT_AT: usize = 21;
const PROOF_LEN: usize = Reference::LEN + Secret::LEN;

/// Where the handshake message begins in a SEAL with these flags: 16 or 24.
#[must_use]
pub const fn seal_noise_at(flags: Flags) -> usize {
    if flags.has_commit() {
        SEAL_COMMIT_AT + Commit::LEN
    } else {
        SEAL_COMMIT_AT
    }
}

/// Where the ciphertext begins in a DATA envelope with these flags: 21 or 29.
#[must_use]
pub const fn data_sealed_at(flags: Flags) -> usize {
    if flags.has_commit() {
        DATA_COMMIT_AT + Commit::LEN
    } else {
        DATA_COMMIT_AT
    }
}

/// The id of an envelope: a hash of all its bytes except the path byte. Returns `None` if the
/// header is incomplete. Spec ENV-3, ENV-19, CON-6.
#[must_use]
pub fn message_id(envelope: &[u8]) -> Option<MessageId> {
    if envelope.len() < HEAD_LEN {
        return None;
    }
    let (before, from_path) = envelope.split_at_checked(PATH_AT)?;
    let (_, after) = from_path.split_first()?;
    let digest = crate::crypto::sha256(&[b"tom-id", before, after]);
    digest.first_chunk().copied().map(MessageId)
}

/// A checked view of one envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Envelope<'a> {
    /// The header.
    pub head: Head,
    /// The body.
    pub body: Body<'a>,
}

/// An envelope's body, by kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Body<'a> {
    /// A 0-RTT message, which is sealed to a public key and needs no session.
    Seal {
        /// Which of the recipient's keys the message is sealed to; 0 is the identity key.
        kid: u8,
        /// The commitment to the ACK secret, if the commit flag is set.
        commit: Option<Commit>,
        /// The first handshake message with its payload, at least 98 bytes.
        noise: &'a [u8],
    },
    /// The answer to a SEAL that offered a session.
    Resp {
        /// The SEAL being answered.
        reference: Reference,
        /// The session id the SEAL offered.
        sid: Sid,
        /// The second handshake message.
        noise: &'a [u8; NOISE2_LEN],
    },
    /// A message in a session.
    Data {
        /// The recipient's id for the session.
        sid: Sid,
        /// The low half of the message counter.
        n16: u16,
        /// The commitment to the ACK secret, if the commit flag is set.
        commit: Option<Commit>,
        /// The ciphertext with its tag, at least 17 bytes.
        sealed: &'a [u8],
    },
    /// Proofs of delivery.
    Ack(Acks<'a>),
    /// A hint that an envelope got no further.
    Nack {
        /// The envelope that got no further.
        reference: Reference,
        /// The reason.
        code: NackCode,
        /// For [`NackCode::TooBig`], the longest envelope that fits, in bytes. Otherwise it is sent
        /// as zero and ignored.
        arg: u32,
    },
}

impl Body<'_> {
    /// The kind of envelope this is the body of.
    #[must_use]
    pub const fn kind(&self) -> Kind {
        match self {
            Self::Seal { .. } => Kind::Seal,
            Self::Resp { .. } => Kind::Resp,
            Self::Data { .. } => Kind::Data,
            Self::Ack(_) => Kind::Ack,
            Self::Nack { .. } => Kind::Nack,
        }
    }

    /// The commitment to the ACK secret, if there is one. Only SEAL and DATA can have it.
    #[must_use]
    pub const fn commit(&self) -> Option<Commit> {
        match self {
            Self::Seal { commit, .. } | Self::Data { commit, .. } => *commit,
            Self::Resp { .. } | Self::Ack(_) | Self::Nack { .. } => None,
        }
    }
}

coded! {
    /// Why an envelope got no further.
    pub enum NackCode {
        /// The recipient has no key for the envelope: the session or prekey is unknown.
        NoKey = 1,
        /// The envelope is longer than the next link can carry.
        TooBig = 2,
        /// A node had no room for the envelope.
        Full = 3,
        /// No route to the destination is known.
        NoRoute = 4,
    }
}

/// The `arg` of a NO_KEY whose sender may have the key again later. Spec LET-8.
pub(crate) const NO_KEY_FOR_NOW: u32 = 1;

/// One entry of an ACK.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Proof {
    /// The envelope that was delivered.
    pub reference: Reference,
    /// The secret that matches the envelope's commit.
    pub secret: Secret,
}

impl Reference {
    /// The reference in the mark of its recall, and the reverse. Spec CUS-23.
    pub(crate) const fn inverted(self) -> Self {
        Self((!u64::from_ne_bytes(self.0)).to_ne_bytes())
    }
}

impl Proof {
    /// What stands before this entry in an ACK to say that its message was recalled. Spec CUS-23.
    pub(crate) const fn mark(self) -> Self {
        Self {
            reference: self.reference.inverted(),
            secret: self.secret,
        }
    }
}

/// An iterator over the 1..=49 proofs of an ACK, in wire order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acks<'a> {
    entries: &'a [[u8; PROOF_LEN]],
}

impl Acks<'_> {
    /// The entry behind the mark, if this ACK is that of a recall. Spec CUS-23.
    pub(crate) fn recalled(mut self) -> Option<Proof> {
        if self.len() != 2 {
            return None;
        }
        let mark = self.next()?;
        let proof = self.next()?;
        (mark.reference == proof.mark().reference).then_some(proof)
    }
}

impl Iterator for Acks<'_> {
    type Item = Proof;

    fn next(&mut self) -> Option<Proof> {
        let (entry, rest) = self.entries.split_first()?;
        self.entries = rest;
        let (reference, rest) = entry.split_first_chunk()?;
        Some(Proof {
            reference: Reference(*reference),
            secret: Secret(*rest.first_chunk()?),
        })
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.entries.len(), Some(self.entries.len()))
    }
}

impl ExactSizeIterator for Acks<'_> {}
