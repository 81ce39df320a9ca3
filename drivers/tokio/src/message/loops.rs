//! The messages that loops are handling at a node with a store. Spec DRV-50.

use std::sync::Mutex;
use std::thread::{self, ThreadId};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::task;
use tom_engine::sorted::LargeMap;

use super::Held;
use crate::lock::lock;

/// How long a node that shuts down waits for the loops of other tasks.
const FINISH: Duration = Duration::from_secs(5);

/// Who runs a loop.
#[derive(Debug, PartialEq, Eq)]
enum Worker {
    Task(task::Id),
    /// The future of `block_on` is no task.
    Thread(ThreadId),
}

impl Worker {
    fn current() -> Self {
        task::try_id().map_or_else(|| Self::Thread(thread::current().id()), Self::Task)
    }
}

#[derive(Debug)]
struct Turn {
    held: Held,
    worker: Worker,
}

#[derive(Debug, Default)]
struct State {
    /// At most one for each stream, keyed by the message's place in the inbox.
    turns: LargeMap<u64, Turn>,
    is_closing: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Loops {
    state: Mutex<State>,
    turn_ended: Notify,
}

impl Loops {
    /// Keeps a message while the caller handles it, and returns its place. A node that shuts down puts it back instead.
    pub(super) fn begin_turn(&self, held: Held) -> Option<u64> {
        let mut state = lock(&self.state);
        if state.is_closing {
            return None;
        }
        let (at, worker) = (held.at, Worker::current());
        state.turns.insert(at, Turn { held, worker });
        Some(at)
    }

    /// Confirms the message of a turn, or else returns it to the inbox.
    pub(super) fn end_turn(&self, at: u64, is_handled: bool) {
        let mut state = lock(&self.state);
        // Under the lock, so that a shutdown cannot overtake the confirmation.
        if let Some(turn) = state.turns.remove(&at)
            && is_handled
        {
            let _taken = turn.held.take();
        }
        if state.is_closing {
            self.turn_ended.notify_waiters();
        }
    }

    /// Confirms the caller's own messages. Other tasks may be in the middle of theirs, so it waits for those.
    pub(crate) async fn finish(&self) {
        for at in self.close() {
            self.end_turn(at, true);
        }
        let others = async {
            loop {
                let turn_ended = self.turn_ended.notified();
                if lock(&self.state).turns.is_empty() {
                    return;
                }
                turn_ended.await;
            }
        };
        if tokio::time::timeout(FINISH, others).await.is_err() {
            tracing::info!(
                "a loop has not finished its message, which comes again at the next start"
            );
        }
    }

    /// Lets no further turn begin, and returns the places of the caller's own.
    fn close(&self) -> Vec<u64> {
        let (mut state, caller) = (lock(&self.state), Worker::current());
        state.is_closing = true;
        let own = state.turns.iter().filter(|(_, turn)| turn.worker == caller);
        own.map(|(at, _)| *at).collect()
    }
}

#[cfg(test)]
mod tests;
