//! The table of links, and the events of those that the driver feeds.
//!
//! The driver numbers its own links, below 2^31. The engine numbers the Noise links from there on.

mod cut_off;
mod dial;
mod early;
mod fed;
mod packets;
mod radio;
mod rest;
mod tcp;
mod transport;

use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

use tom_core::api::{self as core_api, Input, LinkId, Verdict};
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::PeerInfo;
use tom_core::time::{Instant, Span};

use crate::address::candidate_list;
use crate::sorted::SortedMap;
use crate::{Engine, Output, Transmit};
use cut_off::CutOff;
pub(crate) use dial::{Dialer, Purpose};
use early::EarlyLink;
pub use fed::LinkEvent;
pub(crate) use packets::NoiseLinks;
pub(crate) use rest::Rest;
pub(crate) use tcp::Schedule as TcpSchedule;
pub use tcp::TcpFallback;
pub use transport::TransportKind;

/// The longest frame that the core makes: an envelope of 65,533 bytes with its header.
pub(crate) const MAX_FRAME: u32 = 65_538;

/// A link to an authenticated peer.
#[derive(Debug)]
#[non_exhaustive]
pub struct Link {
    /// Who is at the other end.
    pub peer: PublicKey,
    /// The peer's UDP address. The port is 0 if it is unknown, because the peer dialled over a stream.
    pub remote: SocketAddr,
    /// This node dialled.
    pub dialed: bool,
    /// What it runs over.
    pub transport: TransportKind,
    /// The largest bundle of frames worth sending at once, in bytes.
    pub mtu: u32,
    /// The largest single frame that it carries, in bytes.
    pub max_frame: u32,
    /// When it came up. The engine sets this.
    pub since: Instant,
    /// Datagrams that found no room. The core gives no more until there is.
    refused: Vec<Transmit>,
    keep_alive: Option<Span>,
}

impl Link {
    /// A link that carries frames of any length.
    #[must_use]
    pub const fn new(
        peer: PublicKey,
        remote: SocketAddr,
        dialed: bool,
        transport: TransportKind,
        mtu: u32,
    ) -> Self {
        Self {
            peer,
            remote,
            dialed,
            transport,
            mtu,
            max_frame: MAX_FRAME,
            since: Instant::ZERO,
            refused: Vec::new(),
            keep_alive: None,
        }
    }
}

/// The core's own table of links bounds all three kinds.
#[derive(Debug, Default)]
pub(crate) struct Links {
    live: SortedMap<LinkId, Link>,
    early: SortedMap<LinkId, EarlyLink>,
    /// The radio's channel, and at most one link for each guest.
    radio: SortedMap<LinkId, PublicKey>,
    cut_off: CutOff,
    /// This machine's addresses.
    interfaces: Vec<IpAddr>,
    changes: u64,
}

impl Links {
    pub(crate) fn has(&self, peer: &PublicKey) -> bool {
        self.live.values().any(|link| link.peer == *peer)
    }

    pub(crate) fn all_on_loopback(&self) -> bool {
        self.live
            .values()
            .all(|link| link.remote.ip().is_loopback())
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let early = self.early.values().map(EarlyLink::expiry);
        early.chain(self.cut_off.deadline()).min()
    }

    pub(crate) fn has_radio(&self) -> bool {
        !self.radio.is_empty()
    }
}

impl<K: Keys> Engine<K> {
    /// The live links, without a radio's.
    pub fn links(&self) -> impl Iterator<Item = (LinkId, &Link)> + Clone {
        self.links.live.iter().map(|(id, link)| (*id, link))
    }

    /// One of the [`links`](Self::links).
    #[must_use]
    pub fn link(&self, id: LinkId) -> Option<&Link> {
        self.links.live.get(&id)
    }

    /// Grows whenever a link comes, goes or moves.
    #[must_use]
    pub const fn link_changes(&self) -> u64 {
        self.links.changes
    }

    /// Sets this machine's addresses at the start, without loopback and link-local ones.
    pub fn set_interfaces(&mut self, addrs: &[IpAddr]) {
        self.links.interfaces = addrs.to_vec();
    }

    /// Reports that this machine has other addresses now, has none, or has slept.
    pub fn network_changed(&mut self, now: Instant, addrs: &[IpAddr]) {
        self.start(now);
        self.set_interfaces(addrs);
        if addrs.is_empty() {
            return self.links.cut_off.network_gone();
        }
        if let Some(noise) = &mut self.noise {
            noise.endpoint.moved(self.now);
        }
        self.links.cut_off.network_new(self.now);
        self.seeker.network_changed(self.now);
        self.tcp.network_changed(self.now);
        self.wake();
    }

    fn link_input(&mut self, event: core_api::LinkEvent<'_>) -> Verdict {
        self.feed_or_drain(|| Input::Link(event))
    }

    fn link_up(&mut self, id: LinkId, mut link: Link) {
        if !self.schedule_for_link(id, &link) {
            return self.close(id);
        }
        let peer = link.peer;
        link.since = self.now;
        self.withdraw_rivals(id, &peer);
        self.withdraw_guest(&peer);
        self.links.cut_off.found(&peer);
        self.dial_succeeded(&link);
        if !self.promote(id, link.mtu) && !self.offer_link(id, &link) {
            self.tcp.down(self.now, id);
            return self.close(id);
        }
        self.links.live.insert(id, link);
        self.seeker.linked(peer, self.now);
        self.links_changed();
    }

    /// Tells the core of a link. Returns whether it had room.
    fn offer_link(&mut self, id: LinkId, link: &Link) -> bool {
        // A stream shows no UDP address. Spec NLK-38.
        let observed = if link.transport.is_udp() {
            candidate_list(&[link.remote])
        } else {
            Vec::new()
        };
        let up = core_api::LinkEvent::Up {
            link: id,
            peer: link.peer,
            mtu: link.mtu,
            max_frame: link.max_frame,
            dialed: link.dialed,
            observed: &observed,
        };
        matches!(self.link_input(up), Verdict::Accepted(_))
    }

    /// `cut`: the network or a restart has ended it, rather than either side's decision.
    fn link_down(&mut self, id: LinkId, cut: bool) {
        let Some(link) = self.links.live.remove(&id) else {
            return self.withdraw(|early, _| early == id);
        };
        self.tcp.down(self.now, id);
        if !self.links.has(&link.peer) {
            self.seeker.unlinked(&link.peer, self.now);
            if cut {
                self.neighbour_cut_off(&link);
            }
        }
        self.link_input(core_api::LinkEvent::Down { link: id });
        self.links_changed();
    }

    /// Spec NAT-4.
    fn link_moved(&mut self, id: LinkId, remote: SocketAddr) {
        if let Some(link) = self
            .links
            .live
            .get_mut(&id)
            .filter(|link| link.remote != remote)
        {
            link.remote = remote;
            let observed = &candidate_list(&[remote]);
            self.feed_or_drain(|| Input::Moved { link: id, observed });
            self.seeker.remember_soon(self.now);
            self.links_changed();
        }
    }

    fn links_changed(&mut self) {
        self.links.changes += 1;
        self.wake();
    }

    pub(crate) fn transmit(&mut self, transmit: &core_api::Transmit<'_>) {
        let (id, bytes) = (transmit.link, transmit.bytes);
        if self.send_early(id, bytes) {
            return;
        }
        if let Some(link) = self.links.live.get(&id) {
            self.rest.sent(&link.peer, bytes, self.now);
        }
        let tampered = self.tamperer.as_ref().map(|tamperer| {
            let mut copy = bytes.to_vec();
            tamperer.outgoing(&mut copy);
            copy
        });
        self.hand_to_link(
            id,
            tampered.as_deref().unwrap_or(bytes),
            Some(transmit.ticket),
        );
    }

    fn hand_to_link(&mut self, link: LinkId, bytes: &[u8], ticket: Option<core_api::Ticket>) {
        if packets::is_noise(link) {
            return self.transmit_over_noise(link, bytes, ticket);
        }
        self.outputs.push_back(Output::Transmit(Transmit {
            link,
            bytes: bytes.to_vec(),
            early: false,
            ticket,
        }));
    }

    /// The link stays in the table until its end is reported.
    pub(crate) fn close(&mut self, id: LinkId) {
        match &mut self.noise {
            Some(noise) if packets::is_noise(id) => noise.close(self.now, id),
            Some(_) | None => {
                self.links.early.remove(&id);
                self.links.radio.remove(&id);
                self.outputs.push_back(Output::Close(id));
            }
        }
    }

    /// Redials a neighbour that may not find this node where it is now.
    fn neighbour_cut_off(&mut self, link: &Link) {
        // A kept peer is redialled anyway, but only at the addresses that were given.
        if self.redials_kept(link) || link.remote.port() == 0 {
            return;
        }
        // In the open network, other nodes can replace a casual neighbour.
        if self.node.settings().open.is_some() && !self.is_neighbour(&link.peer) {
            return;
        }
        // A router that restarts changes nothing on this machine. The only sign is that links end.
        let ip = link.remote.ip();
        let routed = !ip.is_loopback() && !self.links.interfaces.contains(&ip);
        if self.links.cut_off.is_unsettled(self.now) || (routed && self.links.live.is_empty()) {
            self.links.cut_off.add(link.peer, link.remote, self.now);
        } else if routed && link.dialed {
            self.redial(link.peer, link.remote);
        }
    }

    pub(crate) fn redial_cut_off(&mut self) {
        for (peer, addr) in self.links.cut_off.due(self.now) {
            self.redial(peer, addr);
        }
    }

    /// Dials a former neighbour once. The core did not ask for this link, so it would never close it.
    fn redial(&mut self, peer: PublicKey, addr: SocketAddr) {
        self.dial_at(peer, [addr].into());
        self.rest.mark_spare(peer, self.now);
    }

    fn is_neighbour(&mut self, peer: &PublicKey) -> bool {
        let is_near = |known: &PeerInfo| known.near && known.key == *peer;
        self.node.known_peers().iter().any(is_near)
    }
}
