//! Moves messages between the core and the [spool](crate::spool).

use tom_core::api::DeliveryId;
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::wire::Reference;

use super::Messenger;
use crate::StoreKey;
use crate::base::Ending;
use crate::order::delivery_id;
use crate::spool::{Clock, Direction};

impl<K: Keys> Messenger<K> {
    /// Takes a record that was read back. It has no bytes if the store has lost it.
    pub(crate) fn loaded(&mut self, key: StoreKey, bytes: Option<&[u8]>) {
        let (Some(spool), Some(direction)) = (self.spool.get_mut(), Direction::of(key)) else {
            return;
        };
        let StoreKey([_, id @ ..]) = key;
        if direction == Direction::Outgoing {
            return spool.loaded_outgoing(id, bytes);
        }
        // One that is lost must not hold up the others.
        if self.inbound().on_loaded(id, bytes).is_err() {
            self.confirm_spooled(delivery_id(id));
        }
    }

    /// Returns false if no such message has been read back from the store.
    pub(super) fn confirm_spooled(&mut self, id: DeliveryId) -> bool {
        let Some(confirmed) = self.spool.get_mut().and_then(|spool| spool.confirm(id)) else {
            return false;
        };
        // First, so that a confirmation is durable before its message's record is gone.
        if let Some(released) = confirmed.released
            && let Some(answer) = self.records.release(&mut self.base, released)
        {
            let _delivered_again_after_a_restart = self.feed_or_defer(answer);
        }
        if let Some(spool) = self.spool.get_mut() {
            spool.remove_confirmed(&confirmed, &mut self.base.outputs);
        }
        true
    }

    /// Ends the outgoing messages that have expired, if it is time to look.
    pub(super) fn sweep_spool(&mut self) {
        let Some(spool) = self.spool.get_mut() else {
            return;
        };
        for name in spool.sweep(Clock::of(&self.base)) {
            self.end_spooled(name, Ending::Expired);
        }
    }

    /// Ends an outgoing message without a proof. Returns false if it does not wait in the store.
    pub(super) fn end_spooled(&mut self, name: Reference, why: Ending) -> bool {
        let Some(spool) = self.spool.get_mut() else {
            return false;
        };
        let Some((id, to)) = spool.outgoing_named(name) else {
            return false;
        };
        self.base.end_outside_core(id, to, why);
        spool.remove_outgoing(name, &mut self.base.outputs);
        true
    }

    /// Lets the first messages of the queues move on. Returns false if there was nothing to do.
    pub(super) fn move_spooled(&mut self) -> bool {
        let Some(spool) = self.spool.get_mut() else {
            return false;
        };
        if self.records.is_restoring() || !spool.take_may_move() {
            return false;
        }
        let now = self.base.now;
        for queue in spool.take_turns() {
            while self.move_to_core(queue) {}
            if let Some(spool) = self.spool.get_mut() {
                spool.read_outgoing_ahead(queue, now, &mut self.base.outputs);
            }
        }
        if let Some(spool) = self.spool.get_mut() {
            // What the core has restored must not be overtaken.
            for newest in spool.newest_of_unread_queues() {
                self.arrivals.release_before(now, newest);
            }
        }
        while self.take_arrived() {}
        if let Some(spool) = self.spool.get_mut() {
            spool.read_incoming_ahead(now, &mut self.base.outputs);
        }
        true
    }

    /// Gives the first message of a queue to the core. Returns whether it has gone.
    fn move_to_core(&mut self, queue: usize) -> bool {
        let clock = Clock::of(&self.base);
        let now = clock.now;
        let Some(mut first) = self
            .spool
            .get_mut()
            .and_then(|spool| spool.take_first(clock, queue))
        else {
            return false;
        };
        if first.dating.is_of_earlier_run && self.base.node.is_small_device(&first.to) {
            first.keep_stored_expiry(clock);
        }
        let result = match first.message() {
            Ok((header, message)) => self.send_to_core(header, message),
            Err(bad) => Err(bad.into()),
        };
        let has_to_wait = matches!(
            result,
            Err(Refusal::Full(_) | Refusal::Backpressure | Refusal::NoClock)
        );
        if result.is_ok() {
            self.outbox.on_unspooled(first.id, first.age);
            // So that its new record is written before the old one is removed.
            self.drain_core();
        } else if !has_to_wait {
            // It has expired, or can never be sent.
            let is_too_long = matches!(result, Err(Refusal::Misuse(Misuse::TooLong { .. })));
            let why = if is_too_long {
                Ending::TooLarge
            } else {
                Ending::Expired
            };
            self.base.end_outside_core(first.id, first.to, why);
        }
        let Some(spool) = self.spool.get_mut() else {
            return false;
        };
        if has_to_wait {
            spool.put_back(now, queue, first);
            return false;
        }
        spool.remove_first(now, queue, &mut self.base.outputs);
        true
    }
}
