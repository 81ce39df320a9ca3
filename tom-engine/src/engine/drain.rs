//! Carries out the core's outputs, and queues what is left for the driver.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::{self as core_api, Incoming};
use tom_core::identity::Keys;
use tom_core::time::{Span, UnixTime};
use tom_core::wire::{Candidates, Trace};

use super::{Engine, Message, Output};
use crate::api::{Event, Id};

impl<K: Keys> Engine<K> {
    /// The next thing to do. Call it until it returns `None`, and then send the [packets](Self::packets).
    pub fn poll(&mut self) -> Option<Output> {
        loop {
            if let Some(output) = self.outputs.pop_front() {
                return Some(output);
            }
            if !(self.take_noise_events() || self.take_redelivered() || self.take_core_output()) {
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
        if self.records.is_redelivery(message.id) {
            return;
        }
        self.note_contact(message.from);
        let now = self.time().as_secs();
        let ends = self.node.end_of(message.id).map_or(now, UnixTime::as_secs);
        // Most messages live for as long as they can.
        let lifetime = self.node.settings().max_lifetime().as_secs();
        let trace = Trace::parse(message.declared_path);
        let relays = trace.map_or(Vec::new(), |trace| trace.entries().collect());
        if !relays.is_empty() {
            self.outputs.push_back(Output::Event(Event::Traced {
                id: Id(message.id.reference),
                from: message.from.into(),
                relays: relays.iter().copied().map(Into::into).collect(),
            }));
        }
        self.outputs.push_back(Output::Message(Message {
            id: message.id,
            from: message.from,
            payload: message.payload.to_vec(),
            in_session: message.in_session,
            class: message.class,
            neighbour: message.neighbour,
            relays,
            written: UnixTime::from_secs(ends.saturating_sub(lifetime).min(now)),
            ends: UnixTime::from_secs(ends),
            expiry: self.now.plus(Span::from_secs(ends.saturating_sub(now))),
        }));
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others only concern the application"
    )]
    fn notify(&mut self, event: core_api::Event) {
        use core_api::Event as Core;
        match event {
            Core::NeighbourGone { peer } if self.links.is_early(&peer) => return,
            Core::AnchorRead { peer } => self.anchor_read(peer),
            Core::AnchorSet { version } => self.anchor_signed(version),
            Core::Twin { by } => self.twin = Some(by),
            _ => {}
        }
        self.outputs
            .extend(Event::from_core(event).map(Output::Event));
    }
}
