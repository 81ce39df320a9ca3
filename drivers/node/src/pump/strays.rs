//! Neighbours that were cut off when this node's network changed.
//!
//! They may be dialling its old address, so this node dials them where they were last seen.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

/// The capacity. Further neighbours have to find this node themselves.
const MOST: usize = 64;
/// A link lost within this time of a change is attributed to it.
const UNSETTLED: Span = Span::from_secs(30);
/// The wait for a dial to end, which is also the first retry interval. It doubles up to the maximum.
const FIRST: Span = Span::from_secs(10);
const LONGEST: Span = Span::from_secs(60);
/// The maximum number of dials to a silent peer.
const CALLS: u32 = 8;

#[derive(Debug)]
struct Stray {
    at: SocketAddr,
    due: Instant,
    wait: Span,
    calls: u32,
}

/// The neighbours to dial again.
#[derive(Debug, Default)]
pub(crate) struct Strays {
    strays: BTreeMap<PublicKey, Stray>,
    /// When the network last changed.
    changed: Option<Instant>,
    /// There is no network.
    cut_off: bool,
}

impl Strays {
    /// The network is gone. Neighbours lost from now on are dialled when it returns.
    pub(crate) fn network_gone(&mut self) {
        self.cut_off = true;
    }

    /// There is another network: everybody may be reached now.
    pub(crate) fn network_new(&mut self, now: Instant) {
        self.cut_off = false;
        self.changed = Some(now);
        for stray in self.strays.values_mut() {
            (stray.due, stray.wait) = (now, FIRST);
        }
    }

    /// Whether a link that is lost now is lost because of the network.
    pub(crate) fn is_unsettled(&self, now: Instant) -> bool {
        self.cut_off || self.changed.is_some_and(|at| now.since(at) < UNSETTLED)
    }

    /// Somebody was cut off.
    pub(crate) fn lost(&mut self, peer: PublicKey, at: SocketAddr, now: Instant) {
        if self.strays.len() < MOST {
            let stray = Stray {
                at,
                due: now,
                wait: FIRST,
                calls: 0,
            };
            self.strays.insert(peer, stray);
        }
    }

    /// Somebody is here again.
    pub(crate) fn found(&mut self, peer: &PublicKey) {
        self.strays.remove(peer);
    }

    /// The peers to dial now, with their addresses.
    pub(crate) fn due(&mut self, now: Instant) -> Vec<(PublicKey, SocketAddr)> {
        if self.cut_off {
            return Vec::new();
        }
        self.strays
            .retain(|_, stray| stray.calls < CALLS || stray.due > now);
        let due = self.strays.iter_mut().filter(|(_, stray)| stray.due <= now);
        due.map(|(peer, stray)| {
            stray.calls += 1;
            stray.due = now.plus(stray.wait);
            stray.wait = stray.wait.times(2).min(LONGEST);
            (*peer, stray.at)
        })
        .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;

    #[test]
    fn a_stray_is_called_when_there_is_a_network_until_it_answers_or_for_some_minutes() {
        let peer = Identity::from_seed([1; 32]).address();
        let at = SocketAddr::from(([192, 0, 2, 7], 1));
        let now = |secs: u64| Instant::from_millis(secs * 1_000);
        let mut strays = Strays::default();
        assert!(!strays.is_unsettled(now(0)));
        strays.network_gone();
        assert!(strays.is_unsettled(now(100)));
        strays.lost(peer, at, now(100));
        assert_eq!(strays.due(now(101)), []);
        strays.network_new(now(110));
        assert_eq!(strays.due(now(110)), [(peer, at)]);
        assert_eq!(strays.due(now(111)), []);
        let calls = (111..2_000).filter(|secs| !strays.due(now(*secs)).is_empty());
        assert_eq!(calls.count(), 7);
        assert!(strays.strays.is_empty());
        assert!(!strays.is_unsettled(now(140)));
        strays.lost(peer, at, now(140));
        strays.found(&peer);
        assert_eq!(strays.due(now(141)), []);
    }
}
