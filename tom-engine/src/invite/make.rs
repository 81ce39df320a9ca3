//! Makes this node's invite: every way to it, and a warning for each that may not work.

use alloc::string::{String, ToString};
use alloc::{format, vec::Vec};
use core::net::{IpAddr, SocketAddr};

use tom_core::identity::{Keys, PublicKey};
use tom_core::report::NatKind;

use super::MAX_NAME;
use super::gateways::HAS_GATEWAYS;
use super::peer::TICKET_PLACE;
use crate::address::AddressKind;
use crate::api::{RequestError, reply, request, wrong_name};
use crate::base::Base;
use crate::links::Network;
use crate::{Invite, Link, Peer};

/// Each relay makes an invite 85 characters longer.
pub(super) const MAX_RELAYS: usize = 2;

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

/// Whether it is a name that the public DNS may have. Its last label is then no number (RFC 1123), and none of those
/// that stand for one machine or network: by RFC 6761, RFC 6762 and its appendix G, and RFC 8375.
fn is_public_name(host: &str) -> bool {
    let local = "localhost local arpa intranet internal private corp home lan";
    let Some((_, last)) = host.trim_end_matches('.').rsplit_once('.') else {
        return false;
    };
    !host.contains(':')
        && last.starts_with(|first: char| first.is_ascii_alphabetic())
        && !local.split(' ').any(|it| it.eq_ignore_ascii_case(last))
}

/// Whether strangers can probably dial it. Most homes have a firewall for IPv6, and many have no IPv6.
pub(super) fn is_open(peer: &Peer) -> bool {
    let mut addrs = peer.literal_addresses().into_iter();
    peer.hosts().any(|(host, _)| is_public_name(host))
        || addrs.any(|addr| addr.is_ipv4() && is_public(&addr))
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
        if HAS_GATEWAYS && places.is_empty() {
            return self.behind_gateways(base);
        }
        let mut peer = Peer::parse(&format!("{}@{}", base.address(), places.join(","))).ok()?;
        let is_open = is_open(&peer);
        if !is_open && let Some(outside) = self.forwarded_port(base) {
            peer.place += &format!(",{outside}");
        }
        if !is_open || self.own_places.invites_tabs {
            let mut relays = self.relays(base, is_tab(&peer));
            if HAS_GATEWAYS {
                self.add_gateways(base, &mut relays, only_loopback);
            }
            peer.place
                .extend(relays.iter().map(|relay| format!(",{relay}")));
        }
        Some(peer)
    }

    /// The outside address, if strangers have got in by it. Spec INV-4.
    fn forwarded_port(&self, base: &mut Base<K>) -> Option<SocketAddr> {
        let mut links = self.links();
        let was_dialled = links.any(|(_, link)| !link.dialed && is_public(&link.remote));
        let may_tell = base.node.settings().tell_seen;
        if !was_dialled || !may_tell || !base.node.network_status().serves {
            return None;
        }
        let nat = base.node.nat();
        nat.outside
            .filter(|outside| nat.kind == NatKind::Stable && is_public(outside))
    }

    /// Whether the user has given the place at which this link was dialled. Any other may have been punched.
    fn is_at_given_place(&self, link: &Link) -> bool {
        let kept = self.kept_peer(&link.peer);
        let mut given = self
            .seeker
            .seeds()
            .chain(&kept)
            .filter(|peer| peer.address == link.peer);
        given.any(|peer| {
            peer.is_named() && !is_tab(peer) || peer.literal_addresses().contains(&link.remote)
        })
    }

    /// The linked nodes that are known to accept strangers. A tab has no other way in, so private ones count too if one
    /// makes or uses the invite. Spec INV-3.
    fn relays(&mut self, base: &mut Base<K>, is_tab: bool) -> Vec<Peer> {
        let known = base.node.known_peers();
        let may_be_private = is_tab || self.own_places.invites_tabs;
        let mut relays: Vec<Peer> = Vec::new();
        for wanted in [(true, true), (true, false), (false, true), (false, false)] {
            for (_, link) in self.links() {
                let record = known.iter().find(|peer| peer.key == link.peer);
                let serves = record.is_some_and(|peer| peer.serves);
                let is_neighbour = record.is_some_and(|peer| peer.near);
                let accepts_strangers = if link.dialed {
                    serves || is_tab || self.is_at_given_place(link)
                } else {
                    serves && link.transport.is_udp() && is_public(&link.remote)
                };
                if (serves, is_neighbour) == wanted
                    && accepts_strangers
                    && (may_be_private || is_public(&link.remote))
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
        ticket: Option<PublicKey>,
    ) -> Result<reply::Invite, RequestError> {
        let mut peer = if request.at.is_empty() {
            self.own_peer(base).ok_or_else(|| self.why_no_place())?
        } else {
            let text = format!("{}@{}", base.address(), request.at.join(","));
            Peer::parse(&text).map_err(RequestError::input)?
        };
        peer.place
            .extend(ticket.map(|ticket| format!(",{ticket}@{TICKET_PLACE}")));
        let name = request.name.clone().or_else(|| base.name());
        let invite = Invite::new(peer, name.as_deref());
        if let Some(name) = &request.name
            && invite.name.is_none()
        {
            return Err(RequestError::input(wrong_name(name, MAX_NAME)));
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
            id: None,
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
        if peer.works_from_outside() {
            return warnings;
        }
        if crate::HAS_RENDEZVOUS && peer.ticket().is_some() {
            warnings
                .push("from outside, this invite works for a week, and only with --meet".into());
        } else {
            let mut kinds = peer.ips_with_relays().into_iter().map(AddressKind::of);
            let who = if kinds.any(AddressKind::is_public) {
                "from outside, this invite needs IPv6, and an open firewall unless you swap invites"
            } else {
                "nobody outside can use this invite"
            };
            warnings.push(format!(
                "{who}. Run `tom` with --meet at both ends, join a public node first, use the other side's invite, or \
                 have the router forward a port and name it with --at or --host"
            ));
        }
        warnings
    }
}
