//! Bytes in order, in both directions, over live messages. Spec: streams.

mod halves;
mod receive;
mod requests;
mod send;
mod tokens;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use halves::{Incoming, Outgoing};
pub(crate) use requests::MAX_CHUNK;
pub(crate) use send::Open;
use tokens::Tokens;

use crate::sorted::SortedMap;

const MAX_STREAMS: usize = 256;
/// Of those, the most that callers and strangers may have opened: all of them, and each.
const MAX_OF_CALLERS: (usize, usize) = (192, 64);
const MAX_OF_STRANGERS: (usize, usize) = (128, 16);

/// This node's number for a stream. None is used twice.
pub(crate) type StreamId = u64;

/// Why a stream has ended early. The numbers are those of RESET.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Aborted,
    Gone,
    Stale,
    Overtaken,
    NotAllowed,
    Busy,
    Expired,
    Revoked,
    Violation,
    /// The peer has been silent. This is never sent.
    Silent,
}

impl Reason {
    fn from_code(code: u8) -> Self {
        use Reason::{
            Aborted, Busy, Expired, Gone, NotAllowed, Overtaken, Revoked, Stale, Violation,
        };
        let all = [
            Aborted, Gone, Stale, Overtaken, NotAllowed, Busy, Expired, Revoked, Violation,
        ];
        all.get(usize::from(code)).copied().unwrap_or(Aborted)
    }

    pub(crate) const fn text(self) -> &'static str {
        match self {
            Self::Aborted => "the other end has given up",
            Self::Gone | Self::Stale | Self::Overtaken => {
                "the other node does not know the stream; it may have restarted"
            }
            Self::NotAllowed => "there is no such service, or it is not open to this address",
            Self::Busy => "there are too many streams",
            Self::Expired => "the grant has expired",
            Self::Revoked => "the grant was revoked",
            Self::Violation => "one end has broken the protocol",
            Self::Silent => "the other node does not answer",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Failure {
    pub(crate) reason: Reason,
    /// The provider's application has not had the stream, and never will.
    pub(crate) is_unseen: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Opener {
    ThisNode,
    /// One that is listed, or has a grant.
    Known,
    Stranger,
}

#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) peer: PublicKey,
    /// Its number in frames.
    number: u64,
    opener: Opener,
    is_call: bool,
    pub(crate) is_bulk: bool,
    pub(crate) incoming: Incoming,
    pub(crate) outgoing: Outgoing,
    /// The peer has the stream.
    pub(crate) is_accepted: bool,
    /// No bytes leave until then.
    waits_for_acceptance: bool,
    pub(crate) failure: Option<Failure>,
    /// The peer has to be told of the failure.
    owes_reset: bool,
    owes_credit: bool,
    done_is_sent: bool,
    /// Its owner has let go. It stays until its frames are proven.
    is_released: bool,
    /// Payloads that go before any new one.
    queued: VecDeque<Vec<u8>>,
    in_flight: u32,
    /// Some of those are too long for relays.
    has_long_frames: bool,
    short_until: Instant,
    opened: Instant,
    /// When a frame or a proof last came.
    heard: Instant,
    /// When a proof last came, or the first of the frames in flight left.
    moved: Instant,
}

impl Stream {
    fn new(now: Instant, peer: PublicKey, number: u64, opener: Opener, is_call: bool) -> Self {
        let is_accepted = opener != Opener::ThisNode;
        Self {
            peer,
            number,
            opener,
            is_call,
            is_bulk: false,
            incoming: Incoming::default(),
            outgoing: Outgoing::default(),
            is_accepted,
            waits_for_acceptance: false,
            failure: None,
            owes_reset: false,
            owes_credit: is_accepted,
            done_is_sent: false,
            is_released: false,
            queued: VecDeque::new(),
            in_flight: 0,
            has_long_frames: false,
            short_until: now,
            opened: now,
            heard: now,
            moved: now,
        }
    }

    /// Ends it at this end, and tells the peer. Spec STR-9.
    pub(crate) const fn reset(&mut self, reason: Reason, is_unseen: bool) {
        if self.failure.is_none() {
            (self.failure, self.owes_reset) = (Some(Failure { reason, is_unseen }), true);
        }
    }

    /// For how long it has waited for a proof.
    pub(crate) fn silence(&self, now: Instant) -> Span {
        if self.in_flight == 0 && self.queued.is_empty() {
            Span::ZERO
        } else {
            now.since(self.moved)
        }
    }

    /// Why nothing more can be read, once all that has arrived has been. Spec STR-14.
    pub(crate) fn read_failure(&self) -> Option<Failure> {
        self.failure
            .filter(|_| self.incoming.available() == 0 && !self.incoming.is_complete())
    }
}

#[derive(Debug)]
pub(crate) struct Streams {
    /// Boxed, since a stream is taken out and put back whenever it sends.
    all: SortedMap<StreamId, Box<Stream>>,
    by_number: SortedMap<(PublicKey, u64), StreamId>,
    last_id: StreamId,
    /// The stream that has sent last.
    turn: StreamId,
    pub(crate) tokens: Tokens,
    /// The streams that the application has, with its requests.
    handed: SortedMap<StreamId, requests::Waiting>,
    sweep_at: Option<Instant>,
}

impl Streams {
    pub(crate) const fn new(rng: Drbg, now: Instant) -> Self {
        Self {
            all: SortedMap::new(),
            by_number: SortedMap::new(),
            last_id: 0,
            turn: 0,
            tokens: Tokens::new(rng, now),
            handed: SortedMap::new(),
            sweep_at: None,
        }
    }

    pub(crate) fn get(&mut self, id: StreamId) -> Option<&mut Stream> {
        self.all.get_mut(&id).map(Box::as_mut)
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.sweep_at
    }

    fn has_room(&self, peer: &PublicKey, opener: Opener) -> bool {
        let is_below = |(all, each), which: fn(Opener) -> bool| {
            let streams = || self.all.values().filter(|stream| which(stream.opener));
            streams().count() < all
                && streams().filter(|stream| stream.peer == *peer).count() < each
        };
        self.all.len() < MAX_STREAMS
            && (opener == Opener::ThisNode
                || is_below(MAX_OF_CALLERS, |opener| opener != Opener::ThisNode))
            && (opener != Opener::Stranger
                || is_below(MAX_OF_STRANGERS, |opener| opener == Opener::Stranger))
    }

    fn insert(&mut self, stream: Stream) -> StreamId {
        self.last_id += 1;
        self.by_number
            .insert((stream.peer, stream.number), self.last_id);
        self.all.insert(self.last_id, Box::new(stream));
        self.last_id
    }

    /// Lets go of a stream. What was written still leaves if its end was written too. Otherwise the stream is reset.
    pub(crate) fn release(&mut self, id: StreamId) {
        if let Some(stream) = self.get(id) {
            stream.is_released = true;
            if !stream.outgoing.has_ended {
                stream.reset(Reason::Aborted, false);
            }
        }
    }

    pub(crate) fn abort(&mut self, id: StreamId, reason: Reason, is_unseen: bool) {
        if let Some(stream) = self.get(id) {
            stream.reset(reason, is_unseen);
            stream.is_released = true;
        }
    }

    /// Spec SRV-8.
    pub(crate) fn drop_peer(&mut self, peer: &PublicKey) {
        let streams = self.all.values_mut().filter(|stream| stream.peer == *peer);
        streams.for_each(|stream| stream.reset(Reason::Aborted, false));
    }

    /// A frame was proven, or has come back.
    pub(crate) fn note_settled(&mut self, now: Instant, id: StreamId, unproven: Option<Vec<u8>>) {
        if let Some(stream) = self.get(id) {
            stream.in_flight -= 1;
            stream.has_long_frames &= stream.in_flight > 0;
            match unproven {
                Some(payload) => stream.queued.push_back(payload),
                None => (stream.heard, stream.moved) = (now, now),
            }
        }
    }
}
