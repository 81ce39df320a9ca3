//! Friends meet by invites, with the requests that the command `tom name` makes.

use std::collections::BTreeSet;

use tom_engine::api::request;

use super::tasks::spread;
use super::{Done, Player, Task};
use crate::draw::Stream;
use crate::scenario::friendships;
use crate::scenario::model::Pattern;
use crate::time::Span;

/// How long the maker of an invite takes to name whoever has used it.
const NAMING: Span = Span::from_secs(10);

impl Player {
    pub(super) fn meet_friends(&mut self, over: Span) -> Done {
        let seed = self.run.setup.seed;
        let mut pairs = BTreeSet::new();
        for traffic in &self.scenario().traffic {
            if let Pattern::Friends { each, .. } = traffic.pattern {
                pairs.extend(friendships(seed, self.sim.node_count(), each));
            }
        }
        if pairs.is_empty() {
            return Err("no [[traffic]] has friends".into());
        }
        let mut draws = Stream::new(seed, "inviters of friends");
        let count = pairs.len() as u32;
        for (place, (one, other)) in (0..).zip(pairs) {
            let (node, inviter) = match draws.below(2) {
                0 => (one, other),
                _ => (other, one),
            };
            let wait = spread(over, place, count);
            self.later(wait, node, Task::TakeInvite(inviter));
            self.later(
                Span(wait.0.saturating_add(NAMING.0)),
                inviter,
                Task::Name(node),
            );
        }
        Ok(())
    }

    pub(super) fn take_invite(&mut self, node: u32, inviter: u32) -> Done {
        self.name(node, inviter)?;
        Ok(self.sim.join(node, inviter)?)
    }

    pub(super) fn name(&mut self, node: u32, friend: u32) -> Done {
        let address = self.address(friend);
        self.decide(
            node,
            request::SetName::new(format!("friend-{friend}"), address),
        )?;
        self.decide(node, request::Prepare::new(address))?;
        Ok(())
    }
}
