//! The requests `send_file` and `get_file` while they wait for room. They change nothing until they get it.

use alloc::boxed::Box;
use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Transfers;
use crate::api::durable::Change;
use crate::api::{Code, Reply, RequestError, RequestId, reply, request};
use crate::context::Context;

/// The most requests that wait for room.
pub(super) const MAX_QUEUED: usize = 16_384;

/// A request that gets a transfer under way.
#[derive(Debug)]
pub(crate) enum Start {
    Send(request::SendFile),
    Get(request::GetFile),
}

/// The requests of one line get room in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Line {
    is_outgoing: bool,
    peer: PublicKey,
}

#[derive(Debug)]
struct Queued {
    id: RequestId,
    line: Line,
    until: Instant,
    start: Start,
}

#[derive(Debug)]
pub(super) struct Queue {
    /// Sorted by line.
    #[expect(clippy::vec_box, reason = "thousands move when the first one leaves")]
    requests: Vec<Box<Queued>>,
    /// None of them has to be refused before this time.
    pub(super) deadline: Option<Instant>,
}

impl Queue {
    pub(super) const fn new() -> Self {
        Self {
            requests: Vec::new(),
            deadline: None,
        }
    }

    pub(super) fn cancel(&mut self, id: RequestId) {
        self.requests.retain(|queued| queued.id != id);
    }

    fn end_of(&self, line: Line) -> usize {
        self.requests.partition_point(|queued| queued.line <= line)
    }

    fn note_deadline(&mut self, until: Instant) {
        self.deadline = Some(self.deadline.map_or(until, |other| other.min(until)));
    }
}

/// No transfer: the reply comes later.
type Started = Result<Option<reply::Transfer>, RequestError>;

fn lacks_room(started: &Started) -> bool {
    matches!(started, Err(error) if matches!(error.code(), Code::Busy | Code::Limit))
}

impl Transfers {
    pub(crate) fn start_or_wait(
        &mut self,
        cx: &mut dyn Context,
        id: RequestId,
        start: Start,
    ) -> Started {
        let (is_outgoing, peer, wait_ms) = match &start {
            Start::Send(send) => (true, send.to.0, send.wait_ms),
            Start::Get(get) => (false, self.find(&get.transfer)?.peer, get.wait_ms),
        };
        let line = Line { is_outgoing, peer };
        let at = self.queue.end_of(line);
        let ahead = self.queue.requests[..at].last();
        if wait_ms == 0 || ahead.is_none_or(|queued| queued.line != line) {
            let started = self.start(cx, id, &start);
            if wait_ms == 0 || !lacks_room(&started) {
                return started;
            }
        }
        if self.queue.requests.len() >= MAX_QUEUED {
            return Err(Refusal::Backpressure.into());
        }
        // Otherwise these would fill the table of replies that wait for the disk, and nothing could be cancelled.
        cx.outputs().cancel_reply(id);
        let until = cx.now().plus(Span::from_millis(wait_ms.into()));
        self.queue.note_deadline(until);
        let queued = Queued {
            id,
            line,
            until,
            start,
        };
        self.queue.requests.insert(at, Box::new(queued));
        Ok(None)
    }

    fn start(&mut self, cx: &mut dyn Context, id: RequestId, start: &Start) -> Started {
        match start {
            Start::Send(send) => self.send(cx, id, send),
            Start::Get(get) => self.fetch(cx, get).map(Some),
        }
    }

    /// Starts or refuses a request. Returns false if it stays in the queue.
    fn try_queued(&mut self, cx: &mut dyn Context, at: usize) -> bool {
        let queued = self.queue.requests.remove(at);
        let started = self.start(cx, queued.id, &queued.start);
        if lacks_room(&started) && cx.now() < queued.until {
            self.queue.requests.insert(at, queued);
            return false;
        }
        cx.outputs().hold_reply(queued.id, Change::Mail);
        if let Some(result) = started.transpose() {
            cx.reply(queued.id, result.map(|it| Reply::Transfer(it.into())));
        }
        cx.wake();
        true
    }

    /// Gives the room that transfers have left to the first requests of each line.
    pub(super) fn start_queued(&mut self, cx: &mut dyn Context) {
        let mut at = 0;
        while let Some(queued) = self.queue.requests.get(at) {
            let line = queued.line;
            if self.try_queued(cx, at) {
                continue;
            }
            if line.is_outgoing && !self.is_offered_to(&line.peer) {
                // This peer has nothing, so there is no room for any other either.
                return;
            }
            at = self.queue.end_of(line);
        }
    }

    /// Refuses the requests whose time is up.
    pub(super) fn expire_queued(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        if self.queue.requests.is_empty() {
            self.queue.deadline = None;
        }
        if self.queue.deadline.take_if(|it| *it <= now).is_none() {
            return;
        }
        let mut at = 0;
        while let Some(queued) = self.queue.requests.get(at) {
            if queued.until <= now {
                self.try_queued(cx, at);
            } else {
                self.queue.note_deadline(queued.until);
                at += 1;
            }
        }
    }
}
