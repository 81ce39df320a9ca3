//! The overlay: neighbours, peer records and lookups. Spec: overlay.
//!
//! A node maintains a few active neighbours, whose links both ends keep up. Each node signs a *peer
//! record* that describes it. Neighbours exchange records regularly, so every node knows a random
//! sample of the network and can replace a neighbour at any time. The nodes nearest to a handle
//! also store its record, and a lookup finds it there. One table serves all of this. It holds few
//! of the distant handles, and ever more of the near ones.
//!
//! This concern knows nothing about messages, and `routing` ranks the routes.

mod active;
mod concern;
mod dials;
mod encode;
mod exchange;
mod links;
mod lookup;
mod own;
mod peers;
mod publish;
mod routes;
mod search;
mod seek;
#[cfg(test)]
mod tests;
mod view;

pub(crate) use active::require_active;
pub(crate) use concern::Host;
pub(crate) use dials::{DIAL_LIFE, dial_ended, dial_failed};
pub(crate) use links::{FEATURE, idlest, link_down, link_up, may_request, on_hello};
pub(crate) use lookup::{Goal, HopState, Lookup, PATHS, short_list};
pub(crate) use own::Relay;
pub(crate) use peers::{Peer, distance, scatter};
pub(crate) use publish::changed;
pub(crate) use routes::find_route;
pub(crate) use search::start_lookup;
pub use view::{NetworkStatus, PeerInfo};

use super::maker::Maker;
use crate::bounded::{Entry, HeapTable, Table};
use crate::config::{NetworkSettings, Settings};
use crate::entropy::{Draw, Drbg};
use crate::error::TableName;
use crate::identity::PublicKey;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::MAX_BEAT;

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
/// The length of a list with one IPv4 and one IPv6 candidate.
pub(crate) const CANDIDATES_LEN: usize = 29;

/// Periodic tasks, each with its own timer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Chore {
    /// Look for neighbours, while there are too few.
    Seek,
    /// Exchange peer records with a neighbour.
    Shuffle,
    /// Dial a random node, to test whether it can be dialled.
    Feel,
    /// Sign our peer record again.
    Sign,
    /// Store our peer record where lookups will find it.
    Publish,
    /// Remove expired entries and close idle links.
    Tidy,
    /// Look for messages that holders have for this node.
    Collect,
}

impl Chore {
    pub(crate) const ALL: [Self; 7] = [
        Self::Seek,
        Self::Shuffle,
        Self::Feel,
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
    /// Chooses two neighbours by a rule that nobody else can guess. Spec OVL-11.
    pub(crate) secret: u64,
    /// Our latest signed peer record. Empty until the first is signed.
    pub(crate) own: heapless::Vec<u8, MAX_BEAT>,
    /// Whether our addresses have changed since then.
    pub(crate) moved: bool,
    /// When it was last published.
    pub(crate) published: Option<Instant>,
    /// When a stranger's dial last came in.
    pub(crate) reached: Option<Instant>,
    /// When each chore is due, in the order of [`Chore::ALL`].
    due: [Option<Instant>; Chore::ALL.len()],
    /// The number of consecutive failed searches for a neighbour.
    pub(crate) lonely: u32,
    /// No dials for new neighbours happen before this instant.
    pub(crate) rest: Option<Instant>,
    /// The number of consecutive random dials or requests to be dialled.
    pub(crate) felt: u32,
    /// Whether the node was unsure, at the last random dial, that it can be dialled.
    pub(crate) unsure: bool,
    /// Whether it has looked for held messages since it last had no neighbours.
    pub(crate) collected: bool,
    /// Recently contacted nodes, with the time of the last contact.
    met: heapless::Vec<(Handle, Instant), MET>,
    /// Recently searched destinations.
    sought: heapless::Vec<Sought, SOUGHT>,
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
    pub(crate) packed: heapless::Vec<u8, 84>,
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
    state: State,
    rules: NetworkSettings,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Tables<'a> {
    pub(crate) peers: Table<'a, Peer>,
    pub(crate) lookups: Table<'a, Lookup>,
    pub(crate) dials: Table<'a, Dial>,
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
            state: State {
                secret: make.rng.next_u64(),
                rng: make.rng,
                own: heapless::Vec::new(),
                moved: false,
                published: None,
                reached: None,
                // Until there is a link, only tidying is scheduled.
                due: [
                    None,
                    None,
                    None,
                    None,
                    None,
                    Some(now.plus(Span::from_secs(10))),
                    None,
                ],
                lonely: 0,
                rest: None,
                felt: 0,
                unsure: false,
                collected: false,
                met: heapless::Vec::new(),
                sought: heapless::Vec::new(),
            },
            rules,
        }
    }

    pub(crate) fn view(&mut self) -> Tables<'_> {
        Tables {
            peers: self.peers.view(),
            lookups: self.lookups.view(),
            dials: self.dials.view(),
            state: &mut self.state,
            rules: self.rules,
        }
    }

    pub(crate) fn give_back(&mut self) {
        self.peers.give_back();
        self.lookups.give_back();
        self.dials.give_back();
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
        let chores = self.state.due.iter().flatten().copied();
        let lookups = self.lookups.iter().map(|(_, lookup)| lookup.wake);
        chores.chain(lookups).min()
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

    /// Whether a probe for a destination is allowed. One is allowed after each lookup. Spec OVL-24.
    pub(crate) fn may_probe(&mut self, dst: Handle, now: Instant) -> bool {
        let mut sought = self.state.sought.iter_mut();
        let last = sought.find(|sought| sought.dst == dst && now.since(sought.at) < sought.wait);
        last.is_none_or(|last| !core::mem::replace(&mut last.asked, true))
    }

    /// Whether a lookup of this destination, or a dial towards it, is under way.
    pub(crate) fn is_seeking(&self, dst: Handle) -> bool {
        let asks = |lookup: &Lookup| lookup.goal == Goal::Find && lookup.target == dst;
        self.lookups.iter().any(|(_, lookup)| asks(lookup))
            || self.dials.iter().any(|(_, dial)| dial.reach.contains(&dst))
    }
}
