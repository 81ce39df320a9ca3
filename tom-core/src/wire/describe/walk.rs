//! A cursor that reads fields, reports them to the visitor, and locates errors.

use core::ops::Range;

use super::{Value, Visit};

/// `Err` holds the first bad range.
pub(super) type Walked<T = ()> = Result<T, Range<usize>>;

pub(super) struct Walk<'a, 'v> {
    bytes: &'a [u8],
    at: usize,
    start: usize,
    end: usize,
    visit: &'a mut Visit<'v>,
}

impl<'a, 'v> Walk<'a, 'v> {
    pub(super) fn new(bytes: &'a [u8], visit: &'a mut Visit<'v>) -> Self {
        Self {
            bytes,
            at: 0,
            start: 0,
            end: bytes.len(),
            visit,
        }
    }

    /// Splits off a walk over the next `len` bytes, with the same offsets. This walk continues
    /// after them.
    pub(super) fn part(&mut self, len: usize) -> Walk<'_, 'v> {
        let start = self.at;
        self.at = self.end.min(start.saturating_add(len));
        Walk {
            bytes: self.bytes,
            at: start,
            start,
            end: self.at,
            visit: &mut *self.visit,
        }
    }

    pub(super) fn tell(&mut self, name: &'static str, at: Range<usize>, value: Value<'_>) {
        (self.visit)(name, at, value);
    }

    /// Where the next field begins.
    pub(super) const fn at(&self) -> usize {
        self.at
    }

    /// How many bytes are left.
    pub(super) const fn left(&self) -> usize {
        self.end.saturating_sub(self.at)
    }

    /// The whole range walked.
    pub(super) const fn all(&self) -> Range<usize> {
        self.start..self.end
    }

    /// The bytes of the whole range.
    pub(super) fn slice(&self) -> &'a [u8] {
        self.bytes.get(self.start..self.end).unwrap_or_default()
    }

    /// The empty range at the end, which marks missing bytes.
    pub(super) const fn missing(&self) -> Range<usize> {
        self.end..self.end
    }

    /// Reports the next `len` bytes as raw bytes.
    pub(super) fn bytes(&mut self, name: &'static str, len: usize) -> Walked<Range<usize>> {
        let (range, value) = self.take(len)?;
        self.tell(name, range.clone(), Value::Bytes(value));
        Ok(range)
    }

    /// Reports the next `len` bytes, at most 8, as a little-endian number.
    pub(super) fn int(&mut self, name: &'static str, len: usize) -> Walked<(u64, Range<usize>)> {
        let (range, value) = self.take(len)?;
        let number = little_endian(value);
        self.tell(name, range.clone(), Value::Int(number));
        Ok((number, range))
    }

    /// Fails if any bytes are left.
    pub(super) fn end(&self) -> Walked {
        if self.left() == 0 {
            Ok(())
        } else {
            Err(self.at..self.end)
        }
    }

    /// Reads bytes without reporting them.
    pub(super) fn take(&mut self, len: usize) -> Walked<(Range<usize>, &'a [u8])> {
        let range = self.at..self.at.saturating_add(len);
        if range.end > self.end {
            return Err(self.missing());
        }
        let value = self.bytes.get(range.clone()).ok_or(self.missing())?;
        self.at = range.end;
        Ok((range, value))
    }
}

pub(super) fn little_endian(bytes: &[u8]) -> u64 {
    bytes
        .iter()
        .rev()
        .fold(0, |number, &byte| (number << 8) | u64::from(byte))
}
