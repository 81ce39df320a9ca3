//! One link over a carrier: it outlasts sessions, and ends when either node restarts or the peer falls silent.
//! Spec: carriers, "Repair"; carriers, "Liveness".

use alloc::vec::Vec;

use tom_core::api::{LinkId, SpareLink};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::lanes::ReceiveLane;
use super::outbox::Outbox;
use super::path::Path;
use super::record::{LANES, PIECE_HEAD, Record};
use super::repair::{Arrivals, Flight, Flights, Piece};
use super::sessions::OVERHEAD;

/// A link that is neither metered nor on a bus sends a PING after this much silence. Spec CAR-17.
const KEEP_ALIVE: Span = Span::from_secs(25);
/// A link ends after so many timeouts without a receipt, and no sooner than this. Spec CAR-18.
const TIMEOUTS_UNTIL_DEAD: u64 = 8;
const LEAST_UNTIL_DEAD: Span = Span::from_secs(30);

#[derive(Debug)]
pub(super) struct Link {
    pub(super) id: LinkId,
    /// What both ends call it.
    pub(super) number: u64,
    pub(super) peer: PublicKey,
    pub(super) path: Path,
    pub(super) outbox: Outbox,
    inbox: [ReceiveLane; LANES],
    flights: Flights,
    arrivals: Arrivals,
    heard: Instant,
    /// Since when it has waited for a receipt.
    waits_since: Option<Instant>,
    owes_ping: bool,
    /// The timeouts since the last receipt.
    timeouts: u32,
    /// The cells whose bytes have had to be sent again, until the line takes this count.
    pub(super) repeats: u64,
}

impl Link {
    pub(super) fn new(id: LinkId, number: u64, peer: PublicKey, path: Path, now: Instant) -> Self {
        Self {
            id,
            number,
            peer,
            path,
            outbox: Outbox::default(),
            inbox: Default::default(),
            flights: Flights::default(),
            arrivals: Arrivals::default(),
            heard: now,
            waits_since: None,
            owes_ping: false,
            timeouts: 0,
            repeats: 0,
        }
    }

    /// What the core is told of it.
    pub(super) fn description(&self) -> SpareLink {
        SpareLink {
            link: self.id,
            bytes_per_second: self.path.speed(),
            round_trip: self.path.round_trip(),
            is_metered: self.path.is_metered,
        }
    }

    /// Cells are numbered anew in each session. Spec CAR-8.
    pub(super) fn change_session(&mut self, now: Instant) {
        for piece in self.flights.take_all().filter_map(|flight| flight.piece) {
            self.outbox.lanes[piece.lane].note_lost(piece.range);
        }
        self.arrivals = Arrivals::default();
        self.note_answer(now);
    }

    const fn note_answer(&mut self, now: Instant) {
        self.heard = now;
        self.timeouts = 0;
        self.owes_ping = false;
        self.waits_since = if self.flights.len() > 0 {
            Some(now)
        } else {
            None
        };
    }

    /// Takes a record of the cell with this number. Returns the frames that it completes.
    pub(super) fn receive(
        &mut self,
        now: Instant,
        number: u32,
        record: Record<'_>,
    ) -> Vec<Vec<u8>> {
        self.heard = now;
        let delay = self.path.receipt_delay();
        match record {
            Record::Frames(frames) => return [frames.to_vec()].into(),
            Record::Piece {
                lane,
                offset,
                bytes,
            } => {
                if self.inbox[lane].insert(offset, bytes) {
                    self.arrivals.note(now, number, delay);
                }
                return core::iter::from_fn(|| self.inbox[lane].next_frame()).collect();
            }
            Record::Ping => self.arrivals.note(now, number, Span::ZERO),
            Record::Receipt(receipt) => {
                let settled = self.flights.settle(now, receipt, &mut self.path);
                if !settled.is_empty() {
                    self.note_answer(now);
                }
                for (flight, is_lost) in settled {
                    match flight.piece {
                        Some(it) if is_lost => {
                            self.repeats += 1;
                            self.outbox.lanes[it.lane].note_lost(it.range);
                        }
                        Some(it) => self.outbox.note_received(now, it, &self.path),
                        None => {}
                    }
                }
            }
            Record::Terms(_) | Record::Closed => {}
        }
        Vec::new()
    }

    pub(super) fn acknowledge_now(&mut self, now: Instant) {
        self.arrivals.hurry(now);
    }

    fn lane_to_send(&self, cell_len: usize) -> Option<usize> {
        let has_window = self.flights.len() < self.path.window(cell_len);
        self.outbox.next_lane().filter(|_| has_window)
    }

    /// From when on it has a cell to send.
    pub(super) fn cell_due(&self, cell_len: usize) -> Option<Instant> {
        let has_frames =
            !self.outbox.unrepaired.is_empty() || self.lane_to_send(cell_len).is_some();
        if has_frames || self.owes_ping {
            return Some(Instant::ZERO);
        }
        self.arrivals.due()
    }

    /// The records of the next cell, which has this number and at most this length.
    pub(super) fn next_cell(&mut self, now: Instant, number: u32, cell_len: usize) -> Vec<u8> {
        self.outbox.release_held();
        let mut records = Vec::new();
        if let Some(receipt) = self.arrivals.take() {
            Record::Receipt(receipt).write(&mut records);
        }
        if !self.outbox.unrepaired.is_empty() {
            records.append(&mut self.outbox.unrepaired);
            return records;
        }
        let mut piece = None;
        if let Some(lane) = self.lane_to_send(cell_len) {
            let room = cell_len - OVERHEAD - PIECE_HEAD - records.len();
            let (range, bytes) = self.outbox.lanes[lane].next_piece(room);
            let record = Record::Piece {
                lane,
                offset: range.start as u32,
                bytes: &bytes,
            };
            record.write(&mut records);
            piece = Some(Piece { lane, range });
        } else if self.owes_ping {
            Record::Ping.write(&mut records);
        } else {
            return records;
        }
        self.owes_ping = false;
        self.waits_since.get_or_insert(now);
        let flight = Flight {
            number,
            len: records.len() + OVERHEAD,
            piece,
            was_last: self.outbox.next_lane().is_none(),
        };
        self.flights.add(now, flight);
        records
    }

    /// When it asks whether its cells have arrived, or its peer is there. Spec CAR-14, CAR-17.
    fn ping_at(&self, cell_len: usize) -> Option<Instant> {
        if self.owes_ping {
            return None;
        }
        let timeout = self.path.timeout(cell_len);
        match self.flights.last_sent() {
            Some(sent) => Some(sent.plus(timeout.times(1 << self.timeouts.min(1)))),
            None if self.path.is_silent_at_rest => None,
            None => Some(self.heard.plus(KEEP_ALIVE.max(timeout))),
        }
    }

    fn dead_at(&self, cell_len: usize) -> Option<Instant> {
        let wait = self.path.timeout(cell_len).times(TIMEOUTS_UNTIL_DEAD);
        Some(self.waits_since?.plus(wait.max(LEAST_UNTIL_DEAD)))
    }

    pub(super) fn deadline(&self, cell_len: usize) -> Option<Instant> {
        let deadlines = [
            self.ping_at(cell_len),
            self.dead_at(cell_len),
            self.outbox.held_until,
        ];
        deadlines.into_iter().flatten().min()
    }

    /// Returns false if the link has ended.
    pub(super) fn tick(&mut self, now: Instant, cell_len: usize) -> bool {
        if self.outbox.held_until.is_some_and(|at| at <= now) {
            self.outbox.release_held();
        }
        if self.ping_at(cell_len).is_some_and(|at| at <= now) {
            self.owes_ping = true;
            self.timeouts = self.timeouts.saturating_add(1);
            self.waits_since.get_or_insert(now);
        }
        self.dead_at(cell_len).is_none_or(|at| now < at)
    }
}
