//! The overlay: neighbours, peer records and the ring. Spec: overlay.
//!
//! A node has a few active neighbours, whose links both ends keep up. `ring` decides who they are, and routes
//! over them. Each node also signs a *peer record* that describes it. Its neighbours and the member nearest to
//! its handle store that record. `bridge` keeps nodes of release 0.1 within reach.

mod active;
mod bridge;
mod concern;
mod dials;
mod encode;
mod exchange;
mod links;
mod own;
mod peers;
mod publish;
mod ring;
mod routes;
#[cfg(test)]
mod tests;
mod view;

pub(crate) use active::require_active;
pub(crate) use concern::Host;
pub(crate) use dials::DIAL_LIFE;
pub(crate) use links::{
    FEATURES, greet_again, idlest, link_down, link_up, may_request, may_send_record, on_hello,
};
pub(crate) use own::Relay;
pub(crate) use peers::{Peer, distance, scatter};
pub(crate) use publish::changed;
pub(crate) use ring::{Advice, Aim, Origin, RING_RTT, Stretch, Via, block_of, head, point};
pub(crate) use routes::{dial_relays, dial_towards, find_shortcut};
pub use view::{NetworkStatus, PeerInfo};

use bridge::Lookup;
use dials::{Packed, pack, short_list};
use ring::{Member, Neighbour, Parcel, Ring, Trail};

use super::maker::Maker;
use crate::bounded::{Entry, HeapTable, Table};
use crate::config::{NetworkSettings, Settings};
use crate::entropy::{Draw, Drbg};
use crate::error::TableName;
use crate::identity::PublicKey;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::{MAX_BEAT, MAX_LISTED};

/// The most concurrent lookups.
const LOOKUPS: u32 = 16;
/// The most concurrent dials.
const DIALS: u32 = 24;
/// How many recently searched destinations are remembered.
const SOUGHT: usize = 16;
/// The first delay before searching for a destination again. It triples each time. Spec OVL-24.
const SEEK_AGAIN: Span = Span::from_secs(10);
const SEEK_LEAST_OFTEN: Span = Span::from_secs(300);
/// How many recently contacted nodes are remembered.
const MET: usize = 64;
/// How long a NAT may admit a node after we sent it something. Spec OVL-12.
const MAPPED: Span = Span::from_secs(300);
/// How many members of the ring are remembered.
const MEMBERS: u32 = 192;
/// The most requests whose way back is remembered, and the most frames that wait for their links.
const TRAILS: u32 = 512;
const PARCELS: u32 = 128;

/// Periodic tasks, each with its own timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Chore {
    /// Bring the links in line with the ring.
    Review,
    /// Check the links that owe an answer.
    Watch,
    /// Move the lookups among old nodes on.
    LookUp,
    /// Ask to be dialled by a stranger.
    Meet,
    /// Sign our peer record again.
    Sign,
    /// Store our peer record with the neighbours and on the ring.
    Publish,
    /// Remove expired entries and close idle links.
    Tidy,
    /// Ask holders for news of this node's messages.
    Collect,
}

impl Chore {
    pub(crate) const ALL: [Self; 8] = [
        Self::Review,
        Self::Watch,
        Self::LookUp,
        Self::Meet,
        Self::Sign,
        Self::Publish,
        Self::Tidy,
        Self::Collect,
    ];
}

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct State {
    pub(crate) rng: Drbg,
    /// Aims the long links at points that nobody else can guess. Spec RNG-11.
    pub(crate) secret: u64,
    /// Our latest signed peer record. Empty until the first is signed.
    pub(crate) own: heapless::Vec<u8, MAX_BEAT>,
    /// When it was last published.
    pub(crate) published: Option<Instant>,
    /// When the neighbours last got record and list although nothing had changed.
    refreshed: Instant,
    /// When a stranger's dial last came in.
    pub(crate) reached: Option<Instant>,
    /// When each chore is due, in the order of [`Chore::ALL`].
    due: [Option<Instant>; Chore::ALL.len()],
    /// The number of consecutive requests to be dialled.
    pub(crate) meets: u32,
    pub(crate) ring: Ring,
    /// The number of the latest parcel.
    serial: u32,
    /// Whether it has asked its holders since it last had no neighbours.
    pub(crate) collected: bool,
    /// Recently contacted nodes, with the time of the last contact.
    met: heapless::Vec<(Handle, Instant), MET>,
    /// Recently searched destinations.
    sought: heapless::Vec<Sought, SOUGHT>,
    /// The latest path receipts, oldest first.
    pub(crate) paths: heapless::Vec<(crate::wire::Reference, crate::context::Trace), 4>,
    /// Who got the latest return notice, and when.
    pub(crate) notice: Option<(Handle, Instant)>,
}

/// A destination that was looked for.
#[derive(Clone, Copy, Debug)]
struct Sought {
    dst: Handle,
    at: Instant,
    /// The delay before the next search.
    wait: Span,
    /// Whether a probe was sent since the search.
    asked: bool,
    /// The time of its peer record at the search. A newer record means that it is back.
    known: u32,
}

/// A dial that this concern asked for.
#[derive(Clone, Debug)]
pub(crate) struct Dial {
    pub(crate) handle: Handle,
    pub(crate) key: PublicKey,
    /// A candidate list.
    pub(crate) packed: Packed,
    /// Destinations that the dialled node relays to, and that messages here wait for.
    pub(crate) reach: heapless::Vec<Handle, 4>,
    pub(crate) at: Instant,
}

impl Entry for Dial {
    type Key = [u8; 8];
    fn key(&self) -> [u8; 8] {
        self.handle.0
    }
}

/// The memory of this concern.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct Store {
    peers: HeapTable<Peer>,
    lookups: HeapTable<Lookup>,
    dials: HeapTable<Dial>,
    members: HeapTable<Member>,
    neighbours: HeapTable<Neighbour>,
    trails: HeapTable<Trail>,
    parcels: HeapTable<Parcel>,
    state: State,
    rules: NetworkSettings,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Tables<'a> {
    pub(crate) peers: Table<'a, Peer>,
    lookups: Table<'a, Lookup>,
    pub(crate) dials: Table<'a, Dial>,
    members: Table<'a, Member>,
    neighbours: Table<'a, Neighbour>,
    trails: Table<'a, Trail>,
    parcels: Table<'a, Parcel>,
    pub(crate) state: &'a mut State,
    pub(crate) rules: NetworkSettings,
}

impl Store {
    /// Empty tables, unless the settings switch this concern off.
    pub(crate) fn join(settings: &Settings, make: Maker, now: Instant) -> Option<Self> {
        let rules = settings.open?;
        Some(Self::new(rules, make, now))
    }

    pub(crate) fn usage(&self) -> [TableUsage; 1] {
        [TableUsage::of(
            TableName::Peers,
            self.peers.meta(),
            self.peers.capacity(),
        )]
    }

    fn new(rules: NetworkSettings, mut make: Maker, now: Instant) -> Self {
        Self {
            peers: make.table(rules.peers),
            lookups: make.table(LOOKUPS),
            dials: make.table(DIALS),
            members: make.table(MEMBERS),
            neighbours: make.table(MAX_LISTED as u32),
            trails: make.table(TRAILS),
            parcels: make.table(PARCELS),
            state: State {
                secret: make.rng.next_u64(),
                rng: make.rng,
                own: heapless::Vec::new(),
                published: None,
                refreshed: now,
                reached: None,
                // Until there is a link, only tidying is scheduled.
                due: Chore::ALL
                    .map(|it| (it == Chore::Tidy).then(|| now.plus(Span::from_secs(10)))),
                meets: 0,
                ring: Ring::default(),
                serial: 0,
                collected: false,
                met: heapless::Vec::new(),
                sought: heapless::Vec::new(),
                paths: heapless::Vec::new(),
                notice: None,
            },
            rules,
        }
    }

    pub(crate) fn view(&mut self) -> Tables<'_> {
        Tables {
            peers: self.peers.view(),
            lookups: self.lookups.view(),
            dials: self.dials.view(),
            members: self.members.view(),
            neighbours: self.neighbours.view(),
            trails: self.trails.view(),
            parcels: self.parcels.view(),
            state: &mut self.state,
            rules: self.rules,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.peers.give_back();
        self.lookups.give_back();
        self.dials.give_back();
        self.members.give_back();
        self.neighbours.give_back();
        self.trails.give_back();
        self.parcels.give_back();
    }
}

impl Tables<'_> {
    /// Schedules a chore, unless it is due sooner.
    pub(crate) fn soon(&mut self, chore: Chore, at: Instant) {
        if let Some(due) = self.state.due.get_mut(chore as usize) {
            *due = Some(due.map_or(at, |due| due.min(at)));
        }
    }

    /// Returns a due chore and clears its timer.
    pub(crate) fn due(&mut self, now: Instant) -> Option<Chore> {
        Chore::ALL.into_iter().find(|chore| {
            let due = self.state.due.get_mut(*chore as usize);
            due.is_some_and(|due| due.take_if(|at| *at <= now).is_some())
        })
    }

    /// The next deadline.
    pub(crate) fn wake(&self) -> Option<Instant> {
        self.state.due.iter().flatten().copied().min()
    }

    /// Draws a nonce for a request.
    pub(crate) fn nonce(&mut self) -> u32 {
        let mut nonce = [0; 4];
        self.state.rng.draw(Draw::Find, &mut nonce);
        u32::from_le_bytes(nonce)
    }

    /// Adds up to 25 % of jitter either way, so that nodes which start together drift apart.
    pub(crate) fn about(&mut self, span: Span) -> Span {
        let quarter = span.as_millis() / 4;
        let more = self.state.rng.below(2 * quarter + 1);
        Span::from_millis(span.as_millis() - quarter + more)
    }

    /// Records that we contacted a node.
    pub(crate) fn meet(&mut self, who: Handle, now: Instant) {
        let met = &mut self.state.met;
        met.retain(|(handle, _)| *handle != who);
        if met.is_full() {
            met.remove(0);
        }
        let _room = met.push((who, now));
    }

    /// Whether we have not contacted a node for so long that no NAT mapping can admit it. Spec
    /// OVL-12.
    pub(crate) fn is_stranger(&self, who: Handle, now: Instant) -> bool {
        let met = |(handle, at): &(Handle, Instant)| *handle == who && now.since(*at) < MAPPED;
        !self.state.met.iter().any(met)
    }

    /// Records a search for a destination. Returns `false` if the last one is too recent. Spec
    /// OVL-24.
    pub(crate) fn begin_to_seek(&mut self, dst: Handle, now: Instant) -> bool {
        let known = self.time_of(dst);
        let sought = &mut self.state.sought;
        let position = sought.iter().position(|sought| sought.dst == dst);
        let mut wait = SEEK_AGAIN;
        if let Some(last) = position.and_then(|at| sought.get(at).copied()) {
            let (passed, news) = (now.since(last.at), known > last.known);
            let least = if news { SEEK_AGAIN } else { last.wait };
            if passed < least {
                return false;
            }
            // A newer peer record or a long pause resets the backoff.
            if !news && passed < SEEK_LEAST_OFTEN {
                wait = last.wait.times(3).min(SEEK_LEAST_OFTEN);
            }
        }
        if let Some(at) = position {
            sought.remove(at);
        } else if sought.is_full() {
            sought.remove(0);
        }
        let begun = Sought {
            dst,
            at: now,
            wait,
            asked: false,
            known,
        };
        sought.push(begun).is_ok()
    }

    /// Whether a probe for a destination is allowed. One is allowed after each search. Spec OVL-24.
    pub(crate) fn may_probe(&mut self, dst: Handle, now: Instant) -> bool {
        let mut sought = self.state.sought.iter_mut();
        let last = sought.find(|sought| sought.dst == dst && now.since(sought.at) < sought.wait);
        last.is_none_or(|last| !core::mem::replace(&mut last.asked, true))
    }
}
