//! What a node's work does beyond its own machine. Effects happen one at a time, in the order of the queue.

use std::any::Any;
use std::net::SocketAddr;
use std::sync::{Mutex, PoisonError};

use tom_core::api::DeliveryId;
use tom_core::time::UnixTime;
use tom_core::wire::Reference;
use tom_engine::api;
use tom_engine::{Output, StoreKey};

use super::driver::{Driver, Hashed};
use super::jobs::Job;
use super::network::Packet;
use super::tap::Heard;
use super::{Due, Event, Sim};
use crate::check::Invariant;
use crate::engine::{Key, Queue};
use crate::net::Why;
use crate::time::Span;
use crate::trace::Fact;

pub(super) enum Effect {
    /// An input, with the digest of its bytes.
    Hash(Key, Hashed, u64),
    Schedule(Key, Due),
    Later(Span, Box<Job>),
    Transmit(Packet),
    /// A packet from one node to another ends at a machine.
    Lose(u32, u32, Why),
    /// A packet from this node has found the line of another full.
    Overflow(u32),
    /// A packet reaches the foreign machine.
    Foreign(SocketAddr, Vec<u8>),
    /// For the application or the board, with the time on the engine's wall clock.
    Output(Box<Output>, UnixTime),
    Heard(Heard),
    /// A message is safe in the node's inbox.
    Stored([u8; 16]),
    /// The node's application is done with a message.
    Confirmed(DeliveryId),
    /// Holders keep an envelope of this message under this key.
    Deposit(StoreKey, Reference),
    /// The message with this number does not wait for a pair key any more.
    KeyWaitEnded(u32),
    ClockError(Span),
    Violation(Invariant, String),
    /// The engine has no more outputs, so it is the turn of its carriers and its adversary.
    Drained,
    /// The engine has panicked ahead of its turn. The lock keeps a simulation `Sync`.
    Panic(Mutex<Box<dyn Any + Send>>),
}

impl Effect {
    /// Whether the node has to be just as the effect has left it, because the simulator or its application goes on
    /// from there.
    pub(super) fn holds_its_node(&self) -> bool {
        let is_news_of_a_link = |output: &Output| {
            use api::Event::{NeighbourDown, NeighbourUp};
            matches!(
                output,
                Output::Event(NeighbourUp { .. } | NeighbourDown { .. })
            )
        };
        matches!(self, Self::Later(..) | Self::Panic(_))
            || matches!(self, Self::Output(output, _) if !is_news_of_a_link(output))
    }
}

impl Sim {
    /// Lets a node's driver do some work now, and carries out the effects.
    pub(super) fn drive<T>(&mut self, node: u32, work: impl FnOnce(&mut Driver<'_>) -> T) -> T {
        #[cfg(feature = "tools")]
        self.assert_in_step(node);
        let host = &mut self.hosts[node as usize];
        let (result, effects) = Driver::run(host, &self.world, self.now, work);
        self.apply_all(node, effects);
        result
    }

    pub(super) fn apply_all(&mut self, node: u32, effects: Vec<Effect>) {
        for effect in effects {
            self.apply(node, effect);
        }
    }

    fn apply(&mut self, node: u32, effect: Effect) {
        match effect {
            Effect::Hash(key, kind, digest) => self.hash.digested(node, key, kind as u32, digest),
            Effect::Schedule(key, due) => self.queue.push(key, due),
            Effect::Later(wait, job) => self.later(wait, node, *job),
            Effect::Transmit(packet) => self.launch(packet),
            Effect::Lose(sender, receiver, why) => self.lose(sender, receiver, why),
            Effect::Overflow(receiver) => self.note_loss(node, receiver, Why::Queue),
            Effect::Foreign(from, bytes) => self.foreign_packets.push_back((from, bytes)),
            Effect::Output(output, dated) => self.take_output(node, *output, dated),
            Effect::Heard(heard) => self.take_heard(node, heard),
            Effect::Stored(id) => self.ledger.note_stored(self.now, node, id),
            Effect::Confirmed(id) => self.ledger.note_confirmed(node, id),
            Effect::Deposit(key, message) => self.note_deposit(node, key, message),
            Effect::KeyWaitEnded(number) => self.ledger.end_key_wait(self.now, number),
            Effect::ClockError(error) => {
                self.ledger.clock_error = self.ledger.clock_error.max(error)
            }
            Effect::Violation(invariant, what) => self.check(node, Err((invariant, what))),
            Effect::Drained => {
                self.write_carriers(node);
                self.name_envelopes(node);
                self.send_for_adversary(node);
            }
            Effect::Panic(panic) => std::panic::resume_unwind(
                panic.into_inner().unwrap_or_else(PoisonError::into_inner),
            ),
        }
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "there is no other transport and no local network"
    )]
    fn take_output(&mut self, node: u32, output: Output, dated: UnixTime) {
        match output {
            Output::Message(message) => {
                self.enter_delivery(node, &message);
                self.emit(node, Event::Message(message));
            }
            Output::Event(event) => self.report(node, event),
            Output::Reply { id, result, .. } => self.reply(node, id, result),
            Output::Broadcast { payload, .. } => self.emit(node, Event::Broadcast(payload)),
            Output::ReadSlot { slot, .. } => self.read_slot(node, slot),
            Output::WriteSlot { slot, record, .. } => self.write_slot(node, slot, record, dated),
            _ => {}
        }
    }

    #[expect(clippy::wildcard_enum_match_arm, reason = "the others are passed on")]
    fn report(&mut self, node: u32, event: api::Event) {
        match event {
            api::Event::Message { id, state, .. } => self.enter_report(node, id, state.0),
            api::Event::Bug { bug, .. } => {
                self.check(node, Err((Invariant::NoBug, format!("{bug:?}"))));
            }
            api::Event::NeighbourUp { peer, .. } | api::Event::NeighbourDown { peer, .. }
                if self.tap.trace.is_some() =>
            {
                let up = matches!(event, api::Event::NeighbourUp { .. });
                if let Some(peer) = self.node_at(peer) {
                    self.note(node, Fact::Link { peer, up });
                }
            }
            _ => {}
        }
        self.emit(node, Event::Report(event));
    }
}
