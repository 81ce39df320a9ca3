//! Noise links on a socket of their own, for nodes that speak no QUIC.

mod punched;

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use bytes::Bytes;
use tokio::io::Interest;
use tokio::net::UdpSocket;
use tom_core::api::SocketId;
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_host::{Identity, Translator};
use tom_quinn::{DialError, DownReason, Event, LinkId, SendOutcome, Transport};
use tom_smol::endpoint::{self, Endpoint, Path, Sending};
use tom_smol::socket::{Intake, Socket};

use super::punch::Arrived;
use punched::{NOISE_PORT, Punched, QUIC_SOCKETS};

/// Set in the ids of Noise links, to distinguish them from QUIC's.
const OURS: u32 = 1 << 31;

/// A node's Noise links. They produce the same events as QUIC links, so the pump treats both alike.
#[derive(Debug)]
pub(crate) struct Noise {
    endpoint: Endpoint<Identity>,
    socket: Socket,
    /// Another handle of the socket, to wait with.
    waits: UdpSocket,
    intake: Intake,
    /// The socket's send buffer is full.
    stuck: bool,
    /// Links closed here: the pump is told, as by QUIC.
    closed: Vec<LinkId>,
    /// Links that take nothing more until they are writable.
    full: BTreeSet<LinkId>,
    /// The number of addresses being dialled for each peer.
    dialled: BTreeMap<PublicKey, usize>,
    punched: Punched,
    pub(super) translator: Translator,
}

pub(super) const fn is_noise(link: LinkId) -> bool {
    link.0 & OURS != 0
}

const fn inner(link: LinkId) -> tom_core::api::LinkId {
    tom_core::api::LinkId(link.0 & !OURS)
}

const fn outer(link: tom_core::api::LinkId) -> LinkId {
    LinkId(link.0 | OURS)
}

impl Noise {
    pub(crate) fn bind(
        addr: SocketAddr,
        identity: Identity,
        seed: &Seed,
        now: Instant,
    ) -> std::io::Result<Self> {
        let socket = Socket::bind(addr)?;
        let config = endpoint::Config {
            segments: socket.segments(),
            ..endpoint::Config::default()
        };
        Ok(Self {
            endpoint: Endpoint::new(identity, config, seed, now),
            waits: UdpSocket::from_std(socket.handle()?)?,
            socket,
            intake: Intake::new(),
            stuck: false,
            closed: Vec::new(),
            full: BTreeSet::new(),
            dialled: BTreeMap::new(),
            punched: Punched::default(),
            translator: Translator::default(),
        })
    }

    pub(crate) const fn local_addr(&self) -> SocketAddr {
        self.socket.local()
    }

    pub(super) fn max_frame(&self) -> u32 {
        u32::try_from(self.endpoint.config().max_frame()).unwrap_or(u32::MAX)
    }

    /// Waits until there is something to read, or room again for what is to be sent.
    pub(super) async fn ready(&self) {
        let wanted = if self.stuck {
            Interest::READABLE | Interest::WRITABLE
        } else {
            Interest::READABLE
        };
        if self.waits.ready(wanted).await.is_err() {
            std::future::pending().await
        }
    }

    pub(super) fn clock(&mut self, now: Instant, unix_ms: u64) {
        self.endpoint.clock(now, unix_ms);
    }

    pub(super) fn moved(&mut self, now: Instant) {
        self.endpoint.moved(now);
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        let links = self.endpoint.deadline();
        links.into_iter().chain(self.punched.deadline()).min()
    }

    /// Reads packets, runs timers and appends the resulting events.
    pub(super) fn work(
        &mut self,
        now: Instant,
        events: &mut Vec<Event>,
        checks: &mut VecDeque<Arrived>,
    ) {
        let mut intake = std::mem::take(&mut self.intake);
        let read = self.waits.try_io(Interest::READABLE, || {
            let some = self.socket.receive(&mut intake);
            some.then_some(())
                .ok_or_else(|| std::io::ErrorKind::WouldBlock.into())
        });
        if read.is_ok() {
            self.endpoint.hurry(intake.is_full());
            for (path, packet) in intake.packets() {
                let Some(remote) = self.translator.inbound(path.remote) else {
                    continue;
                };
                if let Some(mut check) = Arrived::parse(SocketId::LISTENER, remote, packet) {
                    check.at_noise_port = true;
                    checks.push_back(check);
                } else if self.punched.routes.admit(NOISE_PORT, remote) {
                    self.receive(now, Path { remote, ..path }, packet, events);
                }
            }
        }
        self.intake = intake;
        self.connect_due(now, events);
        // After a pause, read the waiting answers before any peer times out.
        self.endpoint.tick(now);
        self.tell(events);
    }

    fn receive(&mut self, now: Instant, path: Path, packet: &mut [u8], events: &mut Vec<Event>) {
        let datagram = self.endpoint.receive(now, path, packet);
        self.tell(events);
        if let Some(datagram) = datagram {
            events.push(Event::Received {
                link: outer(datagram.link),
                bytes: Bytes::copy_from_slice(datagram.bytes),
            });
        }
    }

    pub(super) fn tell(&mut self, events: &mut Vec<Event>) {
        for link in self.closed.drain(..) {
            let reason = DownReason::ClosedHere;
            events.push(Event::Down { link, reason });
        }
        while let Some(event) = self.endpoint.event() {
            events.push(self.translated(event));
        }
    }

    fn translated(&mut self, event: endpoint::Event) -> Event {
        let config = *self.endpoint.config();
        match event {
            endpoint::Event::Up {
                link,
                peer,
                remote,
                dialed,
            } => {
                self.dialled.remove(&peer);
                self.punched.links.insert(outer(link));
                Event::Up {
                    link: outer(link),
                    peer: *peer.as_bytes(),
                    mtu: u32::try_from(config.mtu()).unwrap_or(u32::MAX),
                    dialed,
                    remote,
                }
            }
            endpoint::Event::Down { link } => {
                self.punched.links.remove(&outer(link));
                self.full.remove(&outer(link));
                Event::Down {
                    link: outer(link),
                    reason: DownReason::TimedOut,
                }
            }
            endpoint::Event::Writable { link } => {
                self.full.remove(&outer(link));
                Event::Writable { link: outer(link) }
            }
            endpoint::Event::DialFailed { peer } => Event::DialFailed {
                peer: *peer.as_bytes(),
                why: DialError::NoAnswer {
                    addresses: self.dialled.remove(&peer).unwrap_or(0),
                    waited: Duration::from_millis(config.dial.as_millis()),
                },
            },
        }
    }

    pub(super) fn send(&mut self, now: Instant, link: LinkId, bytes: &[u8]) -> SendOutcome {
        if self.full.contains(&link) {
            return SendOutcome::Blocked;
        }
        match self.endpoint.send(now, inner(link), bytes) {
            Sending::Taken => SendOutcome::Queued,
            Sending::Last => {
                self.full.insert(link);
                SendOutcome::Queued
            }
            Sending::Gone => SendOutcome::Gone,
        }
    }

    pub(super) fn dial(&mut self, now: Instant, peer: &PublicKey, addrs: &[SocketAddr]) -> bool {
        let dials = self.endpoint.dial(now, peer, addrs).is_ok();
        if dials {
            self.dialled.insert(*peer, addrs.len());
        }
        dials
    }

    pub(super) fn keep(&mut self, now: Instant, peer: &PublicKey, addrs: &[SocketAddr]) -> bool {
        self.endpoint.keep(now, peer, addrs).is_ok()
    }

    pub(super) fn close(&mut self, now: Instant, link: LinkId) {
        self.endpoint.close(now, inner(link));
        self.full.remove(&link);
        self.punched.links.remove(&link);
        self.closed.push(link);
    }

    /// Sends queued packets.
    pub(super) fn flush(&mut self, quic: Option<&Transport>) {
        self.stuck = false;
        while let Some(batch) = self.endpoint.outgoing() {
            let Path { remote, local } = batch.path;
            if let Some(quic) = quic
                && self.punched.routes.socket(remote) == QUIC_SOCKETS
            {
                for packet in batch.packets() {
                    quic.send_bare(remote, local, packet);
                }
            } else if let Some(to) = self.translator.outbound(remote)
                && !self.socket.send_to(to, batch)
            {
                self.stuck = true;
                // Tokio learns it from a call of its own.
                let _blocked = self.waits.try_io(Interest::WRITABLE, || {
                    std::io::Result::<()>::Err(std::io::ErrorKind::WouldBlock.into())
                });
                return;
            }
            self.endpoint.sent();
        }
        self.endpoint.takes(self.socket.segments());
    }
}
