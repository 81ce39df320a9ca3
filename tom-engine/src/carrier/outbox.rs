//! The frames that wait for a link, and which of them need not leave at all. Spec: carriers, "Lanes".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::time::{Instant, Span};
use tom_core::wire::{Class, Frame, Frames, Head, Reference, message_id};

use super::lanes::{SendLane, frame_len};
use super::path::Path;
use super::record::LANES;

const CONTROL: usize = 0;
const MESSAGES: usize = 1;
const BULK: usize = 2;

/// The most bytes of frames that leave without repair. Spec CAR-16.
const MOST_UNREPAIRED: usize = 200;
/// The most envelopes that are remembered. Further copies of an older one cross again.
const REMEMBERED: usize = 1_024;
/// The link takes frames until so many bytes wait, or as many as are under way.
const LEAST_ROOM: usize = 16 << 10;

#[derive(Debug, Default)]
pub(super) struct Outbox {
    pub(super) lanes: [SendLane; LANES],
    /// They leave in one cell, which gets no receipt.
    pub(super) unrepaired: Vec<u8>,
    /// Each envelope that is under way, and when its answer is overdue.
    under_way: VecDeque<(Reference, Instant)>,
}

impl Outbox {
    /// Takes a datagram of the core. `cell_room`: the bytes of records that a cell holds.
    pub(super) fn push(
        &mut self,
        now: Instant,
        mut datagram: &[u8],
        path: &Path,
        cell_room: usize,
    ) {
        while let Some(frame) = frame_len(datagram).and_then(|len| datagram.split_off(..len)) {
            match Frames::new(frame).next() {
                Some(Ok(Frame::Envelope { bytes, .. })) => {
                    let Some(lane) = self.lane_for(now, bytes, path) else {
                        continue;
                    };
                    let fits =
                        self.unrepaired.len() + frame.len() <= MOST_UNREPAIRED.min(cell_room);
                    if path.is_metered && fits && self.lanes.iter().all(SendLane::is_idle) {
                        self.unrepaired.extend(frame);
                    } else {
                        self.lanes[lane].push(frame);
                    }
                }
                // Spec CAR-16.
                Some(Ok(Frame::Taken(_) | Frame::Passed(_))) if path.is_metered => {}
                _ => self.push_control(frame),
            }
        }
    }

    pub(super) fn push_control(&mut self, frame: &[u8]) {
        self.lanes[CONTROL].push(frame);
    }

    /// `None`: an earlier copy is still under way. A sender beyond a gateway repeats far too soon for this link.
    /// Spec CAR-10, CAR-15.
    fn lane_for(&mut self, now: Instant, envelope: &[u8], path: &Path) -> Option<usize> {
        let (head, _) = Head::parse(envelope).ok()?;
        if head.kind.is_answer() {
            return Some(CONTROL);
        }
        let reference = message_id(envelope)?.reference();
        self.under_way.retain(|(_, overdue)| now < *overdue);
        if self.under_way.iter().any(|(known, _)| *known == reference) {
            return None;
        }
        let unsent: usize = self.lanes.iter().map(SendLane::unsent_len).sum();
        let crossing = path.time_for(unsent + envelope.len()).as_millis();
        let wait = Span::from_millis(crossing * 3 / 2 + 2 * path.round_trip().as_millis());
        self.under_way.truncate(REMEMBERED - 1);
        self.under_way.push_front((reference, now.plus(wait)));
        Some(match head.flags.class() {
            Class::Control => CONTROL,
            Class::Interactive | Class::Normal => MESSAGES,
            Class::Bulk => BULK,
        })
    }

    /// A frame that has begun to leave does not count, or a long one would keep out all answers.
    pub(super) fn is_full(&self, path: &Path) -> bool {
        let waiting: usize = self.lanes.iter().map(SendLane::waiting_len).sum();
        waiting >= LEAST_ROOM.max(path.capacity())
    }

    /// The first lane with something to send.
    pub(super) fn next_lane(&self) -> Option<usize> {
        self.lanes.iter().position(SendLane::has_piece)
    }
}
