//! An engine without a driver, and its outputs.

use tom_core::Node;
use tom_core::api::{DeliveryId, Event, MessageState, Output};
use tom_core::identity::Keys;
use tom_core::storage::Heap;
use tom_core::tape::OwnedInput;
use tom_core::time::Instant;

/// The outputs collected from a node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Came {
    /// The concatenated frames of each instant. Drivers may group them into datagrams differently.
    pub frames: Vec<(Instant, Vec<u8>)>,
    /// Messages for the application.
    pub messages: Vec<(DeliveryId, Vec<u8>)>,
    /// How many of the node's own messages were proven.
    pub proven: usize,
}

impl Came {
    /// Adds the frames of a datagram.
    pub fn datagram(&mut self, now: Instant, bytes: &[u8]) {
        match self.frames.last_mut().filter(|(at, _)| *at == now) {
            Some((_, all)) => all.extend_from_slice(bytes),
            None => self.frames.push((now, bytes.to_vec())),
        }
    }
}

/// An engine that is fed by hand and woken at its deadlines.
#[derive(Debug)]
pub struct Alone<K: Keys> {
    /// The engine.
    pub node: Node<Heap, K>,
    /// The outputs collected so far.
    pub came: Came,
}

impl<K: Keys> Alone<K> {
    /// Feeds an input, then ticks while anything is due at `now`.
    pub fn play(&mut self, now: Instant, input: &OwnedInput) {
        input.feed(&mut self.node, now);
        self.drain(now);
        self.wake(now);
    }

    /// Wakes the engine at each of its deadlines up to `until`.
    pub fn wake(&mut self, until: Instant) {
        while let Some(due) = self.node.next_deadline().filter(|due| due.at <= until) {
            self.node.tick(due.at);
            self.drain(due.at);
        }
    }

    fn drain(&mut self, now: Instant) {
        let mut buf = vec![0; self.node.max_output()];
        while let Ok(Some(output)) = self.node.poll_output(&mut buf) {
            match output {
                Output::Transmit(it) => self.came.datagram(now, it.bytes),
                Output::Deliver(it) => self.came.messages.push((it.id, it.payload.to_vec())),
                Output::Notify(Event::Message { state, .. }) => {
                    self.came.proven += usize::from(state == MessageState::Delivered);
                }
                // Nothing a neighbour or an application sees.
                Output::Notify(_)
                | Output::Heard { .. }
                | Output::Dial { .. }
                | Output::Check(_)
                | Output::Connect { .. }
                | Output::Close(_)
                | Output::Persist(_)
                | Output::Forget(_) => {}
                _ => {}
            }
        }
    }
}
