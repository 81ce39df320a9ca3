//! A call or a connection, from its first provider to its outcome. Spec: services, "Calls".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};

use crate::Engine;
use crate::api::{Hex, Outcome, Reply, RequestError, RequestId, reply};
use crate::streams::{Failure, MAX_CHUNK, Open, Reason, StreamId};
use crate::wire::name::ServiceId;

pub(super) const MAX_PROVIDERS: usize = 64;
const NEXT_AFTER: Span = Span::from_millis(500);
/// One of several providers is used without asking if it was heard within this time.
const FRESH: Span = Span::from_secs(2);
/// So often a stream that has not run is opened again with the same provider.
const MAX_REOPENINGS: u8 = 4;

/// Who waits for the outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    Request(RequestId),
    Transfer([u8; 8]),
}

#[derive(Debug)]
pub(super) struct Call {
    pub(super) request: Vec<u8>,
    pub(super) reply: Vec<u8>,
    pub(super) is_idempotent: bool,
}

#[derive(Debug)]
pub(crate) struct Attempt {
    owner: Owner,
    service: ServiceId,
    pub(super) grant: Vec<u8>,
    pub(super) call: Option<Call>,
    /// The lookup that is to name the providers.
    pub(super) lookup: Option<u64>,
    untried: VecDeque<PublicKey>,
    asked: Vec<PublicKey>,
    ask_at: Instant,
    deadline: Instant,
    stream: Option<(StreamId, PublicKey)>,
    reopenings: u8,
    /// The last provider that may have run the call.
    doubt: Option<PublicKey>,
    reason: Option<Reason>,
}

impl Attempt {
    pub(crate) fn new(
        now: Instant,
        owner: Owner,
        service: ServiceId,
        providers: VecDeque<PublicKey>,
        patience: Span,
    ) -> Self {
        Self {
            owner,
            service,
            grant: Vec::new(),
            call: None,
            lookup: None,
            untried: providers,
            asked: Vec::new(),
            ask_at: now,
            deadline: now.plus(patience),
            stream: None,
            reopenings: 0,
            doubt: None,
            reason: None,
        }
    }

    pub(super) fn deadline(&self) -> Instant {
        self.deadline.min(self.ask_at)
    }

    /// Spec SRV-4.
    fn may_repeat(&self) -> bool {
        self.call.as_ref().is_none_or(|call| call.is_idempotent)
    }

    fn note_doubt(&mut self, provider: PublicKey) {
        self.doubt = self.call.as_ref().map(|_| provider);
    }
}

/// What an attempt has come to.
enum End {
    Connected(StreamId, PublicKey),
    Replied(PublicKey),
    Failed,
}

impl<K: Keys> Engine<K> {
    pub(crate) fn add_attempt(&mut self, attempt: Attempt) {
        self.services.attempts.push(attempt);
        self.live.is_due = true;
    }

    pub(crate) fn cancel_attempt(&mut self, owner: Owner) {
        for attempt in self
            .services
            .attempts
            .extract_if(.., |attempt| attempt.owner == owner)
        {
            attempt
                .stream
                .into_iter()
                .for_each(|(id, _)| self.streams.abort(id, Reason::Aborted, false));
            self.live.is_due = true;
        }
    }

    pub(crate) fn providers_found(
        &mut self,
        lookup: u64,
        providers: impl Iterator<Item = PublicKey>,
    ) {
        if let Some(attempt) = self
            .services
            .attempts
            .iter_mut()
            .find(|attempt| attempt.lookup == Some(lookup))
        {
            (attempt.lookup, attempt.ask_at) = (None, self.now);
            attempt.untried.extend(providers.take(MAX_PROVIDERS));
        }
    }

    pub(crate) fn continue_attempts(&mut self) {
        let unix_ms = self.unix_ms();
        self.streams.tokens.note_clock(self.now, unix_ms);
        for mut attempt in core::mem::take(&mut self.services.attempts) {
            match self
                .watch_stream(&mut attempt)
                .or_else(|| self.try_providers(&mut attempt))
            {
                Some(end) => self.end_attempt(attempt, end),
                None => self.services.attempts.push(attempt),
            }
        }
    }

    /// Spec SRV-3.
    fn watch_stream(&mut self, attempt: &mut Attempt) -> Option<End> {
        let (id, provider) = attempt.stream?;
        let stream = self.streams.get(id)?;
        match &mut attempt.call {
            Some(call) => {
                let is_whole = stream.incoming.read(usize::MAX, &mut call.reply);
                if call.reply.len() > MAX_CHUNK {
                    stream.reset(Reason::Violation, false);
                } else if is_whole {
                    self.streams.release(id);
                    return Some(End::Replied(provider));
                }
            }
            None if stream.is_accepted
                && !stream.failure.is_some_and(|failure| failure.is_unseen) =>
            {
                return Some(End::Connected(id, provider));
            }
            None => {}
        }
        let Failure { reason, is_unseen } = stream.failure?;
        self.streams.release(id);
        (attempt.stream, attempt.reason, attempt.ask_at) = (None, Some(reason), self.now);
        if !is_unseen {
            attempt.note_doubt(provider);
        }
        if matches!(reason, Reason::Stale | Reason::Overtaken)
            && attempt.reopenings < MAX_REOPENINGS
        {
            attempt.reopenings += 1;
            attempt.untried.push_front(provider);
        }
        (!is_unseen && !attempt.may_repeat()).then_some(End::Failed)
    }

    /// Spec SRV-5.
    fn try_providers(&mut self, attempt: &mut Attempt) -> Option<End> {
        let (now, is_due) = (self.now, attempt.ask_at <= self.now);
        let has_nobody = attempt.stream.is_none()
            && attempt.lookup.is_none()
            && attempt.asked.is_empty()
            && attempt.untried.is_empty();
        if attempt.deadline <= now || has_nobody {
            return Some(End::Failed);
        }
        if is_due {
            attempt.ask_at = now.plus(NEXT_AFTER);
        }
        if let Some((id, provider)) = attempt.stream {
            let silence = self.streams.get(id)?.silence(now);
            if is_due && silence >= FRESH {
                // If it has lost the session, this brings a new one.
                self.ask_provider(provider);
            }
            (silence >= NEXT_AFTER && attempt.may_repeat()).then_some(())?;
        }
        if is_due {
            attempt.asked.extend(attempt.untried.pop_front());
        }
        let is_alone = attempt.asked.len() + attempt.untried.len() == 1 && attempt.stream.is_none();
        let is_ready = |provider: &PublicKey| {
            self.streams
                .tokens
                .heard(provider)
                .is_some_and(|heard| is_alone || now.since(heard) < FRESH)
        };
        match attempt.asked.iter().position(is_ready) {
            Some(at) => self.open_for(attempt, at),
            None if is_due => attempt
                .asked
                .iter()
                .for_each(|provider| self.ask_provider(*provider)),
            None => {}
        }
        None
    }

    /// Without room it tries again later.
    fn open_for(&mut self, attempt: &mut Attempt, at: usize) {
        let (provider, left) = (
            attempt.asked[at],
            attempt.deadline.since(self.now).as_millis(),
        );
        let open = Open {
            service: attempt.service,
            is_call: attempt.call.is_some(),
            // A stream waits for the application for as long as its caller keeps it.
            patience: attempt
                .call
                .as_ref()
                .map_or(0, |_| u32::try_from(left).unwrap_or(u32::MAX)),
            grant: &attempt.grant,
            waits_for_acceptance: attempt.reason == Some(Reason::Overtaken),
        };
        let Some(id) = self.open_stream(provider, open) else {
            attempt.reason = Some(Reason::Busy);
            return;
        };
        attempt.asked.remove(at);
        attempt.ask_at = self.now.plus(NEXT_AFTER);
        if let Some((silent, provider)) = attempt.stream.replace((id, provider)) {
            self.streams.abort(silent, Reason::Aborted, false);
            attempt.note_doubt(provider);
        }
        if let Some((call, stream)) = attempt.call.as_mut().zip(self.streams.get(id)) {
            call.reply.clear();
            stream.outgoing.write(&call.request, true);
        }
        self.note_contact(provider);
    }

    fn end_attempt(&mut self, mut attempt: Attempt, end: End) {
        let is_waiting = attempt.stream.is_some() || !attempt.asked.is_empty();
        if let (End::Failed, Some((id, provider))) = (&end, attempt.stream) {
            self.streams.abort(id, Reason::Aborted, false);
            attempt.note_doubt(provider);
            attempt.reason = None;
        }
        let why = match attempt.reason {
            Some(reason) => reason.text(),
            None if is_waiting => "no answer has come in time",
            None => "no provider was found",
        };
        let request = match (attempt.owner, &end) {
            (Owner::Request(request), _) => request,
            (Owner::Transfer(transfer), End::Connected(id, _)) => {
                return self.transfers.connected(transfer, Ok(*id));
            }
            (Owner::Transfer(transfer), End::Replied(_) | End::Failed) => {
                return self.transfers.connected(transfer, Err(attempt.reason));
            }
        };
        let called = |outcome, reply, provider: Option<PublicKey>, reason: Option<&str>| {
            Ok(Reply::Called(reply::Called {
                outcome,
                hex: Hex(reply),
                provider: provider.map(Into::into),
                reason: reason.map(Into::into),
            }))
        };
        let result = match (end, attempt.call) {
            (End::Connected(stream, provider), _) => {
                self.streams.hand_over(stream);
                Ok(Reply::Connected(reply::Connected {
                    stream,
                    provider: provider.into(),
                }))
            }
            (End::Replied(provider), Some(call)) => {
                called(Outcome::Replied, call.reply, Some(provider), None)
            }
            (End::Failed, Some(_)) if attempt.doubt.is_some() => {
                called(Outcome::Unknown, Vec::new(), attempt.doubt, Some(why))
            }
            (End::Failed, Some(_)) => called(Outcome::Refused, Vec::new(), None, Some(why)),
            (End::Failed | End::Replied(_), None) => Err(RequestError::NotConnected(why.into())),
        };
        self.reply(request, result);
    }
}
