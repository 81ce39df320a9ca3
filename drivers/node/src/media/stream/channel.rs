//! The Noise link of one connection, without I/O.

use std::collections::VecDeque;
use std::io::{self, ErrorKind};
use std::net::SocketAddr;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Bytes, BytesMut};
use tom_core::entropy::Seed;
use tom_core::identity::PublicKey;
use tom_core::link::packet::{DATA_HEAD, DATA_OVERHEAD, POLL_MAX};
use tom_core::link::{Accept, Admit, Gate, GateConfig, Heard, LinkOutput, NoiseLink, Reject};
use tom_core::time::{Instant, Span};
use tom_host::{Identity, clock, random};

/// The initiator sends a keep-alive after this much silence. Spec NLK-26.
const QUIET: Span = Span::from_secs(25);
/// The link ends after this much.
const SILENT: Span = Span::from_secs(40);
/// After a change of network the peer has this long to answer.
const PROBE: Span = Span::from_secs(3);
/// The link's own packets are dropped while this many wait, for the peer may never read.
pub(super) const MAX_UNSENT: usize = 128;

/// What all connections of a node share: its keys, and one rate limit for handshakes.
#[derive(Debug)]
pub(super) struct Local {
    identity: Identity,
    gate: Mutex<Gate>,
}

impl Local {
    pub(super) fn new(identity: Identity, seed: &Seed, now: Instant) -> Arc<Self> {
        let gate = Gate::new(&identity.address().to_x(), GateConfig::COMPUTER, seed, now).into();
        Arc::new(Self { identity, gate })
    }
}

/// An error from any method ends the connection.
pub(super) struct Channel {
    local: Arc<Local>,
    noise: NoiseLink,
    /// The remote address, to which cookies are bound.
    source: String,
    /// The peer of the first session.
    pub(super) peer: Option<PublicKey>,
    pub(super) unsent: VecDeque<Bytes>,
    keep_alive: Option<Instant>,
    expiry: Instant,
}

impl Channel {
    /// Dials `peer`, or without one answers anybody.
    pub(super) fn new(
        local: Arc<Local>,
        peer: Option<PublicKey>,
        remote: SocketAddr,
        now: Instant,
    ) -> io::Result<Self> {
        let seed = Seed::new(random().map_err(io::Error::other)?);
        let accept = peer.map_or(Accept::Anybody, Accept::Only);
        let mut noise = NoiseLink::new(&local.identity.address(), accept, &seed, now);
        noise.clock(now, clock::unix_ms());
        if let Some(peer) = &peer {
            noise.dial(now, peer);
        }
        let mut channel = Self {
            local,
            noise,
            source: remote.to_string(),
            peer: None,
            unsent: VecDeque::new(),
            keep_alive: None,
            expiry: now.plus(SILENT),
        };
        channel.tick(now)?;
        Ok(channel)
    }

    /// Returns the packet's datagram, if it has one.
    pub(super) fn receive(&mut self, now: Instant, packet: &mut [u8]) -> io::Result<Option<Bytes>> {
        let mut gate = self
            .local
            .gate
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        let admit = gate.admit(now, self.source.as_bytes(), packet);
        drop(gate);
        let heard = match admit {
            Admit::Pass(admitted) => self.noise.handle(now, &self.local.identity, admitted),
            Admit::Drop(reject) => Err(reject),
            Admit::Reply(cookie) => {
                self.control(&cookie);
                return Ok(None);
            }
        };
        let datagram = match heard {
            Ok(Heard::Datagram(bytes)) => Some(Bytes::copy_from_slice(bytes)),
            Ok(Heard::Nothing) => None,
            // The other end speaks another protocol, or wants another node.
            Err(Reject::UnknownPacket | Reject::BadLength | Reject::BadMac) => {
                return Err(ErrorKind::InvalidData.into());
            }
            Err(_) => return Ok(None),
        };
        self.expiry = now.plus(SILENT);
        self.keep_alive = self.is_initiator().then(|| now.plus(QUIET));
        self.settle()?;
        Ok(datagram)
    }

    pub(super) fn send(&mut self, now: Instant, datagram: &[u8]) {
        let mut packet = BytesMut::zeroed(datagram.len() + DATA_OVERHEAD);
        packet[DATA_HEAD..][..datagram.len()].copy_from_slice(datagram);
        // Between two sessions a datagram is lost, as it may be on any link.
        if self.noise.seal(now, &mut packet, datagram.len()).is_ok() {
            self.unsent.push_back(packet.freeze());
        }
    }

    /// Checks that the peer can still be reached. Only a responder answers keep-alives.
    pub(super) fn probe(&mut self, now: Instant) {
        if self.is_initiator() {
            self.send(now, &[]);
            self.expiry = self.expiry.min(now.plus(PROBE));
        }
    }

    pub(super) fn deadline(&self) -> Instant {
        let timers = self.noise.deadline().into_iter().chain(self.keep_alive);
        timers.fold(self.expiry, Instant::min)
    }

    pub(super) fn tick(&mut self, now: Instant) -> io::Result<()> {
        if now >= self.expiry {
            return Err(ErrorKind::TimedOut.into());
        }
        if self.keep_alive.take_if(|due| now >= *due).is_some() && self.unsent.len() < MAX_UNSENT {
            self.send(now, &[]);
        }
        self.noise.tick(now, &self.local.identity);
        self.settle()
    }

    fn is_initiator(&self) -> bool {
        self.noise.in_use().is_some_and(|(_, initiator)| initiator)
    }

    fn settle(&mut self) -> io::Result<()> {
        let mut buf = [0; POLL_MAX];
        while let Some(output) = self.noise.poll(&mut buf) {
            match output {
                LinkOutput::Send(packet) => self.control(packet),
                LinkOutput::Up(peer) => self.peer = Some(peer),
                // This also precedes a change of peer. Spec NLK-36.
                LinkOutput::Down => return Err(ErrorKind::ConnectionAborted.into()),
            }
        }
        Ok(())
    }

    fn control(&mut self, packet: &[u8]) {
        if self.unsent.len() < MAX_UNSENT {
            self.unsent.push_back(Bytes::copy_from_slice(packet));
        }
    }
}
