//! Lanes: streams of frames that arrive whole and in order. Spec: carriers, "Lanes".

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;

use crate::sorted::LargeMap;
use tom_core::wire::FRAME_HEAD_LEN;

/// No byte leaves so far ahead of one that has not been received. Spec CAR-11.
pub(super) const REACH: u64 = 256 << 10;
/// What a piece that waits for a gap counts beside its bytes, so that the smallest ones are bounded too.
const PIECE_COST: usize = 32;

/// The length of the frame at the start of these bytes, if all of it is there.
pub(super) fn frame_len(bytes: &[u8]) -> Option<usize> {
    let &[_, low, high] = bytes.first_chunk()?;
    let len = FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([low, high]));
    (len <= bytes.len()).then_some(len)
}

#[derive(Debug, Default)]
pub(super) struct SendLane {
    /// The frames of which nothing has left.
    waiting: VecDeque<Vec<u8>>,
    waiting_len: usize,
    /// All other bytes from `base` on.
    bytes: VecDeque<u8>,
    /// All before this offset has been received.
    base: u64,
    /// Nothing from this offset on has left.
    next: u64,
    /// The end of each range by its start.
    lost: LargeMap<u64, u64>,
    received: LargeMap<u64, u64>,
}

impl SendLane {
    pub(super) fn push(&mut self, frame: &[u8]) {
        self.waiting_len += frame.len();
        self.waiting.push_back(frame.to_vec());
    }

    pub(super) const fn waiting_len(&self) -> usize {
        self.waiting_len
    }

    fn end(&self) -> u64 {
        self.base + self.bytes.len() as u64
    }

    /// The offset after the last frame that was pushed.
    pub(super) fn pushed_up_to(&self) -> u64 {
        self.end() + self.waiting_len as u64
    }

    pub(super) const fn received_up_to(&self) -> u64 {
        self.base
    }

    pub(super) fn is_idle(&self) -> bool {
        self.bytes.is_empty() && self.waiting.is_empty()
    }

    pub(super) fn has_piece(&self) -> bool {
        let has_new = self.next < self.end() || !self.waiting.is_empty();
        !self.lost.is_empty() || has_new && self.next < self.base + REACH
    }

    /// The next piece, of at most `most` bytes. Lost bytes come first.
    pub(super) fn next_piece(&mut self, most: usize) -> (Range<u64>, Vec<u8>) {
        let range = match self.lost.pop_first() {
            Some((start, end)) => self.cut_lost(start..end, most),
            None => self.cut_new(most),
        };
        let held = (range.start - self.base) as usize..(range.end - self.base) as usize;
        (range, self.bytes.range(held).copied().collect())
    }

    fn cut_lost(&mut self, lost: Range<u64>, most: usize) -> Range<u64> {
        let end = lost.end.min(lost.start + most as u64);
        if end < lost.end {
            self.lost.insert(end, lost.end);
        }
        lost.start..end
    }

    fn cut_new(&mut self, most: usize) -> Range<u64> {
        let start = self.next;
        let wanted = (start + most as u64).min(self.base + REACH);
        while self.end() < wanted
            && let Some(frame) = self.waiting.pop_front()
        {
            self.waiting_len -= frame.len();
            self.bytes.extend(frame);
        }
        self.next = wanted.min(self.end());
        start..self.next
    }

    pub(super) fn note_lost(&mut self, range: Range<u64>) {
        self.lost.insert(range.start, range.end);
    }

    pub(super) fn note_received(&mut self, range: Range<u64>) {
        self.received.insert(range.start, range.end);
        while let Some(end) = self.received.remove(&self.base) {
            self.bytes.drain(..(end - self.base) as usize);
            self.base = end;
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct ReceiveLane {
    /// All before this offset has come.
    next: u64,
    /// The part of that which is no whole frame yet.
    unread: Vec<u8>,
    /// The pieces behind a gap.
    early: LargeMap<u64, Vec<u8>>,
    early_cost: usize,
}

impl ReceiveLane {
    /// Returns false if the piece is not kept, and so must not get a receipt. Spec CAR-12.
    pub(super) fn insert(&mut self, offset: u32, bytes: &[u8]) -> bool {
        let ahead = offset.wrapping_sub(self.next as u32).cast_signed();
        let Some(start) = self.next.checked_add_signed(ahead.into()) else {
            return false;
        };
        if start > self.next {
            return self.keep_early(start, bytes);
        }
        self.append(start, bytes);
        while self
            .early
            .first_key_value()
            .is_some_and(|(start, _)| *start <= self.next)
            && let Some((start, bytes)) = self.early.pop_first()
        {
            self.early_cost -= PIECE_COST + bytes.len();
            self.append(start, &bytes);
        }
        true
    }

    fn keep_early(&mut self, start: u64, bytes: &[u8]) -> bool {
        if start >= self.next + REACH || self.early_cost as u64 >= 2 * REACH {
            return false;
        }
        let kept = self.early.entry(start).or_insert_with(|| {
            self.early_cost += PIECE_COST;
            Vec::new()
        });
        let more = bytes.get(kept.len()..).unwrap_or_default();
        self.early_cost += more.len();
        kept.extend(more);
        true
    }

    fn append(&mut self, start: u64, bytes: &[u8]) {
        let known = usize::try_from(self.next - start).unwrap_or(usize::MAX);
        let new = bytes.get(known..).unwrap_or_default();
        self.unread.extend(new);
        self.next += new.len() as u64;
    }

    pub(super) fn next_frame(&mut self) -> Option<Vec<u8>> {
        let len = frame_len(&self.unread)?;
        Some(self.unread.drain(..len).collect())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    // Covers: CAR-11, CAR-12
    #[test]
    fn pieces_behind_a_gap_fill_only_their_room_and_the_gap_is_still_taken() {
        let mut lane = ReceiveLane::default();
        assert!(!lane.insert(REACH as u32, &[0]));
        let kept = (1..100_000).filter(|at| lane.insert(*at, &[0; 1_000]));
        assert_eq!(kept.count(), 509);
        assert!(lane.insert(0, &[0]));
        assert_eq!((lane.next, lane.early_cost), (1_509, 0));
    }

    proptest! {
        #[test]
        fn frames_arrive_once_and_in_order_however_they_are_cut_and_lost(
            lens in prop::collection::vec(0..600_u16, 1..8),
            fates in prop::collection::vec((1..300_usize, 0..3_u8), 50),
        ) {
            let frame = |len: &u16| [&[2][..], &len.to_le_bytes(), &vec![*len as u8; usize::from(*len)]].concat();
            let sent: Vec<_> = lens.iter().map(frame).collect();
            let (mut sender, mut receiver) = (SendLane::default(), ReceiveLane::default());
            sent.iter().for_each(|frame| sender.push(frame));
            let mut fates = fates.into_iter();
            let mut overdue = Vec::new();
            while !sender.is_idle() {
                if !sender.has_piece() {
                    overdue.drain(..).for_each(|range| sender.note_lost(range));
                }
                // The piece is lost, its receipt is, or neither.
                let (most, fate) = fates.next().unwrap_or((100, 2));
                let (range, bytes) = sender.next_piece(most);
                prop_assert!(fate == 0 || receiver.insert(range.start as u32, &bytes));
                if fate == 2 { sender.note_received(range) } else { overdue.push(range) }
            }
            prop_assert_eq!(core::iter::from_fn(|| receiver.next_frame()).collect::<Vec<_>>(), sent);
        }
    }
}
