//! A call or a connection, from its first provider to its outcome. Spec: services, "Calls".
//!
//! Providers are *asked* one after another, each a moment after the last, and the first that answers gets the stream.
//! Asking runs nothing, so it is always safe. A second stream is opened only if the first cannot have run the call, or
//! the call may be repeated. An attempt that finds no room, here or at a provider, waits until its deadline.

use alloc::collections::VecDeque;
use alloc::string::String;
use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Services;
use crate::api::{Code, Hex, Outcome, Reply, RequestError, RequestId, reply, stream_text};
use crate::context::Context;
use crate::directory::{Directory, Finding, Name};
use crate::sorted::{SortedMap, SortedSet};
use crate::streams::{Failure, Kind, MAX_CHUNK, Open, Reason, StreamId, Streams, is_within_share};
use crate::wire::hash;
use crate::wire::name::ServiceId;

/// The most calls and connections that the application may have under way.
const MAX_ATTEMPTS: usize = 4_096;
pub(super) const MAX_PROVIDERS: usize = 64;
/// A provider has this long to answer before the next is asked too.
const NEXT_AFTER: Span = Span::from_millis(500);
/// One of several providers is used without asking if it was heard within this time.
const FRESH: Span = Span::from_secs(2);
/// A stream that has not run is opened again with the same provider at most this many times.
const MAX_REOPENINGS: u8 = 4;

/// Who waits for the outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Owner {
    Request(RequestId),
    /// The transfer with this id.
    Transfer([u8; 8]),
}

/// The outcome of a transfer's attempt.
#[derive(Debug)]
pub(crate) struct ConnectOutcome {
    pub(crate) transfer: [u8; 8],
    /// An error has no reason if the provider has not answered.
    pub(crate) stream: Result<StreamId, Option<Reason>>,
}

#[derive(Debug)]
pub(super) struct Call {
    pub(super) request: Vec<u8>,
    pub(super) reply: Vec<u8>,
    pub(super) is_idempotent: bool,
}

#[derive(Clone, Copy, Debug)]
struct Opened {
    stream: StreamId,
    provider: PublicKey,
}

/// What an attempt has come to.
enum End {
    Connected(Opened),
    Replied(PublicKey),
    Failed,
}

/// Whose share of the table an attempt takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Party {
    /// The first that it names.
    Provider(PublicKey),
    /// One whose providers the directory is to name.
    Service(ServiceId),
}

/// How far the search for an attempt's providers has come.
#[derive(Debug)]
pub(super) enum Search {
    /// The directory has had no room for it yet.
    Waiting { name: Name, tags: Vec<String> },
    /// This lookup is to name them.
    Running(u64),
}

impl Search {
    pub(super) fn begin(
        cx: &dyn Context,
        directory: &mut Directory,
        name: Name,
        tags: &[String],
    ) -> Result<Self, RequestError> {
        match directory.look_for(cx, name, tags) {
            Ok(lookup) => Ok(Self::Running(lookup)),
            Err(RequestError::Refused(Refusal::Backpressure)) => Ok(Self::Waiting {
                name,
                tags: tags.into(),
            }),
            Err(error) => Err(error),
        }
    }
}

#[derive(Debug)]
pub(super) struct Attempt {
    owner: Owner,
    party: Party,
    service: ServiceId,
    pub(super) grant: Vec<u8>,
    /// `None` for a connection.
    pub(super) call: Option<Call>,
    pub(super) search: Option<Search>,
    pub(super) untried: VecDeque<PublicKey>,
    asked: Vec<PublicKey>,
    ask_at: Instant,
    deadline: Instant,
    /// By how much slow ways have moved the deadline. `None`: the user has set it, so it stays.
    pub(super) slack: Option<Span>,
    opened: Option<Opened>,
    reopenings: u8,
    /// A SEGMENT has come before its OPEN. Spec STR-10.
    was_overtaken: bool,
    /// The last provider that may have run the call.
    doubt: Option<PublicKey>,
    /// Why the last stream has failed, or could not be opened.
    reason: Option<Reason>,
}

impl Attempt {
    pub(super) const fn new(
        now: Instant,
        owner: Owner,
        party: Party,
        service: ServiceId,
        patience: Span,
    ) -> Self {
        Self {
            owner,
            party,
            service,
            grant: Vec::new(),
            call: None,
            search: None,
            untried: VecDeque::new(),
            asked: Vec::new(),
            ask_at: now,
            deadline: now.plus(patience),
            slack: Some(Span::ZERO),
            opened: None,
            reopenings: 0,
            was_overtaken: false,
            doubt: None,
            reason: None,
        }
    }

    fn deadline(&self) -> Instant {
        self.deadline.min(self.ask_at)
    }

    const fn kind(&self) -> Kind {
        match (self.owner, &self.call) {
            (Owner::Transfer(_), _) => Kind::File,
            (Owner::Request(_), Some(_)) => Kind::Call,
            (Owner::Request(_), None) => Kind::Plain,
        }
    }

    /// The provider that it keeps busy, or is about to.
    fn provider(&self) -> Option<PublicKey> {
        let next = self.asked.last().or(self.untried.front()).copied();
        self.opened.map(|opened| opened.provider).or(next)
    }

    /// `loads` counts the attempts at each provider. Equals take turns. Spec SRV-26.
    fn begin_with_least_loaded(&mut self, turn: usize, loads: &mut SortedMap<PublicKey, u32>) {
        let count = self.untried.len();
        let places = (0..count).map(|place| (turn % count + place) % count);
        if let Some(first) = places.min_by_key(|place| loads.get(&self.untried[*place])) {
            *loads.entry(self.untried[first]).or_default() += 1;
            self.untried.swap(0, first);
        }
        // In one order for all, a dead provider's whole share would go to the next.
        let draws = hash(&[&(turn as u64).to_le_bytes()]);
        for (place, draw) in (1..count).zip(draws) {
            self.untried
                .swap(place, place + usize::from(draw) % (count - place));
        }
    }

    fn waits_for_any(&self, providers: &SortedSet<PublicKey>) -> bool {
        let opened = self.opened.as_ref().map(|opened| &opened.provider);
        let mut awaited = self.asked.iter().chain(opened);
        awaited.any(|provider| providers.contains(provider))
    }

    fn retry_search(&mut self, cx: &mut dyn Context, directory: &mut Directory) {
        if let Some(Search::Waiting { name, tags }) = &self.search
            && let Ok(lookup) = directory.look_for(cx, *name, tags)
        {
            self.search = Some(Search::Running(lookup));
            // The directory has had its turn in this round.
            cx.wake();
        }
    }

    /// Spec SRV-4.
    fn may_repeat(&self) -> bool {
        self.call.as_ref().is_none_or(|call| call.is_idempotent)
    }

    const fn note_doubt(&mut self, provider: PublicKey) {
        if self.call.is_some() {
            self.doubt = Some(provider);
        }
    }

    /// Returns its end, once it has one.
    fn run(&mut self, cx: &mut dyn Context, streams: &mut Streams) -> Option<End> {
        if let Some(opened) = self.opened
            && let Some(end) = self.watch(cx.now(), streams, opened)
        {
            return Some(end);
        }
        self.allow_for_slow_ways(cx);
        let has_nobody = self.opened.is_none()
            && self.search.is_none()
            && self.asked.is_empty()
            && self.untried.is_empty();
        if has_nobody || self.deadline <= cx.now() {
            return Some(End::Failed);
        }
        self.try_providers(cx, streams);
        None
    }

    /// A handshake, a token and a reply each need a round trip. Spec CAR-27.
    fn allow_for_slow_ways(&mut self, cx: &mut dyn Context) {
        let Some((allowed, provider)) = self.slack.zip(self.provider()) else {
            return;
        };
        let needed = cx.long_slack(&provider).times(2).max(allowed);
        let more = Span::from_millis(needed.as_millis() - allowed.as_millis());
        self.deadline = self.deadline.plus(more);
        self.slack = Some(needed);
    }

    /// Looks at its stream, and returns the end that this brings. Spec SRV-3.
    fn watch(&mut self, now: Instant, streams: &mut Streams, opened: Opened) -> Option<End> {
        let stream = streams.get(opened.stream)?;
        if let Some(call) = &mut self.call {
            let is_whole = stream.incoming.read(usize::MAX, &mut call.reply);
            if call.reply.len() > MAX_CHUNK {
                stream.reset(Reason::Violation);
            } else if is_whole {
                streams.release(opened.stream);
                return Some(End::Replied(opened.provider));
            }
        } else {
            // A stream that has failed after the application had it may still have bytes to read.
            let is_refused = stream.failure.is_some_and(|failure| failure.is_unseen);
            if stream.is_accepted && !is_refused {
                stream.is_awaited = false;
                return Some(End::Connected(opened));
            }
        }
        let failure = stream.failure?;
        streams.release(opened.stream);
        self.note_failure(now, opened.provider, failure);
        let may_go_on = failure.is_unseen || self.may_repeat();
        if may_go_on { None } else { Some(End::Failed) }
    }

    fn note_failure(&mut self, now: Instant, provider: PublicKey, failure: Failure) {
        self.opened = None;
        self.reason = Some(failure.reason);
        self.was_overtaken = failure.reason == Reason::Overtaken;
        self.ask_at = now;
        if !failure.is_unseen {
            self.note_doubt(provider);
        }
        // These two say nothing against the provider: it has restarted, or the frames came in the wrong order.
        let is_mishap = matches!(failure.reason, Reason::Stale | Reason::Overtaken);
        if is_mishap && self.reopenings < MAX_REOPENINGS {
            self.reopenings += 1;
            self.untried.push_front(provider);
        } else if failure == Failure::unseen(Reason::Busy) {
            // The streams hold the next OPEN back until it has a chance. Spec SRV-21.
            self.untried.push_back(provider);
        }
    }

    /// Asks the next provider when it is time, and opens a stream to the first that is there. Spec SRV-5.
    fn try_providers(&mut self, cx: &mut dyn Context, streams: &mut Streams) {
        let now = cx.now();
        let is_due = self.ask_at <= now;
        if is_due {
            self.ask_at = now.plus(NEXT_AFTER);
        }
        if let Some(opened) = self.opened {
            let mut stream = streams.get(opened.stream);
            let has_others = !self.untried.is_empty() || !self.asked.is_empty();
            if let Some(stream) = stream.as_mut().filter(|_| has_others && self.may_repeat()) {
                let half_of_rest = Span::from_millis(self.deadline.since(now).as_millis() / 2);
                stream.probe_after(now, half_of_rest.max(FRESH));
            }
            let silence = stream.map_or(Span::ZERO, |stream| stream.silence(now));
            if is_due && silence >= FRESH.plus(cx.short_slack(&opened.provider)) {
                // If it has lost the session, this brings a new one.
                streams.ask_provider(cx, opened.provider);
            }
            if silence < NEXT_AFTER || !self.may_repeat() {
                return;
            }
        }
        if is_due {
            self.asked.extend(self.untried.pop_front());
        }
        // With only one provider there is no choice to make, so any token will do.
        let is_alone = self.asked.len() + self.untried.len() == 1 && self.opened.is_none();
        let is_there = |provider: &PublicKey| {
            let heard = streams.tokens.heard(provider);
            heard.is_some_and(|heard| is_alone || now.since(heard) < FRESH)
        };
        let present: Vec<PublicKey> = self.asked.iter().copied().filter(is_there).collect();
        for provider in &present {
            match self.open(cx, streams, *provider) {
                Ok(()) => return,
                Err(reason) => self.reason = Some(reason),
            }
        }
        if is_due {
            for provider in self.asked.iter().filter(|asked| !present.contains(asked)) {
                streams.ask_provider(cx, *provider);
            }
        }
    }

    /// Opens a stream to one of the providers that were asked. An error says what it has to wait for.
    fn open(
        &mut self,
        cx: &mut dyn Context,
        streams: &mut Streams,
        provider: PublicKey,
    ) -> Result<(), Reason> {
        let now = cx.now();
        let patience = match self.call {
            Some(_) => u32::try_from(self.deadline.since(now).as_millis()).unwrap_or(u32::MAX),
            // A stream waits for the application for as long as its caller keeps it.
            None => 0,
        };
        let open = Open {
            service: self.service,
            kind: self.kind(),
            patience,
            grant: &self.grant,
            waits_for_acceptance: self.was_overtaken,
        };
        let id = streams.open(cx, provider, open)?;
        self.asked.retain(|asked| *asked != provider);
        self.ask_at = now.plus(NEXT_AFTER);
        self.give_up_stream(streams);
        self.opened = Some(Opened {
            stream: id,
            provider,
        });
        if let Some(stream) = streams.get(id) {
            stream.is_awaited = true;
            if let Some(call) = &mut self.call {
                call.reply.clear();
                stream.outgoing.write(&call.request, true);
            }
        }
        cx.note_traffic(provider);
        Ok(())
    }

    /// Ends its stream, if it has one. The provider may have run the call by now.
    fn give_up_stream(&mut self, streams: &mut Streams) {
        if let Some(opened) = self.opened.take() {
            streams.abort(opened.stream, Reason::Aborted);
            self.note_doubt(opened.provider);
        }
    }

    /// Lets go of what a failed attempt holds, and returns why it has failed.
    fn fail(&mut self, streams: &mut Streams) -> Code {
        let was_waiting = self.opened.is_some() || !self.asked.is_empty();
        if self.opened.is_some() {
            // The reason is that of an earlier stream.
            self.reason = None;
            self.give_up_stream(streams);
        }
        match self.reason {
            Some(reason) => reason.cause(),
            None if was_waiting => Code::NoAnswer,
            None if matches!(self.search, Some(Search::Waiting { .. })) => Code::Busy,
            None => Code::NoProvider,
        }
    }

    fn into_reply(mut self, streams: &mut Streams, end: End) -> Result<Reply, RequestError> {
        match end {
            End::Connected(Opened { stream, provider }) => {
                streams.hand_over(stream);
                let provider = provider.into();
                Ok(Reply::Connected(reply::Connected { stream, provider }))
            }
            End::Replied(provider) => Ok(Reply::Called(reply::Called {
                outcome: Outcome::Replied,
                hex: Hex(self.call.map(|call| call.reply).unwrap_or_default()),
                provider: Some(provider.into()),
                reason: None,
                code: None,
                retry: false,
            })),
            End::Failed => {
                let code = self.fail(streams);
                let mut why = stream_text(code);
                if self.call.is_none() {
                    return Err(RequestError::NotConnected { code, why });
                }
                if code == Code::ProviderRefused {
                    why = "the service takes no calls; connect to it instead".into();
                }
                let outcome = match self.doubt {
                    Some(_) => Outcome::Unknown,
                    None => Outcome::Refused,
                };
                Ok(Reply::Called(reply::Called {
                    outcome,
                    hex: Hex(Vec::new()),
                    provider: self.doubt.map(Into::into),
                    reason: Some(why),
                    code: Some(code),
                    retry: code.may_retry(),
                }))
            }
        }
    }

    fn into_outcome(
        mut self,
        streams: &mut Streams,
        transfer: [u8; 8],
        end: &End,
    ) -> ConnectOutcome {
        let stream = match end {
            End::Connected(opened) => Ok(opened.stream),
            End::Replied(_) | End::Failed => {
                self.fail(streams);
                Err(self.reason)
            }
        };
        ConnectOutcome { transfer, stream }
    }
}

#[derive(Debug, Default)]
pub(super) struct Attempts {
    /// Oldest first, which is the order in which they get room.
    all: Vec<Attempt>,
    /// None of their timers runs out before this.
    deadline: Option<Instant>,
    /// Counts the attempts that got their providers from the directory.
    turn: usize,
}

impl Attempts {
    pub(super) const fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub(super) const fn deadline(&self) -> Option<Instant> {
        if self.is_empty() { None } else { self.deadline }
    }

    pub(super) fn has_room_for(&self, party: Party) -> bool {
        let of_party = self.all.iter().filter(|attempt| attempt.party == party);
        is_within_share(MAX_ATTEMPTS, self.all.len(), of_party.count())
    }
}

impl Services {
    pub(super) fn add_attempt(&mut self, cx: &mut dyn Context, attempt: Attempt) {
        self.attempts.all.push(attempt);
        self.attempts.deadline = Some(cx.now());
        cx.wake();
    }

    /// Connects a transfer to its peer. A [`ConnectOutcome`] follows, unless the attempt is cancelled.
    pub(crate) fn connect_transfer(
        &mut self,
        cx: &mut dyn Context,
        transfer: [u8; 8],
        service: ServiceId,
        peer: PublicKey,
        patience: Span,
    ) {
        let owner = Owner::Transfer(transfer);
        let mut attempt = Attempt::new(cx.now(), owner, Party::Provider(peer), service, patience);
        attempt.untried.push_back(peer);
        self.add_attempt(cx, attempt);
    }

    pub(crate) fn cancel_attempt(
        &mut self,
        cx: &mut dyn Context,
        streams: &mut Streams,
        owner: Owner,
    ) {
        for mut attempt in self
            .attempts
            .all
            .extract_if(.., |attempt| attempt.owner == owner)
        {
            attempt.give_up_stream(streams);
            cx.wake();
        }
    }

    /// Gives the providers to the attempts that wait for them.
    pub(crate) fn take_providers(&mut self, now: Instant, finding: &Finding) {
        let attempts = &mut self.attempts;
        let providers = finding.providers.iter().take(MAX_PROVIDERS);
        let mut loads = SortedMap::<PublicKey, u32>::new();
        for provider in attempts.all.iter().filter_map(Attempt::provider) {
            *loads.entry(provider).or_default() += 1;
        }
        for attempt in &mut attempts.all {
            if matches!(attempt.search, Some(Search::Running(lookup)) if lookup == finding.lookup) {
                attempt.search = None;
                attempt.ask_at = now;
                attempt.untried.extend(providers.clone());
                attempt.begin_with_least_loaded(attempts.turn, &mut loads);
                attempts.turn = attempts.turn.wrapping_add(1);
                attempts.deadline = Some(now);
            }
        }
    }

    /// Takes each attempt that has news or a timer one step further, and replies to the requests whose attempts have
    /// ended. The outcomes for transfers are returned, since this room may not call the one above it.
    pub(crate) fn run_attempts(
        &mut self,
        cx: &mut dyn Context,
        streams: &mut Streams,
        directory: &mut Directory,
    ) -> Vec<ConnectOutcome> {
        let mut connections = Vec::new();
        let Some(deadline) = self.attempts.deadline() else {
            return connections;
        };
        let now = cx.now();
        let providers = streams.providers_with_news();
        if now < deadline && providers.first().is_none() {
            return connections;
        }
        let mut ends = Vec::new();
        let has_ended = |attempt: &mut Attempt| {
            if now < attempt.deadline() && !attempt.waits_for_any(&providers) {
                return false;
            }
            attempt.retry_search(cx, directory);
            let Some(end) = attempt.run(cx, streams) else {
                return false;
            };
            ends.push(end);
            true
        };
        let ended: Vec<Attempt> = self.attempts.all.extract_if(.., has_ended).collect();
        for (attempt, end) in ended.into_iter().zip(ends) {
            match attempt.owner {
                Owner::Request(request) => cx.reply(request, attempt.into_reply(streams, end)),
                Owner::Transfer(id) => connections.push(attempt.into_outcome(streams, id, &end)),
            }
        }
        self.attempts.deadline = self.attempts.all.iter().map(Attempt::deadline).min();
        connections
    }
}
