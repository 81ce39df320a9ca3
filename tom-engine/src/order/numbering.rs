//! The ids of outgoing messages. Spec: order, "Numbers".
//!
//! A recipient acknowledges a message whose id it knows without delivering it. So no id may ever be made twice.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::Handle;
use tom_core::wire::{MessageId, Reference};

use super::{FOLLOWS, Number, SKIP_BITS, SKIP_LEAST, SKIP_UNIT, Skip};

/// The recipients whose last number is remembered. The next message to any other skips ahead.
const CAPACITY: usize = 1_024;

#[derive(Debug)]
pub(crate) struct Numbering {
    /// The recipient that was written to last comes first.
    last: VecDeque<(Handle, Number)>,
    /// The newest stored message that this run has not read back, until the next one to its recipient is written.
    refused: Vec<(Handle, MessageId)>,
    rng: Drbg,
}

impl Numbering {
    pub(crate) const fn new(rng: Drbg) -> Self {
        Self {
            last: VecDeque::new(),
            refused: Vec::new(),
            rng,
        }
    }

    /// The id of a message that is written while `unsettled` is the newest under way to its recipient. Spec ORD-1, ORD-2.
    pub(crate) fn following(
        &mut self,
        to: Handle,
        unsettled: MessageId,
    ) -> (MessageId, Option<Skip>) {
        if let Some(last) = self.last_to(to) {
            return (self.id_of(last.plus(1)), None);
        }
        // Later ones may have been proven and forgotten, or the store may be an old copy.
        let from = unsettled.reference();
        let id = self.skip_from(Number::of(from));
        let to = id.reference();
        (id, Some(Skip { from, to }))
    }

    /// The id of a message that is written while nothing is under way, but a recalled one may still arrive. Spec ORD-12.
    pub(crate) fn after_recall(&mut self, to: Handle, recalled: Reference) -> (MessageId, Skip) {
        let recalled = Number::of(recalled);
        let later = self.last_to(to).filter(|last| last.is_later_than(recalled));
        let id = self.skip_from(later.unwrap_or(recalled));
        let to = id.reference();
        (id, Skip { from: to, to })
    }

    fn last_to(&self, to: Handle) -> Option<Number> {
        let (_, last) = self.last.iter().find(|(known, _)| *known == to)?;
        Some(*last)
    }

    fn skip_from(&mut self, number: Number) -> MessageId {
        // Unlike `below`, this is reseeded first, so two copies of a machine skip differently. Spec ENT-5.
        let random = u64::from_le_bytes(self.rng.array()) >> (u64::BITS - SKIP_BITS);
        let skipped = SKIP_LEAST + random - random % SKIP_UNIT;
        self.id_of(number.plus(skipped + 1))
    }

    fn id_of(&mut self, Number(number): Number) -> MessageId {
        let mut id = [0; 16];
        id[..8].copy_from_slice(&number.to_le_bytes());
        id[7] = FOLLOWS;
        // This half is never sent and tells no messages apart, so it is not worth a call for fresh entropy.
        id[8..].copy_from_slice(&self.rng.next_u64().to_le_bytes());
        MessageId(id)
    }

    /// An id that follows none.
    pub(crate) fn first(&mut self) -> MessageId {
        MessageId::beginning_a_run(self.rng.array())
    }

    /// The newest unsettled message to a recipient, given the newest that this run has.
    pub(crate) fn newest(&self, to: Handle, own: Option<MessageId>) -> Option<MessageId> {
        let refused = self.refused.iter().find(|(known, _)| *known == to);
        let refused = refused.map(|(_, id)| *id);
        let is_newer = |id: &MessageId| own.is_none_or(|own| id.follows(own));
        refused.filter(is_newer).or(own)
    }

    /// A stored message has found no room in this run. It is still unsettled, and holders may have it. Spec ORD-9.
    pub(crate) fn note_refused(&mut self, to: Handle, id: MessageId) {
        if let Some((_, newest)) = self.refused.iter_mut().find(|(known, _)| *known == to) {
            if id.follows(*newest) {
                *newest = id;
            }
        } else if self.refused.len() < CAPACITY {
            self.refused.push((to, id));
        }
    }

    pub(crate) const fn has_refused(&self) -> bool {
        !self.refused.is_empty()
    }

    /// A message has expired or was recalled. If it was the last, the next one must not wait for it. Spec ORD-2.
    pub(crate) fn note_ended(&mut self, id: Reference) {
        self.last.retain(|(_, last)| *last != Number::of(id));
    }

    pub(crate) fn note_accepted(&mut self, to: Handle, id: MessageId) {
        self.refused.retain(|(known, _)| *known != to);
        let known = self.last.iter().position(|(known, _)| *known == to);
        self.last.remove(known.unwrap_or(CAPACITY - 1));
        self.last.push_front((to, Number::of(id.reference())));
    }
}
