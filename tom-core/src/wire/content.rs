//! The plaintext of SEAL and DATA: `type | orig? | body`. Spec: content.

#[cfg(test)]
mod tests;

use super::bytes::{TooShort, Writer};
use super::candidates::{self, Candidates};
use super::ids::Reference;
use crate::error::DropReason;

pub(super) const ASKS_ACK: u8 = 0x80;
pub(super) const HAS_ORIG: u8 = 0x40;
pub(crate) const KIND: u8 = 0x3F;

coded! {
    /// The type of an envelope's content. Numbers 4 (PREKEY) and 5 (ACKMAP) are reserved.
    pub enum ContentKind {
        /// Padding. Its bytes are ignored.
        Pad = 0,
        /// Application data.
        Bytes = 1,
        /// References of messages the application has read.
        Read = 2,
        /// Where the sender may be reached.
        Candidates = 3,
    }
}

/// The header before a content's body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ContentHead {
    /// The type of the body.
    pub kind: ContentKind,
    /// Whether the recipient is asked for an ACK.
    pub asks_ack: bool,
    /// If the message was sealed again, the reference of its first envelope.
    pub orig: Option<Reference>,
}

impl ContentHead {
    /// The head's length in bytes: 1 or 9.
    #[must_use]
    pub const fn len(&self) -> usize {
        if self.orig.is_some() {
            1 + Reference::LEN
        } else {
            1
        }
    }

    /// Always `false`: a header has at least its type byte.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        false
    }

    /// Writes the header and returns its length, which is the offset of the body.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn emit(&self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = Writer::new(out);
        self.write(&mut w)?;
        Ok(w.len())
    }

    fn write(&self, w: &mut Writer<'_>) -> Result<(), TooShort> {
        let mut byte = self.kind.code();
        if self.asks_ack {
            byte |= ASKS_ACK;
        }
        if self.orig.is_some() {
            byte |= HAS_ORIG;
        }
        w.u8(byte)?;
        match self.orig {
            Some(orig) => w.put(&orig.0),
            None => Ok(()),
        }
    }

    /// Parses a header, and returns it with the body that follows.
    ///
    /// # Errors
    /// `BadContent` when it is cut off, `UnknownContent` for an unknown type.
    pub fn parse(bytes: &[u8]) -> Result<(Self, &[u8]), DropReason> {
        let (&byte, mut rest) = bytes.split_first().ok_or(DropReason::BadContent)?;
        let kind = ContentKind::from_code(byte & KIND).ok_or(DropReason::UnknownContent)?;
        let mut orig = None;
        if byte & HAS_ORIG != 0 {
            let (reference, behind) = rest.split_first_chunk().ok_or(DropReason::BadContent)?;
            orig = Some(Reference(*reference));
            rest = behind;
        }
        let asks_ack = byte & ASKS_ACK != 0;
        Ok((
            Self {
                kind,
                asks_ack,
                orig,
            },
            rest,
        ))
    }
}

/// A validated view of an envelope's content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Content<'a> {
    /// Whether the recipient is asked for an ACK.
    pub asks_ack: bool,
    /// If the message was sealed again, the reference of its first envelope.
    pub orig: Option<Reference>,
    /// The body.
    pub body: ContentBody<'a>,
}

/// A content's body, by kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ContentBody<'a> {
    /// Padding. Its bytes are ignored.
    Pad(&'a [u8]),
    /// Application data, which may be empty.
    Bytes(&'a [u8]),
    /// Messages the application has read, at least one.
    Read(References<'a>),
    /// Where the sender may be reached.
    Candidates(Candidates<'a>),
}

impl<'a> Content<'a> {
    /// Checks a plaintext and returns a view of it. Spec CNT-1, CNT-2.
    ///
    /// # Errors
    /// `UnknownContent` for an unknown type, `BadContent` for any other fault.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        let (head, rest) = ContentHead::parse(bytes)?;
        let body = match head.kind {
            ContentKind::Pad => ContentBody::Pad(rest),
            ContentKind::Bytes => ContentBody::Bytes(rest),
            ContentKind::Read => {
                ContentBody::Read(References::exactly(rest).ok_or(DropReason::BadContent)?)
            }
            ContentKind::Candidates => ContentBody::Candidates(
                Candidates::parse(rest).map_err(|_| DropReason::BadContent)?,
            ),
        };
        Ok(Self {
            asks_ack: head.asks_ack,
            orig: head.orig,
            body,
        })
    }

    /// The header before a content's body.
    #[must_use]
    pub const fn head(&self) -> ContentHead {
        ContentHead {
            kind: match self.body {
                ContentBody::Pad(_) => ContentKind::Pad,
                ContentBody::Bytes(_) => ContentKind::Bytes,
                ContentBody::Read(_) => ContentKind::Read,
                ContentBody::Candidates(_) => ContentKind::Candidates,
            },
            asks_ack: self.asks_ack,
            orig: self.orig,
        }
    }

    /// Writes the content and returns its length. Candidates of unknown kinds are left out.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn emit(&self, out: &mut [u8]) -> Result<usize, TooShort> {
        let mut w = Writer::new(out);
        self.head().write(&mut w)?;
        match self.body {
            ContentBody::Pad(bytes) | ContentBody::Bytes(bytes) => w.put(bytes)?,
            ContentBody::Read(references) => w.put(references.as_bytes())?,
            ContentBody::Candidates(list) => candidates::emit(&mut w, list)?,
        }
        Ok(w.len())
    }
}

/// One or more references, in wire order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct References<'a> {
    entries: &'a [[u8; Reference::LEN]],
}

impl<'a> References<'a> {
    /// Reads all of `bytes` as references. Returns `None` if there are none, or if bytes are left over.
    #[must_use]
    pub const fn exactly(bytes: &'a [u8]) -> Option<Self> {
        let (entries, rest) = bytes.as_chunks();
        if entries.is_empty() || !rest.is_empty() {
            return None;
        }
        Some(Self { entries })
    }

    /// The references' bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &'a [u8] {
        self.entries.as_flattened()
    }
}

impl Iterator for References<'_> {
    type Item = Reference;

    fn next(&mut self) -> Option<Reference> {
        let (entry, rest) = self.entries.split_first()?;
        self.entries = rest;
        Some(Reference(*entry))
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.entries.len(), Some(self.entries.len()))
    }
}

impl ExactSizeIterator for References<'_> {}
