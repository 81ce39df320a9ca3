//! Test lookups. Now and then a node looks up a running node that it does not know. The lookup succeeds
//! if it knows that node afterwards.

use tom_core::api::{Command, Input, Verdict};

use super::{Item, World};
use crate::draw::Stream;
use crate::engine::Queue;
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// The minimum uptime of both ends. A new node's peer record is not stored anywhere yet.
const SETTLED: Span = Span::from_secs(20);
/// A lookup ends after 10 s at the latest.
const OVER: Span = Span::from_secs(11);
/// Each node does it about once in this many seconds: often enough to count, too seldom to cost much.
const EVERY: u64 = 1_200;
/// The number of attempts to draw such a pair.
const TRIES: u32 = 20;

/// One lookup under way.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Probe {
    since: Time,
    from: u32,
    to: u32,
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Called once a simulated second; begins from the warm-up on.
    pub(super) fn probe(&mut self) {
        if self.scenario.open().is_none() || self.now.0 < self.scenario.scenario.warmup.0 {
            return;
        }
        while let Some(probe) = self.probes.first().copied()
            && self.now.since(probe.since) >= OVER
        {
            self.probes.remove(0);
            self.conclude_probe(probe);
        }
        let mut stream = Stream::new(self.seed, &format!("look-up at {}", self.now.0));
        let nodes = u64::from(self.nodes());
        if stream.below(EVERY) >= nodes {
            return;
        }
        for _ in 0..TRIES {
            let from = u32::try_from(stream.below(nodes)).unwrap_or(0);
            let to = u32::try_from(stream.below(nodes)).unwrap_or(0);
            let since = Time(self.now.0.saturating_sub(SETTLED.0));
            let there = |node| {
                self.checks.truth.ran(node, since) && self.is_honest(node) && self.has_ip(node)
            };
            if from == to || !there(from) || !there(to) || self.knows(from, to) {
                continue;
            }
            let Some(to_key) = self.members.get(to as usize).map(|member| member.public) else {
                return;
            };
            let look_up = Input::Command(Command::LookUp(to_key.handle()));
            if let Some(Verdict::Accepted(_)) = self.feed(from, look_up) {
                let since = self.now;
                self.probes.push(Probe { since, from, to });
            } else {
                self.checks.tally.looked_up.1 += 1;
            }
            return;
        }
    }

    fn is_honest(&self, node: u32) -> bool {
        let member = self.members.get(node as usize);
        member.is_some_and(|member| member.adversary.is_none() && member.runs(self.now))
    }

    /// Whether a node has another's peer record.
    fn knows(&mut self, node: u32, other: u32) -> bool {
        let Some(key) = self.members.get(other as usize).map(|it| it.public) else {
            return false;
        };
        let core = self
            .members
            .get_mut(node as usize)
            .and_then(|it| it.core.as_mut());
        core.is_some_and(|core| core.known_peers().iter().any(|peer| peer.key == key))
    }

    /// Counts a lookup if its target was up throughout.
    fn conclude_probe(&mut self, probe: Probe) {
        let ran = |node| self.checks.truth.ran(node, probe.since);
        if ran(probe.from) && ran(probe.to) {
            let found = self.knows(probe.from, probe.to);
            let (some, all) = &mut self.checks.tally.looked_up;
            *some += u64::from(found);
            *all += 1;
        }
    }
}
