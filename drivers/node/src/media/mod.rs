//! The transports: QUIC, Noise over UDP, and Noise over streams. Link ids are unique across them.

mod keys;
mod noise;
mod punch;
mod quic;
mod stream;
mod transport;

use std::collections::{BTreeSet, VecDeque};
use std::net::SocketAddr;
use std::time::Duration;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_host::Translator;
use tom_quinn::{Event, LinkId, SendOutcome, Transport};

use crate::address::dial_order;
use noise::is_noise;
use quic::Quic;

pub(crate) use keys::QuicKeys;
pub(crate) use noise::Noise;
pub(crate) use quic::QuicEvents;
#[cfg(feature = "radio")]
pub(crate) use stream::RADIO_LINKS;
pub use stream::TcpFallback;
pub(crate) use stream::{HTTPS, Streams, is_stream};
pub use transport::{LinkTransport, TransportKind};

/// A link of QUIC carries any frame the engine can make: an envelope of 65,533 bytes with its header.
const MAX_FRAME: u32 = 65_538;

/// All links of a node.
#[derive(Debug)]
pub(crate) struct Media {
    /// Where QUIC listens, or else Noise.
    local: SocketAddr,
    quic: Quic,
    pub(crate) translator: Translator,
    noise: Option<Noise>,
    /// The checks read in this round.
    checks: VecDeque<punch::Arrived>,
    streams: Streams,
    /// Peers dialled over both transports, whose first failure is not final. Bounded by the dials under way.
    twice: BTreeSet<PublicKey>,
}

impl Media {
    pub(crate) fn new(quic: Transport, streams: Streams) -> Self {
        Self::at(quic.local_addr(), Some(quic), streams)
    }

    /// Only Noise over UDP. The streams stay idle, since they stand in for QUIC.
    pub(crate) fn without_quic(noise: Noise, streams: Streams) -> Self {
        let mut media = Self::at(noise.local_addr(), None, streams);
        media.add_noise(noise);
        media
    }

    fn at(local: SocketAddr, quic: Option<Transport>, streams: Streams) -> Self {
        Self {
            local,
            quic: Quic(quic),
            translator: Translator::default(),
            noise: None,
            checks: VecDeque::new(),
            streams,
            twice: BTreeSet::new(),
        }
    }

    pub(crate) fn add_noise(&mut self, noise: Noise) {
        self.noise = Some(noise);
    }

    /// Where QUIC listens, or else Noise.
    pub(crate) const fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// Where Noise listens, if it is there.
    pub(crate) fn noise_addr(&self) -> Option<SocketAddr> {
        self.noise.as_ref().map(Noise::local_addr)
    }

    /// Where links over TCP are accepted.
    pub(crate) fn tcp_addrs(&self) -> &[SocketAddr] {
        &self.streams.listening
    }

    pub(crate) fn transport(&self, link: LinkId) -> LinkTransport {
        let kind = match self.streams.links.get(&link) {
            Some(stream) => return stream.transport,
            None if is_noise(link) => TransportKind::Noise,
            None => TransportKind::Quic,
        };
        let tcp_remote = None;
        LinkTransport { kind, tcp_remote }
    }

    /// The longest frame a link carries, in bytes.
    pub(crate) fn max_frame(&self, link: LinkId) -> u32 {
        let noise = self.noise.as_ref().filter(|_| is_noise(link));
        noise.map_or(MAX_FRAME, Noise::max_frame)
    }

    /// A link's round trip time; zero where nobody measures it.
    pub(crate) fn rtt(&self, link: LinkId) -> Duration {
        if let Some(stream) = self.streams.links.get(&link) {
            return stream.rtt;
        }
        let stats = self.quic.get().and_then(|quic| quic.link_stats(link));
        stats.map_or(Duration::ZERO, |stats| stats.rtt)
    }

    /// Where a link's other end is now; `None` where that is not known to change.
    pub(crate) fn remote(&self, link: LinkId) -> Option<SocketAddr> {
        let quic = self.quic.get().and_then(|quic| quic.remote(link));
        quic.or_else(|| self.noise.as_ref()?.remote(link))
    }

    pub(crate) fn send(&mut self, now: Instant, link: LinkId, bytes: &[u8]) -> SendOutcome {
        match &mut self.noise {
            Some(noise) if is_noise(link) => noise.send(now, link, bytes),
            _ if is_stream(link) => self.streams.send(link, bytes),
            Some(_) | None => self
                .quic
                .get()
                .map_or(SendOutcome::Gone, |quic| quic.send(link, bytes)),
        }
    }

    /// Describes a QUIC link whose handshake still runs.
    pub(crate) fn early(&self, link: LinkId) -> Option<tom_quinn::Early> {
        self.quic.get()?.early(link)
    }

    pub(crate) fn send_early(&self, link: LinkId, bytes: &[u8]) {
        if let Some(quic) = self.quic.get() {
            quic.send_early(link, bytes);
        }
    }

    /// Dials over all transports. Returns false if no dial could start.
    pub(crate) fn dial(&mut self, now: Instant, peer: &PublicKey, addrs: Vec<SocketAddr>) -> bool {
        let addrs = dial_order(addrs, &self.translator);
        let noise = self.noise.as_mut();
        let noise = noise.is_some_and(|noise| noise.dial(now, peer, &addrs));
        let quic = self.quic.get();
        let quic = quic.is_some_and(|quic| quic.dial(*peer.as_bytes(), addrs.clone()).is_ok());
        if quic {
            self.streams.want(now, peer, &addrs, false);
        }
        if noise && quic {
            self.twice.insert(*peer);
        }
        noise || quic
    }

    /// Whether another transport is still dialling this peer, so that this failure is not final.
    pub(crate) fn is_dialled_still(&mut self, peer: &PublicKey) -> bool {
        self.twice.remove(peer) || self.streams.absorbs_failure(peer)
    }

    /// Keeps a peer linked; false when there is no room for more.
    pub(crate) fn keep(&mut self, now: Instant, peer: &PublicKey, addrs: Vec<SocketAddr>) -> bool {
        let addrs = dial_order(addrs, &self.translator);
        let noise = self.noise.as_mut();
        let noise = noise.is_none_or(|noise| noise.keep(now, peer, &addrs));
        let Some(quic) = self.quic.get() else {
            return noise;
        };
        let kept = noise && quic.keep(*peer.as_bytes(), addrs.clone());
        if kept {
            self.streams.want(now, peer, &addrs, true);
        }
        kept
    }

    /// Sets a QUIC link's keep-alive interval. That of Noise links is always long.
    pub(crate) fn relax(&self, link: LinkId, interval: Option<Duration>) {
        if let Some(quic) = self.quic.get() {
            quic.relax(link, interval);
        }
    }

    pub(crate) fn close(&mut self, now: Instant, link: LinkId) {
        self.streams.close(now, link);
        match (&mut self.noise, self.quic.get()) {
            (Some(noise), _) if is_noise(link) => noise.close(now, link),
            (_, Some(quic)) => quic.close(link),
            (_, None) => {}
        }
    }

    pub(crate) fn network_changed(&mut self, now: Instant) {
        if let Some(quic) = self.quic.get() {
            quic.network_changed();
        }
        self.streams.network_changed(now);
        if let Some(noise) = &mut self.noise {
            noise.moved(now);
        }
    }

    pub(crate) fn clock(&mut self, now: Instant, unix_ms: u64) {
        if let Some(noise) = &mut self.noise {
            noise.clock(now, unix_ms);
        }
    }

    /// When [`work`](Self::work) is due if nothing arrives.
    pub(crate) fn deadline(&self) -> Option<Instant> {
        let noise = self.noise.as_ref().and_then(Noise::deadline);
        noise.into_iter().chain(self.streams.deadline()).min()
    }

    /// Waits until there is something for [`work`](Self::work) to do. QUIC has a task of its own.
    pub(crate) async fn ready(&self) {
        let noise = async {
            match &self.noise {
                Some(noise) => noise.ready().await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            () = noise => {}
            () = self.quic.bare_ready() => {}
            () = self.streams.ready() => {}
        }
    }

    /// Reads packets, runs timers and appends the resulting events.
    pub(crate) fn work(&mut self, now: Instant, events: &mut Vec<Event>) {
        self.read_bare(now, events);
        if let Some(noise) = &mut self.noise {
            noise.work(now, events, &mut self.checks);
        }
        if let Some(quic) = self.quic.get() {
            self.streams.work(now, events, quic);
        }
    }

    /// Sends queued packets and appends the resulting events.
    pub(crate) fn flush(&mut self, events: &mut Vec<Event>) {
        if let Some(noise) = &mut self.noise {
            noise.flush(self.quic.get());
            noise.tell(events);
        }
        self.streams.tell(events);
    }

    pub(crate) async fn shutdown(self) {
        tokio::join!(self.quic.shutdown(), self.streams.shutdown());
    }
}
