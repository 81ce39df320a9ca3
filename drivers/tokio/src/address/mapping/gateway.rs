//! Finds the router, and hears when it restarts.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use if_addrs::IfAddr;
use socket2::{Domain, Socket, Type};
use tokio::net::UdpSocket;

/// Where PCP and NAT-PMP routers announce a restart or a new address.
const ANNOUNCEMENTS: (Ipv4Addr, u16) = (Ipv4Addr::new(224, 0, 0, 1), 5350);

/// The default router of the interface that has the address `inside`. Without Linux's routing table this is a guess:
/// the subnet's first address. UPnP does not depend on the guess.
pub(super) fn find(inside: Ipv4Addr) -> Option<Ipv4Addr> {
    let mut all = if_addrs::get_if_addrs().ok()?.into_iter();
    let interface = all.find(|it| it.ip() == inside)?;
    match (std::fs::read_to_string("/proc/net/route"), interface.addr) {
        (Ok(table), _) => default_route(&table, &interface.name),
        (Err(_), IfAddr::V4(addr)) => Some((inside & addr.netmask) | Ipv4Addr::from_bits(1)),
        (Err(_), IfAddr::V6(_)) => None,
    }
}

pub(super) fn default_route(table: &str, interface: &str) -> Option<Ipv4Addr> {
    let routes = table.lines().filter_map(|line| {
        let fields: Vec<_> = line.split_whitespace().collect();
        let [name, "00000000", router, _, _, _, metric, "00000000", ..] = fields[..] else {
            return None;
        };
        let router = Ipv4Addr::from(u32::from_str_radix(router, 16).ok()?.to_ne_bytes());
        (name == interface && !router.is_unspecified())
            .then_some((metric.parse::<u32>().ok()?, router))
    });
    routes.min().map(|(_, router)| router)
}

/// A router's announcements (RFC 6887, section 14.1.3). Where they cannot be heard, the next renewal repairs the mapping.
pub(super) struct Announcements(Option<(Ipv4Addr, UdpSocket)>);

impl Announcements {
    pub(super) fn listen(router: Option<Ipv4Addr>) -> Self {
        Self(router.zip(shared_socket().ok()))
    }

    pub(super) async fn next(&self) {
        while let Some((router, socket)) = &self.0
            && let Ok((_, from)) = socket.recv_from(&mut [0; 64]).await
        {
            if from.ip() == *router {
                return;
            }
        }
        std::future::pending().await
    }
}

/// Other programs on this machine listen at the same port.
fn shared_socket() -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
    socket.set_reuse_address(true)?;
    socket.set_nonblocking(true)?;
    socket.bind(&SocketAddr::from(ANNOUNCEMENTS).into())?;
    UdpSocket::from_std(socket.into())
}
