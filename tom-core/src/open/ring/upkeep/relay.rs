//! While friends write to this node through relays, it looks for a member that is nearer than its homes. Spec RNG-39.

use crate::context::Context;
use crate::open::ring::{Member, Ring};
use crate::routing::Router;
use crate::time::{Instant, Span};

/// The first few messages are relayed even between nodes that then get a direct link.
const MESSAGES: u8 = 4;
const HOUR: Span = Span::from_secs(3_600);
const TRIALS_PER_HOUR: u8 = 6;
/// A member that takes longer to link and to answer is not near.
const TRIAL_TIME: Span = Span::from_secs(2);
/// A member that seems so much further than the best may still be nearer.
const ESTIMATE_ERROR_MS: u64 = 40;
/// A smaller gain in the round trip is not worth a link.
const LEAST_GAIN_MS: u64 = 10;

#[derive(Clone, Debug, Default)]
pub(crate) struct RelaySearch {
    /// The relayed messages since the last quiet hour, and the time of the latest.
    messages: u8,
    last_message: Instant,
    trial: Option<Trial>,
    trials_left: u8,
    next_refill: Instant,
    /// The position of the chosen member.
    chosen: Option<u64>,
}

/// A dial that measures a member's round trip. A node with few links has only rough coordinates.
#[derive(Clone, Copy, Debug)]
struct Trial {
    position: u64,
    ends: Instant,
}

impl RelaySearch {
    pub(crate) fn note_message(&mut self, ring: &mut Ring<'_>, cx: &Context<'_>) {
        if cx.now.since(self.last_message) >= HOUR {
            self.messages = 0;
        }
        self.last_message = cx.now;
        self.messages = self.messages.saturating_add(1);
        if self.messages == MESSAGES {
            ring.review_soon(cx);
        }
    }

    /// Returns the position of the member to use in place of the first of the `homes`, if there is one.
    pub(super) fn review(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        homes: &[u64],
    ) -> Option<u64> {
        let is_wanted = self.messages >= MESSAGES
            && !ring.is_small()
            && !ring.peers.serves(cx.now)
            && !ring.is_due_or_plan(cx, self.last_message.plus(HOUR));
        if !is_wanted {
            self.trial = None;
            self.chosen = None;
            return None;
        }
        self.chosen.take_if(|position| {
            let member = ring.members.get(*position);
            homes.contains(position) || !member.is_some_and(|member| is_free(member, cx.now))
        });
        self.trial
            .take_if(|trial| trial.has_ended(ring, cx, routing));
        if self.trial.is_none() {
            self.trial = self.next_trial(ring, cx, routing);
        }
        // Each change costs a new peer record, and a dial for every friend. So the choice waits for the last trial.
        if self.trial.is_none() {
            let present = self.chosen.or(homes.first().copied())?;
            let nearer = much_nearer_than(ring, cx.now, present);
            self.chosen = nearer
                .or(self.chosen)
                .filter(|position| !homes.contains(position));
        }
        self.chosen
    }

    fn next_trial(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
    ) -> Option<Trial> {
        if self.next_refill <= cx.now {
            self.next_refill = cx.now.plus(HOUR);
            self.trials_left = TRIALS_PER_HOUR;
        }
        let left = self.trials_left.checked_sub(1)?;
        let best = cheapest(ring, cx.now, |member| member.rtt.is_some())?;
        let member = cheapest(ring, cx.now, |member| member.rtt.is_none())?;
        let coordinates = &ring.state.coordinates;
        if coordinates.cost(member) > coordinates.cost(best) + ESTIMATE_ERROR_MS {
            return None;
        }
        let position = member.position;
        if routing.well_linked_to(cx, member.handle).is_some() {
            ring.review_soon(cx);
        } else {
            ring.dial_member(cx, routing, position);
        }
        self.trials_left = left;
        let ends = ring.review_in(cx, TRIAL_TIME);
        Some(Trial { position, ends })
    }
}

impl Trial {
    /// Notes the round trip once it is known.
    fn has_ended(self, ring: &mut Ring<'_>, cx: &Context<'_>, routing: &Router<'_>) -> bool {
        let is_overdue = ring.is_due_or_plan(cx, self.ends);
        let Some(member) = ring.members.get_mut(self.position) else {
            return true;
        };
        let link = routing
            .well_linked_to(cx, member.handle)
            .and_then(|at| cx.out.link(at));
        let Some(rtt) = link.and_then(|link| link.rtt) else {
            if is_overdue {
                member.full = cx.now.plus(HOUR);
            }
            return is_overdue;
        };
        member.rtt = Some(rtt);
        member.heard = cx.now;
        ring.state.coordinates.fit(cx, &ring.members);
        true
    }
}

fn is_free(member: &Member, now: Instant) -> bool {
    member.avoid <= now && member.full <= now && member.failures == 0
}

fn cheapest<'r>(
    ring: &'r Ring<'_>,
    now: Instant,
    which: fn(&Member) -> bool,
) -> Option<&'r Member> {
    let free = ring
        .members
        .values()
        .filter(|member| is_free(member, now) && which(member));
    free.min_by_key(|member| ring.state.coordinates.cost(member))
}

/// The best measured member, if it saves a third of the round trip to the one at this position.
fn much_nearer_than(ring: &Ring<'_>, now: Instant, position: u64) -> Option<u64> {
    let present = ring.members.get(position)?.rtt?.as_millis();
    let best = cheapest(ring, now, |member| member.rtt.is_some())?;
    let gain = present.saturating_sub(best.rtt?.as_millis());
    (gain >= LEAST_GAIN_MS.max(present / 3)).then_some(best.position)
}
