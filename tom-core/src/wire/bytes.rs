//! The two cursors that every codec uses: one reads a borrowed slice, the other writes to the
//! caller's buffer.

use core::fmt;

use crate::error::DropReason;

/// The data does not fit the buffer, or a length field of the format.
///
/// The buffer's contents are then unspecified and must not be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooShort;

impl fmt::Display for TooShort {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the buffer is too short")
    }
}

impl core::error::Error for TooShort {}

/// A cursor over unread bytes. Integers are little endian. Spec CON-3.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(super) const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// The next `N` bytes, or [`DropReason::Truncated`].
    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N], DropReason> {
        let (head, rest) = self.rest.split_first_chunk().ok_or(DropReason::Truncated)?;
        self.rest = rest;
        Ok(*head)
    }

    pub(super) fn u8(&mut self) -> Result<u8, DropReason> {
        let [byte] = self.array()?;
        Ok(byte)
    }

    pub(super) fn u16(&mut self) -> Result<u16, DropReason> {
        Ok(u16::from_le_bytes(self.array()?))
    }

    pub(super) fn u32(&mut self) -> Result<u32, DropReason> {
        Ok(u32::from_le_bytes(self.array()?))
    }

    /// The next `len` bytes that a length field announced, or [`DropReason::BadLength`].
    pub(super) fn announced(&mut self, len: usize) -> Result<&'a [u8], DropReason> {
        let (head, rest) = self
            .rest
            .split_at_checked(len)
            .ok_or(DropReason::BadLength)?;
        self.rest = rest;
        Ok(head)
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    pub(super) const fn rest(self) -> &'a [u8] {
        self.rest
    }

    /// Rejects trailing bytes. Spec CON-5.
    pub(super) const fn end(self) -> Result<(), DropReason> {
        if self.rest.is_empty() {
            Ok(())
        } else {
            Err(DropReason::BadLength)
        }
    }
}

/// Writes from the front of a buffer.
pub(super) struct Writer<'a> {
    buffer: &'a mut [u8],
    at: usize,
}

impl<'a> Writer<'a> {
    pub(super) const fn new(buffer: &'a mut [u8]) -> Self {
        Self { buffer, at: 0 }
    }

    pub(super) fn put(&mut self, bytes: &[u8]) -> Result<(), TooShort> {
        let end = self.at.checked_add(bytes.len()).ok_or(TooShort)?;
        self.buffer
            .get_mut(self.at..end)
            .ok_or(TooShort)?
            .copy_from_slice(bytes);
        self.at = end;
        Ok(())
    }

    pub(super) fn u8(&mut self, value: u8) -> Result<(), TooShort> {
        self.put(&[value])
    }

    pub(super) fn u16(&mut self, value: u16) -> Result<(), TooShort> {
        self.put(&value.to_le_bytes())
    }

    pub(super) fn u32(&mut self, value: u32) -> Result<(), TooShort> {
        self.put(&value.to_le_bytes())
    }

    /// Leaves `len` bytes as they are.
    pub(super) fn skip(&mut self, len: usize) -> Result<(), TooShort> {
        let end = self.at.checked_add(len).ok_or(TooShort)?;
        if end > self.buffer.len() {
            return Err(TooShort);
        }
        self.at = end;
        Ok(())
    }

    /// Overwrites bytes written before.
    pub(super) fn patch(&mut self, at: usize, bytes: &[u8]) -> Result<(), TooShort> {
        let end = at.checked_add(bytes.len()).ok_or(TooShort)?;
        self.buffer
            .get_mut(..self.at)
            .and_then(|written| written.get_mut(at..end))
            .ok_or(TooShort)?
            .copy_from_slice(bytes);
        Ok(())
    }

    /// How many bytes were written.
    pub(super) const fn len(&self) -> usize {
        self.at
    }

    /// The bytes written.
    pub(super) fn written(&self) -> &[u8] {
        self.buffer.get(..self.at).unwrap_or_default()
    }

    /// Truncates the output to `len` bytes.
    pub(super) fn truncate(&mut self, len: usize) {
        self.at = self.at.min(len);
    }
}

#[cfg(test)]
mod tests;
