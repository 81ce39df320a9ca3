//! Starts a node: store, sockets, engine and tasks.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::{mpsc, watch};
use tom_core::Node;
use tom_core::api::{RecordKey, SocketId};
use tom_core::config::{Name, NetworkSettings};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::storage::Heap;
use tom_host::{Identity, Translator, clock, random};
use tom_quinn::Transport;

use super::Builder;
use crate::bootstrap::{self, LocalNetwork, port};
use crate::client::{Client, Inner};
use crate::error::Error;
use crate::flavour;
use crate::media::{Media, Noise, QuicEvents, QuicKeys};
use crate::message::Inbox;
use crate::peer::Peer;
use crate::pump::air::Air;
use crate::pump::{Advertise, Command, Intake, Pump};
use crate::store::{Kept, Store};

/// Messages and commands queued for the node. When the queue is full, callers wait.
const WAITING: usize = 64;
/// How often the host names of peers are resolved again.
const RESOLVE: Duration = Duration::from_secs(60);

impl Builder {
    /// Starts the node. Call it inside a tokio runtime.
    ///
    /// # Errors
    /// The identity or the store is unusable, the socket or the radio cannot be opened, or a setting is invalid.
    pub async fn start(mut self) -> Result<Client, Error> {
        self.complete_settings()?;
        let identity = self.take_identity()?;
        let inbox = Arc::new(Inbox::default());
        // Open the store first. A process that still holds it also holds the port that friends know.
        let (store, records) = open_store(self.store.take(), identity.address(), &inbox).await?;
        let air = self.open_radio(&identity).await?;
        let translator = self.connectivity.translator();
        let (media, events) = self.bind(&identity, &translator)?;
        let (now, seed) = (clock::now(), Seed::new(random()?));
        let node = Node::with_settings(
            Heap::with_capacities(self.capacities),
            identity,
            self.settings,
            seed,
            now,
        )
        .map_err(|why| Error::Settings(format!("{why:?}")))?;
        let (posts, take_posts) = mpsc::channel(WAITING);
        let (commands, take_commands) = mpsc::channel(WAITING);
        let advertise = self.advertise.clone();
        let mut pump = Pump::new(node, media, inbox, commands.downgrade(), advertise, now);
        pump.adversary = self.adversary.take();
        (pump.store, pump.air) = (store, air);
        pump.rest.interval = self.rest_interval();
        #[cfg(feature = "tape")]
        if let Some((path, size)) = &self.tape {
            pump.tape = Some(record(path, *size, &self.settings, &self.capacities, now)?);
        }
        pump.detect_addresses(translator).await;
        #[cfg(feature = "port-mapping")]
        pump.addresses.allow_mapping(self.maps_ports());
        pump.restore(&records);
        pump.advertise();
        let (search, searching) = watch::channel(());
        let (address, local) = (*pump.node.public(), pump.media.local_addr());
        let (invites, take_invites) = mpsc::channel(1);
        let seeker = bootstrap::Node {
            open: self.settings.open.is_some(),
            address,
            commands: commands.downgrade(),
            invites: take_invites,
            company: pump.links.company(),
            network: pump.network.changes(),
        };
        let inner = Arc::new(Inner {
            searching,
            invites,
            address,
            local,
            patience: self.patience,
            has_radio: pump.air.is_some(),
            posts,
            commands,
            inbox: pump.inbox.clone(),
            events: pump.events.downgrade(),
        });
        tokio::spawn(pump.run(Intake {
            events,
            posts: take_posts,
            commands: take_commands,
        }));
        let client = Client { inner };
        connect(&client, self.peers).await?;
        tokio::spawn(async move {
            bootstrap::seek(self.sources, seeker, local).await;
            drop(search);
        });
        Ok(client)
    }

    async fn open_radio(&mut self, _identity: &Identity) -> Result<Option<Air>, Error> {
        #[cfg(feature = "radio")]
        if let Some(radio) = self.radio.take() {
            return Air::open(radio, _identity.clone()).await.map(Some);
        }
        Ok(None)
    }

    /// Derives the engine's settings from the builder's.
    fn complete_settings(&mut self) -> Result<(), Error> {
        self.settings.open = open(self)?;
        self.sources.phone = self.phone;
        self.settings.durable = self.store.is_some();
        // A node with explicit addresses advertises no others.
        self.settings.tell_seen &= self.advertise == Advertise::Found;
        self.apply_connectivity()
    }

    /// Opens the sockets, and decides whether the local network may see the node.
    fn bind(
        &mut self,
        identity: &Identity,
        translator: &Translator,
    ) -> Result<(Media, QuicEvents), Error> {
        let (mut media, events) = if flavour::QUIC && self.quic {
            self.bind_quic(identity, translator)?
        } else {
            (
                self.bind_noise_alone(identity, translator)?,
                QuicEvents(None),
            )
        };
        if !translator.allows(media.local_addr().ip()) {
            let why = "an IPv6-only node cannot run, because this system has no IPv6";
            return Err(Error::Settings(why.into()));
        }
        media.prepare_udp(translator);
        if let Some(traversal) = &mut self.settings.traversal {
            traversal.low_ports = tom_udp::can_bind(media.local_addr(), SocketId::LOW_PORTS);
        }
        self.sources.hidden = self.advertise == Advertise::These(Vec::new());
        let may_be_found = self.settings.open.is_some()
            && self.advertise == Advertise::Found
            && !media.local_addr().ip().is_loopback();
        if self.sources.lan == LocalNetwork::WhenAlone && !may_be_found {
            self.sources.lan = LocalNetwork::Never;
        }
        Ok((media, events))
    }

    fn bind_quic(
        &mut self,
        identity: &Identity,
        translator: &Translator,
    ) -> Result<(Media, QuicEvents), Error> {
        self.transport.jitter_seed = u64::from_le_bytes(random()?);
        let keys = Arc::new(QuicKeys(identity.clone()));
        let ((quic, events), local) =
            port::listen(self.listen, self.sources.data.as_deref(), |addr| {
                let bound = Transport::bind_with(
                    addr,
                    keys.clone(),
                    self.transport.clone(),
                    self.link_options(),
                )?;
                let local = bound.0.local_addr();
                Ok((bound, local))
            })?;
        let mut media = Media::new(quic, self.tcp.open(identity, local, translator)?);
        if let Some(addr) = self.noise {
            let noise = Noise::bind(addr, identity.clone(), &Seed::new(random()?), clock::now());
            media.add_noise(noise.map_err(|source| Error::Bind { addr, source })?);
        }
        Ok((media, QuicEvents(Some(events))))
    }

    fn bind_noise_alone(
        &self,
        identity: &Identity,
        translator: &Translator,
    ) -> Result<Media, Error> {
        let streams = self.tcp.idle(identity, translator)?;
        let (addr, seed) = (self.listen.or(self.noise), Seed::new(random()?));
        let (noise, _) = port::listen(addr, self.sources.data.as_deref(), |addr| {
            let noise = Noise::bind(addr, identity.clone(), &seed, clock::now())?;
            let local = noise.local_addr();
            Ok((noise, local))
        })?;
        Ok(Media::without_quic(noise, streams))
    }
}

/// Keeps the node connected to these peers.
async fn connect(client: &Client, mut peers: Vec<Peer>) -> Result<(), Error> {
    for peer in &peers {
        client.keep(peer).await?;
    }
    peers.retain(Peer::is_named);
    if !peers.is_empty() {
        tokio::spawn(resolve_again(peers, client.inner.commands.downgrade()));
    }
    Ok(())
}

/// How the node takes part in the open network, if it does.
fn open(builder: &Builder) -> Result<Option<NetworkSettings>, Error> {
    let keeps_to_peers = !builder.peers.is_empty() && !builder.sources.named();
    if !builder.open.unwrap_or(!keeps_to_peers) {
        return Ok(None);
    }
    let name = match &builder.name {
        Some(text) => Some(Name::new(text).ok_or_else(|| {
            Error::Settings("a name has 1 to 32 bytes and no control characters".into())
        })?),
        None => None,
    };
    Ok(Some(builder.network_settings().name(name)))
}

#[cfg(feature = "tape")]
fn record(
    path: &std::path::Path,
    size: usize,
    settings: &crate::Settings,
    capacities: &crate::Capacities,
    now: tom_core::time::Instant,
) -> Result<crate::tape::Taping, Error> {
    let header = tom_tape::Recorder::header_for(settings, capacities, clock::unix());
    let first = tom_tape::FirstLine::new(header, settings.traversal);
    let ring = tom_tape::Ring::create_with(path, size, first)
        .map_err(|why| Error::Settings(format!("the tape {}: {why}", path.display())))?;
    Ok(crate::tape::Taping {
        recorder: tom_tape::Recorder::new(now),
        ring: Some(ring),
    })
}

/// Opens the store on a blocking thread.
async fn open_store(
    path: Option<PathBuf>,
    owner: PublicKey,
    inbox: &Arc<Inbox>,
) -> Result<(Option<Store>, Vec<(RecordKey, Kept)>), Error> {
    let Some(path) = path else {
        return Ok((None, Vec::new()));
    };
    let inbox = inbox.clone();
    let open = move || Store::open(&path, owner, move || inbox.wake.notify_one());
    let opened = tokio::task::spawn_blocking(open).await;
    let (store, records) = opened.map_err(|_| Error::Stopped)??;
    Ok((Some(store), records))
}

/// Resolves these peers' host names periodically, since their addresses may change.
async fn resolve_again(peers: Vec<Peer>, commands: mpsc::WeakSender<Command>) {
    loop {
        tokio::time::sleep(RESOLVE).await;
        for peer in &peers {
            let addrs = peer.resolve().await;
            let Some(commands) = commands.upgrade() else {
                return;
            };
            if addrs.is_empty() {
                continue;
            }
            let keep = Command::Keep {
                peer: peer.address,
                addrs,
                reply: None,
            };
            if commands.send(keep).await.is_err() {
                return;
            }
        }
    }
}
