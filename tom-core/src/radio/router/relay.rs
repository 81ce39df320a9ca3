//! Routed items from the air: flooded to find a way, and sent to the next hop once one is known.

use super::Router;
use crate::error::DropReason;
use crate::radio::HOUR;
use crate::radio::notice::Notice;
use crate::radio::packet::{Id, Mark, Short};
use crate::radio::receive::{Arrival, Step};
use crate::radio::trail::{Back, Routed};
use crate::time::{Instant, Span};
use crate::wire::set_path;

impl<const N: usize, const BYTES: usize, const GUESTS: usize> Router<N, BYTES, GUESTS> {
    /// Returns whether this copy was seen before. `whole`: all of it, or its last part, was heard again. Spec RAD-22.
    pub(in crate::radio) fn on_duplicate(&mut self, id: Id, arrival: Arrival, whole: bool) -> bool {
        let (now, waiting) = (self.now(), self.hop.queue.outgoing(id));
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
                self.hop.confirm(id);
            }
        } else if self
            .trails
            .get(trail)
            .is_some_and(|trail| trail.back != Back::Air(arrival.from))
            && let Some((at, (item, _))) =
                waiting.and_then(|at| Some((at, self.hop.queue.get(at)?)))
        {
            if item.patience == 1 || (item.insists && item.count == 1) {
                self.hop.queue.finish(at);
            } else {
                // Its parts stay, for those who lack some.
                item.patience = item.patience.saturating_sub(1);
                item.insists &= item.peer != Short::ALL;
            }
            self.trails.taken(id, arrival.from);
        }
        true
    }

    /// Returns whether a copy is of a proven envelope, and has been answered. Spec RAD-22, RAD-28.
    ///
    /// # Errors
    /// Its attempt has been seen.
    pub(in crate::radio) fn is_settled(
        &mut self,
        routed: &Routed,
        arrival: Arrival,
    ) -> Result<bool, DropReason> {
        if let Some(old) = self.trails.find(routed.reference) {
            let (now, bit) = (self.now(), 1 << routed.attempt);
            let seen = self
                .trails
                .get(old)
                .is_some_and(|trail| trail.attempts & bit != 0 && now.since(trail.at) < HOUR);
            if (arrival.direct || !seen) && self.answer_again(old, arrival) {
                return Ok(true);
            }
            if seen {
                if arrival.direct {
                    self.hop.confirm(routed.id);
                }
                return Err(DropReason::Duplicate);
            }
        }
        Ok(false)
    }

    /// Takes on the new item at `at` for the node, for the next hop or for both. Spec RAD-23, RAD-31.
    pub(in crate::radio) fn take_on(
        &mut self,
        at: usize,
        routed: &Routed,
        notice: Option<&Notice>,
        until: Instant,
        arrival: Arrival,
    ) -> Step {
        let item = self.hop.queue.items.get(at);
        let len = item.ok_or(DropReason::ForwardFull)?.len.into();
        let mine = routed.dst == self.handle;
        let via = self.ways.next_hop(routed.dst);
        let outside = self.is_gateway() && (via.is_none() || routed.attempt > 0);
        let for_node = notice.is_none() && (mine || outside);
        let is_answered = matches!(notice, Some(Notice::Call)) && self.is_thrifty();
        let onward = !mine
            && !is_answered
            && (arrival.is_flood()
                || !outside
                || via.is_some()
                || self.ways.roster.get(routed.dst).is_some());
        let forwards =
            onward && self.settings().relay && routed.hop > 0 && self.hop.can_forward(len);
        if arrival.direct && !(mine || for_node || forwards) {
            // No GOT, so that the neighbour looks for another way.
            return Err(DropReason::ForwardFull);
        }
        let link = self.settings().link;
        let (item, bytes) = self.hop.queue.get(at).ok_or(DropReason::ForwardFull)?;
        (item.until, item.for_node) = (until, for_node.then_some(link));
        item.mark = arrival.origin().map(Mark::Awake);
        if forwards {
            set_path(bytes, routed.attempt, routed.hop - 1);
        }
        let (back, carried) = (Back::Air(arrival.from), arrival.direct || for_node);
        self.trails.note(&mut self.hop, routed, back, carried);
        let is_gateway = self.is_gateway();
        if let Some(trail) = self.trails.last_mut() {
            trail.origin = arrival.origin();
            trail.mark = trail.origin.filter(|_| is_gateway).map(Mark::Undecided);
        }
        if forwards {
            let lately = Span::from_millis(2 * self.times().round_trip);
            let awake = self.trails.way_to_awake(routed.dst, self.now(), lately);
            self.forward(routed, awake.or(via), arrival);
        }
        if arrival.direct {
            self.hop.confirm(routed.id);
        } else if mine {
            self.hop.air.speak_next();
        }
        Ok(())
    }

    /// Spec RAD-21, RAD-25.
    fn forward(&mut self, routed: &Routed, via: Option<Short>, arrival: Arrival) {
        if arrival.direct {
            let via = via.filter(|via| *via != arrival.from);
            self.hop
                .launch(routed.id, via.unwrap_or(Short::ALL), self.now(), true, 0);
            return;
        }
        // The recipient may answer first. Then those who heard it worst repeat it, since they are farthest away.
        let air = &mut self.hop.air;
        let rank = 2 * air.settings.medium.strength(arrival.snr) * air.times.slot;
        let delay = air.times.reply + air.times.packet + rank + air.jitter(8);
        let patience = if routed.attempt == 0 { 1 } else { 2 };
        self.hop
            .launch(routed.id, Short::ALL, self.after(delay), false, patience);
    }
}
