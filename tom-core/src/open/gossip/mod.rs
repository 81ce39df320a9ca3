//! Broadcast to all nodes, along a self-repairing tree (Plumtree). Spec: gossip.
//!
//! The links between neighbours form many cycles. The first broadcast crosses all of them. A link
//! that delivers a duplicate becomes *lazy* and carries only ids. The remaining *eager* links form
//! a tree, so later broadcasts cost one copy per node. If the tree breaks, an id arrives without
//! its broadcast. The node then fetches it from the announcer, and that link becomes eager again.
//!
//! Each cached broadcast has a serial number, and a neighbour's [`LinkState`] records how far it
//! was served. So each link needs only one job.
//!
//! The ring decides which nodes are neighbours.

mod concern;
mod frames;
mod link_state;
mod spread;
#[cfg(test)]
mod tests;

pub(crate) use link_state::{LinkState, Meter};

use super::maker::Maker;
use crate::api::LinkId;
use crate::bounded::Idx;
use crate::config::{NetworkSettings, Settings};
use crate::egress::LinkRef;
use crate::error::{DropReason, TableName};
use crate::identity::PublicKey;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use crate::wire::open::{GossipId, MAX_GOSSIP};

/// The lifetime of a broadcast. Spec GSP-3.
pub(crate) const LIFE: Span = Span::from_secs(90);
/// How long ids wait to be batched. Spec GSP-6.
pub(crate) const BATCH: Span = Span::from_millis(50);
/// The shortest and longest wait for an announced broadcast. Spec GSP-7.
const GRAFT_MIN: Span = Span::from_millis(80);
const GRAFT_MAX: Span = Span::from_millis(500);
/// A path must be this many hops shorter to change the tree. Spec GSP-8.
const SHORTER: u8 = 7;
/// The ratio of remembered ids to cached broadcasts.
const IDS_PER_CACHED: u32 = 32;
/// The capacity for announced ids whose broadcast is missing.
const AWAITED: u32 = 256;
/// The capacity for neighbours, including pending ones.
const LINKS: u32 = 128;
/// How many announcers are remembered per id, and how many times each is asked.
const NAMERS: usize = 4;
const ASKS: usize = 3;

/// A broadcast that was seen here. It is remembered until it expires, to detect duplicates. Spec
/// GSP-3.
#[derive(Clone, Debug)]
pub(crate) struct Known {
    id: GossipId,
    expiry: u32,
    /// Where it came from, or `None` if this node sent it.
    pub(crate) from: Option<LinkId>,
}

keyed! { Known, |known| -> [u8; 8] { known.id.0 } }

/// A broadcast with its payload, for forwarding and for requests.
#[derive(Clone, Debug)]
pub(crate) struct Cached {
    pub(crate) id: GossipId,
    pub(crate) serial: u64,
    /// How many nodes forwarded it before this one.
    pub(crate) round: u8,
    pub(crate) expiry: u32,
    /// Where it came from, or `None` if this node sent it.
    pub(crate) from: Option<(LinkId, PublicKey)>,
    /// Whether the application has yet to receive it.
    pub(crate) unheard: bool,
    pub(crate) payload: heapless::Vec<u8, MAX_GOSSIP>,
}

keyed! { Cached, |cached| -> [u8; 8] { cached.id.0 } }

/// An id that came without its broadcast.
#[derive(Clone, Debug)]
pub(crate) struct Awaited {
    id: GossipId,
    /// The neighbours that announced it, each with its round.
    namers: heapless::Vec<(LinkRef, u8), NAMERS>,
    asked: usize,
}

keyed! { Awaited, |awaited| -> [u8; 8] { awaited.id.0 } }

impl Awaited {
    /// An announcer whose path is enough shorter than `round` to change the tree. Spec GSP-8.
    pub(crate) fn nearer(&self, round: u8) -> Option<LinkRef> {
        let best = self.namers.iter().min_by_key(|(_, round)| *round)?;
        (best.1.saturating_add(SHORTER) <= round).then_some(best.0)
    }
}

/// The concern's small state.
#[derive(Clone, Debug)]
pub(crate) struct State {
    /// The number of the next broadcast.
    pub(crate) serial: u64,
    /// When the ids that wait are due.
    pub(crate) flush: Option<Instant>,
    /// Keeps this node's own broadcasts within its neighbours' rate limits.
    pub(crate) own: Meter,
}

store! {
    struct Gossip {
        pub(crate) known: Table<Known>,
        pub(crate) cached: Table<Cached>,
        pub(crate) awaited: Table<Awaited>,
        pub(crate) timers: Timers,
        pub(crate) links: Table<LinkState>,
    }
    pub(crate) state: State;
}

/// A broadcast on its way in.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Message<'a> {
    pub(crate) id: GossipId,
    /// How many nodes forwarded it before this one.
    pub(crate) round: u8,
    pub(crate) expiry: u32,
    pub(crate) payload: &'a [u8],
}

/// Wall time, and how far clocks may differ, in seconds.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Clock {
    pub(crate) unix: u64,
    pub(crate) skew: u64,
}

impl Clock {
    /// Whether a broadcast has expired, allowing for skew.
    pub(crate) fn is_over(self, expiry: u32) -> bool {
        u64::from(expiry) + self.skew < self.unix
    }

    /// Whether an expiry is too far ahead, allowing for skew. Spec GSP-3.
    pub(crate) fn is_beyond(self, expiry: u32) -> bool {
        u64::from(expiry) > self.unix + LIFE.as_secs() + self.skew
    }
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, make: Maker, _: Instant) -> Option<Self> {
        let rules = settings.open?;
        Some(Self::new(rules, make))
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        [self.known.usage(TableName::Heard)]
    }

    fn new(rules: NetworkSettings, mut make: Maker) -> Self {
        Self {
            known: make.table(rules.heard),
            cached: make.scaled_table((rules.heard / IDS_PER_CACHED).max(16)),
            awaited: make.scaled_table(AWAITED),
            timers: make.timers(AWAITED),
            links: make.scaled_table(LINKS),
            state: State {
                serial: 0,
                flush: None,
                own: Meter::new(),
            },
        }
    }
}

/// How long to wait for a broadcast that was announced over a link with this round-trip time. Spec
/// GSP-7.
pub(crate) fn patience(rtt: Option<Span>) -> Span {
    rtt.map_or(GRAFT_MAX, |rtt| rtt.times(2).max(GRAFT_MIN).min(GRAFT_MAX))
}

impl Gossip<'_> {
    /// The next deadline.
    pub(crate) fn wake(&self) -> Option<Instant> {
        let asks = self.timers.next().map(|(at, _)| at);
        asks.into_iter().chain(self.state.flush).min()
    }

    /// A broadcast that came before.
    pub(crate) fn known(&self, id: GossipId) -> Option<&Known> {
        self.known.by_key(&id.0)
    }

    pub(crate) fn cached(&self, id: GossipId) -> Option<&Cached> {
        self.cached.by_key(&id.0)
    }

    pub(crate) fn link_state(&mut self, link: LinkId) -> Option<&mut LinkState> {
        self.links.by_key_mut(&link.0)
    }

    /// Records that a neighbour has a broadcast and needs no announcement.
    pub(crate) fn has(&mut self, link: LinkId, id: GossipId) {
        if let Some(serial) = self.cached(id).map(|cached| cached.serial)
            && let Some(link_state) = self.link_state(link)
        {
            link_state.has(serial);
        }
    }

    /// Remembers and caches a new broadcast. If necessary, evicts the oldest that the application
    /// has received. `from` is `None` for this node's own. A refusal changes nothing. Spec GSP-4,
    /// GSP-9.
    pub(crate) fn keep(
        &mut self,
        message: Message<'_>,
        from: Option<(LinkId, PublicKey)>,
        clock: Clock,
    ) -> Result<(), DropReason> {
        if self.known.is_full() {
            self.purge(clock);
            if self.known.is_full() {
                return Err(DropReason::RateLimited);
            }
        }
        let payload = heapless::Vec::from_slice(message.payload).map_err(|_| DropReason::TooBig)?;
        if self.cached.is_full() {
            let heard = self.cached.iter().find(|(_, cached)| !cached.unheard);
            let idx = heard.map(|(idx, _)| idx).ok_or(DropReason::Backpressure)?;
            self.cached.discard(idx);
        }
        let serial = self.state.serial;
        self.state.serial = serial.saturating_add(1);
        let cached = Cached {
            id: message.id,
            serial,
            round: message.round,
            expiry: message.expiry,
            from,
            unheard: from.is_some(),
            payload,
        };
        let known = Known {
            id: message.id,
            expiry: message.expiry,
            from: from.map(|(link, _)| link),
        };
        let _room = (
            self.cached.insert(cached).is_ok(),
            self.known.insert(known).is_ok(),
        );
        if let Some(link_state) = from.and_then(|(link, _)| self.link_state(link)) {
            link_state.has(serial);
        }
        Ok(())
    }

    /// Removes expired broadcasts. Their ids stay longer, by the allowed skew. Spec GSP-4.
    pub(crate) fn purge(&mut self, clock: Clock) {
        let mut next = self.known.oldest();
        while let Some(idx) = next {
            next = self.known.after(idx);
            if self
                .known
                .get(idx)
                .is_some_and(|known| clock.is_over(known.expiry))
            {
                self.known.discard(idx);
            }
        }
        let mut next = self.cached.oldest();
        while let Some(idx) = next {
            next = self.cached.after(idx);
            let gone = |cached: &Cached| u64::from(cached.expiry) < clock.unix && !cached.unheard;
            if self.cached.get(idx).is_some_and(gone) {
                self.cached.discard(idx);
            }
        }
    }

    /// Records an announced id. The broadcast is requested unless it arrives by `wait`. Returns
    /// `false` if there is no room. Spec GSP-7.
    pub(crate) fn named(&mut self, id: GossipId, by: (LinkRef, u8), wait: Instant) -> bool {
        if let Some(idx) = self.awaited.find(&id.0) {
            if let Some(awaited) = self.awaited.get_mut(idx)
                && awaited.namers.iter().all(|(at, _)| *at != by.0)
            {
                let _enough_are_known = awaited.namers.push(by);
            }
            return true;
        }
        let awaited = Awaited {
            id,
            namers: [by].into_iter().collect(),
            asked: 0,
        };
        match self.awaited.insert(awaited) {
            Ok(idx) => self.timers.set(idx, wait),
            Err(_) => false,
        }
    }

    /// Whether an id is waited for.
    pub(crate) fn awaits(&self, id: GossipId) -> bool {
        self.awaited.find(&id.0).is_some()
    }

    /// Stops waiting for a broadcast.
    pub(crate) fn settled(&mut self, id: GossipId) -> Option<Awaited> {
        let idx = self.awaited.find(&id.0)?;
        self.timers.clear(idx);
        self.awaited.remove(idx)
    }

    /// The next neighbour to ask for a missing broadcast. Each announcer gets three turns, and then
    /// this returns `None`. Spec GSP-7.
    pub(crate) fn whom_to_ask(&mut self, idx: Idx) -> Option<(GossipId, LinkRef)> {
        let awaited = self.awaited.get_mut(idx)?;
        let (id, turn) = (awaited.id, awaited.asked);
        awaited.asked += 1;
        let count = awaited.namers.len();
        let at = turn
            .checked_rem(count)
            .and_then(|at| awaited.namers.get(at));
        let next = at.filter(|_| turn < ASKS * count).map(|(at, _)| (id, *at));
        if next.is_none() {
            self.settled(id);
        }
        next
    }
}
