//! What is due, and when.

use super::door::Door;
use super::{World, each_concern};
use crate::api::Deadline;
use crate::concern::{Concern, Inputs};
use crate::context::{HOUSEKEEPING, Step, WORK};
use crate::crypto::Suite;
use crate::identity::Keys;
use crate::open::Concerns;
use crate::timer::{Deadlines, Timer};

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Processes at most [`WORK`] due entries. If more are due, the next deadline shows it.
    #[inline(never)]
    pub(crate) fn tick(&mut self) -> Step {
        for _ in 0..WORK {
            if !self.cx.out.has_room() {
                return Ok(None);
            }
            if let Some(idx) = self.delivery.timers.due(self.cx.now) {
                self.on_message_timer(idx);
            } else if let Some(idx) = self.routing.probe_timers.due(self.cx.now) {
                let outcome = self.routing.end(&mut self.cx.out, self.cx.now, idx);
                self.probe_ended(outcome);
            } else if self.cx.config.forwards()
                && let Some(idx) = self.routing.forward_timers.due(self.cx.now)
            {
                self.routing.give_up(&mut self.cx, idx);
            } else {
                break;
            }
        }
        Concerns::tick(self);

        if self.has_ageing() && self.cx.own.housekeeping <= self.cx.now {
            self.cx.own.housekeeping = self.cx.now.plus(HOUSEKEEPING);
            each_concern!(self.housekeeping(&mut self.cx));
            self.delivery.purge_handshakes(&self.cx, &mut self.session);
            if self.cx.config.keeps_records() && self.cx.own.offer_again {
                self.cx.own.offer_again = false;
                self.session.offer_again(&mut self.cx);
                self.delivery.offer_again(&mut self.cx);
            }
        }
        Ok(None)
    }

    /// Whether any entry needs housekeeping. The interval starts with the first such entry, so
    /// earlier ticks make no difference.
    pub(super) fn has_ageing(&mut self) -> bool {
        self.session.has_ageing()
            || self.delivery.has_ageing()
            || self.routing.has_ageing()
            || self.open.has_ageing()
    }

    /// The next moment at which something is due.
    pub(crate) fn next_deadline(&mut self) -> Option<Deadline> {
        let mut next = Deadlines::default();
        each_concern!(self.deadlines(&mut next));
        next.add(
            Timer::Housekeeping,
            self.has_ageing().then_some(self.cx.own.housekeeping),
        );
        if let at @ Some(_) = self.twins_deadline() {
            next.add(Timer::Twins, at);
        }
        next.earliest()
    }

    /// Wall time was set or has stepped.
    pub(super) fn clock_moved(&mut self) {
        each_concern!(self.on_clock(&self.cx));
    }
}
