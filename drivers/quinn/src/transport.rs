//! The handle the engine's driver holds.

use std::collections::BTreeMap;
use std::fmt;
use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock, RwLockReadGuard, RwLockWriteGuard};
use std::time::Duration;

use bytes::Bytes;
use quinn::{Endpoint, TransportConfig, VarInt};
use tokio::sync::{Notify, Semaphore, mpsc};

use crate::browsers::Browser;
use crate::config::Config;
use crate::early::{Established, Tickets, Unproven};
use crate::error::{DialError, code};
use crate::event::{Event, Events, LinkId, SendOutcome};
use crate::inbox::Inbox;
use crate::keep::{self, Kept};
use crate::keys::{self, LinkKeys, PeerId};
use crate::link::Link;
use crate::options::Options;
use crate::registry::{Full, Registry};
use crate::sockets::Sockets;
use crate::stats::{Counter, LinkStats, TransportStats};
use crate::tls::{Session, Tls};
use crate::{accept, dial, endpoint, moved};

/// One UDP socket that dials and listens for links. Dropping it closes every link.
///
/// All methods may be called from any thread and none of them waits (except `shutdown`).
pub struct Transport {
    pub(crate) shared: Arc<Shared>,
    kept: Mutex<BTreeMap<PeerId, Kept>>,
    pub(crate) runtime: tokio::runtime::Handle,
}

impl fmt::Debug for Transport {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Transport")
            .field("local", &self.shared.local)
            .finish_non_exhaustive()
    }
}

/// What the transport and its tasks share.
pub(crate) struct Shared {
    pub(crate) endpoint: Endpoint,
    pub(crate) sockets: Arc<Sockets>,
    pub(crate) parameters: Arc<TransportConfig>,
    pub(crate) tls: Tls,
    pub(crate) config: Config,
    pub(crate) options: Options,
    pub(crate) tickets: Tickets<Session>,
    pub(crate) unproven: Unproven,
    pub(crate) moves: moved::Moves,
    pub(crate) browsers: OnceLock<mpsc::Sender<Browser>>,
    pub(crate) own: PeerId,
    pub(crate) local: SocketAddr,
    pub(crate) inbox: Arc<Inbox>,
    pub(crate) dials: Arc<Semaphore>,
    pub(crate) counters: Counters,
    /// Notified when failed dials may work again.
    pub(crate) network: Notify,
    registry: RwLock<Registry>,
    watched: Mutex<BTreeMap<PeerId, Arc<Notify>>>,
}

#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub(crate) accepted: Counter,
    pub(crate) dialed: Counter,
    pub(crate) handshakes_failed: Counter,
    pub(crate) turned_away: Counter,
    pub(crate) retried: Counter,
    pub(crate) dials_failed: Counter,
}

impl Transport {
    /// Binds the socket and starts to listen; must be called inside a tokio runtime.
    ///
    /// `[::]:port` serves IPv4 and IPv6 where the system allows it; port 0 lets the system choose.
    ///
    /// # Errors
    /// The address cannot be bound, a setting is invalid, the key is not a valid identity, or
    /// there is no runtime. Nothing is left behind.
    pub fn bind(
        addr: SocketAddr,
        keys: Arc<dyn LinkKeys>,
        config: Config,
    ) -> io::Result<(Self, Events)> {
        Self::bind_with(addr, keys, config, Options::default())
    }

    /// Like [`bind`](Self::bind), with optional behaviour.
    ///
    /// # Errors
    /// As for `bind`.
    pub fn bind_with(
        addr: SocketAddr,
        keys: Arc<dyn LinkKeys>,
        config: Config,
        options: Options,
    ) -> io::Result<(Self, Events)> {
        config.check()?;
        options.check()?;
        let own = keys.public();
        keys::check(&own).map_err(|why| {
            let what = format!("this node's own key cannot be used: {why}; make a new one");
            io::Error::new(io::ErrorKind::InvalidInput, what)
        })?;
        let tls = Tls::new(keys.clone(), options.early_data);
        let (endpoint, sockets, parameters) = endpoint::open(addr, &*keys, &tls, &config, options)?;
        let local = endpoint.local_addr()?;
        let inbox = Arc::new(Inbox::new(config.inbox_bytes));
        let shared = Arc::new(Shared {
            endpoint,
            sockets,
            parameters,
            tls,
            own,
            local,
            inbox: inbox.clone(),
            dials: Arc::new(Semaphore::new(config.max_dials)),
            counters: Counters::default(),
            network: Notify::new(),
            registry: RwLock::default(),
            watched: Mutex::default(),
            options,
            tickets: Tickets::new(),
            unproven: Unproven::default(),
            moves: moved::Moves::default(),
            browsers: OnceLock::new(),
            config,
        });
        tokio::spawn(accept::run(shared.clone()));
        let transport = Self {
            shared,
            kept: Mutex::default(),
            runtime: tokio::runtime::Handle::current(),
        };
        Ok((transport, Events { inbox }))
    }

    /// The address the socket is bound to.
    pub fn local_addr(&self) -> SocketAddr {
        self.shared.local
    }

    /// Starts to dial `peer` at all of `addrs`, in order of preference, at most 16 of them.
    ///
    /// Ends in [`Event::Up`] with that peer or in [`Event::DialFailed`].
    ///
    /// # Errors
    /// [`DialError::TooManyDials`] when `max_dials` are under way; then no event follows.
    pub fn dial(&self, peer: PeerId, addrs: Vec<SocketAddr>) -> Result<(), DialError> {
        let Ok(permit) = self.shared.dials.clone().try_acquire_owned() else {
            return Err(DialError::TooManyDials);
        };
        let shared = self.shared.clone();
        self.runtime.spawn(async move {
            match dial::establish(&shared, peer, &addrs).await {
                Ok(link) => shared.start(link),
                Err(why) => {
                    let _ = shared.inbox.push(Event::DialFailed { peer, why }).await;
                }
            }
            // Held to here, so that failures nobody reads stay bounded too.
            drop(permit);
        });
        Ok(())
    }

    /// Keeps `peer` connected. Redials at once when the link is lost, and with exponential backoff while
    /// dialling fails. New addresses replace the old ones.
    ///
    /// Returns false and changes nothing if `max_kept` is reached.
    pub fn keep(&self, peer: PeerId, addrs: Vec<SocketAddr>) -> bool {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        if !kept.contains_key(&peer) && kept.len() >= self.shared.config.max_kept {
            return false;
        }
        // The old task ends before the new one starts, so that they do not both dial.
        kept.remove(&peer);
        let _inside = self.runtime.enter();
        let task = keep::start(&self.shared, peer, addrs);
        kept.insert(peer, task);
        true
    }

    /// Stops keeping `peer` connected. Its existing links stay up.
    pub fn forget(&self, peer: &PeerId) {
        let mut kept = self.kept.lock().unwrap_or_else(PoisonError::into_inner);
        self.shared.watch(*peer, None);
        kept.remove(peer);
    }

    /// Sends one link datagram of at most [`MAX_MESSAGE`](crate::MAX_MESSAGE) bytes.
    ///
    /// A message of up to the link's `mtu` travels as a QUIC datagram, which the network may lose. A longer one gets
    /// its own stream, which arrives unless the link goes down. Messages may overtake each other.
    pub fn send(&self, link: LinkId, bytes: &[u8]) -> SendOutcome {
        match self.shared.registry().get(link) {
            Some(link) => link.send(bytes),
            None => SendOutcome::Gone,
        }
    }

    /// Reports that this machine's addresses have changed, or that it has resumed from sleep.
    ///
    /// Links that can go on do so from the new address. Those that are cut off end as
    /// [`DownReason::TimedOut`](crate::DownReason::TimedOut) within a few seconds, and kept peers without a
    /// link are dialled at once.
    pub fn network_changed(&self) {
        self.shared.tickets.network_changed();
        self.runtime.spawn(moved::here(self.shared.clone()));
    }

    /// Gives this end of a link a longer keep-alive interval, at most 30 s, or restores the default with `None`. The
    /// peer keeps its own pace. Has no effect without [`Options::probe`], or with an idle timeout under 15 s.
    pub fn relax(&self, link: LinkId, interval: Option<Duration>) {
        if self.shared.options.may_rest(&self.shared.config)
            && let Some(link) = self.shared.registry().get(link)
        {
            link.relax(interval.unwrap_or_default());
        }
    }

    /// Closes a link at once and discards its queued messages. [`Event::Down`] follows.
    pub fn close(&self, link: LinkId) {
        if let Some(link) = self.shared.registry().get(link) {
            link.close();
        }
    }

    /// Where the peer of a live link is now: it may have moved since the link came up.
    pub fn remote(&self, link: LinkId) -> Option<SocketAddr> {
        self.shared.registry().get(link).map(|link| link.remote())
    }

    /// The counters of a live link.
    pub fn link_stats(&self, link: LinkId) -> Option<LinkStats> {
        self.shared.registry().get(link).map(|link| link.stats())
    }

    /// The counters of the transport.
    pub fn stats(&self) -> TransportStats {
        let counters = &self.shared.counters;
        TransportStats {
            links: self.shared.registry().len(),
            accepted: counters.accepted.get(),
            dialed: counters.dialed.get(),
            handshakes_failed: counters.handshakes_failed.get(),
            turned_away: counters.turned_away.get(),
            retried: counters.retried.get(),
            dials_failed: counters.dials_failed.get(),
        }
    }

    /// Flushes queued messages for up to half a second, closes every link, and waits a few round trips for
    /// the peers to be notified.
    pub async fn shutdown(self) {
        let links = self.shared.registry().all();
        let flushed = async {
            while !links.iter().all(|link| link.is_flushed()) {
                tokio::time::sleep(FLUSH_LOOK).await;
            }
        };
        let _ = tokio::time::timeout(FLUSH_LIMIT, flushed).await;
        // Dials that nobody answers would hold this up for seconds.
        let trips = links.iter().map(|link| link.stats().rtt * TRIPS).max();
        let limit = FLUSH_LIMIT + trips.unwrap_or_default();
        drop(links);
        let endpoint = self.shared.endpoint.clone();
        drop(self);
        let _ = tokio::time::timeout(limit, endpoint.wait_idle()).await;
    }
}

/// The time limit and polling interval for flushing at shutdown.
const FLUSH_LIMIT: Duration = Duration::from_millis(500);
const FLUSH_LOOK: Duration = Duration::from_millis(1);
/// Round trips in which a peer is told that its link ends.
const TRIPS: u32 = 8;

impl Drop for Transport {
    fn drop(&mut self) {
        self.kept
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clear();
        self.shared
            .endpoint
            .close(VarInt::from_u32(code::DONE), b"");
    }
}

impl Shared {
    /// Registers a connection as a link, or closes it if there is no room.
    pub(crate) fn enter(
        &self,
        done: &Established,
        peer: PeerId,
        dialed: bool,
    ) -> Result<Arc<Link>, Full> {
        let (config, connection) = (&self.config, &done.connection);
        let (max, per_peer) = (config.max_links, config.max_links_per_peer);
        let entered = self
            .registry_mut()
            .enter(peer, done.number, max, per_peer, |id| {
                Arc::new(
                    Link::new(
                        id,
                        peer,
                        dialed,
                        connection.clone(),
                        config.datagram_queue_bytes,
                        config.message_queue_bytes,
                    )
                    .with_short_queue(self.options.short_queues),
                )
            });
        if entered.is_err() {
            connection.close(VarInt::from_u32(code::FULL), b"no room for another link");
        }
        self.links_changed(&peer);
        entered
    }

    /// Spawns the task that serves a registered link until it is down.
    pub(crate) fn start(self: &Arc<Self>, link: Arc<Link>) {
        self.start_with(link, None);
    }

    /// Like `start`, if the link's first datagram may have been read already.
    pub(crate) fn start_with(self: &Arc<Self>, link: Arc<Link>, first: Option<Bytes>) {
        let shared = self.clone();
        tokio::spawn(async move {
            let id = link.id;
            let peer = link.peer;
            let streams = usize::try_from(shared.config.max_streams).unwrap_or(usize::MAX);
            let announced = shared.inbox.push(link.up()).await;
            if announced.is_err() {
                link.close();
            }
            if let Some(bytes) = first {
                let _ = shared.inbox.push(Event::Received { link: id, bytes }).await;
            }
            if shared.options.probe {
                let (link, shared) = (link.clone(), shared.clone());
                tokio::spawn(async move { link.watch(&shared).await });
            }
            let reason = link.serve(shared.inbox.clone(), streams).await;
            shared.registry_mut().remove(id);
            shared.links_changed(&peer);
            let _ = shared.inbox.push(Event::Down { link: id, reason }).await;
        });
    }

    pub(crate) fn has_peer(&self, peer: &PeerId) -> bool {
        self.registry().has_peer(peer)
    }

    pub(crate) fn watch(&self, peer: PeerId, changed: Option<Arc<Notify>>) {
        let mut watched = self.watched.lock().unwrap_or_else(PoisonError::into_inner);
        match changed {
            Some(changed) => watched.insert(peer, changed),
            None => watched.remove(&peer),
        };
    }

    fn links_changed(&self, peer: &PeerId) {
        let watched = self.watched.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(changed) = watched.get(peer) {
            changed.notify_one();
        }
    }

    pub(crate) fn registry(&self) -> RwLockReadGuard<'_, Registry> {
        self.registry.read().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn registry_mut(&self) -> RwLockWriteGuard<'_, Registry> {
        self.registry
            .write()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Shared {
    fn drop(&mut self) {
        self.inbox.end();
    }
}
