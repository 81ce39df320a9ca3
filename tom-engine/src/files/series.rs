//! Paths that are sent together are offered in their order, and their recipient learns how many are to come.
//! Spec FIL-13, FIL-14.

use tom_core::identity::PublicKey;

use super::{Transfer, Transfers};
use crate::api::TransferState as State;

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

    /// Whether a path that comes before it is still being hashed.
    pub(super) fn is_held_back(&self, transfer: &Transfer) -> bool {
        self.sent_to(transfer.peer).any(|other| {
            other.state == State::Hashing
                && other.place < transfer.place
                && other.more > transfer.more
        })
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
