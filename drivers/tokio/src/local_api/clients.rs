//! The connections of one local socket. Their number is bounded, and a newcomer is always served.

use std::sync::{Arc, Mutex};

use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use tokio::task::AbortHandle;

use crate::lock::lock;

/// What a connection does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Activity {
    Idle,
    /// It waits for an answer, or does not read it.
    Request,
    Messages,
    Events,
    /// It carries many calls or streams.
    Multiplexing,
}

#[derive(Debug)]
struct Entry {
    number: u64,
    activity: Activity,
    /// The table's count of changes when that began.
    since: u64,
    /// `None` until it is spawned.
    task: Option<AbortHandle>,
}

#[derive(Debug, Default)]
struct Table {
    entries: Vec<Entry>,
    changes: u64,
}

impl Table {
    /// Closes the longest-standing connection of the most common kind. So a program that leaks connections loses
    /// its own.
    fn evict(&mut self) -> Option<()> {
        let doing = |activity| {
            self.entries
                .iter()
                .filter(move |entry| entry.activity == activity)
        };
        let all = [
            Activity::Multiplexing,
            Activity::Messages,
            Activity::Request,
            Activity::Events,
            Activity::Idle,
        ];
        let most_common = all
            .into_iter()
            .max_by_key(|activity| doing(*activity).count())?;
        let oldest = doing(most_common).min_by_key(|entry| entry.since)?.number;
        self.remove(oldest)?.task.map(|task| task.abort())
    }

    fn get(&mut self, number: u64) -> Option<&mut Entry> {
        self.entries.iter_mut().find(|entry| entry.number == number)
    }

    fn remove(&mut self, number: u64) -> Option<Entry> {
        let at = self
            .entries
            .iter()
            .position(|entry| entry.number == number)?;
        Some(self.entries.swap_remove(at))
    }
}

/// The connections of one socket.
#[derive(Debug)]
pub struct Clients {
    capacity: usize,
    table: Arc<Mutex<Table>>,
}

/// One connection's entry. Dropping it makes room.
#[derive(Debug)]
pub struct Seat {
    number: u64,
    table: Arc<Mutex<Table>>,
}

impl Clients {
    /// An empty table.
    #[must_use]
    pub fn new(capacity: usize) -> Self {
        let table = Arc::default();
        Self { capacity, table }
    }

    /// Serves a connection in a task of its own. While that holds its seat, a newcomer may end it.
    pub async fn spawn<F>(&self, serve: impl FnOnce(Seat) -> F)
    where
        F: Future<Output = anyhow::Result<()>> + Send + 'static,
    {
        let seat = self.seat();
        self.start(seat.number, serve(seat).boxed());
        // An evicted connection is closed, and this one read, before the next is accepted.
        tokio::task::yield_now().await;
    }

    fn seat(&self) -> Seat {
        let mut table = lock(&self.table);
        if table.entries.len() >= self.capacity {
            table.evict();
        }
        table.changes += 1;
        let (number, activity) = (table.changes, Activity::Idle);
        table.entries.push(Entry {
            number,
            activity,
            since: number,
            task: None,
        });
        let table = self.table.clone();
        Seat { number, table }
    }

    fn start(&self, number: u64, served: BoxFuture<'static, anyhow::Result<()>>) {
        let task = crate::spawn(async move {
            if let Err(error) = served.await {
                tracing::debug!("local client: {error:#}");
            }
        });
        if let Some(entry) = lock(&self.table).get(number) {
            entry.task = Some(task.abort_handle());
        }
    }
}

impl Seat {
    pub(super) fn begin(&self, activity: Activity) {
        let mut table = lock(&self.table);
        table.changes += 1;
        let since = table.changes;
        if let Some(entry) = table.get(self.number) {
            (entry.activity, entry.since) = (activity, since);
        }
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        lock(&self.table).remove(self.number);
    }
}
