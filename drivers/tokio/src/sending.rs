//! The progress of an outgoing message.

use std::future::poll_fn;
use std::time::Duration;

use tokio::time::Instant;
use tom_core::api::{MessageState, Protection};
use tom_core::wire::MessageId;

use crate::progress::{Interest, Progress, Watcher};

/// A message's progress. There is no state "failed": a proof may still arrive, even after the message has expired.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use = "a message may not be delivered yet"]
pub struct Delivery {
    /// The message's id, which the recipient sees too.
    pub id: MessageId,
    /// The furthest state that the message has reached.
    pub state: MessageState,
    /// How many other nodes have shown that they hold the message for its recipient. This does not prove delivery.
    pub holders: u8,
    /// The time since the message was submitted.
    pub took: Duration,
}

impl Delivery {
    /// The furthest state that the message has reached.
    #[must_use]
    pub fn state(&self) -> MessageState {
        self.state
    }

    /// Whether the recipient has proven that it has the message.
    #[must_use]
    pub fn is_delivered(&self) -> bool {
        matches!(self.state, MessageState::Delivered | MessageState::Read)
    }
}

/// A message under way. If this is dropped, the node still sends it until it is proven or expires.
#[derive(Debug)]
pub struct Sending {
    pub(crate) id: MessageId,
    pub(crate) since: Instant,
    pub(crate) progress: Watcher,
}

impl Sending {
    /// The message's id, which the recipient sees too.
    #[must_use]
    pub fn id(&self) -> MessageId {
        self.id
    }

    /// Returns the message's current progress.
    pub fn now(&self) -> Delivery {
        let Progress { state, holders, .. } = self.progress.get();
        Delivery {
            id: self.id,
            state,
            holders,
            took: self.since.elapsed(),
        }
    }

    /// The weakest protection of any of the message's envelopes. `None` until it is proven or has expired, since it may
    /// still be sealed again, and if it has expired without any envelope.
    #[must_use]
    pub fn protection(&self) -> Option<Protection> {
        self.progress.get().protection
    }

    /// Waits until the message's progress changes. Returns `None` when it can change no more. Safe to cancel.
    pub async fn further(&mut self) -> Option<Delivery> {
        let has_changed = poll_fn(|cx| self.progress.poll(cx, Interest::AnyChange)).await;
        has_changed.then(|| self.now())
    }

    /// Waits until the message is proven or expires, at most for `limit`, and returns its progress. The node goes on
    /// trying afterwards. Safe to cancel.
    pub async fn wait(&mut self, limit: Duration) -> Delivery {
        let settled = poll_fn(|cx| self.progress.poll(cx, Interest::End));
        let _ = tokio::time::timeout(limit, settled).await;
        self.now()
    }
}

/// Whether the node has stopped sending a message in this state.
pub(crate) fn is_settled(state: MessageState) -> bool {
    matches!(
        state,
        MessageState::Delivered | MessageState::Read | MessageState::Expired
    )
}
