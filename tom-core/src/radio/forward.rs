//! Routed items: flooded to find a way, and sent to the next hop once one is known. Spec: radio, "Finding the way".

use super::budget::Lane;
use super::gateway::Habit;
use super::join::Notice;
use super::packet::{HEAD, Id, Mark, Short, tag};
use super::queue::{Item, Stage};
use super::receive::{Arrival, Step};
use super::trail::{Back, Routed};
use super::{HOUR, Mesh};
use crate::api::LinkId;
use crate::config::MAX_LIFE;
use crate::crypto::Suite;
use crate::error::DropReason;
use crate::identity::Keys;
use crate::time::{Instant, Span};
use crate::wire::{Class, Head, Kind, MAX_HOPS, set_path};

impl<const N: usize, const BYTES: usize, const GUESTS: usize, C: Suite> Mesh<N, BYTES, GUESTS, C> {
    /// Returns whether this copy was seen before. `whole`: all of it, or its last part, was heard again. Spec RAD-22.
    pub(super) fn on_duplicate(&mut self, id: Id, arrival: Arrival, whole: bool) -> bool {
        let (now, waiting) = (self.now, self.queue.outgoing(id));
        let known = self
            .trails
            .iter()
            .rposition(|trail| trail.id == id && (waiting.is_some() || now.since(trail.at) < HOUR));
        let Some(trail) = known else {
            return false;
        };
        if !whole {
            return true;
        }
        if arrival.direct {
            if !self.answer_again(trail, arrival) {
                self.confirm(id);
            }
        } else if self
            .trails
            .get(trail)
            .is_some_and(|trail| trail.back != Back::Air(arrival.from))
            && let Some((at, (item, _))) = waiting.and_then(|at| Some((at, self.queue.get(at)?)))
        {
            if item.patience == 1 || (item.insists && item.count == 1) {
                self.queue.finish(at);
            } else {
                // Its parts stay, for those who lack some.
                item.patience = item.patience.saturating_sub(1);
                item.insists &= item.peer != Short::ALL;
            }
            self.taken(id, arrival.from);
        }
        true
    }

    /// A whole routed item has arrived, and is held at `at`. It stays only if it has further business.
    pub(super) fn on_routed(&mut self, keys: &impl Keys, at: usize, arrival: Arrival) -> Step {
        let id = self.queue.items.get(at).map(|item| item.id);
        // Whoever calls has no time yet, and listens only for a beacon.
        let is_call = matches!(self.queue.get(at), Some((_, [tag::CALL, ..])));
        let step = self.route(keys, at, arrival);
        // Other items may have left the queue meanwhile.
        if let Some(at) = self
            .queue
            .find(|item| Some(item.id) == id && item.stage == Stage::Idle)
        {
            self.queue.finish(at);
        }
        if self.is_gateway() && step.is_ok() && !is_call {
            self.hear_guests(arrival);
        }
        step
    }

    fn route(&mut self, keys: &impl Keys, at: usize, arrival: Arrival) -> Step {
        let (_, bytes) = self.queue.get(at).ok_or(DropReason::ForwardFull)?;
        let (routed, len) = (Routed::parse(bytes)?, bytes.len());
        let notice = Notice::parse(bytes).ok();
        let mine = routed.dst == self.handle;
        // Only the node knows how late its own messages may be.
        let until = if mine {
            self.now.plus(HOUR)
        } else {
            self.until(&routed, HOUR)?
        };
        if let Some(old) = self.trail(routed.reference) {
            let (now, bit) = (self.now, 1 << routed.attempt);
            let seen = self
                .trails
                .get(old)
                .is_some_and(|trail| trail.attempts & bit != 0 && now.since(trail.at) < HOUR);
            if (arrival.direct || !seen) && self.answer_again(old, arrival) {
                return Ok(());
            }
            if seen {
                if arrival.direct {
                    self.confirm(routed.id);
                }
                return Err(DropReason::Duplicate);
            }
        }
        if notice.is_none() && self.settings.relay && self.habit_of(routed.dst) == Habit::Sleeps {
            let until = self.until(&routed, MAX_LIFE)?;
            self.keep_relayed_mail(&routed, at, arrival.from, until)
                .ok_or(DropReason::ForwardFull)?;
            if arrival.direct {
                self.confirm(routed.id);
            }
            return Ok(());
        }
        // Spec RAD-31.
        let via = self.next_hop(routed.dst);
        let outside = self.is_gateway() && (via.is_none() || routed.attempt > 0);
        let for_node = notice.is_none() && (mine || outside);
        let is_answered = matches!(notice, Some(Notice::Call)) && self.is_thrifty();
        let onward = !mine
            && !is_answered
            && (arrival.is_flood()
                || !outside
                || via.is_some()
                || self.roster.get(routed.dst).is_some());
        let forwards = onward && self.settings.relay && routed.hop > 0 && self.can_forward(len);
        if arrival.direct && !(mine || for_node || forwards) {
            // No GOT, so that the neighbour looks for another way.
            return Err(DropReason::ForwardFull);
        }
        let link = self.channel.link;
        let (item, bytes) = self.queue.get(at).ok_or(DropReason::ForwardFull)?;
        (item.until, item.for_node) = (until, for_node.then_some(link));
        item.mark = arrival.origin().map(Mark::Awake);
        if forwards {
            set_path(bytes, routed.attempt, routed.hop - 1);
        }
        self.note(&routed, Back::Air(arrival.from), arrival.direct || for_node);
        let is_gateway = self.is_gateway();
        if let Some(trail) = self.trails.last_mut() {
            trail.origin = arrival.origin();
            trail.mark = trail.origin.filter(|_| is_gateway).map(Mark::Undecided);
        }
        if forwards {
            self.forward(&routed, self.way_to_awake(routed.dst).or(via), arrival);
        }
        if mine {
            self.linger();
        }
        if arrival.direct {
            self.confirm(routed.id);
        } else if mine {
            self.speak_next();
        }
        notice.map_or(Ok(()), |notice| {
            self.on_notice(keys, &notice, routed.reference, arrival.from)
        })
    }

    /// When an item is dropped at the latest. Spec RAD-35.
    fn until(&self, routed: &Routed, most: Span) -> Result<Instant, DropReason> {
        let Some((expiry, unix)) = routed.expiry.zip(self.unix()) else {
            return Ok(self.now.plus(most));
        };
        let left = Span::from_secs(expiry.saturating_sub(unix).into());
        if left == Span::ZERO {
            Err(DropReason::Expired)
        } else if left.as_secs() > MAX_LIFE.as_secs() + HOUR.as_secs() {
            Err(DropReason::ExpiryTooFar)
        } else {
            Ok(self.now.plus(left.min(most)))
        }
    }

    /// A relay takes on only what it can send soon. Spec RAD-23.
    fn can_forward(&self, len: usize) -> bool {
        len <= self.longest()
            && self.queue.admits(len)
            && self.departure(usize::MAX, len) <= self.after(self.times.round_trip)
    }

    /// Spec RAD-21, RAD-25.
    fn forward(&mut self, routed: &Routed, via: Option<Short>, arrival: Arrival) {
        if arrival.direct {
            let via = via.filter(|via| *via != arrival.from);
            self.launch(routed.id, via.unwrap_or(Short::ALL), self.now, true, 0);
            return;
        }
        // The recipient may answer first. Then those who heard it worst repeat it, since they are farthest away.
        let rank = 2 * self.settings.medium.strength(arrival.snr) * self.times.slot;
        let delay = self.times.reply + self.times.packet + rank + self.jitter(8);
        let patience = if routed.attempt == 0 { 1 } else { 2 };
        self.launch(routed.id, Short::ALL, self.after(delay), false, patience);
    }

    /// Queues the idle item with this id.
    pub(super) fn launch(
        &mut self,
        id: Id,
        to: Short,
        due: Instant,
        insists: bool,
        patience: u8,
    ) -> Option<&mut Item> {
        let (whole, part) = (self.settings.room() - HEAD - 1, self.part_size());
        let at = self
            .queue
            .items
            .iter()
            .rposition(|item| item.id == id && item.stage == Stage::Idle);
        let (item, bytes) = self.queue.get(at?)?;
        item.count = if bytes.len() <= whole {
            1
        } else {
            bytes.len().div_ceil(part) as u8
        };
        let routed = bytes.first().copied().is_some_and(tag::is_routed);
        item.lane = if routed {
            Lane::Messages
        } else {
            Lane::Answers
        };
        (item.peer, item.insists, item.patience, item.tries) = (to, insists, patience, 0);
        item.queue(u128::MAX, due);
        Some(item)
    }

    /// Takes a SEAL or DATA from the node. Spec RAD-29, RAD-30.
    pub(super) fn send_envelope(&mut self, link: LinkId, envelope: &[u8]) -> Option<()> {
        let (routed, (head, _)) = (Routed::parse(envelope).ok()?, Head::parse(envelope).ok()?);
        let until = self.until(&routed, MAX_LIFE).ok()?;
        // Candidates name IP addresses, which are no use here.
        if head.kind == Kind::Data
            && head.flags.class() == Class::Control
            && until <= self.after(60_000)
        {
            return Some(());
        }
        let (now, patience) = (self.now, self.retry_pause());
        let is_mail = self.habit_of(routed.dst) != Habit::Listens;
        if let Some(trail) = self
            .trail(routed.reference)
            .and_then(|at| self.trails.get_mut(at))
        {
            if let Back::Node(back) = &mut trail.back {
                *back = link;
                trail.tell_proof = trail.secret.is_some();
            }
            let is_hasty =
                now.since(trail.at) < patience || self.queue.outgoing(trail.id).is_some();
            if trail.tell_proof || is_hasty && !is_mail {
                return Some(());
            }
        }
        if is_mail {
            return self.keep_mail(&routed, envelope, Back::Node(link), until);
        }
        if self.trail(routed.reference).is_some() {
            self.forget(routed.dst);
        } else if routed.hop < MAX_HOPS
            && link == self.channel.link
            && self.next_hop(routed.dst).is_none()
        {
            // The internet must not flood the air with messages for anybody.
            return None;
        }
        let due = self.company(&head, envelope.len()).unwrap_or(now);
        let mark = self.own_mark();
        // One mark serves a burst, whose DATAs are shorter with nothing between them.
        let is_marked = self
            .queue
            .find(|item| item.mark == mark && item.stage == Stage::Queued)
            .is_some();
        self.keep_in_touch();
        self.originate(&[envelope], Back::Node(link), until, due)?
            .mark = mark.filter(|_| !is_marked);
        self.guest_awaited(routed.dst);
        Some(())
    }

    /// When a short DATA leaves if it waits for others to share its packet. That saves a quarter of its airtime, and is
    /// worth the delay once half the share of messages is spent. Spec RAD-11.
    fn company(&self, head: &Head, len: usize) -> Option<Instant> {
        let half = Span::from_millis(HOUR.as_secs() * u64::from(self.settings.duty) * 2 / 5);
        let waits = head.kind == Kind::Data
            && matches!(head.flags.class(), Class::Normal | Class::Bulk)
            && 2 * len <= self.settings.room()
            && self.budget.when(half, Lane::Messages) > self.now;
        let to = self.next_hop(head.dst).filter(|_| waits)?;
        let mut queued = self.queue.items.iter();
        let first = queued
            .find(|item| item.stage == Stage::Queued && item.peer == to && item.due > self.now);
        Some(first.map_or(self.after(self.times.round_trip), |item| item.due))
    }

    /// Queues a routed item that starts at this node.
    pub(super) fn originate(
        &mut self,
        pieces: &[&[u8]],
        back: Back,
        until: Instant,
        due: Instant,
    ) -> Option<&mut Item> {
        let len = pieces.iter().map(|piece| piece.len()).sum();
        (len <= self.longest() && self.queue.admits(len)).then_some(())?;
        let at = self.hold(pieces)?;
        let (item, bytes) = self.queue.get(at)?;
        item.until = until;
        let Ok(routed) = Routed::parse(bytes) else {
            self.queue.remove(at);
            return None;
        };
        self.note(&routed, back, true);
        let is_first_copy = routed.expiry.is_some() && routed.attempt == 0;
        let via = self
            .next_hop(routed.dst)
            .or(self.way_home().filter(|_| is_first_copy));
        self.launch(routed.id, via.unwrap_or(Short::ALL), due, true, 0)
    }
}
