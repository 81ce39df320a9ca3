//! Downgrade protection that survives a backup. The core pins a peer that has used hybrid encryption, and the list copies
//! the pins of those whom the user knows into decisions. Spec HYB-12, HYB-22.

use alloc::vec::Vec;

use tom_core::api::{Protection, RecordKey};
use tom_core::identity::{Keys, PublicKey};

use super::ContactList;
use crate::base::Base;

impl ContactList {
    /// Copies the core's pin, if it has one. A volatile node keeps none: it would have no key after any restart.
    pub(crate) fn copy_pin<K: Keys>(&mut self, base: &mut Base<K>, peer: PublicKey) {
        if base.node.settings().durable && base.is_pinned(&peer) {
            self.pin(peer, &mut base.outputs);
        }
    }

    /// Call it only when all records are restored.
    pub(crate) fn copy_all_pins<K: Keys>(&mut self, base: &mut Base<K>) {
        for peer in Vec::from_iter(self.known().copied()) {
            self.copy_pin(base, peer);
        }
    }

    /// The id of a pair's record is the start of the peer's key.
    pub(crate) fn on_pair_changed<K: Keys>(&mut self, base: &mut Base<K>, record: RecordKey) {
        let is_its = |peer: &&PublicKey| peer.as_bytes().starts_with(&record.id);
        let peer = self.known().find(is_its).copied();
        if let Some(peer) = peer {
            self.copy_pin(base, peer);
        }
    }

    /// A backup holds no keys, so a pin that comes from one needs a new key.
    pub(crate) fn on_pin_restored<K: Keys>(&mut self, base: &mut Base<K>, peer: PublicKey) {
        let pair = base.node.pair_status(&peer);
        if pair.is_some_and(|pair| pair.protection == Protection::Classical) {
            self.to_prepare.push(peer);
        }
    }

    /// Has a peer's key fetched ahead of the first message. Spec HYB-24.
    pub(crate) fn prepare_later(&mut self, peer: PublicKey) {
        if !self.to_prepare.contains(&peer) {
            self.to_prepare.push(peer);
        }
    }

    #[inline]
    pub(crate) fn next_to_prepare(&mut self) -> Option<PublicKey> {
        self.to_prepare.pop()
    }
}
