//! Where a node finds holders: in the open network, or else among its peers. Spec CUS-4, CUS-24.

use super::routed::{asks_leaf_set, is_nearest};
use super::{ASKED, Custody};
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::open::ring::Ring;
use crate::open::uplink;
use crate::time::Span;
use crate::wire::{Handle, Hello};

/// How many of its peers a closed node asks. Each passes the mail on to the recipient's holders.
const PEERS_ASKED: usize = 3;

fn is_holder(link: &Link) -> bool {
    link.is_in_network() && link.relays && link.speed.is_none()
}

/// Whether the node is closed, and none of its peers holds mail.
pub(super) fn lacks_holders(cx: &Context<'_>) -> bool {
    cx.config.open.is_none() && !cx.out.links.any(is_holder) && uplink::holder(cx).is_none()
}

/// The same, if it has peers and all have said what they are.
pub(crate) fn has_only_closed_peers(cx: &Context<'_>) -> bool {
    let links = &cx.out.links;
    lacks_holders(cx) && !links.is_empty() && !links.any(|link| !link.greeted)
}

/// The ring, unless the node is closed.
pub(crate) struct Reach<'t>(pub(crate) Option<Ring<'t>>);

impl<'t> Reach<'t> {
    pub(crate) const fn ring(&mut self) -> Option<&mut Ring<'t>> {
        self.0.as_mut()
    }

    /// Closed nodes do not start together, so they need no jitter.
    pub(super) fn jitter(&mut self, span: Span) -> Span {
        self.ring().map_or(span, |ring| ring.jitter(span))
    }

    /// Whether no way along the ring leads nearer to a recipient.
    pub(super) fn is_nearest(&self, cx: &Context<'_>, dst: Handle) -> bool {
        self.0.as_ref().is_none_or(|ring| is_nearest(cx, ring, dst))
    }

    /// Whom a round for a recipient asks. `Handle::NONE` stands for the ring, and comes first.
    pub(super) fn holders_for(
        &mut self,
        cx: &Context<'_>,
        dst: Handle,
        is_sender: bool,
        others: impl Iterator<Item = Handle>,
    ) -> heapless::Vec<Handle, ASKED> {
        let mut asked = heapless::Vec::new();
        let mut ask = |handle| {
            if handle != dst && !asked.contains(&handle) {
                let _room = asked.push(handle);
            }
        };
        let gateway = uplink::holder(cx).and_then(|at| cx.out.link(at));
        match (gateway, self.ring()) {
            (Some(gateway), _) => ask(gateway.handle),
            (None, Some(ring)) => ask_in_ring(cx, ring, dst, is_sender, &mut ask),
            (None, None) => ask_peers(cx, dst, &mut ask),
        }
        others.for_each(ask);
        asked
    }
}

fn ask_in_ring(
    cx: &Context<'_>,
    ring: &mut Ring<'_>,
    dst: Handle,
    is_sender: bool,
    ask: &mut impl FnMut(Handle),
) {
    let nearest = is_nearest(cx, ring, dst);
    let along_ring = (!nearest).then_some(Handle::NONE);
    let spreads = asks_leaf_set(cx, ring, dst);
    let leaf_set = ring.sight().leaf_set().into_iter().filter(|_| spreads);
    let more = ring.more_holders(dst).filter(|_| nearest);
    let debtor = ring.state.advice.debtor.filter(|_| is_sender);
    let homes = ring
        .sight()
        .homes()
        .into_iter()
        .filter(|_| is_sender || ring.is_small());
    let first = along_ring.into_iter().chain(debtor).chain(leaf_set);
    first.chain(homes).chain(more).for_each(ask);
}

/// The peers that the node has dialled come first: those are the ones that it was given.
fn ask_peers(cx: &Context<'_>, dst: Handle, ask: &mut impl FnMut(Handle)) {
    let holders = (cx.out.links).filter(move |link| is_holder(link) && link.handle != dst);
    let dialled = holders.clone().filter(|link| link.dialed);
    let accepted = holders.filter(|link| !link.dialed);
    for link in dialled.chain(accepted).take(PEERS_ASKED) {
        ask(link.handle);
    }
}

impl Custody<'_> {
    /// A peer of a closed node has said HELLO. One that holds mail is asked at once. Spec CUS-12, CUS-24.
    pub(crate) fn on_peer(&mut self, cx: &mut Context<'_>, at: LinkRef, hello: &Hello) {
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        let was_holder = is_holder(link);
        link.open.neighbours.note_from_outside(hello.features);
        if is_holder(link) && !was_holder {
            self.state.deposit_at = Some(cx.now);
            self.turn_own(cx.now);
        }
    }

    pub(super) fn draw_nonce(&mut self, reach: &mut Reach<'_>) -> u32 {
        match reach.ring() {
            Some(ring) => ring.draw_nonce(),
            None => self.state.rng.next_u64() as u32,
        }
    }
}
