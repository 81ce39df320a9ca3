//! Carries out the core's outputs, and queues what is left for the driver.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::{self as core_api, Incoming};
use tom_core::identity::Keys;
use tom_core::time::{Span, UnixTime};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{Candidates, Trace};

use super::{Engine, Message, Output};
use crate::api::{Event, Id};
use crate::ports::{HAS_STREAMS, Port};

impl<K: Keys> Engine<K> {
    /// The next thing to do. Call it until it returns `None`, and then send the [packets](Self::packets).
    pub fn poll(&mut self) -> Option<Output> {
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return Some(output);
            }
            if !(self.take_arrived()
                || self.take_noise_events()
                || self.take_redelivered()
                || self.take_core_output()
                || self.move_spooled()
                || self.work_above()
                || self.write_barrier())
            {
                return None;
            }
        }
    }

    pub(crate) fn drain_core(&mut self) {
        while self.take_core_output() {}
    }

    /// Returns false if there is none. Nothing below may drain the core, since its buffer is lent out.
    fn take_core_output(&mut self) -> bool {
        let mut scratch = core::mem::take(&mut *self.scratch);
        let output = self.node.poll_output(&mut scratch).ok().flatten();
        let any = output.is_some();
        if let Some(output) = output {
            if let Some(recorder) = &mut self.recorder {
                recorder.output(self.now, &output);
            }
            self.carry_out(output);
        }
        *self.scratch = scratch;
        any
    }

    fn carry_out(&mut self, output: core_api::Output<'_>) {
        use core_api::Output as Core;
        match output {
            Core::Transmit(transmit) => self.transmit(&transmit),
            Core::Close(link) => self.close(link),
            Core::Dial { peer, candidates } => {
                let named = Candidates::parse(candidates).into_iter().flatten();
                let safe = named
                    .map(SocketAddr::from)
                    .filter(|addr| self.may_dial(*addr));
                self.dial_at(peer, safe.collect());
            }
            Core::Check(check) if self.may_dial(check.remote) => {
                self.outputs.push_back(Output::Check {
                    socket: check.socket,
                    remote: check.remote,
                    bytes: check.bytes.to_vec(),
                });
            }
            Core::Connect {
                peer,
                socket,
                remote,
            } if self.may_dial(remote) => {
                self.connect(peer, socket, remote);
            }
            Core::Deliver(message) => self.deliver(&message),
            Core::Heard { payload, neighbour } => {
                let payload = payload.to_vec();
                self.outputs
                    .push_back(Output::Broadcast { payload, neighbour });
            }
            Core::Notify(event) => self.notify(event),
            Core::Persist(record) => self.persist(&record),
            Core::Forget(key) => self.forget(key),
            Core::Check(_) | Core::Connect { .. } | _ => {}
        }
    }

    fn deliver(&mut self, message: &Incoming<'_>) {
        let split = PortHeader::split(message.payload).filter(|_| message.on_port);
        let (header, payload) = split.unwrap_or((PortHeader::default(), message.payload));
        if header.has(PortHeader::LIVE) {
            return self
                .live
                .note_arrived(message.from, Some(message.id), message.payload);
        }
        if self.records.is_redelivery(message.id) {
            return;
        }
        self.note_contact(message.from);
        let now = self.time();
        let ends = self.node.end_of(message.id).unwrap_or(now);
        let trace = Trace::parse(message.declared_path);
        let arrived = Message {
            id: message.id,
            from: message.from,
            port: Port(header.port),
            payload: payload.to_vec(),
            in_session: message.in_session,
            class: message.class,
            neighbour: message.neighbour,
            relays: trace.map_or(Vec::new(), |trace| trace.entries().collect()),
            written: self.written(ends),
            ends,
            expiry: self.now.plus(Span::from_secs(
                ends.as_secs().saturating_sub(now.as_secs()),
            )),
            late: false,
            restored: self.records.is_restoring(),
        };
        self.arrivals.arrive(self.now, arrived, message.has_orig);
    }

    /// When a message with this expiry was written. Most messages live for as long as they can.
    pub(crate) fn written(&self, ends: UnixTime) -> UnixTime {
        let lifetime = self.node.settings().max_lifetime().as_secs();
        UnixTime::from_secs(ends.as_secs().saturating_sub(lifetime)).min(self.time())
    }

    /// Passes on the next message whose turn it is. Returns false if there is none.
    pub(crate) fn take_arrived(&mut self) -> bool {
        let Some(message) = self.arrivals.take_ready() else {
            return false;
        };
        if message.port.is_the_engines() {
            self.notices.push_back(message);
            self.live.is_due = true;
        } else if let Some(message) = self.spool_incoming(message) {
            self.hand_over(message);
        }
        true
    }

    pub(crate) fn hand_over(&mut self, message: Message) {
        if !message.relays.is_empty() {
            self.outputs.push_back(Output::Event(Event::Traced {
                id: Id(message.id.reference),
                from: message.from.into(),
                relays: message.relays.iter().copied().map(Into::into).collect(),
            }));
        }
        if message.late {
            let (id, from) = (Id(message.id.reference), message.from.into());
            self.outputs
                .push_back(Output::Event(Event::Late { id, from }));
        }
        self.outputs.push_back(Output::Message(message));
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others only concern the application"
    )]
    fn notify(&mut self, event: core_api::Event) {
        use core_api::Event as Core;
        match event {
            Core::NeighbourGone { peer } if self.links.is_early(&peer) => return,
            Core::Neighbour { .. } | Core::NeighbourGone { .. } => self.live.is_due = true,
            Core::AnchorRead { peer } => self.anchor_read(peer),
            Core::AnchorSet { version } => self.anchor_signed(version),
            Core::Message { .. } => self.spool.note_settled(),
            Core::Live { id, proven } => return self.live.note_settled(id, proven),
            Core::Near { tag, member } if HAS_STREAMS => {
                self.live.is_due |= self.directory.note_member(tag, member).is_some()
            }
            Core::Twin { by } => self.twin = Some(by),
            _ => {}
        }
        self.outputs
            .extend(Event::from_core(event).map(Output::Event));
    }
}
