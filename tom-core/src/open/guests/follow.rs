//! A keeper follows its pointers. Spec: guests, "Following a pointer".

use super::Guests;
use super::pointers::{Block, Entrance, Pointer, SLOTS};
use crate::bounded::Idx;
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::identity::{PublicKey, handle_of};
use crate::open::neighbours::{block_of, seen_at};
use crate::open::ring::Ring;
use crate::policy::backoff;
use crate::routing::{RouteQuery, Router};
use crate::time::{Instant, Span};
use crate::wire::Handle;

/// The pause between two dials for one pointer doubles from the first to the second. Spec GST-10.
const DIAL_AGAIN: Span = Span::from_secs(2);
const DIAL_LEAST_OFTEN: Span = Span::from_secs(60);

/// Where a pointer leads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    Over(LinkRef),
    /// The link that is being dialled will be a route to the guest.
    Dialling,
}

impl Way {
    pub(crate) const fn link(self) -> Option<LinkRef> {
        match self {
            Self::Over(at) => Some(at),
            Self::Dialling => None,
        }
    }
}

/// Every third try goes where it would go without pointers, so that a false one takes no way away. Spec GST-9.
pub(super) const fn is_pointers_turn(tries: u32) -> bool {
    tries % 3 != 2
}

/// The block at which a link's peer is seen. Links without an address share one, or each key would have its own.
pub(super) fn seen_block(link: &Link) -> Block {
    seen_at(link).map_or([0; 8], |_| block_of(link))
}

impl Entrance {
    fn handle(&self) -> Handle {
        handle_of(&self.key)
    }
}

impl Pointer {
    fn links(&self, cx: &Context<'_>, routing: &Router<'_>) -> heapless::Vec<LinkRef, 2> {
        let entrances = self.claim.entrances.iter();
        let links = entrances.filter_map(|it| routing.linked_to(cx, it.handle()));
        links.collect()
    }

    fn enters_by(&self, node: &PublicKey) -> bool {
        let mut entrances = self.claim.entrances.iter();
        entrances.any(|entrance| entrance.key == *node.as_bytes())
    }

    /// Returns whether a dial is under way. Spec GST-10.
    fn dial(&mut self, cx: &mut Context<'_>, routing: &Router<'_>, ring: &mut Ring<'_>) -> bool {
        // The ring needs dials of its own, whatever strangers claim.
        let may_begin = self.dial_at <= cx.now && (self.is_proven || ring.peers.has_spare_dials());
        let reach = Some(self.claim.guest);
        let mut is_dialling = false;
        for Entrance { key, addresses } in &self.claim.entrances {
            if let Ok(key) = PublicKey::from_bytes(*key)
                && (may_begin || ring.peers.is_dialling(key.handle()))
            {
                is_dialling |= ring.peers.dial_at(cx, routing, key, addresses, reach);
            }
        }
        if may_begin && is_dialling {
            self.note_dial(cx.now);
        }
        is_dialling
    }

    pub(super) fn note_dial(&mut self, now: Instant) {
        self.dials = self.dials.saturating_add(1);
        self.dial_at = now.plus(backoff(DIAL_AGAIN, DIAL_LEAST_OFTEN, self.dials));
    }
}

impl Guests<'_> {
    pub(crate) fn points_to(&self, guest: Handle) -> bool {
        self.pointers_of(guest).next().is_some()
    }

    /// The way through the pointer whose turn it is. `None`: none leads anywhere now, or none is needed. Spec GST-9.
    pub(crate) fn follow(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        query: RouteQuery,
    ) -> Option<Way> {
        let guest = query.dst;
        if !self.points_to(guest) || routing.linked_to(cx, guest).is_some() {
            return None;
        }
        // Any neighbour can list a guest, so a list comes first but does not get every try.
        if query.attempt.is_multiple_of(2) && ring.sight().naming(cx, guest).is_some() {
            return None;
        }
        let has_just_failed = |at: &LinkRef| Some(at.id) == query.last;
        let ranked = self.pointers_of(guest).map(|(idx, pointer)| {
            let is_avoided = pointer.links(cx, routing).iter().any(has_just_failed);
            ((is_avoided, pointer.turn), idx)
        });
        let mut ranked: heapless::Vec<((bool, u64), Idx), { SLOTS as usize }> = ranked.collect();
        ranked.sort_unstable_by_key(|(rank, _)| *rank);
        let is_usable =
            |link: &Link| link.relays && link.carries(query.frame) && Some(link.id) != query.from;
        for (_, idx) in ranked {
            let pointer = self.pointers.get_mut(idx)?;
            let links = pointer.links(cx, routing).into_iter();
            let usable = links.filter(|at| cx.out.link_is(*at, is_usable));
            let link = usable.min_by_key(has_just_failed);
            // A gateway behind a NAT has a second relay, in case the first has lost it.
            let needs_dial = link.as_ref().is_none_or(has_just_failed);
            let is_dialling = needs_dial && pointer.dial(cx, routing, ring);
            let way = link.map(Way::Over).or(is_dialling.then_some(Way::Dialling));
            if way.is_some() {
                pointer.turn = self.state.next_turn();
                return way;
            }
        }
        None
    }

    /// The proof of an envelope for `guest` has come over a link. Spec GST-8.
    pub(crate) fn on_proof(&mut self, cx: &Context<'_>, guest: Handle, at: LinkRef) -> Option<()> {
        let link = cx.out.link(at)?;
        let entered = self
            .pointers_of(guest)
            .filter(|(_, it)| it.enters_by(&link.peer));
        // Anybody can name a true gateway as its relay.
        let (idx, _) =
            entered.max_by_key(|(_, it)| (it.claim.gateway == link.handle, it.is_proven))?;
        self.prove(idx, seen_block(link))
    }

    /// Whether a guest has a pointer through a node that could not be dialled, and another one.
    pub(crate) fn has_way_around(&self, guest: Handle, node: &PublicKey) -> bool {
        self.pointers_of(guest).any(|(_, it)| it.enters_by(node))
            && self.pointers_of(guest).any(|(_, it)| !it.enters_by(node))
    }
}
