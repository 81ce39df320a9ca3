//! Which nodes hold a copy of a message for its recipient, by the records on their disks. Spec: driver, "Records".

use tom_core::api::{DeliveryId, RecordKind};
use tom_core::error::TableName;
use tom_core::wire::Reference;
use tom_engine::StoreKey;

use super::Sim;

/// The second byte of a custody record says whose envelope it has, or what has become of that.
const OF_ANOTHER: u8 = 0;
const OWN: u8 = 1;
const PROOF: u8 = 2;
const RECALLED_PROOF: u8 = 4;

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

    /// What a node's disk has about the envelopes of a message: each record after its first byte.
    fn records_about(&self, number: u32, node: u32) -> impl Iterator<Item = &[u8]> {
        let keys = self.ledger.deposits.get(&number).into_iter().flatten();
        let records = keys.filter_map(move |key| self.host(node).disk.records.get(key));
        records.filter_map(|record| record.bytes.get(1..))
    }

    /// Whether its sender has stored an envelope of a message for holders.
    pub(crate) fn is_deposited(&self, number: u32) -> bool {
        self.ledger.deposits.contains_key(&number)
    }

    /// The nodes that have one of these records about a message.
    fn nodes_with(&self, number: u32, tags: &'static [u8]) -> impl Iterator<Item = u32> {
        (0..self.node_count()).filter(move |node| {
            let mut records = self.records_about(number, *node);
            records.any(|record| record.first().is_some_and(|tag| tags.contains(tag)))
        })
    }

    /// The other nodes that have stored one of a message's envelopes, also those that are down.
    pub(crate) fn holders_of(&self, number: u32) -> Vec<u32> {
        self.nodes_with(number, &[OF_ANOTHER]).collect()
    }

    /// How many nodes hold a message, or remember that they have held it.
    pub(crate) fn witnesses_of(&self, number: u32) -> usize {
        self.nodes_with(number, &[OF_ANOTHER, PROOF, RECALLED_PROOF])
            .count()
    }

    pub(crate) fn is_recalled_anywhere(&self, number: u32) -> bool {
        self.nodes_with(number, &[RECALLED_PROOF]).next().is_some()
    }

    /// Whether a holder has got its copy from the sender itself.
    pub(crate) fn was_given_by_sender(&self, number: u32, holder: u32) -> bool {
        self.ledger.truth.get(number).is_some_and(|told| {
            let sender = self.host(told.from).address().handle();
            let mut records = self.records_about(number, holder);
            records.any(|it| matches!(it, [OF_ANOTHER, rest @ ..] if rest.starts_with(&sender.0)))
        })
    }

    /// Whether a running node has used half of its room for custody, which is all that its own envelopes may. Spec CUS-10.
    pub(crate) fn is_crowded(&mut self, node: u32) -> bool {
        let Some(engine) = &mut self.host_mut(node).engine else {
            return false;
        };
        let mut tables = engine.core().table_usage();
        let custody = tables.find(|it| it.table == TableName::Custody);
        custody.is_some_and(|it| it.capacity > 0 && it.high_water >= it.capacity / 2)
    }
}
