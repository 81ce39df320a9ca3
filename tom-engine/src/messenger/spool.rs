//! Moves messages between the core and the [spool](crate::spool).

use tom_core::api::{DeliveryId, Outgoing};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::time::Span;
use tom_core::wire::MessageId;
use tom_core::wire::port::PortHeader;

use super::Messenger;
use crate::api::Event;
use crate::order::delivery_id;
use crate::spool::{Clock, Direction, Loaded, on_port};
use crate::store_key::BadRecord;
use crate::{Message, Output, Port, StoreKey};

impl<K: Keys> Messenger<K> {
    fn spool_clock(&self) -> Clock {
        let longest = self.base.node.settings().max_lifetime();
        Clock {
            now: self.base.now,
            time: self.base.time(),
            steady_time: self.base.steady_time(longest),
            longest,
        }
    }

    /// Accepts a message that the core has no room for, or that must not overtake others.
    pub(super) fn spool_outgoing(
        &mut self,
        header: PortHeader,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let clock = self.spool_clock();
        let spool = self.spool.get_mut().ok_or(Refusal::Backpressure)?;
        // The core would refuse these too, but only when nobody waits for the answer any more.
        let lifetime = message.lifetime.unwrap_or(clock.longest);
        if !(1..=clock.longest.as_secs()).contains(&lifetime.as_secs()) {
            return Err(Refusal::Misuse(Misuse::Lifetime));
        }
        let header_len = if header == PortHeader::default() {
            0
        } else {
            PortHeader::LEN
        };
        let max = self.base.node.max_payload() - header_len;
        if message.payload.len() > max {
            return Err(Refusal::Misuse(Misuse::TooLong { max: max as u32 }));
        }
        spool.check_outgoing(Port(header.port), &message)?;
        let id = message
            .id
            .copied()
            .unwrap_or_else(|| self.numbering.first());
        spool.store_outgoing(clock, &mut self.base.outputs, id, header, &message);
        self.base.outputs.note_message(id, Port(header.port));
        if self.base.node.settings().open.is_some() {
            self.base.outputs.emit(Event::NotKept { id });
        }
        Ok(id)
    }

    /// Returns whether a received message now waits in the store.
    pub(super) fn spool_incoming(&mut self, message: &Message) -> bool {
        let Some(spool) = self.spool.get_mut() else {
            return false;
        };
        let node = &mut self.base.node;
        let has_room = spool.has_room_for(message, self.network.seeker.is_friend(&message.from));
        let waits = spool.must_queue(message).unwrap_or_else(|| {
            let is_named = message.port != Port::default();
            has_room
                && (node.is_crowding_inbox(&message.from)
                    || is_named && self.shares.is_crowded(node.port_inbox(message.port.0)))
        });
        if waits && spool.store_incoming(self.base.now, &mut self.base.outputs, message, has_room) {
            self.release_from_core(message.id);
        }
        waits
    }

    pub(super) fn restore_spooled(
        &mut self,
        key: StoreKey,
        head: &[u8],
        age: Span,
    ) -> Result<(), BadRecord> {
        let clock = self.spool_clock();
        let spool = self.spool.get_mut().ok_or(BadRecord)?;
        let StoreKey([_, id @ ..]) = key;
        match Direction::of(key).ok_or(BadRecord)? {
            // A crash has come just after it moved to the outbox.
            Direction::Outgoing if self.records.earlier_age.contains_key(&MessageId(id)) => {
                self.base.outputs.push(Output::Forget(key));
            }
            Direction::Outgoing => spool.restore_outgoing(clock, id, head, age)?,
            Direction::Incoming => {
                let (from, port) = spool.restore_incoming(clock.now, id, head)?;
                self.charge_restored(&from, port, age);
                // The core may have it too.
                if self.records.note_spooled(id) {
                    self.arrivals
                        .restore(clock.now, on_port(port, delivery_id(id)));
                }
            }
        }
        Ok(())
    }

    /// Takes a record that was read back. It has no bytes if the store has lost it.
    pub(crate) fn loaded(&mut self, key: StoreKey, bytes: Option<&[u8]>) {
        let clock = self.spool_clock();
        let (Some(spool), Some(direction)) = (self.spool.get_mut(), Direction::of(key)) else {
            return;
        };
        let StoreKey([_, id @ ..]) = key;
        if direction == Direction::Outgoing {
            return spool.loaded_outgoing(id, bytes);
        }
        match spool.loaded_incoming(clock, id, bytes) {
            Loaded::NotAskedFor => {}
            // It must not hold up the others.
            Loaded::Lost => _ = self.confirm_spooled(delivery_id(id)),
            Loaded::Message(mut message) => {
                message.written = self.base.written(&message.from, message.ends);
                self.arrivals
                    .note_read_back(clock.now, on_port(message.port, message.id));
                self.hand_over(message);
            }
        }
    }

    /// Returns false if no such message has been read back from the store.
    pub(super) fn confirm_spooled(&mut self, id: DeliveryId) -> bool {
        let Some(confirmed) = self.spool.get_mut().and_then(|spool| spool.confirm(id)) else {
            return false;
        };
        // First, so that a confirmation is durable before its message's record is gone.
        if let Some(released) = confirmed.released {
            self.release_from_core(released);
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
            self.records.earlier_age.insert(first.id, first.age);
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
