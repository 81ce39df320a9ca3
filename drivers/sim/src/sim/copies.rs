//! Which nodes hold a copy of a message for its recipient, by the records on their disks. Spec: driver, "Records".

use tom_core::api::{DeliveryId, RecordKind};
use tom_core::wire::Reference;
use tom_engine::StoreKey;

use super::Sim;

/// The second byte of a custody record says whose envelope it has.
const OF_ANOTHER: u8 = 0;
const OWN: u8 = 1;

impl Sim {
    /// A sender's record names the message in its envelope. Nothing else shows that.
    pub(super) fn note_deposit(&mut self, node: u32, key: StoreKey, record: &[u8]) -> Option<()> {
        let [_format, OWN, rest @ ..] = record else {
            return None;
        };
        if key.0[0] != RecordKind::Custody.code() {
            return None;
        }
        let sender = self.host(node).address().handle();
        let reference = Reference(*rest.first_chunk()?);
        let (told, _) = self.ledger.find(DeliveryId { sender, reference })?;
        let deposits = self.ledger.deposits.entry(told.number).or_default();
        deposits.insert(key);
        Some(())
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
