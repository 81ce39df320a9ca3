//! Makes this node's invite: every way to it, and a warning for each that may not work.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};
use core::net::{IpAddr, SocketAddr};

use tom_core::identity::Keys;

use super::MAX_NAME;
use crate::address::AddressKind;
use crate::api::{RequestError, reply, request, wrong_name};
use crate::base::Base;
use crate::links::Network;
use crate::{Invite, Peer};

/// Each relay makes an invite 85 characters longer.
const MAX_RELAYS: usize = 2;

/// What only the driver knows about this machine.
#[derive(Debug, Default)]
pub(crate) struct OwnPlaces {
    /// Each `HOST:PORT`.
    hosts: Vec<String>,
    invites_tabs: bool,
    /// Each temporary address, and a stable one in its network.
    pub(crate) temporary: Vec<(IpAddr, Option<IpAddr>)>,
}

impl OwnPlaces {
    pub(crate) const fn new(hosts: Vec<String>, invites_tabs: bool) -> Self {
        Self {
            hosts,
            invites_tabs,
            temporary: Vec::new(),
        }
    }

    fn stable(&self, mut addr: SocketAddr) -> SocketAddr {
        let pair = self.temporary.iter().find(|(ip, _)| *ip == addr.ip());
        addr.set_ip(pair.and_then(|(_, stable)| *stable).unwrap_or(addr.ip()));
        addr
    }
}

fn is_public(addr: &SocketAddr) -> bool {
    AddressKind::of(addr.ip()).is_public()
}

fn is_tab(peer: &Peer) -> bool {
    peer.places().eq([crate::web::NO_HOST])
}

/// Whether strangers can probably dial it. Most homes have a firewall for IPv6, and many have no IPv6.
fn is_open(peer: &Peer) -> bool {
    let mut addrs = peer.literal_addresses().into_iter();
    peer.is_named() && !is_tab(peer) || addrs.any(|addr| addr.is_ipv4() && is_public(&addr))
}

impl<K: Keys> Network<K> {
    /// This node with every way to it, as its invite names them. `None`: it tells nobody where it is.
    pub(crate) fn own_peer(&mut self, base: &mut Base<K>) -> Option<Peer> {
        // Loopback addresses are named only if there is nothing else.
        let only_loopback = self.candidates().iter().all(|addr| addr.ip().is_loopback());
        let candidates = self.candidates().iter();
        let useful = candidates.filter(|addr| only_loopback || !addr.ip().is_loopback());
        let mut places = self.own_places.hosts.clone();
        places.extend(useful.map(|addr| self.own_places.stable(*addr).to_string()));
        let mut peer = Peer::parse(&format!("{}@{}", base.address(), places.join(","))).ok()?;
        let involves_tabs = is_tab(&peer) || self.own_places.invites_tabs;
        if involves_tabs || !is_open(&peer) {
            let relays = self.relays(base, involves_tabs);
            peer.place
                .extend(relays.iter().map(|relay| format!(",{relay}")));
        }
        Some(peer)
    }

    /// The public nodes that this one has dialled, neighbours first. They are known to accept strangers. A tab has
    /// no other way in, so private ones count too if one makes or uses the invite.
    fn relays(&mut self, base: &mut Base<K>, involves_tabs: bool) -> Vec<Peer> {
        let known = base.node.known_peers();
        let mut relays: Vec<Peer> = Vec::new();
        for neighbours in [true, false] {
            for (_, link) in self.links() {
                let is_neighbour = known.iter().any(|peer| peer.key == link.peer && peer.near);
                if is_neighbour == neighbours
                    && link.dialed
                    && (involves_tabs || is_public(&link.remote))
                    && relays.len() < MAX_RELAYS
                    && relays.iter().all(|relay| relay.address != link.peer)
                {
                    // A host name outlasts an address.
                    let named = self.seeker.host_of(&link.peer);
                    let seen =
                        (link.remote.port() != 0).then(|| Peer::at(link.peer, &[link.remote]));
                    relays.extend(named.or(seen));
                }
            }
        }
        relays
    }

    pub(crate) fn make_invite(
        &mut self,
        base: &mut Base<K>,
        request: request::Invite,
    ) -> Result<reply::Invite, RequestError> {
        let peer = if request.at.is_empty() {
            self.own_peer(base).ok_or(RequestError::NoPlace)?
        } else {
            let text = format!("{}@{}", base.address(), request.at.join(","));
            Peer::parse(&text).map_err(RequestError::input)?
        };
        let name = request.name.clone().or_else(|| base.name());
        let invite = Invite::new(peer, name.as_deref());
        if let Some(name) = &request.name
            && invite.name.is_none()
        {
            return Err(RequestError::Input(wrong_name(name, MAX_NAME)));
        }
        Ok(reply::Invite {
            invite: invite.to_string(),
            address: base.address().into(),
            places: invite.peer.places().map(Into::into).collect(),
            relays: invite
                .peer
                .relays()
                .map(|relay| relay.to_string())
                .collect(),
            warnings: self.warnings(&invite.peer),
            name: invite.name,
        })
    }

    fn warnings(&self, peer: &Peer) -> Vec<String> {
        let addrs = peer.literal_addresses();
        let mut warnings = Vec::new();
        for addr in &addrs {
            if !is_public(addr) {
                warnings.push(format!("{addr} works in this network alone"));
            }
            if self
                .own_places
                .temporary
                .iter()
                .any(|(ip, _)| *ip == addr.ip())
            {
                warnings.push(format!(
                    "{addr} is temporary, and changes within about a day"
                ));
            }
        }
        if !is_open(peer) && peer.relays().next().is_none() {
            let who = if addrs.iter().any(is_public) {
                "from outside, this invite needs IPv6 and an open firewall"
            } else {
                "nobody outside can use this invite"
            };
            warnings.push(format!(
                "{who}. Join a public node first, have the router forward a port, or use the other side's invite"
            ));
        }
        warnings
    }
}
