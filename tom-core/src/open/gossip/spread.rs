//! Sends broadcasts on: whole to eager neighbours, as ids to lazy ones. Spec: gossip.

use super::{BATCH, Cached, Clock, Gossip, LIFE, LinkState, Message, patience};
use crate::context::{Context, Step, WORK};
use crate::egress::{Encoded, GossipJob, LinkRef, Queue};
use crate::error::{DropReason, Full, Misuse, Refusal, TableName};
use crate::wire::open::{GossipFrame, GossipId, HaveWriter, MAX_GOSSIP};

pub(super) fn wall_clock(cx: &Context<'_>) -> Option<Clock> {
    let skew = cx.config.skew.as_secs();
    cx.unix().map(|unix| Clock { unix, skew })
}

impl Gossip<'_> {
    /// Starts a broadcast from the application. Spec GSP-3, GSP-10.
    pub(crate) fn broadcast(&mut self, cx: &mut Context<'_>, payload: &[u8]) -> Step {
        let now = cx.now;
        let clock = wall_clock(cx);
        if payload.len() > MAX_GOSSIP {
            let max = MAX_GOSSIP as u32;
            return Err(Refusal::Misuse(Misuse::TooLong { max }).into());
        }
        if !cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        let end = clock.map(|clock| u32::try_from(clock.unix + LIFE.as_secs()));
        let (Some(clock), Some(Ok(expiry))) = (clock, end) else {
            return Err(Refusal::NoClock.into());
        };
        let id = GossipId::of(expiry, payload);
        if self.known(id).is_some() {
            return Ok(None);
        }
        let full = Full {
            table: TableName::Heard,
            capacity: self.known.capacity(),
        };
        if !self.state.own.take(now, payload.len()) {
            return Err(Refusal::Full(full).into());
        }
        let message = Message {
            id,
            round: 0,
            expiry,
            payload,
        };
        match self.keep(message, None, clock) {
            Ok(()) => {}
            Err(DropReason::Backpressure) => return Err(Refusal::Backpressure.into()),
            Err(_) => return Err(Refusal::Full(full).into()),
        }
        self.settled(id);
        self.spread(cx, false);
        Ok(None)
    }

    /// Queues new broadcasts: at once for eager neighbours, and after the batching delay for lazy
    /// ones. Spec GSP-5, GSP-6.
    pub(super) fn spread(&mut self, cx: &mut Context<'_>, ids: bool) {
        let now = cx.now;
        let serial = self.state.serial;
        let mut left = false;
        let mut next = self.links.oldest();
        while let Some(idx) = next {
            next = self.links.after(idx);
            let Some(link_state) = self.links.get_mut(idx) else {
                continue;
            };
            if link_state.queued || !link_state.waits(serial) {
                continue;
            }
            if ids || !link_state.lazy {
                link_state.queued = cx.out.push(link_state.at, Queue::Bulk, GossipJob::Spread);
            }
            left |= !link_state.queued;
        }
        if left {
            self.state.flush.get_or_insert(now.plus(BATCH));
        }
    }

    /// Adds new neighbours as eager, and removes those that left. Spec GSP-5.
    pub(super) fn follow_neighbours(&mut self, cx: &mut Context<'_>) {
        let mut next = self.links.oldest();
        while let Some(idx) = next {
            next = self.links.after(idx);
            let at = self.links.get(idx).map(|link_state| link_state.at);
            let link = at.and_then(|at| cx.out.link(at));
            if !link.is_some_and(|link| link.is_active()) {
                self.links.discard(idx);
            }
        }
        let mut links = cx.out.links.iter();
        if links.any(|(_, link)| link.is_active() && self.links.find(&link.id.0).is_none()) {
            // Do not announce expired broadcasts to a new neighbour.
            self.tidy(cx);
        }
        let serial = self.state.serial;
        let oldest = self.cached.iter().next().map(|(_, cached)| cached.serial);
        for (idx, link) in cx.out.links.iter() {
            if link.is_active() && self.links.find(&link.id.0).is_none() {
                let at = LinkRef { idx, id: link.id };
                let link_state = LinkState::new(at, oldest.unwrap_or(serial), serial);
                let _more_are_no_part_of_the_tree = self.links.insert(link_state);
            }
        }
        self.spread(cx, false);
    }

    /// Asks for broadcasts that did not arrive, and announces those that waited. Bounded work.
    pub(crate) fn tick(&mut self, cx: &mut Context<'_>) {
        let now = cx.now;
        for _ in 0..WORK {
            if !cx.out.has_room() {
                return;
            }
            let Some(idx) = self.timers.due(now) else {
                break;
            };
            let Some((id, at)) = self.whom_to_ask(idx) else {
                self.timers.clear(idx);
                continue;
            };
            // Skip a former neighbour without waiting.
            if self.link_state(at.id).is_some() {
                let rtt = cx.out.link(at).and_then(|link| link.rtt);
                self.timers.set(idx, now.plus(patience(rtt)));
                self.graft(cx, at, id);
            }
        }
        if self.state.flush.take_if(|at| *at <= now).is_some() {
            self.spread(cx, true);
        }
    }

    /// Forgets broadcasts that have expired.
    pub(crate) fn tidy(&mut self, cx: &Context<'_>) {
        if let Some(clock) = wall_clock(cx) {
            self.purge(clock);
        }
    }

    /// Encodes the next broadcast for a neighbour, or the ids of all that follow. Spec GSP-5, GSP-6.
    pub(super) fn spread_frame(&mut self, at: LinkRef, space: &mut [u8]) -> Encoded {
        let serial = self.state.serial;
        let Some(link_state) = self.links.by_key_mut(&at.id.0) else {
            return Encoded::Gone;
        };
        let begin = link_state.next;
        let others = |cached: &Cached| cached.from.is_none_or(|(link, _)| link != at.id);
        let due = self.cached.iter().map(|(_, cached)| cached);
        let mut due = due
            .filter(|cached| cached.serial >= begin && others(cached))
            .peekable();
        let Some(first) = due.peek() else {
            link_state.served(serial);
            link_state.queued = false;
            return Encoded::Gone;
        };
        if !link_state.is_told(first.serial) {
            let made = GossipFrame::gossip(space, first.round, first.expiry, &first.payload);
            let next = first.serial.saturating_add(1);
            return made.map_or(Encoded::NoRoom, |len| {
                link_state.served(next);
                Encoded::Part(len)
            });
        }
        let Ok(mut frame) = HaveWriter::start(space) else {
            return Encoded::NoRoom;
        };
        let mut next = 0;
        for cached in due {
            if !link_state.is_told(cached.serial) || !frame.push(cached.id, cached.round) {
                break;
            }
            next = cached.serial.saturating_add(1);
        }
        frame.finish().map_or(Encoded::NoRoom, |len| {
            link_state.served(next);
            Encoded::Part(len)
        })
    }
}
