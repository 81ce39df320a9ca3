//! Paths that are sent together are offered in their order, and their recipient learns how many are to come.
//! Spec FIL-13, FIL-14.

use alloc::{format, vec::Vec};

use tom_core::identity::PublicKey;

use super::notices::MAX_OFFERS_OF_SENDER;
use super::round::Round;
use super::{MAX_WAITING, MAX_WITH_PEER, Transfer, TransferId, Transfers};
use crate::api::{Code, RequestError, TransferState as State};
use crate::streams::is_within_share;

impl Transfers {
    /// The place of a new transfer.
    pub(super) fn next_place(&self) -> u32 {
        let last = self.all.values().map(|transfer| transfer.place).max();
        last.map_or(0, |last| last.saturating_add(1))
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
        let in_all = waiting.clone().count();
        let for_peer = waiting.filter(|transfer| transfer.peer == *peer).count();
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
        let unanswered = self.sent_to(transfer.peer).filter(|other| {
            other.place < transfer.place && other.state == State::Offered && other.error.is_none()
        });
        let of_series = unanswered
            .clone()
            .filter(|other| other.more > transfer.more);
        of_series.count() >= MAX_OFFERS_OF_SENDER || unanswered.count() >= MAX_WITH_PEER
    }

    /// Sends the offers for which their recipient now has room.
    pub(super) fn release_offers(&mut self, round: &mut Round<'_>) {
        while let Some(id) = self.next_to_release()
            && let Some(transfer) = self.all.get_mut(&id)
        {
            transfer.awaits_room = false;
            transfer.send_notice(round);
        }
    }

    /// Thousands may wait, so only the first one for each recipient is examined.
    fn next_to_release(&self) -> Option<TransferId> {
        let mut firsts: Vec<&Transfer> = Vec::new();
        for transfer in self.all.values().filter(|transfer| transfer.is_waiting()) {
            match firsts.iter_mut().find(|first| first.peer == transfer.peer) {
                Some(first) if transfer.place < first.place => *first = transfer,
                Some(_) => {}
                None => firsts.push(transfer),
            }
        }
        let next = firsts.iter().find(|first| !self.would_be_refused(first))?;
        Some(next.id)
    }

    /// How many transfers follow the one at this place: those under way, and those that the user has announced.
    pub(super) fn count_following(&self, peer: PublicKey, place: u32) -> u32 {
        let all = self.sent_to(peer);
        let last = all.clone().max_by_key(|transfer| transfer.place);
        let announced = last.map_or(0, |last| last.more);
        let under_way = all.filter(|other| other.place > place && !other.has_ended());
        announced.saturating_add(under_way.count() as u32)
    }
}
