//! Optional fields after an envelope in its frame: `tag 1 | len 1 | value`. Spec: link, section
//! "Trailers".
//!
//! Tags are strictly ascending, so no tag repeats and a set of trailers has one encoding. Trailers
//! with unknown tags are skipped and not forwarded. Apart from that, a frame re-encodes to the
//! bytes received.

use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::ids::{Handle, Stamp};

/// The maximum number of entries in a trace.
pub(crate) const MAX_TRACE: usize = 8;
/// The longest trace in bytes.
pub(crate) const MAX_TRACE_LEN: usize = MAX_TRACE * ENTRY_LEN;

pub(in crate::wire) const TAG_TRACE: u8 = 1;
pub(in crate::wire) const TAG_STAMP: u8 = 2;
const ENTRY_LEN: usize = 6;

/// The trailers that this version knows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Trailers<'a> {
    /// The relays that claim to have forwarded the envelope.
    pub trace: Option<Trace<'a>>,
    /// The proof of work the neighbour asked for.
    pub stamp: Option<Stamp>,
}

impl<'a> Trailers<'a> {
    /// No trailers.
    pub const NONE: Self = Self {
        trace: None,
        stamp: None,
    };

    /// Checks trailers up to the end of `bytes`. Spec LNK-13, LNK-14.
    ///
    /// # Errors
    /// `Truncated` if a tag has no length. `BadLength` if a length overruns the frame or is wrong
    /// for its tag. `BadCount` for a trace with no entries or more than 8. `NotCanonical` if the
    /// tags do not ascend.
    pub fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(bytes);
        let mut trailers = Self::NONE;
        let mut last = None;
        while !reader.is_empty() {
            let tag = reader.u8()?;
            let len = reader.u8()?;
            let value = reader.announced(usize::from(len))?;
            if last.is_some_and(|last| last >= tag) {
                return Err(DropReason::NotCanonical);
            }
            last = Some(tag);
            match tag {
                TAG_TRACE => trailers.trace = Some(Trace::parse(value)?),
                TAG_STAMP => {
                    let nonce = value.as_array().ok_or(DropReason::BadLength)?;
                    trailers.stamp = Some(Stamp(*nonce));
                }
                _ => {}
            }
        }
        Ok(trailers)
    }

    pub(super) fn write(&self, w: &mut Writer<'_>) -> Result<(), TooShort> {
        if let Some(trace) = self.trace {
            let bytes = trace.as_bytes();
            w.u8(TAG_TRACE)?;
            w.u8(u8::try_from(bytes.len()).map_err(|_| TooShort)?)?;
            w.put(bytes)?;
        }
        if let Some(stamp) = self.stamp {
            w.put(&[TAG_STAMP, 8])?;
            w.put(&stamp.0)?;
        }
        Ok(())
    }
}

/// One relay of a trace.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TraceEntry {
    /// The first four bytes of the relay's handle.
    pub handle: [u8; 4],
    /// How long the relay held the envelope, in milliseconds. Saturates at 65,535.
    pub ms: u16,
}

/// The 1..=8 relays that an envelope passed, in order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Trace<'a> {
    entries: &'a [[u8; ENTRY_LEN]],
}

impl<'a> Trace<'a> {
    /// Checks a trace.
    ///
    /// # Errors
    /// `BadLength` when an entry is cut off, `BadCount` for no entries or more than 8.
    pub const fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        let (entries, rest) = bytes.as_chunks();
        if !rest.is_empty() {
            return Err(DropReason::BadLength);
        }
        if entries.is_empty() || entries.len() > MAX_TRACE {
            return Err(DropReason::BadCount);
        }
        Ok(Self { entries })
    }

    /// The trace's bytes.
    #[must_use]
    pub const fn as_bytes(&self) -> &'a [u8] {
        self.entries.as_flattened()
    }

    /// The entries, first relay first.
    pub fn entries(&self) -> impl ExactSizeIterator<Item = TraceEntry> + use<'a> {
        self.entries.iter().map(|&[a, b, c, d, m0, m1]| TraceEntry {
            handle: [a, b, c, d],
            ms: u16::from_le_bytes([m0, m1]),
        })
    }

    /// Copies the trace `before` into `buffer` and appends this relay. A full trace is left
    /// unchanged, because the relays nearest to the sender matter most. Spec LNK-15.
    #[must_use]
    pub(crate) fn extended(
        before: Option<Trace<'_>>,
        relay: Handle,
        ms: u16,
        buffer: &'a mut [u8; MAX_TRACE_LEN],
    ) -> Self {
        let (entries, _) = buffer.as_chunks_mut::<ENTRY_LEN>();
        let old = before.map_or(&[][..], |trace| trace.entries);
        let mut filled = 0;
        for (to, from) in entries.iter_mut().zip(old) {
            *to = *from;
            filled += 1;
        }
        if let Some(to) = entries.get_mut(filled) {
            let ([a, b, c, d], [m0, m1]) = (relay.head(), ms.to_le_bytes());
            *to = [a, b, c, d, m0, m1];
            filled += 1;
        }
        let entries: &'a [[u8; ENTRY_LEN]] = entries;
        Self {
            entries: entries.get(..filled).unwrap_or_default(),
        }
    }
}
