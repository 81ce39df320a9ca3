//! One stream: which frames it owes its peer, and what those of its peer do to it. Spec: streams, "Bytes", "Limits".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::config::CARRIED_BY_ALL;
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::Class;
use tom_core::wire::port::PortHeader;

use super::credit::{ReadRate, needs_renewal};
use super::halves::{INITIAL_CREDIT, Incoming, Outgoing};
use super::limits::Usage;
use super::turns::Places;
use super::{Failure, Kind, Reason, StreamId};
use crate::Port;
use crate::context::{Context, Settled, live_payload};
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

/// A stream is sparse while it has no more bytes than this to send, and fewer frames than this under way. Spec STR-18.
const SPARSE_BYTES: usize = 2 * SHORT;
const SPARSE_FRAMES: usize = 8;
/// After this long without new bytes or new credit, a stream's unused credit no longer counts. Spec STR-20.
const IDLE_AFTER: Span = Span::from_secs(3);

/// After this much silence a stream asks whether its peer is there, and at last gives up. Spec STR-16.
pub(super) const PROBE_AFTER: Span = Span::from_secs(10);
const GIVE_UP_AFTER: Span = Span::from_secs(120);
/// Two clocks may differ in their rate by one part in this many. Spec STR-7.
const CLOCK_TOLERANCE: u64 = 64;

/// The payload of a frame, with room for `more` bytes.
pub(super) fn payload(flags: u8, frame: Frame<'_>, more: usize) -> Vec<u8> {
    let mut payload = live_payload(Port::STREAMS, flags, SEGMENT_HEAD + more);
    frame.write(&mut payload);
    payload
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
    pub(super) kind: Kind,
    /// Its segments give way to other messages.
    pub(crate) is_bulk: bool,
    pub(crate) incoming: Incoming,
    pub(crate) outgoing: Outgoing,
    /// The peer has the stream.
    pub(crate) is_accepted: bool,
    /// No bytes leave until then.
    pub(super) waits_for_acceptance: bool,
    /// One of its frames has been proven.
    has_had_proof: bool,
    /// A call or a connection waits for what becomes of it.
    pub(crate) is_awaited: bool,
    pub(crate) failure: Option<Failure>,
    /// The peer has to be told of the failure.
    owes_reset: bool,
    /// A round has seen the failure.
    pub(super) is_wound_up: bool,
    /// The peer has to be told that the stream is admitted.
    owes_admission: bool,
    /// That waits until the application has read or written. Spec SRV-22.
    pub(super) is_deferred: bool,
    /// A CREDIT waits for its turn. It will have the limit of that moment.
    owes_credit: bool,
    read_rate: ReadRate,
    /// When bytes last came, or its limit was raised.
    last_active: Instant,
    /// What the totals hold for it.
    pub(super) counted: Usage,
    /// It is among the streams that the next round looks at.
    pub(super) has_changed: bool,
    pub(super) places: Places,
    done_is_sent: bool,
    /// Its owner has let go. It stays until its frames are proven.
    pub(super) is_released: bool,
    /// Payloads that go before any new one.
    pub(super) queued: VecDeque<Vec<u8>>,
    /// Its frames that have no proof yet.
    pub(super) in_flight: u32,
    /// Some of those are too long for relays.
    pub(super) has_long_frames: bool,
    short_until: Instant,
    opened: Instant,
    /// When a frame or a proof last came.
    heard: Instant,
    /// When a proof last came, or the first of the frames in flight left.
    moved: Instant,
    /// What a slow way adds to its timers. Spec CAR-27.
    pub(super) slack: Span,
}

impl Stream {
    pub(super) fn new(
        now: Instant,
        peer: PublicKey,
        wire_number: u64,
        opener: Opener,
        kind: Kind,
    ) -> Self {
        let is_accepted = opener != Opener::ThisNode;
        Self {
            peer,
            wire_number,
            opener,
            kind,
            is_bulk: false,
            incoming: Incoming::default(),
            outgoing: Outgoing::default(),
            is_accepted,
            waits_for_acceptance: false,
            has_had_proof: false,
            is_awaited: false,
            failure: None,
            owes_reset: false,
            is_wound_up: false,
            owes_admission: is_accepted,
            is_deferred: false,
            owes_credit: false,
            read_rate: ReadRate::new(now),
            last_active: now,
            counted: Usage::default(),
            has_changed: false,
            places: Places::default(),
            done_is_sent: false,
            is_released: false,
            queued: VecDeque::new(),
            in_flight: 0,
            has_long_frames: false,
            short_until: now,
            opened: now,
            heard: now,
            moved: now,
            slack: Span::ZERO,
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

    /// Frees what its application has not read, and ends it. Spec STR-20.
    pub(super) fn drop_unread(&mut self) {
        self.incoming.discard();
        self.reset(Reason::Unread);
    }

    /// What it takes of the tables and budgets.
    pub(super) fn usage(&self, now: Instant) -> Usage {
        let mut usage = Usage::default();
        let is_alive = self.failure.is_none();
        usage.streams = 1;
        if self.opener != Opener::ThisNode {
            usage.admitted[self.kind] = 1;
            usage.of_strangers = usize::from(self.opener == Opener::Stranger);
        } else if is_alive {
            usage.opened[self.kind] = 1;
            usage.unanswered = usize::from(!self.is_accepted && !self.has_had_proof);
        }
        let buffered = self.incoming.buffered();
        let expects_more = is_alive && !self.incoming.is_complete() && !self.is_idle(now);
        let window = (self.incoming.limit - self.incoming.read) as usize;
        let held = if expects_more { window } else { buffered };
        usage.credit[self.kind] = held.saturating_sub(INITIAL_CREDIT as usize);
        usage.unread = buffered.saturating_sub(INITIAL_CREDIT as usize);
        usage
    }

    fn is_idle(&self, now: Instant) -> bool {
        now.since(self.last_active) >= IDLE_AFTER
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

    /// Asks whether the peer is there, if it has been silent for so long. Spec SRV-27.
    pub(crate) fn probe_after(&mut self, now: Instant, silence: Span) {
        if self.is_all_proven() && now.since(self.heard) >= silence {
            self.owes_credit = true;
            self.moved = now;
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
        self.last_active = now;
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
        if failure == Failure::unseen(Reason::Aborted) {
            failure.reason = Reason::Refused;
        }
        self.failure.get_or_insert(failure);
    }

    /// A frame was proven, or has come back.
    pub(super) fn note_settled(&mut self, now: Instant, settled: Settled) {
        self.in_flight -= 1;
        if self.in_flight == 0 {
            self.has_long_frames = false;
        }
        if let Some(payload) = settled.unproven {
            self.queued.push_back(payload);
        } else {
            self.heard = now;
            self.moved = now;
            self.has_had_proof = true;
            self.read_rate.note_round_trip(now.since(settled.sent));
        }
    }

    pub(super) const fn owes_credit(&self) -> bool {
        self.owes_credit && self.failure.is_none()
    }

    /// The CREDIT that it owes its peer, once.
    pub(super) fn take_credit(&mut self) -> Option<Vec<u8>> {
        if !self.owes_credit() {
            return None;
        }
        self.owes_credit = false;
        let frame = Frame::Credit {
            stream: self.wire_number,
            done: self.incoming.is_done,
            limit: self.incoming.limit,
        };
        Some(payload(PortHeader::SESSION, frame, 0))
    }

    /// Makes it owe a CREDIT, if there is news. Spec STR-8, STR-11, STR-13.
    pub(super) fn renew_credit(&mut self, now: Instant, widest_window: u64) {
        if self.failure.is_some() || self.is_deferred {
            return;
        }
        let is_call = self.kind == Kind::Call;
        let is_whole_call = is_call && self.incoming.is_complete();
        let tells_admission = core::mem::take(&mut self.owes_admission) && !is_whole_call;
        let tells_more = if self.incoming.is_done {
            let was_told = core::mem::replace(&mut self.done_is_sent, true);
            !was_told && !is_call
        } else {
            self.widen_window(now, widest_window)
        };
        self.owes_credit |= tells_admission || tells_more;
    }

    /// Returns whether the peer may now send more.
    fn widen_window(&mut self, now: Instant, widest: u64) -> bool {
        if self.incoming.is_complete() || self.is_released || !self.is_accepted {
            return false;
        }
        let read = self.incoming.read;
        self.read_rate.note_read(now, read);
        // This node reads a file itself, and does not pause.
        let is_receiving_file = self.kind == Kind::File && self.opener == Opener::ThisNode;
        let wanted = if is_receiving_file {
            widest
        } else {
            self.read_rate.wanted_window()
        };
        let window = wanted.min(widest).max(INITIAL_CREDIT);
        if !needs_renewal(self.incoming.limit - read, window) {
            return false;
        }
        self.incoming.limit = read + window;
        self.last_active = now;
        true
    }

    const fn give_up_after(&self) -> Span {
        GIVE_UP_AFTER.plus(self.slack.times(3))
    }

    /// A peer that has been silent for long has given the stream up itself.
    pub(super) fn owes_reset(&self, now: Instant) -> bool {
        self.owes_reset && now.since(self.heard) < self.give_up_after()
    }

    /// The RESET that it owes its peer, once.
    pub(super) fn take_reset(&mut self) -> Option<Frame<'static>> {
        let failure = self.failure?;
        let reason = if failure.reason == Reason::Unread {
            Reason::Aborted
        } else {
            failure.reason
        };
        core::mem::take(&mut self.owes_reset).then_some(Frame::Reset {
            stream: self.wire_number,
            unseen: failure.is_unseen,
            reason: reason as u8,
            age: 0,
        })
    }

    const fn may_send_bytes(&self) -> bool {
        self.is_accepted || !self.waits_for_acceptance
    }

    pub(super) fn has_payload(&self) -> bool {
        let has_segment = self.may_send_bytes() && self.outgoing.next_segment(1).is_some();
        self.failure.is_none() && (!self.queued.is_empty() || has_segment)
    }

    /// Whether it has so little to send that it goes before others.
    pub(super) fn is_sparse(&self) -> bool {
        let frames = self.in_flight as usize + self.queued.len();
        if frames >= SPARSE_FRAMES || self.has_long_frames {
            return false;
        }
        let queued: usize = self.queued.iter().map(Vec::len).sum();
        queued + self.outgoing.unsent() <= SPARSE_BYTES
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
        if !self.may_send_bytes() {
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
        let is_taken = self.outgoing.is_done || self.kind == Kind::Call && self.is_flushed();
        self.incoming.is_complete() && is_taken && self.in_flight == 0
    }

    /// Runs its timers. Returns whether to recall its frames, so that they are sent again in short segments.
    /// Spec STR-15, STR-16.
    pub(super) fn sweep(&mut self, now: Instant, probe_delay: Span, has_lost_link: bool) -> bool {
        if self.is_idle(now) {
            self.incoming.shrink();
        }
        if self.outgoing.unsent() == 0 && self.is_all_proven() {
            self.outgoing.shrink();
        }
        if self.is_over() || self.failure.is_some() {
            return false;
        }
        let unheard = now.since(self.heard);
        let probe_after = PROBE_AFTER.plus(self.slack);
        let probe_at = self.heard.plus(probe_after).plus(probe_delay);
        if unheard >= self.give_up_after() {
            self.failure = Some(Failure::seen(Reason::Silent));
        } else if now >= probe_at && self.is_all_proven() {
            // The proof of any frame shows that the peer is there, and a CREDIT may be repeated.
            self.owes_credit = true;
        }
        let has_stalled = self.in_flight > 0 && now.since(self.moved) >= probe_after;
        if has_stalled {
            self.moved = now;
            self.short_until = now.plus(SHORT_AFTER_STALL);
        }
        if has_lost_link {
            // Short frames follow at once, so `in_flight` may never fall to 0.
            self.has_long_frames = false;
        }
        has_stalled || has_lost_link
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

    // Covers: STR-15
    #[test]
    fn a_long_segment_is_recalled_and_cut_again_once_its_link_is_gone() {
        let mut stream = Stream::new(
            Instant::ZERO,
            crate::testing::key(1),
            0,
            Opener::Known,
            Kind::Plain,
        );
        stream.outgoing.write(&[7; 3 * SHORT + 1], true);
        let long = stream.next_payload(LONG).unwrap();
        stream.in_flight = 1;
        stream.has_long_frames = true;
        assert_eq!(
            [false, true].map(|has_lost_link| stream.sweep(
                Instant::ZERO,
                Span::ZERO,
                has_lost_link
            )),
            [false, true]
        );
        assert!(
            !stream.has_long_frames,
            "they would be recalled each second"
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
