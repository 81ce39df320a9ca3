//! Noise links over TCP and WebSocket, for networks that block UDP, and over WebTransport, for browsers.
//! Spec: link-noise, "Where UDP is blocked"; web.
//!
//! Each connection is one link with its own task. It reports the same events as a QUIC link. The engine decides
//! when to dial.
//!
//! | file | subject |
//! |---|---|
//! | `dial.rs`, `socks/`, `listen.rs` | how a connection comes about |
//! | `wire.rs`, `tls.rs` | the framings |
//! | `connection.rs` | the task that runs the Noise link of a connection |

mod connection;
mod dial;
mod listen;
mod socks;
#[cfg(test)]
mod tests;
mod tls;
mod wire;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::task::AtomicWaker;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_engine::sorted::LargeMap;
use tom_engine::wire::web::certificate;
use tom_engine::{TcpFallback, TransportKind};
use tom_host::{Identity, Translator, clock};
use tom_quinn::{DialError, DownReason, Event, LinkId, SendOutcome, Transport};

use super::{LinkTransport, NOWHERE};
use crate::bootstrap::BY_NAME;
use crate::{Error, Proxy};
use connection::{Connection, Local, Queue};
use listen::{Permit, Quota};
pub(crate) use socks::Socks;

/// The port that firewalls are most likely to leave open.
pub(crate) const HTTPS: u16 = 443;
/// The top two bits of a stream's link id.
const OURS: u32 = 1 << 30;
/// The last 65,536 numbers of that range are left to a radio's mesh.
pub(crate) const RADIO_LINKS: u32 = 2 * OURS - (1 << 16);
/// Frames are bundled as on UDP, so that a small node can read them. A single frame may be longer.
const MTU: u32 = 1_207;
/// Notes that wait for the pump. Beyond that, connections stop reading.
const NOTES: usize = 64;
/// The most peers whose host names are remembered. One that is forgotten is resolved again at its next dial.
const MAX_HOSTS: usize = 512;
/// The time for sending what is queued at shutdown.
const FLUSH: Duration = Duration::from_millis(500);

pub(super) const fn is_stream(link: LinkId) -> bool {
    link.0 / OURS == 1
}

/// What a task tells the pump.
enum Note {
    Accepted(Box<Connection>, Permit),
    /// With the candidate that led to it.
    Dialled(Box<Connection>, SocketAddr),
    Failed(PublicKey, String),
    Link(LinkId, Event),
}

#[derive(Clone, Debug)]
struct Notes(mpsc::Sender<Note>, Arc<AtomicWaker>);

impl Notes {
    async fn send(&self, note: Note) {
        let _node_ended = self.0.send(note).await;
        self.1.wake();
    }
}

/// What the tasks share.
#[derive(Debug)]
struct Shared {
    local: Arc<Local>,
    translator: Translator,
    quota: Quota,
    notes: Notes,
}

#[derive(Debug)]
pub(super) struct Link {
    queue: Queue,
    pub(super) transport: LinkTransport,
    pub(super) rtt: Duration,
}

/// A node's listeners, dials and links over TCP. Dropping it ends them all.
#[derive(Debug)]
pub(crate) struct Streams {
    shared: Arc<Shared>,
    own: PublicKey,
    notes: mpsc::Receiver<Note>,
    scope: TcpFallback,
    socks: Option<Arc<Socks>>,
    pub(super) links: LargeMap<LinkId, Link>,
    last_link: u32,
    /// The host names by which peers were resolved.
    hosts: LargeMap<PublicKey, Vec<(SocketAddr, String)>>,
    /// Links closed here, which the pump has yet to hear of.
    closed: Vec<LinkId>,
    pub(super) listening: Vec<SocketAddr>,
    /// Listeners and dials.
    openers: JoinSet<()>,
    connections: JoinSet<()>,
}

impl Streams {
    pub(crate) fn new(
        identity: &Identity,
        scope: TcpFallback,
        translator: &Translator,
    ) -> Result<Self, Error> {
        let (sender, notes) = mpsc::channel(NOTES);
        Ok(Self {
            own: identity.address(),
            shared: Arc::new(Shared {
                local: Local::new(identity.clone(), &tom_host::seed()?, clock::now()),
                translator: translator.clone(),
                quota: Quota::default(),
                notes: Notes(sender, Arc::default()),
            }),
            notes,
            scope,
            socks: None,
            links: LargeMap::new(),
            last_link: 0,
            hosts: LargeMap::new(),
            closed: Vec::new(),
            listening: Vec::new(),
            openers: JoinSet::new(),
            connections: JoinSet::new(),
        })
    }

    /// Makes every dial go through this proxy.
    pub(super) fn use_proxy(&mut self, proxy: Proxy) {
        self.socks = Some(Arc::new(Socks::new(proxy)));
    }

    /// Every use goes through here, so a build for routers links none of the proxy's code.
    pub(super) fn socks(&self) -> Option<&Arc<Socks>> {
        self.socks.as_ref().filter(|_| !crate::flavour::ROUTER)
    }

    /// Accepts all framings at this address, unless it does already.
    pub(crate) fn listen(&mut self, addr: SocketAddr) -> io::Result<()> {
        if !self.listening.contains(&addr) {
            let (listener, tls) = (listen::bind(addr)?, tls::acceptor()?);
            self.listening.push(listener.local_addr()?);
            self.openers
                .spawn(listen::run(self.shared.clone(), listener, tls));
        }
        Ok(())
    }

    /// Accepts WebTransport at the port of QUIC.
    pub(crate) fn accept_browsers(&mut self, quic: &Transport) -> io::Result<()> {
        let of_this_week = || certificate::at(UnixTime::from_secs(clock::unix_ms() / 1_000));
        let browsers = quic.accept_browsers(certificate::key(), of_this_week)?;
        self.openers
            .spawn(listen::run_for_browsers(self.shared.clone(), browsers));
        Ok(())
    }

    pub(super) fn send(&mut self, link: LinkId, bytes: &[u8]) -> SendOutcome {
        let link = self.links.get_mut(&link);
        link.map_or(SendOutcome::Gone, |link| link.queue.send(bytes))
    }

    pub(super) fn close(&mut self, link: LinkId) {
        if self.links.remove(&link).is_some() {
            self.closed.push(link);
        }
    }

    pub(super) fn network_changed(&self) {
        for link in self.links.values() {
            link.queue.network_changed();
        }
    }

    pub(super) fn poll_ready(&self, cx: &mut Context<'_>) -> Poll<()> {
        self.shared.notes.1.register(cx.waker());
        if self.notes.is_empty() {
            Poll::Pending
        } else {
            Poll::Ready(())
        }
    }

    /// Appends the events of the links, and returns the dials that have failed.
    pub(super) fn work(&mut self, events: &mut Vec<Event>) -> Vec<(PublicKey, String)> {
        let mut failed = Vec::new();
        for _ in 0..NOTES {
            let Ok(note) = self.notes.try_recv() else {
                break;
            };
            events.extend(self.note(note, &mut failed));
        }
        failed
    }

    /// Appends the links that were closed here.
    pub(super) fn tell(&mut self, events: &mut Vec<Event>) {
        for link in self.closed.drain(..) {
            let reason = DownReason::ClosedHere;
            events.push(Event::Down { link, reason });
        }
    }

    pub(super) fn note_hosts(&mut self, peer: PublicKey, mut found: Vec<(SocketAddr, String)>) {
        found.retain(|(_, host)| !host.contains(':') && host.parse::<std::net::IpAddr>().is_err());
        if found.is_empty() {
            return;
        }
        if self.hosts.len() >= MAX_HOSTS && !self.hosts.contains_key(&peer) {
            self.hosts.pop_first();
        }
        self.hosts.insert(peer, found);
    }

    pub(super) fn dial(&mut self, peer: PublicKey, candidates: &[SocketAddr]) {
        let interfaces = if_addrs::get_if_addrs().unwrap_or_default();
        let own: Vec<_> = interfaces.iter().map(if_addrs::Interface::ip).collect();
        let targets = dial::targets(self.scope, candidates, &own);
        let (shared, addresses) = (self.shared.clone(), candidates.len());
        let hosts = self.hosts.get(&peer).cloned().unwrap_or_default();
        while self.openers.try_join_next().is_some() {}
        self.openers.spawn(async move {
            let begin = tokio::time::Instant::now();
            let note = match dial::run(&shared, peer, targets, &hosts).await {
                Ok((connection, udp)) => Note::Dialled(connection, udp),
                Err(why) => {
                    tracing::debug!(%peer, %why, "no link over TCP");
                    let waited = begin.elapsed();
                    Note::Failed(peer, DialError::NoAnswer { addresses, waited }.to_string())
                }
            };
            shared.notes.send(note).await;
        });
    }

    pub(super) fn dial_through(
        &mut self,
        socks: Arc<Socks>,
        peer: PublicKey,
        candidates: &[SocketAddr],
    ) {
        let hosts = self.hosts.get(&peer).map_or(&[][..], Vec::as_slice);
        let targets = socks::targets(candidates, hosts);
        let shared = self.shared.clone();
        while self.openers.try_join_next().is_some() {}
        self.openers.spawn(async move {
            let note = match socks.dial(&shared, peer, targets).await {
                // The engine must neither remember nor tell the stand-in for a name.
                Ok((connection, at)) if at.ip() == BY_NAME => Note::Dialled(connection, NOWHERE),
                Ok((connection, at)) => Note::Dialled(connection, at),
                Err(why) => Note::Failed(peer, why),
            };
            shared.notes.send(note).await;
        });
    }

    fn note(&mut self, note: Note, failed: &mut Vec<(PublicKey, String)>) -> Option<Event> {
        match note {
            Note::Accepted(connection, permit) => {
                // The source port says nothing about UDP. Spec NLK-38.
                let udp = SocketAddr::new(connection.ends.remote.ip(), 0);
                (connection.peer != self.own).then(|| self.start(connection, udp, Some(permit)))
            }
            Note::Dialled(connection, udp) => Some(self.start(connection, udp, None)),
            Note::Failed(peer, why) => {
                failed.push((peer, why));
                None
            }
            Note::Link(id, event) => {
                let link = self.links.get_mut(&id)?;
                if let Event::Writable { .. } = event {
                    link.queue.blocked = false;
                } else if let Event::Down { .. } = event {
                    self.links.remove(&id);
                }
                Some(event)
            }
        }
    }

    fn free_id(&mut self) -> LinkId {
        loop {
            self.last_link = (self.last_link + 1) % (RADIO_LINKS - OURS);
            let link = LinkId(OURS | self.last_link);
            if !self.links.contains_key(&link) {
                return link;
            }
        }
    }

    /// Makes a link of a connection. An accepted one has a `permit`.
    fn start(
        &mut self,
        mut connection: Box<Connection>,
        udp: SocketAddr,
        permit: Option<Permit>,
    ) -> Event {
        let link = self.free_id();
        let (peer, rtt, dialed) = (connection.peer, connection.rtt, permit.is_none());
        let transport = LinkTransport {
            kind: connection.kind,
            tcp_remote: Some(connection.ends.remote)
                .filter(|_| connection.kind != TransportKind::WebTransport && udp != NOWHERE),
        };
        let (queue, orders) = Queue::new();
        self.links.insert(
            link,
            Link {
                queue,
                transport,
                rtt,
            },
        );
        let notes = self.shared.notes.clone();
        while self.connections.try_join_next().is_some() {}
        self.connections.spawn(async move {
            connection.run(link, orders, notes).await;
            drop(permit);
        });
        Event::Up {
            link,
            peer: *peer.as_bytes(),
            mtu: MTU,
            dialed,
            remote: udp,
        }
    }

    /// Frees the ports, and gives the links a moment to send what is queued.
    pub(super) async fn shutdown(mut self) {
        self.notes.close();
        self.links.clear();
        self.openers.shutdown().await;
        let flushed = async { while self.connections.join_next().await.is_some() {} };
        let _late = tokio::time::timeout(FLUSH, flushed).await;
    }
}
