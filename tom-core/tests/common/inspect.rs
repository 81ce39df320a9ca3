//! What tests ask about a village.

use super::*;

impl Village {
    /// The last state the application was told of.
    pub fn state(&self, house: usize, id: MessageId) -> Option<MessageState> {
        self.states(house, id).last().copied()
    }

    /// All states the application was told of, in order.
    pub fn states(&self, house: usize, id: MessageId) -> Vec<MessageState> {
        let states = self.houses[house]
            .events
            .iter()
            .filter_map(|(_, event)| match event {
                Event::Message { id: of, state } if *of == id => Some(*state),
                _ => None,
            });
        states.collect()
    }

    pub fn is_delivered(&self, house: usize, id: MessageId) -> bool {
        self.states(house, id).contains(&MessageState::Delivered)
    }

    pub fn payloads(&self, house: usize) -> Vec<&[u8]> {
        self.houses[house]
            .received
            .iter()
            .map(|received| received.payload.as_slice())
            .collect()
    }

    /// How often a payload was handed to the application.
    pub fn times(&self, house: usize, payload: &[u8]) -> usize {
        self.payloads(house)
            .iter()
            .filter(|got| **got == payload)
            .count()
    }

    /// Sessions that this node was told can be used.
    pub fn sessions(&self, house: usize) -> usize {
        let events = self.houses[house].events.iter();
        events
            .filter(|(_, event)| matches!(event, Event::Session { .. }))
            .count()
    }

    pub fn drops(&self, house: usize, reason: DropReason) -> u64 {
        self.houses[house].node.stats().drops(reason)
    }

    /// Entries in a table now.
    pub fn used(&self, house: usize, table: tom_core::error::TableName) -> u32 {
        let tables = self.houses[house].node.table_usage();
        tables
            .iter()
            .find(|entry| entry.table == table)
            .expect("a table")
            .len
    }

    /// The envelopes a house put out so far (needs `keep_sent`), with the links they left over.
    pub fn envelopes(&self, house: usize) -> Vec<(LinkId, Vec<u8>)> {
        let sent = self.houses[house].sent.iter();
        sent.flat_map(|(link, bytes)| {
            wire::envelopes(bytes)
                .into_iter()
                .map(|envelope| (*link, envelope))
        })
        .collect()
    }

    /// Of those, the ones that carry content.
    pub fn carried(&self, house: usize) -> Vec<Vec<u8>> {
        let all = self.envelopes(house).into_iter();
        all.map(|(_, envelope)| envelope)
            .filter(|envelope| wire::carries(envelope))
            .collect()
    }

    /// Nobody found an internal rule broken.
    pub fn assert_sound(&self) {
        for (at, house) in self.houses.iter().enumerate() {
            assert_eq!(house.node.stats().bugs, 0, "house {at}");
        }
    }
}
