//! Merges networks that do not know each other.
//!
//! Two groups with different seeds stay apart until a node meets both. So after joining, a node visits its other
//! seeds, and later an occasional random peer. The two exchange peer records. The link is then closed unless they
//! have become neighbours. A phone visits only its seeds, since each visit costs a handshake.

use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::time::{Instant, Span};

use super::backoff::{Backoff, FIRST_WAIT, jitter};
use crate::Peer;

/// The number of seeds that a node visits after joining. The rest are visited at random.
const MAX_FIRST_VISITS: usize = 8;
/// The interval between later visits. It is long because seeds serve many nodes.
const VISIT_INTERVAL: Span = Span::from_secs(600);

/// A seed that was not met yet.
#[derive(Debug)]
struct Visit {
    peer: Peer,
    backoff: Backoff,
    /// `None` while it is being dialled.
    due: Option<Instant>,
}

/// The schedule of visits after joining.
#[derive(Debug)]
pub(super) struct Bridge {
    visits: Vec<Visit>,
    next_random_visit: Instant,
}

impl Bridge {
    pub(super) fn new(seeds: impl Iterator<Item = Peer>, now: Instant, rng: &mut Drbg) -> Self {
        let mut due = now;
        let visits = seeds.take(MAX_FIRST_VISITS).map(|peer| {
            due = due.plus(jitter(FIRST_WAIT, rng));
            Visit {
                peer,
                backoff: Backoff::up_to(VISIT_INTERVAL),
                due: Some(due),
            }
        });
        Self {
            visits: visits.collect(),
            next_random_visit: now.plus(jitter(VISIT_INTERVAL, rng)),
        }
    }

    /// When the next visit is due.
    pub(super) fn due(&self) -> Instant {
        let visits = self.visits.iter().filter_map(|visit| visit.due);
        visits.min().map_or(self.next_random_visit, |due| {
            due.min(self.next_random_visit)
        })
    }

    /// The peer to visit now, if any. `known` lists the peers that might be in another network.
    pub(super) fn next(
        &mut self,
        now: Instant,
        rng: &mut Drbg,
        known: impl FnOnce() -> Vec<Peer>,
    ) -> Option<Peer> {
        let due = |visit: &&mut Visit| visit.due.is_some_and(|due| due <= now);
        if let Some(visit) = self.visits.iter_mut().find(due) {
            visit.due = None;
            return Some(visit.peer.clone());
        }
        if now < self.next_random_visit {
            return None;
        }
        self.next_random_visit = now.plus(jitter(VISIT_INTERVAL, rng));
        let mut known = known();
        let turn = rng.next_u64().checked_rem(known.len() as u64)?;
        Some(known.swap_remove(usize::try_from(turn).ok()?))
    }

    /// Records whether a visit succeeded.
    pub(super) fn ended(&mut self, peer: &Peer, met: bool, now: Instant, rng: &mut Drbg) {
        if met {
            self.visits.retain(|visit| visit.peer != *peer);
        }
        let visit = self.visits.iter_mut().find(|visit| visit.peer == *peer);
        if let Some(visit) = visit {
            visit.due = Some(now.plus(visit.backoff.next(rng)));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{key, rng};

    fn peers(count: u8) -> Vec<Peer> {
        let at = [core::net::SocketAddr::from(([127, 0, 0, 1], 9))];
        (1..=count).map(|n| Peer::at(key(n), &at)).collect()
    }

    #[test]
    fn each_seed_is_met_once_and_then_anybody_now_and_then() {
        let seeds = peers(3);
        let (begin, rng) = (Instant::ZERO, &mut rng());
        let mut bridge = Bridge::new(seeds.iter().cloned(), begin, rng);
        let mut visits = Vec::new();
        while bridge.due() < begin.plus(Span::from_secs(3_600)) {
            let now = bridge.due();
            let peer = bridge.next(now, rng, || peers(5)).unwrap();
            visits.push(peer.clone());
            // The second one cannot be reached for a while.
            let met = peer != seeds[1] || now > begin.plus(Span::from_secs(2));
            bridge.ended(&peer, met, now, rng);
        }
        for seed in &seeds {
            assert!(visits[..10].contains(seed), "{visits:?}");
        }
        assert!((9..=20).contains(&visits.len()), "{}", visits.len());
    }

    #[test]
    fn a_node_that_knows_nobody_visits_nobody() {
        let mut bridge = Bridge::new(core::iter::empty(), Instant::ZERO, &mut rng());
        let now = bridge.due();
        assert_eq!(bridge.next(now, &mut rng(), Vec::new), None);
        assert!(bridge.due() > now);
    }
}
