//! QUIC links of the open network, as `tom node` keeps them. Spec: link-quic, "Liveness".
//!
//! On a link at rest the dialler sends a keep-alive every 25 s and the other end answers. A link that
//! carries a conversation, or leads to a configured peer, costs as much as in a closed network.
//!
//! Real traffic postpones the next keep-alive, but not here. A lone datagram saves half a keep-alive on
//! average. That is the size of its QUIC acknowledgement, which is not counted either.

use super::member::{End, EndState};
use super::{By, Item, What, World};
use crate::engine::Queue;
use crate::net::cost::{KeepAlive, REST};
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// The service class of phones, whose links always rest.
const PHONE: u32 = 2;
/// A link is given up after this many unanswered probes, two round trips apart (QLK-5).
const PROBES: u64 = 12;
/// They take at least this long.
pub(super) const GIVE_UP: Span = Span::from_secs(3);
/// The end that accepted the link waits at least this long.
const GIVE_UP_ACCEPTED: Span = Span::from_secs(6);

/// The bytes that one end has sent to keep its link alive.
pub(super) fn kept_alive(alive: KeepAlive, end: &End, now: Time) -> u64 {
    let awake = end.awake_since.map_or(0, |it| now.since(it).as_millis());
    let resting = now.since(end.since).as_millis().saturating_sub(awake);
    let share = if end.dialed { alive.ask } else { alive.answer };
    resting * u64::from(share) / REST.as_millis()
        + awake * u64::from(alive.ask + alive.answer) / alive.every.as_millis()
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// A message arrived from the neighbour `last`. From the second one on, its two ends converse.
    /// Each then also keeps one dialled link awake, to notice a new outside address.
    pub(super) fn converse(&mut self, number: u32, last: u32) {
        let Some(told) = self.checks.truth.get(number).filter(|_| self.costs.rests) else {
            return;
        };
        let (from, to) = (told.from, told.to);
        if self.acquainted.insert((from.min(to), from.max(to))) {
            return;
        }
        if last == from {
            self.keep_awake(from, to);
        }
        for node in [from, to] {
            let ends = &self.members[node as usize].ends;
            let mut dialled = ends
                .iter()
                .filter(|end| end.dialed && end.state == EndState::Up);
            if dialled.clone().all(|end| end.awake_since.is_none())
                && let Some(end) = dialled.next()
            {
                self.keep_awake(node, end.peer);
            }
        }
    }

    /// The link between two nodes does not rest any more.
    pub(super) fn keep_awake(&mut self, a: u32, b: u32) {
        let phone = |node| self.profile(node).is_some_and(|it| it.service == PHONE);
        if phone(a) || phone(b) {
            return;
        }
        for (node, peer) in [(a, b), (b, a)] {
            let ends = self.members[node as usize].ends.iter_mut();
            for end in ends.filter(|end| end.peer == peer) {
                end.awake_since.get_or_insert(self.now);
            }
        }
    }

    /// Data leaves. If the peer cannot answer, this end gives up long before its next keep-alive.
    pub(super) fn expect_answer(&mut self, node: u32, link: u32) {
        let end = self.members[node as usize].end(link);
        let Some(end) = end.filter(|end| !self.hears(node, end)) else {
            return;
        };
        let round_trip = self.air.one_way(node, end.peer).0 + self.air.one_way(end.peer, node).0;
        let least = if end.dialed {
            GIVE_UP
        } else {
            GIVE_UP_ACCEPTED
        };
        let at = self.now.plus(least.max(Span(PROBES * 2 * round_trip)));
        self.due(By::Node(node), at, node, What::Listen { link });
    }
}

#[cfg(test)]
#[path = "rest_test.rs"]
mod tests;
