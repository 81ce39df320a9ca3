//! A gateway announces its guests to their keepers. Spec: guests, "The gateway".

use alloc::vec::Vec;

use super::Guests;
use super::pointers::entrances_of;
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::Link;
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
}

/// When a guest is announced.
#[derive(Clone, Debug, Default)]
pub(super) struct Schedule {
    due: Instant,
    /// How often it was announced since the gateway's ways changed.
    sent: u8,
    /// Whether it is a guest of a guest.
    is_behind: bool,
    /// The keeper that wants to hear it from the gateway itself.
    keeper: Option<Handle>,
}

/// Whether a link leads to a guest that may be announced. Spec GST-2.
pub(super) fn is_listed_guest(link: &Link) -> bool {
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
        self.list_guests(cx);
        if self.state.schedules.is_empty() {
            return;
        }
        self.state.plan(cx.now.plus(LOOK_AGAIN));
        self.start_over_if_moved(ring);
        self.visit_keepers(cx, routing, ring);
        if !cx.out.links.any(Link::routes) {
            return;
        }
        // The budget ends this loop.
        while let Some((key, due)) = self.next_guest(cx.now) {
            if cx.now < due {
                return self.state.plan(due);
            }
            if !self.may_announce(cx) {
                return self.state.plan(cx.now.plus(SOON));
            }
            self.announce_guest(cx, routing, ring, key);
        }
    }

    /// Gives each node that is to be announced a schedule, and no other.
    fn list_guests(&mut self, cx: &Context<'_>) {
        let earlier = core::mem::take(&mut self.state.schedules);
        if !is_gateway(cx) {
            return;
        }
        let own = cx.out.links.filter(is_listed_guest);
        let own = own.map(|link| (link.handle, link.id, false));
        let behind = self.state.named.all().iter();
        for (guest, link, is_behind) in own.chain(behind.map(|it| (it.0, it.1, true))) {
            let key = (link, guest.0);
            let schedule = earlier.get(&key).cloned().unwrap_or(Schedule {
                is_behind,
                ..Schedule::default()
            });
            self.state.schedules.entry(key).or_insert(schedule);
        }
    }

    fn may_announce(&mut self, cx: &Context<'_>) -> bool {
        let budget = &mut self.state.announcements;
        cx.out.has_room() && budget.take(cx.now, ANNOUNCEMENTS_PER_MINUTE)
    }

    /// The keepers' pointers are of no use once this node has other addresses or relays.
    fn start_over_if_moved(&mut self, ring: &Ring<'_>) {
        let Ok(own) = Beat::parse(&ring.peers.state.own) else {
            return;
        };
        let entrances = entrances_of(&own);
        if entrances == self.state.announced {
            return;
        }
        self.state.announced = entrances;
        for schedule in self.state.schedules.values_mut() {
            (schedule.due, schedule.sent) = (Instant::ZERO, 0);
        }
    }

    /// Repeats announcements over the links to the keepers that have asked for that. Spec GST-4.
    fn visit_keepers(&mut self, cx: &mut Context<'_>, routing: &Router<'_>, ring: &mut Ring<'_>) {
        let summoned = self.state.schedules.iter();
        let summoned = summoned.filter_map(|(key, schedule)| Some((*key, schedule.keeper?)));
        for (key, keeper) in Vec::from_iter(summoned) {
            let guest = Handle(key.1);
            let to = routing.linked_to(cx, keeper);
            let waits = match to.and_then(|to| cx.out.link(to)) {
                Some(link) => !link.greeted || !self.may_announce(cx),
                None => ring.peers.is_dialling(keeper),
            };
            if waits {
                self.state.plan(cx.now.plus(SOON));
                continue;
            }
            if let Some(schedule) = self.state.schedules.get_mut(&key) {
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
        let mut schedules = self.state.schedules.iter_mut();
        let (_, schedule) = schedules.find(|((_, handle), _)| *handle == guest.0)?;
        if schedule.sent == 0 || schedule.keeper.is_some() {
            return None;
        }
        schedule.keeper = Some(keeper);
        if ring.peers.has_spare_dials() {
            ring.peers.dial_peer(cx, routing, keeper, None);
        }
        self.state.plan(cx.now.plus(SOON));
        Some(())
    }

    /// The guest whose announcement is due first, and when. Those that others have only named wait for its own.
    fn next_guest(&self, now: Instant) -> Option<((LinkId, [u8; 8]), Instant)> {
        let schedules = self.state.schedules.iter();
        let first = schedules.min_by_key(|(_, it)| (it.due.max(now), it.is_behind, it.due));
        first.map(|(key, schedule)| (*key, schedule.due))
    }

    /// Spec GST-3.
    fn announce_guest(
        &mut self,
        cx: &mut Context<'_>,
        routing: &Router<'_>,
        ring: &mut Ring<'_>,
        key: (LinkId, [u8; 8]),
    ) -> Option<()> {
        let schedule = self.state.schedules.get_mut(&key)?;
        let pause = FIRST_PAUSES.get(usize::from(schedule.sent)).copied();
        schedule.due = cx.now.plus(ring.jitter(pause.unwrap_or(ring.rules.epoch)));
        schedule.sent = schedule.sent.saturating_add(1);

        let guest = Handle(key.1);
        let best = routing.linked_to(cx, guest);
        if best.is_some_and(|best| cx.out.link_is(best, Link::takes_part)) {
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
