//! A node's UDP sockets, and the NAT in front of them.

use std::net::{Ipv4Addr, SocketAddr};

use tom_core::api::SocketId;
use tom_udp::Routes;

use crate::net::nat::{Endpoint, Gate, TIMEOUT};
use crate::scenario::model::Nat;
use crate::time::Time;

/// The listener's port. The sockets for hole punching have the following ones.
const PORT: u16 = 4433;
const PRIVATE_NETWORK: Ipv4Addr = Ipv4Addr::new(10, 0, 0, 0);
/// After so many sweeps in a row, further ones change nothing.
const MAX_SWEEPS: u64 = 11;

pub(super) struct Sockets {
    public: Ipv4Addr,
    own: Ipv4Addr,
    gate: Gate,
    /// The table that the real drivers use.
    pub(super) routes: Routes,
    swept_at: Time,
}

const fn endpoint(addr: SocketAddr) -> Option<Endpoint> {
    match addr {
        SocketAddr::V4(addr) => Some(Endpoint {
            ip: addr.ip().to_bits(),
            port: addr.port(),
        }),
        SocketAddr::V6(_) => None,
    }
}

impl Sockets {
    pub(super) fn new(public: Ipv4Addr, nat: Nat) -> Self {
        let mut gate = Gate::new(nat, public.to_bits(), TIMEOUT, false);
        gate.like_linux(false);
        let private = PRIVATE_NETWORK | Ipv4Addr::from_bits(public.to_bits() >> 8);
        Self {
            public,
            own: if nat == Nat::None { public } else { private },
            gate,
            routes: Routes::default(),
            swept_at: Time::ZERO,
        }
    }

    /// The NAT gets another address, and forgets its mappings.
    pub(super) fn renumber(&mut self, public: Ipv4Addr, nat: Nat) {
        self.public = public;
        self.gate = Self::new(public, nat).gate;
    }

    /// The listener's address, as the machine itself sees it.
    pub(super) fn local(&self) -> SocketAddr {
        (self.own, PORT).into()
    }

    /// The source of a packet as its receiver sees it, or `None` if it does not get out.
    pub(super) fn send(&mut self, now: Time, socket: u16, to: SocketAddr) -> Option<SocketAddr> {
        let inner = Endpoint {
            ip: self.own.to_bits(),
            port: PORT + socket,
        };
        let outer = self.gate.outbound(now, inner, endpoint(to)?)?;
        Some((Ipv4Addr::from_bits(outer.ip), outer.port).into())
    }

    pub(super) fn is_at(&self, addr: SocketAddr) -> bool {
        addr.ip() == self.public
    }

    /// The socket that a packet reaches.
    pub(super) fn receive(&self, now: Time, from: SocketAddr, to: SocketAddr) -> Option<SocketId> {
        let inner = self.gate.inbound(now, endpoint(from)?, endpoint(to)?)?;
        let socket = inner.port.checked_sub(PORT)?;
        (socket <= SocketId::MAX.0).then_some(SocketId(socket))
    }

    /// Catches up with the sweeps that a real driver makes once a second.
    pub(super) fn sweep(&mut self, now: Time, linked: impl Iterator<Item = SocketAddr> + Clone) {
        if self.own == self.public {
            return;
        }
        let missed = now.as_secs() - self.swept_at.as_secs();
        self.swept_at = now;
        for _ in 0..missed.min(MAX_SWEEPS) {
            for remote in linked.clone() {
                self.routes.hold(remote);
            }
            self.routes.sweep();
        }
    }
}
