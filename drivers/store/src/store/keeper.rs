//! Does the store's work: commits, reads, repairs and renewals. It has no thread, and is told the time.
//!
//! Changes that fail wait here, and are answered once they are durable. Meanwhile it reads what is asked for, and
//! writes what may go first. Spec DRV-51.

use std::io;
use std::sync::{Arc, Mutex};

use tom_core::time::{Instant, Span};

use super::batch::{Answer, Batch, Callback};
use super::damage::Damage;
use super::disk;
use super::files::{Files, Location};
use super::health::{Health, explain};
use super::log::Log;
use super::record::Key;
use super::renewals::Renewals;
use crate::flavour::ROUTER;
use crate::lock::lock;

/// The delay before a failed write or read is repeated. It doubles with each failure.
const FIRST_PAUSE: Span = Span::from_millis(50);
const LONGEST_PAUSE: Span = Span::from_secs(5);
/// After a pause this long, the file's head is told where the log ends. A router spares its flash.
const IDLE: Span = Span::from_millis(20);

/// A key, and its record if there is one.
pub type Loaded = (Key, Option<Vec<u8>>);

/// What the pump has to hear.
#[derive(Default)]
pub(super) struct Done {
    pub(super) answers: Vec<Answer>,
    pub(super) loaded: Vec<Loaded>,
    pub(super) callbacks: Vec<Callback>,
}

impl Done {
    pub(super) fn is_empty(&self) -> bool {
        self.answers.is_empty() && self.loaded.is_empty() && self.callbacks.is_empty()
    }
}

enum State {
    Open(Box<Files>),
    /// They have to be opened again. Until that succeeds, the store's log is still read.
    Closed(Option<Box<Log>>),
}

pub(super) struct Keeper {
    location: Location,
    state: State,
    health: Arc<Mutex<Health>>,
    /// What is not done yet.
    waiting: Batch,
    write_error: Option<io::Error>,
    read_error: Option<io::Error>,
    /// When all that waits is tried again.
    retry_at: Option<Instant>,
    pause: Span,
    /// The disk has had room for all but the node's new messages, or that has not been tried since the last retry.
    may_fit_in_part: bool,
    /// The last batch was empty.
    is_idle: bool,
    renewals: Renewals,
}

impl Keeper {
    pub(super) fn new(files: Files, location: Location, now: Instant) -> Self {
        Self {
            location,
            health: Arc::new(Mutex::new(Health::new(files.damage.clone()))),
            state: State::Open(Box::new(files)),
            waiting: Batch::default(),
            write_error: None,
            read_error: None,
            retry_at: None,
            pause: FIRST_PAUSE,
            may_fit_in_part: true,
            is_idle: false,
            renewals: Renewals::new(now),
        }
    }

    pub(super) fn health(&self) -> Arc<Mutex<Health>> {
        self.health.clone()
    }

    /// The number of changes that wait.
    pub(super) fn backlog(&self) -> usize {
        self.waiting.len()
    }

    /// How long it has nothing to do by itself.
    pub(super) fn rest(&self, now: Instant) -> Span {
        let until_retry = self.retry_at.map(|at| at.since(now));
        let State::Open(files) = &self.state else {
            return until_retry.unwrap_or(Span::ZERO);
        };
        let until_mark = (!ROUTER && !self.is_idle).then_some(IDLE);
        let others = until_retry.into_iter().chain(until_mark);
        others.fold(self.renewals.rest(files, now), Span::min)
    }

    /// Does as much as the disk allows of this batch, and of what is left of earlier ones.
    pub(super) fn serve(&mut self, batch: Batch, now: Instant) -> Done {
        self.is_idle = batch.is_empty();
        self.waiting.append(batch);
        if let State::Open(files) = &self.state {
            self.renewals.before_change(files, now);
        }
        let mut done = Done::default();
        let is_retry = self.retry_at.take_if(|at| *at <= now).is_some();
        if self.write_error.is_none() || is_retry {
            self.write_error = self.write_all(&mut done).err();
            self.may_fit_in_part = true;
        }
        if self.write_error.as_ref().is_some_and(disk::is_full)
            && let Err(error) = self.write_part(&mut done)
            && !disk::is_full(&error)
        {
            self.write_error = Some(error);
        }
        if self
            .write_error
            .as_ref()
            .is_some_and(|it| !disk::is_full(it))
        {
            self.close_files();
        }
        self.read_error = self.read(&mut done.loaded).err();
        self.note_losses();
        self.note_errors(&mut done.answers, now);
        done
    }

    fn write_all(&mut self, done: &mut Done) -> io::Result<()> {
        if let State::Closed(_) = self.state {
            self.reopen()?;
        }
        let Self { state, waiting, .. } = self;
        if let State::Open(files) = state
            && let Err(error) = files.write(&mut waiting.changes)
        {
            // After any other error, the file may have more than its index shows.
            if disk::is_full(&error) {
                waiting.shrink(|key| files.has(key));
            }
            return Err(error);
        }
        waiting.changes.clear();
        waiting.taken.clear();
        done.answers.extend(waiting.take_answers());
        done.callbacks.append(&mut waiting.then);
        done.callbacks.append(&mut waiting.then_taken);
        Ok(())
    }

    /// Writes what lets messages leave a store that has no room for all its changes.
    fn write_part(&mut self, done: &mut Done) -> io::Result<()> {
        let (State::Open(files), waiting) = (&mut self.state, &mut self.waiting) else {
            return Ok(());
        };
        waiting.waive_taken();
        if self.may_fit_in_part
            && let Some(mut part) = waiting.take_all_but_new_messages(|key| files.has(key))
        {
            if let Err(error) = files.write(&mut part) {
                self.may_fit_in_part = false;
                waiting.changes.append(&mut part);
                if !disk::is_full(&error) {
                    return Err(error);
                }
            } else {
                done.answers.extend(waiting.take_answers());
            }
        }
        files.remove_messages(&waiting.removals_of_taken())?;
        waiting.taken.clear();
        done.callbacks.append(&mut waiting.then_taken);
        Ok(())
    }

    fn reopen(&mut self) -> io::Result<()> {
        let files = Files::reopen(&self.location);
        let files = files.map_err(|error| io::Error::other(error.to_string()))?;
        for damage in &files.damage {
            lock(&self.health).note(&self.location.path, *damage);
        }
        self.state = State::Open(Box::new(files));
        Ok(())
    }

    fn close_files(&mut self) {
        self.state = match std::mem::replace(&mut self.state, State::Closed(None)) {
            State::Open(files) => State::Closed(files.into_log().map(Box::new)),
            closed @ State::Closed(_) => closed,
        };
    }

    fn log(&mut self) -> Option<&mut Log> {
        match &mut self.state {
            State::Open(files) => files.log_mut(),
            State::Closed(log) => log.as_deref_mut(),
        }
    }

    /// Answers the loads in their order. After an error the others stay, since the disk may recover.
    fn read(&mut self, loaded: &mut Vec<Loaded>) -> io::Result<()> {
        let mut keys = std::mem::take(&mut self.waiting.loads);
        let result = keys.iter().try_for_each(|key| {
            let record = match self.waiting.changes.get(key) {
                Some(change) => change.clone(),
                None => self.log().map_or(Ok(None), |log| log.get_if_intact(key))?,
            };
            loaded.push((*key, record.map(|kept| kept.bytes)));
            Ok(())
        });
        self.waiting.loads = keys.split_off(loaded.len());
        result
    }

    fn note_losses(&mut self) {
        if let Some(count) = self.log().and_then(Log::take_losses) {
            lock(&self.health).note(&self.location.path, Damage::Records(count));
        }
    }

    fn note_errors(&mut self, answers: &mut Vec<Answer>, now: Instant) {
        let error = self.write_error.as_ref().or(self.read_error.as_ref());
        if error.is_none() {
            self.retry_at = None;
            self.pause = FIRST_PAUSE;
        } else if self.retry_at.is_none() {
            self.retry_at = Some(now.plus(self.pause));
            self.pause = self.pause.times(2).min(LONGEST_PAUSE);
        }
        let mut health = lock(&self.health);
        let earlier = std::mem::replace(&mut health.error, error.map(explain));
        match (earlier, &health.error) {
            (None, Some(why)) => {
                let path = self.location.path.display();
                tracing::error!("the store {path} takes nothing new: {why}");
                answers.push(Answer::Fails);
            }
            (Some(_), None) => answers.push(Answer::Works),
            (None, None) | (Some(_), Some(_)) => {}
        }
    }

    /// Does what nobody waits for. Call it after each batch.
    pub(super) fn tidy(&mut self, now: Instant) {
        let State::Open(files) = &mut self.state else {
            return;
        };
        self.renewals.renew_if_due(files, &self.location, now);
        if let Some(log) = files.log_mut()
            && (self.is_idle && !ROUTER || log.has_much_unmarked())
        {
            let _the_next_commit_tells = log.mark_end();
        }
        let was_repaired = files.was_repaired();
        self.note_losses();
        if was_repaired {
            // Opening takes the decisions that one file has lost from the other.
            self.close_files();
            self.retry_at = Some(now);
        }
    }

    /// Tries once more what waits, and closes the files.
    pub(super) fn end(mut self, now: Instant) -> Done {
        self.retry_at = Some(now);
        let done = self.serve(Batch::default(), now);
        if let State::Open(files) = &mut self.state {
            self.renewals.renew(files, &self.location, now);
        }
        self.note_losses();
        if let State::Open(files) = self.state {
            files.close();
        }
        done
    }
}
