//! Peer records: those of other nodes, this node's own, and the dials that they lead to. Spec: overlay.
//!
//! Each node signs a *peer record* that describes it. Its neighbours and the member nearest to its handle store it.

mod dials;
mod own;
mod restart;
mod searches;
mod table;
#[cfg(test)]
mod tests;

pub(crate) use dials::{DIAL_LIFE, PackedAddresses, pack, short_list};
pub(crate) use own::{Relay, SETTLE, own_addresses};
pub(crate) use restart::Outlook;
pub use table::PeerInfo;
pub(crate) use table::{FEW, TRY_AGAIN, scatter};

use crate::config::NetworkSettings;
use crate::error::TableName;
use crate::open::maker::Maker;
use crate::report::TableUsage;
use crate::time::Instant;
use crate::wire::Handle;
use crate::wire::open::MAX_BEAT;
use dials::Dial;
use searches::RecentSearch;
use table::Peer;

/// The most concurrent dials.
const DIALS: u32 = 24;
/// How many recently searched destinations are remembered.
const RECENT_SEARCHES: usize = 16;
/// How many recently contacted nodes are remembered.
const RECENT_CONTACTS: usize = 64;
/// The service classes of a phone and a server.
pub(crate) const PHONE: u8 = 2;
pub(crate) const SERVER: u8 = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct State {
    /// Our latest signed peer record. Empty until the first is signed.
    pub(crate) own: heapless::Vec<u8, MAX_BEAT>,
    pub(crate) published_at: Option<Instant>,
    /// When the neighbours last got peer record and list although nothing had changed.
    pub(crate) refreshed_at: Instant,
    /// When a stranger's dial last came in.
    pub(crate) reached_at: Option<Instant>,
    /// Whether any has come in at this node's present addresses.
    pub(crate) was_reached_here: bool,
    pub(crate) restart: Option<restart::Restart>,
    /// The peer that the driver has last sought of its own accord.
    pub(crate) sought: Option<Handle>,
    /// The number of consecutive requests to be dialled.
    pub(crate) meets_sent: u32,
    /// Recently contacted nodes, with the time of the last contact.
    contacted: heapless::Vec<(Handle, Instant), RECENT_CONTACTS>,
    searches: heapless::Vec<RecentSearch, RECENT_SEARCHES>,
}

/// How a link came about.
#[derive(Clone, Debug, Default)]
pub(crate) struct LinkState {
    /// A stranger dialled it at this node's present addresses.
    pub(crate) by_stranger: bool,
    /// The node asked for the dial, and so closes the link when it is idle. The driver keeps those it dials itself.
    pub(crate) requested: bool,
}

store! {
    struct Peers { table: Table<Peer>, dials: Table<Dial> }
    pub(crate) state: State;
    borrows { rules: &'a NetworkSettings }
}

impl Store {
    pub(crate) fn new(capacity: u32, make: &mut Maker, now: Instant) -> Self {
        Self {
            table: make.table(capacity),
            dials: make.table(DIALS),
            state: State {
                refreshed_at: now,
                ..State::default()
            },
        }
    }

    pub(crate) fn usage(&self) -> TableUsage {
        self.table.usage(TableName::Peers)
    }
}
