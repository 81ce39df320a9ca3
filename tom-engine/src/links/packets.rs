//! The engine's own links: Noise over the packets of the driver's UDP sockets.

use alloc::collections::VecDeque;

use tom_core::api::{Input, LinkEvent, LinkId, Ticket};
use tom_core::entropy::Seed;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use super::{Link, TransportKind, report_lost};
use crate::base::Base;
use crate::links::Network;
use crate::noise::fragments::{Fragments, Received};
use crate::noise::greetings::Greetings;
use crate::noise::{self, Endpoint, Path, Sending};

/// Set in the ids of Noise links, to tell them from the driver's.
const NOISE_BIT: u32 = 1 << 31;
/// A link with fragments under way is dead after this much silence. Spec NLK-56.
const DEAD_AFTER: Span = Span::from_secs(12);

pub(crate) const fn is_noise(link: LinkId) -> bool {
    link.0 & NOISE_BIT != 0
}

const fn in_endpoint(link: LinkId) -> LinkId {
    LinkId(link.0 & !NOISE_BIT)
}

const fn in_engine(link: LinkId) -> LinkId {
    LinkId(link.0 | NOISE_BIT)
}

pub(crate) struct NoiseLinks<K> {
    pub(crate) endpoint: Endpoint<K>,
    fragments: Option<Fragments>,
    /// `None` in the open network, where the core repeats its HELLO, and without fragments.
    greetings: Option<Greetings>,
    is_open: bool,
    /// Links that were closed on purpose. The endpoint does not report them.
    closed: VecDeque<LinkId>,
}

impl<K: Keys> NoiseLinks<K> {
    pub(crate) fn new(
        keys: K,
        config: noise::Config,
        fragments: bool,
        is_open: bool,
        seed: &Seed,
        now: Instant,
    ) -> Self {
        Self {
            endpoint: Endpoint::new(keys, config, seed, now),
            fragments: fragments.then(Fragments::default),
            greetings: (fragments && !is_open).then(Greetings::default),
            is_open,
            closed: VecDeque::new(),
        }
    }

    pub(crate) fn clock(&mut self, now: Instant, unix_ms: u64) {
        self.endpoint.clock(now, unix_ms);
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let fragments = self.fragments.as_ref().and_then(Fragments::deadline);
        let greetings = self.greetings.as_ref().and_then(Greetings::deadline);
        let deadlines = [fragments, greetings, self.endpoint.deadline()];
        deadlines.into_iter().flatten().min()
    }

    pub(super) fn close(&mut self, now: Instant, link: LinkId) {
        if let Some(fragments) = &self.fragments {
            fragments.say_closed(now, in_endpoint(link), &mut self.endpoint);
        }
        self.endpoint.close(now, in_endpoint(link));
        self.closed.push_back(link);
    }

    /// The links stay up here, since the node would answer their end with new dials.
    pub(crate) fn announce_stop(&mut self, now: Instant) {
        if let Some(fragments) = &self.fragments {
            fragments.say_all_closed(now, &mut self.endpoint);
        }
    }

    fn event(&mut self, now: Instant) -> Option<crate::LinkEvent> {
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
                if let Some(greetings) = &mut self.greetings {
                    greetings.link_up(now, link);
                }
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
                return self.event(now);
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
        if let Some(greetings) = &mut self.greetings {
            greetings.link_down(in_endpoint(link));
        }
        event(link)
    }
}

impl<K: Keys> Network<K> {
    /// Decrypts a packet in place. Returns its link and its contents, unless it was a handshake or is not valid.
    pub(crate) fn decrypt_packet<'a>(
        &mut self,
        now: Instant,
        path: Path,
        bytes: &'a mut [u8],
    ) -> Option<(LinkId, &'a mut [u8])> {
        let datagram = self.noise.as_mut()?.endpoint.receive(now, path, bytes)?;
        Some((in_engine(datagram.link), datagram.bytes))
    }

    /// Takes those contents, which may be a fragment of a datagram.
    pub(crate) fn reassemble(&mut self, now: Instant, link: LinkId, bytes: &mut [u8]) -> Received {
        let Some(noise) = &mut self.noise else {
            return Received::Nothing;
        };
        let Some(fragments) = &mut noise.fragments else {
            return Received::AsItCame;
        };
        if let Some(greetings) = &mut noise.greetings
            && let Some(hello) = greetings.note_received(now, in_endpoint(link), bytes)
            && noise.endpoint.has_room()
        {
            let _asked_again = fragments.send(now, in_endpoint(link), &hello, &mut noise.endpoint);
        }
        let received = fragments.receive(now, in_endpoint(link), bytes, &mut noise.endpoint);
        if matches!(received, Received::Closed) {
            noise.endpoint.closed_by_peer(now, in_endpoint(link));
            noise.closed.push_back(link);
        }
        received
    }

    /// The core has the HELLO of this link's peer.
    pub(crate) fn note_greeted(&mut self, link: LinkId) {
        let is_on_udp = is_noise(link) && !crate::carrier::is_carried(link);
        let Some(noise) = self.noise.as_mut().filter(|_| is_on_udp) else {
            return;
        };
        let link = in_endpoint(link);
        if let Some(greetings) = &mut noise.greetings {
            greetings.note_greeted(link);
        }
        // Released firmware sends no keep-alives, and takes no fragments. Spec NLK-58.
        if (noise.fragments.as_ref()).is_some_and(|fragments| fragments.is_supported(link)) {
            noise.endpoint.expect_keep_alives(link);
        }
    }

    pub(crate) fn tick_noise(&mut self, now: Instant) {
        let Some(noise) = &mut self.noise else { return };
        noise.endpoint.tick(now);
        let Some(fragments) = &mut noise.fragments else {
            return;
        };
        if noise.is_open {
            for link in fragments.unanswered_for(now, DEAD_AFTER) {
                noise.endpoint.end_if_silent(now, link, DEAD_AFTER);
            }
        }
        fragments.tick(now, &mut noise.endpoint);
        if let Some(greetings) = &mut noise.greetings {
            for (link, hello) in greetings.tick(now) {
                let _repeated_again = fragments.send(now, link, &hello, &mut noise.endpoint);
            }
        }
    }

    pub(crate) fn noise_deadline(&self) -> Option<Instant> {
        self.noise.as_ref()?.deadline()
    }

    #[inline]
    pub(crate) fn may_have_noise_event(&self) -> bool {
        self.noise.as_ref().is_some_and(|noise| {
            let is_unblocked = noise
                .fragments
                .as_ref()
                .is_some_and(Fragments::has_unblocked);
            is_unblocked || noise.endpoint.has_event() || !noise.closed.is_empty()
        })
    }

    pub(crate) fn next_noise_event(&mut self, now: Instant) -> Option<crate::LinkEvent> {
        self.noise.as_mut()?.event(now)
    }

    pub(super) fn transmit_over_noise(
        &mut self,
        base: &mut Base<K>,
        link: LinkId,
        bytes: &[u8],
        ticket: Option<Ticket>,
    ) {
        let Some(noise) = &mut self.noise else { return };
        if let Some(greetings) = &mut noise.greetings {
            greetings.note_sent(in_endpoint(link), bytes);
        }
        let sending = match &mut noise.fragments {
            Some(fragments) => {
                fragments.send(base.now, in_endpoint(link), bytes, &mut noise.endpoint)
            }
            None => noise.endpoint.send(base.now, in_endpoint(link), bytes),
        };
        match sending {
            Sending::Taken => {}
            Sending::Last => _ = base.feed(Input::Link(LinkEvent::Blocked { link })),
            Sending::Gone => report_lost(base, ticket),
        }
    }
}
