//! Received messages that wait in the store until the application has taken earlier ones. Spec FLW-25.

use alloc::vec::Vec;

use tom_core::api::{Dating, DeliveryId, Protection};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span, UnixTime};
use tom_core::wire::TraceEntry;

use super::queues::{Entry, Queue};
use super::record::{HYBRID, Head, IN_SESSION, LATE, read_key};
use super::{Clock, Spool};
use crate::order::{Number, delivery_id};
use crate::output::Outputs;
use crate::store_key::BadRecord;
use crate::{Message, Output, Port};

/// The id by which its order is kept.
pub(crate) fn on_port(port: Port, id: DeliveryId) -> DeliveryId {
    DeliveryId {
        sender: port.party(id.sender),
        ..id
    }
}

/// A received message stays until it is confirmed, however old it is.
fn entry(id: [u8; 16], version: u32, len: u32, since: Instant) -> Entry {
    Entry {
        id,
        version,
        len,
        age: 0,
        since,
        expiry: since,
        stored_expiry: None,
        dating: Dating::default(),
        record: None,
        handed_over: false,
    }
}

/// What a record that was read back has come to.
pub(crate) enum Loaded {
    NotAskedFor,
    /// It is missing or damaged.
    Lost,
    /// Its time of writing is still to be set.
    Message(Message),
}

/// A message that the application has confirmed, and that is about to be removed.
pub(crate) struct Confirmed {
    place: (usize, usize),
    /// The message that no longer needs its place in the core's inbox.
    pub(crate) released: Option<DeliveryId>,
}

impl Spool {
    pub(crate) fn has_room_for(&self, message: &Message, is_friend: bool) -> bool {
        let len = message.payload.len() as u32;
        self.incoming
            .admits(&message.from, message.port, len, is_friend)
    }

    /// Whether this sender has messages here, while those of all senders take more than so many bytes of the disk.
    pub(crate) fn is_crowding(&self, from: &PublicKey, port: Port, bytes: u64) -> bool {
        /// A record's head, its confirmation, and the room for removing both.
        const OVERHEAD: u64 = 400;
        let usage = self.incoming.usage;
        usage.bytes + OVERHEAD * u64::from(usage.messages) > bytes
            && self.incoming.find(from, port).is_some()
    }

    /// Whether a message has to go behind those of its sender that wait. `None` if none waits.
    pub(crate) fn must_queue(&self, message: &Message, is_past_gap: bool) -> Option<bool> {
        let at = self.incoming.find(&message.from, message.port)?;
        let newest = self.incoming.queues[at].entries.back()?;
        let newest = Number::of(delivery_id(newest.id).reference);
        let number = Number::of(message.id.reference);
        // What the core has restored was handed over before the queue began, unless it continues that.
        let continues = number.is_soon_after(newest) || is_past_gap && number.is_later_than(newest);
        Some(!message.restored || continues)
    }

    /// Returns whether the core may let go of the message. Without room here it keeps its place in the core's inbox,
    /// which then slows its sender.
    pub(crate) fn store_incoming(
        &mut self,
        now: Instant,
        outputs: &mut Outputs,
        message: &Message,
        has_room: bool,
    ) -> bool {
        let id = message.id.to_bytes();
        let len = message.payload.len() as u32;
        let in_session = if message.in_session { IN_SESSION } else { 0 };
        let late = if message.late { LATE } else { 0 };
        let is_hybrid = message.protection == Protection::Hybrid;
        let hybrid = if is_hybrid { HYBRID } else { 0 };
        let head = Head {
            party: message.from,
            port: message.port,
            expiry: message.ends,
            len,
            class: message.class,
            flags: in_session | late | hybrid,
        };
        let mut extra = message.neighbour.as_bytes().to_vec();
        for relay in &message.relays {
            extra.extend(relay.handle.into_iter().chain(relay.ms.to_le_bytes()));
        }
        let version = self.incoming.next_version(&message.from, message.port);
        outputs.push(Output::Store {
            key: self.incoming.key(id),
            version,
            expires: None,
            bytes: head.write(&extra, &message.payload),
            may_linger: false,
        });
        let (at, _) = self
            .incoming
            .push(message.from, message.port, entry(id, version, len, now));
        let queue = &mut self.incoming.queues[at];
        self.may_move |= queue.ahead + 1 == queue.entries.len();
        let is_released = has_room && queue.in_core == 0;
        if !is_released {
            queue.in_core += 1;
        }
        is_released
    }

    /// Returns the message's sender and port.
    pub(crate) fn restore_incoming(
        &mut self,
        now: Instant,
        id: [u8; 16],
        version: u32,
        head: &[u8],
        age: Span,
    ) -> Result<(PublicKey, Port), BadRecord> {
        let head = Head::read(head, None).ok_or(BadRecord)?;
        let mut entry = entry(id, version, head.len, now);
        entry.age = u32::try_from(age.as_secs()).unwrap_or(u32::MAX);
        self.incoming.push(head.party, head.port, entry);
        self.may_move = true;
        Ok((head.party, head.port))
    }

    /// The last message of each queue of which nothing has been read back, by the id that keeps its order.
    pub(crate) fn newest_of_unread_queues(&self) -> impl Iterator<Item = DeliveryId> {
        let unread = self.incoming.queues.iter().filter(|queue| queue.ahead == 0);
        unread.filter_map(|queue| Some(on_port(queue.port, delivery_id(queue.entries.back()?.id))))
    }

    /// Asks the driver for the first records of each queue.
    pub(crate) fn read_incoming_ahead(&mut self, now: Instant, outputs: &mut Outputs) {
        for at in 0..self.incoming.queues.len() {
            self.incoming.read_ahead(at, now, outputs);
        }
    }

    pub(crate) fn loaded_incoming(
        &mut self,
        clock: Clock,
        id: [u8; 16],
        bytes: Option<&[u8]>,
    ) -> Loaded {
        let Some((at, position)) = self.incoming.find_ahead(&id) else {
            return Loaded::NotAskedFor;
        };
        let queue = &mut self.incoming.queues[at];
        queue.entries[position].handed_over = true;
        match bytes.and_then(|bytes| read_message(clock, delivery_id(id), queue.party, bytes)) {
            Some(mut message) => {
                let age = queue.entries[position].age_at(clock.now).as_secs();
                message.arrived = UnixTime::from_secs(clock.time.as_secs().saturating_sub(age));
                Loaded::Message(message)
            }
            None => Loaded::Lost,
        }
    }

    /// The port of a message that has been read back.
    pub(crate) fn port_of(&self, id: DeliveryId) -> Option<Port> {
        let (at, _) = self.incoming.find_ahead(&id.to_bytes())?;
        Some(self.incoming.queues[at].port)
    }

    /// `None` if no such message has been read back.
    pub(crate) fn confirm(&mut self, id: DeliveryId) -> Option<Confirmed> {
        let (at, position) = self.incoming.find_ahead(&id.to_bytes())?;
        let queue = &mut self.incoming.queues[at];
        // The first that has a place in the core gets the room that becomes free.
        let first_in_core = queue.entries.len() - queue.in_core;
        let released = queue.entries.get(first_in_core.max(position));
        let released = released.map(|entry| delivery_id(entry.id));
        if position < first_in_core {
            queue.in_core = queue.in_core.saturating_sub(1);
        }
        self.may_move = true;
        Some(Confirmed {
            place: (at, position),
            released,
        })
    }

    pub(crate) fn remove_confirmed(&mut self, confirmed: &Confirmed, outputs: &mut Outputs) {
        self.incoming.remove(confirmed.place, outputs);
    }

    /// How many have not been handed over yet.
    pub(crate) fn unread(&self) -> usize {
        let unread = |queue: &Queue| {
            let asked_for = queue.entries.iter().take(queue.ahead);
            queue.entries.len() - asked_for.filter(|entry| entry.handed_over).count()
        };
        self.incoming.queues.iter().map(unread).sum()
    }
}

/// `None` if the record is damaged.
fn read_message(clock: Clock, id: DeliveryId, from: PublicKey, record: &[u8]) -> Option<Message> {
    let (head, extra, payload) = Head::split(record, from)?;
    let (neighbour, trace) = extra.split_first_chunk()?;
    let relay = |&[a, b, c, d, low, high]: &[u8; 6]| TraceEntry {
        handle: [a, b, c, d],
        ms: u16::from_le_bytes([low, high]),
    };
    let relays: Vec<_> = trace.as_chunks().0.iter().map(relay).collect();
    let left = head.expiry.as_secs().saturating_sub(clock.time.as_secs());
    Some(Message {
        id,
        from: head.party,
        port: head.port,
        payload: payload.to_vec(),
        in_session: head.flags & IN_SESSION != 0,
        protection: if head.flags & HYBRID == 0 {
            Protection::Classical
        } else {
            Protection::Hybrid
        },
        class: head.class,
        neighbour: read_key(neighbour, Some(from))?,
        relays,
        written: clock.time,
        is_written_known: false,
        ends: head.expiry,
        expiry: clock.now.plus(Span::from_secs(left)),
        late: head.flags & LATE != 0,
        arrived: clock.time,
        restored: false,
    })
}
