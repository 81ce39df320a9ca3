//! A node's settings.

mod connectivity;
mod discovery;
pub(crate) mod identity;
mod links;
mod privacy;
mod proxy;
mod start;
mod tcp;

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use tom_core::Settings;
use tom_core::storage::Capacities;
use tom_engine::SpoolLimits;
use tom_engine::api::{Reply, Request};
use tom_host::Identity;

use crate::adversary::Adversary;
#[cfg(feature = "lan")]
use crate::bootstrap::LocalNetwork;
use crate::bootstrap::Sources;
use crate::error::Error;
use crate::flavour;
use crate::pump::Advertise;
use crate::status::Waiting;
use crate::{Invite, Peer};

pub use connectivity::Connectivity;

/// The settings of a node that is about to start. Every setting has a default.
///
/// ```no_run
/// # use tom_tokio as tom;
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
    /// The store takes only decisions.
    only_decisions: bool,
    overrides_no_store: bool,
    #[cfg(feature = "dht")]
    takes_saved_meet: Option<bool>,
    sources: Sources,
    listen: Option<SocketAddr>,
    peers: Vec<Peer>,
    patience: Duration,
    advertise: Advertise,
    connectivity: Connectivity,
    capacities: Capacities,
    spool: SpoolLimits,
    settings: Settings,
    open: Option<bool>,
    name: Option<String>,
    transport: tom_quinn::Config,
    phone: bool,
    server: bool,
    contacts_only: bool,
    slows_strangers: bool,
    hybrid_only: bool,
    quic: bool,
    noise: Option<SocketAddr>,
    noise_beside_quic: bool,
    tcp: tcp::TcpSettings,
    proxy: proxy::Choice,
    adversary: Option<Adversary>,
    #[cfg(feature = "tape")]
    tape: Option<(PathBuf, usize)>,
    #[cfg(feature = "radio")]
    radio: Option<(PathBuf, crate::RNodeSettings)>,
    #[cfg(feature = "radio")]
    waits_for_radio: bool,
}

/// One party gets three quarters of a table. These let it have what the named size holds in all, and on a
/// computer as much as a holder keeps for one recipient.
fn default_capacities() -> Capacities {
    if flavour::ROUTER {
        let mut router = Capacities::router();
        if cfg!(feature = "radio") {
            // A sensor that has lost its session costs a gateway three times the airtime.
            router = router.contacts(1_024).sessions(1_024).opened(4_096);
        }
        router
            .outbox(688)
            .proofs(1_376)
            .inbox(688)
            .jobs(3_200)
            .blocks(4_608)
    } else {
        tom_engine::Setup::native().capacities
    }
}

impl Default for Builder {
    fn default() -> Self {
        Self {
            identity: None,
            identity_file: None,
            store: None,
            only_decisions: false,
            overrides_no_store: false,
            #[cfg(feature = "dht")]
            takes_saved_meet: None,
            sources: Sources::default(),
            listen: None,
            peers: Vec::new(),
            patience: Duration::from_secs(10),
            advertise: Advertise::Found,
            connectivity: Connectivity::default(),
            capacities: default_capacities(),
            spool: SpoolLimits::default(),
            settings: Settings::default(),
            open: None,
            name: None,
            transport: tom_quinn::Config::default(),
            phone: false,
            server: false,
            contacts_only: false,
            slows_strangers: false,
            hybrid_only: false,
            quic: true,
            noise: None,
            noise_beside_quic: true,
            tcp: tcp::TcpSettings::default(),
            proxy: proxy::Choice::AsSaved,
            adversary: None,
            #[cfg(feature = "tape")]
            tape: None,
            #[cfg(feature = "radio")]
            radio: None,
            #[cfg(feature = "radio")]
            waits_for_radio: false,
        }
    }
}

impl Builder {
    /// The data directory. It holds the `identity`, the first contacts (`seeds`, one `ADDRESS@HOST:PORT` per line),
    /// the peers met so far (`peers`) and the last `port`. Default: [`data_dir`](crate::data_dir), or none if the identity is given in
    /// another way.
    ///
    /// The privacy options that the command has saved there, such as `--hybrid-only`, bind this node too. Leaving one off
    /// does not undo it. Only a setting that asks for the opposite does, such as [explicit addresses](Builder::advertise).
    #[must_use]
    pub fn data(mut self, dir: impl Into<PathBuf>) -> Self {
        self.sources.data = Some(dir.into());
        self
    }

    /// The file with the node's secret key. It is created if missing, and refused if other users can read it.
    /// Default: `identity` in the [data directory](Builder::data).
    #[must_use]
    pub fn identity_file(mut self, path: impl Into<PathBuf>) -> Self {
        self.identity_file = Some(path.into());
        self
    }

    /// Sets the node's identity directly, so that no file is read.
    #[must_use]
    pub fn identity(mut self, identity: Identity) -> Self {
        self.identity = Some(identity);
        self
    }

    /// Stores the outbox, the inbox and their keys in this file, so that they survive a crash. The file is created if
    /// missing. It is refused if other users can read it, or if it is not this identity's store. Avoid restoring an
    /// old copy: keys would be used twice, and messages stored since are lost. Default: no store.
    ///
    /// It also holds the user's decisions: blocks, grants, revocations, open ports and groups. A file beside it, whose
    /// name ends in `.decisions`, has a second copy of those. A damaged store is repaired, and the log says what is lost.
    ///
    /// In the open network it also holds envelopes in custody, this node's anchor, the anchors that it observes, and
    /// rounded totals for up to 64 neighbours. None of these records says who wrote to whom.
    #[must_use]
    pub fn store(mut self, path: impl Into<PathBuf>) -> Self {
        self.store = Some(path.into());
        self.only_decisions = false;
        self
    }

    /// Like [`store`](Builder::store), but keeps only the user's decisions, such as blocks, grants and groups. Messages
    /// stay in memory. Without either kind of store, a restart lifts every block and every revocation.
    #[must_use]
    pub fn store_only_decisions(mut self, path: impl Into<PathBuf>) -> Self {
        self.store = Some(path.into());
        self.only_decisions = true;
        self
    }

    /// The UDP address to listen on. Default: all addresses, on the port last used with this [data
    /// directory](Builder::data), or on any port if that one is busy. A node bound to one address stops working when
    /// the machine's address changes.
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

    /// Adds a first contact. The node dials it while it has no link, and does not need it after joining. In the open
    /// network the node still visits its other seeds, so that groups with different seeds merge.
    #[must_use]
    pub fn seed(mut self, peer: Peer) -> Self {
        self.sources.seeds.push(peer);
        self
    }

    /// Whether to join the open network, where nodes find each other and choose their neighbours. Default: yes,
    /// unless the node was given only [peers](Builder::peer).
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

    /// Adds the maker of this invite as a [`Builder::seed`] and as a friend. The node dials a missing friend even
    /// when it has other links.
    #[must_use]
    pub fn join(mut self, invite: Invite) -> Self {
        self.sources.friends.insert(invite.peer.address);
        self.seed(invite.peer)
    }

    /// Whether to use multicast DNS to find nodes in the local network. Everybody there can then see this node's
    /// address, unless it [advertises](Builder::advertise) none. Default: no.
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

    /// Like [`Builder::lan`], but starts only after a wanted peer has been silent for a few seconds, and then stays
    /// on. It has no effect outside the open network, with [explicit addresses](Builder::advertise), or on loopback.
    /// Default: no.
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

    /// The candidates that others may dial, for example a forwarded port. With an empty list the node advertises no
    /// address and its messages stay on relays; its neighbours still see where it is. Default: the addresses that the
    /// node detects.
    #[must_use]
    pub fn advertise(mut self, addrs: Vec<SocketAddr>) -> Self {
        self.advertise = Advertise::These(addrs);
        self
    }

    /// The capacities of the engine's tables, and so its memory. Default: [`Capacities::desktop`], with room
    /// for 1,152 messages or 9 MB to or from one party.
    #[must_use]
    pub fn capacities(mut self, capacities: Capacities) -> Self {
        self.capacities = capacities;
        self
    }

    /// How many messages, and how many bytes of them, may wait in the [store](Builder::store) in each direction when
    /// the [tables](Builder::capacities) are full. Default: 20,000 and 256 MB.
    #[must_use]
    pub fn max_waiting(mut self, messages: u32, bytes: u64) -> Self {
        (self.spool.messages, self.spool.bytes) = (messages, bytes);
        self
    }

    /// Whether to take messages and offers of files only from contacts: those whom this node has written to or joined,
    /// or who have a name in its [data directory](Builder::data). Others get no proof. Ports and services still admit
    /// whom they list.
    #[must_use]
    pub fn contacts_only(mut self, on: bool) -> Self {
        self.contacts_only = on;
        self
    }

    /// Whether a stranger's messages are taken the more slowly, the more of them are unread. Default: no, since a
    /// program may collect from strangers. The request [`SlowStrangers`](crate::api::request::SlowStrangers) has more.
    #[must_use]
    pub fn slow_strangers(mut self, on: bool) -> Self {
        self.slows_strangers = on;
        self
    }

    /// Whether to send and take only messages with hybrid encryption. Outgoing ones wait for it, and may expire.
    #[must_use]
    pub fn hybrid_only(mut self, on: bool) -> Self {
        self.hybrid_only = on;
        self
    }

    /// The engine's settings. `durable` is ignored: it follows from [`Builder::store`]. Without a policy in `hybrid`,
    /// the node prefers hybrid encryption.
    #[must_use]
    pub fn settings(mut self, settings: Settings) -> Self {
        self.settings = settings;
        self
    }

    /// The transport's settings.
    #[must_use]
    pub fn transport(mut self, config: tom_quinn::Config) -> Self {
        self.transport = config;
        self
    }

    /// Whether QUIC's socket also carries Noise links, which nodes in C and on small devices use. The node dials over
    /// Noise when QUIC stays silent for a second. Default: yes.
    #[must_use]
    pub fn noise_beside_quic(mut self, noise: bool) -> Self {
        self.noise_beside_quic = noise;
        self
    }

    /// Gives Noise links a socket of their own at this UDP address, which sends and receives in batches. Default:
    /// they [share QUIC's](Builder::noise_beside_quic).
    #[must_use]
    pub fn noise(mut self, addr: SocketAddr) -> Self {
        self.noise = Some(addr);
        self
    }

    /// Whether to speak QUIC. Without it the node speaks only Noise over UDP, at the address of [`Builder::listen`].
    /// Then its neighbours must speak Noise too, and it has no links over TCP. Default: yes.
    #[must_use]
    pub fn quic(mut self, quic: bool) -> Self {
        self.quic = quic;
        self
    }

    /// Uses the RNode on this serial port. The node is then a gateway: it tells the time on the air, and hands messages
    /// on between LoRa and its other links. The modem has to be [there at the start](Builder::wait_for_radio); if
    /// it is lost later, the node looks for it. Proofs take longer than the default [patience](Builder::patience). Default: no radio.
    #[cfg(feature = "radio")]
    #[must_use]
    pub fn radio(mut self, port: impl Into<PathBuf>, settings: crate::RNodeSettings) -> Self {
        self.radio = Some((port.into(), settings));
        self
    }

    /// Whether the node starts while the modem's port does not exist, and looks for it. Default: no.
    #[cfg(feature = "radio")]
    #[must_use]
    pub fn wait_for_radio(mut self, wait: bool) -> Self {
        self.waits_for_radio = wait;
        self
    }

    /// Records the engine's inputs and their times for a bug report. The file stays within `size` bytes and holds no
    /// key, address or message.
    #[cfg(feature = "tape")]
    #[must_use]
    pub fn tape(mut self, path: impl Into<PathBuf>, size: usize) -> Self {
        self.tape = Some((path.into(), size));
        self
    }

    /// Makes the node a relay that misbehaves on purpose.
    #[doc(hidden)]
    #[must_use]
    pub fn adversary(mut self, adversary: Adversary) -> Self {
        self.adversary = Some(adversary);
        self
    }

    /// Reads the outbox from the store while no node runs. For a running node, use
    /// [`Client::outbox`](crate::Client::outbox).
    ///
    /// # Errors
    /// The identity or the store cannot be used, or a node uses it.
    pub fn outbox(mut self) -> Result<Vec<Waiting>, Error> {
        match self.store.take().filter(|path| crate::store::exists(path)) {
            Some(path) => crate::store::outbox(&path, self.take_identity()?.0, self.capacities),
            None => Ok(Vec::new()),
        }
    }

    /// Answers a request that lists decisions or transfers from the store, without starting a node.
    #[doc(hidden)]
    pub fn answer_from_store(mut self, request: Request) -> Result<Reply, Error> {
        let path = self.store.take().unwrap_or_default();
        crate::store::answer(&path, self.take_identity()?.0, self.capacities, request)
    }
}
