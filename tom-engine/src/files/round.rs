//! This room's turn: every transfer goes on, those that are too old are forgotten, and all changes are reported.

use alloc::vec::Vec;

use tom_core::time::{Instant, Span, UnixTime};

use super::{Transfer, TransferId, Transfers};
use crate::context::Context;
use crate::output::{FileJob, FileStep, Output};
use crate::services::Services;
use crate::sorted::{SortedMap, sort_by};
use crate::streams::Streams;

/// A transfer is forgotten this long after it last moved.
const KEPT_FOR: Span = Span::from_secs(24 * 3_600);
/// That is wall time, for which there is no timer. So the room looks this often while it has any transfer.
const SWEEP_EVERY: Span = Span::from_secs(600);
/// The most transfers that have ended and are still listed.
const MAX_ENDED: usize = 256;
/// The pieces that wait between the disk and the stream: 8 MiB for all transfers, and 256 KiB to 4 MiB for one.
const BUFFERED_PIECES: u64 = 128;
const MIN_BUFFERED_PIECES_EACH: u64 = 4;
const MAX_BUFFERED_PIECES_EACH: u64 = 64;

/// What a transfer may use while it runs.
pub(super) struct Round<'a> {
    pub(super) cx: &'a mut dyn Context,
    pub(super) streams: &'a mut Streams,
    pub(super) services: &'a mut Services,
    /// How many pieces each transfer may hold between its disk and its stream.
    pub(super) buffered_pieces: u64,
    last_ticket: u64,
    /// The earliest time for which a transfer has asked.
    wake_at: Option<Instant>,
}

impl Round<'_> {
    /// Asks for a round at this time. Each round starts without any, so a transfer that still waits asks again.
    pub(super) fn wake_at(&mut self, time: Instant) {
        if self.wake_at.is_none_or(|earliest| time < earliest) {
            self.wake_at = Some(time);
        }
    }

    /// Gives the driver a job, and returns its ticket.
    pub(super) fn start_job(&mut self, steps: Vec<FileStep>) -> u64 {
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        let job = FileJob { ticket, steps };
        self.cx.outputs().push(Output::File(job));
        ticket
    }
}

/// Among ended transfers, the lowest is forgotten first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// Offers that the user never took go first, so that others cannot push out the user's own transfers.
    is_wanted: bool,
    moved: UnixTime,
}

impl Rank {
    const fn of(transfer: &Transfer) -> Self {
        Self {
            is_wanted: !transfer.path.is_empty(),
            moved: transfer.moved,
        }
    }
}

/// The ended transfers beyond [`MAX_ENDED`].
struct Surplus {
    count: usize,
    highest: Option<Rank>,
}

impl Surplus {
    fn among(all: &SortedMap<TransferId, Transfer>) -> Self {
        let ended = all.values().filter(|transfer| transfer.has_ended());
        let mut ranks: Vec<Rank> = ended.map(Rank::of).collect();
        sort_by(&mut ranks, Ord::cmp);
        let count = ranks.len().saturating_sub(MAX_ENDED);
        let highest = ranks[..count].last().copied();
        Self { count, highest }
    }

    /// Whether this is one of them. Several may have the highest rank, so they are counted off too.
    fn claims(&mut self, transfer: &Transfer) -> bool {
        let is_low = self
            .highest
            .is_some_and(|highest| Rank::of(transfer) <= highest);
        let is_surplus = self.count > 0 && transfer.has_ended() && is_low;
        if is_surplus {
            self.count -= 1;
        }
        is_surplus
    }
}

impl Transfers {
    pub(crate) fn run(
        &mut self,
        cx: &mut dyn Context,
        streams: &mut Streams,
        services: &mut Services,
    ) {
        self.take_pulls(cx, streams);
        let mut round = Round {
            cx,
            streams,
            services,
            buffered_pieces: self.buffered_pieces_each(),
            last_ticket: self.last_ticket,
            wake_at: None,
        };
        self.run_or_forget_each(&mut round);
        self.make_offers(&mut round);
        self.comeback.run(&mut round, self.all.values());
        for transfer in self.all.values_mut() {
            transfer.report(&mut round);
        }
        if !self.all.is_empty() {
            round.wake_at(round.cx.now().plus(SWEEP_EVERY));
        }
        self.last_ticket = round.last_ticket;
        self.wake_at = round.wake_at;
    }

    /// Senders ask their recipients, as they do after the node's first link.
    pub(crate) const fn on_return(&mut self) {
        self.comeback = super::Comeback::new();
    }

    fn buffered_pieces_each(&self) -> u64 {
        let transfers = self.all.values();
        let streaming = transfers.filter(|transfer| transfer.stream.is_some());
        let share = BUFFERED_PIECES / streaming.count().max(1) as u64;
        share.clamp(MIN_BUFFERED_PIECES_EACH, MAX_BUFFERED_PIECES_EACH)
    }

    fn run_or_forget_each(&mut self, round: &mut Round<'_>) {
        let time = round.cx.steady_time(KEPT_FOR);
        let mut surplus = Surplus::among(&self.all);
        self.all.retain(|_, transfer| {
            // One that has just changed gets a new time when it is reported.
            let has_expired = !transfer.is_changed && transfer.moved.plus(KEPT_FOR) <= time;
            if surplus.claims(transfer) || has_expired {
                transfer.stop(round);
                transfer.unstore(round.cx);
                return false;
            }
            transfer.run(round);
            true
        });
    }
}
