//! The receive path. A message is checked for being a duplicate, waits in the reorder buffer, and is then demultiplexed by
//! its port: to a room, into the spool, or to the application. Spec: order, "Receiving", and DLV-20, FLW-25.

use alloc::vec::Vec;

use tom_core::api::{DeliveryId, Incoming};
use tom_core::config::MAX_LIFE;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Span, UnixTime};
use tom_core::wire::Trace;
use tom_core::wire::port::PortHeader;

use super::confirmed::Mark;
use super::records::{Answer, Records};
use super::restored::{Arrival, RestoredInbox};
use crate::api::{Event, Id};
use crate::base::Base;
use crate::context::News;
use crate::links::Network;
use crate::order::{Arrivals, Ready, delivery_id};
use crate::pacing::Pacing;
use crate::ports::Shares;
use crate::spool::{Clock, Loaded, MaybeSpool, on_port};
use crate::store_key::BadRecord;
use crate::{Message, Output, Port};

/// Below this limit for strangers, all their messages wait in the spool.
const SMALL_LIMIT: u64 = 2 << 20;

/// Borrows the parts that a received message passes. It never drains the core, and so returns what the core must hear.
pub(crate) struct Inbound<'a, K: Keys> {
    pub(super) base: &'a mut Base<K>,
    pub(super) network: &'a mut Network<K>,
    pub(super) records: &'a mut Records,
    pub(super) restored: &'a mut RestoredInbox,
    pub(super) arrivals: &'a mut Arrivals,
    pub(super) spool: &'a mut MaybeSpool,
    pub(super) pacing: &'a mut Pacing,
    pub(super) news: &'a mut News,
    pub(super) stranger_limit: u64,
}

impl<K: Keys> Inbound<'_, K> {
    /// Takes a message that the core has delivered.
    pub(super) fn receive(&mut self, message: &Incoming<'_>) {
        let on_port = PortHeader::split(message.payload).filter(|_| message.on_port);
        let (header, payload) = on_port.unwrap_or((PortHeader::default(), message.payload));
        if header.has(PortHeader::LIVE) {
            self.news
                .note_arrived(message.from, Some(message.id), message.payload);
            return;
        }
        if !message.in_session {
            self.records.note_zero_rtt(message.id);
        }
        let (version, age) = self.restored.take_version(&message.id.to_bytes()).unzip();
        if self.records.is_redelivery(message.id) {
            return;
        }
        self.network.note_traffic(self.base, message.from);
        let base = &mut *self.base;
        let time = base.time();
        let ends = base.node.end_of(message.id).unwrap_or(time);
        let left = Span::from_secs(ends.as_secs().saturating_sub(time.as_secs()));
        let trace = Trace::parse(message.declared_path);
        let mut arrived = Message {
            id: message.id,
            from: message.from,
            port: Port(header.port),
            payload: payload.to_vec(),
            in_session: message.in_session,
            protection: message.protection,
            class: message.class,
            neighbour: message.neighbour,
            relays: trace.map_or(Vec::new(), |trace| trace.entries().collect()),
            written: time,
            arrived: UnixTime::from_secs(
                time.as_secs().saturating_sub(age.map_or(0, Span::as_secs)),
            ),
            is_written_known: false,
            ends,
            expiry: base.now.plus(left),
            late: false,
            restored: version.is_some(),
        };
        base.date(&mut arrived);
        if arrived.restored {
            let age = Span::from_secs(time.as_secs().saturating_sub(arrived.written.as_secs()));
            self.charge_restored(&arrived.from, arrived.port, age);
        }
        let has_orig = message.has_orig;
        if let Some(version) = version {
            let arrival = Arrival {
                mark: self.restored.take_mark(&arrived.id.to_bytes()),
                message: arrived,
                has_orig,
            };
            return self.restored.hold(version, arrival);
        }
        self.release_restored();
        self.arrivals.arrive(self.base.now, arrived, has_orig);
    }

    /// Lets the messages that were read back arrive again, once all have come. Returns whether there were any.
    #[inline]
    pub(super) fn release_restored(&mut self) -> bool {
        if self.restored.is_empty() || self.records.may_restore_inbox() {
            return false;
        }
        self.replay_restored();
        true
    }

    /// What was handed over in the last run waits for no gap again, and keeps its mark. Spec ORD-10.
    fn replay_restored(&mut self) {
        let now = self.base.now;
        let mut late = Vec::new();
        for (_, arrival) in self.restored.take_all() {
            let Arrival {
                mut message,
                has_orig,
                mark,
            } = arrival;
            message.late = mark == Some(Mark::Late);
            if message.late {
                late.push(message);
            } else {
                self.arrivals.replay(now, message, has_orig, mark.is_some());
            }
        }
        self.arrivals.end_replay(now);
        for message in late {
            self.arrivals.arrive(now, message, true);
        }
    }

    /// Passes on a message whose turn it is. The answer frees the core's entry of one that now waits in the store.
    pub(super) fn demultiplex(&mut self, ready: Ready, shares: &Shares) -> Option<Answer> {
        let Ready {
            message,
            is_past_gap,
        } = ready;
        if message.port.own().is_some() {
            self.news.notices.push_back(message);
            self.news.is_due = true;
            return None;
        }
        if let Some(spool) = self.spool.get_mut() {
            let Base {
                node, outputs, now, ..
            } = self.base;
            let is_friend = self.network.seeker.is_friend(&message.from);
            let has_room = spool.has_room_for(&message, is_friend);
            let waits = spool.must_queue(&message, is_past_gap).unwrap_or_else(|| {
                let is_named = message.port != Port::default();
                // What stays in the core's inbox is not counted, and one sender may have a megabyte there. Spec FLW-39.
                let is_short_of_disk = !is_friend && self.stranger_limit < SMALL_LIMIT;
                has_room
                    && (is_short_of_disk
                        || node.is_crowding_inbox(&message.from)
                        || is_named && shares.is_crowded(node.port_inbox(message.port.0)))
            });
            if waits {
                if !spool.store_incoming(*now, outputs, &message, has_room) {
                    return None;
                }
                return self.records.release(self.base, message.id);
            }
        }
        if message.late || is_past_gap {
            let mark = if message.late {
                Mark::Late
            } else {
                Mark::PastGap
            };
            self.records
                .store_handed(self.base, message.id.to_bytes(), Some(mark));
        }
        self.hand_over(message);
        None
    }

    /// Takes a spooled message that was read back. It fails if the record is missing or damaged.
    pub(super) fn on_loaded(
        &mut self,
        id: [u8; 16],
        bytes: Option<&[u8]>,
    ) -> Result<(), BadRecord> {
        let Some(spool) = self.spool.get_mut() else {
            return Ok(());
        };
        match spool.loaded_incoming(Clock::of(self.base), id, bytes) {
            Loaded::NotAskedFor => {}
            Loaded::Lost => return Err(BadRecord),
            Loaded::Message(mut message) => {
                self.base.date(&mut message);
                self.arrivals
                    .note_read_back(self.base.now, on_port(message.port, message.id));
                self.hand_over(message);
            }
        }
        Ok(())
    }

    fn hand_over(&mut self, mut message: Message) {
        // Until here, the estimate has served to compare messages with each other.
        if !message.is_written_known {
            message.written = message.arrived.min(message.ends);
        }
        let outputs = &mut self.base.outputs;
        let id = Id(message.id);
        let from = message.from.into();
        if !message.relays.is_empty() {
            let relays = message.relays.iter().copied().map(Into::into).collect();
            outputs.emit(Event::Traced { id, from, relays });
        }
        if message.late {
            outputs.emit(Event::Late { id, from });
        }
        outputs.push(Output::Message(message));
    }

    pub(super) fn restore_spooled(
        &mut self,
        id: [u8; 16],
        version: u32,
        head: &[u8],
        age: Span,
    ) -> Result<(), BadRecord> {
        let now = self.base.now;
        let spool = self.spool.get_mut().ok_or(BadRecord)?;
        let (from, port) = spool.restore_incoming(now, id, version, head, age)?;
        self.charge_restored(&from, port, age);
        // The core may have it too.
        if self.records.note_spooled(id, self.base.time()) {
            let came = self.base.time().as_secs().saturating_sub(age.as_secs());
            let ends = UnixTime::from_secs(came).plus(self.base.node.settings().max_lifetime());
            self.arrivals
                .restore(now, on_port(port, delivery_id(id)), ends);
        }
        Ok(())
    }

    /// The contacts are not restored yet, so they are forgiven afterwards. Spec PAC-1.
    fn charge_restored(&mut self, from: &PublicKey, port: Port, age: Span) {
        if port == Port::default() && age < MAX_LIFE {
            self.pacing.charge_restored(self.base.now, from);
        }
    }

    /// Whether taking this message lowers a debt. One on a named port must not buy any for port 0.
    pub(crate) fn is_charged(&mut self, id: DeliveryId) -> bool {
        if !self.pacing.knows(id.sender) {
            return false;
        }
        let in_core = self.base.node.port_of_received(id).map(Port);
        in_core.or_else(|| self.spool.get()?.port_of(id)) == Some(Port::default())
    }
}
