//! Who else is there. Spec: overlay.
//!
//! *Theory.* A node wants a handful of neighbours: links that both ends keep. Each node signs a *beat*,
//! what it says of itself; neighbours exchange beats now and then, so that everybody knows a random
//! part of the network and can replace a neighbour at any moment. Beats are also kept by the nodes
//! whose handles are nearest to the owner's, where a look-up finds them. One table of beats serves all
//! three: it keeps few of the far half of the handles and ever more of those near to the own one.
//!
//! This concern knows links and beats. It knows no message, and what a way is worth is `routing`'s.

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
use crate::config::NetworkSettings;
use crate::entropy::{Draw, Drbg};
use crate::error::TableName;
use crate::identity::PublicKey;
use crate::report::TableUsage;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::MAX_BEAT;

/// Look-ups under way at most.
const LOOKUPS: u32 = 16;
/// Dials under way at most.
const DIALS: u32 = 24;
/// Destinations remembered as looked for a short time ago.
const SOUGHT: usize = 16;
/// A destination is looked for again after this long at the earliest, and after three times as long each
/// further time. Spec OVL-24.
const SEEK_AGAIN: Span = Span::from_secs(10);
const SEEK_LEAST_OFTEN: Span = Span::from_secs(300);
/// Others that were sent something a short time ago.
const MET: usize = 64;
/// Whoever was sent something may get in through a NAT for so long. Spec OVL-12.
const MAPPED: Span = Span::from_secs(300);
/// The bytes of a contact's place: two addresses, one of each kind.
pub(crate) const CANDIDATES_LEN: usize = 29;

/// What is done now and then, each at its own moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Chore {
    /// Look for neighbours, while there are too few.
    Seek,
    /// Exchange beats with a neighbour.
    Shuffle,
    /// Dial somebody just to see that it can be dialled.
    Feel,
    /// Sign the own beat anew.
    Sign,
    /// Have it kept where look-ups come by.
    Publish,
    /// Forget what has ended, close what is idle.
    Tidy,
    /// Look where others may keep something for this node.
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
    /// The own beat as it was signed last; empty before that.
    pub(crate) own: heapless::Vec<u8, MAX_BEAT>,
    /// Its addresses have changed since.
    pub(crate) moved: bool,
    /// When it was last handed to those who keep it.
    pub(crate) published: Option<Instant>,
    /// When a stranger's dial last came in.
    pub(crate) reached: Option<Instant>,
    /// When each chore is due, in the order of [`Chore::ALL`].
    due: [Option<Instant>; Chore::ALL.len()],
    /// Searches for a neighbour in a row that came to nothing.
    pub(crate) lonely: u32,
    /// It dials nobody for company before then.
    pub(crate) rest: Option<Instant>,
    /// Times in a row that it dialled somebody by chance, or asked to be dialled by a stranger.
    pub(crate) felt: u32,
    /// It did not know then whether it can be dialled.
    pub(crate) unsure: bool,
    /// It has looked once what others keep for it, since it has company.
    pub(crate) collected: bool,
    /// Who was sent something, and when last: the latest ones.
    met: heapless::Vec<(Handle, Instant), MET>,
    /// Who was looked for.
    sought: heapless::Vec<Sought, SOUGHT>,
}

/// A destination that was looked for.
#[derive(Clone, Copy, Debug)]
struct Sought {
    dst: Handle,
    at: Instant,
    /// How long it is not looked for again.
    wait: Span,
    /// Neighbours were asked for it since.
    asked: bool,
    /// When its beat was signed that was known then: a newer one says that it has come back.
    known: u32,
}

/// A dial that this concern asked for.
#[derive(Clone, Debug)]
pub(crate) struct Dial {
    pub(crate) handle: Handle,
    pub(crate) key: PublicKey,
    /// A candidate list.
    pub(crate) packed: heapless::Vec<u8, 84>,
    /// Whom the node at the other end hands on to, for messages that wait here.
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
    pub(crate) fn join(rules: NetworkSettings, make: Maker, now: Instant) -> Option<Self> {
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
                // Nothing is to be done before there is a link, but to sign and to tidy up.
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
    /// Brings a chore on, unless it is due before.
    pub(crate) fn soon(&mut self, chore: Chore, at: Instant) {
        if let Some(due) = self.state.due.get_mut(chore as usize) {
            *due = Some(due.map_or(at, |due| due.min(at)));
        }
    }

    /// A chore that is due, taken off its clock.
    pub(crate) fn due(&mut self, now: Instant) -> Option<Chore> {
        Chore::ALL.into_iter().find(|chore| {
            let due = self.state.due.get_mut(*chore as usize);
            due.is_some_and(|due| due.take_if(|at| *at <= now).is_some())
        })
    }

    /// When anything is due next.
    pub(crate) fn wake(&self) -> Option<Instant> {
        let chores = self.state.due.iter().flatten().copied();
        let lookups = self.lookups.iter().map(|(_, lookup)| lookup.wake);
        chores.chain(lookups).min()
    }

    /// The number of a question.
    pub(crate) fn nonce(&mut self) -> u32 {
        let mut nonce = [0; 4];
        self.state.rng.draw(Draw::Find, &mut nonce);
        u32::from_le_bytes(nonce)
    }

    /// A span of `span` give or take a quarter, so that nodes which start together drift apart.
    pub(crate) fn about(&mut self, span: Span) -> Span {
        let quarter = span.as_millis() / 4;
        let more = self.state.rng.below(2 * quarter + 1);
        Span::from_millis(span.as_millis() - quarter + more)
    }

    /// Notes that a node is sent something.
    pub(crate) fn meet(&mut self, who: Handle, now: Instant) {
        let met = &mut self.state.met;
        met.retain(|(handle, _)| *handle != who);
        if met.is_full() {
            met.remove(0);
        }
        let _room = met.push((who, now));
    }

    /// Whether nothing was sent to a node for so long that no NAT lets it in for that. Spec OVL-12.
    pub(crate) fn is_stranger(&self, who: Handle, now: Instant) -> bool {
        let met = |(handle, at): &(Handle, Instant)| *handle == who && now.since(*at) < MAPPED;
        !self.state.met.iter().any(met)
    }

    /// Notes that a destination is looked for; false when that was done a moment ago. Spec OVL-24.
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
            // After a while without a word for it the first message is as good as any.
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

    /// Whether neighbours may be asked for a destination: once after each look-up. Spec OVL-24.
    pub(crate) fn may_probe(&mut self, dst: Handle, now: Instant) -> bool {
        let mut sought = self.state.sought.iter_mut();
        let last = sought.find(|sought| sought.dst == dst && now.since(sought.at) < sought.wait);
        last.is_none_or(|last| !core::mem::replace(&mut last.asked, true))
    }

    /// Whether a look-up of this destination, or a dial towards it, is under way.
    pub(crate) fn is_seeking(&self, dst: Handle) -> bool {
        let asks = |lookup: &Lookup| lookup.goal == Goal::Find && lookup.target == dst;
        self.lookups.iter().any(|(_, lookup)| asks(lookup))
            || self.dials.iter().any(|(_, dial)| dial.reach.contains(&dst))
    }
}
