//! The two directions of a stream. Spec: streams, "Bytes".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use crate::sorted::SortedMap;

/// What each end may send before any CREDIT.
pub(super) const INITIAL_CREDIT: u64 = 16_384;
/// Each gap costs an entry, so a peer must not make many with few bytes.
const MAX_GAPS: usize = 1_024;

/// The rule that a segment breaks. Spec STR-12.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Violation {
    BeyondCredit,
    ContradictsEnd,
    TooManyGaps,
}

/// Where the next segment lies in the stream.
#[derive(Clone, Copy, Debug)]
pub(super) struct Segment {
    pub(super) offset: u64,
    pub(super) len: usize,
    pub(super) is_last: bool,
}

/// Moves this many bytes from the front of a queue to the end of a vector.
fn move_front(from: &mut VecDeque<u8>, len: usize, to: &mut Vec<u8>) {
    let (first, second) = from.as_slices();
    let split = len.min(first.len());
    to.reserve(len);
    to.extend_from_slice(&first[..split]);
    to.extend_from_slice(&second[..len - split]);
    from.drain(..len);
}

#[derive(Debug)]
pub(crate) struct Incoming {
    /// The bytes from `read` on. Gaps hold zeros.
    buffer: VecDeque<u8>,
    pub(super) read: u64,
    /// All before this offset has arrived.
    ready: u64,
    /// The start and the end of what has arrived beyond gaps.
    ahead: SortedMap<u64, u64>,
    pub(super) limit: u64,
    end: Option<u64>,
    /// The application has been told of the end.
    pub(super) is_done: bool,
}

impl Default for Incoming {
    fn default() -> Self {
        Self {
            buffer: VecDeque::new(),
            read: 0,
            ready: 0,
            ahead: SortedMap::new(),
            limit: INITIAL_CREDIT,
            end: None,
            is_done: false,
        }
    }
}

impl Incoming {
    /// Takes a segment. Segments may come in any order, overlap and repeat.
    pub(super) fn insert(
        &mut self,
        offset: u64,
        bytes: &[u8],
        is_last: bool,
    ) -> Result<(), Violation> {
        let end = offset + bytes.len() as u64;
        if end > self.limit {
            return Err(Violation::BeyondCredit);
        }
        if !self.agrees_with_end(end, is_last) {
            return Err(Violation::ContradictsEnd);
        }
        if is_last {
            self.end = Some(end);
        }
        let start = offset.max(self.ready);
        if start >= end {
            return Ok(());
        }
        self.copy_in(start, &bytes[(start - offset) as usize..]);
        self.note_arrived(start, end);
        if self.ahead.len() > MAX_GAPS {
            return Err(Violation::TooManyGaps);
        }
        Ok(())
    }

    /// The stream has one end, and no byte lies beyond it.
    fn agrees_with_end(&self, end: u64, is_last: bool) -> bool {
        let highest = self.read + self.buffer.len() as u64;
        match (self.end, is_last) {
            (Some(known), true) => end == known,
            (Some(known), false) => end <= known,
            (None, true) => end >= highest,
            (None, false) => true,
        }
    }

    fn copy_in(&mut self, offset: u64, bytes: &[u8]) {
        let at = (offset - self.read) as usize;
        if self.buffer.len() < at {
            self.buffer.resize(at, 0);
        }
        let overlap = bytes.len().min(self.buffer.len() - at);
        let (within, beyond) = bytes.split_at(overlap);
        for (old, new) in self.buffer.range_mut(at..).zip(within) {
            *old = *new;
        }
        self.buffer.extend(beyond);
    }

    /// Joins a range with all that it touches, so that no two entries of `ahead` touch.
    fn note_arrived(&mut self, mut start: u64, mut end: u64) {
        while let Some((&from, &to)) = self.ahead.range(..=end).next_back()
            && to >= start
        {
            self.ahead.remove(&from);
            start = start.min(from);
            end = end.max(to);
        }
        if start == self.ready {
            self.ready = end;
        } else {
            self.ahead.insert(start, end);
        }
    }

    pub(crate) const fn available(&self) -> usize {
        (self.ready - self.read) as usize
    }

    /// Whether all has arrived, up to the end.
    pub(crate) fn is_complete(&self) -> bool {
        self.end == Some(self.ready)
    }

    /// Appends at most `max` bytes, and returns whether they are the last. Spec STR-13, STR-14.
    pub(crate) fn read(&mut self, max: usize, into: &mut Vec<u8>) -> bool {
        let len = self.available().min(max);
        move_front(&mut self.buffer, len, into);
        self.read += len as u64;
        self.is_done = self.end == Some(self.read);
        self.is_done
    }

    /// The bytes that it holds, with its gaps.
    pub(super) fn buffered(&self) -> usize {
        self.buffer.len()
    }

    /// Frees all that is unread. Its reader then gets neither that nor the end.
    pub(super) fn discard(&mut self) {
        *self = Self {
            read: self.read,
            ready: self.read,
            limit: self.limit,
            ..Self::default()
        };
    }

    pub(super) fn shrink(&mut self) {
        self.buffer.shrink_to_fit();
    }
}

#[derive(Debug)]
pub(crate) struct Outgoing {
    unsent: VecDeque<u8>,
    /// That of the first unsent byte.
    offset: u64,
    pub(super) limit: u64,
    /// Nothing more will be written.
    pub(crate) has_ended: bool,
    end_is_sent: bool,
    /// The peer's application has read up to the end.
    pub(crate) is_done: bool,
}

impl Default for Outgoing {
    fn default() -> Self {
        Self {
            unsent: VecDeque::new(),
            offset: 0,
            limit: INITIAL_CREDIT,
            has_ended: false,
            end_is_sent: false,
            is_done: false,
        }
    }
}

impl Outgoing {
    pub(crate) fn write(&mut self, bytes: &[u8], is_last: bool) {
        self.unsent.extend(bytes);
        self.has_ended |= is_last;
    }

    pub(crate) fn unsent(&self) -> usize {
        self.unsent.len()
    }

    pub(super) const fn is_all_sent(&self) -> bool {
        self.end_is_sent
    }

    /// The next segment of at most `max` bytes, if there are bytes and credit, or the end is still to be told. Spec STR-11.
    pub(super) fn next_segment(&self, max: usize) -> Option<Segment> {
        let credit = self.limit - self.offset;
        let len = credit.min(self.unsent.len().min(max) as u64) as usize;
        let is_last = self.has_ended && !self.end_is_sent && len == self.unsent.len();
        (len > 0 || is_last).then_some(Segment {
            offset: self.offset,
            len,
            is_last,
        })
    }

    /// Appends the bytes of that segment, which then count as sent.
    pub(super) fn take(&mut self, segment: Segment, into: &mut Vec<u8>) {
        move_front(&mut self.unsent, segment.len, into);
        self.offset += segment.len as u64;
        self.end_is_sent = segment.is_last;
    }

    pub(super) fn shrink(&mut self) {
        self.unsent.shrink_to_fit();
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        // Covers: STR-12
        #[test]
        fn segments_in_any_order_and_overlap_give_each_byte_once(cuts in prop::collection::vec((0..3_000_usize, 0..400_usize, 0..500_usize), 0..40)) {
            let all: Vec<u8> = (0..3_000_u32).map(|at| (at % 251) as u8).collect();
            let (mut incoming, mut read) = (Incoming::default(), Vec::new());
            for (start, len, wanted) in cuts.into_iter().chain([(0, 3_000, 3_000)]) {
                let end = all.len().min(start + len);
                prop_assert!(incoming.insert(start as u64, &all[start..end], end == all.len()).is_ok());
                let has_ended = incoming.read(wanted, &mut read);
                prop_assert!(all.starts_with(&read) && has_ended == (read.len() == all.len()));
            }
            prop_assert_eq!(read, all);
        }
    }

    // Covers: STR-12
    #[test]
    fn bytes_beyond_the_credit_or_the_end_and_too_many_gaps_are_violations() {
        assert!(
            Incoming::default()
                .insert(INITIAL_CREDIT, &[0], false)
                .is_err()
        );
        for (first, second) in [
            ((5, true), (6, false)),
            ((5, true), (4, true)),
            ((5, false), (4, true)),
        ] {
            let mut incoming = Incoming::default();
            assert!(incoming.insert(first.0, &[0], first.1).is_ok());
            assert!(incoming.insert(second.0, &[0], second.1).is_err());
        }
        let mut incoming = Incoming::default();
        assert_eq!(
            (0..).position(|gap| incoming.insert(2 * gap + 1, &[0], false).is_err()),
            Some(MAX_GAPS)
        );
    }
}
