//! Links that the driver runs and feeds: QUIC and streams.

use alloc::string::String;
use core::net::SocketAddr;

use tom_core::api::{self as core_api, Input, LinkId, SendResult, Ticket};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Instant;

use super::Link;
use crate::{Engine, Output, Transmit};

/// The most refused datagrams that wait for one link. Further ones take another route.
const MAX_REFUSED: usize = 64;

/// What has happened to a link that the driver runs.
#[derive(Debug)]
#[non_exhaustive]
pub enum LinkEvent {
    /// It is up, and its peer is authenticated.
    Up(LinkId, Link),
    /// Its handshake still runs, but it can carry 0-RTT data. Spec: link-quic, "Early data".
    Early(LinkId, Link),
    /// One of its ends has closed it. Report this after [`Output::Close`] too.
    Closed(LinkId),
    /// The network or a restart has ended it.
    Cut(LinkId),
    /// It has another MTU.
    Mtu(LinkId, u32),
    /// It has room again after [`Engine::blocked`].
    Writable(LinkId),
    /// Its peer is at this address now.
    Moved(LinkId, SocketAddr),
    /// A dial has ended without a link. The text says why, for people.
    DialFailed(PublicKey, String),
    /// The same for [`Output::DialStream`].
    StreamDialFailed(PublicKey, String),
}

impl<K: Keys> Engine<K> {
    /// Reports what has happened to a link that the driver runs.
    pub fn link_event(&mut self, now: Instant, event: LinkEvent) {
        self.start(now);
        match event {
            LinkEvent::Up(id, link) => self.link_up(id, link),
            LinkEvent::Early(..) if self.tamperer.is_some() => {}
            LinkEvent::Early(id, link) => self.admit_early(id, link),
            LinkEvent::Closed(id) => self.link_down(id, false),
            LinkEvent::Cut(id) => self.link_down(id, true),
            LinkEvent::Mtu(link, mtu) => {
                self.link_input(core_api::LinkEvent::Changed { link, mtu });
            }
            LinkEvent::Writable(id) => {
                if let Some(link) = self.links.live.get_mut(&id) {
                    self.outputs
                        .extend(link.refused.drain(..).map(Output::Transmit));
                    self.link_input(core_api::LinkEvent::Writable { link: id });
                }
            }
            LinkEvent::Moved(id, remote) => self.link_moved(id, remote),
            LinkEvent::DialFailed(peer, _) if self.tcp.absorbs_failure(&peer) => {}
            LinkEvent::DialFailed(peer, reason) => self.transport_dial_failed(peer, reason),
            LinkEvent::StreamDialFailed(peer, reason) => self.stream_dial_failed(peer, reason),
        }
    }

    /// Takes a datagram from a link that the driver runs, and decrypts it in place. An empty one is ignored.
    pub fn datagram(&mut self, now: Instant, link: LinkId, bytes: &mut [u8]) {
        self.start(now);
        let Some(tamperer) = &self.tamperer else {
            return self.take_datagram(link, bytes);
        };
        let mut kept = bytes.to_vec();
        let answer = tamperer.incoming(self.address().handle(), &mut kept);
        if !answer.is_empty() {
            self.hand_to_link(link, &answer, None);
        }
        self.take_datagram(link, &mut kept);
    }

    fn take_datagram(&mut self, link: LinkId, bytes: &mut [u8]) {
        if bytes.is_empty() || self.paused {
            return;
        }
        if self.links.live.contains_key(&link) {
            self.feed(Input::Datagram { link, bytes });
        } else {
            self.receive_early(link, bytes);
        }
    }

    /// Gives back a datagram for which its link has no room. It comes again after [`LinkEvent::Writable`].
    pub fn blocked(&mut self, transmit: Transmit) {
        let id = transmit.link;
        if let Some(link) = self.links.live.get_mut(&id) {
            if link.refused.len() < MAX_REFUSED {
                link.refused.push(transmit);
            } else {
                self.lost(&transmit);
            }
            self.feed(Input::Link(core_api::LinkEvent::Blocked { link: id }));
        }
    }

    /// Reports that a datagram cannot be sent, so that its contents take another route.
    pub fn lost(&mut self, transmit: &Transmit) {
        self.send_failed(transmit.ticket);
    }

    pub(super) fn send_failed(&mut self, ticket: Option<Ticket>) {
        if let Some(ticket) = ticket {
            self.feed(Input::Sent {
                ticket,
                result: SendResult::Failed,
            });
        }
    }
}
