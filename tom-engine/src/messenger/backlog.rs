//! Messages whose callers wait for room in the outbox. They are not accepted yet, and have no id. Spec FLW-2.
//!
//! Each port of each recipient has a share of the outbox, and so a queue here: one that is full holds up no other.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Outgoing, Policy};
use tom_core::error::{Full, Refusal, TableName};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Class, MessageId};

use super::Messenger;
use crate::api::durable::Change;
use crate::api::{Reply, RequestError, RequestId, reply};
use crate::context::Context;
use crate::{Output, Port};

/// A queue gets no more than all queues together leave free, so half of this at most.
const CAPACITY: usize = 131_072;

/// Who has asked for a message, which decides how long it waits and how it is answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caller {
    /// The request `submit`. It gets a reply.
    Request { until: Instant },
    /// A driver's own client. It waits unless the store's queue has stalled, and gets [`Output::Accepted`].
    Driver,
}

/// All about a message that the core's [`Outgoing`] does not say.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Submission {
    pub(crate) id: RequestId,
    pub(crate) caller: Caller,
    pub(crate) port: Port,
    pub(crate) is_quiet: bool,
    /// The user has not asked for it, as with a bot's answer, so it makes no contact.
    pub(crate) is_automatic: bool,
}

#[derive(Debug)]
struct Waiting {
    submission: Submission,
    payload: Vec<u8>,
    lifetime: Option<Span>,
    class: Class,
    trace: bool,
    policy: Option<Policy>,
}

#[derive(Debug)]
struct Queue {
    to: PublicKey,
    port: Port,
    waiting: VecDeque<Waiting>,
}

#[derive(Debug, Default)]
pub(crate) struct Backlog {
    /// None is empty.
    queues: Vec<Queue>,
    /// No request stops waiting before this.
    expire_at: Option<Instant>,
    /// Whether anything has happened since the queues were last offered.
    pub(crate) may_have_room: bool,
}

impl Backlog {
    pub(super) const fn deadline(&self) -> Option<Instant> {
        self.expire_at
    }

    fn find(&self, to: &PublicKey, port: Port) -> Option<usize> {
        let is_it = |queue: &Queue| queue.to == *to && queue.port == port;
        self.queues.iter().position(is_it)
    }

    fn push(&mut self, submission: Submission, message: &Outgoing<'_>) -> Result<(), Refusal> {
        let found = self.find(&message.to, submission.port);
        let own = found.map_or(0, |at| self.queues[at].waiting.len());
        let all: usize = self.queues.iter().map(|queue| queue.waiting.len()).sum();
        if own + all >= CAPACITY {
            return Err(Refusal::Backpressure);
        }
        let at = found.unwrap_or_else(|| {
            self.queues.push(Queue {
                to: message.to,
                port: submission.port,
                waiting: VecDeque::new(),
            });
            self.queues.len() - 1
        });
        self.queues[at].waiting.push_back(Waiting {
            submission,
            payload: message.payload.to_vec(),
            lifetime: message.lifetime,
            class: message.class,
            trace: message.trace,
            policy: message.policy,
        });
        self.note_deadline(submission.caller);
        Ok(())
    }

    fn note_deadline(&mut self, caller: Caller) {
        if let Caller::Request { until } = caller {
            self.expire_at = Some(self.expire_at.map_or(until, |known| known.min(until)));
        }
    }

    /// Takes out the messages chosen, and returns them with their recipients.
    fn remove(&mut self, is_chosen: &dyn Fn(&Submission) -> bool) -> Vec<(PublicKey, Submission)> {
        let mut removed = Vec::new();
        self.expire_at = None;
        for mut queue in core::mem::take(&mut self.queues) {
            queue.waiting.retain(|Waiting { submission, .. }| {
                let goes = is_chosen(submission);
                if goes {
                    removed.push((queue.to, *submission));
                } else {
                    self.note_deadline(submission.caller);
                }
                !goes
            });
            if !queue.waiting.is_empty() {
                self.queues.push(queue);
            }
        }
        removed
    }

    pub(super) fn cancel(&mut self, id: RequestId) {
        // Callers mostly give up in the order in which they came, so the search is short.
        for queue in &mut self.queues {
            let is_it = |waiting: &Waiting| waiting.submission.id == id;
            if let Some(at) = queue.waiting.iter().position(is_it) {
                queue.waiting.remove(at);
                break;
            }
        }
        self.queues.retain(|queue| !queue.waiting.is_empty());
    }
}

impl<K: Keys> Messenger<K> {
    /// Accepts a message, and returns its id. It has none yet if it waits for room.
    pub(crate) fn send_or_wait(
        &mut self,
        submission: Submission,
        message: Outgoing<'_>,
    ) -> Result<Option<MessageId>, RequestError> {
        // It must not overtake those that wait, unless it cannot wait at all.
        let is_first = self.backlog.find(&message.to, submission.port).is_none();
        let is_impatient = submission.caller
            == Caller::Request {
                until: self.base.now,
            };
        if (is_first || is_impatient)
            && let Some(result) = self.offer(submission, message)
        {
            return result.map(Some);
        }
        self.backlog.push(submission, &message)?;
        Ok(None)
    }

    /// Has no result while the message should wait.
    fn offer(
        &mut self,
        submission: Submission,
        message: Outgoing<'_>,
    ) -> Option<Result<MessageId, RequestError>> {
        let refusal = match self.accept_submission(submission, message) {
            Ok(id) => return Some(Ok(id)),
            Err(refusal @ (Refusal::Full(_) | Refusal::Backpressure)) => refusal,
            Err(refusal) => return Some(Err(refusal.into())),
        };
        let now = self.base.now;
        let is_full = matches!(refusal, Refusal::Full(_));
        let stalled = self
            .spool
            .stalled_queue(now, &message.to)
            .filter(|_| is_full);
        match submission.caller {
            Caller::Request { until } if now < until => None,
            Caller::Request { .. } => Some(Err(stalled.unwrap_or(refusal.into()))),
            Caller::Driver => stalled.map(Err),
        }
    }

    fn accept_submission(
        &mut self,
        submission: Submission,
        message: Outgoing<'_>,
    ) -> Result<MessageId, Refusal> {
        let has_reply = submission.caller != Caller::Driver;
        // While it waits, it must not count among the replies that wait for the disk: one absent recipient could use
        // those up. So it takes its place here.
        if has_reply {
            self.base.outputs.check_room_for_reply(Change::Mail)?;
        }
        let id = self.send(submission.port, submission.is_quiet, message)?;
        if !submission.is_quiet {
            self.note_written_to(message.to);
        }
        if !submission.is_automatic {
            self.make_contact(message.to);
        }
        if has_reply {
            self.base.outputs.hold_reply(submission.id, Change::Mail);
            // So that the message's first event comes before the reply.
            self.drain_core();
        }
        Ok(id)
    }

    /// Offers each queue's messages in order, until one has to wait. Returns whether any has left.
    pub(super) fn offer_backlog(&mut self) -> bool {
        if !self.backlog.may_have_room || self.backlog.queues.is_empty() {
            return false;
        }
        let mut has_moved = false;
        let mut queues = core::mem::take(&mut self.backlog.queues);
        for queue in &mut queues {
            while let Some(first) = queue.waiting.front() {
                let message = Outgoing::new(queue.to, &first.payload)
                    .lifetime(first.lifetime)
                    .class(first.class)
                    .trace(first.trace)
                    .policy(first.policy);
                let Some(result) = self.offer(first.submission, message) else {
                    break;
                };
                self.answer_caller(first.submission, result);
                queue.waiting.pop_front();
                has_moved = true;
            }
        }
        queues.retain(|queue| !queue.waiting.is_empty());
        if queues.is_empty() {
            self.backlog.expire_at = None;
        }
        self.backlog.queues = queues;
        // The outputs that it has made may have been all that stopped the next.
        self.backlog.may_have_room = has_moved;
        has_moved
    }

    /// Refuses the requests whose time is up.
    pub(super) fn expire_backlog(&mut self) {
        let now = self.base.now;
        if self.backlog.expire_at.is_none_or(|at| now < at) {
            return;
        }
        let is_late =
            |late: &Submission| matches!(late.caller, Caller::Request { until } if until <= now);
        for (to, submission) in self.backlog.remove(&is_late) {
            let error = self
                .spool
                .stalled_queue(now, &to)
                .unwrap_or(self.outbox_full().into());
            self.answer_caller(submission, Err(error));
        }
    }

    fn outbox_full(&self) -> Refusal {
        let table = TableName::Outbox;
        let capacity = self.base.capacity(table);
        Refusal::Full(Full { table, capacity })
    }

    fn answer_caller(&mut self, submission: Submission, result: Result<MessageId, RequestError>) {
        let id = submission.id;
        match submission.caller {
            Caller::Request { .. } => self.base.outputs.reply(id, result.map(submitted)),
            Caller::Driver => self.base.outputs.push(Output::Accepted { id, result }),
        }
    }
}

pub(crate) fn submitted(id: MessageId) -> Reply {
    Reply::Submitted(reply::Submitted { id: id.into() })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::key;

    #[test]
    fn one_recipient_fills_half_and_leaves_room_for_the_next() {
        let mut backlog = Backlog::default();
        let submission = Submission {
            id: RequestId(1),
            caller: Caller::Driver,
            port: Port::default(),
            is_quiet: false,
            is_automatic: false,
        };
        let mut fill = |to| {
            let message = Outgoing::new(to, &[]);
            (0..)
                .take_while(|_| backlog.push(submission, &message).is_ok())
                .count()
        };
        assert_eq!(
            [key(1), key(2)].map(&mut fill),
            [CAPACITY / 2, CAPACITY / 4]
        );
    }
}
