//! The outputs that wait for the driver to poll.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::DeliveryId;
use tom_core::error::Refusal;
use tom_core::time::Instant;
use tom_core::wire::{Handle, MessageId, Reference};

use super::Output;
use super::own_messages::OwnMessages;
use super::replies::Waiting;
use super::writes::Writes;
use crate::api::Event;
use crate::{Port, StoreKey};

/// With this many outputs waiting, whatever can be repeated is refused until the driver polls.
const MAX_WAITING_OUTPUTS: usize = 1_024;

#[derive(Debug)]
pub(crate) struct Outputs {
    pub(super) queue: VecDeque<Output>,
    pub(super) replies: Waiting,
    pub(crate) writes: Writes,
    own_messages: OwnMessages,
    /// This node's.
    handle: Handle,
    /// The driver stores every record.
    pub(super) is_durable: bool,
    /// It stores at least the user's decisions.
    pub(super) stores_decisions: bool,
}

impl Outputs {
    pub(crate) fn new(handle: Handle, is_durable: bool, stores_decisions: bool) -> Self {
        Self {
            queue: VecDeque::new(),
            replies: Waiting::default(),
            writes: Writes::default(),
            own_messages: OwnMessages::default(),
            handle,
            is_durable,
            stores_decisions: is_durable || stores_decisions,
        }
    }

    pub(crate) fn push(&mut self, output: Output) {
        self.queue.push_back(output);
    }

    pub(crate) fn queued(&self) -> usize {
        self.queue.len()
    }

    /// Lets the newest outputs overtake the first so many.
    pub(crate) fn overtake(&mut self, count: usize) {
        self.queue.rotate_left(count);
    }

    /// The next output for the driver, which has it from `now` on.
    pub(crate) fn pop(&mut self, now: Instant) -> Option<Output> {
        if let Some(event) = self.writes.take_event() {
            return Some(Output::Event(event));
        }
        let output = self.queue.front()?;
        if let Output::Store { key, version, .. } = *output {
            self.writes.note_store(now, key, version);
        } else if let Output::Forget(key) = *output {
            self.writes.note_forget(key);
        }
        self.queue.pop_front()
    }

    /// Much cheaper than a [`pop`](Self::pop) that finds nothing.
    #[inline]
    pub(crate) fn has_any(&self) -> bool {
        !self.queue.is_empty() || self.writes.has_event()
    }

    pub(crate) fn emit(&mut self, mut event: Event) {
        if self.own_messages.absorb(&event) {
            return;
        }
        if let Event::Message { id, .. } | Event::Kept { id, .. } | Event::NotKept { id } =
            &mut event
        {
            *id = self.public_id(id.reference());
        }
        self.push(Output::Event(event));
    }

    /// The id that the application gets for a message of this node. It is the one that the recipient sees, whereas
    /// the second half of the core's never leaves the node. Spec DRV-49.
    pub(crate) const fn public_id(&self, reference: Reference) -> MessageId {
        let sender = self.handle;
        MessageId(DeliveryId { sender, reference }.id_bytes())
    }

    /// Call it for each message that is accepted or restored.
    pub(crate) fn note_message(&mut self, id: MessageId, port: Port) {
        if port.is_internal() {
            self.own_messages.add(id);
        }
    }

    /// Whether a room has sent this message, and not the application.
    #[inline]
    pub(crate) fn is_own_message(&self, id: MessageId) -> bool {
        self.own_messages.contains(id)
    }

    pub(crate) fn check_room(&self) -> Result<(), Refusal> {
        if self.queue.len() < MAX_WAITING_OUTPUTS {
            Ok(())
        } else {
            Err(Refusal::Backpressure)
        }
    }

    /// Whether the driver stores a record with this key.
    pub(crate) const fn is_stored(&self, key: StoreKey) -> bool {
        self.is_durable || self.stores_decisions && key.is_decision()
    }

    pub(crate) const fn stores_decisions(&self) -> bool {
        self.stores_decisions
    }

    /// Writes one of the engine's own records. It has no expiry, since the driver's clock may jump: the engine
    /// removes it.
    pub(crate) fn store(&mut self, key: StoreKey, bytes: Vec<u8>) {
        if self.is_stored(key) {
            self.note_decision();
            self.push(Output::Store {
                key,
                version: 1,
                expires: None,
                bytes: bytes.into(),
                may_linger: false,
            });
        }
    }

    /// Writes a list's record, or removes that of an empty list.
    pub(crate) fn store_unless_empty(&mut self, key: StoreKey, bytes: Vec<u8>) {
        if bytes.is_empty() {
            self.unstore(key);
        } else {
            self.store(key, bytes);
        }
    }

    pub(crate) fn unstore(&mut self, key: StoreKey) {
        if self.is_stored(key) {
            self.push(Output::Forget(key));
        }
    }
}
