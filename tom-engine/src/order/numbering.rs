//! The ids of outgoing messages. Spec: order, "Numbers".
//!
//! A recipient acknowledges a message whose id it knows without delivering it. So no id may ever be made twice.

use alloc::collections::VecDeque;

use tom_core::entropy::Drbg;
use tom_core::identity::Handle;
use tom_core::wire::MessageId;

use super::{FOLLOWS, Number};

/// The recipients whose last number is remembered. Forgetting one delays its next message.
const CAPACITY: usize = 1_024;
/// If the last number is not known, the next one skips at least this many, and a random number of `SKIP_BITS`.
const SKIP_LEAST: u64 = 1 << 24;
const SKIP_BITS: u32 = 40;

#[derive(Debug)]
pub(crate) struct Numbering {
    /// The recipient that was written to last comes first.
    last: VecDeque<(Handle, Number)>,
    rng: Drbg,
}

impl Numbering {
    pub(crate) const fn new(rng: Drbg) -> Self {
        Self {
            last: VecDeque::new(),
            rng,
        }
    }

    /// The id of a message that is written while `unsettled` is the newest under way to its recipient. Spec ORD-1, ORD-2.
    pub(crate) fn following(&mut self, to: Handle, unsettled: MessageId) -> MessageId {
        let Number(number) = match self.last.iter().find(|(known, _)| *known == to) {
            Some((_, last)) => last.plus(1),
            // Later ones may have been proven and forgotten, or the store may be an old copy.
            None => {
                // Unlike `below`, this is reseeded first, so two copies of a machine skip differently. Spec ENT-5.
                let random = u64::from_le_bytes(self.rng.array()) >> (u64::BITS - SKIP_BITS);
                Number::of(unsettled.reference()).plus(SKIP_LEAST + random)
            }
        };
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

    pub(crate) fn note_accepted(&mut self, to: Handle, id: MessageId) {
        let known = self.last.iter().position(|(known, _)| *known == to);
        self.last.remove(known.unwrap_or(CAPACITY - 1));
        self.last.push_front((to, Number::of(id.reference())));
    }
}
