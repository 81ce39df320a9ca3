//! Starts a node: store, sockets, engine and tasks.

use std::sync::Arc;

use futures_util::future::BoxFuture;
use tokio::sync::mpsc;
use tom_core::api::{RecordKey, SocketId};
use tom_core::config::{Name, NetworkSettings};
use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_engine::{JoinConfig, Setup};
use tom_host::{Identity, Translator, clock, random, seed};
use tom_quinn::Transport;

use super::{Builder, identity};
use crate::bootstrap::{Bootstrap, LocalNetwork, port};
use crate::client::{Client, Inner};
use crate::error::Error;
use crate::media::{Engine, Media, NoiseSocket, QuicEvents, QuicKeys};
use crate::message::Inbox;
use crate::pump::air::Air;
use crate::pump::{Advertise, Intake, Pump};
use crate::store::{Kept, Store};

/// Messages and commands queued for the node. When the queue is full, callers wait.
const WAITING: usize = 256;

impl Builder {
    /// Starts the node. Call it inside a tokio runtime.
    ///
    /// # Errors
    /// The identity or the store is unusable or in use, the socket or the radio cannot be opened, or a setting is invalid.
    pub async fn start(self) -> Result<Client, Error> {
        self.start_boxed().await
    }

    /// An `async` function is compiled where it is called, with the tasks that it spawns. The box keeps the node's
    /// code in this crate, so that it is compiled once, and optimised even if its caller is not.
    fn start_boxed(self) -> BoxFuture<'static, Result<Client, Error>> {
        Box::pin(self.assemble())
    }

    async fn assemble(mut self) -> Result<Client, Error> {
        self.apply_privacy()?;
        self.complete_settings()?;
        let mut lock = self.step_aside().await?;
        let (identity, file) = self.take_identity()?;
        let address = identity.address();
        let inbox = Arc::new(Inbox::new(self.settings.durable));
        // Open the store first. A process that still holds it also holds the port that friends know.
        let (store, records) = self.open_store(address, &inbox).await?;
        self.settings.copied = store.as_ref().is_some_and(Store::was_copied);
        if let Some(file) = file {
            lock = identity::lock(&file).await?;
        }
        let air = self.open_radio(&identity).await?;
        let translator = self.connectivity.translator();
        let (media, events) = self.bind(&identity, &translator)?;
        let (local, now) = (media.local_addr(), clock::now());
        let (bootstrap, join) = Bootstrap::open(self.sources.clone(), address, local);
        let (sends, take_sends) = mpsc::channel(WAITING);
        let (commands, take_commands) = mpsc::channel(WAITING);
        #[cfg(feature = "dht")]
        let dht = crate::bootstrap::Dht::new(&self.sources, &identity, commands.downgrade());
        let engine = self.build_engine(identity, join, now)?;
        let mut pump = Pump::new(
            engine,
            media,
            inbox,
            commands.downgrade(),
            self.advertise.clone(),
            now,
        );
        (pump.store, pump.air, pump.bootstrap) = (store, air, bootstrap);
        pump.identity_lock = lock;
        #[cfg(feature = "dht")]
        {
            pump.bootstrap.dht = Some(dht);
            if self.sources.meet || self.sources.public && !self.sources.hidden {
                pump.start_meeting(self.sources.public)?;
            }
        }
        if let Some(adversary) = self.adversary.take() {
            pump.engine.tamper(Box::new(adversary));
        }
        if self.chosen_proxy().is_none() {
            pump.detect_addresses(translator).await;
        }
        #[cfg(feature = "port-mapping")]
        pump.addresses
            .allow_mapping(self.maps_ports(), pump.bootstrap.expects_callers);
        if self.contacts_only {
            pump.engine.admit_only_contacts(Some(Vec::new()));
        }
        #[cfg(feature = "names")]
        if let Some(dir) = &self.sources.data {
            pump.names = Some(crate::pump::NamesFile::open(dir, &mut pump.engine));
        }
        pump.restore(&records);
        pump.advertise();
        if let Some(seeds) = pump.bootstrap.changed_seeds() {
            pump.engine.list_seeds(now, seeds);
        }
        let inner = Arc::new(Inner {
            address,
            local,
            patience: self.patience,
            has_radio: pump.air.is_some(),
            sends,
            commands,
            inbox: pump.inbox.clone(),
            events: pump.events.downgrade(),
            streams: pump.outcomes.streams(),
            broadcasts: pump.broadcasts.downgrade(),
            shortcut: pump.spawn(Intake {
                events,
                sends: take_sends,
                commands: take_commands,
            }),
        });
        let client = Client { inner };
        for peer in &self.peers {
            client.keep(peer).await?;
        }
        Ok(client)
    }

    /// What the node's engine is built from, without what depends on its sockets and files.
    #[doc(hidden)]
    pub fn into_setup(mut self) -> Result<Setup, Error> {
        self.apply_privacy()?;
        self.complete_settings()?;
        Ok(self.setup(JoinConfig::default()))
    }

    /// Opens the store on a blocking thread.
    async fn open_store(
        &self,
        owner: PublicKey,
        inbox: &Arc<Inbox>,
    ) -> Result<(Option<Store>, Vec<(RecordKey, Kept)>), Error> {
        let Some(path) = self.store.clone() else {
            return Ok((None, Vec::new()));
        };
        let inbox = inbox.clone();
        let wake = move || inbox.pump.wake();
        let only_decisions = self.only_decisions;
        let open = move || {
            if only_decisions {
                Store::open_for_decisions(&path, owner, wake).map(|store| (store, Vec::new()))
            } else {
                Store::open(&path, owner, wake)
            }
        };
        let opened = tokio::task::spawn_blocking(open).await;
        let (store, records) = opened.map_err(|_| Error::Stopped)??;
        Ok((Some(store), records))
    }

    fn build_engine(
        &self,
        identity: Identity,
        join: JoinConfig,
        now: Instant,
    ) -> Result<Engine, Error> {
        let built = self.setup(join).build(identity, &seed()?, now);
        #[cfg_attr(
            not(feature = "tape"),
            expect(unused_mut, reason = "only a tape changes it")
        )]
        let mut engine = built.map_err(|why| Error::Settings(format!("{why:?}")))?;
        #[cfg(feature = "tape")]
        if let Some((path, size)) = &self.tape {
            let header =
                tom_tape::Recorder::header_for(&self.settings, &self.capacities, clock::unix());
            let first = tom_tape::FirstLine::new(header, self.settings.traversal);
            let ring = tom_tape::Ring::create_with(path, *size, first)
                .map_err(|why| Error::Settings(format!("the tape {}: {why}", path.display())))?;
            engine.record(Box::new(crate::tape::Taping::new(ring, now)));
        }
        Ok(engine)
    }

    async fn open_radio(&mut self, _identity: &Identity) -> Result<Option<Air>, Error> {
        #[cfg(feature = "radio")]
        if let Some(radio) = self.radio.take() {
            let data = self.sources.data.as_deref();
            let air = Air::open(radio, self.waits_for_radio, data, _identity.clone());
            return air.await.map(Some);
        }
        Ok(None)
    }

    /// Derives the engine's settings from the builder's.
    fn complete_settings(&mut self) -> Result<(), Error> {
        self.settings.open = open(self)?;
        self.fit_to_device();
        if self.sources.public && self.settings.open.is_none() {
            return Err(Error::Settings(
                "a public node needs the open network".into(),
            ));
        }
        self.sources.phone = self.phone;
        self.settings.durable = self.store.is_some() && !self.only_decisions;
        let policy = self.settings.hybrid.get_or_insert(crate::Policy::Prefer);
        if self.hybrid_only {
            *policy = crate::Policy::Require;
        }
        // A node with explicit addresses advertises no others.
        self.settings.tell_seen &= self.advertise == Advertise::Found;
        self.settings.guests = true;
        self.settings.takes_commands = false;
        let hides = matches!(&self.advertise, Advertise::These(addrs) if addrs.is_empty());
        self.settings.unlisted |= hides || self.contacts_only;
        self.apply_connectivity()
    }

    /// Opens the sockets, and decides whether the local network may see the node.
    fn bind(
        &mut self,
        identity: &Identity,
        translator: &Translator,
    ) -> Result<(Media, QuicEvents), Error> {
        if let Some(proxy) = self.chosen_proxy() {
            return Ok((self.media_through(proxy, identity)?, QuicEvents::new(None)));
        }
        let (mut media, events) = if self.has_quic() {
            self.bind_quic(identity, translator)?
        } else {
            (
                self.bind_noise_alone(identity, translator)?,
                QuicEvents::new(None),
            )
        };
        if !translator.allows(media.local_addr().ip()) {
            let why = "an IPv6-only node cannot run, because this system has no IPv6";
            return Err(Error::Settings(why.into()));
        }
        media.prepare_udp(translator, self.has_noise());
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
        let streams = self.tcp.open(identity, local, translator)?;
        let bind = |addr| NoiseSocket::bind(addr).map_err(|source| Error::Bind { addr, source });
        let mut media = Media::new(quic, self.noise.map(bind).transpose()?, streams);
        if !self.connectivity.strict {
            let accepted = media.accept_browsers(random()?);
            accepted.map_err(|source| Error::Bind {
                addr: local,
                source,
            })?;
        }
        Ok((media, QuicEvents::new(Some(events))))
    }

    fn bind_noise_alone(
        &self,
        identity: &Identity,
        translator: &Translator,
    ) -> Result<Media, Error> {
        let streams = self.tcp.idle(identity, translator)?;
        let addr = self.listen.or(self.noise);
        let (noise, _) = port::listen(addr, self.sources.data.as_deref(), |addr| {
            let noise = NoiseSocket::bind(addr)?;
            let local = noise.local_addr();
            Ok((noise, local))
        })?;
        Ok(Media::without_quic(noise, streams))
    }
}

/// How the node takes part in the open network, if it does.
fn open(builder: &Builder) -> Result<Option<NetworkSettings>, Error> {
    let keeps_to_peers = !builder.peers.is_empty() && !builder.sources.named();
    if !builder.open.unwrap_or(!keeps_to_peers) {
        return Ok(None);
    }
    let name = match &builder.name {
        Some(text) => Some(Name::new(text).ok_or_else(|| {
            Error::Settings(tom_engine::api::wrong_name(
                text,
                tom_core::wire::open::MAX_NAME,
            ))
        })?),
        None => None,
    };
    Ok(Some(builder.network_settings().name(name)))
}
