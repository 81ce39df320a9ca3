//! Which nodes hold a copy of a message for its recipient, by the records on their disks. Spec: driver, "Records".

use tom_core::api::{DeliveryId, RecordKind};
use tom_core::wire::Reference;
use tom_engine::StoreKey;

use super::Sim;

/// The second byte of a custody record says whose envelope it has.
const OF_ANOTHER: u8 = 0;
const OWN: u8 = 1;

/// The message whose envelope a record has, if the node has sent that. Nothing else shows it.
pub(super) fn deposited(key: StoreKey, record: &[u8]) -> Option<Reference> {
    let [_format, OWN, rest @ ..] = record else {
        return None;
    };
    let reference = Reference(*rest.first_chunk()?);
    (key.0[0] == RecordKind::Custody.code()).then_some(reference)
}

impl Sim {
    pub(super) fn note_deposit(&mut self, node: u32, key: StoreKey, reference: Reference) {
        let sender = self.host(node).address().handle();
        if let Some((told, _)) = self.ledger.find(DeliveryId { sender, reference }) {
            let deposits = self.ledger.deposits.entry(told.number).or_default();
            deposits.insert(key);
        }
    }

    /// The other nodes that have stored one of a message's envelopes, also those that are down.
    pub(crate) fn holders_of(&self, number: u32) -> Vec<u32> {
        let Some(keys) = self.ledger.deposits.get(&number) else {
            return Vec::new();
        };
        let holds = |node: &u32| {
            let records = &self.host(*node).disk.records;
            let mut copies = keys.iter().filter_map(|key| records.get(key));
            copies.any(|record| record.bytes.get(1) == Some(&OF_ANOTHER))
        };
        (0..self.node_count()).filter(holds).collect()
    }
}
