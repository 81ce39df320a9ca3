//! One stream: which frames it owes its peer, and what those of its peer do to it. Spec: streams, "Bytes", "Limits".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::config::CARRIED_BY_ALL;
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::Class;
use tom_core::wire::port::PortHeader;

use super::halves::{INITIAL_CREDIT, Incoming, Outgoing};
use super::{Failure, Reason, StreamId};
use crate::Port;
use crate::context::{Context, live_payload};
use crate::wire::stream::{Frame, SEGMENT_HEAD};

/// What a session's envelope adds to its content's body, with `orig`.
const ENVELOPE: usize = 54;
/// What a segment's payload has before the stream's bytes.
const HEADS: usize = PortHeader::LEN + SEGMENT_HEAD;
/// The bytes of a segment that every relay carries, and the most of a long one. Spec STR-15.
const SHORT: usize = CARRIED_BY_ALL as usize - ENVELOPE - HEADS;
const LONG: usize = 32_768;
/// After a stall, segments stay short for this long.
const SHORT_AFTER_STALL: Span = Span::from_secs(60);
/// If the core refuses a long segment, it will refuse the next too.
const SHORT_AFTER_REFUSAL: Span = Span::from_secs(24 * 3_600);

/// The most credit that one stream gives.
const MAX_WINDOW: u64 = 2 << 20;

/// After this much silence a stream asks whether its peer is there, and at last gives up. Spec STR-16.
const PROBE_AFTER: Span = Span::from_secs(10);
const GIVE_UP_AFTER: Span = Span::from_secs(120);
/// Two clocks may differ in their rate by one part in this many. Spec STR-7.
const CLOCK_TOLERANCE: u64 = 64;

/// The payload of a frame, with room for `more` bytes.
pub(super) fn payload(flags: u8, frame: Frame<'_>, more: usize) -> Vec<u8> {
    let mut payload = live_payload(Port::STREAMS, flags, SEGMENT_HEAD + more);
    frame.write(&mut payload);
    payload
}

/// Credit is renewed once a quarter of the window is used, so that the sender never has to stop.
const fn needs_renewal(left: u64, window: u64) -> bool {
    left <= window / 4 * 3
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Opener {
    ThisNode,
    /// One that is listed, or has a grant.
    Known,
    Stranger,
}

#[derive(Debug)]
pub(crate) struct Stream {
    pub(crate) peer: PublicKey,
    /// What frames call it. The application and the other rooms know it by its [`StreamId`].
    pub(super) wire_number: u64,
    pub(super) opener: Opener,
    /// One request and one reply. The reply is all the acknowledgement that the request needs.
    is_call: bool,
    /// Its segments give way to other messages.
    pub(crate) is_bulk: bool,
    pub(crate) incoming: Incoming,
    pub(crate) outgoing: Outgoing,
    /// The peer has the stream.
    pub(crate) is_accepted: bool,
    /// No bytes leave until then.
    pub(super) waits_for_acceptance: bool,
    pub(crate) failure: Option<Failure>,
    /// The peer has to be told of the failure.
    owes_reset: bool,
    /// The peer has to be told that the stream is admitted.
    owes_credit: bool,
    done_is_sent: bool,
    /// Its owner has let go. It stays until its frames are proven.
    pub(super) is_released: bool,
    /// Payloads that go before any new one.
    pub(super) queued: VecDeque<Vec<u8>>,
    /// Its frames that have no proof yet.
    pub(super) in_flight: u32,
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
    pub(super) fn new(
        now: Instant,
        peer: PublicKey,
        wire_number: u64,
        opener: Opener,
        is_call: bool,
    ) -> Self {
        let is_accepted = opener != Opener::ThisNode;
        Self {
            peer,
            wire_number,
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
    pub(crate) const fn reset(&mut self, reason: Reason) {
        self.fail(Failure::seen(reason));
    }

    /// The first failure counts.
    pub(super) const fn fail(&mut self, failure: Failure) {
        if self.failure.is_none() {
            self.failure = Some(failure);
            self.owes_reset = true;
        }
    }

    /// Whether every frame that it has made is proven.
    fn is_all_proven(&self) -> bool {
        self.in_flight == 0 && self.queued.is_empty()
    }

    /// The same, up to its end.
    pub(super) fn is_flushed(&self) -> bool {
        self.outgoing.is_all_sent() && self.is_all_proven()
    }

    /// For how long it has waited for a proof.
    pub(crate) fn silence(&self, now: Instant) -> Span {
        if self.is_all_proven() {
            Span::ZERO
        } else {
            now.since(self.moved)
        }
    }

    /// Why nothing more can be read, once all that has arrived has been. Spec STR-14.
    pub(crate) fn read_failure(&self) -> Option<Failure> {
        let has_more = self.incoming.available() > 0 || self.incoming.is_complete();
        if has_more { None } else { self.failure }
    }

    pub(super) fn on_segment(&mut self, now: Instant, offset: u64, bytes: &[u8], is_last: bool) {
        self.heard = now;
        if self.failure.is_some() {
            return;
        }
        self.is_accepted = true;
        if self.incoming.insert(offset, bytes, is_last).is_err() {
            self.reset(Reason::Violation);
        }
    }

    pub(super) fn on_credit(&mut self, now: Instant, limit: u64, is_done: bool) {
        self.heard = now;
        self.is_accepted = true;
        self.outgoing.limit = self.outgoing.limit.max(limit);
        // Nobody can have read an end that has not been sent.
        self.outgoing.is_done |= is_done && self.outgoing.is_all_sent();
    }

    /// `age_ms` is the time since the peer last forgot a token.
    pub(super) fn on_reset(&mut self, now: Instant, mut failure: Failure, age_ms: u32) {
        self.heard = now;
        if failure.reason == Reason::Stale {
            // The peer does not know whether an earlier copy of the OPEN has run. None has if the token was gone
            // before the stream was opened. Spec STR-7.
            let waited = now.since(self.opened).as_millis();
            let was_gone = u64::from(age_ms) > waited + waited / CLOCK_TOLERANCE;
            failure.is_unseen = was_gone && !self.is_accepted;
        }
        self.failure.get_or_insert(failure);
    }

    /// A frame was proven, or has come back.
    pub(super) fn note_settled(&mut self, now: Instant, unproven: Option<Vec<u8>>) {
        self.in_flight -= 1;
        if self.in_flight == 0 {
            self.has_long_frames = false;
        }
        if let Some(payload) = unproven {
            self.queued.push_back(payload);
        } else {
            self.heard = now;
            self.moved = now;
        }
    }

    fn credit(&self) -> Vec<u8> {
        let frame = Frame::Credit {
            stream: self.wire_number,
            done: self.incoming.is_done,
            limit: self.incoming.limit,
        };
        payload(PortHeader::SESSION, frame, 0)
    }

    /// A CREDIT, if there is news. `spare` gives the credit that no stream has. Spec STR-11, STR-13.
    pub(super) fn next_credit(&mut self, spare: &dyn Fn() -> u64) -> Option<Vec<u8>> {
        let is_whole_call = self.is_call && self.incoming.is_complete();
        let tells_admission = core::mem::take(&mut self.owes_credit) && !is_whole_call;
        let tells_more = if self.incoming.is_done {
            let was_told = core::mem::replace(&mut self.done_is_sent, true);
            !was_told && !self.is_call
        } else {
            self.widen_window(spare)
        };
        (tells_admission || tells_more).then(|| self.credit())
    }

    /// Returns whether the peer may now send more.
    fn widen_window(&mut self, spare: &dyn Fn() -> u64) -> bool {
        let incoming = &mut self.incoming;
        if incoming.is_complete() || self.is_released {
            return false;
        }
        let left = incoming.limit - incoming.read;
        // The window grows with what has been read, so that a stream which nobody reads holds little.
        let wanted = MAX_WINDOW.min(INITIAL_CREDIT + 2 * incoming.read);
        if !needs_renewal(left, wanted) {
            return false;
        }
        // Half of what is spare stays for others.
        let window = wanted.min(INITIAL_CREDIT + incoming.extra_credit() + spare() / 2);
        if !needs_renewal(left, window) {
            return false;
        }
        incoming.limit = incoming.read + window;
        true
    }

    /// The RESET that it owes its peer, once.
    pub(super) fn take_reset(&mut self) -> Option<Frame<'static>> {
        let failure = self.failure?;
        core::mem::take(&mut self.owes_reset).then_some(Frame::Reset {
            stream: self.wire_number,
            unseen: failure.is_unseen,
            reason: failure.reason as u8,
            age: 0,
        })
    }

    pub(super) fn has_payload(&self) -> bool {
        self.failure.is_none()
            && (!self.queued.is_empty() || self.outgoing.next_segment(1).is_some())
    }

    /// The most bytes in its next segments.
    pub(super) fn segment_len(&self, cx: &mut dyn Context) -> usize {
        let long = long_segment_len(cx, &self.peer).filter(|_| cx.now() >= self.short_until);
        let wanted = long.unwrap_or(SHORT);
        // A node without long messages takes less than a short segment.
        cx.max_payload().saturating_sub(HEADS).clamp(1, wanted)
    }

    /// The next frame to send, with at most `max` of the stream's bytes.
    pub(super) fn next_payload(&mut self, max: usize) -> Option<Vec<u8>> {
        if let Some(queued) = self.queued.pop_front() {
            return self.cut_to_fit(queued, max);
        }
        if self.waits_for_acceptance && !self.is_accepted {
            return None;
        }
        let segment = self.outgoing.next_segment(max)?;
        let head = Frame::Segment {
            stream: self.wire_number,
            end: segment.is_last,
            offset: segment.offset,
            bytes: &[],
        };
        let mut payload = payload(PortHeader::SESSION, head, segment.len);
        self.outgoing.take(segment, &mut payload);
        Some(payload)
    }

    /// A long segment that has come back may have to take a narrower path. Returns its first part, and queues the rest.
    fn cut_to_fit(&mut self, queued: Vec<u8>, max: usize) -> Option<Vec<u8>> {
        if queued.len() <= HEADS + max {
            return Some(queued);
        }
        let Some(Frame::Segment {
            stream,
            end,
            offset,
            bytes,
        }) = Frame::parse(&queued[PortHeader::LEN..])
        else {
            // An OPEN with a long grant cannot be cut.
            return Some(queued);
        };
        for (index, part) in bytes.chunks(max).enumerate().rev() {
            let start = index * max;
            let frame = Frame::Segment {
                stream,
                end: end && start + part.len() == bytes.len(),
                offset: offset + start as u64,
                bytes: part,
            };
            let part = payload(PortHeader::SESSION, frame, part.len());
            self.queued.push_front(part);
        }
        self.queued.pop_front()
    }

    /// Gives a frame to the core. If the core refuses, the frame is the next to be sent.
    pub(super) fn send(
        &mut self,
        cx: &mut dyn Context,
        id: StreamId,
        payload: Vec<u8>,
    ) -> Result<(), Refusal> {
        let is_long = payload.len() > HEADS + SHORT;
        let class = self.class_of(&payload);
        if let Err((refusal, payload)) = cx.send_for_stream(self.peer, id, payload, class) {
            self.queued.push_front(payload);
            if let Refusal::Misuse(Misuse::TooLong { .. }) = refusal {
                self.short_until = cx.now().plus(SHORT_AFTER_REFUSAL);
                // The next round cuts it. One that is short already would only be refused again.
                if is_long {
                    cx.wake();
                }
            }
            return Err(refusal);
        }
        if self.in_flight == 0 {
            self.moved = cx.now();
        }
        self.in_flight += 1;
        self.has_long_frames |= is_long;
        Ok(())
    }

    /// Credit must not wait behind bulk, or the other direction would stall.
    fn class_of(&self, payload: &[u8]) -> Class {
        let frame = || Frame::parse(&payload[PortHeader::LEN..]);
        if self.is_bulk && matches!(frame(), Some(Frame::Segment { .. })) {
            Class::Bulk
        } else {
            Class::Normal
        }
    }

    /// Whether both directions have ended, so that silence is no fault.
    fn is_over(&self) -> bool {
        let is_taken = self.outgoing.is_done || self.is_call && self.is_flushed();
        self.incoming.is_complete() && is_taken && self.in_flight == 0
    }

    /// Runs its timers. Returns whether to recall its frames, so that they are sent again in short segments.
    /// Spec STR-15, STR-16.
    pub(super) fn sweep(&mut self, now: Instant, takes_long: bool) -> bool {
        if self.is_over() || self.failure.is_some() {
            return false;
        }
        let unheard = now.since(self.heard);
        if unheard >= GIVE_UP_AFTER {
            self.failure = Some(Failure::seen(Reason::Silent));
        } else if unheard >= PROBE_AFTER && self.is_all_proven() {
            // The proof of any frame shows that the peer is there, and a CREDIT may be repeated.
            self.queued.push_back(self.credit());
            self.incoming.shrink();
            self.outgoing.shrink();
        }
        let has_stalled = self.in_flight > 0 && now.since(self.moved) >= PROBE_AFTER;
        if has_stalled {
            self.moved = now;
            self.short_until = now.plus(SHORT_AFTER_STALL);
        }
        has_stalled || self.has_long_frames && !takes_long
    }
}

/// Spec STR-15.
fn long_segment_len(cx: &mut dyn Context, peer: &PublicKey) -> Option<usize> {
    if *peer == cx.address() {
        return Some(LONG);
    }
    cx.long_segment_len(peer).map(|len| len.min(LONG))
}

/// Whether long segments reach a peer.
pub(super) fn takes_long(cx: &mut dyn Context, peer: &PublicKey) -> bool {
    long_segment_len(cx, peer).is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_segment_is_recalled_and_cut_again_once_its_link_is_gone() {
        let mut stream = Stream::new(
            Instant::ZERO,
            crate::testing::key(1),
            0,
            Opener::Known,
            false,
        );
        stream.outgoing.write(&[7; 3 * SHORT + 1], true);
        let long = stream.next_payload(LONG).unwrap();
        stream.in_flight = 1;
        stream.has_long_frames = true;
        assert_eq!(
            [true, false].map(|takes_long| stream.sweep(Instant::ZERO, takes_long)),
            [false, true]
        );
        stream.queued.push_back(long);
        while let Some(payload) = stream.next_payload(SHORT) {
            let Some(Frame::Segment {
                end, offset, bytes, ..
            }) = Frame::parse(&payload[PortHeader::LEN..])
            else {
                panic!("{payload:?}");
            };
            assert!(payload.len() + ENVELOPE <= CARRIED_BY_ALL as usize);
            stream.incoming.insert(offset, bytes, end).unwrap();
        }
        assert!(stream.incoming.is_complete() && stream.incoming.available() == 3 * SHORT + 1);
    }
}
