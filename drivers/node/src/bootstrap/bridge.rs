//! Merges networks that do not know each other.
//!
//! Two groups with different seeds stay apart until a node meets both. So after joining, a node visits its other
//! seeds, and later an occasional random peer. The two exchange peer records. The link is then closed unless they
//! have become neighbours. A phone visits only its seeds, since each visit costs a handshake.

use std::time::Duration;

use tokio::time::Instant;
use tom_host::random;

use super::backoff::{Backoff, FIRST, jitter};
use crate::peer::Peer;

/// The number of seeds that a node visits after joining. The rest are visited at random.
const AT_FIRST: usize = 8;
/// The interval between later visits. It is long because seeds serve many nodes.
const AGAIN: Duration = Duration::from_secs(600);

/// A seed that was not met yet.
#[derive(Debug)]
struct Errand {
    peer: Peer,
    backoff: Backoff,
    /// `None` while it is being dialled.
    due: Option<Instant>,
}

/// The schedule of visits after joining.
#[derive(Debug)]
pub(super) struct Bridge {
    errands: Vec<Errand>,
    again: Instant,
}

impl Bridge {
    pub(super) fn new(seeds: impl Iterator<Item = Peer>, now: Instant) -> Self {
        let mut due = now;
        let errands = seeds.take(AT_FIRST).map(|peer| {
            due += jitter(FIRST);
            Errand {
                peer,
                backoff: Backoff::up_to(AGAIN),
                due: Some(due),
            }
        });
        Self {
            errands: errands.collect(),
            again: now + jitter(AGAIN),
        }
    }

    /// When the next visit is due.
    pub(super) fn due(&self) -> Instant {
        let errands = self.errands.iter().filter_map(|errand| errand.due);
        errands.min().map_or(self.again, |due| due.min(self.again))
    }

    /// The peer to visit now, if any. `known` lists the peers that might be in another network.
    pub(super) fn next(&mut self, now: Instant, known: impl FnOnce() -> Vec<Peer>) -> Option<Peer> {
        let due = |errand: &&mut Errand| errand.due.is_some_and(|due| due <= now);
        if let Some(errand) = self.errands.iter_mut().find(due) {
            errand.due = None;
            return Some(errand.peer.clone());
        }
        if now < self.again {
            return None;
        }
        self.again = now + jitter(AGAIN);
        let mut known = known();
        let chance = random::<8>().map_or(0, u64::from_le_bytes);
        let turn = chance.checked_rem(known.len() as u64)?;
        Some(known.swap_remove(usize::try_from(turn).ok()?))
    }

    /// Records whether a visit succeeded.
    pub(super) fn ended(&mut self, peer: &Peer, met: bool, now: Instant) {
        if met {
            self.errands.retain(|errand| errand.peer != *peer);
        }
        let errand = self.errands.iter_mut().find(|errand| errand.peer == *peer);
        if let Some(errand) = errand {
            errand.due = Some(now + errand.backoff.next());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Identity;

    fn peers(count: u8) -> Vec<Peer> {
        let somebody = |n| Identity::from_seed([n; 32]).address();
        let at = [std::net::SocketAddr::from(([127, 0, 0, 1], 9))];
        (1..=count).map(|n| Peer::at(somebody(n), &at)).collect()
    }

    #[test]
    fn each_seed_is_met_once_and_then_anybody_now_and_then() {
        let seeds = peers(3);
        let begin = Instant::now();
        let mut bridge = Bridge::new(seeds.iter().cloned(), begin);
        let mut visits = Vec::new();
        while bridge.due() < begin + Duration::from_secs(3_600) {
            let now = bridge.due();
            let peer = bridge.next(now, || peers(5)).unwrap();
            visits.push(peer.clone());
            // The second one cannot be reached for a while.
            let met = peer != seeds[1] || now > begin + Duration::from_secs(2);
            bridge.ended(&peer, met, now);
        }
        for seed in &seeds {
            assert!(visits[..10].contains(seed), "{visits:?}");
        }
        assert!((9..=20).contains(&visits.len()), "{}", visits.len());
    }

    #[test]
    fn a_node_that_knows_nobody_visits_nobody() {
        let mut bridge = Bridge::new(std::iter::empty(), Instant::now());
        let now = bridge.due();
        assert_eq!(bridge.next(now, Vec::new), None);
        assert!(bridge.due() > now);
    }
}
