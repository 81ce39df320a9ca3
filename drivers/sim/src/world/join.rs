//! Bootstrapping in the open network.
//!
//! A node without links dials seed nodes and previously known peers in turn, with exponential backoff
//! and without waiting for earlier dials. After its first link it visits the other seed nodes, whose
//! neighbours may not know it yet. It closes these links unless they lead to neighbours.
//! The core manages all other links.

use super::member::End;
use super::{By, Item, What, World};
use crate::draw::{Purpose, draw};
use crate::engine::Queue;
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// The pause after the first dial; it doubles while there is no link.
const PAUSE_FIRST: Span = Span::from_millis(200);
/// The longest pause.
const PAUSE_MAX: Span = Span::from_secs(30);
/// The first and the longest pause of a node that finds no room and has lost its last link.
const NO_ROOM_PAUSE_FIRST: Span = Span::from_secs(15);
const NO_ROOM_PAUSE_MAX: Span = Span::from_secs(600);
/// The size of a driver's peer cache: enough for one of them to be up.
const NOTED: usize = 16;

/// How long a visit takes: time enough to become neighbours.
const STAY: Span = Span::from_secs(30);
/// Seeds a node visits at most.
const VISITS: u8 = 8;

/// A driver's bootstrap state.
#[derive(Clone, Debug, Default)]
pub(crate) struct Join {
    /// Dials since there was a link.
    tries: u8,
    /// How often in a row it has lost its last link while it found no room.
    turned_away: u8,
    /// The next one is already due.
    waiting: bool,
    /// The peer cache, latest first. Like the node's keys, it survives a restart.
    known: Vec<u32>,
    /// When it next looks at its visits.
    next_visit: Option<Time>,
    /// The seeds that it has visited or had a link to, one bit each.
    visited: u8,
    /// The seed being visited.
    host: Option<u32>,
    /// The links that it has dialled to join or to visit, and still has.
    links: Vec<u32>,
}

impl Join {
    /// A node that finds no room comes back ever more slowly, as an engine does. Spec RNG-35.
    fn pause_after_loss(&mut self, no_room: bool, bits: u64) -> Span {
        if !no_room {
            self.turned_away = 0;
            return Span::ZERO;
        }
        let factor = 2_u64.saturating_pow(self.turned_away.into());
        let doubled = NO_ROOM_PAUSE_FIRST.0.saturating_mul(factor);
        let due = doubled.min(NO_ROOM_PAUSE_MAX.0);
        self.turned_away = self.turned_away.saturating_add(1);
        Span(due - bits % (due / 2))
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Schedules a started node to join within this time. Seeds join first and know each other by then. Otherwise
    /// nodes that used different seeds would not meet.
    pub(super) fn join_within(&mut self, node: u32, within: Span) {
        let bits = draw(self.seed, node, 0, self.now.0, Purpose::Backoff);
        let early = node < self.scenario.seeds();
        let wait = Span(if early { 0 } else { bits % within.0.max(1) });
        if let Some(join) = self.join_of(node) {
            join.tries = 0;
            (join.next_visit, join.visited, join.host) = (None, 0, None);
            join.waiting = true;
            self.due(By::Node(node), self.now.plus(wait), node, What::Join);
        }
    }

    fn join_of(&mut self, node: u32) -> Option<&mut Join> {
        self.members.get_mut(node as usize)?.join.as_deref_mut()
    }

    /// A link is up: resets the backoff and starts visiting the other seeds.
    pub(super) fn joined(&mut self, node: u32) {
        let Some(join) = self.join_of(node) else {
            return;
        };
        join.tries = 0;
        if join.next_visit.is_none() && (join.visited == 0 || !join.links.is_empty()) {
            let bits = draw(self.seed, node, 1, self.now.0, Purpose::Backoff);
            self.visit_after(node, Span(bits % STAY.0));
        }
    }

    fn visit_after(&mut self, node: u32, wait: Span) {
        let at = self.now.plus(wait);
        if let Some(join) = self.join_of(node) {
            join.next_visit = Some(at);
            self.due(By::Node(node), at, node, What::Visit);
        }
    }

    /// Ends the visits that are over and begins the next.
    pub(super) fn visit(&mut self, node: u32) {
        let turns = u32::from(VISITS).min(self.scenario.seeds());
        let member = &mut self.members[node as usize];
        let Some(join) = member.join.as_mut().filter(|_| member.core.is_some()) else {
            return;
        };
        if join.next_visit.take_if(|at| *at == self.now).is_none() {
            return;
        }
        let met = member.ends.iter().map(|end| end.peer).chain([node]);
        for seed in met.filter(|peer| *peer < turns) {
            join.visited |= 1 << seed;
        }
        let mut hosts = (0..turns).map(|turn| node.wrapping_add(turn) % turns);
        let next = hosts.find(|host| join.visited & (1 << host) == 0);
        join.visited |= next.map_or(0, |host| 1 << host);
        let last = std::mem::replace(&mut join.host, next);
        if next.is_some() || !join.links.is_empty() {
            self.visit_after(node, STAY);
        }
        self.leave(node, last);
        if let Some(host) = next {
            self.call_on(node, host);
        }
    }

    /// Closes the driver's links to peers that have not become neighbours. Only the link to `host` goes
    /// while the node has no neighbour at all.
    fn leave(&mut self, node: u32, host: Option<u32>) {
        let member = &mut self.members[node as usize];
        let (Some(join), Some(core)) = (&mut member.join, &mut member.core) else {
            return;
        };
        let peers = core.known_peers().into_iter().filter(|peer| peer.near);
        let near: Vec<u32> = peers
            .filter_map(|peer| self.phone_book.by_key(&peer.key))
            .collect();
        let over = |end: &&End| {
            let settled = !near.is_empty() && self.now.since(end.since) >= STAY;
            !near.contains(&end.peer) && (settled || host == Some(end.peer))
        };
        let own = member
            .ends
            .iter()
            .filter(|end| join.links.contains(&end.link));
        let (over, kept): (Vec<&End>, Vec<&End>) = own.partition(over);
        join.links = kept.iter().map(|end| end.link).collect();
        let over: Vec<u32> = over.iter().map(|end| end.link).collect();
        for link in over {
            self.hang_up(node, link);
        }
    }

    /// Dials a peer for as long as a visit takes.
    fn call_on(&mut self, node: u32, peer: u32) {
        let member = &mut self.members[node as usize];
        if let Some(join) = &mut member.join {
            join.links
                .retain(|link| member.ends.iter().any(|end| end.link == *link));
            join.links.push(member.next_link);
        }
        self.dial(node, peer, false);
    }

    /// Without a link the next dial is due after its pause.
    pub(super) fn join_again(&mut self, node: u32) {
        let (now, seed) = (self.now, self.seed);
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let alone = member.core.is_some() && member.links() == 0;
        let Some(join) = member.join.as_mut().filter(|join| alone && !join.waiting) else {
            return;
        };
        join.waiting = true;
        let wait = match join.tries {
            0 => {
                let core = member.core.as_mut();
                let no_room = core.is_some_and(|core| core.network_status().no_room);
                join.pause_after_loss(no_room, draw(seed, node, 0, now.0, Purpose::Backoff))
            }
            tries => {
                let due = (PAUSE_FIRST.0 << (tries - 1).min(20)).min(PAUSE_MAX.0);
                let bits = draw(seed, node, u32::from(tries), now.0, Purpose::Backoff);
                Span(due - bits % (due / 4))
            }
        };
        self.due(By::Node(node), now.plus(wait), node, What::Join);
    }

    /// Dials a seed or somebody known, if there still is no link.
    pub(super) fn join(&mut self, node: u32) {
        let (now, seed) = (self.now, self.seed);
        let seeds = self.scenario.seeds();
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        if member.core.is_some() && member.still_until > now {
            let at = member.still_until;
            return self.due(By::Node(node), at, node, What::Join);
        }
        let alone = member.core.is_some() && member.links() == 0;
        let Some(join) = member.join.as_mut() else {
            return;
        };
        join.waiting = false;
        if !alone {
            return;
        }
        let turn = join.tries;
        join.tries = turn.saturating_add(1);
        let bits = draw(seed, node, u32::from(turn), now.0, Purpose::Application);
        let known = join
            .known
            .get(usize::from(turn / 2) % join.known.len().max(1));
        let target = match known {
            Some(known) if turn % 2 == 1 => *known,
            _ => other_than(node, seeds, bits),
        };
        let mut ends = member.ends.iter();
        let under_way = ends.any(|end| end.peer == target && end.dialed);
        // The only seed waits for others to come.
        if target != node && !under_way {
            self.call_on(node, target);
        }
        self.join_again(node);
    }

    /// Fills the peer cache, just before it is needed.
    pub(super) fn note_known(&mut self, node: u32) {
        let book = std::sync::Arc::clone(&self.phone_book);
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let (Some(join), Some(core)) = (&mut member.join, &mut member.core) else {
            return;
        };
        let mut peers = core.known_peers();
        peers.retain(|peer| peer.serves);
        peers.sort_by_key(|peer| std::cmp::Reverse(peer.time));
        let numbers = peers.iter().filter_map(|peer| book.by_key(&peer.key));
        let known: Vec<u32> = numbers.take(NOTED).collect();
        if !known.is_empty() {
            join.known = known;
        }
    }

    /// The disk was wiped: seeds are in the program, all others are forgotten.
    pub(super) fn forget_known(&mut self, node: u32) {
        if let Some(join) = self.join_of(node) {
            join.known.clear();
        }
    }
}

/// One of the first `seeds` nodes that is not `node`; itself when there is no other.
fn other_than(node: u32, seeds: u32, bits: u64) -> u32 {
    let others = if node < seeds { seeds - 1 } else { seeds };
    let Ok(at) = u32::try_from(bits % u64::from(others.max(1))) else {
        return node;
    };
    match (others, node < seeds && at >= node) {
        (0, _) => node,
        (_, true) => at + 1,
        (_, false) => at,
    }
}

#[cfg(test)]
#[path = "join_test.rs"]
mod tests;
