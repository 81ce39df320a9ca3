//! How the pump tells one sender about one message.
//!
//! Most senders wait only for the end. A `watch` channel would wake them for each state on the way there.

use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use tom_core::api::{MessageState, Protection};

use crate::lock::lock;

/// How far a message has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Progress {
    pub(crate) state: MessageState,
    pub(crate) holders: u8,
    pub(crate) protection: Option<Protection>,
}

#[derive(Debug)]
struct Shared {
    progress: Progress,
    has_news: bool,
    has_ended: bool,
    waiter: Option<(Waker, Interest)>,
    /// The watcher only passes the progress on, to another process.
    is_relayed: bool,
    is_end_read: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Interest {
    AnyChange,
    End,
}

/// The pump's end. It is dropped when the message has settled, or the node has ended.
#[derive(Debug)]
pub(crate) struct Reporter(Arc<Mutex<Shared>>);

/// The sender's end.
#[derive(Debug)]
pub(crate) struct Watcher(Arc<Mutex<Shared>>);

pub(crate) fn channel() -> (Reporter, Watcher) {
    let progress = Progress {
        state: MessageState::Pending,
        holders: 0,
        protection: None,
    };
    let shared = Arc::new(Mutex::new(Shared {
        progress,
        has_news: false,
        has_ended: false,
        waiter: None,
        is_relayed: false,
        is_end_read: false,
    }));
    (Reporter(shared.clone()), Watcher(shared))
}

impl Reporter {
    pub(crate) fn report(&self, change: impl FnOnce(&mut Progress)) {
        let mut shared = lock(&self.0);
        change(&mut shared.progress);
        shared.has_news = true;
        let waiter = shared
            .waiter
            .take_if(|(_, interest)| *interest == Interest::AnyChange);
        drop(shared);
        if let Some((waker, _)) = waiter {
            waker.wake();
        }
    }

    pub(crate) fn is_watched(&self) -> bool {
        Arc::strong_count(&self.0) > 1
    }

    pub(crate) fn is_awaited(&self) -> bool {
        lock(&self.0).waiter.is_some()
    }

    /// Ends the reports. Returns `None` unless the watcher passes them on.
    pub(crate) fn into_relay(self) -> Option<Relay> {
        let is_relayed = lock(&self.0).is_relayed;
        is_relayed.then(|| Relay(self.0.clone()))
    }
}

/// Shows when a watcher has passed the end on.
#[derive(Debug)]
pub(crate) struct Relay(Arc<Mutex<Shared>>);

impl Relay {
    /// Whether it has. `None` while it still may.
    pub(crate) fn has_told(&self) -> Option<bool> {
        (Arc::strong_count(&self.0) == 1).then(|| lock(&self.0).is_end_read)
    }
}

impl Drop for Reporter {
    fn drop(&mut self) {
        let mut shared = lock(&self.0);
        shared.has_ended = true;
        let waiter = shared.waiter.take();
        drop(shared);
        if let Some((waker, _)) = waiter {
            waker.wake();
        }
    }
}

impl Watcher {
    pub(crate) fn get(&self) -> Progress {
        lock(&self.0).progress
    }

    /// The progress so far goes to another process. Drop the watcher once that has it.
    #[cfg(feature = "local-api")]
    pub(crate) fn relay(&self) {
        let mut shared = lock(&self.0);
        shared.is_relayed = true;
        shared.is_end_read = crate::sending::is_settled(shared.progress.state);
    }

    /// Ready with whether anything has changed since the last poll.
    pub(crate) fn poll(&mut self, cx: &Context<'_>, interest: Interest) -> Poll<bool> {
        let mut shared = lock(&self.0);
        let has_news = std::mem::take(&mut shared.has_news);
        if shared.has_ended || has_news && interest == Interest::AnyChange {
            return Poll::Ready(has_news);
        }
        shared.waiter = Some((cx.waker().clone(), interest));
        Poll::Pending
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};
    use std::task::Wake;

    use super::*;

    struct Count(AtomicU32);

    impl Wake for Count {
        fn wake(self: Arc<Self>) {
            self.0.fetch_add(1, Ordering::Relaxed);
        }
    }

    #[test]
    fn a_sender_is_woken_only_for_what_it_waits_for_and_misses_no_last_change() {
        for (interest, wakes_on_the_way) in [(Interest::End, 0), (Interest::AnyChange, 1)] {
            let count = Arc::new(Count(0.into()));
            let waker = Waker::from(count.clone());
            let cx = Context::from_waker(&waker);
            let (reporter, mut watcher) = channel();
            assert_eq!(watcher.poll(&cx, interest), Poll::Pending);
            reporter.report(|progress| progress.state = MessageState::Sent);
            assert_eq!(count.0.load(Ordering::Relaxed), wakes_on_the_way);

            drop(reporter);
            assert_eq!(count.0.load(Ordering::Relaxed), 1);
            assert_eq!(watcher.poll(&cx, interest), Poll::Ready(true));
            assert_eq!(watcher.poll(&cx, interest), Poll::Ready(false));
            assert_eq!(watcher.get().state, MessageState::Sent);
        }
    }
}
