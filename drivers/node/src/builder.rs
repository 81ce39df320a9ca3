//! A node's settings, and its start.

mod start;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use tom_core::Config;
use tom_core::storage::Limits;
use tom_host::{Identity, data_dir};

use crate::adversary::Adversary;
#[cfg(feature = "lan")]
use crate::bootstrap::LocalNetwork;
use crate::bootstrap::{Invite, Sources};
use crate::error::Error;
use crate::peer::Peer;
use crate::pump::Advertise;
use crate::status::Waiting;

/// A node to be started. Every setting has a default.
///
/// ```no_run
/// # async fn example() -> Result<(), Box<dyn std::error::Error>> {
/// let node = tom::Client::builder()
///     .identity_file("/var/lib/bot/identity")
///     .listen("[::]:4433".parse()?)
///     .peer("tom1...@example.org:4433".parse()?)
///     .start()
///     .await?;
/// # Ok(()) }
/// ```
#[derive(Clone, Debug)]
pub struct Builder {
    identity: Option<Identity>,
    identity_file: Option<PathBuf>,
    store: Option<PathBuf>,
    sources: Sources,
    listen: Option<SocketAddr>,
    peers: Vec<Peer>,
    patience: Duration,
    advertise: Advertise,
    limits: Limits,
    config: Config,
    open: Option<bool>,
    name: Option<String>,
    transport: tom_quinn::Config,
    noise: Option<SocketAddr>,
    adversary: Option<Adversary>,
    #[cfg(feature = "tape")]
    tape: Option<(PathBuf, usize)>,
}

impl Default for Builder {
    fn default() -> Self {
        Self {
            identity: None,
            identity_file: None,
            store: None,
            sources: Sources::default(),
            listen: None,
            peers: Vec::new(),
            patience: Duration::from_secs(10),
            advertise: Advertise::Found,
            limits: Limits::desktop(),
            config: Config::default(),
            open: None,
            name: None,
            transport: tom_quinn::Config::default(),
            noise: None,
            adversary: None,
            #[cfg(feature = "tape")]
            tape: None,
        }
    }
}

impl Builder {
    /// The directory with the node's files: `identity`, the peers it begins with (`seeds`, one
    /// `ADDRESS@HOST:PORT` a line), those it has met (`peers`) and the port it had (`port`). Default:
    /// [`data_dir`]; none when the identity is given in another way.
    #[must_use]
    pub fn data(mut self, dir: impl Into<PathBuf>) -> Self {
        self.sources.data = Some(dir.into());
        self
    }

    /// The file with the node's secret: made when it is missing, refused when others can read it.
    /// Default: `identity` in the directory of [`Builder::data`].
    #[must_use]
    pub fn identity_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.identity_file = Some(path.into());
        self
    }

    /// The identity itself, instead of a file.
    #[must_use]
    pub fn identity(mut self, identity: Identity) -> Self {
        self.identity = Some(identity);
        self
    }

    /// Keeps in this file what must survive the process, whenever it is killed: messages under way, those
    /// that no application has taken, and the keys they need. Made when it is missing; refused when
    /// others can read it, and when it is anything but the store of this identity. Never bring back an old
    /// copy of it: keys would be used twice. Default: nothing is kept.
    #[must_use]
    pub fn store(mut self, path: impl Into<PathBuf>) -> Self {
        self.store = Some(path.into());
        self
    }

    /// Where to listen, UDP. Default: all addresses, at the port the node had the last time with these
    /// [files](Builder::data) if it is free, otherwise at any. Bound to one address alone, a node does not go on
    /// when its machine gets another.
    #[must_use]
    pub fn listen(mut self, addr: SocketAddr) -> Self {
        self.listen = Some(addr);
        self
    }

    /// Adds a peer to stay connected with.
    #[must_use]
    pub fn peer(mut self, peer: Peer) -> Self {
        self.peers.push(peer);
        self
    }

    /// Adds a peer to get a first link from. It is dialled while the node has no link, and not kept
    /// connected: once the node has joined, the peer may go. A node of the open network goes to its other
    /// seeds all the same, so that those who began with different ones find each other.
    #[must_use]
    pub fn seed(mut self, peer: Peer) -> Self {
        self.sources.seeds.push(peer);
        self
    }

    /// Whether to take part in the open network: to find others, be found, and choose neighbours.
    /// Default: yes, unless peers are given and nothing else to begin with; such a node keeps to its
    /// peers.
    #[must_use]
    pub fn open(mut self, open: bool) -> Self {
        self.open = Some(open);
        self
    }

    /// What the node calls itself in the open network: 1 to 32 bytes without control characters.
    /// Anybody may claim any name. Default: nothing.
    #[must_use]
    pub fn name(mut self, name: impl Into<String>) -> Self {
        self.name = Some(name.into());
        self
    }

    /// Adds whoever made this invite as a [`Builder::seed`], and as somebody this node has written to: it looks
    /// for them also when it has other links.
    #[must_use]
    pub fn join(mut self, invite: Invite) -> Self {
        self.sources.friends.insert(invite.peer.address);
        self.seed(invite.peer)
    }

    /// Whether to look for nodes in the local network, by multicast, and to be found there: then
    /// everybody in it sees this node's address, unless it is to tell none. Default: no.
    #[cfg(feature = "lan")]
    #[must_use]
    pub fn lan(mut self, lan: bool) -> Self {
        self.sources.lan = if lan {
            LocalNetwork::Always
        } else {
            LocalNetwork::Never
        };
        self
    }

    /// As [`Builder::lan`], but only from when somebody this node looks for has not answered for some seconds, and
    /// until it ends. A node that keeps to its peers, has [addresses to tell](Builder::advertise) or listens on
    /// loopback alone does not. Default: no.
    #[cfg(feature = "lan")]
    #[must_use]
    pub fn lan_when_alone(mut self, lan: bool) -> Self {
        if self.sources.lan != LocalNetwork::Always {
            self.sources.lan = if lan {
                LocalNetwork::WhenAlone
            } else {
                LocalNetwork::Never
            };
        }
        self
    }

    /// How long [`Client::send`](crate::Client::send) waits for the proof of delivery. Default: 10 s.
    #[must_use]
    pub fn patience(mut self, patience: Duration) -> Self {
        self.patience = patience;
        self
    }

    /// Exactly the addresses to tell others for a direct link, for example those of a forwarded port.
    /// None at all: this node tells nobody any address of its own, and messages stay on relays; its
    /// neighbours still see where it is. Default: what the node finds out.
    #[must_use]
    pub fn advertise(mut self, addrs: Vec<SocketAddr>) -> Self {
        self.advertise = Advertise::These(addrs);
        self
    }

    /// The capacities of the engine's tables, and so its memory. Default: [`Limits::desktop`].
    #[must_use]
    pub fn limits(mut self, limits: Limits) -> Self {
        self.limits = limits;
        self
    }

    /// The engine's settings, but for `durable`, which follows from [`Builder::store`].
    #[must_use]
    pub fn engine(mut self, config: Config) -> Self {
        self.config = config;
        self
    }

    /// The transport's settings.
    #[must_use]
    pub fn transport(mut self, config: tom_quinn::Config) -> Self {
        self.transport = config;
        self
    }

    /// Listens on this UDP address too, for nodes that speak the Noise link and no QUIC, and dials over both.
    /// What is longer than about a thousand bytes goes over QUIC alone. Default: QUIC only.
    #[must_use]
    pub fn noise(mut self, addr: SocketAddr) -> Self {
        self.noise = Some(addr);
        self
    }

    /// Records a tape into this file, which never gets longer than `size` bytes: what goes into the
    /// engine and when, for a bug report. No key, address or message is on it.
    #[cfg(feature = "tape")]
    #[must_use]
    pub fn tape(mut self, path: impl Into<PathBuf>, size: usize) -> Self {
        self.tape = Some((path.into(), size));
        self
    }

    /// Makes it a relay that misbehaves on purpose.
    #[doc(hidden)]
    #[must_use]
    pub fn adversary(mut self, adversary: Adversary) -> Self {
        self.adversary = Some(adversary);
        self
    }

    fn take_identity(&mut self) -> Result<Identity, Error> {
        match (self.identity.take(), self.identity_file.take()) {
            (Some(identity), _) => Ok(identity),
            (None, Some(path)) => Ok(Identity::load_or_create(&path)?),
            (None, None) => {
                let dir = match self.sources.data.take() {
                    Some(dir) => dir,
                    None => data_dir()?,
                };
                let identity = Identity::load_or_create(&dir.join("identity"));
                self.sources.data = Some(dir);
                Ok(identity?)
            }
        }
    }

    /// The messages that wait in the store while no node runs with it; [`Client::outbox`](crate::Client::outbox) tells those of
    /// one that runs.
    ///
    /// # Errors
    /// The identity or the store cannot be used, or a node uses it.
    pub fn outbox(mut self) -> Result<Vec<Waiting>, Error> {
        match self.store.take().filter(|path| path.exists()) {
            Some(path) => crate::store::outbox(&path, self.take_identity()?, self.limits),
            None => Ok(Vec::new()),
        }
    }
}
