//! Which cells have arrived, in each direction. Spec: carriers, "Repair".

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::ops::Range;

use tom_core::time::{Instant, Span};

use super::path::Path;
use super::record::Receipt;

/// A cell is lost once one has arrived that left so many cells after it, if that was not at the same time.
const OVERTAKERS: u32 = 3;
/// A receipt waits for no more cells than this, so that two receipts name each cell.
const CELLS_PER_RECEIPT: u32 = 16;

/// Some bytes of a lane.
#[derive(Clone, Debug)]
pub(super) struct Piece {
    pub(super) lane: usize,
    pub(super) range: Range<u64>,
}

/// A cell that awaits its receipt.
#[derive(Debug)]
pub(super) struct Flight {
    pub(super) number: u32,
    pub(super) len: usize,
    /// `None` for a PING.
    pub(super) piece: Option<Piece>,
    /// Nothing waited behind it.
    pub(super) was_last: bool,
}

#[derive(Debug)]
struct Tracked {
    flight: Flight,
    sent: Instant,
    /// [`Flights::delivered`] when it left.
    delivered_before: u64,
}

#[derive(Debug, Default)]
pub(super) struct Flights {
    /// The oldest first.
    all: VecDeque<Tracked>,
    len: usize,
    /// The bytes of all cells that have had a receipt.
    delivered: u64,
}

impl Flights {
    pub(super) const fn len(&self) -> usize {
        self.len
    }

    /// When the newest left.
    pub(super) fn last_sent(&self) -> Option<Instant> {
        Some(self.all.back()?.sent)
    }

    pub(super) fn add(&mut self, now: Instant, flight: Flight) {
        self.len += flight.len;
        self.all.push_back(Tracked {
            flight,
            sent: now,
            delivered_before: self.delivered,
        });
    }

    /// Returns the cells that a receipt settles, and whether each is lost. Spec CAR-14.
    pub(super) fn settle(
        &mut self,
        now: Instant,
        receipt: Receipt,
        path: &mut Path,
    ) -> Vec<(Flight, bool)> {
        let mut newest_first = self.all.iter().rev();
        let Some(newest) = newest_first.find(|it| receipt.names(it.flight.number)) else {
            return Vec::new();
        };
        let (newest_number, newest_sent) = (newest.flight.number, newest.sent);
        let (delivered_before, was_last) = (newest.delivered_before, newest.flight.was_last);
        let is_overtaken = |it: &Tracked| {
            let lead = newest_sent.since(it.sent);
            let is_far = newest_number - it.flight.number >= OVERTAKERS;
            lead > path.reordering() || is_far && lead > Span::ZERO
        };
        let mut settled = Vec::new();
        let mut in_doubt = Vec::new();
        while let Some(it) = self
            .all
            .pop_front_if(|it| it.flight.number <= newest_number)
        {
            let is_lost = !receipt.names(it.flight.number);
            if is_lost && !is_overtaken(&it) {
                in_doubt.push(it);
            } else {
                settled.push((it.flight, is_lost));
            }
        }
        for it in in_doubt.into_iter().rev() {
            self.all.push_front(it);
        }
        for (flight, is_lost) in &settled {
            self.len -= flight.len;
            self.delivered += if *is_lost { 0 } else { flight.len as u64 };
            // A lost PING more likely shows an outage than damage.
            if flight.piece.is_some() {
                path.note_fate(flight.len, *is_lost);
            }
        }
        let took = now.since(newest_sent);
        path.note_round_trip(took);
        path.note_delivery(now, self.delivered - delivered_before, took, was_last);
        settled
    }

    /// Gives all up, since no receipt can name them any more.
    pub(super) fn take_all(&mut self) -> impl Iterator<Item = Flight> {
        self.len = 0;
        self.all.drain(..).map(|it| it.flight)
    }
}

impl Receipt {
    fn names(self, number: u32) -> bool {
        let age = self.newest.checked_sub(number);
        age.and_then(|age| self.bitmap.checked_shr(age))
            .is_some_and(|bits| bits & 1 == 1)
    }
}

/// The receipt that this end owes.
#[derive(Debug, Default)]
pub(super) struct Arrivals {
    receipt: Receipt,
    unreported: u32,
    due: Option<Instant>,
}

impl Arrivals {
    /// Spec CAR-13.
    pub(super) fn note(&mut self, now: Instant, number: u32, delay: Span) {
        let Receipt { newest, bitmap } = &mut self.receipt;
        if number > *newest {
            *bitmap = bitmap.unbounded_shl(number - *newest);
            *newest = number;
        }
        *bitmap |= 1_u32.unbounded_shl(*newest - number);
        self.unreported = self.unreported.saturating_add(1);
        if self.unreported >= CELLS_PER_RECEIPT {
            self.due = Some(now);
        }
        self.due.get_or_insert(now.plus(delay));
    }

    pub(super) fn hurry(&mut self, now: Instant) {
        self.due = self.due.map(|due| due.min(now));
    }

    pub(super) const fn due(&self) -> Option<Instant> {
        self.due
    }

    pub(super) fn take(&mut self) -> Option<Receipt> {
        self.unreported = 0;
        self.due.take().map(|_| self.receipt)
    }
}
