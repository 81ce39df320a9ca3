//! How a node reaches its peers: the table of links, and the dials that fill it.
//!
//! The driver numbers its own links, below 2^31. The engine numbers its Noise links and its carriers' from there on.

mod carried;
mod cut_off;
mod dial;
mod early;
mod fed;
mod network;
mod packets;
mod radio;
mod rest;
mod tcp;
mod transport;

use alloc::vec::Vec;
use core::net::{IpAddr, Ipv4Addr, SocketAddr};

use tom_core::api::{self as core_api, LinkId};
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::PeerInfo;
use tom_core::time::{Instant, Span};

use crate::base::Base;
use crate::carrier::is_carried;
use crate::sorted::SortedMap;
use crate::{Output, Transmit};
use cut_off::CutOff;
pub(crate) use dial::{Purpose, announce_dial};
use early::EarlyLink;
pub use fed::LinkEvent;
pub(crate) use fed::report_lost;
pub(crate) use network::Network;
pub use network::Tamperer;
pub(crate) use packets::is_noise;
pub use tcp::TcpFallback;
pub use transport::TransportKind;

/// The longest frame that the core makes: an envelope of 65,533 bytes with its header.
pub(crate) const MAX_FRAME: u32 = 65_538;

/// A driver reports a window only while it sends long datagrams.
const WINDOW_HOLDS: Span = Span::from_secs(3);

const NOWHERE: SocketAddr = SocketAddr::new(IpAddr::V4(Ipv4Addr::UNSPECIFIED), 0);

/// A link to an authenticated peer.
#[derive(Debug)]
#[non_exhaustive]
pub struct Link {
    /// The identity at the other end.
    pub peer: PublicKey,
    /// The peer's UDP address. The port is 0 if it is unknown, because the peer dialled over a stream. The IP address is
    /// unspecified if the link has [none](Self::without_address).
    pub remote: SocketAddr,
    /// Whether this node dialled.
    pub dialed: bool,
    /// The protocol that carries the link.
    pub transport: TransportKind,
    /// The largest bundle of frames worth sending at once, in bytes.
    pub mtu: u32,
    /// The largest single frame that the link carries, in bytes.
    pub max_frame: u32,
    /// When the link came up. The engine sets this.
    pub since: Instant,
    /// Datagrams that found no room. The core gives no more until there is.
    refused: Vec<Transmit>,
    keep_alive: Option<Span>,
    /// The window of its own congestion controller, and when the driver has reported that.
    window: Option<(u32, Instant)>,
    /// The peer with all ways to it, if it has told them over this link.
    pub(crate) place: Option<crate::Peer>,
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
            window: None,
            place: None,
        }
    }

    /// A link over a transport that has no IP addresses, such as a pipe or Bluetooth. The engine tells nobody where this
    /// peer is, and never dials it.
    #[must_use]
    pub const fn without_address(peer: PublicKey, dialed: bool, mtu: u32) -> Self {
        Self::new(peer, NOWHERE, dialed, TransportKind::Other, mtu)
    }

    /// Spec BBR-10.
    pub(crate) fn window(&self, now: Instant) -> Option<u32> {
        let (bytes, reported) = self.window?;
        (now.since(reported) < WINDOW_HOLDS).then_some(bytes)
    }

    pub(crate) fn has_address(&self) -> bool {
        !matches!(
            self.transport,
            TransportKind::Other | TransportKind::Carrier
        ) || self.remote != NOWHERE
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
    pub(crate) interfaces: Vec<IpAddr>,
    pub(crate) changes: u64,
}

impl Links {
    /// Whether there is a link that makes a dial needless. One over a carrier does not. Spec CAR-23.
    pub(crate) fn has(&self, peer: &PublicKey) -> bool {
        self.dialable().any(|link| link.peer == *peer)
    }

    /// The other ends of the live links and of a radio's.
    pub(crate) fn peers(&self) -> Vec<PublicKey> {
        let live = self.live.values().map(|link| link.peer);
        live.chain(self.radio.values().copied()).collect()
    }

    fn dialable(&self) -> impl Iterator<Item = &Link> {
        let links = self.live.values();
        links.filter(|link| link.transport != TransportKind::Carrier)
    }

    pub(crate) fn all_on_loopback(&self) -> bool {
        self.dialable().all(|link| link.remote.ip().is_loopback())
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let early = self.early.values().map(|early| early.link.early_expiry());
        early.chain(self.cut_off.deadline()).min()
    }

    pub(crate) fn has_radio(&self) -> bool {
        !self.radio.is_empty()
    }

    /// Forgets some of the radio's links, and returns them.
    pub(crate) fn take_radio(&mut self, which: fn(LinkId) -> bool) -> Vec<LinkId> {
        let taken = self.radio.keys().copied().filter(|id| which(*id)).collect();
        self.radio.retain(|id, _| !which(*id));
        taken
    }
}

impl<K: Keys> Network<K> {
    /// The live links, without a radio's.
    pub(crate) fn links(&self) -> impl Iterator<Item = (LinkId, &Link)> + Clone {
        self.links.live.iter().map(|(id, link)| (*id, link))
    }

    pub(crate) fn link(&self, id: LinkId) -> Option<&Link> {
        self.links.live.get(&id)
    }

    pub(crate) fn network_changed(&mut self, base: &mut Base<K>, addrs: &[IpAddr]) {
        self.links.interfaces = addrs.to_vec();
        if addrs.is_empty() {
            return self.links.cut_off.network_gone();
        }
        if let Some(noise) = &mut self.noise {
            noise.endpoint.moved(base.now);
        }
        self.links.cut_off.network_new(base.now);
        self.seeker.network_changed(base.now);
        self.tcp.network_changed(base.now);
        base.wake();
    }

    /// Takes a link that the core has.
    pub(crate) fn add_link(&mut self, base: &mut Base<K>, id: LinkId, link: Link) {
        self.seeker.linked(link.peer, base.now);
        self.links.live.insert(id, link);
        self.links_changed(base);
    }

    /// Returns false if there is no such live link.
    pub(crate) fn remove_link(&mut self, base: &mut Base<K>, id: LinkId, is_cut: bool) -> bool {
        let Some(link) = self.links.live.remove(&id) else {
            return false;
        };
        self.tcp.down(base.now, id);
        if !self.links.has(&link.peer) {
            self.seeker.unlinked(&link.peer, base.now);
            if is_cut {
                self.neighbour_cut_off(base, &link);
            }
        }
        self.links_changed(base);
        true
    }

    /// Returns whether the address is new.
    pub(crate) fn move_link(&mut self, base: &mut Base<K>, id: LinkId, remote: SocketAddr) -> bool {
        let link = self.links.live.get_mut(&id);
        let Some(link) = link.filter(|link| link.remote != remote) else {
            return false;
        };
        link.remote = remote;
        self.seeker.remember_soon(base.now);
        self.links_changed(base);
        true
    }

    fn links_changed(&mut self, base: &mut Base<K>) {
        self.links.changes += 1;
        base.wake();
    }

    pub(crate) fn transmit(&mut self, base: &mut Base<K>, transmit: &core_api::Transmit<'_>) {
        let id = transmit.link;
        let bytes = transmit.bytes;
        if self.send_early(base, id, bytes) {
            return;
        }
        if let Some(link) = self.links.live.get(&id) {
            self.rest.sent(&link.peer, bytes, base.now);
        }
        let tampered = self.tamperer.as_ref().map(|tamperer| {
            let mut copy = bytes.to_vec();
            tamperer.outgoing(id, &mut copy);
            copy
        });
        if tampered.as_ref().is_some_and(Vec::is_empty) {
            return;
        }
        self.hand_to_link(
            base,
            id,
            tampered.as_deref().unwrap_or(bytes),
            Some(transmit.ticket),
        );
    }

    pub(crate) fn hand_to_link(
        &mut self,
        base: &mut Base<K>,
        link: LinkId,
        bytes: &[u8],
        ticket: Option<core_api::Ticket>,
    ) {
        if is_carried(link) {
            if self.carriers.send(base.now, link, bytes) {
                base.feed(core_api::Input::Link(core_api::LinkEvent::Blocked { link }));
            }
            return;
        }
        if is_noise(link) {
            return self.transmit_over_noise(base, link, bytes, ticket);
        }
        base.outputs.push(Output::Transmit(Transmit {
            link,
            bytes: bytes.to_vec(),
            early: false,
            ticket,
        }));
    }

    /// The link stays in the table until its end is reported.
    pub(crate) fn close(&mut self, base: &mut Base<K>, id: LinkId) {
        if is_carried(id) {
            self.links.radio.remove(&id);
            return self.carriers.close(base.now, base.node.keys(), id);
        }
        match &mut self.noise {
            Some(noise) if is_noise(id) => noise.close(base.now, id),
            Some(_) | None => {
                self.links.early.remove(&id);
                self.links.radio.remove(&id);
                base.outputs.push(Output::Close(id));
            }
        }
    }

    /// A link without an address may be a pipe or a Unix socket. Spec CON-31.
    pub(crate) fn may_be_on_this_machine(&self, link: &Link) -> bool {
        let ip = link.remote.ip().to_canonical();
        ip.is_loopback()
            || !link.has_address()
            || self.links.interfaces.contains(&ip)
            || self.candidates().iter().any(|own| own.ip() == ip)
    }

    /// Redials a neighbour that may not find this node where it is now.
    fn neighbour_cut_off(&mut self, base: &mut Base<K>, link: &Link) {
        // A kept peer is redialled anyway, but only at the addresses that were given.
        if self.redials_kept(link) || link.remote.port() == 0 {
            return;
        }
        // In the open network, other nodes can replace a casual neighbour.
        if base.node.settings().open.is_some() && !self.is_neighbour(base, &link.peer) {
            return;
        }
        // A router that restarts changes nothing on this machine. The only sign is that links end.
        let ip = link.remote.ip();
        let routed = !ip.is_loopback() && !self.links.interfaces.contains(&ip);
        if self.links.cut_off.is_unsettled(base.now)
            || (routed && self.links.dialable().next().is_none())
        {
            self.links.cut_off.add(link.peer, link.remote, base.now);
        } else if routed && link.dialed {
            self.redial(base, link.peer, link.remote);
        }
    }

    fn redial_cut_off(&mut self, base: &mut Base<K>) {
        for (peer, addr) in self.links.cut_off.due(base.now) {
            self.redial(base, peer, addr);
        }
    }

    /// Dials a former neighbour once. The core did not ask for this link, so it would never close it.
    fn redial(&mut self, base: &mut Base<K>, peer: PublicKey, addr: SocketAddr) {
        if self.seeker.hides_from(&peer) {
            return;
        }
        self.dial_at(base, peer, [addr].into());
        self.rest.mark_spare(peer, base.now);
    }

    fn is_neighbour(&mut self, base: &mut Base<K>, peer: &PublicKey) -> bool {
        let is_near = |known: &PeerInfo| known.near && known.key == *peer;
        base.node.known_peers().iter().any(is_near)
    }
}
