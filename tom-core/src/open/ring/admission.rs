//! Who is accepted as an active neighbour, and who has to go.
//! Spec: overlay, "Neighbours".

use super::{Host, Ring, gap, note_change, point};
use crate::api::LinkId;
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob};
use crate::error::DropReason;
use crate::open::neighbours::{Neighbour, REFUSED, may_request, seen_at};
use crate::open::tasks::PeriodicTask;
use crate::time::Span;
use crate::wire::Handle;
use crate::wire::open::{Attachment, MAX_LISTED, address_block};

/// The wait for an answer to ASK or NEED, before it is repeated.
const ANSWER: Span = Span::from_secs(2);
/// A request that stays unanswered this many times counts as refused.
const ASKS: u8 = 4;
/// The delay before holders are asked for news, once a node has a neighbour. Spec CUS-12.
const COLLECT: Span = Span::from_secs(1);

/// A NEIGHBOUR frame. Spec OVL-10.
pub(super) fn on_neighbour<'a>(host: &mut impl Host<'a>, at: LinkRef, what: Attachment) -> Step {
    let (mut ring, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
    may_request(cx, at)?;
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    link.open.neighbours.takes_part = true;
    let (active, routes) = (link.is_active(), link.routes());
    let asked = link.open.neighbours.asked.is_some();
    match what {
        Attachment::Ask | Attachment::Need => {
            let urgent = what == Attachment::Need;
            if !active && !ring.make_room_for(cx, at, urgent) {
                say(cx, at, Attachment::No);
                if !routes || urgent && is_first_referral(cx, at) {
                    ring.send_peers(cx, at, false);
                }
                return Ok(None);
            }
            say(cx, at, Attachment::Yes);
            ring.activate(cx, at);
            if let Some(neighbour) = ring.neighbours.get_mut(at) {
                (neighbour.keeps, neighbour.urgent) = (true, urgent);
            }
        }
        Attachment::Yes if active => return Ok(None),
        Attachment::Yes if asked && ring.make_room_for(cx, at, true) => {
            ring.activate(cx, at);
            if !routes || ring.peers.knows_few() {
                ring.send_peers(cx, at, true);
            }
        }
        Attachment::Yes => say(cx, at, Attachment::Bye),
        Attachment::No if asked => {
            if routes {
                ring.note_no_room(cx, at);
            }
            ring.refused(cx, at);
        }
        Attachment::No => {}
        Attachment::Bye => {
            ring.deactivate(cx, at);
            if !routes {
                ring.refused(cx, at);
            }
        }
    }
    note_change(host);
    Ok(None)
}

/// Admits a frame that only an active neighbour may send. Spec GSP-1.
pub(crate) fn require_active<'a>(host: &mut impl Host<'a>, at: LinkRef) -> Step {
    let (_, cx, _) = host.ring().ok_or(DropReason::UnknownFrame)?;
    let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
    if link.open.neighbours.asked.is_some() && !link.is_active() {
        // Its YES was lost or is late.
        on_neighbour(host, at, Attachment::Yes)?;
    } else if !link.is_active() {
        may_request(cx, at)?;
        say(cx, at, Attachment::Bye);
        return Err(DropReason::WrongLink.into());
    }
    Ok(None)
}

/// A node that waits asks again and again, and needs the peer records only once. Spec OVL-10.
fn is_first_referral(cx: &mut Context<'_>, at: LinkRef) -> bool {
    let link = cx.out.link_mut(at);
    link.is_some_and(|link| !core::mem::replace(&mut link.open.ring.referred, true))
}

fn say(cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
    cx.out.push_control(at, OverlayJob::Neighbour(what));
}

impl Ring<'_> {
    /// Asks a linked node to become a neighbour, unless it is one or has just been asked. Spec OVL-33.
    pub(super) fn invite(&mut self, cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
        let link = cx.out.link(at);
        let Some(link) = link.filter(|link| link.greeted && !link.is_active()) else {
            return;
        };
        let asked = link.open.neighbours.asked;
        if asked.is_some_and(|asked| !self.is_due(cx, asked.plus(ANSWER))) {
            return;
        }
        if link.open.ring.asks >= ASKS || !link.takes_part() {
            return self.refused(cx, at);
        }
        if let Some(link) = cx.out.link_mut(at) {
            link.open.neighbours.asked = Some(cx.now);
            link.open.ring.asks += 1;
        }
        say(cx, at, what);
        self.review_in(cx, ANSWER);
    }

    pub(crate) fn refused(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        let state = &mut link.open.neighbours;
        (state.asked, state.refused) = (None, Some(cx.now));
        link.open.ring.asks = 0;
        let handle = link.handle;
        self.note_full(cx, handle);
        if self.state.near.holds(handle) {
            self.avoid(cx, handle, REFUSED);
        }
    }

    /// Makes a link active. There must be room for it.
    pub(crate) fn activate(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let (now, first) = (cx.now, self.neighbours.is_empty());
        let Some(link) = cx.out.link_mut(at).filter(|link| !link.is_active()) else {
            return;
        };
        let neighbour = Neighbour::new(at, link.handle, now);
        link.open.neighbours.active = self.neighbours.table.insert(neighbour).is_ok();
        (link.open.neighbours.asked, link.open.ring.asks) = (None, 0);
        self.forget_no_room(link.handle);
        if link.routes() {
            cx.out.push_control(at, OverlayJob::Links { resend: false });
        }
        if first && self.rules.custody > 0 {
            // Holders may have news of this node's messages. Spec CUS-12.
            self.state.collected = false;
            self.tasks
                .schedule(PeriodicTask::Collect, now.plus(COLLECT));
        }
        self.review_soon(cx);
    }

    fn deactivate(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(link) = cx.out.link_mut(at).filter(|link| link.is_active()) {
            // What it carried for the ring is no reason to keep it. Spec OVL-15.
            let (routes, state) = (link.routes(), &mut link.open.neighbours);
            (state.active, state.released, state.since) = (false, true, cx.now);
            state.used.take_if(|_| routes);
        }
        self.forget_neighbour(cx, at.id);
    }

    pub(crate) fn forget_neighbour(&mut self, cx: &Context<'_>, id: LinkId) -> Option<Neighbour> {
        self.review_soon(cx);
        let table = &mut self.neighbours.table;
        table.remove(table.find(&id.0)?)
    }

    /// Says BYE where neither end needs the link. Returns whether there was such a link. Spec RNG-12.
    pub(crate) fn release_unneeded(&mut self, cx: &mut Context<'_>) -> bool {
        let before = self.neighbours.len();
        for at in self.neighbours.links() {
            if self.neighbours.is(at, |neighbour| {
                !neighbour.keeps && !self.needs_link(neighbour.handle)
            }) {
                say(cx, at, Attachment::Bye);
                self.deactivate(cx, at);
            }
        }
        self.neighbours.len() < before
    }

    /// Whether another neighbour fits, if necessary in the place of one. Spec OVL-31, OVL-32.
    fn make_room_for(&mut self, cx: &mut Context<'_>, at: LinkRef, urgent: bool) -> bool {
        let links = cx.out.links.capacity();
        let room = self.neighbours.table.capacity().min(links - links / 4);
        let needed = cx.out.link_is(at, |link| self.needs_link(link.handle));
        if !urgent && !needed {
            return self.neighbours.len() < room.min(self.rules.most.into());
        }
        if self.neighbours.len() < room {
            return true;
        }
        let block = |at| cx.out.link(at).and_then(seen_at).and_then(address_block);
        let links = self.neighbours.links().into_iter();
        let blocks: heapless::Vec<_, MAX_LISTED> = links.filter_map(block).collect();
        let crowd = |at| {
            block(at).map_or(0, |own| {
                blocks.iter().filter(|other| **other == own).count()
            })
        };
        let least = crowd(at) + 2;
        let is_spare = |other: &Neighbour| needed || !other.urgent || crowd(other.at) >= least;
        let asker_has_home = cx
            .out
            .link_is(at, |link| self.other_homes_of(link.handle).next().is_some());
        let gives_way = |other: &Neighbour| {
            !asker_has_home && self.has_nearer_home(other.handle) && crowd(other.at) >= crowd(at)
        };
        let spare = self.neighbours.filter(|other| {
            !self.needs_link(other.handle) && (is_spare(other) || gives_way(other))
        });
        let rtt = |at| cx.out.link(at).and_then(|link| link.rtt);
        let Some(last) = spare
            .max_by_key(|other| {
                (
                    !other.urgent,
                    is_spare(other),
                    crowd(other.at),
                    rtt(other.at),
                )
            })
            .map(|other| other.at)
        else {
            return false;
        };
        say(cx, last, Attachment::Bye);
        self.deactivate(cx, last);
        true
    }

    /// The positions in the leaf set whose lists name a node.
    fn other_homes_of(&self, node: Handle) -> impl Iterator<Item = u64> {
        let leaf_set = &self.state.near.leaf_set;
        self.neighbours
            .filter(move |leaf| leaf_set.contains(&leaf.handle) && leaf.names(node).is_some())
            .filter_map(Neighbour::trusted_position)
    }

    /// Only the further of two homes lets a node go, so that they never both do.
    fn has_nearer_home(&self, node: Handle) -> bool {
        let distance = |position| gap(position, point(node));
        self.state.position.is_some_and(|own| {
            self.other_homes_of(node)
                .any(|other| distance(other) < distance(own))
        })
    }
}
