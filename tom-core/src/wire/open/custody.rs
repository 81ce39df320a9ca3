//! The frames of custody. Spec: custody, "Frames".

use sha2::{Digest, Sha256};

use crate::crypto::sha256;
use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::frame::FRAME_HEAD_LEN;
use crate::wire::ids::{Handle, Reference};

#[cfg(test)]
mod tests;

/// The maximum number of references in a CHECK.
pub(crate) const MAX_CHECKED: usize = 16;
/// Where the envelope begins in a STORE frame.
pub(crate) const STORED_ENVELOPE_AT: usize = FRAME_HEAD_LEN + 4;
/// A day in seconds. A place is valid for one day.
const DAY: u32 = 86_400;

coded! {
    /// The type of a custody frame.
    pub enum CustodyFrameType {
        /// Asks whether the receiver holds these envelopes.
        Check = 21,
        /// Asks the receiver to hold an envelope.
        Store = 22,
        /// Says whether the sender holds an envelope.
        Stored = 23,
    }
}

/// The place of a message for `dst` that expires at `expiry` (Unix seconds). A place is a handle that groups the
/// envelopes held for one recipient and day. Spec CUS-1.
#[must_use]
pub fn place_of(dst: Handle, expiry: u32) -> Handle {
    let day = (expiry / DAY).to_le_bytes();
    Handle(head(sha256(&[b"tom-cust", &dst.0, &day])))
}

/// The answer to `nonce` that proves possession of an envelope. `parts` are the envelope's bytes
/// with `path` set to 0. Spec CUS-5.
#[must_use]
pub fn proof_of<'a>(nonce: u32, parts: impl Iterator<Item = &'a [u8]>) -> [u8; 8] {
    let mut hash = Sha256::new()
        .chain_update(b"tom-held")
        .chain_update(nonce.to_le_bytes());
    for part in parts {
        hash.update(part);
    }
    head(hash.finalize().into())
}

/// The proof in the STORED that confirms a recall, for the last `age` seconds. Spec CUS-26.
pub(crate) const fn confirmation(age: u32) -> [u8; 8] {
    let [a, b, c, d] = age.to_le_bytes();
    [b'g', b'o', b'n', b'e', a, b, c, d]
}

/// The age in a [`confirmation`].
pub(crate) fn confirmed_age(proof: [u8; 8]) -> Option<u32> {
    let age = u32::from_le_bytes(*proof.last_chunk()?);
    (confirmation(age) == proof).then_some(age)
}

const fn head(digest: [u8; 32]) -> [u8; 8] {
    let [a, b, c, d, e, f, g, h, ..] = digest;
    [a, b, c, d, e, f, g, h]
}

/// A checked list of references as it was received: `count 1 | ref 8*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Checked<'a> {
    entries: Reader<'a>,
    left: u8,
}

impl<'a> Checked<'a> {
    fn read(reader: &mut Reader<'a>) -> Result<Self, DropReason> {
        let count = reader.u8()?;
        if count == 0 || usize::from(count) > MAX_CHECKED {
            return Err(DropReason::BadCount);
        }
        let entries = *reader;
        for _ in 0..count {
            let _reference: [u8; 8] = reader.array()?;
        }
        Ok(Self {
            entries,
            left: count,
        })
    }
}

impl Iterator for Checked<'_> {
    type Item = Reference;

    fn next(&mut self) -> Option<Reference> {
        self.left = self.left.checked_sub(1)?;
        self.entries.array().ok().map(Reference)
    }
}

/// A validated view of one custody frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CustodyFrame<'a> {
    /// Asks whether the receiver holds these envelopes.
    Check {
        /// Matches the answer to this request.
        nonce: u32,
        /// The envelopes to check.
        references: Checked<'a>,
    },
    /// Asks the receiver to hold an envelope.
    Store {
        /// Matches the answer to this request.
        nonce: u32,
        /// The envelope, not yet parsed.
        envelope: &'a [u8],
    },
    /// Says whether the sender holds an envelope.
    Stored {
        /// The nonce of the request.
        nonce: u32,
        /// The envelope in question.
        reference: Reference,
        /// The envelope's [`proof_of`], or all zero if the sender does not hold it.
        proof: [u8; 8],
    },
}

impl<'a> CustodyFrame<'a> {
    /// Checks the body of a frame. Spec CUS-2.
    ///
    /// # Errors
    /// The drop reason, if the body is malformed.
    pub fn parse(kind: CustodyFrameType, body: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(body);
        let nonce = reader.u32()?;
        let frame = match kind {
            CustodyFrameType::Check => Self::Check {
                nonce,
                references: Checked::read(&mut reader)?,
            },
            CustodyFrameType::Store => {
                let envelope = reader.rest();
                return Ok(Self::Store { nonce, envelope });
            }
            CustodyFrameType::Stored => Self::Stored {
                nonce,
                reference: Reference(reader.array()?),
                proof: reader.array()?,
            },
        };
        reader.end()?;
        Ok(frame)
    }

    /// Writes a STORE frame and returns its length. `fill` writes the envelope and returns the
    /// envelope's length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn store(
        out: &mut [u8],
        nonce: u32,
        fill: impl FnOnce(&mut [u8]) -> Option<usize>,
    ) -> Result<usize, TooShort> {
        let space = out.get_mut(STORED_ENVELOPE_AT..).ok_or(TooShort)?;
        let len = fill(space).ok_or(TooShort)?;
        let mut w = open(out, CustodyFrameType::Store)?;
        w.u32(nonce)?;
        w.skip(len)?;
        super::frame::close(w)
    }

    /// Writes a STORED frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn stored(
        out: &mut [u8],
        nonce: u32,
        reference: Reference,
        proof: [u8; 8],
    ) -> Result<usize, TooShort> {
        let mut w = open(out, CustodyFrameType::Stored)?;
        w.u32(nonce)?;
        w.put(&reference.0)?;
        w.put(&proof)?;
        super::frame::close(w)
    }
}

/// Writes a CHECK frame, one reference at a time.
pub struct CheckWriter<'a> {
    out: Writer<'a>,
    count: u8,
}

impl<'a> CheckWriter<'a> {
    /// Begins the frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn start(out: &'a mut [u8], nonce: u32) -> Result<Self, TooShort> {
        let mut out = open(out, CustodyFrameType::Check)?;
        out.u32(nonce)?;
        out.u8(0)?;
        Ok(Self { out, count: 0 })
    }

    /// Adds a reference. Returns `false` and changes nothing if the frame or the buffer is full.
    #[must_use]
    pub fn push(&mut self, reference: Reference) -> bool {
        if usize::from(self.count) >= MAX_CHECKED || self.out.put(&reference.0).is_err() {
            return false;
        }
        self.count += 1;
        self.out.patch(FRAME_HEAD_LEN + 4, &[self.count]).is_ok()
    }

    /// Ends the frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when there is no reference in it.
    pub fn finish(self) -> Result<usize, TooShort> {
        if self.count == 0 {
            return Err(TooShort);
        }
        super::frame::close(self.out)
    }
}

fn open(out: &mut [u8], kind: CustodyFrameType) -> Result<Writer<'_>, TooShort> {
    super::frame::open(out, kind.code())
}
