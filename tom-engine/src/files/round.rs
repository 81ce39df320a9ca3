//! This room's turn: every transfer goes on, those that are too old end, and all changes are reported.

use alloc::vec::Vec;

use tom_core::time::{Instant, Span, UnixTime};

use super::watchers::Watchers;
use super::{Transfer, Transfers};
use crate::context::Context;
use crate::output::{FileJob, FileStep, Output};
use crate::services::Services;
use crate::streams::Streams;

/// Transfers expire by wall time, for which there is no timer. So the room looks this often while it has any transfer.
const SWEEP_EVERY: Span = Span::from_secs(600);
/// The most transfers that have ended and are still listed.
pub(super) const MAX_ENDED: usize = 256;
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
    /// Whether a transfer may have left room for another.
    pub(super) has_changes: bool,
    /// Whether the unanswered offers may be others now.
    has_incoming_changes: bool,
    pub(super) watchers: &'a mut Watchers,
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

    /// Takes note that a transfer has a new state, which has been stored.
    pub(super) fn note_change(&mut self, transfer: &Transfer) {
        self.has_changes = true;
        self.has_incoming_changes |= !transfer.is_outgoing();
        if transfer.has_ended() {
            self.watchers.answer(self.cx, transfer);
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

/// Among ended transfers, the lowest leaves the list first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Rank {
    /// The other end waits for that notice, which only a listed transfer sends.
    owes_notice: bool,
    /// Offers that the user never took go first, so that others cannot push out the user's own transfers.
    is_wanted: bool,
    moved: UnixTime,
    place: u32,
}

impl Rank {
    const fn of(transfer: &Transfer) -> Self {
        Self {
            owes_notice: !transfer.notice.is_empty(),
            is_wanted: !transfer.path.is_empty(),
            moved: transfer.moved,
            place: transfer.place,
        }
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
        let mut watchers = core::mem::replace(&mut self.watchers, Watchers::new());
        let mut round = Round {
            cx,
            streams,
            services,
            buffered_pieces: self.buffered_pieces_each(),
            has_changes: false,
            has_incoming_changes: false,
            watchers: &mut watchers,
            last_ticket: self.last_ticket,
            wake_at: None,
        };
        self.sweep(&mut round);
        for transfer in self.all.values_mut() {
            transfer.run(&mut round);
        }
        self.make_offers(&mut round);
        self.comeback.run(&mut round, self.all.values());
        for transfer in self.all.values_mut() {
            transfer.report(&mut round);
        }
        if round.has_changes {
            self.start_queued(round.cx);
        }
        self.expire_queued(round.cx);
        if let Some(deadline) = self.queue.deadline {
            round.wake_at(deadline);
        }
        self.unlist_surplus(round.cx);
        if !self.all.is_empty() || !self.archive.is_empty() {
            round.wake_at(round.cx.now().plus(SWEEP_EVERY));
        }
        self.last_ticket = round.last_ticket;
        self.wake_at = round.wake_at;
        let has_incoming_changes = round.has_incoming_changes;
        self.watchers = watchers;
        if has_incoming_changes {
            self.answer_watchers_of_offers(cx);
        }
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

    /// Takes the ended transfers beyond [`MAX_ENDED`] off the list. Those that the user has wanted are archived.
    pub(super) fn unlist_surplus(&mut self, cx: &mut dyn Context) {
        // An end that has not been reported yet is not in the store either.
        let is_over = |transfer: &&Transfer| transfer.has_ended() && !transfer.is_changed;
        for _ in MAX_ENDED..self.all.values().filter(is_over).count() {
            let ended = self.all.values().filter(is_over);
            let lowest = ended.min_by_key(|it| Rank::of(it)).map(|it| it.id);
            let Some(transfer) = lowest.and_then(|id| self.all.remove(&id)) else {
                return;
            };
            if Rank::of(&transfer).is_wanted {
                self.archive.add(&transfer);
            } else {
                transfer.unstore(cx);
            }
        }
    }
}
