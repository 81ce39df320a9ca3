//! The live messages that carry streams and the directory: how many may be under way, and for how long.
//! Spec: streams, "Limits".

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use tom_core::api::{Command, DeliveryId, Input, Outgoing, Verdict};
use tom_core::error::Refusal;
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{Class, MessageId};

use super::Port;
use crate::Engine;
use crate::sorted::SortedMap;
use crate::streams::StreamId;

const LIFETIME: Span = Span::from_secs(60);
/// A frame that belongs to no stream is given up after this long.
const LOOSE_LIFETIME: Span = Span::from_secs(5);
/// A frame without a proof for so long is taken for lost, and not for waiting in a queue.
const IN_QUEUE: Span = Span::from_millis(700);
const MAX_LOOSE_PER_PEER: usize = 16;
/// So many frames may be under way to each peer, however many others have.
const ALWAYS_ALLOWED: u32 = 2;

/// Begins the payload of a live message.
pub(crate) fn live_payload(port: Port, flags: u8, capacity: usize) -> Vec<u8> {
    let mut payload = Vec::with_capacity(PortHeader::LEN + capacity);
    payload.extend(PortHeader::new(port.0, PortHeader::LIVE | flags).to_bytes());
    payload
}

#[derive(Debug)]
pub(crate) struct Arrived {
    pub(crate) from: PublicKey,
    /// `None` if this node has sent it to itself.
    pub(crate) id: Option<DeliveryId>,
    pub(crate) payload: Vec<u8>,
}

/// A stream's frame that has no proof yet.
#[derive(Debug)]
struct Flight {
    peer: PublicKey,
    stream: StreamId,
    payload: Vec<u8>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    frames: u32,
    blocks: u32,
}

impl Usage {
    const fn change(&mut self, frames: i32, len: usize) {
        self.frames = self.frames.saturating_add_signed(frames);
        self.blocks = self
            .blocks
            .saturating_add_signed(frames * (len as i32 / 256 + 1));
    }
}

#[derive(Debug, Default)]
pub(crate) struct Live {
    /// Whether something has happened that streams, services or transfers have to look at.
    pub(crate) is_due: bool,
    pub(crate) arrived: VecDeque<Arrived>,
    /// What has become of the frames of streams: each with its payload, unless it was proven.
    pub(crate) settled: VecDeque<(StreamId, Option<Vec<u8>>)>,
    flights: BTreeMap<MessageId, Flight>,
    /// The other frames, oldest first, each with its length and its end.
    loose: VecDeque<(MessageId, PublicKey, usize, Instant)>,
    /// One of them has settled since groups last looked.
    pub(crate) has_more_room: bool,
    max_burst: usize,
    max_loose: usize,
    most: Usage,
    total: Usage,
    by_peer: SortedMap<PublicKey, Usage>,
}

impl Live {
    pub(crate) fn new(outbox: u32, blocks: u32) -> Self {
        let most = Usage {
            frames: outbox / 2,
            blocks: blocks / 4,
        };
        Self {
            most,
            max_loose: (outbox as usize / 4).max(1),
            max_burst: (outbox as usize * 16).clamp(16 << 10, 256 << 10),
            ..Self::default()
        }
    }

    /// Whether a peer's streams have less than their share under way.
    pub(crate) fn has_room(&self, peer: &PublicKey) -> bool {
        let (own, total, most) = (
            self.by_peer.get(peer).copied().unwrap_or_default(),
            self.total,
            self.most,
        );
        own.frames < ALWAYS_ALLOWED
            || total.frames < most.frames
                && total.blocks < most.blocks
                && own.frames < most.frames / 4 * 3
                && own.blocks < most.blocks / 4 * 3
    }

    /// Whether a peer may get one more frame that can wait. Half of its share stays for those that cannot.
    pub(crate) fn has_loose_room(&self, peer: &PublicKey) -> bool {
        self.loose.iter().filter(|(_, to, ..)| to == peer).count() < MAX_LOOSE_PER_PEER / 2
    }

    /// The same for all peers together. They share this node's uplink, where a burst would delay its messages.
    pub(crate) fn has_bulk_room(&self, now: Instant) -> bool {
        let young = self.loose.iter().rev().take_while(|(.., until)| {
            until.since(now).as_millis() + IN_QUEUE.as_millis() > LOOSE_LIFETIME.as_millis()
        });
        4 * self.loose.len() < 3 * self.max_loose
            && young.map(|(_, _, len, _)| len + 100).sum::<usize>() < self.max_burst
    }

    fn count(&mut self, flight: &Flight, frames: i32) {
        self.total.change(frames, flight.payload.len());
        let own = self.by_peer.entry(flight.peer).or_default();
        own.change(frames, flight.payload.len());
        if own.frames == 0 {
            self.by_peer.remove(&flight.peer);
        }
    }

    pub(crate) fn note_arrived(&mut self, from: PublicKey, id: Option<DeliveryId>, payload: &[u8]) {
        self.arrived.push_back(Arrived {
            from,
            id,
            payload: payload.to_vec(),
        });
        self.is_due = true;
    }

    pub(crate) fn note_settled(&mut self, id: MessageId, proven: bool) {
        let Some(flight) = self.flights.remove(&id) else {
            (self.has_more_room, self.is_due) = (true, true);
            return self.loose.retain(|(loose, ..)| *loose != id);
        };
        self.count(&flight, -1);
        self.settled
            .push_back((flight.stream, (!proven).then_some(flight.payload)));
        self.is_due = true;
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.loose.front().map(|(.., until)| *until)
    }
}

impl<K: Keys> Engine<K> {
    /// `None`: it is for this node itself, and has arrived.
    fn send_live(
        &mut self,
        to: PublicKey,
        payload: &[u8],
        class: Class,
    ) -> Result<Option<MessageId>, Refusal> {
        if to == self.address() {
            self.live.note_arrived(to, None, payload);
            return Ok(None);
        }
        let mut message = Outgoing::new(to, payload)
            .class(class)
            .lifetime(Some(LIFETIME));
        message.on_port = true;
        match self.feed_or_drain(|| Input::Command(Command::Send(message))) {
            Verdict::Accepted(id @ Some(_)) => Ok(id),
            Verdict::Refused(refusal) => Err(refusal),
            Verdict::Accepted(None) | Verdict::Dropped(_) => Err(Refusal::Backpressure),
        }
    }

    /// Sends a stream's frame. Unless it is proven, it comes back in [`Live::settled`].
    pub(crate) fn send_for_stream(
        &mut self,
        peer: PublicKey,
        stream: StreamId,
        payload: Vec<u8>,
        class: Class,
    ) -> Result<(), (Refusal, Vec<u8>)> {
        match self.send_live(peer, &payload, class) {
            Ok(Some(id)) => {
                let flight = Flight {
                    peer,
                    stream,
                    payload,
                };
                self.live.count(&flight, 1);
                self.live.flights.insert(id, flight);
            }
            Ok(None) => self.live.settled.push_back((stream, None)),
            Err(refusal) => return Err((refusal, payload)),
        }
        Ok(())
    }

    /// Sends a frame that may be lost. The oldest makes room, since it has had its first copy.
    pub(crate) fn send_loose(&mut self, to: PublicKey, payload: &[u8]) {
        let loose = &self.live.loose;
        let mut own = (0..loose.len()).filter(|at| loose[*at].1 == to);
        let first = own.next().filter(|_| own.count() + 1 >= MAX_LOOSE_PER_PEER);
        let evicted = first.or((loose.len() >= self.live.max_loose).then_some(0));
        if let Some((id, ..)) = evicted.and_then(|at| self.live.loose.remove(at)) {
            self.drain_core();
            self.recall_live(id);
        }
        if let Ok(Some(id)) = self.send_live(to, payload, Class::Normal) {
            self.live
                .loose
                .push_back((id, to, payload.len(), self.now.plus(LOOSE_LIFETIME)));
        }
    }

    fn recall_live(&mut self, id: MessageId) {
        let _may_just_have_been_proven = self.command(Command::Recall(id));
    }

    pub(crate) fn recall_frames_of(&mut self, stream: StreamId) {
        let flights = self
            .live
            .flights
            .iter()
            .filter(|(_, flight)| flight.stream == stream);
        for id in flights.map(|(id, _)| *id).collect::<Vec<_>>() {
            self.recall_live(id);
        }
    }

    pub(super) fn expire_loose(&mut self) {
        let now = self.now;
        while let Some((id, ..)) = self.live.loose.pop_front_if(|(.., until)| *until <= now) {
            self.recall_live(id);
        }
    }
}
