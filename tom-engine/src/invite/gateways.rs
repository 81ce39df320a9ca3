//! The gateways that a node names in its invite: its peers on links without an IP address. Spec INV-6.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};
use core::net::SocketAddr;

use tom_core::identity::Keys;
use tom_core::report::PeerInfo;

use super::make::{MAX_RELAYS, is_open};
use crate::address::may_be_dialled;
use crate::api::RequestError;
use crate::base::Base;
use crate::links::Network;
use crate::web::NO_HOST;
use crate::{Link, Peer};

/// A tab has no such links.
pub(super) const HAS_GATEWAYS: bool = !cfg!(target_family = "wasm");

/// A link's peer with all ways to it, as it has said on the link or in its peer record.
fn place_of(link: &Link, known: &[PeerInfo]) -> Option<Peer> {
    link.place.clone().or_else(|| {
        let record = known.iter().find(|peer| peer.key == link.peer)?;
        let addrs = record.addresses.as_slice().iter().map(|at| (*at).into());
        let addrs: Vec<SocketAddr> = addrs.filter(|at| may_be_dialled(*at, true)).collect();
        (!addrs.is_empty()).then(|| Peer::at(link.peer, &addrs))
    })
}

/// The relays that lead to a gateway's guests: the gateway at each of its places, and its own relays.
fn ways_through(gateway: &Peer) -> Vec<Peer> {
    let places = gateway.places().filter(|place| *place != NO_HOST);
    let direct = places.map(|place| Peer {
        address: gateway.address,
        place: place.into(),
    });
    direct.chain(gateway.relays()).collect()
}

/// Adds the ways to nodes that are not named yet, as far as there is room.
fn add_relays(relays: &mut Vec<Peer>, ways: impl IntoIterator<Item = Peer>) {
    for way in ways {
        if relays.len() < MAX_RELAYS && relays.iter().all(|relay| relay.address != way.address) {
            relays.push(way);
        }
    }
}

impl<K: Keys> Network<K> {
    /// Every way through a gateway, first those that strangers can probably dial.
    fn gateways(&self, base: &mut Base<K>) -> Vec<Peer> {
        if !self.has_link_without_address() {
            return Vec::new();
        }
        let known = base.node.known_peers();
        let links = self.links().filter(|(_, link)| !link.has_address());
        let gateways = links.filter_map(|(_, link)| place_of(link, &known));
        let ways = gateways.flat_map(|gateway| ways_through(&gateway));
        let ways = ways.filter(|way| way.address != base.address());
        let (mut public, private): (Vec<_>, Vec<_>) = ways.partition(is_open);
        public.extend(private);
        public
    }

    fn has_link_without_address(&self) -> bool {
        self.links().any(|(_, link)| !link.has_address())
    }

    /// This node, which has no place of its own. `None`: it knows no way through a gateway.
    pub(super) fn behind_gateways(&self, base: &mut Base<K>) -> Option<Peer> {
        let mut relays = Vec::new();
        add_relays(&mut relays, self.gateways(base));
        let relays: Vec<String> = relays.iter().map(ToString::to_string).collect();
        (!relays.is_empty()).then(|| Peer {
            address: base.address(),
            place: format!("{NO_HOST},{}", relays.join(",")),
        })
    }

    /// A node with only loopback addresses has no other way in, so it also names gateways that are not public.
    pub(super) fn add_gateways(
        &self,
        base: &mut Base<K>,
        relays: &mut Vec<Peer>,
        only_loopback: bool,
    ) {
        let gateways = self.gateways(base).into_iter();
        add_relays(relays, gateways.filter(|way| only_loopback || is_open(way)));
    }

    pub(super) fn why_no_place(&self) -> RequestError {
        if HAS_GATEWAYS && (self.has_link_without_address() || self.links.has_radio()) {
            RequestError::NoGatewayPlace
        } else {
            RequestError::NoPlace
        }
    }
}
