//! What the accounts and the vital signs ask of the ring. Spec ACC-13, ACC-19.

use super::nearest::nearest;
use super::{Ring, gap, point};
use crate::context::Context;
use crate::wire::Handle;

/// The round trip assumed for a way along the ring until one is measured, in ms. Spec RNG-22.
pub(crate) const RING_RTT: u16 = 400;

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Advice {
    /// Too many messages are slow.
    pub(crate) strained: bool,
    /// How many holders an envelope needs beyond the leaf set, at most 3.
    pub(crate) more_holders: u8,
    /// The neighbour deepest in debt.
    pub(crate) debtor: Option<Handle>,
}

impl Ring<'_> {
    /// Takes the advice for the next epoch.
    pub(crate) fn advise(&mut self, cx: &Context<'_>, advice: Advice) {
        self.state.advice = advice;
        if advice.strained {
            self.neighbours
                .table
                .for_each_mut(|neighbour| neighbour.trust.hasten_relay_probe(cx.now));
        }
    }

    /// The neighbours beyond the leaf set that are to hold the envelopes for `dst`.
    pub(crate) fn more_holders(&self, dst: Handle) -> impl Iterator<Item = Handle> {
        let state = &*self.state;
        let others = self.neighbours.filter(|neighbour| {
            state.advice.more_holders > 0
                && neighbour.handle != dst
                && !state.near.leaf_set.contains(&neighbour.handle)
        });
        let near = nearest::<3>(
            others.filter_map(|neighbour| neighbour.trusted_position()),
            |position| gap(position, point(dst)),
        );
        near.into_iter()
            .take(state.advice.more_holders.into())
            .filter_map(|position| Some(self.members.get(position)?.handle))
    }
}
