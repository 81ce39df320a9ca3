//! What a driver says about the outcomes that it passes on. Spec: driver, "Outcomes".

use alloc::vec::Vec;
use core::fmt;

use tom_core::identity::Keys;
use tom_core::wire::MessageId;

use super::Engine;
use crate::api::Event;
use crate::base::{Base, Ending};

/// For a driver whose events may reach no program.
pub struct Outcomes<'a, K: Keys>(&'a mut Base<K>);

impl<K: Keys> Engine<K> {
    #[doc(hidden)]
    pub const fn outcomes(&mut self) -> Outcomes<'_, K> {
        Outcomes(&mut self.messenger.base)
    }
}

impl<K: Keys> Outcomes<'_, K> {
    /// A program has got this message's outcome.
    pub fn note_seen(self, id: MessageId) {
        self.0.see_outcome(id.reference());
    }

    /// No program has got the event that this message is delivered. Call it before the next poll, so that the outcome is
    /// stored before the message's record is removed.
    pub fn keep_proof(self, id: MessageId) {
        let earlier = self.0.outputs.queued();
        self.0.keep_end(id, Ending::Delivered);
        self.0.outputs.overtake(earlier);
    }

    /// The events for the unseen outcomes of earlier runs' messages, which no program could listen for in time.
    #[must_use]
    pub fn inherited_events(self) -> Vec<Event> {
        self.0.inherited_events()
    }

    /// `unseen_expired` and `outcomes_dropped`, as `status` has them.
    #[must_use]
    pub const fn counts(self) -> (u32, u64) {
        self.0.count_outcomes()
    }
}

impl<K: Keys> fmt::Debug for Outcomes<'_, K> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Outcomes").finish_non_exhaustive()
    }
}
