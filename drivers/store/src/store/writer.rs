//! The writer thread and its queue.

use std::fmt;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use super::batch::{Answer, Batch};
use super::keeper::{Done, Keeper, Loaded};
use super::machine::clock;
use crate::lock::lock;

/// The number of queued changes at which the node pauses its input.
const MOST: usize = 65_536;
/// How long changes that nobody waits for, such as removals, wait for others to share their sync.
const LINGER: Duration = Duration::from_millis(20);

/// State shared by the pump and the thread.
pub(super) struct Queue {
    inner: Mutex<Inner>,
    work: Condvar,
    wake: Box<dyn Fn() + Send + Sync>,
}

#[derive(Default)]
struct Inner {
    batch: Batch,
    /// The number of earlier changes that the disk has refused.
    refused: usize,
    answers: Vec<Answer>,
    loaded: Vec<Loaded>,
    ending: bool,
    /// While the thread sleeps: the batch that it wants to be woken for.
    wanted: Option<fn(&Batch) -> bool>,
}

impl Queue {
    pub(super) fn new(wake: impl Fn() + Send + Sync + 'static) -> Self {
        Self {
            inner: Mutex::default(),
            work: Condvar::new(),
            wake: Box::new(wake),
        }
    }

    /// Adds to the next batch.
    pub(super) fn add(&self, add: impl FnOnce(&mut Batch)) {
        add(&mut lock(&self.inner).batch);
    }

    pub(super) fn flush(&self) {
        let mut inner = lock(&self.inner);
        if inner.wanted.is_some_and(|wants| wants(&inner.batch)) {
            inner.wanted = None;
            drop(inner);
            self.work.notify_one();
        }
    }

    pub(super) fn take_loaded(&self) -> Vec<Loaded> {
        std::mem::take(&mut lock(&self.inner).loaded)
    }

    pub(super) fn answers(&self, into: &mut Vec<Answer>) {
        into.append(&mut lock(&self.inner).answers);
    }

    pub(super) fn is_behind(&self) -> bool {
        let inner = lock(&self.inner);
        inner.refused + inner.batch.len() >= MOST
    }

    pub(super) fn end(&self) {
        lock(&self.inner).ending = true;
        self.work.notify_one();
    }

    /// Writes batches until shutdown, then flushes the rest.
    pub(super) fn write_all(&self, mut keeper: Keeper) {
        while let Some(batch) = self.next(keeper.rest(clock::now()).as_millis()) {
            self.serve(&mut keeper, batch);
        }
        self.report(keeper.end(clock::now()), 0);
    }

    pub(super) fn serve(&self, keeper: &mut Keeper, batch: Batch) {
        let has_work = !batch.is_empty() || keeper.backlog() > 0;
        let done = keeper.serve(batch, clock::now());
        if has_work || !done.is_empty() {
            self.report(done, keeper.backlog());
        }
        keeper.tidy(clock::now());
    }

    fn report(&self, done: Done, refused: usize) {
        let mut inner = lock(&self.inner);
        inner.refused = refused;
        inner.answers.extend(done.answers);
        inner.loaded.extend(done.loaded);
        drop(inner);
        done.callbacks.into_iter().for_each(|callback| callback());
        (self.wake)();
    }

    /// Waits for the next batch, up to this limit. Returns `None` on shutdown.
    fn next(&self, rest_ms: u64) -> Option<Batch> {
        let rest = Duration::from_millis(rest_ms);
        // Changes that may linger often follow a commit. They need not wake the thread to start their wait.
        let mut inner = self.wait(lock(&self.inner), LINGER.min(rest), Batch::is_awaited);
        if inner.batch.is_empty() {
            inner = self.wait(inner, rest.saturating_sub(LINGER), |batch| {
                !batch.is_empty()
            });
            inner = self.wait(inner, LINGER, |batch| {
                batch.is_awaited() || batch.is_empty()
            });
        }
        let batch = std::mem::take(&mut inner.batch);
        (!inner.ending || !batch.is_empty()).then_some(batch)
    }

    fn wait<'a>(
        &self,
        inner: MutexGuard<'a, Inner>,
        most: Duration,
        wants: fn(&Batch) -> bool,
    ) -> MutexGuard<'a, Inner> {
        let sleeps = |inner: &mut Inner| {
            inner.wanted = (!inner.ending && !wants(&inner.batch)).then_some(wants);
            inner.wanted.is_some()
        };
        let waited = self.work.wait_timeout_while(inner, most, sleeps);
        let mut inner = waited.unwrap_or_else(PoisonError::into_inner).0;
        inner.wanted = None;
        inner
    }
}

impl fmt::Debug for Queue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let waiting = lock(&self.inner).batch.changes.len();
        f.debug_struct("Queue")
            .field("waiting", &waiting)
            .finish_non_exhaustive()
    }
}
