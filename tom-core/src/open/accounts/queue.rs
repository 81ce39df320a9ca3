//! Which waiting copy is lost, and which leaves next. Spec: accounts, "When room is short".
//!
//! Each choice tallies the waiting copies anew. That costs nothing while there is room.

use super::Tables;
use super::ledger::{FULL_WEIGHT, Payer, units};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{LinkRef, Queue, queue};
use crate::routing::{self, Forward};
use crate::wire::Handle;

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
    cx.out.link(at).map_or(Payer::Nobody, |it| it.open.payer)
}

/// The waiting copies that `which` selects, oldest first. Answers are nobody's.
fn waiting<'t>(
    cx: &'t Context<'_>,
    routing: &'t routing::Tables<'_>,
    which: impl Fn(&Forward) -> bool + Copy,
) -> impl Iterator<Item = (Idx, &'t Forward, Payer)> + Clone {
    let copies = routing
        .forwards
        .iter()
        .filter(move |(_, it)| !it.dst.is_none() && which(it));
    copies.map(|(idx, it)| (idx, it, payer_on(cx, it.from)))
}

impl Tables<'_> {
    /// Fills the tallies. The caller takes them out again.
    fn tally<'t>(&mut self, copies: impl Iterator<Item = (Idx, &'t Forward, Payer)>) {
        for (_, copy, payer) in copies {
            let (it, units) = (
                &mut self.account(payer).tally,
                units(copy.envelope_len as usize),
            );
            it.units = it.units.saturating_add(units);
            it.longest = it.longest.max(units);
            it.waited = it.waited.max(copy.waited);
        }
    }

    fn take_tally(&mut self, payer: Payer) -> Tally {
        core::mem::take(&mut self.account(payer).tally)
    }

    /// Units divided by a payer's weight, as a fixed-point number.
    fn load(&mut self, payer: Payer, units: u32) -> u64 {
        u64::from(units) * u64::from(FULL_WEIGHT) * 256 / u64::from(self.weight(payer))
    }

    /// Drops one of the copies that `which` selects, in favour of a new one with this in-link, destination and
    /// length. False: the new one has to go itself. Spec ACC-11.
    pub(crate) fn give_way(
        &mut self,
        cx: &mut Context<'_>,
        routing: &mut routing::Tables<'_>,
        (from, dst, len): (LinkRef, Handle, usize),
        which: impl Fn(&Forward) -> bool + Copy,
    ) -> bool {
        let (copies, own) = (waiting(cx, routing, which), payer_on(cx, from));
        self.tally(copies.clone());
        let held = self.take_tally(own).units;
        let (mut most, mut loser) = (self.load(own, held.saturating_add(units(len))), own);
        for (.., payer) in copies.clone() {
            let held = self.take_tally(payer).units;
            if held > 0 && self.load(payer, held) > most {
                (most, loser) = (self.load(payer, held), payer);
            }
        }
        let its = copies
            .filter(|(.., payer)| *payer == loser)
            .map(|(idx, it, _)| (Some(idx), it.dst));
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
    /// one turn to the next. Asking again gives the same payer, until [`Self::end_turn`].
    pub(crate) fn next_copy(
        &mut self,
        cx: &Context<'_>,
        routing: &mut routing::Tables<'_>,
        to: LinkRef,
        lane: Queue,
    ) -> Option<Idx> {
        let which = move |it: &Forward| it.to == Some(to) && queue(it.flags.class()) == lane;
        let copies = waiting(cx, routing, which);
        self.tally(copies.clone());
        let turns = copies.clone().filter_map(|(.., payer)| {
            let tally = Some(self.take_tally(payer)).filter(|it| it.units > 0)?;
            Some((
                self.load(payer, tally.longest)
                    .saturating_sub(tally.waited.into()) as u32,
                payer,
            ))
        });
        let (wait, winner) = turns.min_by_key(|(wait, _)| *wait)?;
        let its = copies.filter(|(.., payer)| *payer == winner);
        let counts = Destinations::of(its.clone().map(|(_, it, _)| it.dst));
        let (next, ..) = its.min_by_key(|(_, it, _)| counts.count(it.dst))?;
        // All copies of a payer get its time, so that it keeps its place when the oldest are given up.
        self.tally(waiting(cx, routing, which));
        routing.forwards.for_each_mut(|it| {
            if which(it) {
                it.waited = self
                    .account(payer_on(cx, it.from))
                    .tally
                    .waited
                    .saturating_add(wait);
            }
        });
        for (.., payer) in waiting(cx, routing, which) {
            self.take_tally(payer);
        }
        Some(next)
    }

    /// A copy has left, so its payer starts to wait again.
    pub(crate) fn end_turn(
        cx: &Context<'_>,
        routing: &mut routing::Tables<'_>,
        from: LinkRef,
        to: LinkRef,
        lane: Queue,
    ) {
        let payer = payer_on(cx, from);
        routing.forwards.for_each_mut(|it| {
            if it.to == Some(to)
                && queue(it.flags.class()) == lane
                && payer_on(cx, it.from) == payer
            {
                it.waited = 0;
            }
        });
    }
}
