//! The sockets: QUIC, streams, and the packets of the engine's Noise links. Link ids are unique across them.

mod keys;
mod noise;
mod punch;
mod quic;
mod stream;
mod transport;

use std::collections::VecDeque;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::task::{Context, Poll};
use std::time::Duration;

use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_engine::web::StunServer;
use tom_engine::{Link, LinkEvent};
use tom_host::{Identity, Translator};
use tom_quinn::{DialError, Event, LinkId, SendOutcome, Transport};

use crate::Proxy;
use crate::address::dial_order;
use noise::QUIC_SOCKETS;
use quic::Quic;

pub(crate) use keys::QuicKeys;
pub(crate) use noise::NoiseSocket;
pub(crate) use quic::QuicEvents;
#[cfg(feature = "radio")]
pub(crate) use stream::RADIO_LINKS;
use stream::is_stream;
pub(crate) use stream::{HTTPS, Socks, Streams};
pub use tom_engine::TcpFallback;
pub use transport::{LinkTransport, TransportKind};

pub(crate) type Engine = tom_engine::Engine<Identity>;

/// A link of QUIC carries any frame the core can make: an envelope of 65,533 bytes with its header.
const MAX_FRAME: u32 = 65_538;
/// The address of a node that listens nowhere, and of a peer that the proxy has reached by name.
const NOWHERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

/// All sockets of a node.
#[derive(Debug)]
pub(crate) struct Media {
    /// Where QUIC listens, or else Noise.
    local: SocketAddr,
    quic: Quic,
    translator: Translator,
    noise: Option<NoiseSocket>,
    /// The checks read in this round.
    checks: VecDeque<punch::Arrived>,
    /// The packets of the BitTorrent DHT read in this round, each with its sender.
    pub(crate) dht_packets: Vec<(SocketAddr, Vec<u8>)>,
    streams: Streams,
    /// Only at a node that accepts browsers.
    stun: Option<Box<StunServer>>,
}

fn noise_links(engine: &Engine) -> impl Iterator<Item = (LinkId, &Link)> {
    let links = engine.links().map(|(id, link)| (LinkId(id.0), link));
    links.filter(|(_, link)| link.transport == TransportKind::Noise)
}

impl Media {
    pub(crate) fn new(quic: Transport, noise: Option<NoiseSocket>, streams: Streams) -> Self {
        Self::at(quic.local_addr(), Quic::new(Some(quic)), noise, streams)
    }

    /// Only Noise over UDP. The streams stay idle, since they stand in for QUIC.
    pub(crate) fn without_quic(noise: NoiseSocket, streams: Streams) -> Self {
        Self::at(noise.local_addr(), Quic::new(None), Some(noise), streams)
    }

    /// Only streams, all dialled through a proxy.
    pub(crate) fn through(proxy: Proxy, mut streams: Streams) -> Self {
        streams.use_proxy(proxy);
        Self::at(NOWHERE, Quic::new(None), None, streams)
    }

    /// The node's proxy, if it has one.
    pub(crate) fn socks(&self) -> Option<&Socks> {
        self.streams.socks().map(AsRef::as_ref)
    }

    /// Lets a build without QUIC leave out the streams too.
    fn has_streams(&self) -> bool {
        self.quic.get().is_some() || self.socks().is_some()
    }

    fn at(local: SocketAddr, quic: Quic, noise: Option<NoiseSocket>, streams: Streams) -> Self {
        Self {
            local,
            quic,
            translator: Translator::default(),
            noise,
            checks: VecDeque::new(),
            dht_packets: Vec::new(),
            streams,
            stun: None,
        }
    }

    /// Accepts browsers, and tells them their addresses. Call it before [`prepare_udp`](Self::prepare_udp).
    pub(crate) fn accept_browsers(&mut self, salt: [u8; 16]) -> std::io::Result<()> {
        if let Some(quic) = self.quic.get() {
            self.streams.accept_browsers(quic)?;
            self.stun = Some(StunServer::new(salt).into());
        }
        Ok(())
    }

    /// Where QUIC listens, or else Noise.
    pub(crate) const fn local_addr(&self) -> SocketAddr {
        self.local
    }

    /// Where the socket of Noise is bound, if it has its own.
    pub(crate) fn noise_addr(&self) -> Option<SocketAddr> {
        self.noise.as_ref().map(NoiseSocket::local_addr)
    }

    /// Where links over TCP are accepted.
    pub(crate) fn tcp_addrs(&self) -> &[SocketAddr] {
        &self.streams.listening
    }

    /// What one of the links here runs over.
    pub(crate) fn transport(&self, link: LinkId) -> LinkTransport {
        let quic = LinkTransport {
            kind: TransportKind::Quic,
            tcp_remote: None,
        };
        self.streams
            .links
            .get(&link)
            .map_or(quic, |stream| stream.transport)
    }

    /// A link's round trip time; zero where nobody measures it.
    pub(crate) fn rtt(&self, link: LinkId) -> Duration {
        if let Some(stream) = self.streams.links.get(&link) {
            return stream.rtt;
        }
        let stats = self.quic.get().and_then(|quic| quic.link_stats(link));
        stats.map_or(Duration::ZERO, |stats| stats.rtt)
    }

    /// The window of a link's own congestion controller, in bytes, where that is known.
    pub(crate) fn window(&self, link: LinkId) -> Option<u32> {
        let stats = self.quic.get()?.link_stats(link)?;
        u32::try_from(stats.congestion_window).ok()
    }

    /// Where a link's other end is now; `None` where that is not known to change.
    pub(crate) fn remote(&self, link: LinkId) -> Option<SocketAddr> {
        self.quic.get()?.remote(link)
    }

    pub(crate) fn send(&mut self, link: LinkId, bytes: &[u8]) -> SendOutcome {
        if is_stream(link) {
            return self.streams.send(link, bytes);
        }
        self.quic
            .get()
            .map_or(SendOutcome::Gone, |quic| quic.send(link, bytes))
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

    pub(crate) fn dial(&self, peer: &PublicKey, addrs: Vec<SocketAddr>) -> Result<(), DialError> {
        let quic = self.quic.get().ok_or(DialError::Closed)?;
        quic.dial(*peer.as_bytes(), dial_order(addrs, &self.translator))
    }

    pub(crate) fn dial_stream(&mut self, peer: PublicKey, addrs: Vec<SocketAddr>) {
        if let Some(socks) = self.streams.socks().cloned() {
            self.streams.dial_through(socks, peer, &addrs);
        } else if self.has_streams() {
            self.streams
                .dial(peer, &dial_order(addrs, &self.translator));
        }
    }

    pub(crate) fn note_hosts(&mut self, peer: PublicKey, found: Vec<(SocketAddr, String)>) {
        if self.has_streams() {
            self.streams.note_hosts(peer, found);
        }
    }

    /// Keeps a peer linked. The engine asks for no more than there is room for.
    pub(crate) fn keep(&self, peer: &PublicKey, addrs: Vec<SocketAddr>) {
        if let Some(quic) = self.quic.get() {
            quic.keep(*peer.as_bytes(), dial_order(addrs, &self.translator));
        }
    }

    /// Sets a QUIC link's keep-alive interval. That of Noise links is always long.
    pub(crate) fn relax(&self, link: LinkId, interval: Option<Duration>) {
        if let Some(quic) = self.quic.get() {
            quic.relax(link, interval);
        }
    }

    pub(crate) fn close(&mut self, link: LinkId) {
        self.streams.close(link);
        if let Some(quic) = self.quic.get() {
            quic.close(link);
        }
    }

    pub(crate) fn network_changed(&self) {
        if let Some(quic) = self.quic.get() {
            quic.network_changed();
        }
        self.streams.network_changed();
    }

    /// Ready when there is something for [`work`](Self::work) to do. QUIC has a task of its own.
    pub(crate) fn poll_ready(&self, cx: &mut Context<'_>) -> Poll<()> {
        let has_noise = self
            .noise
            .as_ref()
            .is_some_and(|noise| noise.poll_ready(cx).is_ready());
        let has_bare = self
            .quic
            .get()
            .is_some_and(|quic| quic.poll_bare_ready(cx).is_ready());
        if has_noise || has_bare {
            return Poll::Ready(());
        }
        self.streams.poll_ready(cx)
    }

    /// Gives the engine the packets that have come. Then runs the streams, and appends their events to those of QUIC.
    pub(crate) fn work(&mut self, now: Instant, engine: &mut Engine, events: &mut Vec<Event>) {
        self.read_bare(now, engine);
        if let Some(noise) = &mut self.noise {
            noise.read(
                now,
                engine,
                &self.translator,
                &mut self.checks,
                &mut self.dht_packets,
            );
        }
        if self.has_streams() {
            for (peer, why) in self.streams.work(events) {
                // The engine gives a dial up only once UDP has failed too.
                if self.socks().is_some() {
                    engine.link_event(now, LinkEvent::DialFailed(peer, why.clone()));
                }
                engine.link_event(now, LinkEvent::StreamDialFailed(peer, why));
            }
        }
    }

    /// Sends the engine's packets, and appends the ends of the streams that were closed here. Returns whether any
    /// packet has left.
    pub(crate) fn flush(&mut self, engine: &mut Engine, events: &mut Vec<Event>) -> bool {
        self.streams.tell(events);
        let mut any = false;
        while let Some(batch) = engine.packets() {
            let (remote, local) = (batch.path.remote, batch.path.local);
            let own_socket = self
                .noise
                .as_mut()
                .filter(|noise| noise.routes.socket(remote) != QUIC_SOCKETS);
            if let Some(noise) = own_socket {
                if !noise.send(batch, &self.translator) {
                    break;
                }
                engine.set_segments(noise.socket.segments());
            } else if let Some(quic) = self.quic.get() {
                batch
                    .packets()
                    .for_each(|packet| quic.send_bare(remote, local, packet));
            }
            engine.packets_sent();
            any = true;
        }
        any
    }

    pub(crate) async fn shutdown(self) {
        tokio::join!(self.quic.shutdown(), self.streams.shutdown());
    }
}
