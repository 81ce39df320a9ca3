//! Messages whose callers wait for room in the outbox. They are not accepted yet, and have no id. Spec FLW-2.
//!
//! Each port of each recipient has a share of the outbox, and so a FIFO queue here. That avoids head-of-line blocking:
//! one that is full holds up no other.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Outgoing, Policy};
use tom_core::error::{Full, Refusal, TableName};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Class, MessageId};

use crate::api::{Reply, RequestError, RequestId, reply, request};
use crate::base::Base;
use crate::output::Outputs;
use crate::ports::Ports;
use crate::spool::MaybeSpool;
use crate::{Output, Port};

/// A queue gets no more than all queues together leave free, so half of this at most.
const CAPACITY: usize = 131_072;

/// Who has asked for a message, which decides how long it waits and how it is answered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caller {
    /// The request `submit`. It gets a reply.
    Request {
        until: Instant,
        given_up: Option<&'static str>,
    },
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

impl Submission {
    /// Splits the request `submit` into the message and the rest.
    pub(crate) fn from_request<'a>(
        id: RequestId,
        request: &'a request::Submit,
        now: Instant,
        ports: &Ports,
        given_up: Option<&'static str>,
    ) -> Result<(Self, Outgoing<'a>), RequestError> {
        let message = Outgoing::new(request.to.0, &request.hex.0)
            .lifetime(request.life_s.map(Span::from_secs))
            .trace(request.trace)
            .policy(request.require_hybrid.then_some(Policy::Require));
        let port = match &request.port {
            Some(name) => Port::named(name)?,
            None => Port::default(),
        };
        let until = now.plus(Span::from_millis(request.wait_ms.into()));
        let submission = Self {
            id,
            caller: Caller::Request { until, given_up },
            port,
            is_quiet: request.quiet,
            is_automatic: request.automatic,
        };
        Ok((submission, ports.protect(port, message)))
    }

    /// What the caller is told of an attempt to send the message. `None` while it should wait.
    pub(super) fn outcome(
        &self,
        attempt: Result<MessageId, Refusal>,
        now: Instant,
        to: &PublicKey,
        spool: &MaybeSpool,
    ) -> Option<Result<MessageId, RequestError>> {
        let refusal = match attempt {
            Ok(id) => return Some(Ok(id)),
            Err(refusal @ (Refusal::Full(_) | Refusal::Backpressure)) => refusal,
            Err(refusal) => return Some(Err(refusal.into())),
        };
        let is_full = matches!(refusal, Refusal::Full(_));
        let stalled = spool.stalled_queue(now, to).filter(|_| is_full);
        match self.caller {
            Caller::Request { until, .. } if now < until => None,
            Caller::Request { .. } => Some(Err(stalled.unwrap_or(refusal.into()))),
            Caller::Driver => stalled.map(Err),
        }
    }

    /// Answers a caller that has waited.
    pub(super) fn answer(&self, outputs: &mut Outputs, result: Result<MessageId, RequestError>) {
        let id = self.id;
        match self.caller {
            Caller::Request { given_up, .. } => {
                outputs.reply(id, result.map(|message| submitted(message, given_up)));
            }
            Caller::Driver => outputs.push(Output::Accepted { id, result }),
        }
    }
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
pub(super) struct Queue {
    to: PublicKey,
    port: Port,
    waiting: VecDeque<Waiting>,
}

impl Queue {
    pub(super) fn front(&self) -> Option<(Submission, Outgoing<'_>)> {
        let first = self.waiting.front()?;
        let message = Outgoing::new(self.to, &first.payload)
            .lifetime(first.lifetime)
            .class(first.class)
            .trace(first.trace)
            .policy(first.policy);
        Some((first.submission, message))
    }

    pub(super) fn pop_front(&mut self) {
        self.waiting.pop_front();
    }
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

    /// A message must not overtake those that wait, unless it cannot wait at all.
    pub(super) fn may_bypass(&self, now: Instant, submission: &Submission, to: &PublicKey) -> bool {
        let is_first = self.find(to, submission.port).is_none();
        is_first || matches!(submission.caller, Caller::Request { until, .. } if until == now)
    }

    pub(super) fn push(
        &mut self,
        submission: Submission,
        message: &Outgoing<'_>,
    ) -> Result<(), Refusal> {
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
        if let Caller::Request { until, .. } = caller {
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

    /// Lends out the queues, if a message in them may find room now. [Put them back](Self::put_back) afterwards.
    #[inline]
    pub(super) fn take_ready(&mut self) -> Option<Vec<Queue>> {
        let is_ready = self.may_have_room && !self.queues.is_empty();
        is_ready.then(|| core::mem::take(&mut self.queues))
    }

    pub(super) fn put_back(&mut self, mut queues: Vec<Queue>, has_moved: bool) {
        queues.retain(|queue| !queue.waiting.is_empty());
        if queues.is_empty() {
            self.expire_at = None;
        }
        self.queues = queues;
        // The outputs that a message has made may have been all that stopped the next.
        self.may_have_room = has_moved;
    }

    /// Refuses the requests that have timed out.
    pub(super) fn expire<K: Keys>(&mut self, base: &mut Base<K>, spool: &MaybeSpool) {
        let now = base.now;
        if self.expire_at.is_none_or(|at| now < at) {
            return;
        }
        let is_late = |late: &Submission| matches!(late.caller, Caller::Request { until, .. } if until <= now);
        for (to, submission) in self.remove(&is_late) {
            let table = TableName::Outbox;
            let capacity = base.capacity(table);
            let full = Refusal::Full(Full { table, capacity });
            let error = spool.stalled_queue(now, &to).unwrap_or(full.into());
            submission.answer(&mut base.outputs, Err(error));
        }
    }
}

pub(crate) fn submitted(id: MessageId, given_up: Option<&str>) -> Reply {
    Reply::Submitted(reply::Submitted {
        id: id.into(),
        given_up: given_up.map(Into::into),
    })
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
