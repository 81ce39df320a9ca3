//! Tokio as quinn's runtime, with timers that are cheap to move.

use std::io;
use std::net::UdpSocket;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Instant;

use quinn::{AsyncTimer, AsyncUdpSocket, Runtime, TokioRuntime};
use tokio::time::{Sleep, sleep_until};

#[derive(Debug)]
pub(crate) struct LazyTimerRuntime;

impl Runtime for LazyTimerRuntime {
    fn new_timer(&self, due: Instant) -> Pin<Box<dyn AsyncTimer>> {
        Box::pin(LazyTimer {
            due: due.into(),
            alarm: Box::pin(sleep_until(due.into())),
        })
    }

    fn spawn(&self, future: Pin<Box<dyn Future<Output = ()> + Send>>) {
        TokioRuntime.spawn(future);
    }

    fn wrap_udp_socket(&self, socket: UdpSocket) -> io::Result<Arc<dyn AsyncUdpSocket>> {
        TokioRuntime.wrap_udp_socket(socket)
    }

    fn now(&self) -> Instant {
        TokioRuntime.now()
    }
}

/// A connection's deadline moves back and forth with each packet, and tokio makes two system calls whenever its first
/// timer moves forward. So an alarm that is early is left, and is set again when it rings.
#[derive(Debug)]
struct LazyTimer {
    due: tokio::time::Instant,
    /// Never later than `due`.
    alarm: Pin<Box<Sleep>>,
}

impl AsyncTimer for LazyTimer {
    fn reset(mut self: Pin<&mut Self>, due: Instant) {
        let due = due.into();
        self.due = due;
        if due < self.alarm.deadline() {
            self.alarm.as_mut().reset(due);
        }
    }

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let due = self.due;
        ready!(Future::poll(self.alarm.as_mut(), cx));
        if self.alarm.deadline() < due {
            self.alarm.as_mut().reset(due);
        }
        Future::poll(self.alarm.as_mut(), cx)
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn a_timer_rings_at_its_last_deadline_whichever_way_that_has_moved() {
        let soon = Duration::from_millis(20);
        for first in [Duration::ZERO, Duration::from_secs(3_600)] {
            let start = LazyTimerRuntime.now();
            let mut timer = LazyTimerRuntime.new_timer(start + first);
            timer.as_mut().reset(start + soon);
            let rings = poll_fn(|cx| timer.as_mut().poll(cx));
            let limit = Duration::from_secs(30);
            tokio::time::timeout(limit, rings).await.unwrap();
            assert!(LazyTimerRuntime.now() >= start + soon);
        }
    }
}
