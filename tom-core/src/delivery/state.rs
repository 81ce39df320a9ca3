//! The state machines of an outgoing message. Spec: delivery, "States" and "Phases".
//!
//! A message has two. Its [`MessageState`] is what the application may believe: it moves only on evidence, and never
//! back. Its [`Phase`] is what this node does about it: that goes round once for each copy, until a proof or the
//! expiry takes the message out of the outbox.
//!
//! The two functions `after` hold all transitions of an entry in the outbox. Two things make a new entry: sealing
//! (`track.rs`), which keeps the state and is the way out of `Held`, and a restart (`restore.rs`), after which the
//! message is `Pending` again. `dispatch/launch.rs` does the work of each phase.

use super::Message;
use crate::api::{MessageState, Wait};
use crate::session::{Recover, Sealing};

/// What a node can learn about a message that it has accepted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// A copy was handed to a link.
    CopyLeft,
    /// A neighbour that is not the recipient says that it took a copy.
    Taken,
    /// A relay says that it handed a copy to the recipient's link.
    Passed,
    /// The secret of one of its envelopes has come back in an ACK.
    Proof,
    /// The recipient's application says that it has shown the message.
    ReadReceipt,
    /// Its lifetime and the allowed skew of clocks have passed, or it was recalled.
    Expiry,
}

impl MessageState {
    /// The state that follows. `None`: the evidence is no news.
    pub(crate) const fn after(self, evidence: Evidence) -> Option<Self> {
        use MessageState::{Delivered, Expired, Passed, Pending, Read, Relayed, Sent};
        match (self, evidence) {
            (Pending, Evidence::CopyLeft) => Some(Sent),
            // Receipts get lost and overtake each other, so a state may be skipped.
            (Pending | Sent, Evidence::Taken) => Some(Relayed),
            (Pending | Sent | Relayed, Evidence::Passed) => Some(Passed),
            // Any relay can lie, but only the recipient can know the secret. Spec DLV-1.
            (Pending | Sent | Relayed | Passed, Evidence::Proof) => Some(Delivered),
            (Pending | Sent | Relayed | Passed, Evidence::Expiry) => Some(Expired),
            // Expired says only that no proof came in time. Spec DLV-4.
            (Expired, Evidence::Proof) => Some(Delivered),
            // A read receipt is no proof. One that comes early is kept, and applied after the proof. Spec CNT-8.
            (Delivered, Evidence::ReadReceipt) => Some(Read),
            _ => None,
        }
    }
}

/// How far the next copy of a message has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Its record is not durable yet. Nothing leaves that a restart could forget.
    Storing,
    /// It is still plaintext, for lack of a session, a pair key or room in the window.
    Held,
    /// It is sealed, and needs a link.
    Ready,
    /// The neighbours are being asked who reaches its recipient.
    Probing,
    /// A copy waits in the queue of its out-link.
    Queued,
    /// A copy has left, and may still bring the proof.
    InFlight,
}

/// What moves a message from one [`Phase`] to the next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PhaseEvent {
    /// Storage has confirmed the latest version of its record.
    Stored,
    /// Its expiry or its protection has changed, and both are in its record.
    RecordChanged,
    ProbeStarted,
    LinkChosen,
    CopyLeft,
    /// Its timer has fired, on schedule or brought forward.
    TimerFired,
    /// Its link is blocked or gone, or its envelope is outdated.
    Withdrawn,
}

impl Phase {
    /// Where a new entry begins.
    pub(super) const fn first(needs_record: bool, is_sealed: bool) -> Self {
        match (needs_record, is_sealed) {
            (true, _) => Self::Storing,
            (false, false) => Self::Held,
            (false, true) => Self::Ready,
        }
    }

    const fn after(self, event: PhaseEvent, is_sealed: bool) -> Self {
        use Phase::{Held, InFlight, Probing, Queued, Ready, Storing};
        match (self, event) {
            (Storing, PhaseEvent::Stored) if is_sealed => Ready,
            (Storing, PhaseEvent::Stored) => Held,
            (_, PhaseEvent::RecordChanged) => Storing,
            // The window can release a refused message before its timer fires, so these start from more than `Ready`.
            (Ready | InFlight, PhaseEvent::ProbeStarted) => Probing,
            (Ready | Probing | InFlight, PhaseEvent::LinkChosen) => Queued,
            (Queued, PhaseEvent::CopyLeft) => InFlight,
            (Probing | InFlight, PhaseEvent::TimerFired) => Ready,
            (Probing | Queued | InFlight, PhaseEvent::Withdrawn) => Ready,
            _ => self,
        }
    }
}

impl Message {
    pub(crate) const fn phase(&self) -> Phase {
        self.phase
    }

    #[inline(always)]
    pub(crate) const fn step(&mut self, event: PhaseEvent) {
        self.phase = self.phase.after(event, self.is_sealed());
    }

    /// Whether its bytes are an envelope, and no longer plaintext.
    pub(crate) const fn is_sealed(&self) -> bool {
        !matches!(self.recover, Recover::Plain)
    }

    /// The first thing that it lacks. The node acts on this value, and reports it.
    #[inline]
    pub(crate) fn wait(&self) -> Wait {
        match self.phase {
            Phase::Storing => Wait::Storage,
            Phase::Queued => Wait::Link,
            // The window belongs to all messages for one recipient, so `flow` keeps each one's place in it.
            _ if self.position.waits() => Wait::Window,
            Phase::Held if self.cover.is(Sealing::AwaitsKey) => Wait::PairKey,
            Phase::Held => Wait::Session,
            Phase::Ready | Phase::Probing => Wait::Route,
            Phase::InFlight => Wait::Proof,
        }
    }
}

#[cfg(test)]
mod tests;
