//! What `tom-engine` needs to keep the ends of messages beyond a run. It is no part of the promised interface.
//! Spec: driver, "Outcomes".

use alloc::vec::Vec;

use crate::Node;
use crate::crypto::Suite;
use crate::delivery::Found;
use crate::identity::{Handle, Keys, PublicKey};
use crate::storage::Storage;
use crate::wire::{MessageId, Reference};

/// What it takes to recognise the read receipt of a proven message. Spec DRV-53.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Proven {
    /// The first half of its id.
    pub name: Reference,
    /// Its recipient.
    pub to: Handle,
    /// Until when it is remembered, in Unix seconds.
    pub until: u64,
    /// Whether the receipt has come.
    pub is_read: bool,
}

impl<S: Storage, K: Keys, C: Suite> Node<S, K, C> {
    /// The recipient of a message that is under way or has just ended.
    #[doc(hidden)]
    pub fn recipient_of(&mut self, id: MessageId) -> Option<PublicKey> {
        let world = self.world();
        let contact = match world.delivery.find_id(id)? {
            Found::Live(idx) => world.delivery.outbox.get(idx)?.contact,
            Found::Past(idx) => world.delivery.proofs.get(idx)?.contact,
        };
        Some(world.session.contacts.get(contact)?.key)
    }

    /// The application's proven messages that the node remembers, oldest first.
    #[doc(hidden)]
    pub fn proven_messages(&mut self) -> Vec<Proven> {
        self.world().delivery.proven()
    }

    /// Takes one of [`Self::proven_messages`] of an earlier run.
    #[doc(hidden)]
    pub fn restore_proven(&mut self, proven: Proven) {
        let mut world = self.world();
        world.delivery.restore_proven(proven, world.cx.now);
    }

    /// Counts a message that has expired outside the core's outbox.
    #[doc(hidden)]
    pub fn count_expired(&mut self) {
        self.world().cx.stats.expired += 1;
    }

    /// Whether another node may still hold a message that this one has recalled. Spec CUS-19.
    #[doc(hidden)]
    pub fn has_open_recalls(&mut self) -> bool {
        let mut world = self.world();
        let custody = world.open.custody();
        custody.is_some_and(|custody| custody.has_open_recalls())
    }
}
