//! This node's addresses, and the order in which it dials those of others.
//!
//! | file | subject |
//! |---|---|
//! | `interfaces` | this machine's addresses and routes |
//! | `order` | ranks candidates, for advertising and for dialling |
//! | `nat64` | discovers the NAT64 prefix |
//! | `mapping` | asks the router to forward a port |
//! | `report` | what the application learns of all this |

mod interfaces;
#[cfg(feature = "port-mapping")]
mod mapping;
mod nat64;
mod order;
mod report;
#[cfg(test)]
mod tests;

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use tom_core::report::{NatKind, NatStatus};
use tom_host::Translator;

use interfaces::Interfaces;
pub(crate) use interfaces::default_sources;
use nat64::Discovery;

pub(crate) use order::dial_order;
pub use report::{MappingProtocol, PortMapping, Reachability};

/// The most candidates that a node detects. An offer holds seven, and the engine adds the one that neighbours see.
const MAX_CANDIDATES: usize = 6;

/// What a node knows about its place in the network.
#[derive(Debug, Default)]
pub(crate) struct Addresses {
    /// Where the UDP sockets are bound, QUIC's first.
    sockets: Vec<SocketAddr>,
    translator: Translator,
    interfaces: Interfaces,
    nat64: Option<Discovery>,
    #[cfg(feature = "port-mapping")]
    mappers: mapping::Mappers,
}

impl Addresses {
    /// `own`: this machine's addresses. In an IPv6-only network this waits briefly for the NAT64 prefix.
    pub(crate) async fn start(
        sockets: Vec<SocketAddr>,
        translator: Translator,
        own: &[IpAddr],
    ) -> Self {
        let mut addresses = Self {
            sockets,
            translator,
            ..Self::default()
        };
        addresses.update(own, false);
        if let Some(discovery) = &mut addresses.nat64 {
            discovery.first_answer().await;
        }
        addresses
    }

    /// Reads the routes again: they can change while the addresses stay. `moved`: the network may be another one.
    pub(crate) fn update(&mut self, own: &[IpAddr], moved: bool) {
        // A node behind a proxy has no socket, and must not ask the resolver about NAT64.
        if self.sockets.is_empty() {
            return;
        }
        self.interfaces = Interfaces::read(own);
        if !self.needs_nat64() {
            self.nat64 = None;
            self.translator.set_prefix(None);
        } else if moved || self.nat64.is_none() {
            self.nat64 = Some(Discovery::start(self.translator.clone()));
        }
        #[cfg(feature = "port-mapping")]
        if moved {
            self.mappers.renew();
        }
    }

    /// This machine's temporary addresses, each with a stable one in its network if that is known.
    pub(crate) fn temporary(&self) -> Vec<(IpAddr, Option<IpAddr>)> {
        let table = std::fs::read_to_string("/proc/net/if_inet6").ok();
        self.interfaces.temporary(table.as_deref())
    }

    fn needs_nat64(&self) -> bool {
        let leaves = |socket: &SocketAddr| socket.is_ipv6() && !socket.ip().is_loopback();
        let Interfaces { ipv4, ipv6, .. } = self.interfaces;
        ipv4.is_none() && ipv6.is_some() && self.sockets.iter().any(leaves)
    }

    /// Whether a socket bound to `socket` can use this machine's address `ip`.
    fn serves(&self, socket: SocketAddr, ip: IpAddr) -> bool {
        let any = socket.ip().is_unspecified() && (socket.is_ipv6() || ip.is_ipv4());
        (any || socket.ip() == ip) && self.translator.allows(ip)
    }

    /// The candidates to advertise, given where the neighbours are. Lists are cut at their end, so each socket's
    /// best addresses come first: its mapping, and one of each family.
    pub(crate) fn candidates(&self, neighbours: &[IpAddr]) -> Vec<SocketAddr> {
        let own = self.interfaces.worth_advertising(neighbours);
        let at_home = neighbours.iter().all(IpAddr::is_loopback);
        let (mut first, mut rest) = (Vec::new(), Vec::new());
        for &socket in &self.sockets {
            let at = |ip: &IpAddr| {
                self.serves(socket, *ip)
                    .then_some(SocketAddr::new(*ip, socket.port()))
            };
            let mut best = Vec::from_iter(self.mapping(socket).public());
            if socket.ip().is_unspecified() {
                let loopback = [Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()];
                first.extend(loopback.iter().find_map(at).filter(|_| at_home));
                for family in [SocketAddr::is_ipv6, SocketAddr::is_ipv4] {
                    let mut addrs = own.iter().filter_map(at).filter(family);
                    best.extend(addrs.next());
                    rest.extend(addrs);
                }
            } else {
                best.push(socket);
            }
            first.extend(order::interleave(best));
        }
        first.extend(order::interleave(rest));
        first.truncate(MAX_CANDIDATES);
        first
    }

    #[cfg(not(feature = "port-mapping"))]
    const fn mapping(&self, _socket: SocketAddr) -> PortMapping {
        PortMapping::Off
    }

    pub(crate) fn report(&self, mut nat: NatStatus) -> Reachability {
        let socket = self.sockets.first().copied();
        let mapping = socket.map_or(PortMapping::Off, |socket| self.mapping(socket));
        // The engine takes the mapped candidate for an address of this machine.
        if nat.kind == NatKind::None && nat.outside == mapping.public() {
            nat.kind = NatKind::Stable;
        }
        let source = |default: Option<IpAddr>, family: fn(&IpAddr) -> bool| {
            let bound = Some(socket?.ip()).filter(|ip| !ip.is_unspecified());
            let ip = bound.or(default).filter(family)?;
            self.serves(socket?, ip).then_some(ip)
        };
        Reachability {
            nat,
            mapping,
            ipv4: source(self.interfaces.ipv4, IpAddr::is_ipv4),
            ipv6: source(self.interfaces.ipv6, IpAddr::is_ipv6),
            nat64: self.translator.prefix(),
        }
    }
}
