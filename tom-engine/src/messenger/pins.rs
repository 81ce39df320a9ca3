//! The pin of somebody whom the user knows is also in a decision, so that a backup holds it. Spec HYB-22.

use alloc::vec::Vec;

use tom_core::api::{Command, Protection, RecordKey};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};

use super::Messenger;
use crate::store_key::BadRecord;

impl<K: Keys> Messenger<K> {
    fn is_pinned(&mut self, peer: &PublicKey) -> bool {
        let pair = self.base.node.pair_status(peer);
        pair.is_some_and(|pair| pair.is_pinned)
    }

    /// Copies the core's pin, if it has one. A volatile node keeps none: it would have no key after any restart.
    pub(crate) fn note_pin(&mut self, peer: PublicKey) {
        if self.base.node.settings().durable && self.is_pinned(&peer) {
            self.contacts.pin(peer, &mut self.base.outputs);
        }
    }

    /// The id of a pair's record is the start of the peer's key.
    pub(super) fn note_changed_pair(&mut self, record: RecordKey) {
        let is_its = |peer: &&PublicKey| peer.as_bytes().starts_with(&record.id);
        let peer = self.contacts.known().find(is_its).copied();
        if let Some(peer) = peer {
            self.note_pin(peer);
        }
    }

    /// Call it when all records are restored, and when the driver has named others.
    pub(crate) fn note_all_pins(&mut self) {
        if !self.records.is_restoring() {
            for peer in Vec::from_iter(self.contacts.known().copied()) {
                self.note_pin(peer);
            }
        }
    }

    /// Spec HYB-24.
    pub(crate) fn prepare(&mut self, peer: PublicKey) {
        if self.base.node.settings().hybrid.is_some() {
            let _then_the_first_message_asks = self.command(Command::Prepare(peer));
        }
    }

    pub(crate) fn unprepare(&mut self, peer: PublicKey) {
        if self.base.node.settings().hybrid.is_some() {
            let _needs_no_room = self.command(Command::Unprepare(peer));
        }
    }

    pub(crate) fn unpin(&mut self, peer: PublicKey) -> Result<(), Refusal> {
        self.command(Command::Unpin(peer))?;
        self.contacts.unpin(peer, &mut self.base.outputs);
        Ok(())
    }

    /// The core has had all its records by now.
    pub(crate) fn restore_contact(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        let (peer, was_pinned) = self.contacts.restore(record)?;
        if !was_pinned {
            return Ok(());
        }
        if !self.is_pinned(&peer) {
            let _has_room_after_draining = self.command(Command::Pin(peer));
        }
        let pair = self.base.node.pair_status(&peer);
        if pair.is_some_and(|pair| pair.protection == Protection::Classical) {
            self.to_prepare.push(peer);
        }
        Ok(())
    }
}
