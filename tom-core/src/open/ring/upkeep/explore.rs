//! Dials of remembered nodes. They find a first neighbour, and join a ring that has split. Spec RNG-15.

use super::near::homes_wanted;
use super::waiting::Waiting;
use crate::context::Context;
use crate::open::peers::scatter;
use crate::open::ring::{Ring, point};
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};

/// The first interval between dials, and the longest for a node without neighbours.
const FIRST: Span = Span::from_millis(500);
const ALONE: Span = Span::from_secs(30);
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
    damage: Damage,
}

/// What a recent loss of neighbours suggests. It is forgotten once the back-off has run its course.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Damage {
    #[default]
    None,
    /// Over half were lost at once, so the ring may have split.
    Shaken,
    /// Over three quarters were, so most remembered nodes may be gone too.
    Devastated,
}

impl Exploration {
    /// Counts a lost neighbour, of whom `left` remain. Returns how many were lost together.
    pub(super) fn note_loss(&mut self, now: Instant, left: u32) -> u32 {
        if now.since(self.lost_at) >= TOGETHER {
            self.lost = 0;
        }
        self.lost = self.lost.saturating_add(1);
        self.lost_at = now;
        if self.lost > left {
            self.restart();
            self.damage = if self.lost > 3 * left {
                Damage::Devastated
            } else {
                Damage::Shaken
            };
        }
        self.lost
    }

    const fn restart(&mut self) {
        self.due = None;
        self.rounds = 0;
    }

    /// Dials with a back-off while links are lacking. Otherwise a member dials once an epoch, and others never.
    pub(super) fn review(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        waiting: &Waiting,
    ) {
        let is_member = ring.position().is_some();
        let dials_can_help = !waiting.waits_for_room(cx);
        let is_alone = dials_can_help && ring.neighbours.is_empty();
        let near = &ring.state.near;
        let lacks_home =
            dials_can_help && near.homes.len().max(near.leaf_set.len()) < homes_wanted(ring);
        let lacks_links = is_alone || lacks_home;
        let mends_ring = self.damage != Damage::None && (is_member || ring.is_small());
        let is_urgent = lacks_links || mends_ring;
        if !is_urgent && !is_member {
            return self.restart();
        }

        let is_cut_off = is_alone || self.damage == Damage::Devastated;
        let longest = if is_cut_off { ALONE } else { ring.rules.epoch };
        let wait = if is_urgent {
            backoff(FIRST, longest, self.rounds + 1)
        } else {
            longest
        };
        // An earlier, calmer plan gives way.
        if let Some(due) = self.due.filter(|due| due.since(cx.now) <= wait.times(2)) {
            if !ring.is_due_or_plan(cx, due) {
                return;
            }
            for _ in 0..self.dials(is_urgent, is_cut_off) {
                dial_remembered(ring, cx, routing, is_urgent, lacks_links);
            }
        }

        let wait = ring.jitter(wait);
        self.due = Some(ring.review_in(cx, wait));
        self.rounds = if is_urgent {
            (self.rounds + 1).min(32)
        } else {
            0
        };
        if self.rounds >= SHAKEN {
            self.damage = Damage::None;
        }
    }

    /// How many nodes this round dials.
    fn dials(&self, is_urgent: bool, is_cut_off: bool) -> u32 {
        if is_cut_off {
            // Most of them are probably dead, so it tries two, then four, then eight at once.
            2 << (self.rounds / 2).min(2)
        } else if !is_urgent && self.rounds > 0 {
            // The need for which this round was planned has passed.
            0
        } else {
            1
        }
    }
}

/// Dials a random node that is not in sight, if `urgent` an untried one.
/// With `any`, it need not be known to serve.
fn dial_remembered(
    ring: &mut Ring<'_>,
    cx: &mut Context<'_>,
    routing: &routing::Router<'_>,
    urgent: bool,
    any: bool,
) {
    let salt = ring.rng.next_u64();
    let free = |handle| {
        routing.well_linked_to(cx, handle).is_none()
            && !ring.peers.is_dialling(handle)
            && (any
                || ring
                    .neighbours
                    .values()
                    .all(|neighbour| neighbour.names(handle).is_none()))
    };
    let members = ring
        .members
        .values()
        .filter(|member| member.avoid <= cx.now && free(member.handle));
    let members = members.map(|member| {
        let tried = if urgent { member.avoid } else { Instant::ZERO };
        ((false, tried), member.handle, Some(member.position))
    });
    let peers = ring
        .peers
        .values()
        .filter(|peer| (any || peer.serves) && peer.is_worth_a_dial(cx.now) && free(peer.handle));
    let peers = peers.map(|peer| {
        let tried = peer.failed.filter(|_| urgent).unwrap_or_default();
        ((!peer.serves, tried), peer.handle, None)
    });
    let drawn = members
        .chain(peers)
        .min_by_key(|(doubtful, handle, _)| (*doubtful, scatter(salt ^ point(*handle))));
    match drawn {
        Some((_, _, Some(position))) => drop(ring.dial_member(cx, routing, position)),
        Some((_, handle, None)) => drop(ring.peers.dial_peer(cx, routing, handle, None)),
        None if any => ring.shuffle(cx),
        None => {}
    }
}
