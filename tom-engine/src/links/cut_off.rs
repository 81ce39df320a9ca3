//! Neighbours that were cut off when this node's network changed.
//!
//! They may be dialling its old address, so this node dials them where they were last seen.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use crate::sorted::SortedMap;

/// The capacity. Further neighbours have to find this node themselves.
const CAPACITY: usize = 64;
/// A link lost within this time of a change is attributed to it.
const UNSETTLED: Span = Span::from_secs(30);
/// The wait for a dial to end, which is also the first retry interval. It doubles up to the maximum.
const FIRST_WAIT: Span = Span::from_secs(10);
const LONGEST_WAIT: Span = Span::from_secs(60);
/// The maximum number of dials to a silent peer.
const MAX_DIALS: u32 = 8;

#[derive(Debug)]
struct LostNeighbour {
    at: SocketAddr,
    due: Instant,
    wait: Span,
    dials: u32,
}

/// The neighbours to dial again.
#[derive(Debug, Default)]
pub(crate) struct CutOff {
    lost: SortedMap<PublicKey, LostNeighbour>,
    /// When the network last changed.
    changed: Option<Instant>,
    /// There is no network.
    offline: bool,
}

impl CutOff {
    /// The network is gone. Neighbours lost from now on are dialled when it returns.
    pub(crate) fn network_gone(&mut self) {
        self.offline = true;
    }

    /// There is another network: everybody may be reached now.
    pub(crate) fn network_new(&mut self, now: Instant) {
        self.offline = false;
        self.changed = Some(now);
        for neighbour in self.lost.values_mut() {
            neighbour.due = now;
            neighbour.wait = FIRST_WAIT;
        }
    }

    /// Whether a link that is lost now is lost because of the network.
    pub(crate) fn is_unsettled(&self, now: Instant) -> bool {
        self.offline || self.changed.is_some_and(|at| now.since(at) < UNSETTLED)
    }

    /// Somebody was cut off.
    pub(crate) fn add(&mut self, peer: PublicKey, at: SocketAddr, now: Instant) {
        if self.lost.len() < CAPACITY {
            let neighbour = LostNeighbour {
                at,
                due: now,
                wait: FIRST_WAIT,
                dials: 0,
            };
            self.lost.insert(peer, neighbour);
        }
    }

    /// Somebody is here again.
    pub(crate) fn found(&mut self, peer: &PublicKey) {
        self.lost.remove(peer);
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let due = self.lost.values().map(|neighbour| neighbour.due);
        due.min().filter(|_| !self.offline)
    }

    /// The peers to dial now, with their addresses.
    pub(crate) fn due(&mut self, now: Instant) -> Vec<(PublicKey, SocketAddr)> {
        if self.offline {
            return Vec::new();
        }
        self.lost
            .retain(|_, neighbour| neighbour.dials < MAX_DIALS || neighbour.due > now);
        let due = self
            .lost
            .iter_mut()
            .filter(|(_, neighbour)| neighbour.due <= now);
        due.map(|(peer, neighbour)| {
            neighbour.dials += 1;
            neighbour.due = now.plus(neighbour.wait);
            neighbour.wait = neighbour.wait.times(2).min(LONGEST_WAIT);
            (*peer, neighbour.at)
        })
        .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    #[test]
    fn a_lost_neighbour_is_dialled_when_there_is_a_network_until_it_answers_or_for_some_minutes() {
        let peer = key(1);
        let at = SocketAddr::from(([192, 0, 2, 7], 1));
        let now = |secs: u64| Instant::from_millis(secs * 1_000);
        let mut cut_off = CutOff::default();
        assert!(!cut_off.is_unsettled(now(0)));
        cut_off.network_gone();
        assert!(cut_off.is_unsettled(now(100)));
        cut_off.add(peer, at, now(100));
        assert_eq!(cut_off.due(now(101)), []);
        cut_off.network_new(now(110));
        assert_eq!(cut_off.due(now(110)), [(peer, at)]);
        assert_eq!(cut_off.due(now(111)), []);
        let dials = (111..2_000).filter(|secs| !cut_off.due(now(*secs)).is_empty());
        assert_eq!(dials.count(), 7);
        assert!(cut_off.lost.is_empty());
        assert!(!cut_off.is_unsettled(now(140)));
        cut_off.add(peer, at, now(140));
        cut_off.found(&peer);
        assert_eq!(cut_off.due(now(141)), []);
    }
}
