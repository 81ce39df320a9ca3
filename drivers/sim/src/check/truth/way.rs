//! Which copy of a message arrived, and over how many relays.

use tom_core::wire::{Head, MAX_HOPS, Reference};

use super::{Told, Truth};
use crate::check::Own;

/// How a message travelled. Tries count from 1, across all its envelopes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Way {
    /// The latest try that left its sender.
    tried: u8,
    /// The earliest try that reached the recipient, even if a later one overtook it.
    pub(crate) arrived: Option<u8>,
    /// The relays of the copy that arrived first. Unknown for mail from a holder.
    pub(crate) relays: Option<u8>,
}

/// A copy between its sender and its recipient.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct CopyUnderWay {
    /// The number of its message.
    number: u32,
    tried: u8,
    /// The nodes that it has reached, each with the relays before it. A copy can take two ways at once (RNG-42), and
    /// its `hop` leaves out the relays that leap (RNG-36).
    reached: Vec<(u32, u8)>,
}

impl CopyUnderWay {
    fn relays_before(&self, node: u32) -> Option<u8> {
        let found = self.reached.iter().find(|(other, _)| *other == node);
        found.map(|(_, relays)| *relays)
    }

    /// Returns the relays that it has passed. Its `hop` also counts those on a radio, which are not seen here.
    fn note_arrival(&mut self, node: u32, from: u32, hop: u8) -> u8 {
        let seen = self.relays_before(from);
        let seen = seen.map_or(0, |relays| relays.saturating_add(1));
        let relays = seen.max(MAX_HOPS.saturating_sub(hop));
        if self.relays_before(node).is_none() {
            self.reached.push((node, relays));
        }
        relays
    }
}

impl Way {
    pub(super) const NONE: Self = Self {
        tried: 0,
        arrived: None,
        relays: None,
    };

    /// A delivery without any copy from the sender came from a holder. That counts as one more try.
    pub(super) fn delivered(&mut self) {
        self.arrived
            .get_or_insert(self.tried.max(1).saturating_add(1));
    }
}

impl Told {
    /// Whether it was delivered, and one of its first `tries` reached the recipient.
    pub(crate) fn within_tries(&self, tries: u8) -> bool {
        self.delivered.is_some() && self.way.arrived.is_some_and(|it| it <= tries)
    }
}

impl Truth {
    /// A copy of a message leaves its sender, perhaps not the first.
    pub(crate) fn leaves(&mut self, number: u32, own: &Own) {
        let copy = (own.reference, own.attempt);
        let known = self.copies.contains_key(&copy);
        let Some(told) = self.get_mut(number) else {
            return;
        };
        told.again |= told.way.tried > 0 && told.delivered.is_none();
        if !known {
            let tried = told.way.tried.max(own.attempt).saturating_add(1);
            told.way.tried = tried;
            let under_way = CopyUnderWay {
                number,
                tried,
                reached: Vec::new(),
            };
            self.copies.insert(copy, under_way);
        }
    }

    /// A copy reaches a node, which may be its recipient.
    pub(crate) fn reaches(&mut self, node: u32, from: u32, reference: Reference, head: &Head) {
        let copy = (reference, head.attempt);
        let Some(under_way) = self.copies.get_mut(&copy) else {
            return;
        };
        let relays = under_way.note_arrival(node, from, head.hop);
        let number = under_way.number;
        let tried = under_way.tried;
        if let Some(told) = self.get_mut(number).filter(|told| told.to == node) {
            let way = &mut told.way;
            way.arrived = Some(way.arrived.map_or(tried, |before| before.min(tried)));
            way.relays.get_or_insert(relays);
            self.copies.remove(&copy);
        }
    }
}
