//! Which waiting copy is lost, and which leaves next. Spec: accounts, "When room is short".
//!
//! Each choice tallies the waiting copies anew. That costs nothing while there is room.

use super::Accounts;
use super::ledger::{FULL_WEIGHT, Payer, units};
use crate::bounded::Idx;
use crate::concern::NewCopy;
use crate::context::Context;
use crate::egress::{Encoded, LinkRef, Queue, RoutingJob, queue};
use crate::routing::{self, Forward};
use crate::wire::Handle;

/// The most that all blocks weigh together. Spec ACC-24.
const ALL_BLOCKS: u32 = 1_024;

/// A payer's waiting copies, during one choice.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Tally {
    units: u32,
    /// The units of the longest.
    longest: u32,
    /// The virtual time for which the payer has waited.
    waited: u32,
}

/// How many copies a payer has for each of its first 16 destinations, and for all others together.
#[derive(Default)]
struct Destinations(heapless::LinearMap<Handle, u32, 16>, u32);

impl Destinations {
    fn of(all: impl Iterator<Item = Handle>) -> Self {
        let mut counts = Self::default();
        for dst in all {
            if counts.0.insert(dst, counts.count(dst) + 1).is_err() {
                counts.1 += 1;
            }
        }
        counts
    }

    fn count(&self, dst: Handle) -> u32 {
        self.0.get(&dst).copied().unwrap_or(self.1)
    }
}

fn payer_on(cx: &Context<'_>, at: LinkRef) -> Payer {
    cx.out
        .link(at)
        .map_or(Payer::Nobody, |link| link.open.accounts.payer)
}

/// The waiting copies that `which` selects, oldest first. Answers are nobody's.
fn waiting<'t>(
    cx: &'t Context<'_>,
    routing: &'t routing::Router<'_>,
    which: impl Fn(&Forward) -> bool + Copy,
) -> impl Iterator<Item = (Idx, &'t Forward, Payer)> + Clone {
    let copies = routing
        .forwards
        .iter()
        .filter(move |(_, copy)| !copy.dst.is_none() && which(copy));
    copies.map(|(idx, copy)| (idx, copy, payer_on(cx, copy.from)))
}

/// Units divided by a weight, as a fixed-point number. Spec ACC-11, CUS-17.
pub(crate) fn load(units: u32, weight: u32) -> u64 {
    u64::from(units) * u64::from(FULL_WEIGHT) * 256 / u64::from(weight.max(1))
}

/// The virtual time until a turn for a copy of so many units.
fn wait(units: u32, weight: u32, waited: u32) -> u32 {
    load(units, weight).saturating_sub(waited.into()) as u32
}

impl Accounts<'_> {
    /// Fills the tallies. The caller takes them out again.
    fn tally<'t>(&mut self, copies: impl Iterator<Item = (Idx, &'t Forward, Payer)>) {
        for (_, copy, payer) in copies {
            let sparse = self.account(payer).sparse;
            let (tally, units) = (
                &mut self.account(payer).tally,
                units(copy.envelope_len as usize),
            );
            tally.units = tally.units.saturating_add(units);
            tally.longest = tally.longest.max(units);
            tally.waited = if sparse {
                u32::MAX
            } else {
                tally.waited.max(copy.waited)
            };
        }
    }

    /// Takes out the tallies of these payers, each once and with its weight.
    fn tallies(
        &mut self,
        payers: impl Iterator<Item = Payer>,
    ) -> impl Iterator<Item = (Payer, Tally, u32)> {
        payers.filter_map(|payer| {
            let tally = core::mem::take(&mut self.account(payer).tally);
            (tally.units > 0).then(|| (payer, tally, self.weight(payer)))
        })
    }

    /// Charges a new copy, and makes room for it among those that wait. Spec ACC-3, ACC-11.
    #[inline(never)]
    pub(super) fn charge_copy(
        &mut self,
        cx: &mut Context<'_>,
        routing: &mut routing::Router<'_>,
        new: NewCopy,
    ) {
        let payer = self.charge(cx, new.from, new.len);
        self.ration(cx, routing, new.from, payer);
        while !routing.has_room(cx, new.from, new.len) && cx.out.has_room() {
            let any = routing.is_within_share(cx, new.from);
            if !self.give_way(cx, routing, new, |copy| any || copy.from == new.from) {
                break;
            }
        }
    }

    /// Encodes the copy at the front of a queue, or the one whose turn it is. Spec ACC-12.
    #[inline(never)]
    pub(crate) fn encode_in_turn(
        &mut self,
        cx: &mut Context<'_>,
        routing: &mut routing::Router<'_>,
        to: LinkRef,
        queue: Queue,
        job: RoutingJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        let RoutingJob::Forward { idx: front, serial } = job else {
            return None;
        };
        let copy = routing.forwards.get(front);
        copy.filter(|copy| copy.serial == serial && !copy.dst.is_none())?;
        // Only a copy that has had to wait has a timer.
        let contested = routing.forward_timers.get(front).is_some();
        let next = contested
            .then(|| self.next_copy(cx, routing, to, queue))
            .flatten();
        let promoted = next.filter(|idx| {
            let copy = routing.forwards.get(*idx);
            copy.is_some_and(|copy| cx.out.promote(to, queue, copy.serial))
        });
        let idx = promoted.unwrap_or(front);
        let copy = routing.forwards.get(idx)?;
        let (serial, from, len) = (copy.serial, copy.from, copy.envelope_len);
        let encoded = routing.encode(cx, to, RoutingJob::Forward { idx, serial }, space);
        if let Encoded::Part(_) = encoded {
            self.carried(cx, len as usize);
            if contested {
                Self::end_turn(cx, routing, from, to, queue);
            }
        }
        Some(encoded)
    }

    /// Drops one of the copies that `which` selects, in favour of a new one. False: the new one has to go itself.
    /// Spec ACC-11.
    pub(crate) fn give_way(
        &mut self,
        cx: &mut Context<'_>,
        routing: &mut routing::Router<'_>,
        NewCopy { from, dst, len }: NewCopy,
        which: impl Fn(&Forward) -> bool + Copy,
    ) -> bool {
        let (copies, own) = (waiting(cx, routing, which), payer_on(cx, from));
        self.account(own).tally.units = units(len);
        self.tally(copies.clone());
        // The heaviest node and the heaviest block, and the units of all blocks.
        let (mut node, mut block, mut held) = ((0, own), (0, own), 0u32);
        for (payer, tally, weight) in
            self.tallies(core::iter::once(own).chain(copies.clone().map(|(.., payer)| payer)))
        {
            let heaviest = if payer.is_block() {
                held = held.saturating_add(tally.units);
                &mut block
            } else {
                &mut node
            };
            if load(tally.units, weight) > heaviest.0 {
                *heaviest = (load(tally.units, weight), payer);
            }
        }
        let blocks = block.0.max(load(held, ALL_BLOCKS));
        let loser = if (blocks, block.1 == own) > (node.0, node.1 == own) {
            block.1
        } else {
            node.1
        };
        let its = copies
            .filter(|(.., payer)| *payer == loser)
            .map(|(idx, copy, _)| (Some(idx), copy.dst));
        let its = its.chain((loser == own).then_some((None, dst)));
        let counts = Destinations::of(its.clone().map(|(_, dst)| dst));
        let lost = its
            .max_by_key(|(_, dst)| counts.count(*dst))
            .and_then(|(idx, _)| idx);
        lost.inspect(|idx| routing.evict(cx, *idx)).is_some()
    }

    /// The copy that leaves a link's queue next. Spec ACC-12.
    ///
    /// A payer's turn comes when it has waited for the load of one copy, in virtual time. That time jumps from
    /// one turn to the next. The blocks have a time of their own, and wait among the nodes as one.
    /// Asking again gives the same payer, until [`Self::end_turn`].
    pub(crate) fn next_copy(
        &mut self,
        cx: &Context<'_>,
        routing: &mut routing::Router<'_>,
        to: LinkRef,
        lane: Queue,
    ) -> Option<Idx> {
        let which = move |copy: &Forward| copy.to == Some(to) && queue(copy.flags.class()) == lane;
        let copies = waiting(cx, routing, which);
        self.tally(copies.clone());
        let (mut node, mut block, mut weights) = (None, None, 0);
        for (payer, tally, weight) in self.tallies(copies.clone().map(|(.., payer)| payer)) {
            let first = if payer.is_block() {
                weights += weight;
                &mut block
            } else {
                &mut node
            };
            let turn = (
                wait(tally.longest, weight, tally.waited),
                payer,
                tally.longest,
            );
            *first = first
                .iter()
                .copied()
                .chain([turn])
                .min_by_key(|(wait, ..)| *wait);
        }
        let together = copies
            .clone()
            .map(|(_, copy, _)| copy.blocks_waited)
            .max()?;
        let blocks = block.map(|(_, payer, units)| {
            (wait(units, weights.min(ALL_BLOCKS), together), payer, units)
        });
        let (passed, winner, _) = node
            .into_iter()
            .chain(blocks)
            .min_by_key(|(wait, ..)| *wait)?;
        let its = copies.filter(|(.., payer)| *payer == winner);
        let counts = Destinations::of(its.clone().map(|(_, copy, _)| copy.dst));
        let (next, ..) = its.min_by_key(|(_, copy, _)| counts.count(copy.dst))?;
        // All copies of a payer get its time, so that it keeps its place when the oldest are given up.
        self.tally(waiting(cx, routing, which));
        routing.forwards.for_each_mut(|copy| {
            let Some(payer) = which(copy).then(|| payer_on(cx, copy.from)) else {
                return;
            };
            let more = block
                .filter(|_| payer.is_block())
                .map_or(passed, |(wait, ..)| {
                    copy.blocks_waited = together.saturating_add(passed);
                    wait
                });
            copy.waited = self.account(payer).tally.waited.saturating_add(more);
        });
        self.tallies(waiting(cx, routing, which).map(|(.., payer)| payer))
            .for_each(drop);
        Some(next)
    }

    /// A copy has left, so its payer starts to wait again.
    pub(crate) fn end_turn(
        cx: &Context<'_>,
        routing: &mut routing::Router<'_>,
        from: LinkRef,
        to: LinkRef,
        lane: Queue,
    ) {
        let payer = payer_on(cx, from);
        routing.forwards.for_each_mut(|copy| {
            let here = copy.to == Some(to) && queue(copy.flags.class()) == lane;
            if here && payer_on(cx, copy.from) == payer {
                copy.waited = 0;
            }
            if here && payer.is_block() {
                copy.blocks_waited = 0;
            }
        });
    }
}
