//! The engine's own links: Noise over the packets of the driver's UDP sockets.

use alloc::collections::VecDeque;
use core::net::SocketAddr;

use tom_core::api::{Check, Input, LinkEvent, LinkId, SocketId, Ticket};
use tom_core::entropy::Seed;
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::Instant;
use tom_core::wire::punch::is_check;

use super::{Link, TransportKind};
use crate::Engine;
use crate::noise::fragments::{Fragments, Received};
use crate::noise::{self, Batch, Endpoint, Path, Sending};

/// Set in the ids of Noise links, to tell them from the driver's.
const NOISE_BIT: u32 = 1 << 31;

pub(super) const fn is_noise(link: LinkId) -> bool {
    link.0 & NOISE_BIT != 0
}

const fn in_endpoint(link: LinkId) -> LinkId {
    LinkId(link.0 & !NOISE_BIT)
}

const fn in_engine(link: LinkId) -> LinkId {
    LinkId(link.0 | NOISE_BIT)
}

pub(crate) struct NoiseLinks<K> {
    pub(super) endpoint: Endpoint<K>,
    fragments: Option<Fragments>,
    /// Links that were closed on purpose. The endpoint does not report them.
    closed: VecDeque<LinkId>,
}

impl<K: Keys> NoiseLinks<K> {
    pub(crate) fn new(
        keys: K,
        config: noise::Config,
        fragments: bool,
        seed: &Seed,
        now: Instant,
    ) -> Self {
        Self {
            endpoint: Endpoint::new(keys, config, seed, now),
            fragments: fragments.then(Fragments::default),
            closed: VecDeque::new(),
        }
    }

    pub(crate) fn clock(&mut self, now: Instant, unix_ms: u64) {
        self.endpoint.clock(now, unix_ms);
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let fragments = self.fragments.as_ref().and_then(Fragments::deadline);
        fragments.into_iter().chain(self.endpoint.deadline()).min()
    }

    pub(super) fn close(&mut self, now: Instant, link: LinkId) {
        if let Some(fragments) = &self.fragments {
            fragments.say_closed(now, in_endpoint(link), &mut self.endpoint);
        }
        self.drop_link(now, link);
    }

    fn drop_link(&mut self, now: Instant, link: LinkId) {
        self.endpoint.close(now, in_endpoint(link));
        self.closed.push_back(link);
    }

    fn event(&mut self) -> Option<crate::LinkEvent> {
        if let Some(link) = self.closed.pop_front() {
            return Some(self.ended(link, crate::LinkEvent::Closed));
        }
        if self.endpoint.has_room()
            && let Some(link) = self.fragments.as_mut().and_then(Fragments::take_unblocked)
        {
            return Some(crate::LinkEvent::Writable(in_engine(link)));
        }
        Some(match self.endpoint.event()? {
            noise::Event::Up {
                link,
                peer,
                remote,
                dialed,
            } => {
                let config = self.endpoint.config();
                let (mtu, max_frame) = match &mut self.fragments {
                    Some(fragments) => fragments.link_up(link, config),
                    None => (config.mtu(), config.max_frame()),
                };
                let size = |len| u32::try_from(len).unwrap_or(u32::MAX);
                let mut up = Link::new(peer, remote, dialed, TransportKind::Noise, size(mtu));
                up.max_frame = size(max_frame);
                crate::LinkEvent::Up(in_engine(link), up)
            }
            noise::Event::Down { link } => self.ended(in_engine(link), crate::LinkEvent::Cut),
            noise::Event::Writable { link }
                if self
                    .fragments
                    .as_ref()
                    .is_some_and(|fragments| fragments.is_full(link)) =>
            {
                return self.event();
            }
            noise::Event::Writable { link } => crate::LinkEvent::Writable(in_engine(link)),
            noise::Event::DialFailed { peer } => {
                crate::LinkEvent::DialFailed(peer, Default::default())
            }
        })
    }

    fn ended(&mut self, link: LinkId, event: fn(LinkId) -> crate::LinkEvent) -> crate::LinkEvent {
        if let Some(fragments) = &mut self.fragments {
            fragments.link_down(in_endpoint(link));
        }
        event(link)
    }
}

impl<K: Keys> Engine<K> {
    /// Takes a UDP packet that has reached this socket, and decrypts it in place. Its contents never cause an error.
    ///
    /// # Errors
    /// [`Refusal::Backpressure`]: poll, and call again or let the packet be lost.
    pub fn packet(
        &mut self,
        now: Instant,
        socket: SocketId,
        path: Path,
        bytes: &mut [u8],
    ) -> Result<(), Refusal> {
        self.start(now);
        self.check_room()?;
        let remote = path.remote;
        if is_check(bytes) {
            self.feed(Input::Check(Check {
                socket,
                remote,
                bytes,
            }));
            return Ok(());
        }
        let datagram = self
            .noise
            .as_mut()
            .and_then(|noise| noise.endpoint.receive(self.now, path, bytes));
        // Its link may have come up with it.
        self.take_noise_events();
        if let Some(datagram) = datagram {
            self.receive_over_noise(in_engine(datagram.link), remote, datagram.bytes);
        }
        Ok(())
    }

    fn receive_over_noise(&mut self, link: LinkId, remote: SocketAddr, bytes: &mut [u8]) {
        self.link_moved(link, remote);
        let Some(noise) = &mut self.noise else { return };
        let received = match &mut noise.fragments {
            Some(fragments) => {
                fragments.receive(self.now, in_endpoint(link), bytes, &mut noise.endpoint)
            }
            None => Received::AsItCame,
        };
        match received {
            Received::AsItCame => self.datagram(self.now, link, bytes),
            Received::Datagram(mut bytes) => self.datagram(self.now, link, &mut bytes),
            Received::Closed => noise.drop_link(self.now, link),
            Received::Nothing => {}
        }
    }

    /// Call this before each batch of packets, to say whether more are waiting. Established links then come first.
    pub fn hurry(&mut self, more: bool) {
        if let Some(noise) = &mut self.noise {
            noise.endpoint.hurry(more);
        }
    }

    /// The next packets to send. Once the socket has taken them, call [`packets_sent`](Self::packets_sent).
    #[must_use]
    pub fn packets(&self) -> Option<&Batch> {
        self.noise.as_ref()?.endpoint.outgoing()
    }

    /// The [`packets`](Self::packets) have left. That may unblock a link, so poll again before you sleep.
    pub fn packets_sent(&mut self) {
        if let Some(noise) = &mut self.noise {
            noise.endpoint.sent();
        }
    }

    /// Sets the most packets in a batch. Some paths support fewer than the system first reported.
    pub fn set_segments(&mut self, segments: usize) {
        if let Some(noise) = &mut self.noise {
            noise.endpoint.takes(segments);
        }
    }

    /// The number of peers that have a Noise link, or are in its handshake.
    #[must_use]
    pub fn noise_peers(&self) -> usize {
        self.noise
            .as_ref()
            .map_or(0, |noise| noise.endpoint.peers())
    }

    pub(crate) fn tick_noise(&mut self) {
        if let Some(noise) = &mut self.noise {
            noise.endpoint.tick(self.now);
            if let Some(fragments) = &mut noise.fragments {
                fragments.tick(self.now, &mut noise.endpoint);
            }
        }
        self.take_noise_events();
    }

    /// Returns false if there were none.
    pub(crate) fn take_noise_events(&mut self) -> bool {
        let mut any = false;
        while let Some(event) = self.noise.as_mut().and_then(NoiseLinks::event) {
            any = true;
            if let crate::LinkEvent::DialFailed(peer, _) = event {
                self.noise_dial_failed(peer);
            } else {
                self.link_event(self.now, event);
            }
        }
        any
    }

    pub(super) fn transmit_over_noise(
        &mut self,
        link: LinkId,
        bytes: &[u8],
        ticket: Option<Ticket>,
    ) {
        let Some(noise) = &mut self.noise else { return };
        let sending = match &mut noise.fragments {
            Some(fragments) => {
                fragments.send(self.now, in_endpoint(link), bytes, &mut noise.endpoint)
            }
            None => noise.endpoint.send(self.now, in_endpoint(link), bytes),
        };
        match sending {
            Sending::Taken => {}
            Sending::Last => _ = self.feed(Input::Link(LinkEvent::Blocked { link })),
            Sending::Gone => self.send_failed(ticket),
        }
    }
}
