//! The fallback to TCP where UDP is blocked, and the return to UDP. Spec: link-noise, "Where UDP is blocked".
//!
//! Only the end that dialled a stream retries UDP. It has then dialled both links, so the core keeps the newer
//! one and closes the stream (RTE-29).

mod schedule;

use core::net::{IpAddr, SocketAddr};

use tom_core::api::LinkId;
use tom_core::identity::{Keys, PublicKey};

use super::Link;
use crate::Output;
use crate::address::{AddressKind, may_be_dialled};
use crate::base::Base;
use crate::links::Network;
use schedule::Dial;
pub(crate) use schedule::Schedule;

/// The addresses at which a node tries TCP when UDP gets no answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum TcpFallback {
    /// Never try TCP.
    Off,
    /// Try TCP only at public addresses of other machines.
    #[default]
    Public,
    /// Try TCP at public, private and loopback addresses.
    Any,
}

impl TcpFallback {
    /// Whether TCP may be tried for a peer that is expected at this UDP address.
    #[must_use]
    pub fn covers(self, addr: SocketAddr) -> bool {
        let ip = addr.ip().to_canonical();
        let example = match ip {
            IpAddr::V4(ip) => ip.is_documentation(),
            IpAddr::V6(ip) => matches!(ip.segments(), [0x2001, 0xdb8, ..]),
        };
        may_be_dialled(addr, true)
            && match self {
                Self::Off => false,
                Self::Public => AddressKind::of(ip).is_public() && !example,
                Self::Any => true,
            }
    }
}

impl<K: Keys> Network<K> {
    /// The transport dials this peer: once, or from now on if it is `kept`.
    pub(super) fn fall_back_to_tcp(
        &mut self,
        base: &mut Base<K>,
        peer: PublicKey,
        addrs: &[SocketAddr],
        kept: bool,
    ) {
        if peer != base.address() {
            self.tcp.want(base.now, peer, addrs, kept);
            base.wake();
        }
    }

    /// Notes a new link of any kind. Returns false for a stream that is no longer needed.
    pub(crate) fn schedule_for_link(
        &mut self,
        base: &mut Base<K>,
        id: LinkId,
        link: &Link,
    ) -> bool {
        let udp = link.transport.is_udp().then_some(link.remote);
        let needed = udp.is_some() || !link.dialed || self.tcp.connected(base.now, &link.peer, id);
        if needed {
            self.tcp.up(base.now, id, link.peer, udp);
        }
        base.wake();
        needed
    }

    pub(super) fn continue_tcp_fallback(&mut self, base: &mut Base<K>) {
        while let Some(dial) = self.tcp.next(base.now) {
            base.outputs.push(match dial {
                Dial::Tcp(peer, addrs) => Output::DialStream { peer, addrs },
                Dial::Udp(peer, addrs) => Output::Dial {
                    peer,
                    addrs,
                    upgrade: true,
                },
            });
        }
    }
}
