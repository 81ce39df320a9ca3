//! Noise links over punched paths.
//!
//! Holes are punched from QUIC's sockets, so these carry Noise too, but only for addresses that they have sent a
//! check to. All other Noise links use the Noise port. A node without QUIC has only that port.

use std::collections::{BTreeSet, VecDeque};
use std::net::SocketAddr;

use tom_core::api::{Check, SocketId};
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};
use tom_quinn::{Bare, Event, LinkId, Transport};
use tom_smol::endpoint::Path;
use tom_udp::Routes;

use super::{Noise, inner};
use crate::media::punch::Arrived;

/// The two ways out, as sockets in [`Routes`].
pub(super) const NOISE_PORT: u16 = tom_udp::LISTENER;
pub(super) const QUIC_SOCKETS: u16 = 1;
/// QUIC is preferred, because it carries longer messages.
const HEAD_START: Span = Span::from_millis(300);
/// Dials that wait for the head start. Further ones use only QUIC.
const MAX_LATER: usize = 64;

#[derive(Debug)]
struct Later {
    due: Instant,
    peer: PublicKey,
    remote: SocketAddr,
    way: u16,
}

#[derive(Debug, Default)]
pub(super) struct Punched {
    pub(super) routes: Routes,
    /// All live Noise links, punched or not.
    pub(super) links: BTreeSet<LinkId>,
    later: VecDeque<Later>,
    /// The source of the latest check, if that reached the Noise port.
    checked_by: Option<SocketAddr>,
}

impl Punched {
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.later.front().map(|later| later.due)
    }

    fn schedule(&mut self, now: Instant, peer: PublicKey, remote: SocketAddr) {
        if self.later.len() < MAX_LATER {
            let way = if self.checked_by == Some(remote) {
                NOISE_PORT
            } else {
                QUIC_SOCKETS
            };
            self.later.push_back(Later {
                due: now.plus(HEAD_START),
                peer,
                remote,
                way,
            });
        }
    }
}

impl Noise {
    /// Where a link's peer is now.
    pub(crate) fn remote(&self, link: LinkId) -> Option<SocketAddr> {
        self.endpoint.remote(inner(*self.punched.links.get(&link)?))
    }

    pub(crate) fn note_check(&mut self, check: &Arrived) {
        self.punched.checked_by = check.at_noise_port.then_some(check.remote);
    }

    /// Follows a check from QUIC's sockets. The Noise port sends it too if it is a reply from there, or if a
    /// neighbour sees that port, because the outside address may then belong to it.
    pub(crate) fn check(&mut self, check: &Check<'_>) {
        self.punched.routes.checked(QUIC_SOCKETS, check.remote);
        let punched = &self.punched;
        let mut remotes = punched.links.iter().filter_map(|link| self.remote(*link));
        let seen = remotes.any(|remote| punched.routes.socket(remote) == NOISE_PORT);
        if check.socket == SocketId::LISTENER
            && (seen || punched.checked_by == Some(check.remote))
            && let Some(to) = self.translator.outbound(check.remote)
        {
            self.punched.routes.checked(NOISE_PORT, check.remote);
            self.socket.send_bare(to, check.bytes);
        }
    }

    /// Sends a check of a node without QUIC. Those of extra sockets are lost, as when the system refuses a socket.
    pub(crate) fn check_alone(&mut self, check: &Check<'_>) {
        if check.socket == SocketId::LISTENER
            && let Some(to) = self.translator.outbound(check.remote)
        {
            self.socket.send_bare(to, check.bytes);
        }
    }

    pub(crate) fn connect_alone(&mut self, now: Instant, peer: &PublicKey, remote: SocketAddr) {
        let _stays_on_its_relay = self.endpoint.connect(now, peer, remote);
    }

    pub(crate) fn connect_later(&mut self, now: Instant, peer: &PublicKey, remote: SocketAddr) {
        self.punched.schedule(now, *peer, remote);
    }

    /// Starts the dials that are due, unless `events` show that QUIC has got through.
    pub(super) fn connect_due(&mut self, now: Instant, events: &[Event]) {
        let waiting = &mut self.punched.later;
        for event in events {
            if let Event::Up { peer, .. } = event {
                waiting.retain(|later| later.peer.as_bytes() != peer);
            }
        }
        while let Some(later) = waiting.pop_front_if(|later| later.due <= now) {
            if self
                .endpoint
                .connect(now, &later.peer, later.remote)
                .is_ok()
            {
                self.punched.routes.set(later.way, later.remote);
            }
        }
    }

    pub(crate) fn receive_punched(
        &mut self,
        now: Instant,
        quic: &Transport,
        bare: &mut Bare,
        events: &mut Vec<Event>,
    ) {
        if self.punched.routes.admit(QUIC_SOCKETS, bare.remote) && quic.admit(bare) {
            let (remote, local) = (bare.remote, bare.local);
            self.receive(now, Path { remote, local }, &mut bare.bytes, events);
        }
    }

    /// Keeps the routes and sockets of live links, and lets the others age.
    pub(crate) fn sweep(&mut self, quic: Option<&Transport>) {
        for link in &self.punched.links {
            if let Some(remote) = self.endpoint.remote(inner(*link)) {
                self.punched.routes.hold(remote);
                if let Some(quic) = quic {
                    quic.hold(remote);
                }
            }
        }
        self.punched.routes.sweep();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_dials_stop_at_their_capacity() {
        let mut punched = Punched::default();
        let peer = crate::Identity::from_seed([1; 32]).address();
        for _ in 0..=MAX_LATER {
            punched.schedule(Instant::ZERO, peer, ([127, 0, 0, 1], 7).into());
        }
        assert_eq!(punched.later.len(), MAX_LATER);
    }
}
