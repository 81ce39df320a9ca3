//! Paths that are sent together are offered in their order, and their recipient learns how many are to come.
//! Spec FIL-13, FIL-14.

use alloc::vec::Vec;

use tom_core::identity::PublicKey;

use super::notices::MAX_OFFERS_OF_SENDER;
use super::round::Round;
use super::{Transfer, Transfers};
use crate::api::TransferState as State;
use crate::sorted::sort_by;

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

    /// A refused offer would be repeated after a wait, and later ones would overtake it.
    pub(super) fn would_be_refused(&self, transfer: &Transfer) -> bool {
        let is_unanswered =
            |other: &&Transfer| other.state == State::Offered && other.error.is_none();
        self.before(transfer).filter(is_unanswered).count() >= MAX_OFFERS_OF_SENDER
    }

    /// Sends the offers for which their recipient now has room.
    pub(super) fn release_offers(&mut self, round: &mut Round<'_>) {
        let mut due = Vec::new();
        for transfer in self.all.values() {
            if transfer.awaits_room && !self.would_be_refused(transfer) {
                due.push((transfer.place, transfer.id));
            }
        }
        sort_by(&mut due, Ord::cmp);
        for (_, id) in due {
            if let Some(transfer) = self.all.get_mut(&id) {
                transfer.awaits_room = false;
                transfer.send_notice(round);
            }
        }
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
