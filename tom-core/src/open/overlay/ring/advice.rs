//! What the accounts and the vital signs ask of the ring. Spec ACC-13, ACC-19.

use super::members::nearest;
use super::{PHONE, gap, point};
use crate::context::Context;
use crate::open::overlay::Tables;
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

impl Tables<'_> {
    /// Takes the advice for the next epoch.
    pub(crate) fn advise(&mut self, cx: &Context<'_>, advice: Advice) {
        self.state.ring.advice = advice;
        if advice.strained {
            self.neighbours
                .for_each_mut(|it| it.trust.probe_again(cx.now));
        }
    }

    pub(crate) fn can_hold_mail(&self, handle: Handle) -> bool {
        self.peer(handle)
            .and_then(|it| it.record())
            .is_some_and(|it| ![0, PHONE].contains(&it.head.service))
    }

    /// The neighbours beyond the leaf set that are to hold the envelopes for `dst`.
    pub(crate) fn more_holders(&self, dst: Handle) -> impl Iterator<Item = Handle> {
        let ring = &self.state.ring;
        let others = self.neighbours.iter().filter(|(_, it)| {
            ring.advice.more_holders > 0
                && it.handle != dst
                && !ring.near.leaves.contains(&it.handle)
        });
        let near = nearest::<3>(others.filter_map(|(_, it)| it.trusted_position()), |it| {
            gap(it, point(dst))
        });
        near.into_iter()
            .take(ring.advice.more_holders.into())
            .filter_map(|it| Some(self.member(it)?.handle))
    }
}
