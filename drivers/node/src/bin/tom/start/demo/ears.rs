//! Records a child's incoming messages and the states of its outgoing ones.

use std::time::Duration;

use anyhow::Context;
use tokio::sync::watch;
use tokio::time::Instant;
use tom::api::{Event, Id};
use tom::local_api::answers::Message;

use super::PATIENCE;
use crate::shared::control::{Connection, Request};

type Log<T> = watch::Sender<Vec<(Instant, T)>>;

/// A log of timestamped items. Recording stops on drop.
#[derive(Debug)]
struct Noted<T> {
    log: Log<T>,
    task: tokio::task::AbortHandle,
}

fn note<T>(log: &Log<T>, item: T) {
    log.send_modify(|list| list.push((Instant::now(), item)));
}

impl<T> Drop for Noted<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

impl<T: Clone> Noted<T> {
    /// Runs `record` in a task. It ends with an error when the child does, and what is noted by then stays.
    fn start<F>(record: impl FnOnce(Log<T>) -> F) -> Self
    where
        F: Future<Output = anyhow::Result<()>> + Send + 'static,
    {
        let log = Log::default();
        let task = tokio::spawn(record(log.clone())).abort_handle();
        Self { log, task }
    }

    fn all(&self) -> Vec<(Instant, T)> {
        self.log.borrow().clone()
    }

    async fn wait(&self, limit: Duration, wanted: impl Fn(&T) -> bool) -> Option<(Instant, T)> {
        let find = |list: &[(Instant, T)]| list.iter().find(|(_, item)| wanted(item)).cloned();
        let mut log = self.log.subscribe();
        let noted = log.wait_for(|list| find(list).is_some());
        let list = tokio::time::timeout(limit, noted).await.ok()?.ok()?;
        find(&list)
    }
}

/// The messages a child's application receives.
#[derive(Debug)]
pub(crate) struct Ears(Noted<Message>);

impl Ears {
    pub(crate) async fn open(mut connection: Connection) -> anyhow::Result<Self> {
        // Once this is answered, nothing is missed.
        connection.listen(None, 1).await?;
        Ok(Self(Noted::start(|log| async move {
            while let Some(message) = connection.next_messages().await?.pop() {
                if message.text.is_some() {
                    note(&log, message.typed);
                }
                connection.confirm(1).await?;
            }
            Ok(())
        })))
    }

    /// Waits for the message with this text.
    pub(crate) async fn hear(&self, text: &str) -> anyhow::Result<(Instant, Message)> {
        self.hear_within(text, PATIENCE).await
    }

    /// The same with another time limit.
    pub(crate) async fn hear_within(
        &self,
        text: &str,
        limit: Duration,
    ) -> anyhow::Result<(Instant, Message)> {
        self.0
            .wait(limit, |heard| heard.text.as_deref() == Some(text))
            .await
            .with_context(|| format!("the message did not arrive within {} s", limit.as_secs()))
    }

    /// All messages received so far.
    pub(crate) fn all(&self) -> Vec<Message> {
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
                    note(&log, (Id::from(id).to_string(), state.to_string()));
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
        let secs = limit.as_secs();
        self.0
            .wait(limit, |(of, reached)| of == id && reached == state)
            .await
            .map(|(at, _)| at)
            .with_context(|| format!("the message did not become {state} within {secs} s"))
    }

    /// The states a message went through so far.
    pub(crate) fn of(&self, id: &str) -> Vec<String> {
        let all = self.0.all().into_iter();
        all.filter(|(_, (of, _))| of == id)
            .map(|(_, (_, state))| state)
            .collect()
    }
}
