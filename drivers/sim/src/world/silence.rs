//! Detects dead links. Keep-alives are not simulated one by one. Instead, an end checks its link after
//! anything that could have cut it.

use super::member::{End, EndState};
use super::{By, Item, What, World};
use crate::draw::{Purpose, draw};
use crate::engine::Queue;
use crate::suite::SimSuite;
use crate::time::{Span, Time};

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Takes a link end down unless its peer is up and reachable.
    pub(super) fn listen(&mut self, node: u32, link: u32) {
        let now = self.now;
        let Some(member) = self.members.get(node as usize) else {
            return;
        };
        let Some(end) = member.end(link).filter(|end| end.state == EndState::Up) else {
            return;
        };
        if member.runs(now) && !self.hears(node, end) {
            self.down(node, link);
        }
    }

    /// Whether the other end of a link is there, and its packets get through.
    pub(super) fn hears(&self, node: u32, end: &End) -> bool {
        let other = &self.members[end.peer as usize];
        let there = end.theirs.is_some_and(|theirs| other.end(theirs).is_some());
        there && other.runs(self.now) && self.air.passes(end.peer, node)
    }

    /// This end will hear nothing more: it checks its link after the idle timeout, less the time since the last
    /// keep-alive.
    pub(super) fn falls_silent(&mut self, node: u32, link: u32) {
        let (patience, every) = self.costs.patience();
        let bits = draw(self.seed, node, link, self.now.0, Purpose::Backoff);
        let since_heard = bits % every.0.max(1);
        let at = self.now.plus(Span(patience.0 - since_heard));
        self.due(By::Node(node), at, node, What::Listen { link });
    }

    /// All links of this node may have fallen silent at their other ends.
    pub(super) fn silent_to_peers(&mut self, node: u32) {
        let others: Vec<(u32, u32)> = self
            .members
            .get(node as usize)
            .map(|member| {
                let known = member.ends.iter();
                known
                    .filter_map(|end| Some((end.peer, end.theirs?)))
                    .collect()
            })
            .unwrap_or_default();
        for (peer, theirs) in others {
            self.falls_silent(peer, theirs);
        }
    }

    /// Every end that can no longer hear its peer will notice.
    pub(super) fn look_for_silence(&mut self) {
        self.look_for_silence_of(0..self.nodes());
    }

    /// Those of these nodes that can no longer hear a peer will notice.
    pub(super) fn look_for_silence_of(&mut self, nodes: impl IntoIterator<Item = u32>) {
        let mut deaf = Vec::new();
        for node in nodes {
            let Some(member) = self.members.get(node as usize) else {
                continue;
            };
            for end in member.ends.iter().filter(|end| end.state == EndState::Up) {
                if !self.air.passes(end.peer, node) {
                    deaf.push((node, end.link));
                }
            }
        }
        for (node, link) in deaf {
            self.falls_silent(node, link);
        }
    }

    /// A node that was suspended for longer than the idle timeout has lost its links.
    pub(super) fn resume(&mut self, node: u32) {
        let now = self.now;
        let (idle, _) = self.costs.patience();
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        if member.still_until > now || member.core.is_none() {
            return;
        }
        let stood = now.since(member.stood_since);
        member.still_until = Time::ZERO;
        member.wake_at = Time::NEVER;
        let links: Vec<u32> = member.ends.iter().map(|end| end.link).collect();
        for link in links {
            if stood >= idle {
                self.down(node, link);
            } else if self.costs.rests {
                // The peer may have given up meanwhile.
                self.falls_silent(node, link);
            }
        }
        self.set_wake(node);
        self.wake_radio(node, now);
        self.sleep_cycle(node);
    }
}
