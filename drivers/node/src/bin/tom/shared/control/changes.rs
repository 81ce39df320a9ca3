//! Lets a command sleep until its node has news.

use std::time::Duration;

use futures_util::FutureExt;
use tom::api::Event;

use super::{Connection, Request};

/// Without the node's events, a command looks this often.
const LOOK_AGAIN: Duration = Duration::from_millis(100);

/// Make it before the first look, so that no change falls between the two.
pub(crate) struct Changes(Option<Connection>);

impl Changes {
    pub(crate) async fn of(node: &Connection) -> Self {
        let listening = async {
            let mut events = Connection::reach(node.origin.as_deref()?).await.ok()??;
            events.tell(&Request::Events).await.ok()?;
            Some(events)
        };
        Self(listening.await)
    }

    /// Returns after an event that matters, when the node has stopped, or after `patience`.
    pub(crate) async fn wait(&mut self, patience: Duration, matters: fn(&Event) -> bool) {
        let Some(events) = &mut self.0 else {
            return tokio::time::sleep(patience.min(LOOK_AGAIN)).await;
        };
        let has_stopped = async {
            while let Ok(Some(event)) = events.next_event().await {
                if matters(&event) || matches!(event, Event::Missed { .. }) {
                    // One look serves all that have come.
                    while let Some(Ok(Some(_))) = events.next_event().now_or_never() {}
                    return false;
                }
            }
            true
        };
        if tokio::time::timeout(patience, has_stopped).await == Ok(true) {
            self.0 = None;
        }
    }
}
