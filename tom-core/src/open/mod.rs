//! The open network: the concerns of nodes that find each other. Feature `open`.
//!
//! The list below is the only one. Each concern in it gets its memory, frames, contents, commands, notifications,
//! records and reseeding from here. `stand_in.rs` replaces this module when the feature is off.

#[macro_use]
mod maker;

pub(crate) mod accounts;
pub(crate) mod audits;
pub(crate) mod custody;
pub(crate) mod encounters;
pub(crate) mod gossip;
// A tab is neither a gateway nor a keeper.
#[cfg(not(target_family = "wasm"))]
pub(crate) mod guests;
#[cfg(feature = "hybrid")]
pub(crate) mod hybrid;
pub(crate) mod named;
pub(crate) mod neighbours;
mod network;
pub(crate) mod notices;
pub(crate) mod overlay;
pub(crate) mod peers;
pub(crate) mod prekeys;
pub(crate) mod presence;
pub(crate) mod ring;
pub(crate) mod spare;
mod tasks;
pub(crate) mod traversal;
pub(crate) mod uplink;

pub(crate) use network::{Concerns, Network, Node, Stores, assert_disjoint};

use crate::neighbour::{clocks, twins};

/// Gives `$make` the concerns in the order of their ticks, each with its type and any variant of `OpenJob`.
/// Those after the semicolon have inputs too, but keep their state in the overlay's store or in the links.
macro_rules! concerns {
    ($make:ident $(, $optional:ident: $view:ident)*) => {
        $make! {
            overlay: Overlay => Overlay,
            gossip: Gossip => Gossip,
            notices: Notices,
            custody: Custody => Custody,
            prekeys: Prekeys,
            traversal: Traversal,
            accounts: Accounts => Accounts,
            presence: Attendance,
            encounters: Encounters
            $(, $optional: $view)*;
            super::ring::Store, super::audits::Store,
            super::clocks::Clocks, super::twins::Twins
        }
    };
}
use concerns;

/// What each concern notes about one link. It lies in the link's entry, and so goes with the link.
#[derive(Clone, Debug, Default)]
pub(crate) struct PerLink {
    pub(crate) peers: peers::LinkState,
    pub(crate) neighbours: neighbours::LinkState,
    pub(crate) ring: ring::LinkState,
    pub(crate) accounts: accounts::LinkState,
    pub(crate) mail: neighbours::MailBudget,
    pub(crate) traversal: traversal::LinkState,
    pub(crate) encounter: encounters::Encounter,
    #[cfg(not(target_family = "wasm"))]
    pub(crate) guests: guests::LinkState,
    pub(crate) clocks: clocks::LinkState,
    pub(crate) twin: twins::Twin,
    pub(crate) standing: spare::Standing,
    pub(crate) uplink: uplink::LinkState,
}
