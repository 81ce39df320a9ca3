//! Paths that are sent together are offered in their order, and their recipient learns how many are to come.
//! Spec FIL-13, FIL-14.

use alloc::format;

use tom_core::identity::PublicKey;

use super::notices::MAX_OFFERS_OF_SENDER;
use super::round::Round;
use super::{MAX_WAITING, Transfer, Transfers};
use crate::api::{Code, RequestError, TransferState as State};
use crate::streams::is_within_share;

impl Transfers {
    /// The place of a new transfer.
    pub(super) const fn next_place(&mut self) -> u32 {
        self.last_place = self.last_place.saturating_add(1);
        self.last_place
    }

    fn sent_to(&self, peer: PublicKey) -> impl Iterator<Item = &Transfer> + Clone {
        let is_theirs = move |transfer: &&Transfer| transfer.peer == peer && transfer.is_outgoing();
        self.all.values().filter(is_theirs)
    }

    /// Those that were sent together with it, and come before it.
    fn before(&self, transfer: &Transfer) -> impl Iterator<Item = &Transfer> {
        self.sent_to(transfer.peer)
            .filter(|other| other.place < transfer.place && other.more > transfer.more)
    }

    pub(super) fn is_held_back(&self, transfer: &Transfer) -> bool {
        self.before(transfer)
            .any(|other| other.state == State::Hashing)
    }

    /// Whether one more offer could wait for its turn.
    pub(super) fn check_room_to_wait(&self, peer: &PublicKey) -> Result<(), RequestError> {
        let waiting = self.all.values().filter(|transfer| transfer.is_waiting());
        let in_all = waiting.clone().count() + self.backlog.entries().len();
        let for_peer = waiting.filter(|transfer| transfer.peer == *peer).count()
            + self.backlog.to(peer, 0).len();
        if is_within_share(MAX_WAITING, in_all, for_peer) {
            return Ok(());
        }
        let why = format!(
            "{for_peer} offers wait for this peer, and {in_all} in all; send the other files as one folder"
        );
        Err(RequestError::coded(Code::Limit, why))
    }

    /// A refused offer would be repeated after a wait, and later ones would overtake it. It would also take the room of
    /// messages to that peer.
    pub(super) fn would_be_refused(&self, transfer: &Transfer) -> bool {
        if transfer.peer == self.own {
            return false;
        }
        let is_unanswered = |other: &&Transfer| {
            other.place < transfer.place && other.state == State::Offered && other.error.is_none()
        };
        let waiting = self
            .backlog
            .to(&transfer.peer, 0)
            .iter()
            .take(MAX_OFFERS_OF_SENDER);
        let waiting = waiting.map(|entry| &*entry.transfer);
        let earlier = self.sent_to(transfer.peer).chain(waiting);
        earlier.filter(is_unanswered).count() >= MAX_OFFERS_OF_SENDER
    }

    /// Puts the offers that wait into the backlog, and sends those for which their recipient now has room.
    pub(super) fn release_offers(&mut self, round: &mut Round<'_>) {
        for (_, mut transfer) in self.all.take_if(|_, transfer| transfer.is_waiting()) {
            transfer.report(round);
            self.backlog.add(transfer);
        }
        let mut at = 0;
        while let Some(first) = self.backlog.entries().get(at) {
            if self.would_be_refused(&first.transfer) {
                at += self.backlog.to(&first.transfer.peer, 0).len();
                continue;
            }
            let mut transfer = self.backlog.take(at);
            transfer.awaits_room = false;
            transfer.send_notice(round);
            self.all.insert(transfer.id, transfer);
            round.has_changes = true;
        }
    }

    /// How many transfers follow the one at this place: those under way, and those that the user has announced.
    pub(super) fn count_following(&self, peer: PublicKey, place: u32) -> u32 {
        let waiting = self.backlog.to(&peer, place.saturating_add(1));
        let mut last = waiting.last().map(|entry| &*entry.transfer);
        let mut under_way = waiting.len() as u32;
        for other in self.sent_to(peer) {
            under_way += u32::from(other.place > place && !other.has_ended());
            if last.is_none_or(|last| last.place <= other.place) {
                last = Some(other);
            }
        }
        under_way.saturating_add(last.map_or(0, |last| last.more))
    }
}
