//! Active neighbours, whose links both ends keep: who is accepted and who has to go.
//! Spec: overlay, "Neighbours".

use super::concern::{COLLECT, Host};
use super::links::may_request;
use super::publish::changed;
use super::ring::{Neighbour, seen_at};
use super::{Chore, Tables};
use crate::context::{Context, Step};
use crate::egress::{LinkRef, OverlayJob, Queue, REFUSED};
use crate::error::DropReason;
use crate::time::Span;
use crate::wire::open::{Attachment, address_block};

/// The wait for an answer to ASK or NEED, before it is repeated.
const ANSWER: Span = Span::from_secs(2);
/// A request that stays unanswered this many times counts as refused.
const ASKS: u8 = 4;

/// A NEIGHBOUR frame. Spec OVL-10.
pub(super) fn on_neighbour<'a>(host: &mut impl Host<'a>, at: LinkRef, what: Attachment) -> Step {
    let (mut overlay, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    may_request(cx, at)?;
    let link = cx.out.link_mut(at).ok_or(DropReason::UnknownLink)?;
    link.open.takes_part = true;
    let (active, asked, routes) = (
        link.open.active,
        link.open.asked.is_some(),
        link.open.routes,
    );
    match what {
        Attachment::Ask | Attachment::Need => {
            let urgent = what == Attachment::Need;
            if !active && !overlay.make_room_for(cx, at, urgent) {
                say(cx, at, Attachment::No);
                if urgent || !routes {
                    overlay.tell_peers(cx, at, false);
                }
                return Ok(None);
            }
            say(cx, at, Attachment::Yes);
            overlay.activate(cx, at);
            if let Some(neighbour) = overlay.neighbour_mut(at) {
                (neighbour.keeps, neighbour.urgent) = (true, urgent);
            }
        }
        Attachment::Yes if active => return Ok(None),
        Attachment::Yes if asked && overlay.make_room_for(cx, at, true) => {
            overlay.activate(cx, at);
            if !routes || overlay.knows_few() {
                overlay.tell_peers(cx, at, true);
            }
        }
        Attachment::Yes => say(cx, at, Attachment::Bye),
        Attachment::No if asked => overlay.refused(cx, at),
        Attachment::No => {}
        Attachment::Bye => {
            overlay.deactivate(cx, at);
            if !routes {
                overlay.refused(cx, at);
            }
        }
    }
    changed(host);
    Ok(None)
}

/// Admits a frame that only an active neighbour may send. Spec GSP-1.
pub(crate) fn require_active<'a>(host: &mut impl Host<'a>, at: LinkRef) -> Step {
    let (_, cx, _) = host.overlay().ok_or(DropReason::UnknownFrame)?;
    let link = cx.out.link(at).ok_or(DropReason::UnknownLink)?;
    if link.open.asked.is_some() && !link.open.active {
        // Its YES was lost or is late.
        on_neighbour(host, at, Attachment::Yes)?;
    } else if !link.open.active {
        may_request(cx, at)?;
        say(cx, at, Attachment::Bye);
        return Err(DropReason::WrongLink.into());
    }
    Ok(None)
}

fn say(cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
    cx.out.push(at, Queue::Control, OverlayJob::Neighbour(what));
}

impl Tables<'_> {
    /// Asks a linked node to become a neighbour, unless it is one or has just been asked. Spec OVL-33.
    pub(super) fn invite(&mut self, cx: &mut Context<'_>, at: LinkRef, what: Attachment) {
        let Some(link) = cx
            .out
            .link(at)
            .filter(|link| link.greeted && !link.open.active)
        else {
            return;
        };
        if link
            .open
            .asked
            .is_some_and(|asked| !self.is_due(cx, asked.plus(ANSWER)))
        {
            return;
        }
        if link.open.asks >= ASKS || !link.open.takes_part {
            return self.refused(cx, at);
        }
        if let Some(link) = cx.out.link_mut(at) {
            link.open.asked = Some(cx.now);
            link.open.asks += 1;
        }
        say(cx, at, what);
        self.review_in(cx, ANSWER);
    }

    fn refused(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let Some(link) = cx.out.link_mut(at) else {
            return;
        };
        (link.open.asked, link.open.asks, link.open.refused) = (None, 0, Some(cx.now));
        let handle = link.handle;
        self.note_full(cx, handle);
        if self.state.ring.near.holds(handle) {
            self.avoid(cx, handle, REFUSED);
        }
    }

    /// Makes a link active. There must be room for it.
    pub(super) fn activate(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        let (now, first) = (cx.now, self.neighbours.is_empty());
        let Some(link) = cx.out.link_mut(at).filter(|link| !link.open.active) else {
            return;
        };
        link.open.active = self
            .neighbours
            .insert(Neighbour::new(at, link.handle, now))
            .is_ok();
        (link.open.asked, link.open.asks) = (None, 0);
        if link.open.routes {
            cx.out
                .push(at, Queue::Control, OverlayJob::Links { resend: false });
        }
        if first && self.rules.custody > 0 {
            // Holders may have news of this node's messages. Spec CUS-12.
            self.state.collected = false;
            self.soon(Chore::Collect, now.plus(COLLECT));
        }
        self.review_soon(cx);
    }

    fn deactivate(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(link) = cx.out.link_mut(at).filter(|link| link.open.active) {
            // What it carried for the ring is no reason to keep it. Spec OVL-15.
            (link.open.active, link.open.since) = (false, cx.now);
            link.open.released = true;
            link.open.used.take_if(|_| link.open.routes);
        }
        self.forget_neighbour(cx, at.id);
    }

    pub(super) fn forget_neighbour(
        &mut self,
        cx: &Context<'_>,
        id: crate::api::LinkId,
    ) -> Option<Neighbour> {
        self.review_soon(cx);
        self.neighbours.remove(self.neighbours.find(&id.0)?)
    }

    /// Says BYE where neither end needs the link. Returns whether there was such a link. Spec RNG-12.
    pub(super) fn release_unneeded(&mut self, cx: &mut Context<'_>) -> bool {
        let before = self.neighbours.len();
        for at in self.neighbour_links() {
            if self
                .neighbour(at)
                .is_some_and(|it| !it.keeps && !self.needs(it.handle))
            {
                say(cx, at, Attachment::Bye);
                self.deactivate(cx, at);
            }
        }
        self.neighbours.len() < before
    }

    /// Whether another neighbour fits, if necessary in the place of one. Spec OVL-31, OVL-32.
    fn make_room_for(&mut self, cx: &mut Context<'_>, at: LinkRef, urgent: bool) -> bool {
        let links = cx.out.links.capacity();
        let room = self.neighbours.capacity().min(links - links / 4);
        let needed = cx.out.link(at).is_some_and(|link| self.needs(link.handle));
        if !urgent && !needed {
            return self.neighbours.len() < room.min(self.rules.most.into());
        }
        if self.neighbours.len() < room {
            return true;
        }
        let block = |at| cx.out.link(at).and_then(seen_at).and_then(address_block);
        let blocks: heapless::Vec<_, { crate::wire::open::MAX_LISTED }> = self
            .neighbours
            .iter()
            .filter_map(|(_, it)| block(it.at))
            .collect();
        let crowd = |at| block(at).map_or(0, |own| blocks.iter().filter(|it| **it == own).count());
        let least = crowd(at) + 2;
        let spare =
            self.neighbours.iter().map(|(_, it)| it).filter(|it| {
                !self.needs(it.handle) && (needed || !it.urgent || crowd(it.at) >= least)
            });
        let rtt = |at| cx.out.link(at).and_then(|link| link.rtt);
        let Some(last) = spare
            .max_by_key(|it| (!it.urgent, crowd(it.at), rtt(it.at)))
            .map(|it| it.at)
        else {
            return false;
        };
        say(cx, last, Attachment::Bye);
        self.deactivate(cx, last);
        true
    }
}
