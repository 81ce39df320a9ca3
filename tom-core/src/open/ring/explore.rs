//! Dials of remembered nodes. They find a first neighbour, and join a ring that has split. Spec RNG-15.

use super::{Requester, Ring, point};
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::open::peers::scatter;
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};

/// The first interval between dials, and the longest for a node without neighbours.
const FIRST: Span = Span::from_millis(500);
const ALONE: Span = Span::from_secs(30);
/// When 95 % of the ring fails, one node in 700 that remembers so many members loses them all.
const ENOUGH: u64 = 128;
/// The rounds of dials after a mass failure.
const SHAKEN: u32 = 16;
/// Neighbours that are lost within this time of each other may have a common cause.
const TOGETHER: Span = Span::from_secs(30);

#[derive(Clone, Debug, Default)]
pub(super) struct Exploration {
    /// When to dial next. `None` until there is a reason to.
    due: Option<Instant>,
    rounds: u32,
    /// The neighbours lost in a row, and when the last one was.
    lost: u32,
    lost_at: Instant,
    /// Whether many neighbours were lost at once, and the back-off has not run its course since.
    shaken: bool,
    /// Whether it was nearly all of them.
    devastated: bool,
}

impl Ring<'_> {
    /// A neighbour's link has gone down without BYE.
    pub(crate) fn note_loss(&mut self, cx: &mut Context<'_>) {
        let state = &mut self.state.explore;
        state.lost = if cx.now.since(state.lost_at) < TOGETHER {
            state.lost.saturating_add(1)
        } else {
            1
        };
        state.lost_at = cx.now;
        let (lost, left) = (state.lost, self.neighbours.len());
        if lost > left {
            (state.due, state.rounds, state.shaken) = (None, 0, true);
            state.devastated = lost > 3 * left;
            self.state.near.restart();
        }
        if lost * 4 > left {
            for at in self.neighbours.links() {
                self.expect_answer(cx, at);
            }
        }
    }

    pub(super) fn explore(&mut self, cx: &mut Context<'_>, routing: &routing::Router<'_>) {
        let seeks = !self.waits_for_room(cx);
        let alone = seeks && self.neighbours.is_empty();
        let near = &self.state.near;
        let lacks_home = near.homes.len().max(near.leaf_set.len()) < self.homes_wanted();
        let lacks = seeks && lacks_home || self.lacks_old_neighbour(cx);
        let state = &self.state.explore;
        let (due, rounds, shaken) = (state.due, state.rounds, state.shaken);
        let urgent = alone || lacks || shaken && (self.is_small() || self.state.position.is_some());
        if !urgent && self.state.position.is_none() {
            self.state.explore.due = None;
            self.state.explore.rounds = 0;
            return;
        }
        let cut_off = alone || urgent && shaken && self.state.explore.devastated;
        let longest = if cut_off { ALONE } else { self.rules.epoch };
        let wait = if urgent {
            backoff(FIRST, longest, rounds + 1)
        } else {
            longest
        };
        // An earlier, calmer plan gives way.
        let due = due.filter(|due| due.since(cx.now) <= wait.times(2));
        if due.is_some_and(|due| !self.is_due(cx, due)) {
            return;
        }
        if due.is_some() && (urgent || rounds == 0) {
            // A node that stays alone has probably seen a mass failure, so it dials more nodes at once.
            for _ in 0..if cut_off { 2 << (rounds / 2).min(2) } else { 1 } {
                self.dial_remembered(cx, routing, urgent, alone || lacks);
            }
        }
        let next = self.jitter(wait);
        let next = self.review_in(cx, next);
        let state = &mut self.state.explore;
        (state.due, state.rounds) = (Some(next), if urgent { (rounds + 1).min(32) } else { 0 });
        state.shaken &= state.rounds < SHAKEN;
    }

    fn lacks_old_neighbour(&self, cx: &Context<'_>) -> bool {
        let is_old = |link: &Link| link.is_active() && !link.routes();
        self.peers.is_among_old_nodes() && !cx.out.links.any(is_old)
    }

    /// Dials a random node that is not in sight, if `urgent` an untried one.
    /// With `any`, it need not be known to serve.
    fn dial_remembered(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        urgent: bool,
        any: bool,
    ) {
        let salt = self.rng.next_u64();
        let free = |handle| {
            routing.linked_to(cx, handle).is_none()
                && !self.peers.is_dialling(handle)
                && (any
                    || self
                        .neighbours
                        .values()
                        .all(|neighbour| neighbour.names(handle).is_none()))
        };
        let members = self
            .members
            .filter(|member| member.avoid <= cx.now && free(member.handle));
        let members = members.map(|member| {
            let tried = if urgent { member.avoid } else { Instant::ZERO };
            ((false, tried), member.handle, Some(member.position))
        });
        let peers = self.peers.values().filter(|peer| {
            (any || peer.serves) && peer.is_worth_a_dial(cx.now) && free(peer.handle)
        });
        let peers = peers.map(|peer| {
            let tried = peer.failed.filter(|_| urgent).unwrap_or_default();
            ((!peer.serves, tried), peer.handle, None)
        });
        let drawn = members
            .chain(peers)
            .min_by_key(|(doubtful, handle, _)| (*doubtful, scatter(salt ^ point(*handle))));
        match drawn {
            Some((_, _, Some(position))) => drop(self.dial_member(cx, routing, position)),
            Some((_, handle, None)) => drop(self.peers.dial_peer(cx, routing, handle, None)),
            None if any => self.shuffle(cx),
            None => {}
        }
    }

    /// Learns of members at random points, so that some of those remembered survive a mass failure.
    pub(super) fn sample(&mut self, cx: &mut Context<'_>) {
        if self.is_small() || u64::from(self.members.len()) >= ENOUGH.min(self.state.size * 2) {
            return;
        }
        let samples = self.state.position.map_or(1, |_| 3);
        for _ in 0..samples {
            let target = self.rng.next_u64();
            self.ask_near(cx, target, None, Requester::Near);
        }
    }

    /// Asks a node outside this node's links who is near. It may be in another ring. Spec RNG-10.
    pub(crate) fn ask_stranger(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let target = self.state.position.unwrap_or(point(cx.me));
        self.ask_near(cx, target, Some(at), Requester::Near);
    }
}
