//! The bounded queue from the links to the engine.
//!
//! Links push a whole burst with one lock and one wake-up. Capacity is counted in bytes. When the queue is
//! full, links stop reading QUIC and wait in FIFO order, so that none starves.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::panic::AssertUnwindSafe;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, PoisonError};
use std::task::{Context, Poll};

use futures_util::task::AtomicWaker;
use tokio::sync::Semaphore;

use crate::event::Event;

/// What an event costs beside the bytes it carries.
const OVERHEAD: usize = 64;

/// Nobody reads events any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Abandoned;

#[derive(Debug)]
pub(crate) struct Inbox {
    queue: Mutex<VecDeque<Event>>,
    ended: AtomicBool,
    reader: AssertUnwindSafe<AtomicWaker>,
    room: Semaphore,
    capacity: usize,
}

impl Inbox {
    /// An inbox with room for `capacity` bytes, at most 2^28.
    pub(crate) fn new(capacity: usize) -> Self {
        Self {
            queue: Mutex::default(),
            ended: AtomicBool::new(false),
            reader: AssertUnwindSafe::default(),
            room: Semaphore::new(capacity),
            capacity,
        }
    }

    /// Waits for room and appends one event.
    pub(crate) async fn push(&self, event: Event) -> Result<(), Abandoned> {
        let cost = self.cost(&event);
        self.wait_for(cost).await?;
        self.lock().push_back(event);
        self.reader.wake();
        Ok(())
    }

    /// Waits for room and appends all of `burst`, which is left empty.
    pub(crate) async fn push_all(&self, burst: &mut Vec<Event>) -> Result<(), Abandoned> {
        // Each event's cost is returned when it is taken, so the burst pays exactly their sum; a
        // burst over the whole capacity would wait for ever and goes in pieces.
        while !burst.is_empty() {
            let (mut count, mut cost) = (0, 0);
            for event in burst.iter() {
                let next = cost + self.cost(event);
                if count > 0 && next > self.capacity {
                    break;
                }
                (count, cost) = (count + 1, next);
            }
            self.wait_for(cost).await?;
            self.lock().extend(burst.drain(..count));
            self.reader.wake();
        }
        Ok(())
    }

    pub(crate) async fn recv_many(&self, into: &mut Vec<Event>, max: usize) -> usize {
        let before = into.len();
        poll_fn(|cx| {
            let is_open = self.take_and_watch(cx, into, max);
            match into.len() - before {
                0 if is_open && max > 0 => Poll::Pending,
                taken => Poll::Ready(taken),
            }
        })
        .await
    }

    /// Returns false once the last event has been taken.
    pub(crate) fn take_and_watch(
        &self,
        cx: &Context<'_>,
        into: &mut Vec<Event>,
        max: usize,
    ) -> bool {
        self.reader.register(cx.waker());
        // The end is set after the last push, so it is read before the queue.
        let has_ended = self.ended.load(Ordering::Acquire);
        let may_have_more = self.try_recv_many(into, max) == max;
        if may_have_more {
            cx.waker().wake_by_ref();
        }
        may_have_more || !has_ended
    }

    pub(crate) fn try_recv_many(&self, into: &mut Vec<Event>, max: usize) -> usize {
        let before = into.len();
        {
            let mut queue = self.lock();
            let count = queue.len().min(max);
            into.extend(queue.drain(..count));
        }
        let taken = into.iter().skip(before);
        self.room
            .add_permits(taken.map(|event| self.cost(event)).sum());
        into.len() - before
    }

    pub(crate) fn try_recv(&self) -> Option<Event> {
        let event = self.lock().pop_front()?;
        self.room.add_permits(self.cost(&event));
        Some(event)
    }

    /// Closes the sending side. The reader still gets the queued events.
    pub(crate) fn end(&self) {
        self.ended.store(true, Ordering::Release);
        self.reader.wake();
    }

    /// Closes the reading side and wakes all waiting links.
    pub(crate) fn abandon(&self) {
        self.room.close();
        self.lock().clear();
    }

    async fn wait_for(&self, cost: usize) -> Result<(), Abandoned> {
        let cost = u32::try_from(cost).unwrap_or(u32::MAX);
        let permit = self.room.acquire_many(cost).await.map_err(|_| Abandoned)?;
        permit.forget();
        Ok(())
    }

    fn cost(&self, event: &Event) -> usize {
        let bytes = match event {
            Event::Received { bytes, .. } => bytes.len(),
            Event::Up { .. }
            | Event::Down { .. }
            | Event::Mtu { .. }
            | Event::Writable { .. }
            | Event::DialFailed { .. } => 0,
        };
        (bytes + OVERHEAD).min(self.capacity)
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, VecDeque<Event>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use futures_util::FutureExt;

    use super::*;
    use crate::event::LinkId;

    fn received(len: usize) -> Event {
        Event::Received {
            link: LinkId(1),
            bytes: Bytes::from(vec![7; len]),
        }
    }

    #[test]
    fn a_full_inbox_makes_links_wait_until_the_engine_reads() {
        let inbox = Inbox::new(1000);
        assert_eq!(inbox.push(received(900)).now_or_never(), Some(Ok(())));
        let mut burst = vec![received(10), received(20)];
        {
            let mut waiting = Box::pin(inbox.push_all(&mut burst));
            assert_eq!(waiting.as_mut().now_or_never(), None);
            assert_eq!(inbox.try_recv(), Some(received(900)));
            assert_eq!(waiting.as_mut().now_or_never(), Some(Ok(())));
        }
        let mut out = Vec::new();
        assert_eq!(inbox.try_recv_many(&mut out, 10), 2);
        assert_eq!(out, [received(10), received(20)]);
        assert_eq!(inbox.room.available_permits(), 1000);
    }

    #[test]
    fn an_event_or_burst_over_the_capacity_passes_alone() {
        let inbox = Inbox::new(1000);
        assert_eq!(inbox.push(received(5000)).now_or_never(), Some(Ok(())));
        assert_eq!(inbox.try_recv(), Some(received(5000)));
        assert_eq!(inbox.room.available_permits(), 1000);
    }

    #[test]
    fn the_end_comes_after_what_waits() {
        let inbox = Inbox::new(1000);
        assert_eq!(inbox.push(received(1)).now_or_never(), Some(Ok(())));
        inbox.end();
        let mut out = Vec::new();
        assert_eq!(inbox.recv_many(&mut out, 10).now_or_never(), Some(1));
        assert_eq!(inbox.recv_many(&mut out, 10).now_or_never(), Some(0));
    }

    #[test]
    fn an_abandoned_inbox_refuses_at_once() {
        let inbox = Inbox::new(1000);
        inbox.abandon();
        assert_eq!(inbox.push(received(1)).now_or_never(), Some(Err(Abandoned)));
    }
}
