//! A node's events.

use tokio::sync::broadcast::{self, error::RecvError};
use tom_core::identity::PublicKey;
use tom_engine::api;

/// The events since this stream was created. Each stream gets all of them.
#[derive(Debug)]
pub struct ApiEvents(pub(crate) broadcast::Receiver<api::Event>);

impl ApiEvents {
    /// Waits for the next event. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<api::Event> {
        match self.0.recv().await {
            Ok(event) => Some(event),
            Err(RecvError::Lagged(count)) => Some(api::Event::Missed { count }),
            Err(RecvError::Closed) => None,
        }
    }
}

/// A broadcast of the open network. Its origin is not authenticated, and it may be repeated.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Broadcast {
    /// The broadcast's payload, of at most 1,000 bytes.
    pub bytes: Vec<u8>,
    /// The neighbour that forwarded the broadcast.
    pub neighbour: PublicKey,
}

/// The broadcasts since this stream was created. A stream that falls 512 broadcasts behind skips the oldest.
#[derive(Debug)]
pub struct Broadcasts(pub(crate) broadcast::Receiver<Broadcast>);

impl Broadcasts {
    /// Waits for the next broadcast. Returns `None` once the node has been shut down. Safe to cancel.
    pub async fn next(&mut self) -> Option<Broadcast> {
        loop {
            match self.0.recv().await {
                Err(RecvError::Lagged(_)) => {}
                result => return result.ok(),
            }
        }
    }
}
