//! A member's long links, spread over the logarithm of the distance. Spec RNG-11.

use crate::context::Context;
use crate::open::peers::{SERVER, scatter};
use crate::open::ring::{Member, Requester, Ring, gap};
use crate::policy::backoff;
use crate::routing;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::Attachment;

/// The most long links.
const MOST: usize = 32;
/// The first and the longest interval between searches for one long link.
const SEARCH_FIRST: Span = Span::from_secs(8);
const SEARCH_CALM: Span = Span::from_secs(3_600);
/// After so many searches, a slot that is filled has the longest interval.
const SEARCHES: u32 = 3;
/// The least time between any two searches.
const STAGGER: Span = Span::from_millis(250);

#[derive(Clone, Debug, Default)]
pub(super) struct LongLinks {
    /// Aims the slots at points that nobody else can guess, and so nobody can occupy.
    secret: u64,
    slots: heapless::Vec<Slot, MOST>,
    /// The size of the ring for which the targets were laid out.
    size: u64,
    /// Whether there are two more of them, because the network is strained. Spec ACC-19.
    strained: bool,
    /// No search starts before this moment.
    next: Instant,
}

#[derive(Clone, Copy, Debug, Default)]
struct Slot {
    /// The chosen member's position and handle.
    chosen: Option<(u64, Handle)>,
    /// The member chosen before, which stays until the new one is a neighbour.
    outgoing: Option<(u64, Handle)>,
    due: Instant,
    searches: u32,
}

impl LongLinks {
    pub(super) fn new(secret: u64) -> Self {
        Self {
            secret,
            ..Self::default()
        }
    }

    pub(super) fn clear(&mut self) {
        *self = Self::new(self.secret);
    }

    pub(super) fn holds(&self, handle: Handle) -> bool {
        let is_held =
            |member: Option<(u64, Handle)>| member.is_some_and(|(_, held)| held == handle);
        self.slots
            .iter()
            .any(|slot| is_held(slot.chosen) || is_held(slot.outgoing))
    }

    /// The point at which a slot aims. Slots alternate between the two sides.
    fn target(&self, own: u64, slot: usize) -> u64 {
        let secret = self.secret;
        // In 256ths of a halving, from half the ring down to a few members' distance.
        let range = u64::from((self.size / 8).max(2).ilog2()) * 256;
        let within = scatter(secret.wrapping_add(slot as u64)) % range;
        let depth = (range * slot as u64 + within) / self.slots.len().max(1) as u64;
        let distance = ((512 - depth % 256) << 54) >> (depth / 256);
        if (secret ^ slot as u64) & 1 == 0 {
            own.wrapping_add(distance)
        } else {
            own.wrapping_sub(distance)
        }
    }

    /// Keeps each slot's link up, and searches for members near its target when that is due.
    pub(super) fn review(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
    ) {
        let Some(own) = ring.position() else {
            return;
        };
        self.lay_out(ring, cx);
        for number in 0..self.slots.len() {
            let target = self.target(own, number);
            let Some(slot) = self.slots.get_mut(number) else {
                return;
            };
            slot.drop_unusable(ring, cx.now);
            slot.link(ring, cx, routing);
            if ring.is_due_or_plan(cx, slot.due.max(self.next)) {
                ring.ask_near(cx, target, None, Requester::Long(number as u8));
                slot.searches = slot.searches.saturating_add(1);
                let pause = ring.jitter(slot.pause());
                slot.due = ring.review_in(cx, pause);
                self.next = cx.now.plus(STAGGER);
            }
        }
    }

    /// Sets the number of slots. The estimate of the ring's size is rough, so only a great change lays them out again.
    fn lay_out(&mut self, ring: &Ring<'_>, cx: &Context<'_>) {
        let size = ring.state.place.size;
        let is_like_before = size < self.size * 4 && self.size < size * 8;
        if is_like_before && self.strained == ring.state.advice.strained {
            return;
        }
        self.strained = ring.state.advice.strained;
        let wanted = slots_wanted(ring, cx);
        self.size = if wanted == 0 { 0 } else { size };
        let _bounded = self.slots.resize_default(wanted);
        for slot in &mut self.slots {
            if !is_like_before || slot.searches == 0 {
                slot.due = cx.now.plus(Span::from_secs(2));
                slot.searches = 0;
            }
        }
    }

    /// The cheapest free member near a slot's target, if it is worth a dial.
    pub(super) fn better_member<'r>(
        &self,
        ring: &'r Ring<'_>,
        now: Instant,
        slot: usize,
        is_free: impl Fn(Handle) -> bool,
    ) -> Option<&'r Member> {
        let own = ring.position()?;
        let chosen = self.slots.get(slot)?.chosen;
        let target = self.target(own, slot);
        let reach = (gap(own, target) / 4).max(ring.state.place.spacing() * 3);
        let cost = |member: &Member| ring.state.coordinates.cost(member);

        let near = ring
            .members
            .values()
            .filter(|member| gap(member.position, target) <= reach);
        let free = near.filter(|member| member.takes_optional_link(now) && is_free(member.handle));
        let best = free.min_by_key(|member| cost(member))?;
        let Some(current) = chosen.and_then(|(position, _)| ring.members.get(position)) else {
            return Some(best);
        };
        // A change costs a handshake and new lists for all neighbours.
        let is_near_enough = gap(current.position, target) / 4 <= reach;
        let is_cheap_enough = cost(current) * 2 <= cost(best) * 3;
        (!is_near_enough || !is_cheap_enough).then_some(best)
    }

    pub(super) fn choose(&mut self, slot: usize, member: &Member) {
        if let Some(slot) = self.slots.get_mut(slot) {
            slot.outgoing = slot.outgoing.or(slot.chosen);
            slot.chosen = Some((member.position, member.handle));
        }
    }
}

impl Slot {
    /// If the chosen member is gone or full, goes back to the one before, or searches soon.
    fn drop_unusable(&mut self, ring: &Ring<'_>, now: Instant) {
        let is_usable = |(position, _): &(u64, Handle)| {
            ring.members
                .get(*position)
                .is_some_and(|member| member.takes_optional_link(now))
        };
        if self.chosen.as_ref().is_none_or(is_usable) {
            return;
        }
        self.chosen = self.outgoing.take().filter(is_usable);
        if self.chosen.is_none() {
            self.due = self.due.min(now.plus(SEARCH_FIRST));
        }
    }

    /// Links to the chosen member, and lets the one before go once the new one has shown that it forwards.
    fn link(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>, routing: &routing::Router<'_>) {
        let Some((position, handle)) = self.chosen else {
            return;
        };
        ring.link_to(cx, routing, position, Attachment::Ask, true);
        if let Some(at) = routing.well_linked_to(cx, handle)
            && ring
                .neighbours
                .is(at, |neighbour| neighbour.trust.has_passed())
        {
            self.outgoing = None;
        }
    }

    /// The time until its next search.
    fn pause(&self) -> Span {
        if self.chosen.is_some() && self.searches >= SEARCHES {
            return SEARCH_CALM;
        }
        backoff(SEARCH_FIRST, SEARCH_CALM, self.searches.saturating_mul(2))
    }
}

fn slots_wanted(ring: &Ring<'_>, cx: &Context<'_>) -> usize {
    // The leaf set already reaches everybody.
    if ring.is_small() {
        return 0;
    }
    let mut wanted = if ring.rules.service == SERVER {
        u64::from(ring.rules.most) / 8
    } else {
        ring.rules.wanted.saturating_sub(3).into()
    };
    if ring.state.advice.strained {
        wanted += 2;
    }
    let room = ring.state.place.size.min(cx.out.links.capacity().into()) / 4;
    MOST.min(wanted.min(room) as usize)
}
