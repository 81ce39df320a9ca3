//! The frames that wait for a link, and which of them need not leave at all. Spec: carriers, "Lanes".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::time::{Instant, Span};
use tom_core::wire::open::CustodyFrameType;
use tom_core::wire::{Body, Class, Envelope, Frame, Frames, Head, Reference, message_id};

use super::lanes::{SendLane, frame_len};
use super::path::Path;
use super::record::LANES;
use super::repair::Piece;

const CONTROL: usize = 0;
const MESSAGES: usize = 1;
const BULK: usize = 2;

/// The most bytes of frames that leave without repair. Spec CAR-16.
const MOST_UNREPAIRED: usize = 200;
/// The most TAKEN frames that wait for company.
const MOST_HELD: usize = 8;
/// The most envelopes that are remembered. Further copies of an older one cross again.
const REMEMBERED: usize = 1_024;
/// The link takes frames until so many bytes wait, or as many as are under way.
const LEAST_ROOM: usize = 16 << 10;

/// Where an envelope is.
#[derive(Clone, Copy, Debug)]
enum Crossing {
    /// It ends at this offset of this lane.
    InLane(usize, u64),
    /// Its answer is overdue at this time.
    Crossed(Instant),
}

#[derive(Debug, Default)]
pub(super) struct Outbox {
    pub(super) lanes: [SendLane; LANES],
    /// They leave in one cell, which gets no receipt.
    pub(super) unrepaired: Vec<u8>,
    /// TAKEN frames that wait for the proof, which makes them needless, or for a cell to share. Spec CAR-13.
    held: Vec<Vec<u8>>,
    pub(super) held_until: Option<Instant>,
    /// The newest first.
    under_way: VecDeque<(Reference, Crossing)>,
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
                    self.held.retain(|taken| !is_proven_by(taken, bytes));
                    self.release_held();
                    let fits =
                        self.unrepaired.len() + frame.len() <= MOST_UNREPAIRED.min(cell_room);
                    let is_idle = self.lanes.iter().all(SendLane::is_idle);
                    // A repeated copy asks for a receipt, and so finds out whether the link is dead.
                    let is_first = Head::parse(bytes).is_ok_and(|(head, _)| head.attempt == 0);
                    let skips_repair = path.is_metered && fits && is_idle && is_first;
                    let overdue = skips_repair.then(|| now.plus(answer_time(path)));
                    self.push_envelope(now, frame, bytes, overdue);
                }
                // Spec CAR-16.
                Some(Ok(Frame::Taken(_) | Frame::Passed(_))) if path.is_metered => {}
                Some(Ok(Frame::Taken(_))) if self.held.len() < MOST_HELD => {
                    self.held.push(frame.to_vec());
                    self.held_until
                        .get_or_insert(now.plus(path.receipt_delay()));
                }
                _ => {
                    self.release_held();
                    // A CHECK must not overtake the STORE that it asks about.
                    let kind = frame.first().copied().and_then(CustodyFrameType::from_code);
                    let is_mail = kind.is_some_and(|kind| kind != CustodyFrameType::Stored);
                    self.lanes[if is_mail { BULK } else { CONTROL }].push(frame);
                }
            }
        }
    }

    pub(super) fn release_held(&mut self) {
        self.held_until = None;
        for frame in self.held.drain(..) {
            self.lanes[CONTROL].push(&frame);
        }
    }

    /// With `overdue` it leaves without repair. Spec CAR-10, CAR-15.
    fn push_envelope(
        &mut self,
        now: Instant,
        frame: &[u8],
        envelope: &[u8],
        overdue: Option<Instant>,
    ) -> Option<()> {
        let (head, _) = Head::parse(envelope).ok()?;
        let reference = message_id(envelope).filter(|_| !head.kind.is_answer());
        let reference = reference.map(|id| id.reference());
        // A sender beyond a gateway repeats far too soon for this link.
        if reference.is_some_and(|reference| self.is_under_way(now, reference)) {
            return None;
        }
        let lane = match head.flags.class() {
            _ if head.kind.is_answer() => CONTROL,
            Class::Control => CONTROL,
            Class::Interactive | Class::Normal => MESSAGES,
            Class::Bulk => BULK,
        };
        let crossing = if let Some(overdue) = overdue {
            self.unrepaired.extend(frame);
            Crossing::Crossed(overdue)
        } else {
            self.lanes[lane].push(frame);
            Crossing::InLane(lane, self.lanes[lane].pushed_up_to())
        };
        self.under_way.push_front((reference?, crossing));
        self.under_way.truncate(REMEMBERED);
        Some(())
    }

    fn is_under_way(&mut self, now: Instant, reference: Reference) -> bool {
        let is_over = |crossing| matches!(crossing, Crossing::Crossed(overdue) if overdue <= now);
        self.under_way.retain(|(_, crossing)| !is_over(*crossing));
        self.under_way.iter().any(|(known, _)| *known == reference)
    }

    pub(super) fn note_received(&mut self, now: Instant, piece: Piece, path: &Path) {
        let lane = &mut self.lanes[piece.lane];
        lane.note_received(piece.range);
        for (_, crossing) in &mut self.under_way {
            if let Crossing::InLane(number, end) = *crossing
                && number == piece.lane
                && end <= lane.received_up_to()
            {
                *crossing = Crossing::Crossed(now.plus(answer_time(path)));
            }
        }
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

/// How long an answer may take. It may wait behind a cell, or be repaired.
fn answer_time(path: &Path) -> Span {
    let cell = path.time_for(path.cell_len());
    path.round_trip().times(2).plus(cell)
}

/// Whether an envelope proves all that a TAKEN names.
fn is_proven_by(taken: &[u8], envelope: &[u8]) -> bool {
    let body = Envelope::parse(envelope).map(|envelope| envelope.body);
    let (Some(Ok(Frame::Taken(mut named))), Ok(Body::Ack(proofs))) =
        (Frames::new(taken).next(), body)
    else {
        return false;
    };
    named.all(|reference| proofs.into_iter().any(|proof| proof.reference == reference))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::carrier::record::Terms;

    const NOW: Instant = Instant::ZERO;

    fn push(outbox: &mut Outbox, frame: &[u8]) {
        let terms = Terms {
            link: 0,
            bytes_per_second: Some(960),
            round_trip: Span::ZERO,
            is_metered: false,
        };
        outbox.push(NOW, frame, &Path::new(&terms, &terms, Span::ZERO, NOW), 200);
    }

    fn waiting_len(outbox: &Outbox) -> usize {
        outbox.lanes.iter().map(SendLane::waiting_len).sum()
    }

    /// An ENVELOPE frame whose envelope is only a header.
    fn envelope(number: usize) -> Vec<u8> {
        let head = [2, 17, 0, 15, 0, 0x11, 0, 8, 0, 0, 0, 0];
        [&head[..], &(number as u64 + 1).to_le_bytes()].concat()
    }

    #[test]
    fn a_copy_crosses_again_only_once_its_envelope_is_forgotten() {
        let mut outbox = Outbox::default();
        (0..=REMEMBERED).for_each(|number| push(&mut outbox, &envelope(number)));
        let len = waiting_len(&outbox);
        assert_eq!(len, (REMEMBERED + 1) * envelope(0).len());
        push(&mut outbox, &envelope(1));
        assert_eq!(waiting_len(&outbox), len);
        push(&mut outbox, &envelope(0));
        assert_eq!(waiting_len(&outbox), len + envelope(0).len());
        assert_eq!(outbox.under_way.len(), REMEMBERED);
    }

    #[test]
    fn one_taken_too_many_sends_all_that_were_held() {
        let mut outbox = Outbox::default();
        let taken = [3, 9, 0, 1, 1, 2, 3, 4, 5, 6, 7, 8];
        (0..MOST_HELD).for_each(|_| push(&mut outbox, &taken));
        assert_eq!(waiting_len(&outbox), 0);
        push(&mut outbox, &taken);
        assert_eq!(waiting_len(&outbox), (MOST_HELD + 1) * taken.len());
    }
}
