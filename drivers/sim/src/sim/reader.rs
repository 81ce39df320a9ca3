//! A node's application as a reader of messages: prompt, away, slow or failing.

use tom_core::api::DeliveryId;
use tom_core::identity::SoftKeys;
use tom_engine::{Engine, Message, Output};

use super::Sim;
use super::driver::Driver;
use super::effect::Effect;
use super::jobs::Job;
use crate::check::Invariant;
use crate::draw::{Purpose, draw, happens, mix};
use crate::net::sample::sample;
use crate::time::{Span, Time};

/// A failing reader fails on one message in so many.
const FAILURE_RARITY: u64 = 3;

#[derive(Default)]
pub(super) struct Reader {
    slow_until: Time,
    /// How long it then takes for each message, one after the other.
    pace: Span,
    fails_until: Time,
    /// The confirmations of which the store has not been told yet.
    taken: Vec<DeliveryId>,
}

impl Driver<'_> {
    pub(super) fn hand_over(&mut self, engine: &mut Engine<SoftKeys>, message: Message) {
        let (id, from) = (message.id, message.from);
        self.pass_on(engine, Output::Message(message));
        let host = &mut *self.host;
        let reference = u64::from_le_bytes(id.reference.0);
        let bits = draw(
            self.world.seed,
            host.node,
            0,
            reference,
            Purpose::Application,
        );
        let is_failing = self.now < host.reader.fails_until;
        if is_failing && mix(!bits).is_multiple_of(FAILURE_RARITY) {
            return;
        }
        if self.now < host.reader.slow_until {
            host.reads_from = host.reads_from.max(self.now).plus(host.reader.pace);
        }
        let mut wait = Span::from_millis(sample(host.machine.takes_after_ms, bits) as u64);
        if !is_failing {
            wait = wait.max(host.reads_from.since(self.now));
        }
        let is_read = happens(mix(bits), host.machine.reads);
        if wait > Span::ZERO {
            self.later(wait, Job::Confirm(id));
        } else if let Err(refusal) = engine.confirm(host.instant(self.now), id) {
            let what = format!("cannot confirm: {refusal}");
            self.effects.push(Effect::Violation(Invariant::NoBug, what));
        } else {
            self.note_confirmed(id);
        }
        if is_read {
            self.later(wait, Job::MarkRead(from, id));
        }
    }

    pub(super) fn confirm(&mut self, id: DeliveryId) {
        let _may_have_expired = self.call(|engine, now| engine.confirm(now, id));
        self.note_confirmed(id);
        self.drain();
    }

    fn note_confirmed(&mut self, id: DeliveryId) {
        self.host.reader.taken.push(id);
        self.effects.push(Effect::Confirmed(id));
    }

    /// Call it once the engine has asked for their removal. Spec DRV-51.
    pub(super) fn note_taken(&mut self) {
        if !self.host.reader.taken.is_empty() {
            let (clocks, taken) = (self.clocks(), std::mem::take(&mut self.host.reader.taken));
            self.host.disk.note_taken(clocks, &taken);
            self.plan_disk_work();
        }
    }
}

impl Sim {
    /// The node's application takes no message for some time.
    pub(crate) fn stay_away(&mut self, node: u32, lasts: Span) {
        let until = self.now.plus(lasts);
        let host = self.host_mut(node);
        host.reads_from = host.reads_from.max(until);
    }

    /// For some time, it takes so long for each message.
    pub(crate) fn read_slowly(&mut self, node: u32, pace: Span, lasts: Span) {
        let until = self.now.plus(lasts);
        let reader = &mut self.host_mut(node).reader;
        (reader.slow_until, reader.pace) = (until, pace);
    }

    /// For some time, it leaves some messages unconfirmed. They come again after a restart.
    pub(crate) fn fail_to_read(&mut self, node: u32, lasts: Span) {
        self.stay_away(node, lasts);
        self.host_mut(node).reader.fails_until = self.now.plus(lasts);
    }
}
