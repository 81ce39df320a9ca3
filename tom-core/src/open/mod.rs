//! The open network: the concerns of nodes that find each other. Feature `open`.
//!
//! The list below is the only one. Each concern in it gets its memory, frames, ticks, records and
//! reseeding from here. `stand_in.rs` replaces this module when the feature is off.

pub(crate) mod accounts;
pub(crate) mod custody;
pub(crate) mod encounters;
pub(crate) mod gossip;
mod maker;
mod network;
pub(crate) mod overlay;
pub(crate) mod prekeys;
pub(crate) mod presence;
pub(crate) mod traversal;

pub(crate) use network::{Network, Node, Stores};

/// Gives `$make` the concerns in the order of their ticks, each with its variant of `OpenJob` if it has one.
macro_rules! concerns {
    ($make:ident) => {
        $make! {
            overlay: Overlay, gossip: Gossip, custody: Custody, prekeys, traversal,
            accounts: Accounts, presence, encounters
        }
    };
}
use concerns;
