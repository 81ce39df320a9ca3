//! Bytes in order, in both directions, over live messages. Spec: streams.
//!
//! This room holds every stream that the node has opened or admitted. It knows nothing of what a stream is for: its
//! owner, which is a service, a transfer or the application, reads and writes it by its id and releases it at the end.
//!
//! What must stay true:
//! - An OPEN is admitted at most once, however often it arrives. The [tokens] see to that.
//! - A failure is *unseen* only if the provider's application has not had the stream, and never will. A caller relies
//!   on that to say that a call has not run.
//! - Unread bytes never exceed the credit that this node has given, and all credit together is bounded.

mod halves;
mod reason;
mod receive;
mod requests;
mod send;
mod stream;
#[cfg(test)]
mod tests;
mod tokens;

use alloc::boxed::Box;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use crate::context::{Context, Settled};
use crate::sorted::SortedMap;
pub(crate) use reason::{Failure, Reason};
pub(crate) use receive::Caller;
pub(crate) use requests::MAX_CHUNK;
pub(crate) use send::Open;
use stream::Opener;
pub(crate) use stream::Stream;
use tokens::Tokens;

const MAX_STREAMS: usize = 256;
/// Callers leave a quarter of the table to this node's own streams, and strangers leave another to known callers.
const SHARE_OF_CALLERS: Share = Share { all: 192, each: 64 };
const SHARE_OF_STRANGERS: Share = Share { all: 128, each: 16 };

/// The most streams that one kind of peer may have opened.
struct Share {
    all: usize,
    each: usize,
}

/// This node's number for a stream. None is used twice.
pub(crate) type StreamId = u64;

#[derive(Debug)]
pub(crate) struct Streams {
    /// This includes streams that have failed, and released ones whose last frames are not proven yet. They are boxed,
    /// since a stream is taken out and put back whenever it sends.
    all: SortedMap<StreamId, Box<Stream>>,
    by_number: SortedMap<(PublicKey, u64), StreamId>,
    last_id: StreamId,
    /// The stream that has sent last.
    turn: StreamId,
    pub(crate) tokens: Tokens,
    /// The streams that the application has accepted or connected and not closed, with its waiting requests. Those of
    /// transfers and of this node's own calls are not among them.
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

    pub(crate) const fn is_idle(&self) -> bool {
        self.all.is_empty() && self.sweep_at.is_none()
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.sweep_at
    }

    pub(crate) fn get(&mut self, id: StreamId) -> Option<&mut Stream> {
        self.all.get_mut(&id).map(Box::as_mut)
    }

    fn has_room(&self, peer: &PublicKey, opener: Opener) -> bool {
        let callers_have_room =
            || self.is_below(&SHARE_OF_CALLERS, peer, |by| by != Opener::ThisNode);
        let strangers_have_room =
            || self.is_below(&SHARE_OF_STRANGERS, peer, |by| by == Opener::Stranger);
        self.all.len() < MAX_STREAMS
            && match opener {
                Opener::ThisNode => true,
                Opener::Known => callers_have_room(),
                Opener::Stranger => callers_have_room() && strangers_have_room(),
            }
    }

    fn is_below(&self, share: &Share, peer: &PublicKey, counts: fn(Opener) -> bool) -> bool {
        let counted = self.all.values().filter(|stream| counts(stream.opener));
        let of_peer = counted.clone().filter(|stream| stream.peer == *peer);
        counted.count() < share.all && of_peer.count() < share.each
    }

    fn insert(&mut self, stream: Stream) -> StreamId {
        self.last_id += 1;
        let id = self.last_id;
        self.by_number.insert((stream.peer, stream.wire_number), id);
        self.all.insert(id, Box::new(stream));
        id
    }

    /// Lets go of a stream. What was written still leaves if its end was written too. Otherwise the stream is reset.
    pub(crate) fn release(&mut self, id: StreamId) {
        if let Some(stream) = self.get(id) {
            stream.is_released = true;
            if !stream.outgoing.has_ended {
                stream.reset(Reason::Aborted);
            }
        }
    }

    /// Resets a stream, and lets go of it.
    pub(crate) fn abort(&mut self, id: StreamId, reason: Reason) {
        self.release_with(id, Failure::seen(reason));
    }

    /// The same for a stream that the application has not had. Its caller learns that nothing has run.
    pub(crate) fn abort_unseen(&mut self, id: StreamId, reason: Reason) {
        self.release_with(id, Failure::unseen(reason));
    }

    fn release_with(&mut self, id: StreamId, failure: Failure) {
        if let Some(stream) = self.get(id) {
            stream.fail(failure);
            stream.is_released = true;
        }
    }

    /// Resets the streams of a peer that is blocked. Spec SRV-8.
    pub(crate) fn drop_peer(&mut self, peer: &PublicKey) {
        for stream in self.all.values_mut() {
            if stream.peer == *peer {
                stream.reset(Reason::Aborted);
            }
        }
    }

    /// Resets the streams that still have an owner. Returns whether any stream is left.
    pub(crate) fn reset_all(&mut self) -> bool {
        for stream in self.all.values_mut() {
            if !stream.is_released {
                stream.reset(Reason::Aborted);
            }
        }
        !self.all.is_empty()
    }

    /// Takes the frames that were proven, or have come back.
    pub(crate) fn take_settled(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        while let Some(Settled { stream, unproven }) = cx.news().settled.pop_front() {
            if let Some(stream) = self.get(stream) {
                stream.note_settled(now, unproven);
            }
        }
    }
}
