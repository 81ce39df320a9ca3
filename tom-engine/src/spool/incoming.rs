//! Received messages that wait in the store until the application has taken earlier ones. Spec FLW-25.

use alloc::vec::Vec;

use tom_core::api::DeliveryId;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::TraceEntry;

use super::queues::{Entry, Queue};
use super::record::{Head, IN_SESSION, LATE, read_key};
use crate::engine::delivery_id;
use crate::order::Number;
use crate::{Engine, Message, Output, Port};

/// The id by which its order is kept.
fn on_port(port: Port, id: DeliveryId) -> DeliveryId {
    DeliveryId {
        sender: port.party(id.sender),
        ..id
    }
}

/// A received message stays until it is confirmed, however old it is.
const fn entry(id: [u8; 16], len: u32, since: Instant) -> Entry {
    Entry {
        id,
        len,
        age: 0,
        since,
        expiry: since,
        record: None,
        handed_over: false,
    }
}

impl<K: Keys> Engine<K> {
    /// Gives the message back, unless it is to wait in the store.
    pub(crate) fn spool_incoming(&mut self, message: Message) -> Option<Message> {
        let Some(side) = self.spool.get().map(|spool| &spool.incoming) else {
            return Some(message);
        };
        let (party, len, id) = (
            message.from,
            message.payload.len() as u32,
            message.id.to_bytes(),
        );
        let newest = side
            .find(&party, message.port)
            .and_then(|at| side.queues[at].entries.back());
        let newest = newest.map(|entry| Number::of(delivery_id(entry.id).reference));
        let has_room = side.admits(&party, message.port, len, self.seeker.is_friend(&party));
        let waits = match newest {
            // Most of what the core has restored had been handed over before the queue began.
            Some(newest) => {
                !message.restored || Number::of(message.id.reference).is_later_than(newest)
            }
            None => {
                has_room
                    && (self.node.is_crowding_inbox(&party)
                        || self.ports.is_crowded(&mut self.node, message.port))
            }
        };
        if !waits {
            return Some(message);
        }
        let flags =
            if message.in_session { IN_SESSION } else { 0 } | if message.late { LATE } else { 0 };
        let head = Head {
            party,
            port: message.port,
            expiry: message.ends,
            len,
            class: message.class,
            flags,
        };
        let mut extra = message.neighbour.as_bytes().to_vec();
        for relay in &message.relays {
            extra.extend(relay.handle.into_iter().chain(relay.ms.to_le_bytes()));
        }
        let (key, bytes) = (side.key(id), head.write(&extra, &message.payload));
        self.outputs.push_back(Output::Store {
            key,
            version: 1,
            expires: None,
            bytes,
        });
        let spool = self.spool.get_mut()?;
        let queue = spool
            .incoming
            .push(party, message.port, entry(id, len, self.now));
        spool.may_move |= queue.ahead + 1 == queue.entries.len();
        // Without room it keeps its place in the core's inbox, which then slows its sender.
        if has_room && queue.in_core == 0 {
            self.release_from_core(message.id);
        } else {
            queue.in_core += 1;
        }
        None
    }

    pub(super) fn restore_incoming(&mut self, id: [u8; 16], head: &[u8]) -> Option<()> {
        let (head, spool) = (Head::read(head, None)?, self.spool.get_mut()?);
        spool
            .incoming
            .push(head.party, head.port, entry(id, head.len, self.now));
        spool.may_move = true;
        // The core may have it too.
        if self.records.note_spooled(id) {
            self.arrivals
                .restore(self.now, on_port(head.port, delivery_id(id)));
        }
        Some(())
    }

    pub(super) fn move_incoming(&mut self) -> Option<()> {
        let side = &mut self.spool.get_mut()?.incoming;
        // What the core has restored must not be overtaken.
        for queue in side.queues.iter().filter(|queue| queue.ahead == 0) {
            self.arrivals.release_before(
                self.now,
                on_port(queue.port, delivery_id(queue.entries.back()?.id)),
            );
        }
        while self.take_arrived() {}
        self.spool
            .get_mut()?
            .incoming
            .read_ahead(self.now, &mut self.outputs);
        Some(())
    }

    pub(super) fn loaded_incoming(&mut self, id: [u8; 16], bytes: Option<&[u8]>) -> Option<()> {
        let side = &mut self.spool.get_mut()?.incoming;
        let (at, position) = side.find_ahead(&id)?;
        side.queues[at].entries[position].handed_over = true;
        let from = side.queues[at].party;
        let Some(message) = bytes.and_then(|bytes| self.read_message(delivery_id(id), from, bytes))
        else {
            // Its record is lost, and must not hold up the others.
            return self.confirm_spooled(delivery_id(id));
        };
        self.arrivals
            .note_read_back(self.now, on_port(message.port, message.id));
        self.hand_over(message);
        Some(())
    }

    fn read_message(&self, id: DeliveryId, from: PublicKey, record: &[u8]) -> Option<Message> {
        let (head, extra, payload) = Head::split(record, from)?;
        let (neighbour, trace) = extra.split_first_chunk()?;
        let relay = |&[a, b, c, d, low, high]: &[u8; 6]| TraceEntry {
            handle: [a, b, c, d],
            ms: u16::from_le_bytes([low, high]),
        };
        let relays: Vec<_> = trace.as_chunks().0.iter().map(relay).collect();
        let left = head.expiry.as_secs().saturating_sub(self.time().as_secs());
        Some(Message {
            id,
            from: head.party,
            port: head.port,
            payload: payload.to_vec(),
            in_session: head.flags & IN_SESSION != 0,
            class: head.class,
            neighbour: read_key(neighbour, Some(from))?,
            relays,
            written: self.written(head.expiry),
            ends: head.expiry,
            expiry: self.now.plus(Span::from_secs(left)),
            late: head.flags & LATE != 0,
            restored: false,
        })
    }

    /// `None`: no such message has been read back from the store.
    pub(crate) fn confirm_spooled(&mut self, id: DeliveryId) -> Option<()> {
        let spool = self.spool.get_mut()?;
        let side = &mut spool.incoming;
        let (at, position) = side.find_ahead(&id.to_bytes())?;
        let queue = &mut side.queues[at];
        // The first that has a place in the core gets the room that becomes free.
        let first_in_core = queue.entries.len() - queue.in_core;
        let released = queue
            .entries
            .get(first_in_core.max(position))
            .map(|entry| delivery_id(entry.id));
        if position < first_in_core {
            queue.in_core = queue.in_core.saturating_sub(1);
        }
        spool.may_move = true;
        released
            .into_iter()
            .for_each(|id| self.release_from_core(id));
        self.spool
            .get_mut()?
            .incoming
            .remove((at, position), &mut self.outputs)
            .map(drop)
    }

    /// How many received messages wait in the store and have not been handed over yet.
    #[must_use]
    pub fn unread_in_store(&self) -> usize {
        let queues = self.spool.get().into_iter();
        let queues = queues.flat_map(|spool| &spool.incoming.queues);
        let unread = |queue: &Queue| {
            let asked_for = queue.entries.iter().take(queue.ahead);
            queue.entries.len() - asked_for.filter(|entry| entry.handed_over).count()
        };
        queues.map(unread).sum()
    }
}
