//! Those who wait until the records so far are durable. None waits longer than a request does. Spec DRV-34.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use portable_atomic::AtomicU64;
use tom_core::time::Instant;
use tom_engine::WRITE_TIMEOUT;
use tom_engine::api::RequestError;

/// The error is [`RequestError::NotStored`].
pub(crate) type Durable = Result<(), RequestError>;
pub(super) type Callback = Box<dyn FnOnce(Durable) + Send>;

struct Round {
    number: u64,
    deadline: Instant,
    callbacks: Vec<Callback>,
}

/// The pump runs the callbacks, so that the store's thread has only one task to wake.
#[derive(Default)]
pub(super) struct Unsynced {
    rounds: VecDeque<Round>,
    last_number: u64,
    last_synced: Arc<AtomicU64>,
}

impl Unsynced {
    /// Returns what the store has to call after its next commit.
    pub(super) fn add(&mut self, now: Instant, callbacks: Vec<Callback>) -> impl FnOnce() + use<> {
        self.last_number += 1;
        let (number, last_synced) = (self.last_number, self.last_synced.clone());
        self.rounds.push_back(Round {
            number,
            deadline: now.plus(WRITE_TIMEOUT),
            callbacks,
        });
        move || last_synced.store(number, Ordering::Release)
    }

    /// Runs the callbacks whose records are durable or overdue.
    pub(super) fn run(&mut self, now: Instant) {
        let last_synced = self.last_synced.load(Ordering::Acquire);
        let is_due = |round: &mut Round| round.number <= last_synced || round.deadline <= now;
        while let Some(round) = self.rounds.pop_front_if(is_due) {
            let is_synced = round.number <= last_synced;
            for callback in round.callbacks {
                callback(is_synced.then_some(()).ok_or(RequestError::NotStored));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use tom_core::time::Span;

    use super::*;

    #[test]
    fn a_wait_ends_with_its_commit_or_else_with_an_error_after_the_write_timeout() {
        let at = |secs| Instant::ZERO.plus(Span::from_secs(secs));
        let (mut unsynced, (tell, told)) = (Unsynced::default(), mpsc::channel());
        let [first, second, _third] = [0, 10, 20].map(|since| {
            let tell = tell.clone();
            let callback = move |result: Durable| tell.send((since, result.is_ok())).unwrap();
            unsynced.add(at(since), vec![Box::new(callback)])
        });
        let mut run = |secs| {
            unsynced.run(at(secs));
            told.try_iter().collect::<Vec<_>>()
        };
        assert_eq!(run(29), []);
        assert_eq!(run(30), [(0, false)]);
        first();
        second();
        assert_eq!(run(49), [(10, true)]);
        assert_eq!(run(50), [(20, false)]);
    }
}
