//! Carries out the core's outputs, and queues what is left for the driver.

use alloc::{vec, vec::Vec};
use core::net::SocketAddr;

use tom_core::api as core_api;
use tom_core::identity::Keys;
use tom_core::wire::Candidates;

use super::Messenger;
use crate::api::Event;
use crate::{HAS_STREAMS, Output};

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
                if network.seeker.covers(&peer, &safe, base.now) || network.seeker.hides_from(&peer)
                {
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
            Core::Deliver(message) => self.inbound().receive(&message),
            Core::Heard { payload, neighbour } => {
                let payload = payload.to_vec();
                base.outputs.push(Output::Broadcast { payload, neighbour });
            }
            Core::Notify(event) => self.notify(event),
            Core::Persist(record) => {
                self.records.persist(base, &record);
                if record.key.kind == core_api::RecordKind::Pair {
                    self.contacts.on_pair_changed(base, record.key);
                }
            }
            Core::Forget(key) => {
                self.outbox.on_forgotten(key);
                self.records.forget(&mut base.outputs, key);
            }
            // Another node has named an address that must not be dialled.
            Core::Check(_) | Core::Connect { .. } | _ => {}
        }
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
                    let recalls = &mut self.outbox.recalls;
                    recalls.note_proven(&mut self.base.outputs, id.reference());
                } else if state == core_api::MessageState::Expired {
                    self.outbox.on_ended_unproven(id.reference());
                }
                self.base.note_state(id, state);
                self.spool.note_settled(|| self.base.node.recipient_of(id));
                self.backlog.may_have_room = true;
            }
            Core::Live { id, proven } => {
                if proven {
                    self.news.note_proven(id);
                }
                return self.live.note_settled(id, proven, &mut self.news);
            }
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
