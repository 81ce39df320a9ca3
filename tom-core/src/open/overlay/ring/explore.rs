//! Dials of remembered nodes. They find a first neighbour, and join a ring that has split. Spec RNG-15.

use super::{Origin, point};
use crate::context::Context;
use crate::egress::LinkRef;
use crate::open::overlay::{Tables, scatter};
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
pub(super) struct Explore {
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

impl Tables<'_> {
    /// A neighbour's link has gone down without BYE.
    pub(crate) fn note_loss(&mut self, cx: &mut Context<'_>) {
        let it = &mut self.state.ring.explore;
        it.lost = if cx.now.since(it.lost_at) < TOGETHER {
            it.lost.saturating_add(1)
        } else {
            1
        };
        it.lost_at = cx.now;
        let (lost, left) = (it.lost, self.neighbours.len());
        if lost > left {
            (it.due, it.rounds, it.shaken) = (None, 0, true);
            it.devastated = lost > 3 * left;
            self.state.ring.near.restart();
        }
        if lost * 4 > left {
            for at in self.neighbour_links() {
                self.expect_answer(cx, at);
            }
        }
    }

    pub(super) fn explore(&mut self, cx: &mut Context<'_>, routing: &routing::Tables<'_>) {
        let alone = self.neighbours.is_empty();
        let near = &self.state.ring.near;
        let lacks = near.homes.len().max(near.leaves.len()) < self.homes_wanted()
            || self.lacks_old_neighbour(cx);
        let Explore {
            due,
            rounds,
            shaken,
            ..
        } = self.state.ring.explore;
        let urgent =
            alone || lacks || shaken && (self.is_small() || self.state.ring.position.is_some());
        if !urgent && self.state.ring.position.is_none() {
            self.state.ring.explore.due = None;
            self.state.ring.explore.rounds = 0;
            return;
        }
        let cut_off = alone || urgent && shaken && self.state.ring.explore.devastated;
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
        let next = self.about(wait);
        let next = self.review_in(cx, next);
        let it = &mut self.state.ring.explore;
        (it.due, it.rounds) = (Some(next), if urgent { (rounds + 1).min(32) } else { 0 });
        it.shaken &= it.rounds < SHAKEN;
    }

    /// Dials a random node that is not in sight, if `urgent` an untried one.
    /// With `any`, it need not be known to serve.
    fn dial_remembered(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Tables<'_>,
        urgent: bool,
        any: bool,
    ) {
        let salt = self.state.rng.next_u64();
        let free = |handle| {
            routing.linked_to(cx, handle).is_none()
                && self.dials.find(&handle.0).is_none()
                && (any
                    || self
                        .neighbours
                        .iter()
                        .all(|(_, it)| it.names(handle).is_none()))
        };
        let members = self
            .members
            .iter()
            .filter(|(_, it)| it.avoid <= cx.now && free(it.handle));
        let members = members.map(|(_, it)| {
            (
                (false, if urgent { it.avoid } else { Instant::ZERO }),
                it.handle,
                Some(it.position),
            )
        });
        let peers = self
            .peers
            .iter()
            .filter(|(_, it)| (any || it.serves) && it.is_worth_a_dial(cx.now) && free(it.handle));
        let peers = peers.map(|(_, it)| {
            (
                (!it.serves, it.failed.filter(|_| urgent).unwrap_or_default()),
                it.handle,
                None,
            )
        });
        let drawn = members
            .chain(peers)
            .min_by_key(|(doubtful, handle, _)| (*doubtful, scatter(salt ^ point(*handle))));
        match drawn {
            Some((_, _, Some(position))) => drop(self.dial_member(cx, routing, position)),
            Some((_, handle, None)) => drop(self.visit(cx, routing, handle, None)),
            None if any => self.shuffle(cx),
            None => {}
        }
    }

    /// Learns of members at random points, so that some of those remembered survive a mass failure.
    pub(super) fn sample(&mut self, cx: &mut Context<'_>) {
        if self.is_small() || u64::from(self.members.len()) >= ENOUGH.min(self.state.ring.size * 2)
        {
            return;
        }
        for _ in 0..if self.state.ring.position.is_some() {
            3
        } else {
            1
        } {
            let target = self.state.rng.next_u64();
            self.ask_near(cx, target, None, Origin::Near);
        }
    }

    /// Asks a node outside this node's links who is near. It may be in another ring. Spec RNG-10.
    pub(crate) fn ask_stranger(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let target = self.state.ring.position.unwrap_or(point(cx.me));
        self.ask_near(cx, target, Some(at), Origin::Near);
    }
}
