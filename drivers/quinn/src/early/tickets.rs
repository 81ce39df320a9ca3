//! The session tickets that this node holds, by the identity that issued them. They stay in memory.

use std::collections::VecDeque;
use std::net::SocketAddr;
use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::keys::PeerId;

/// How many peers' tickets are held. The peer that was reached longest ago makes room.
const PEERS: usize = 256;

struct Known<T> {
    peer: PeerId,
    addr: SocketAddr,
    session: T,
    /// A ticket went unanswered. The other one is saved for the next network.
    tried: bool,
}

/// `T` holds the tickets of one peer.
pub(crate) struct Tickets<T>(Mutex<VecDeque<Known<T>>>);

impl<T: Clone> Tickets<T> {
    pub(crate) fn new() -> Self {
        Self(Mutex::default())
    }

    /// Remembers a dial that proved `peer`.
    pub(crate) fn insert(&self, peer: PeerId, addr: SocketAddr, session: T) {
        let mut known = self.lock();
        known.retain(|it| it.peer != peer);
        if known.len() >= PEERS {
            known.pop_front();
        }
        known.push_back(Known {
            peer,
            addr,
            session,
            tried: false,
        });
    }

    /// The session to resume. A ticket works once, so it is spent only where the peer last answered. Spec QLK-6.
    pub(crate) fn take(&self, peer: &PeerId, addr: SocketAddr) -> Option<T> {
        let mut known = self.lock();
        let fits = |it: &&mut Known<T>| it.peer == *peer && it.addr == addr && !it.tried;
        let found = known.iter_mut().find(fits)?;
        found.tried = true;
        Some(found.session.clone())
    }

    pub(crate) fn network_changed(&self) {
        self.lock().iter_mut().for_each(|it| it.tried = false);
    }

    fn lock(&self) -> MutexGuard<'_, VecDeque<Known<T>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(number: usize) -> PeerId {
        std::array::from_fn(|at| number.to_le_bytes()[at % 2])
    }

    fn at(port: u16) -> SocketAddr {
        ([192, 0, 2, 1], port).into()
    }

    #[test]
    fn a_ticket_is_offered_to_its_issuer_alone_and_once_per_network() {
        let tickets = Tickets::new();
        tickets.insert(peer(1), at(1), ());
        assert_eq!(tickets.take(&peer(2), at(1)), None);
        assert_eq!(tickets.take(&peer(1), at(2)), None);
        assert_eq!(tickets.take(&peer(1), at(1)), Some(()));
        assert_eq!(tickets.take(&peer(1), at(1)), None);
        tickets.network_changed();
        assert_eq!(tickets.take(&peer(1), at(1)), Some(()));
    }

    // Covers: QLK-6
    #[test]
    fn a_full_store_forgets_the_peer_reached_longest_ago() {
        let tickets = Tickets::new();
        for number in (0..PEERS).chain([0, PEERS]) {
            tickets.insert(peer(number), at(1), number);
        }
        assert_eq!(tickets.lock().len(), PEERS);
        assert_eq!(tickets.take(&peer(1), at(1)), None);
        assert_eq!(tickets.take(&peer(0), at(1)), Some(0));
    }
}
