//! Held envelopes go to their recipient as soon as there is a route. Spec CUS-7.

use super::Custody;
use super::timers::TURN;
use crate::context::Context;
use crate::egress::{CustodyJob, LinkRef, Queue};
use crate::policy::backoff;
use crate::time::{Instant, Span};
use crate::wire::Handle;

/// The first delay before an unproven hand-over is repeated. Spec CUS-7.
const AGAIN: Span = Span::from_secs(2);

impl Custody<'_> {
    /// Hands over the envelopes for `dst`, now that there is a link or a route to it. Spec CUS-7.
    pub(crate) fn on_route(&mut self, cx: &mut Context<'_>, dst: Handle, at: LinkRef) {
        // A recipient has one place for each day on which some of its mail expires.
        let mut next = self.places.oldest();
        while let Some(idx) = next {
            next = self.places.after(idx);
            if let Some(place) = self.places.get_mut(idx)
                && place.dst == dst
                && place.is_holder()
            {
                place.tries = 0;
                let name = place.place;
                if cx.out.link_is(at, |link| link.handle == dst) {
                    self.end_rests(name);
                }
                self.hand_over(cx, name, at);
            }
        }
    }

    /// A relay may have forged the refusals, and the recipient may have restarted since. Spec FLW-36.
    fn end_rests(&mut self, place: Handle) {
        let mut next = self.first_of(place);
        while let Some(item) = self.items.get_mut(next) {
            item.rest.until = Instant::ZERO;
            next = item.after();
        }
    }

    /// Plans a turn for the recipients that seem to be back. Their homes get the first try. Spec CUS-7.
    pub(crate) fn on_sighted(&mut self, cx: &Context<'_>, which: impl Fn(Handle) -> bool) {
        let at = cx.now.plus(AGAIN.times(3));
        for (idx, _) in self
            .places
            .iter()
            .filter(|(_, place)| place.is_holder() && which(place.dst))
        {
            self.turns
                .set(idx, self.turns.get(idx).map_or(at, |due| due.min(at)));
        }
    }

    /// Hands over a new envelope to a connected recipient, without repeating the others.
    pub(super) fn hand_over_more(&mut self, cx: &mut Context<'_>, place: Handle, at: LinkRef) {
        if self.place(place).and_then(|place| place.over) == Some(at) {
            cx.out.push(at, Queue::Bulk, CustodyJob::HandOver(place));
        } else {
            self.hand_over(cx, place, at);
        }
    }

    /// Sends a place's envelopes to its recipient over this link. Returns the delay until the next
    /// try.
    pub(super) fn hand_over(&mut self, cx: &mut Context<'_>, place: Handle, at: LinkRef) -> Span {
        let Some(entry) = self.place(place) else {
            return TURN;
        };
        entry.over = Some(at);
        entry.round = entry.round.wrapping_add(1);
        let goes_on = entry.pace.restart() && entry.tries > 0;
        entry.tries = entry.tries.saturating_add(u32::from(!goes_on));
        let wait = backoff(AGAIN, TURN, entry.tries);
        cx.out.push(at, Queue::Bulk, CustodyJob::HandOver(place));
        self.plan_turn(cx, place, wait);
        wait
    }
}
