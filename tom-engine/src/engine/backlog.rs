//! Calls to send that wait for room in the outbox. Spec FLW-2.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;

/// One queue for each recipient, so that one whose share is full holds up no other.
///
/// Each entry stands for a caller that waits. So the application bounds it, as it bounds its own tasks.
#[doc(hidden)]
#[derive(Debug)]
pub struct Backlog<T> {
    queues: Vec<((PublicKey, crate::Port), VecDeque<T>)>,
    is_awaited: fn(&T) -> bool,
}

impl<T> Backlog<T> {
    /// `is_awaited` says whether the caller still waits.
    pub const fn new(is_awaited: fn(&T) -> bool) -> Self {
        Self {
            queues: Vec::new(),
            is_awaited,
        }
    }

    /// Appends a call.
    pub fn push(&mut self, to: PublicKey, call: T) {
        self.push_on((to, crate::Port::default()), call);
    }

    /// Appends a call for one of a recipient's ports.
    pub fn push_on(&mut self, to: (PublicKey, crate::Port), call: T) {
        let Some((_, queue)) = self.queues.iter_mut().find(|(key, _)| *key == to) else {
            return self.queues.push((to, [call].into()));
        };
        // Callers that gave up must not make it grow.
        if queue.len() >= 128 && queue.len() == queue.capacity() {
            queue.retain(self.is_awaited);
            queue.reserve(queue.len());
        }
        queue.push_back(call);
    }

    /// Offers each recipient's calls in order, until `send` gives one back.
    pub fn offer(&mut self, mut send: impl FnMut(T) -> Option<T>) {
        self.queues.retain_mut(|(_, queue)| {
            while let Some(call) = queue.pop_front() {
                if let Some(call) = send(call).filter(self.is_awaited) {
                    queue.push_front(call);
                    return true;
                }
            }
            false
        });
    }

    /// Moves the calls out, so that `send` may borrow the owner.
    #[must_use]
    pub const fn take(&mut self) -> Self {
        core::mem::replace(self, Self::new(self.is_awaited))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    #[test]
    fn a_full_recipient_holds_up_only_its_own_calls() {
        let (mut backlog, mut sent) = (Backlog::new(|_| true), Vec::new());
        for call in [10, 20, 11, 21, 12] {
            backlog.push(key(call / 10), call);
        }
        for full in [11, 0] {
            backlog.offer(|call| {
                sent.extend((call != full).then_some(call));
                (call == full).then_some(call)
            });
        }
        assert_eq!((sent.len(), &sent[3..]), (5, &[11, 12][..]));
    }

    #[test]
    fn callers_that_gave_up_do_not_make_it_grow() {
        let mut backlog = Backlog::new(|call| *call == 0);
        let to = key(1);
        (0..10_000).for_each(|call| backlog.push(to, call));
        assert!(backlog.queues[0].1.len() <= 256);
    }
}
