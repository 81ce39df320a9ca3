//! Opening a stream, and whose turn it is to send. Spec: streams, "Opening", "Limits".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::identity::PublicKey;
use tom_core::time::Span;
use tom_core::wire::port::PortHeader;

use super::stream::{Opener, payload, takes_long};
use super::{Reason, Stream, StreamId, Streams};
use crate::context::Context;
use crate::wire::name::ServiceId;
use crate::wire::stream::Frame;

/// The credit beyond the initial one that all streams of a peer may have, and that of all peers. It bounds the memory
/// that unread bytes take.
const MAX_CREDIT_OF_PEER: u64 = 4 << 20;
const MAX_CREDIT: u64 = 16 << 20;
/// With fewer frames in flight a stream sends its credit, although its peer's share is used up.
const ALWAYS_SENDS_CREDIT_BELOW: u32 = 2;
/// How often the timers of all streams are looked at.
const SWEEP: Span = Span::from_secs(1);

/// What an OPEN asks for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Open<'a> {
    pub(crate) service: ServiceId,
    pub(crate) is_call: bool,
    /// For how many milliseconds it may wait for the application, or 0 for as long as its caller keeps it.
    pub(crate) patience: u32,
    pub(crate) grant: &'a [u8],
    /// No bytes follow until the provider has admitted it.
    pub(crate) waits_for_acceptance: bool,
}

/// Sends a frame that is not repeated.
pub(super) fn send_loose(cx: &mut dyn Context, to: PublicKey, flags: u8, frame: Frame<'_>) {
    cx.send_loose(to, &payload(flags, frame, 0));
}

impl Streams {
    /// Asks a provider for a token, or whether it is there, unless it has just been asked.
    pub(crate) fn ask_provider(&mut self, cx: &mut dyn Context, provider: PublicKey) {
        // A repetition may go as a 0-RTT message, in case the handshake has failed. Look before this ASK is noted.
        let flags = if self.tokens.has_asked(&provider) {
            PortHeader::QUIET
        } else {
            PortHeader::QUIET | PortHeader::SESSION
        };
        if let Some(nonce) = self.tokens.begin_ask(cx.now(), provider) {
            send_loose(cx, provider, flags, Frame::Ask { nonce });
        }
    }

    /// Opens a stream to a provider that has [answered](Self::ask_provider).
    pub(crate) fn open(
        &mut self,
        cx: &dyn Context,
        peer: PublicKey,
        open: Open<'_>,
    ) -> Result<StreamId, Reason> {
        if !self.has_room(&peer, Opener::ThisNode) {
            return Err(Reason::Busy);
        }
        let number = self.tokens.next_stream(&peer).ok_or(Reason::Stale)?;
        // The peer may have chosen this number for a stream of its own.
        if self.by_number.contains_key(&(peer, number)) {
            return Err(Reason::Busy);
        }
        let frame = Frame::Open {
            stream: number,
            service: open.service,
            call: open.is_call,
            patience: open.patience,
            grant: open.grant,
        };
        let mut stream = Stream::new(cx.now(), peer, number, Opener::ThisNode, open.is_call);
        stream.waits_for_acceptance = open.waits_for_acceptance;
        let first = payload(PortHeader::SESSION, frame, open.grant.len());
        stream.queued.push_back(first);
        Ok(self.insert(stream))
    }

    /// Sends what is due: credit first, then one frame of each stream in turn while the windows have room.
    pub(crate) fn flush(&mut self, cx: &mut dyn Context) {
        let now = cx.now();
        let is_sweep = self.sweep_at.take_if(|at| *at <= now).is_some();
        let mut turns = VecDeque::new();
        for id in self.ids_in_turn() {
            if let Some(segment_len) = self.maintain(cx, id, is_sweep) {
                turns.push_back((id, segment_len));
            }
        }
        while let Some((id, segment_len)) = turns.pop_front() {
            if self.send_next(cx, id, segment_len) {
                self.turn = id;
                turns.push_back((id, segment_len));
            }
        }
        if !self.all.is_empty() {
            self.sweep_at.get_or_insert(now.plus(SWEEP));
        }
    }

    /// All streams, beginning after the one that has sent last.
    fn ids_in_turn(&self) -> Vec<StreamId> {
        let later = self.all.keys().filter(|id| **id > self.turn);
        let earlier = self.all.keys().filter(|id| **id <= self.turn);
        later.chain(earlier).copied().collect()
    }

    /// Returns whether a frame has left.
    fn send_next(&mut self, cx: &mut dyn Context, id: StreamId, segment_len: usize) -> bool {
        let Some(stream) = self.get(id).filter(|stream| stream.has_payload()) else {
            return false;
        };
        // A stream without a frame in flight may always send one, so that a call does not wait for a file.
        let has_room = stream.in_flight == 0
            || cx.live().has_room(&stream.peer) && cx.has_live_window(&stream.peer);
        if !has_room {
            return false;
        }
        match stream.next_payload(segment_len) {
            Some(payload) => stream.send(cx, id, payload).is_ok(),
            None => false,
        }
    }

    /// Does all for a stream but sending its bytes, and drops it if it is finished. Returns the length of its
    /// segments if it has any to send.
    fn maintain(&mut self, cx: &mut dyn Context, id: StreamId, is_sweep: bool) -> Option<usize> {
        // Out of the table, so that the credit of the others can be counted.
        let mut stream = self.all.remove(&id)?;
        if is_sweep && stream.sweep(cx.now(), takes_long(cx, &stream.peer)) {
            cx.recall_frames_of(id);
            cx.wake();
        }
        let credit = self.credit_for(cx, &mut stream);
        let is_flushed = stream.is_flushed() && credit.is_none();
        // Nobody will read what the peer has still to send.
        if stream.is_released && is_flushed && !stream.incoming.is_complete() {
            stream.reset(Reason::Aborted);
        }
        if stream.failure.is_some() {
            wind_up(cx, id, &mut stream);
            // Its owner has had its turn in this round, and does not know of a failure that the sweep has found.
            if is_sweep {
                cx.wake();
            }
        }
        if stream.is_released && (is_flushed || stream.failure.is_some()) {
            self.by_number.remove(&(stream.peer, stream.wire_number));
            return None;
        }
        let segment_len = stream.has_payload().then(|| stream.segment_len(cx));
        if let Some(credit) = credit {
            let _queued_if_refused = stream.send(cx, id, credit);
        }
        self.all.insert(id, stream);
        segment_len
    }

    /// The CREDIT that a stream has to send. The stream is not in the table.
    fn credit_for(&self, cx: &mut dyn Context, stream: &mut Stream) -> Option<Vec<u8>> {
        let peer = stream.peer;
        let has_room = stream.in_flight < ALWAYS_SENDS_CREDIT_BELOW || cx.live().has_room(&peer);
        if stream.failure.is_some() || !has_room {
            return None;
        }
        let own = stream.incoming.extra_credit();
        stream.next_credit(&|| self.spare_credit(&peer).saturating_sub(own))
    }

    /// The credit that this peer's streams could still get.
    fn spare_credit(&self, peer: &PublicKey) -> u64 {
        let mut of_all = 0;
        let mut of_peer = 0;
        for stream in self.all.values() {
            let credit = stream.incoming.extra_credit();
            of_all += credit;
            if stream.peer == *peer {
                of_peer += credit;
            }
        }
        let spare = MAX_CREDIT.saturating_sub(of_all);
        spare.min(MAX_CREDIT_OF_PEER.saturating_sub(of_peer))
    }
}

/// Takes back the frames of a stream that has failed, and tells its peer.
fn wind_up(cx: &mut dyn Context, id: StreamId, stream: &mut Stream) {
    if stream.in_flight > 0 {
        cx.recall_frames_of(id);
    }
    if let Some(reset) = stream.take_reset() {
        send_loose(cx, stream.peer, PortHeader::SESSION, reset);
        cx.wake();
    }
}
