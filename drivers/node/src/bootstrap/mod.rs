//! Bootstrapping: finds a node's first link, and merges separate groups. All of it is in this module, and a running
//! network does not depend on it.
//!
//! A node needs one first contact, and then learns of others from its neighbours. Every source is optional and may
//! disappear once there is a link. Friends are the exception. They are the people this node has written to or was
//! invited by, and it dials them for as long as it runs. In a large ring, a single relayed message makes no friend.
//!
//! Groups with different seeds merge as soon as one node knows both. A node of the open network visits each of its
//! seeds once, even if it has neighbours, and later an occasional known peer.
//!
//! | file | source |
//! |---|---|
//! | `seeds.rs` | peers in the settings, and the file `seeds` |
//! | `invite.rs` | a link that somebody gave: `tom://...` |
//! | `cache.rs`, `memory.rs` | peers of earlier runs, in the file `peers`, and what gets into it |
//! | `port.rs` | where others look for this node: the port it had before |
//! | `lan.rs` | nodes in the local network, by multicast |
//! | `seek.rs`, `circle.rs` | who is there, and who is looked for |
//! | `dials.rs`, `backoff.rs` | who is dialled, and when |
//! | `bridge.rs` | who is visited after that |

mod bridge;
mod cache;
mod circle;
mod dials;
mod invite;
#[cfg(feature = "lan")]
mod lan;
#[cfg(not(feature = "lan"))]
mod lan {
    //! Finds no nodes.
    use std::net::SocketAddr;

    use tom_core::identity::PublicKey;

    use crate::peer::Peer;

    #[derive(Debug)]
    pub(crate) enum Lan {}

    impl Lan {
        pub(crate) fn start(_own: PublicKey, _local: SocketAddr, _hidden: bool) -> Option<Self> {
            None
        }

        pub(crate) async fn next(&mut self) -> Option<Peer> {
            match *self {}
        }

        pub(crate) async fn leave(self) {
            match self {}
        }
    }
}
mod backoff;
mod memory;
pub(crate) mod port;
mod seeds;
mod seek;

pub use cache::Cache;
pub use invite::{Invite, InviteError};
pub(crate) use seek::{Node, seek};

use std::collections::BTreeSet;
use std::path::PathBuf;

use tom_core::identity::PublicKey;

use crate::peer::Peer;

/// When to look for nodes in the local network, and to be found there.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum LocalNetwork {
    /// Never.
    #[default]
    Never,
    /// Once a wanted peer does not answer.
    WhenAlone,
    /// From the start.
    Always,
}

/// Where a first link may come from.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sources {
    /// Peers from the settings and from invites.
    pub(crate) seeds: Vec<Peer>,
    /// The peers to dial even when the node has other links.
    pub(crate) friends: BTreeSet<PublicKey>,
    /// The directory with the files `seeds`, `peers` and `port`.
    pub(crate) data: Option<PathBuf>,
    /// The local network.
    pub(crate) lan: LocalNetwork,
    /// Search the local network without announcing this node.
    pub(crate) hidden: bool,
    /// Make no occasional visits.
    pub(crate) phone: bool,
    /// Link to everybody in the local network.
    pub(crate) roaming: bool,
}

impl Sources {
    /// Whether a first contact is configured or searched for.
    pub(crate) fn named(&self) -> bool {
        !self.seeds.is_empty() || self.lan == LocalNetwork::Always || self.roaming
    }
}
