//! The outputs that wait for the driver to poll.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::error::Refusal;

use super::Output;
use super::replies::Waiting;
use crate::StoreKey;
use crate::api::Event;

/// With this many outputs waiting, whatever can be repeated is refused until the driver polls.
const MAX_WAITING_OUTPUTS: usize = 1_024;

#[derive(Debug)]
pub(crate) struct Outputs {
    pub(super) queue: VecDeque<Output>,
    pub(super) replies: Waiting,
    /// The driver stores every record.
    pub(super) is_durable: bool,
    /// It stores at least the user's decisions.
    pub(super) stores_decisions: bool,
}

impl Outputs {
    pub(crate) fn new(is_durable: bool, stores_decisions: bool) -> Self {
        Self {
            queue: VecDeque::new(),
            replies: Waiting::default(),
            is_durable,
            stores_decisions: is_durable || stores_decisions,
        }
    }

    pub(crate) fn push(&mut self, output: Output) {
        self.queue.push_back(output);
    }

    pub(crate) fn pop(&mut self) -> Option<Output> {
        self.queue.pop_front()
    }

    pub(crate) fn emit(&mut self, event: Event) {
        self.push(Output::Event(event));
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

    /// Writes one of the engine's own records. It has no expiry, since the driver's clock may jump: the engine
    /// removes it.
    pub(crate) fn store(&mut self, key: StoreKey, bytes: Vec<u8>) {
        if self.is_stored(key) {
            self.push(Output::Store {
                key,
                version: 1,
                expires: None,
                bytes: bytes.into(),
            });
        }
    }

    pub(crate) fn unstore(&mut self, key: StoreKey) {
        if self.is_stored(key) {
            self.push(Output::Forget(key));
        }
    }
}
