//! The frames that leave, and the timers of streams. Spec: streams, "Bytes", "Limits".

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::config::CARRIED_BY_ALL;
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::Class;
use tom_core::wire::port::PortHeader;

use super::halves::INITIAL_CREDIT;
use super::{Failure, Opener, Reason, Stream, StreamId, Streams};
use crate::ports::{Port, live_payload};
use crate::wire::name::ServiceId;
use crate::wire::stream::{Frame, SEGMENT_HEAD};
use crate::{Engine, TransportKind};

/// What a session's envelope adds to its content's body, with `orig`.
const ENVELOPE: usize = 54;
/// The bytes of a segment that every relay carries, and of one on a direct link. Spec STR-15.
const SHORT: usize = CARRIED_BY_ALL as usize - ENVELOPE - PortHeader::LEN - SEGMENT_HEAD;
const LONG: usize = 32_768;
/// After a stall, segments stay short for so long.
const SHORT_FOR: Span = Span::from_secs(60);

const MAX_WINDOW: u64 = 2 << 20;
const MAX_CREDIT_OF_PEER: u64 = 4 << 20;
const MAX_CREDIT: u64 = 16 << 20;

const SWEEP: Span = Span::from_secs(1);
const PROBE_AFTER: Span = Span::from_secs(10);
const GIVE_UP_AFTER: Span = Span::from_secs(120);

fn payload(flags: u8, frame: Frame<'_>, more: usize) -> Vec<u8> {
    let mut payload = live_payload(Port::STREAMS, flags, SEGMENT_HEAD + more);
    frame.write(&mut payload);
    payload
}

impl Stream {
    /// A CREDIT, if there is news. `spare` is the credit that no other stream has. Spec STR-11, STR-13.
    fn next_credit(&mut self, spare: impl FnOnce() -> u64) -> Option<Vec<u8>> {
        let incoming = &mut self.incoming;
        let (done, left) = (incoming.is_done, incoming.limit - incoming.read);
        let wanted = MAX_WINDOW.min(INITIAL_CREDIT + 2 * incoming.read);
        let mut is_news =
            core::mem::take(&mut self.owes_credit) && !(self.is_call && incoming.is_complete());
        if done {
            is_news |= !core::mem::replace(&mut self.done_is_sent, true) && !self.is_call;
        } else if !incoming.is_complete() && !self.is_released && left <= wanted / 4 * 3 {
            // Half of what is spare stays for others.
            let window = wanted.min(INITIAL_CREDIT + incoming.extra_credit() + spare() / 2);
            if left <= window / 4 * 3 {
                (incoming.limit, is_news) = (incoming.read + window, true);
            }
        }
        is_news.then(|| {
            payload(
                PortHeader::SESSION,
                Frame::Credit {
                    stream: self.number,
                    done,
                    limit: incoming.limit,
                },
                0,
            )
        })
    }

    fn next_payload(&mut self, max: usize) -> Option<Vec<u8>> {
        if let Some(queued) = self.queued.pop_front() {
            let Some(Frame::Segment {
                stream,
                end,
                offset,
                bytes,
            }) = Frame::parse(&queued[PortHeader::LEN..])
                .filter(|_| queued.len() > PortHeader::LEN + SEGMENT_HEAD + max)
            else {
                return Some(queued);
            };
            for (at, part) in bytes.chunks(max).enumerate().rev() {
                let (end, offset) = (
                    end && (at + 1) * max >= bytes.len(),
                    offset + (at * max) as u64,
                );
                self.queued.push_front(payload(
                    PortHeader::SESSION,
                    Frame::Segment {
                        stream,
                        end,
                        offset,
                        bytes: part,
                    },
                    part.len(),
                ));
            }
            return self.queued.pop_front();
        }
        let (offset, len, end) = self
            .outgoing
            .next_segment(max)
            .filter(|_| self.is_accepted || !self.waits_for_acceptance)?;
        let mut payload = payload(
            PortHeader::SESSION,
            Frame::Segment {
                stream: self.number,
                end,
                offset,
                bytes: &[],
            },
            len,
        );
        self.outgoing.take(len, end, &mut payload);
        Some(payload)
    }

    fn has_payload(&self) -> bool {
        self.failure.is_none()
            && (!self.queued.is_empty() || self.outgoing.next_segment(1).is_some())
    }

    /// Returns whether to recall its frames. Spec STR-15, STR-16.
    fn sweep(&mut self, now: Instant, takes_long: bool) -> bool {
        let is_over = self.incoming.is_complete()
            && (self.outgoing.is_done
                || self.is_call
                    && self.outgoing.is_all_sent()
                    && self.in_flight == 0
                    && self.queued.is_empty());
        if is_over && self.in_flight == 0 || self.failure.is_some() {
            return false;
        }
        if now.since(self.heard) >= GIVE_UP_AFTER {
            self.failure = Some(Failure {
                reason: Reason::Silent,
                is_unseen: false,
            });
        } else if now.since(self.heard) >= PROBE_AFTER
            && self.in_flight == 0
            && self.queued.is_empty()
        {
            let credit = Frame::Credit {
                stream: self.number,
                done: self.incoming.is_done,
                limit: self.incoming.limit,
            };
            self.queued
                .push_back(payload(PortHeader::SESSION, credit, 0));
            self.incoming.shrink();
            self.outgoing.shrink();
        }
        let has_stalled = self.in_flight > 0 && now.since(self.moved) >= PROBE_AFTER;
        if has_stalled {
            (self.moved, self.short_until) = (now, now.plus(SHORT_FOR));
        }
        has_stalled || self.has_long_frames && !takes_long
    }
}

impl Streams {
    fn spare_credit(&self, peer: &PublicKey) -> u64 {
        let used = |which: &dyn Fn(&Stream) -> bool| {
            self.all
                .values()
                .filter(|stream| which(stream))
                .map(|stream| stream.incoming.extra_credit())
                .sum()
        };
        MAX_CREDIT
            .saturating_sub(used(&|_| true))
            .min(MAX_CREDIT_OF_PEER.saturating_sub(used(&|stream| stream.peer == *peer)))
    }
}

/// What an OPEN asks for.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Open<'a> {
    pub(crate) service: ServiceId,
    pub(crate) is_call: bool,
    pub(crate) patience: u32,
    pub(crate) grant: &'a [u8],
    pub(crate) waits_for_acceptance: bool,
}

impl<K: Keys> Engine<K> {
    pub(super) fn send_frame(&mut self, to: PublicKey, flags: u8, frame: Frame<'_>) {
        self.send_loose(to, &payload(flags, frame, 0));
    }

    /// `None`: there is no room, or no token.
    pub(crate) fn open_stream(&mut self, peer: PublicKey, open: Open<'_>) -> Option<StreamId> {
        self.streams
            .has_room(&peer, Opener::ThisNode)
            .then_some(())?;
        let number = self
            .streams
            .tokens
            .next_stream(&peer)
            .filter(|number| !self.streams.by_number.contains_key(&(peer, *number)))?;
        let Open {
            service,
            is_call: call,
            patience,
            grant,
            waits_for_acceptance,
        } = open;
        let mut stream = Stream {
            waits_for_acceptance,
            ..Stream::new(self.now, peer, number, Opener::ThisNode, call)
        };
        let frame = Frame::Open {
            stream: number,
            service,
            call,
            patience,
            grant,
        };
        stream
            .queued
            .push_back(payload(PortHeader::SESSION, frame, grant.len()));
        Some(self.streams.insert(stream))
    }

    /// A Noise link over UDP carries only two long frames at a time.
    fn takes_long(&self, peer: &PublicKey) -> bool {
        *peer == self.address()
            || self
                .links()
                .any(|(_, link)| link.peer == *peer && link.transport != TransportKind::Noise)
    }

    /// Returns whether the core has taken it.
    fn send_payload(&mut self, id: StreamId, payload: Vec<u8>) -> Option<()> {
        let (now, stream) = (self.now, self.streams.get(id)?);
        let is_long = payload.len() > PortHeader::LEN + SEGMENT_HEAD + SHORT;
        let is_bulk = stream.is_bulk
            && matches!(
                Frame::parse(&payload[PortHeader::LEN..]),
                Some(Frame::Segment { .. })
            );
        let peer = stream.peer;
        let sent = self.send_for_stream(
            peer,
            id,
            payload,
            if is_bulk { Class::Bulk } else { Class::Normal },
        );
        let stream = self.streams.get(id)?;
        if let Err((refusal, payload)) = sent {
            stream.queued.push_front(payload);
            if let Refusal::Misuse(Misuse::TooLong { .. }) = refusal {
                stream.short_until = now.plus(GIVE_UP_AFTER.times(720));
                self.live.is_due |= is_long;
            }
            return None;
        }
        if stream.in_flight == 0 {
            stream.moved = now;
        }
        stream.in_flight += 1;
        stream.has_long_frames |= is_long;
        Some(())
    }

    /// Sends what is due: credit first, then one frame of each stream in turn while the windows have room.
    pub(crate) fn flush_streams(&mut self) {
        let now = self.now;
        let is_sweep = self.streams.sweep_at.take_if(|at| *at <= now).is_some();
        let (mut turns, turn) = (VecDeque::new(), self.streams.turn);
        let ids: Vec<_> = self.streams.all.keys().copied().collect();
        let (earlier, later) = ids.split_at(ids.partition_point(|id| *id <= turn));
        for &id in later.iter().chain(earlier) {
            turns.extend(self.maintain_stream(id, is_sweep).map(|max| (id, max)));
        }
        while let Some((id, max)) = turns.pop_front() {
            if self.send_next(id, max).is_some() {
                self.streams.turn = id;
                turns.push_back((id, max));
            }
        }
        if !self.streams.all.is_empty() {
            self.streams.sweep_at.get_or_insert(now.plus(SWEEP));
        }
    }

    /// A stream without a frame in flight may always send one, so that a call does not wait for a file.
    fn send_next(&mut self, id: StreamId, max: usize) -> Option<()> {
        let stream = self.streams.get(id).filter(|stream| stream.has_payload())?;
        let (peer, is_idle) = (stream.peer, stream.in_flight == 0);
        (is_idle || self.live.has_room(&peer) && self.node.has_live_window(&peer)).then_some(())?;
        let payload = self.streams.get(id)?.next_payload(max)?;
        self.send_payload(id, payload)
    }

    /// Does all but sending bytes. Returns the length of its segments if it has any to send.
    fn maintain_stream(&mut self, id: StreamId, is_sweep: bool) -> Option<usize> {
        let (now, peer) = (self.now, self.streams.get(id)?.peer);
        if is_sweep
            && let takes_long = self.takes_long(&peer)
            && self.streams.get(id)?.sweep(now, takes_long)
        {
            self.recall_frames_of(id);
            self.live.is_due = true;
        }
        let mut stream = self.streams.all.remove(&id)?;
        let may_send =
            stream.failure.is_none() && (stream.in_flight < 2 || self.live.has_room(&peer));
        let own = stream.incoming.extra_credit();
        let credit = may_send
            .then(|| stream.next_credit(|| self.streams.spare_credit(&peer).saturating_sub(own)))
            .flatten();
        let is_flushed = stream.outgoing.is_all_sent()
            && stream.in_flight == 0
            && stream.queued.is_empty()
            && credit.is_none();
        if stream.is_released && is_flushed && !stream.incoming.is_complete() {
            stream.reset(Reason::Aborted, false);
        }
        if let Some(Failure { reason, is_unseen }) = stream.failure {
            if stream.in_flight > 0 {
                self.recall_frames_of(id);
            }
            if core::mem::take(&mut stream.owes_reset) {
                self.send_frame(
                    peer,
                    PortHeader::SESSION,
                    Frame::Reset {
                        stream: stream.number,
                        unseen: is_unseen,
                        reason: reason as u8,
                        age: 0,
                    },
                );
                self.live.is_due = true;
            }
            self.live.is_due |= is_sweep;
        }
        if stream.is_released && (is_flushed || stream.failure.is_some()) {
            self.streams.by_number.remove(&(peer, stream.number));
            return None;
        }
        let (has_payload, is_short) = (stream.has_payload(), now < stream.short_until);
        self.streams.all.insert(id, stream);
        if let Some(credit) = credit {
            self.send_payload(id, credit);
        }
        has_payload.then(|| {
            let is_long = !is_short && self.takes_long(&peer);
            // A node without long messages takes less than a short segment.
            let most = self
                .node
                .max_payload()
                .saturating_sub(PortHeader::LEN + SEGMENT_HEAD);
            most.clamp(1, if is_long { LONG } else { SHORT })
        })
    }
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
        (stream.in_flight, stream.has_long_frames) = (1, true);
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
