//! Carries out the core's outputs, and queues what is left for the driver.

use alloc::{vec, vec::Vec};
use core::net::SocketAddr;

use tom_core::api::{self as core_api, Incoming};
use tom_core::identity::Keys;
use tom_core::time::Span;
use tom_core::wire::port::PortHeader;
use tom_core::wire::{Candidates, Trace};

use super::Messenger;
use crate::api::{Event, Id};
use crate::{HAS_STREAMS, Message, Output, Port};

impl<K: Keys> Messenger<K> {
    pub(crate) fn drain_core(&mut self) {
        while self.take_core_output() {}
    }

    /// Returns false if there is none.
    #[inline]
    pub(super) fn take_core_output(&mut self) -> bool {
        self.base.node.may_have_output() && self.poll_core()
    }

    /// Nothing below may drain the core, since its buffer is lent out.
    #[inline(never)]
    fn poll_core(&mut self) -> bool {
        if self.scratch.len() < self.base.node.max_output() {
            self.scratch = vec![0; self.base.node.max_output()].into();
        }
        let mut scratch = core::mem::take(&mut *self.scratch);
        let output = self.base.node.poll_output(&mut scratch).ok().flatten();
        let has_output = output.is_some();
        if let Some(output) = output {
            if let Some(recorder) = &mut self.base.recorder {
                recorder.output(self.base.now, &output);
            }
            self.carry_out(output);
        }
        *self.scratch = scratch;
        has_output
    }

    fn carry_out(&mut self, output: core_api::Output<'_>) {
        use core_api::Output as Core;
        let Self { base, network, .. } = self;
        match output {
            Core::Transmit(transmit) => network.transmit(base, &transmit),
            Core::Close(link) => network.close(base, link),
            Core::Dial { peer, candidates } => {
                let named = Candidates::parse(candidates).into_iter().flatten();
                let mut safe: Vec<_> = named
                    .map(SocketAddr::from)
                    .filter(|addr| network.may_dial(*addr))
                    .collect();
                if network.seeker.covers(&peer, &safe, base.now) {
                    safe.clear();
                }
                network.dial_at(base, peer, safe);
            }
            Core::Check(check) if network.may_dial(check.remote) => {
                base.outputs.push(Output::Check {
                    socket: check.socket,
                    remote: check.remote,
                    bytes: check.bytes.to_vec(),
                });
            }
            Core::Connect {
                peer,
                socket,
                remote,
            } if network.may_dial(remote) => network.connect(base, peer, socket, remote),
            Core::Deliver(message) => self.deliver(&message),
            Core::Heard { payload, neighbour } => {
                let payload = payload.to_vec();
                base.outputs.push(Output::Broadcast { payload, neighbour });
            }
            Core::Notify(event) => self.notify(event),
            Core::Persist(record) => {
                self.records.persist(&mut base.outputs, &record);
                if record.key.kind == core_api::RecordKind::Pair {
                    self.note_changed_pair(record.key);
                }
            }
            Core::Forget(key) => self.records.forget(&mut base.outputs, key),
            // Another node has named an address that must not be dialled.
            Core::Check(_) | Core::Connect { .. } | _ => {}
        }
    }

    fn deliver(&mut self, message: &Incoming<'_>) {
        let on_port = PortHeader::split(message.payload).filter(|_| message.on_port);
        let (header, payload) = on_port.unwrap_or((PortHeader::default(), message.payload));
        if header.has(PortHeader::LIVE) {
            self.news
                .note_arrived(message.from, Some(message.id), message.payload);
            return;
        }
        if self.records.is_redelivery(message.id) {
            return;
        }
        self.network.note_traffic(&mut self.base, message.from);
        let base = &mut self.base;
        let time = base.time();
        let ends = base.node.end_of(message.id).unwrap_or(time);
        let left = Span::from_secs(ends.as_secs().saturating_sub(time.as_secs()));
        let trace = Trace::parse(message.declared_path);
        let arrived = Message {
            id: message.id,
            from: message.from,
            port: Port(header.port),
            payload: payload.to_vec(),
            in_session: message.in_session,
            protection: message.protection,
            class: message.class,
            neighbour: message.neighbour,
            relays: trace.map_or(Vec::new(), |trace| trace.entries().collect()),
            written: base.written(&message.from, ends),
            ends,
            expiry: base.now.plus(left),
            late: false,
            restored: self.records.is_restoring(),
        };
        if arrived.restored {
            let age = Span::from_secs(time.as_secs().saturating_sub(arrived.written.as_secs()));
            self.charge_restored(&arrived.from, arrived.port, age);
        }
        self.arrivals
            .arrive(self.base.now, arrived, message.has_orig);
    }

    /// Passes on the next message whose turn it is. Returns false if there is none.
    pub(super) fn take_arrived(&mut self) -> bool {
        let Some(message) = self.arrivals.take_ready() else {
            return false;
        };
        if message.port.own().is_some() {
            self.news.notices.push_back(message);
            self.news.is_due = true;
        } else if !self.spool_incoming(&message) {
            self.hand_over(message);
        }
        true
    }

    pub(super) fn hand_over(&mut self, message: Message) {
        let outputs = &mut self.base.outputs;
        let id = Id(message.id.reference);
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

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others only concern the application"
    )]
    fn notify(&mut self, event: core_api::Event) {
        use core_api::Event as Core;
        match event {
            // The application never heard of that link.
            Core::NeighbourGone { peer } if self.network.links.is_early(&peer) => return,
            Core::Neighbour { link, peer, .. } => {
                self.network.note_greeted(link);
                let is_only_one = self.network.links().all(|(_, link)| link.peer == peer);
                self.news
                    .returns
                    .note_neighbour(self.base.now, &peer, is_only_one);
                self.news.is_due = true;
            }
            Core::NeighbourGone { .. } => self.news.is_due = true,
            Core::AnchorRead { peer } => self.anchors.on_read(&mut self.base, peer),
            Core::AnchorSet { version } => self.anchors.on_signed(&mut self.base, version),
            Core::Message { id, state } => {
                if state == core_api::MessageState::Delivered {
                    self.news.note_proven(id);
                }
                self.spool.note_settled();
                self.backlog.may_have_room = true;
            }
            Core::Live { id, proven } => return self.live.note_settled(id, proven, &mut self.news),
            Core::Near { tag, member } if self.network.spares.note_member(tag, member) => {
                self.base.wake()
            }
            Core::Near { tag, member } if HAS_STREAMS => {
                self.news.members.push((tag, member));
                self.news.is_due = true;
            }
            Core::Kept { id, holders: 0 } => self.base.outputs.emit(Event::NotKept { id }),
            Core::Twin { by } => self.twin = Some(by),
            _ => {}
        }
        if let Some(event) = Event::from_core(event) {
            self.base.outputs.emit(event);
        }
    }
}
