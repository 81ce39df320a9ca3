//! The live messages that the rooms send: how many may be under way, and for how long. Spec: streams, "Limits".
//!
//! A stream's frame is tracked until it is proven, and comes back otherwise. Any other frame is *loose*: it may be lost,
//! and is given up soon. Together they leave a quarter of the core's outbox to stored messages.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{Command, Outgoing, Policy};
use tom_core::error::Refusal;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_core::wire::port::PortHeader;
use tom_core::wire::{Class, MessageId};

use super::{Context, News, Settled};
use crate::Port;
use crate::sorted::LargeMap;
use crate::sorted::SortedMap;

/// For this long the core repeats a live message.
const LIFETIME: Span = Span::from_secs(60);
/// On a slow way it does so for longer, up to this.
const LONGEST_LIFETIME: Span = Span::from_secs(12 * 3_600);
/// A loose frame is given up after this long.
const LOOSE_LIFETIME: Span = Span::from_secs(5);
/// A frame without a proof for this long is taken for lost, and not for waiting in a queue.
const IN_QUEUE: Span = Span::from_millis(700);
const MAX_LOOSE_PER_PEER: usize = 16;
/// What was sent within this time and is proven already allows as many extra frames. So their number doubles in each
/// round trip, as in TCP's slow start, until queues have made that half as long as this.
const CREDIT_FOR: Span = Span::from_millis(300);
/// This many frames may be under way to each peer, however many others have.
const ALWAYS_ALLOWED: u32 = 2;
/// A peer's frames may take so many times what all flights leave free. For one peer alone that is three quarters of the
/// limit, and seven eighths with short frames.
const SHARE_OF_FREE: u32 = 3;
const SHARE_OF_FREE_WITH_SHORT: u32 = 7;
/// The core keeps a message in blocks of this many bytes.
const BLOCK_LEN: usize = 256;
/// About what the envelope and the link add to a payload.
const OVERHEAD: usize = 100;
/// A burst of loose frames grows with the outbox, since a larger machine tends to have a faster uplink.
const BURST_PER_OUTBOX_ENTRY: usize = 16;
const MIN_BURST: usize = 16 << 10;
const MAX_BURST: usize = 256 << 10;

/// Begins the payload of a live message, with room for `capacity` more bytes.
pub(crate) fn live_payload(port: Port, flags: u8, capacity: usize) -> Vec<u8> {
    let mut payload = Vec::with_capacity(PortHeader::LEN + capacity);
    payload.extend(PortHeader::new(port.0, PortHeader::LIVE | flags).to_bytes());
    payload
}

/// A stream's frame that has no proof yet.
#[derive(Debug)]
struct Flight {
    peer: PublicKey,
    stream: u64,
    sent: Instant,
    payload: Vec<u8>,
}

/// Which limits a loose frame counts against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Allowance {
    Fixed,
    /// The same, and its proof allows an extra one.
    Earning,
    /// It is beyond the fixed limits, and allowed by proofs.
    Extra,
}

#[derive(Debug)]
struct Loose {
    allowance: Allowance,
    id: MessageId,
    to: PublicKey,
    len: usize,
    sent: Instant,
    end: Instant,
}

impl Loose {
    fn is_extra(&self) -> bool {
        self.allowance == Allowance::Extra
    }
}

/// A part of the core's outbox.
#[derive(Clone, Copy, Debug, Default)]
struct Usage {
    frames: u32,
    blocks: u32,
}

impl Usage {
    const fn blocks_of(len: usize) -> u32 {
        (len / BLOCK_LEN + 1) as u32
    }

    const fn add(&mut self, len: usize) {
        self.frames += 1;
        self.blocks += Self::blocks_of(len);
    }

    const fn remove(&mut self, len: usize) {
        self.frames = self.frames.saturating_sub(1);
        self.blocks = self.blocks.saturating_sub(Self::blocks_of(len));
    }

    const fn is_below(self, limit: Self) -> bool {
        self.frames < limit.frames && self.blocks < limit.blocks
    }
}

#[derive(Debug, Default)]
pub(crate) struct Live {
    flights: LargeMap<MessageId, Flight>,
    /// What the flights take: together, for each peer, and at most.
    total: Usage,
    by_peer: SortedMap<PublicKey, Usage>,
    limit: Usage,
    /// Oldest first.
    loose: VecDeque<Loose>,
    /// The latest proven ones that allow extra frames, newest first.
    credit: VecDeque<Loose>,
    max_loose: usize,
    max_burst: usize,
}

impl Live {
    /// Takes the capacities of the core's outbox and of its blocks.
    pub(crate) fn new(outbox: u32, blocks: u32) -> Self {
        let limit = Usage {
            frames: outbox / 2,
            blocks: blocks / 4,
        };
        Self {
            limit,
            max_loose: (outbox as usize / 4).max(1),
            max_burst: (outbox as usize * BURST_PER_OUTBOX_ENTRY).clamp(MIN_BURST, MAX_BURST),
            ..Self::default()
        }
    }

    /// Whether a peer's streams have less than their share under way.
    pub(crate) fn has_room(&self, peer: &PublicKey) -> bool {
        self.is_below_share(peer, SHARE_OF_FREE)
    }

    /// The same for a short frame that must not wait until the others are proven.
    pub(crate) fn has_room_for_short(&self, peer: &PublicKey) -> bool {
        self.is_below_share(peer, SHARE_OF_FREE_WITH_SHORT)
    }

    /// Whether fewer frames are under way to a peer than every peer may have.
    pub(crate) fn has_few(&self, peer: &PublicKey) -> bool {
        self.usage_of(peer).frames < ALWAYS_ALLOWED
    }

    /// About how many bytes of streams have no proof from a peer.
    pub(crate) fn bytes_to(&self, peer: &PublicKey) -> u64 {
        u64::from(self.usage_of(peer).blocks) * BLOCK_LEN as u64
    }

    fn usage_of(&self, peer: &PublicKey) -> Usage {
        self.by_peer.get(peer).copied().unwrap_or_default()
    }

    fn is_below_share(&self, peer: &PublicKey, times_free: u32) -> bool {
        let share = Usage {
            frames: times_free * self.limit.frames.saturating_sub(self.total.frames),
            blocks: times_free * self.limit.blocks.saturating_sub(self.total.blocks),
        };
        let own = self.usage_of(peer);
        own.frames < ALWAYS_ALLOWED || own.is_below(share)
    }

    fn count_loose(&self, peer: &PublicKey) -> usize {
        let own = self.loose.iter().filter(|frame| frame.to == *peer);
        own.filter(|frame| !frame.is_extra()).count()
    }

    /// Whether a peer may get one more loose frame that can wait. Half of its share stays for those that cannot.
    pub(crate) fn has_loose_room(&self, peer: &PublicKey) -> bool {
        self.count_loose(peer) < MAX_LOOSE_PER_PEER / 2
    }

    /// The same for all peers together. They share this node's uplink, where a burst would delay its messages.
    pub(crate) fn has_bulk_room(&self, now: Instant) -> bool {
        if !self.leaves_a_quarter() {
            return false;
        }
        let newest_first = self.loose.iter().rev();
        let queued = newest_first.take_while(|frame| now.since(frame.sent) < IN_QUEUE);
        let fixed = queued.filter(|frame| !frame.is_extra());
        fixed.map(|frame| frame.len + OVERHEAD).sum::<usize>() < self.max_burst
    }

    /// Under which limits one more frame of a long series may go to a peer.
    pub(crate) fn allowance_in_series(&self, peer: &PublicKey, now: Instant) -> Option<Allowance> {
        if self.has_loose_room(peer) && self.has_bulk_room(now) {
            return Some(Allowance::Earning);
        }
        let (mut all, mut own) = (Usage::default(), Usage::default());
        for frame in self.loose.iter().filter(|frame| frame.is_extra()) {
            all.add(frame.len);
            if frame.to == *peer {
                own.add(frame.len);
            }
        }
        let mut credit = Usage::default();
        for frame in &self.credit {
            if frame.to == *peer && now.since(frame.sent) < CREDIT_FOR {
                credit.add(frame.len);
            }
        }
        // A peer gets as many as stay free.
        let free = Usage {
            frames: (self.max_loose as u32 / 2).saturating_sub(all.frames),
            blocks: (self.limit.blocks / 2).saturating_sub(all.blocks),
        };
        let has_room = own.is_below(credit) && own.is_below(free) && self.leaves_a_quarter();
        has_room.then_some(Allowance::Extra)
    }

    /// That stays for frames that cannot wait.
    fn leaves_a_quarter(&self) -> bool {
        4 * self.loose.len() < 3 * self.max_loose
    }

    /// Takes out the loose frame that has to make room for one to this peer. The oldest has had its first copy.
    fn evict_loose(&mut self, peer: &PublicKey) -> Option<Loose> {
        if self.count_loose(peer) >= MAX_LOOSE_PER_PEER {
            let is_own = |frame: &Loose| frame.to == *peer && !frame.is_extra();
            let oldest = self.loose.iter().position(is_own)?;
            self.loose.remove(oldest)
        } else if self.loose.len() >= self.max_loose {
            self.loose.pop_front()
        } else {
            None
        }
    }

    fn track(&mut self, id: MessageId, flight: Flight) {
        self.total.add(flight.payload.len());
        let own = self.by_peer.entry(flight.peer).or_default();
        own.add(flight.payload.len());
        self.flights.insert(id, flight);
    }

    fn settle_loose(&mut self, id: MessageId, is_proven: bool) -> Option<()> {
        let at = self.loose.iter().position(|frame| frame.id == id)?;
        let frame = self.loose.remove(at)?;
        if is_proven && frame.allowance != Allowance::Fixed {
            self.credit.truncate(self.max_loose - 1);
            self.credit.push_front(frame);
        }
        Some(())
    }

    /// The core has a proof of a live message, or has given it up.
    pub(crate) fn note_settled(&mut self, id: MessageId, is_proven: bool, news: &mut News) {
        news.is_due = true;
        let Some(flight) = self.flights.remove(&id) else {
            self.settle_loose(id, is_proven);
            news.has_more_room = true;
            return;
        };
        self.total.remove(flight.payload.len());
        let own = self.by_peer.entry(flight.peer).or_default();
        own.remove(flight.payload.len());
        if own.frames == 0 {
            self.by_peer.remove(&flight.peer);
        }
        news.settled.push_back(Settled {
            stream: flight.stream,
            sent: flight.sent,
            unproven: (!is_proven).then_some(flight.payload),
        });
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.loose.iter().map(|frame| frame.end).min()
    }
}

/// The directory and the offers of channels talk with many strangers once, and hold nothing that stays secret for long.
/// Spec HYB-9.
fn policy_for(payload: &[u8]) -> Option<Policy> {
    let (header, _) = PortHeader::split(payload)?;
    matches!(Port(header.port), Port::DIRECTORY | Port::CHANNELS).then_some(Policy::Any)
}

impl dyn Context + '_ {
    /// Returns no id for a message to this node itself, which has arrived already.
    fn send_live(
        &mut self,
        to: PublicKey,
        payload: &[u8],
        class: Class,
        lifetime: Span,
    ) -> Result<Option<MessageId>, Refusal> {
        if to == self.address() {
            self.news().note_arrived(to, None, payload);
            return Ok(None);
        }
        let lifetime = lifetime.plus(self.long_slack(&to)).min(LONGEST_LIFETIME);
        let mut message = Outgoing::new(to, payload)
            .class(class)
            .lifetime(Some(lifetime))
            .policy(policy_for(payload));
        message.on_port = true;
        let id = self.command(Command::Send(message))?;
        id.map(Some).ok_or(Refusal::Backpressure)
    }

    /// Sends a stream's frame, whose fate comes in [`News::settled`]. A refusal gives the payload back.
    pub(crate) fn send_for_stream(
        &mut self,
        peer: PublicKey,
        stream: u64,
        payload: Vec<u8>,
        class: Class,
    ) -> Result<(), (Refusal, Vec<u8>)> {
        let sent = self.now();
        match self.send_live(peer, &payload, class, LIFETIME) {
            Ok(Some(id)) => {
                let flight = Flight {
                    peer,
                    stream,
                    sent,
                    payload,
                };
                self.live().track(id, flight);
            }
            Ok(None) => self.news().settled.push_back(Settled {
                stream,
                sent,
                unproven: None,
            }),
            Err(refusal) => return Err((refusal, payload)),
        }
        Ok(())
    }

    /// Sends an empty frame for the directory, which any node proves and then ignores.
    pub(crate) fn send_probe(&mut self, to: PublicKey, port: Port) -> Option<MessageId> {
        let payload = live_payload(port, PortHeader::QUIET, 0);
        (self.send_live(to, &payload, Class::Normal, LOOSE_LIFETIME)).ok()?
    }

    /// Sends a frame that may be lost.
    pub(crate) fn send_loose(&mut self, to: PublicKey, payload: &[u8]) {
        self.send_loose_under(Allowance::Fixed, to, payload);
    }

    pub(crate) fn send_loose_under(&mut self, allowance: Allowance, to: PublicKey, payload: &[u8]) {
        if allowance != Allowance::Extra
            && let Some(evicted) = self.live().evict_loose(&to)
        {
            // Its first copy may still be in the core's queue.
            self.drain();
            self.recall_live(evicted.id);
        }
        if let Ok(Some(id)) = self.send_live(to, payload, Class::Normal, LIFETIME) {
            let frame = Loose {
                allowance,
                id,
                to,
                len: payload.len(),
                sent: self.now(),
                end: self.now().plus(LOOSE_LIFETIME).plus(self.short_slack(&to)),
            };
            self.live().loose.push_back(frame);
        }
    }

    fn recall_live(&mut self, id: MessageId) {
        let _may_just_have_been_proven = self.command(Command::Recall(id));
    }

    /// Takes back the frames of a stream that have no proof yet.
    pub(crate) fn recall_frames_of(&mut self, stream: u64) {
        let flights = self.live().flights.iter();
        let own = flights.filter(|(_, flight)| flight.stream == stream);
        let ids: Vec<MessageId> = own.map(|(id, _)| *id).collect();
        for id in ids {
            self.recall_live(id);
        }
    }

    pub(crate) fn expire_loose(&mut self) {
        let now = self.now();
        while let Some(at) = self.live().loose.iter().position(|it| it.end <= now)
            && let Some(frame) = self.live().loose.remove(at)
        {
            self.recall_live(frame.id);
        }
    }
}
