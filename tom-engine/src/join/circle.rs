//! Tracks neighbours and friends, and decides whom to dial.

use alloc::collections::BTreeSet;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::sorted::SortedMap;

/// A link that lasted this long counts as a success. Losing it starts a new search.
const STEADY: Span = Span::from_secs(10);
/// The most friends that a running node makes by writing. One that writes to more people keeps none of them linked.
const MAX_CORRESPONDENTS: usize = 256;
/// The most friends of any kind.
const MAX_FRIENDS: usize = 1_024;

/// A peer's dial priority, highest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Wanted {
    /// A friend who is missing.
    Friend,
    /// Anybody, for a node that has no link.
    Stranger,
    /// Not to be dialled.
    No,
}

/// A node's neighbours and friends.
#[derive(Debug)]
pub(super) struct Circle {
    pub(super) own: PublicKey,
    /// Those that this node has written to or was invited by.
    friends: BTreeSet<PublicKey>,
    correspondents: usize,
    linked_since: SortedMap<PublicKey, Instant>,
}

impl Circle {
    pub(super) const fn new(own: PublicKey, friends: BTreeSet<PublicKey>) -> Self {
        Self {
            own,
            friends,
            correspondents: 0,
            linked_since: SortedMap::new(),
        }
    }

    pub(super) fn linked(&mut self, peer: PublicKey, now: Instant) {
        self.linked_since.entry(peer).or_insert(now);
    }

    /// Returns whether the link had lasted.
    pub(super) fn unlinked(&mut self, peer: &PublicKey, now: Instant) -> bool {
        let since = self.linked_since.remove(peer);
        since.is_some_and(|since| now.since(since) >= STEADY)
    }

    pub(super) fn links(&self) -> usize {
        self.linked_since.len()
    }

    pub(super) fn is_alone(&self) -> bool {
        self.linked_since.is_empty()
    }

    /// Returns false if there is no room.
    pub(super) fn invited_by(&mut self, peer: PublicKey) -> bool {
        if self.friends.len() < MAX_FRIENDS {
            self.friends.insert(peer);
        }
        self.is_friend(&peer)
    }

    /// Returns whether that made a new friend.
    pub(super) fn written_to(&mut self, peer: PublicKey) -> bool {
        let new = self.correspondents < MAX_CORRESPONDENTS && self.friends.insert(peer);
        self.correspondents += usize::from(new);
        new
    }

    pub(super) fn unfriend(&mut self, is_chosen: &dyn Fn(&PublicKey) -> bool) {
        self.friends.retain(|friend| !is_chosen(friend));
    }

    pub(super) fn is_friend(&self, peer: &PublicKey) -> bool {
        self.friends.contains(peer)
    }

    pub(super) fn missing_friends(&self) -> impl Iterator<Item = PublicKey> {
        let friends = self.friends.iter().copied();
        friends.filter(|friend| self.wants(friend) == Wanted::Friend)
    }

    /// A node without a link dials anybody. Otherwise it dials only missing friends.
    pub(super) fn wants(&self, peer: &PublicKey) -> Wanted {
        if *peer == self.own {
            Wanted::No
        } else if self.is_friend(peer) && !self.linked_since.contains_key(peer) {
            Wanted::Friend
        } else if self.is_alone() {
            Wanted::Stranger
        } else {
            Wanted::No
        }
    }
}
