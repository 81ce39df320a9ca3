//! The writer thread and its queue.

use std::fmt;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tom_core::api::RecordKey;
use tom_core::time::{Instant, Span};
use tom_engine::StoreKey;
use tom_engine::sorted::LargeMap;
use tom_host::clock;

use super::files::{Files, Location};
use super::record::{Change, Kept, Key};
use crate::lock::lock;

/// The number of queued changes at which the node pauses its input.
const MOST: usize = 65_536;
/// How long changes that nobody waits for, such as removals, wait for others to share their sync.
const LINGER: Duration = Duration::from_millis(20);
/// The delay before a failed write is retried.
const TRY_AGAIN: Duration = Duration::from_secs(5);
/// Removed data is readable until the file is renewed. This is the minimum interval between renewals.
/// A router spares its flash.
const RENEW: Span = Span::from_secs(if crate::flavour::ROUTER { 3_600 } else { 60 });
/// The delay of a renewal after a start or the first change, so that other records are written first.
const FIRST: Span = Span::from_secs(2);
/// With a large store or a slow disk, renewals take at most a thousandth of the time.
const SHARE: u64 = 1_000;
/// The delay before a failed renewal is retried. The usual cause is a full disk.
const TRY_RENEWING_AGAIN: Span = Span::from_secs(3_600);
/// Seconds.
const DAY: u64 = 86_400;

/// A report from the writer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// This version of a record is durable, or could not be made so yet.
    Persisted {
        /// Which record.
        key: RecordKey,
        /// Which version.
        version: u32,
        /// It is durable.
        ok: bool,
    },
    /// The same for one of the engine's own records, such as a post.
    PersistedAbove {
        /// Which record.
        key: StoreKey,
        /// Which version.
        version: u32,
        /// It is durable.
        ok: bool,
    },
    /// Writes have started to fail.
    Fails,
    /// Writes succeed again.
    Works,
}

/// A key, and its record if there is one.
pub(crate) type Loaded = (Key, Option<Vec<u8>>);

type Callback = Box<dyn FnOnce() + Send>;

/// State shared by the pump and the thread.
pub(super) struct Queue {
    inner: Mutex<Inner>,
    work: Condvar,
    wake: Box<dyn Fn() + Send + Sync>,
}

#[derive(Default)]
struct Inner {
    batch: Batch,
    answers: Vec<Answer>,
    loaded: Vec<Loaded>,
    ending: bool,
    /// While the thread sleeps: the batch that it wants to be woken for.
    wanted: Option<fn(&Batch) -> bool>,
}

/// The changes of one commit. Only a record's last version is written, which is safe because the commit is atomic.
/// Spec DRV-18.
#[derive(Default)]
struct Batch {
    changes: LargeMap<Key, Change>,
    /// The writes to answer, in order.
    puts: Vec<(Key, u32)>,
    /// Whether something waits for one of them.
    has_awaited_put: bool,
    /// The writes that nothing waits for. They are answered once they are durable.
    lazy_puts: Vec<(Key, u32)>,
    then: Vec<Callback>,
    /// The records to read afterwards.
    loads: Vec<Loaded>,
}

impl Batch {
    fn is_empty(&self) -> bool {
        self.changes.is_empty() && self.then.is_empty() && self.loads.is_empty()
    }

    fn is_awaited(&self) -> bool {
        self.has_awaited_put || !self.then.is_empty() || !self.loads.is_empty()
    }

    /// Requeues a failed batch. Newer changes take precedence.
    fn put_under(&mut self, mut older: Self) {
        older.changes.append(&mut self.changes);
        older.puts.append(&mut self.puts);
        older.has_awaited_put |= self.has_awaited_put;
        older.lazy_puts.append(&mut self.lazy_puts);
        older.then.append(&mut self.then);
        older.loads.append(&mut self.loads);
        *self = older;
    }

    /// Takes the answers for a commit. A failed one is tried again, and a reply waits for that. Other failures are
    /// reported, and the engine offers again whatever is still to be kept. Spec DRV-15, DRV-34.
    fn take_answers(&mut self, ok: bool) -> impl Iterator<Item = Answer> {
        let is_answered = move |(key, _): &mut (Key, u32)| {
            ok || !(StoreKey(*key) == StoreKey::BARRIER || StoreKey(*key).is_decision())
        };
        let answer = move |(key, version): (Key, u32)| match RecordKey::from_bytes(key) {
            Some(key) => Answer::Persisted { key, version, ok },
            None => Answer::PersistedAbove {
                key: StoreKey(key),
                version,
                ok,
            },
        };
        let lazy_puts = self.lazy_puts.extract_if(.., move |_| ok);
        let puts = self.puts.extract_if(.., is_answered);
        puts.chain(lazy_puts).map(answer)
    }
}

impl Queue {
    pub(super) fn new(wake: impl Fn() + Send + Sync + 'static) -> Self {
        Self {
            inner: Mutex::default(),
            work: Condvar::new(),
            wake: Box::new(wake),
        }
    }

    pub(super) fn change(&self, key: Key, change: Change) {
        let mut inner = lock(&self.inner);
        let is_awaited = RecordKey::from_bytes(key).is_some() || StoreKey(key).is_above();
        match &change {
            Some(kept) if is_awaited => {
                inner.batch.puts.push((key, kept.version));
                inner.batch.has_awaited_put = true;
            }
            Some(kept) => inner.batch.lazy_puts.push((key, kept.version)),
            None => {}
        }
        inner.batch.changes.insert(key, change);
    }

    /// Queues a record of the core that may linger. It is answered like the others, and in their order.
    pub(super) fn put_lazily(&self, key: Key, kept: Kept) {
        let batch = &mut lock(&self.inner).batch;
        batch.puts.push((key, kept.version));
        batch.changes.insert(key, Some(kept));
    }

    pub(super) fn flush(&self) {
        let mut inner = lock(&self.inner);
        if inner.wanted.is_some_and(|wants| wants(&inner.batch)) {
            inner.wanted = None;
            drop(inner);
            self.work.notify_one();
        }
    }

    pub(super) fn then(&self, callback: Callback) {
        lock(&self.inner).batch.then.push(callback);
    }

    pub(super) fn load(&self, key: Key) {
        lock(&self.inner).batch.loads.push((key, None));
    }

    pub(super) fn take_loaded(&self) -> Vec<Loaded> {
        std::mem::take(&mut lock(&self.inner).loaded)
    }

    pub(super) fn answers(&self, into: &mut Vec<Answer>) {
        into.append(&mut lock(&self.inner).answers);
    }

    pub(super) fn is_behind(&self) -> bool {
        let batch = &lock(&self.inner).batch;
        batch.changes.len().max(batch.puts.len()) >= MOST
    }

    pub(super) fn end(&self) {
        lock(&self.inner).ending = true;
        self.work.notify_one();
    }

    /// Writes batches until shutdown, then flushes the rest.
    pub(super) fn write_all(&self, file: Files, location: &Location) {
        let path = &location.path;
        let mut file = Some(file);
        let mut failed = false;
        let mut renew_at = clock::now().plus(FIRST);
        let mut may_compact = true;
        while let Some(mut batch) = self.next(file.as_ref().map(|file| rest(file, renew_at))) {
            let was_clean = file.as_ref().is_some_and(is_clean);
            let written = write(file.take(), location, &mut batch);
            let mut inner = lock(&self.inner);
            inner.answers.extend(batch.take_answers(written.is_ok()));
            match written {
                Ok(mut open) => {
                    inner.loaded.append(&mut batch.loads);
                    if std::mem::take(&mut failed) {
                        inner.answers.push(Answer::Works);
                    }
                    drop(inner);
                    batch.then.into_iter().for_each(|callback| callback());
                    (self.wake)();
                    if was_clean {
                        renew_at = renew_at.max(clock::now().plus(FIRST));
                    }
                    if clock::now() >= renew_at || may_compact && open.is_bloated() {
                        let renewed = renew(&mut open, location);
                        may_compact = renewed.is_some();
                        renew_at = renewed.unwrap_or_else(|| clock::now().plus(TRY_RENEWING_AGAIN));
                    }
                    file = Some(open);
                }
                Err(why) => {
                    if !std::mem::replace(&mut failed, true) {
                        tracing::error!("the store {} takes nothing: {why}", path.display());
                        inner.answers.push(Answer::Fails);
                    }
                    inner.batch.put_under(batch);
                    if inner.ending {
                        return;
                    }
                    drop(inner);
                    (self.wake)();
                }
            }
        }
        if let Some(mut file) = file {
            renew(&mut file, location);
            file.close();
        }
    }

    /// Waits for the next batch, up to this limit. A limit of `None` means a pause after a failed write. Returns
    /// `None` on shutdown.
    fn next(&self, rest: Option<Duration>) -> Option<Batch> {
        let mut inner = match rest {
            Some(rest) => {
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
                inner
            }
            None => self.wait(lock(&self.inner), TRY_AGAIN, |_| false),
        };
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

/// The file holds no removed data.
fn is_clean(file: &Files) -> bool {
    file.until_stale() > 0
}

/// How long until the file is to be renewed.
fn rest(file: &Files, renew_at: Instant) -> Duration {
    let soonest = renew_at.since(clock::now());
    let stale = Span::from_secs(file.until_stale().min(DAY));
    Duration::from_millis(soonest.max(stale).as_millis())
}

/// Renews the file if it holds removed data. Returns the earliest time for the next renewal, unless this one failed.
fn renew(file: &mut Files, location: &Location) -> Option<Instant> {
    let begin = clock::now();
    if is_clean(file) {
        return Some(begin);
    }
    if let Err(error) = file.renew() {
        let path = location.path.display();
        tracing::warn!("what was removed from the store {path} can still be read in it: {error}");
        return None;
    }
    let end = clock::now();
    Some(
        end.plus(end.since(begin).times(SHARE))
            .max(begin.plus(RENEW)),
    )
}

/// Writes a batch, reopening the files if necessary.
fn write(file: Option<Files>, location: &Location, batch: &mut Batch) -> Result<Files, String> {
    let open = || Files::reopen(location).inspect(|file| batch.forget_unknown(file));
    let mut file = file
        .map_or_else(open, Ok)
        .map_err(|error| error.to_string())?;
    file.write(&mut batch.changes)
        .map_err(|error| error.to_string())?;
    for (key, bytes) in &mut batch.loads {
        let record = file.get(key).map_err(|error| error.to_string())?;
        *bytes = record.map(|kept| kept.bytes);
    }
    Ok(file)
}

impl Batch {
    /// Skip removals of records that the file does not have. If the disk stays full, the queue is then bounded by the
    /// engine's tables and the file.
    fn forget_unknown(&mut self, file: &Files) {
        self.changes
            .retain(|key, change| change.is_some() || file.has(key));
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
