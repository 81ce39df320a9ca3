//! A gateway announces its guests to their keepers. Spec: guests, "The gateway".

use super::Guests;
use super::pointers::entrances_of;
use crate::context::Context;
use crate::egress::{Link, LinkRef};
use crate::open::encounters::Encounter;
use crate::open::ring::{Aim, Requester, Ring, point};
use crate::radio::CHANNEL;
use crate::routing::Router;
use crate::time::{Instant, Span};
use crate::wire::open::{Beat, GuestFrame, MAX_BEAT, ROUTE_HEAD_LEN};
use crate::wire::{FRAME_HEAD_LEN, Handle};

/// The pauses after the first announcements. One may be lost, and the ring may still be settling. Spec GST-3.
const FIRST_PAUSES: [Span; 2] = [Span::from_secs(8), Span::from_secs(60)];
/// Half of what a link may bring in peer records. Spec GST-3, OVL-8.
const ANNOUNCEMENTS_PER_MINUTE: u32 = 120;
/// The wait for a new link's HELLO, for the budget, and for a dial.
pub(super) const SOON: Span = Span::from_secs(1);
/// How often a gateway checks whether it has joined the ring, or has moved.
const LOOK_AGAIN: Span = Span::from_secs(10);
const LONGEST_FRAME: usize = FRAME_HEAD_LEN + 8 + MAX_BEAT;

/// What a gateway notes about the link to a guest.
#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// The peer has sent UNLISTED.
    pub(super) is_unlisted: bool,
    /// How often the guest was announced since the gateway's ways changed.
    sent: u8,
}

/// The rest, once the guest has been announced. Few links need it, so it does not lie in their entries.
#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    due: Instant,
    /// The keeper that wants to hear it from the gateway itself.
    keeper: Option<Handle>,
}

/// Whether a link leads to a guest that may be announced. Spec GST-2.
fn is_listed_guest(link: &Link) -> bool {
    link.greeted
        && !link.takes_part()
        && link.open.encounter != Encounter::Agreed
        && link.peer != CHANNEL
        && !link.open.guests.is_unlisted
}

/// Whether this node announces its guests. Spec GST-2.
pub(super) fn is_gateway(cx: &Context<'_>) -> bool {
    cx.config.forwards() && !cx.config.unlisted
}

/// GUEST with this node's peer record. `None`: it has signed none yet.
pub(super) fn own_frame(
    ring: &Ring<'_>,
    guest: Handle,
) -> Option<heapless::Vec<u8, LONGEST_FRAME>> {
    let own = Some(&ring.peers.state.own).filter(|own| !own.is_empty())?;
    let mut frame = [0; LONGEST_FRAME];
    let len = GuestFrame::emit(&mut frame, guest, own).ok()?;
    heapless::Vec::from_slice(frame.get(..len)?).ok()
}

impl Guests<'_> {
    /// Sends the announcements that are due, and plans the next.
    pub(super) fn announce(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
    ) {
        let schedules = &mut self.state.schedules;
        schedules.retain(|link, _| cx.out.find(*link).is_some());
        if !is_gateway(cx) || !cx.out.links.any(is_listed_guest) {
            return;
        }
        self.state.plan(cx.now.plus(LOOK_AGAIN));
        self.start_over_if_moved(cx, ring);
        self.visit_keepers(cx, routing, ring);
        if !cx.out.links.any(Link::routes) {
            return;
        }
        // The budget ends this loop.
        while let Some((at, due)) = self.next_guest(cx) {
            if cx.now < due {
                return self.state.plan(due);
            }
            if !self.may_announce(cx) {
                return self.state.plan(cx.now.plus(SOON));
            }
            self.announce_guest(cx, routing, ring, at);
        }
    }

    fn may_announce(&mut self, cx: &Context<'_>) -> bool {
        let budget = &mut self.state.announcements;
        cx.out.has_room() && budget.take(cx.now, ANNOUNCEMENTS_PER_MINUTE)
    }

    /// The keepers' pointers are of no use once this node has other addresses or relays.
    fn start_over_if_moved(&mut self, cx: &mut Context<'_>, ring: &Ring<'_>) {
        let Ok(own) = Beat::parse(&ring.peers.state.own) else {
            return;
        };
        let entrances = entrances_of(&own);
        if entrances == self.state.announced {
            return;
        }
        self.state.announced = entrances;
        cx.out.links.for_each_mut(|link| link.open.guests.sent = 0);
    }

    /// Repeats announcements over the links to the keepers that have asked for that. Spec GST-4.
    fn visit_keepers(&mut self, cx: &mut Context<'_>, routing: &Router<'_>, ring: &mut Ring<'_>) {
        let mut next = cx.out.links.oldest();
        while let Some(idx) = next {
            next = cx.out.links.after(idx);
            let link = cx.out.links.get(idx).filter(|link| is_listed_guest(link));
            let keeper = link.and_then(|link| self.state.schedules.get(&link.id)?.keeper);
            let Some((
                &Link {
                    id, handle: guest, ..
                },
                keeper,
            )) = link.zip(keeper)
            else {
                continue;
            };
            let to = routing.linked_to(cx, keeper);
            let waits = match to.and_then(|to| cx.out.link(to)) {
                Some(link) => !link.greeted || !self.may_announce(cx),
                None => ring.peers.is_dialling(keeper),
            };
            if waits {
                self.state.plan(cx.now.plus(SOON));
                continue;
            }
            if let Some(schedule) = self.state.schedules.get_mut(&id) {
                schedule.keeper = None;
            }
            if let Some((to, frame)) = to.zip(own_frame(ring, guest)) {
                ring.request_over(cx, to, point(guest), Requester::Notice, &frame);
            }
        }
    }

    /// A keeper takes an announcement only from this node itself. Spec GST-4.
    pub(super) fn on_summons(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        guest: Handle,
        keeper: Handle,
    ) -> Option<()> {
        let link = cx.out.link(routing.linked_to(cx, guest)?)?;
        let schedule = self.state.schedules.get_mut(&link.id)?;
        if !is_listed_guest(link) || schedule.keeper.is_some() {
            return None;
        }
        schedule.keeper = Some(keeper);
        if ring.peers.has_spare_dials() {
            ring.peers.dial_peer(cx, routing, keeper, None);
        }
        self.state.plan(cx.now.plus(SOON));
        Some(())
    }

    /// The guest whose announcement is due first, and when.
    fn next_guest(&self, cx: &Context<'_>) -> Option<(LinkRef, Instant)> {
        let due = |link: &Link| match self.state.schedules.get(&link.id) {
            Some(schedule) if link.open.guests.sent > 0 => schedule.due,
            Some(_) | None => Instant::ZERO,
        };
        let guests = cx.out.links_where(is_listed_guest);
        guests
            .map(|(at, link)| (at, due(link)))
            .min_by_key(|(_, due)| *due)
    }

    /// Spec GST-3.
    fn announce_guest(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        at: LinkRef,
    ) -> Option<()> {
        let now = cx.now;
        let link = cx.out.link_mut(at)?;
        let state = &mut link.open.guests;
        let pause = FIRST_PAUSES.get(usize::from(state.sent)).copied();
        let schedule = self.state.schedules.entry(link.id).or_default();
        schedule.due = now.plus(ring.jitter(pause.unwrap_or(ring.rules.epoch)));
        state.sent = state.sent.saturating_add(1);

        let guest = link.handle;
        let best = routing.linked_to(cx, guest)?;
        if cx.out.link_is(best, Link::takes_part) {
            // This is a spare link to a node that has homes of its own.
            return None;
        }
        let frame = own_frame(ring, guest)?;
        // If the way ends here, the guest's link is all that a keeper needs.
        let aim = Aim::at(point(guest), ROUTE_HEAD_LEN + frame.len());
        let to = ring.sight().first_hop(cx, aim)?;
        ring.request_over(cx, to, aim.target, Requester::Guest, &frame);
        Some(())
    }
}
