//! Which queues offer their first message to the core. There may be as many queues as messages, so only a bounded number
//! take their turn after each event, in a round robin.

use alloc::vec::Vec;

use super::index::Index;

/// So many queues get a turn when the core may have room, and so many in each second.
pub(super) const AFTER_ROOM: usize = 32;
pub(super) const AFTER_SWEEP: usize = 256;

#[derive(Debug, Default)]
pub(super) struct Turns {
    /// The queues that something has happened to. One may have become empty since.
    due: Vec<usize>,
    /// How many others follow.
    others: usize,
    cursor: u128,
}

impl Turns {
    pub(super) fn give_to(&mut self, queue: usize) {
        if self.due.last() != Some(&queue) {
            self.due.push(queue);
        }
    }

    pub(super) fn give_to_next(&mut self, count: usize) {
        self.others = self.others.max(count);
    }

    pub(super) fn take(&mut self, queues: &Index) -> Vec<usize> {
        let mut due = core::mem::take(&mut self.due);
        for _ in 0..core::mem::take(&mut self.others).min(queues.len()) {
            due.extend(queues.next(&mut self.cursor).map(|at| at as usize));
        }
        due
    }
}
