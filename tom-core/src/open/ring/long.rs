//! A member's long links, spread over the logarithm of the distance. Spec RNG-11.

use super::{Requester, Ring, SMALL, gap};
use crate::context::Context;
use crate::open::peers::{SERVER, scatter};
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
    pub(super) fn holds(&self, handle: Handle) -> bool {
        let is_held =
            |member: Option<(u64, Handle)>| member.is_some_and(|(_, held)| held == handle);
        self.slots
            .iter()
            .any(|slot| is_held(slot.chosen) || is_held(slot.outgoing))
    }
}

impl Ring<'_> {
    /// The point at which a slot aims. Slots alternate between the two sides.
    pub(crate) fn target(&self, own: u64, slot: usize) -> u64 {
        let long = &self.state.long;
        let secret = self.state.secret;
        // In 256ths of a halving, from half the ring down to a few members' distance.
        let range = u64::from((long.size / 8).max(2).ilog2()) * 256;
        let within = scatter(secret.wrapping_add(slot as u64)) % range;
        let depth = (range * slot as u64 + within) / long.slots.len().max(1) as u64;
        let distance = ((512 - depth % 256) << 54) >> (depth / 256);
        if (secret ^ slot as u64) & 1 == 0 {
            own.wrapping_add(distance)
        } else {
            own.wrapping_sub(distance)
        }
    }

    pub(super) fn review_long_links(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
    ) {
        let Some(own) = self.state.position else {
            return;
        };
        self.lay_out(cx);
        for n in 0..self.state.long.slots.len() {
            let Some(mut slot) = self.state.long.slots.get(n).copied() else {
                return;
            };
            let usable = |position| {
                self.member(position)
                    .is_some_and(|member| member.is_candidate(cx.now) && member.full <= cx.now)
            };
            if slot.chosen.is_some_and(|(position, _)| !usable(position)) {
                slot.chosen = slot
                    .outgoing
                    .take()
                    .filter(|(position, _)| usable(*position));
                if slot.chosen.is_none() {
                    slot.due = slot.due.min(cx.now.plus(SEARCH_FIRST));
                }
            }
            if let Some((position, handle)) = slot.chosen {
                self.link_to(cx, routing, position, Attachment::Ask, true);
                let neighbour = routing
                    .linked_to(cx, handle)
                    .and_then(|at| self.neighbours.get(at));
                slot.outgoing
                    .take_if(|_| neighbour.is_some_and(|neighbour| neighbour.trust.has_passed()));
            }
            if self.is_due(cx, slot.due.max(self.state.long.next)) {
                self.ask_near(cx, self.target(own, n), None, Requester::Long(n as u8));
                slot.searches = slot.searches.saturating_add(1);
                let settled = slot.chosen.is_some() && slot.searches >= SEARCHES;
                let wait = if settled {
                    SEARCH_CALM
                } else {
                    backoff(SEARCH_FIRST, SEARCH_CALM, slot.searches.saturating_mul(2))
                };
                let wait = self.jitter(wait);
                slot.due = self.review_in(cx, wait);
                self.state.long.next = cx.now.plus(STAGGER);
            }
            if let Some(stored) = self.state.long.slots.get_mut(n) {
                *stored = slot;
            }
        }
    }

    /// Sets the number of slots. They are laid out again only if the ring's size has changed greatly.
    fn lay_out(&mut self, cx: &Context<'_>) {
        let (size, long) = (self.state.size, &mut self.state.long);
        let strained = self.state.advice.strained;
        let same_size = size < long.size * 4 && long.size < size * 8;
        if core::mem::replace(&mut long.strained, strained) == strained && same_size {
            return;
        }
        let wanted = if self.rules.service == SERVER {
            u64::from(self.rules.most) / 8
        } else {
            self.rules.wanted.saturating_sub(3).into()
        };
        let wanted = (wanted + 2 * u64::from(strained))
            .min(if size < SMALL { 0 } else { size / 4 })
            .min((cx.out.links.capacity() / 4).into());
        long.size = if wanted == 0 { 0 } else { size };
        let _bounded = long.slots.resize_default(MOST.min(wanted as usize));
        for slot in long
            .slots
            .iter_mut()
            .filter(|slot| !same_size || slot.searches == 0)
        {
            (slot.due, slot.searches) = (cx.now.plus(Span::from_secs(2)), 0);
        }
    }

    /// The members near a slot's target have been named. Chooses the cheapest, if it is worth a dial.
    pub(crate) fn choose_long_link(&mut self, cx: &Context<'_>, n: usize) {
        let Some((own, slot)) = self.state.position.zip(self.state.long.slots.get(n)) else {
            return;
        };
        let target = self.target(own, n);
        let reach = (gap(own, target) / 4).max(self.spacing() * 3);

        let free = self.members.filter(|member| {
            gap(member.position, target) <= reach
                && member.is_candidate(cx.now)
                && member.full <= cx.now
                && !self.needs_link(member.handle)
                && !self.neighbours.contains(member.handle)
        });
        let Some(best) = free.min_by_key(|member| self.cost(member)) else {
            return;
        };
        let current = slot.chosen.and_then(|(position, _)| self.member(position));
        if current.is_some_and(|member| {
            gap(member.position, target) / 4 <= reach
                && self.cost(member) * 2 <= self.cost(best) * 3
        }) {
            return;
        }
        let best = (best.position, best.handle);
        if let Some(slot) = self.state.long.slots.get_mut(n) {
            slot.outgoing = slot.outgoing.or(slot.chosen);
            slot.chosen = Some(best);
        }
    }

    /// A member has no room for a long link. Spec RNG-13.
    pub(super) fn note_full(&mut self, cx: &Context<'_>, handle: Handle) {
        let until = cx.now.plus(self.rules.epoch);
        self.change_member(handle, |member| member.full = until);
        self.review_soon(cx);
    }
}
