//! Moves messages between the core and the [spool](crate::spool).

use tom_core::api::DeliveryId;
use tom_core::error::Refusal;
use tom_core::identity::Keys;

use super::Messenger;
use crate::StoreKey;
use crate::order::delivery_id;
use crate::spool::Direction;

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

    /// Lets the first messages of each queue move on. Returns false if there was nothing to do.
    pub(super) fn move_spooled(&mut self) -> bool {
        let Some(spool) = self.spool.get_mut() else {
            return false;
        };
        if self.records.is_restoring() || !spool.take_may_move() {
            return false;
        }
        // From the end, since a queue that becomes empty is removed.
        for queue in (0..spool.outgoing_queues()).rev() {
            while self.move_to_core(queue) {}
        }
        let now = self.base.now;
        if let Some(spool) = self.spool.get_mut() {
            spool.read_ahead(Direction::Outgoing, now, &mut self.base.outputs);
            // What the core has restored must not be overtaken.
            for newest in spool.newest_of_unread_queues() {
                self.arrivals.release_before(now, newest);
            }
        }
        while self.take_arrived() {}
        if let Some(spool) = self.spool.get_mut() {
            spool.read_ahead(Direction::Incoming, now, &mut self.base.outputs);
        }
        true
    }

    /// Gives the first message of a queue to the core. Returns whether it has gone, and another follows.
    fn move_to_core(&mut self, queue: usize) -> bool {
        let now = self.base.now;
        let Some(first) = self
            .spool
            .get_mut()
            .and_then(|spool| spool.take_first(now, queue))
        else {
            return false;
        };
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
            self.base.outputs.emit(crate::spool::expired(first.id.0));
        }
        let Some(spool) = self.spool.get_mut() else {
            return false;
        };
        if has_to_wait {
            spool.put_back(now, queue, first);
            return false;
        }
        spool.remove_first(now, queue, &mut self.base.outputs)
    }
}
