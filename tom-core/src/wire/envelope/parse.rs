//! Reading envelopes. Every length and field check of the format is here and in [`Head::parse`].

use super::{
    Acks, Body, Envelope, Head, MAX_ENVELOPE, MAX_PROOFS, NOISE1_OVERHEAD, NackCode, PROOF_LEN,
    TAG_LEN,
};
use crate::error::DropReason;
use crate::wire::bytes::Reader;
use crate::wire::flags::{Flags, Kind};
use crate::wire::ids::{Commit, Reference, Sid};

/// The shortest handshake message of a SEAL. Its payload has only the flags and a content type.
const MIN_NOISE1: usize = NOISE1_OVERHEAD + 2;
/// The shortest ciphertext of a DATA. Its plaintext has only a content type.
const MIN_SEALED: usize = TAG_LEN + 1;

impl<'a> Envelope<'a> {
    /// Checks an envelope and returns a view of it.
    ///
    /// # Errors
    /// `TooBig` over 65,535 bytes; the errors of [`Head::parse`]; `Truncated` when a field is cut off; `BadLength` when
    /// bytes trail or an ACK's count does not match; `BadCount` for an ACK with no proofs or more than 49; `BadNack`
    /// for an unknown code.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        if bytes.len() > MAX_ENVELOPE {
            return Err(DropReason::TooBig);
        }
        let (head, rest) = Head::parse(bytes)?;
        let rest = Reader::new(rest);
        let body = match head.kind {
            Kind::Seal => seal(head.flags, rest)?,
            Kind::Resp => resp(rest)?,
            Kind::Data => data(head.flags, rest)?,
            Kind::Ack => ack(rest)?,
            Kind::Nack => nack(rest)?,
        };
        Ok(Self { head, body })
    }
}

fn commit(flags: Flags, bytes: &mut Reader<'_>) -> Result<Option<Commit>, DropReason> {
    if flags.has_commit() {
        Ok(Some(Commit(bytes.array()?)))
    } else {
        Ok(None)
    }
}

/// A SEAL holds at least a payload of two bytes. Spec ENV-11.
fn seal<'a>(flags: Flags, mut bytes: Reader<'a>) -> Result<Body<'a>, DropReason> {
    let kid = bytes.u8()?;
    let commit = commit(flags, &mut bytes)?;
    let noise = bytes.rest();
    if noise.len() < MIN_NOISE1 {
        return Err(DropReason::Truncated);
    }
    Ok(Body::Seal { kid, commit, noise })
}

/// A RESP has a fixed length. Spec ENV-13.
fn resp(mut bytes: Reader<'_>) -> Result<Body<'_>, DropReason> {
    let reference = Reference(bytes.array()?);
    let sid = Sid(bytes.array()?);
    let (noise, rest) = bytes
        .rest()
        .split_first_chunk()
        .ok_or(DropReason::Truncated)?;
    Reader::new(rest).end()?;
    Ok(Body::Resp {
        reference,
        sid,
        noise,
    })
}

/// A DATA holds at least one sealed byte. Spec ENV-14.
fn data<'a>(flags: Flags, mut bytes: Reader<'a>) -> Result<Body<'a>, DropReason> {
    let sid = Sid(bytes.array()?);
    let n16 = bytes.u16()?;
    let commit = commit(flags, &mut bytes)?;
    let sealed = bytes.rest();
    if sealed.len() < MIN_SEALED {
        return Err(DropReason::Truncated);
    }
    Ok(Body::Data {
        sid,
        n16,
        commit,
        sealed,
    })
}

/// An ACK's count must match its length. Spec ENV-15.
fn ack(mut bytes: Reader<'_>) -> Result<Body<'_>, DropReason> {
    let count = usize::from(bytes.u8()?);
    if count == 0 || count > MAX_PROOFS {
        return Err(DropReason::BadCount);
    }
    let (entries, rest) = bytes.rest().as_chunks::<PROOF_LEN>();
    if entries.len() != count || !rest.is_empty() {
        return Err(DropReason::BadLength);
    }
    Ok(Body::Ack(Acks { entries }))
}

/// A NACK has a fixed length and a known code. Spec ENV-17, ENV-9.
fn nack(mut bytes: Reader<'_>) -> Result<Body<'_>, DropReason> {
    let reference = Reference(bytes.array()?);
    let code = bytes.u8()?;
    let arg = bytes.u32()?;
    bytes.end()?;
    let code = NackCode::from_code(code).ok_or(DropReason::BadNack)?;
    Ok(Body::Nack {
        reference,
        code,
        arg,
    })
}
