//! Records a child's incoming messages and the states of its outgoing ones.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::anyhow;
use tokio::sync::Notify;
use tokio::time::Instant;
use tom::api::{Event, Id};

use super::PATIENCE;
use crate::shared::control::{Connection, Request};

/// A log of timestamped items. Recording stops on drop.
#[derive(Debug)]
struct Noted<T> {
    inner: Arc<Inner<T>>,
    task: tokio::task::AbortHandle,
}

#[derive(Debug)]
struct Inner<T> {
    list: Mutex<Vec<(Instant, T)>>,
    more: Notify,
}

impl<T> Inner<T> {
    fn note(&self, item: T) {
        let mut list = self.list.lock().unwrap_or_else(PoisonError::into_inner);
        list.push((Instant::now(), item));
        self.more.notify_waiters();
    }
}

impl<T> Drop for Noted<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl<T: Clone + Send + 'static> Noted<T> {
    /// Runs `record` in a task. It ends with an error when the child does, and what is noted by then stays.
    fn start<F>(record: impl FnOnce(Arc<Inner<T>>) -> F) -> Self
    where
        F: Future<Output = anyhow::Result<()>> + Send + 'static,
    {
        let inner = Arc::new(Inner {
            list: Mutex::new(Vec::new()),
            more: Notify::new(),
        });
        let task = tokio::spawn(record(inner.clone())).abort_handle();
        Self { inner, task }
    }

    fn all(&self) -> Vec<(Instant, T)> {
        self.inner
            .list
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    async fn wait(&self, limit: Duration, wanted: impl Fn(&T) -> bool) -> Option<(Instant, T)> {
        let look = async {
            loop {
                // Enabled before the look, so that an item which comes in between still wakes this.
                let more = self.inner.more.notified();
                tokio::pin!(more);
                more.as_mut().enable();
                if let Some(found) = self.all().into_iter().find(|(_, item)| wanted(item)) {
                    return found;
                }
                more.await;
            }
        };
        tokio::time::timeout(limit, look).await.ok()
    }
}

/// A message that a child's application received.
#[derive(Clone, Debug)]
pub(crate) struct Heard {
    pub(crate) from: String,
    pub(crate) text: String,
    pub(crate) id: String,
    pub(crate) neighbour: String,
    pub(crate) in_session: bool,
}

/// The messages a child's application receives.
#[derive(Debug)]
pub(crate) struct Ears(Noted<Heard>);

impl Ears {
    pub(crate) async fn open(mut connection: Connection) -> anyhow::Result<Self> {
        // Once this is answered, nothing is missed.
        connection.listen(None, 1).await?;
        Ok(Self(Noted::start(|log| async move {
            while let Some(message) = connection.next_messages().await?.pop() {
                if let Some(text) = message.text.as_deref() {
                    log.note(Heard {
                        from: message.from.clone(),
                        text: text.to_owned(),
                        id: message.id.clone(),
                        neighbour: message.neighbour.clone(),
                        in_session: message.in_session,
                    });
                }
                connection.confirm(1).await?;
            }
            Ok(())
        })))
    }

    /// Waits for the message with this text.
    pub(crate) async fn hear(&self, text: &str) -> anyhow::Result<(Instant, Heard)> {
        self.0
            .wait(PATIENCE, |heard| heard.text == text)
            .await
            .ok_or_else(|| anyhow!("the message did not arrive within {} s", PATIENCE.as_secs()))
    }

    /// All messages received so far.
    pub(crate) fn all(&self) -> Vec<Heard> {
        self.0.all().into_iter().map(|(_, heard)| heard).collect()
    }
}

/// The states that messages of a child reach: message id, state.
#[derive(Debug)]
pub(crate) struct States(Noted<(String, String)>);

impl States {
    pub(crate) async fn open(mut connection: Connection) -> anyhow::Result<Self> {
        // Once this is answered, nothing is missed.
        connection.tell(&Request::Events).await?;
        Ok(Self(Noted::start(|log| async move {
            while let Some(event) = connection.next_event().await? {
                if let Event::Message { id, state, .. } = event {
                    log.note((Id::from(id).to_string(), state.to_string()));
                }
            }
            Ok(())
        })))
    }

    /// Waits until a message reaches a state; says when.
    pub(crate) async fn reach(
        &self,
        id: &str,
        state: &str,
        limit: Duration,
    ) -> anyhow::Result<Instant> {
        self.0
            .wait(limit, |(of, reached)| of == id && reached == state)
            .await
            .map(|(at, _)| at)
            .ok_or_else(|| {
                anyhow!(
                    "the message did not become {state} within {} s",
                    limit.as_secs()
                )
            })
    }

    /// The states a message went through so far.
    pub(crate) fn of(&self, id: &str) -> Vec<String> {
        let all = self.0.all().into_iter();
        all.filter(|(_, (of, _))| of == id)
            .map(|(_, (_, state))| state)
            .collect()
    }
}
