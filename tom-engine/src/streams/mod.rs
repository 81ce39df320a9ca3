//! Bytes in order, in both directions, over live messages. Spec: streams.
//!
//! This room holds every stream that the node has opened or admitted. It knows nothing of what a stream is for: its
//! owner, which is a service, a transfer or the application, reads and writes it by its id and releases it at the end.
//!
//! What must stay true:
//! - An OPEN is admitted at most once, however often it arrives. The [tokens] see to that.
//! - A failure is *unseen* only if the provider's application has not used the stream, and never will. A caller relies
//!   on that to say that a call has not run.
//! - Unread bytes never exceed the credit that this node has given, and all of them together are bounded.
//! - Whoever changes a stream gets it from [`Streams::get`] or marks it, since a [round] skips all others.

mod credit;
mod halves;
mod limits;
mod peer;
mod reason;
mod receive;
mod requests;
mod round;
mod send;
mod stream;
#[cfg(test)]
mod tests;
mod tokens;
mod turns;

use alloc::boxed::Box;
use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;

use crate::context::Context;
use crate::sorted::{SortedMap, SortedSet};
use limits::Usage;
pub(crate) use limits::{Kind, Limits, is_within_share};
use peer::Peer;
pub(crate) use reason::{Failure, Reason};
pub(crate) use receive::Caller;
pub(crate) use requests::MAX_CHUNK;
pub(crate) use send::Open;
pub(crate) use stream::Stream;
use tokens::Tokens;

/// This node's number for a stream. None is used twice.
pub(crate) type StreamId = u64;

#[derive(Debug)]
pub(crate) struct Streams {
    /// This includes streams that have failed, and released ones whose last frames are not proven yet. They are boxed,
    /// since an insertion or a removal moves the others.
    all: SortedMap<StreamId, Box<Stream>>,
    by_number: SortedMap<(PublicKey, u64), StreamId>,
    last_id: StreamId,
    limits: Limits,
    usage: Usage,
    /// Those that have a stream, or have just answered BUSY.
    peers: SortedMap<PublicKey, Box<Peer>>,
    /// The peers that have something to send, in the order of their turns.
    turns: VecDeque<PublicKey>,
    /// The streams that may have changed since they were last looked at.
    changed: Vec<StreamId>,
    /// The providers that have sent a token, or have room again for a stream that waits.
    ready_providers: Vec<PublicKey>,
    pub(crate) tokens: Tokens,
    /// The streams that the application has accepted or connected and not closed, with its waiting requests. Those of
    /// transfers and of this node's own calls are not among them.
    handed: SortedMap<StreamId, requests::Waiting>,
    sweep_at: Option<Instant>,
}

impl Streams {
    pub(crate) fn new(limits: Limits, rng: Drbg, now: Instant) -> Self {
        Self {
            all: SortedMap::new(),
            by_number: SortedMap::new(),
            last_id: 0,
            limits,
            usage: Usage::default(),
            peers: SortedMap::new(),
            turns: VecDeque::new(),
            changed: Vec::new(),
            ready_providers: Vec::new(),
            tokens: Tokens::new(rng, now),
            handed: SortedMap::new(),
            sweep_at: None,
        }
    }

    pub(crate) const fn is_idle(&self) -> bool {
        self.peers.is_empty() && self.ready_providers.is_empty() && self.sweep_at.is_none()
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.sweep_at
    }

    /// The stream counts as changed.
    pub(crate) fn get(&mut self, id: StreamId) -> Option<&mut Stream> {
        let stream = self.all.get_mut(&id)?;
        if !core::mem::replace(&mut stream.has_changed, true) {
            self.changed.push(id);
        }
        Some(stream)
    }

    fn mark_changed(&mut self, id: StreamId) {
        self.get(id);
    }

    /// The streams that may have changed in this round.
    pub(crate) fn changed(&self) -> &[StreamId] {
        &self.changed
    }

    /// The providers about which this round has news for a call or a connection that is under way.
    pub(crate) fn providers_with_news(&self) -> SortedSet<PublicKey> {
        let changed = self.changed.iter().filter_map(|id| self.all.get(id));
        let awaited = changed.filter(|stream| stream.is_awaited);
        let providers = awaited.map(|stream| stream.peer);
        providers
            .chain(self.ready_providers.iter().copied())
            .collect()
    }

    fn usage_of(&self, peer: &PublicKey) -> Usage {
        self.peers
            .get(peer)
            .map(|peer| peer.usage)
            .unwrap_or_default()
    }

    fn insert(&mut self, now: Instant, stream: Stream) -> StreamId {
        self.last_id += 1;
        let id = self.last_id;
        let peer = self.peers.entry(stream.peer);
        peer.or_insert_with(|| Box::new(Peer::new(now)));
        self.by_number.insert((stream.peer, stream.wire_number), id);
        self.all.insert(id, Box::new(stream));
        self.mark_changed(id);
        self.recount(now, id);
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
    pub(crate) fn drop_peers(&mut self, is_chosen: &dyn Fn(&PublicKey) -> bool) {
        self.reset_where(&|stream| is_chosen(&stream.peer));
    }

    /// Resets the streams that still have an owner. Returns whether any stream is left.
    pub(crate) fn reset_all(&mut self) -> bool {
        self.reset_where(&|stream| !stream.is_released);
        !self.all.is_empty()
    }

    fn reset_where(&mut self, is_chosen: &dyn Fn(&Stream) -> bool) {
        let chosen = self.all.iter().filter(|(_, stream)| is_chosen(stream));
        let ids: Vec<StreamId> = chosen.map(|(id, _)| *id).collect();
        for id in ids {
            if let Some(stream) = self.get(id) {
                stream.reset(Reason::Aborted);
            }
        }
    }

    /// Takes the frames that were proven, or have come back.
    pub(crate) fn take_settled(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        while let Some(settled) = cx.news().settled.pop_front() {
            let Some(stream) = self.get(settled.stream) else {
                continue;
            };
            let key = stream.peer;
            let is_proven = settled.unproven.is_none();
            stream.note_settled(now, settled);
            if is_proven && let Some(peer) = self.peers.get_mut(&key) {
                peer.note_heard(now);
            }
        }
    }
}
