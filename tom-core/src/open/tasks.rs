//! The schedule that the concerns of the overlay share. It fixes the order of tasks that are due together.

use crate::time::Instant;

/// The tasks, the most urgent first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PeriodicTask {
    /// Bring the links in line with the ring.
    Review,
    /// Check the links that owe an answer.
    Watch,
    /// Ask to be dialled by a stranger.
    Meet,
    /// Sign our peer record again.
    Sign,
    /// Store our peer record with the neighbours and on the ring.
    Publish,
    /// Remove expired entries and close idle links.
    Tidy,
    /// Ask holders for news of this node's messages.
    Collect,
}

impl PeriodicTask {
    pub(crate) const ALL: [Self; 7] = [
        Self::Review,
        Self::Watch,
        Self::Meet,
        Self::Sign,
        Self::Publish,
        Self::Tidy,
        Self::Collect,
    ];
}

/// When each task is due, in the order of [`PeriodicTask::ALL`].
#[derive(Clone, Debug, Default)]
pub(crate) struct Schedule([Option<Instant>; PeriodicTask::ALL.len()]);

impl Schedule {
    /// Schedules a task, unless it is due sooner.
    pub(crate) fn schedule(&mut self, task: PeriodicTask, at: Instant) {
        if let Some(due) = self.0.get_mut(task as usize) {
            *due = Some(due.map_or(at, |due| due.min(at)));
        }
    }

    /// Returns a due task and clears its timer.
    pub(crate) fn take_due(&mut self, now: Instant) -> Option<PeriodicTask> {
        PeriodicTask::ALL.into_iter().find(|task| {
            let due = self.0.get_mut(*task as usize);
            due.is_some_and(|due| due.take_if(|at| *at <= now).is_some())
        })
    }

    /// The next deadline.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        self.0.iter().flatten().copied().min()
    }
}
