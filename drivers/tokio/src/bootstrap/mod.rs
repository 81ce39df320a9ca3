//! The I/O by which a node finds its first link. The engine decides whom to dial, and when.
//!
//! | file | source |
//! |---|---|
//! | `seeds.rs` | the file `seeds` |
//! | `cache.rs` | peers of earlier runs, in the file `peers` |
//! | `port.rs` | where others look for this node: the port it had before |
//! | `lan.rs` | nodes in the local network, by multicast |
//! | `dht/` | strangers and friends, in the BitTorrent DHT |
//! | `resolve.rs` | host names |

mod cache;
#[cfg(feature = "dht")]
mod dht;
#[cfg(feature = "lan")]
mod lan;
#[cfg(not(feature = "lan"))]
mod lan {
    //! Finds no nodes.
    use std::net::SocketAddr;
    use std::task::{Context, Poll};

    use tom_core::identity::PublicKey;

    use crate::Peer;

    pub(crate) enum Lan {}

    impl Lan {
        pub(crate) fn start(_own: PublicKey, _local: SocketAddr, _hidden: bool) -> Option<Self> {
            None
        }

        pub(crate) fn poll_next(&mut self, _: &mut Context<'_>) -> Poll<Option<Peer>> {
            match *self {}
        }

        pub(crate) async fn leave(self) {
            match self {}
        }
    }
}
pub(crate) mod port;
mod resolve;
mod seeds;

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::task::{Context, Poll};

use tom_core::identity::PublicKey;
use tom_engine::JoinConfig;

use crate::Peer;
pub use cache::Cache;
#[cfg(feature = "dht")]
pub(crate) use dht::Dht;
use lan::Lan;
pub(crate) use resolve::{BY_NAME, leave_to_proxy, resolve};
use seeds::SeedFile;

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
    /// This machine's host names, with or without a port.
    pub(crate) hosts: Vec<String>,
    /// Everybody is dialled through a proxy.
    pub(crate) proxied: bool,
    /// Use the DHT.
    pub(crate) public: bool,
    /// Meet contacts through the DHT.
    pub(crate) meet: bool,
    #[cfg(feature = "dht")]
    pub(crate) dht_routers: Vec<String>,
}

impl Sources {
    /// Whether a first contact is configured or searched for.
    pub(crate) fn named(&self) -> bool {
        !self.seeds.is_empty() || self.lan == LocalNetwork::Always || self.roaming || self.public
    }
}

/// The sources of a running node.
#[derive(Default)]
pub(crate) struct Bootstrap {
    seeds: Option<SeedFile>,
    cache: Option<Cache>,
    lan: Option<Lan>,
    /// A file that exists once the node has made an invite.
    invited: Option<PathBuf>,
    /// Whether others will dial this node before it has dialled anybody.
    pub(crate) expects_callers: bool,
    #[cfg(feature = "dht")]
    pub(crate) dht: Option<Dht>,
}

impl Bootstrap {
    /// Opens the sources, and returns what the engine must know of them. `local` is where the socket is bound.
    pub(crate) fn open(sources: Sources, own: PublicKey, local: SocketAddr) -> (Self, JoinConfig) {
        let file = |name: &str| sources.data.as_ref().map(|dir| dir.join(name));
        let open_cache = |path: PathBuf| {
            if sources.proxied && !crate::flavour::ROUTER {
                Cache::open_behind_proxy(path)
            } else {
                Cache::open(path)
            }
        };
        let mut bootstrap = Self {
            seeds: file("seeds").map(SeedFile::new),
            cache: file("peers").map(open_cache),
            invited: file("invited"),
            expects_callers: sources.public || file("invited").is_some_and(|file| file.exists()),
            ..Self::default()
        };
        if sources.lan == LocalNetwork::Always {
            bootstrap.search_lan(own, local, sources.hidden);
        }
        let mut join = JoinConfig::default();
        join.contacts = bootstrap
            .cache
            .as_mut()
            .map(|cache| std::mem::take(&mut cache.contacts));
        (join.seeds, join.friends) = (sources.seeds, sources.friends);
        (join.phone, join.roaming) = (sources.phone, sources.roaming);
        join.lan_when_alone = sources.lan == LocalNetwork::WhenAlone;
        let with_port = |host: String| {
            let port = (!host.contains(':')).then(|| format!(":{}", local.port()));
            host + &port.unwrap_or_default()
        };
        join.hosts = sources.hosts.into_iter().map(with_port).collect();
        (bootstrap, join)
    }

    /// Remembers that there is an invite, which has to work after a restart too.
    pub(crate) fn note_invite(&mut self) {
        self.expects_callers = true;
        if let Some(file) = self.invited.take().filter(|file| !file.exists()) {
            let _only_this_run = tom_host::replace(&file, "");
        }
    }

    pub(crate) fn changed_seeds(&mut self) -> Option<Vec<Peer>> {
        self.seeds.as_mut()?.read_changed()
    }

    /// Writes this text, or with `None` the last one that could not be written.
    pub(crate) fn save_contacts(&mut self, text: Option<String>) {
        let Some(cache) = &mut self.cache else { return };
        cache.unsaved = text.or(cache.unsaved.take());
        if let Err(error) = cache.save() {
            tracing::warn!(%error, "the peers cannot be remembered; {}", tom_host::remedy(&error));
        }
    }

    pub(crate) fn search_lan(&mut self, own: PublicKey, local: SocketAddr, hidden: bool) {
        self.lan = Lan::start(own, local, hidden);
    }

    /// The next node that is found in the local network.
    pub(crate) fn poll_nearby(&mut self, cx: &mut Context<'_>) -> Poll<Peer> {
        match self.lan.as_mut().map(|lan| lan.poll_next(cx)) {
            Some(Poll::Ready(Some(peer))) => return Poll::Ready(peer),
            Some(Poll::Ready(None)) => self.lan = None,
            Some(Poll::Pending) | None => {}
        }
        Poll::Pending
    }

    pub(crate) async fn leave(self) {
        if let Some(lan) = self.lan {
            lan.leave().await;
        }
    }
}
