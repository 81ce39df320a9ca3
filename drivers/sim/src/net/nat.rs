//! Network address translation, in the terms of RFC 4787.

use std::ops::Range;

use crate::draw::mix;
use crate::scenario::model::Nat;
use crate::time::{Span, Time};

/// A mapping expires once nothing has been sent through it for this long. RFC 4787 (REQ-5) asks for two minutes at
/// least; many home routers forget after 30 s, and a protocol must live with those.
pub const TIMEOUT: Span = Span::from_secs(30);

/// The most mappings that a NAT holds. It evicts the least recently used.
pub const TABLE: usize = 256;

/// The most mappings of a NAT in a run with traversal: the table of a small Linux router.
pub(crate) const LARGE_TABLE: usize = 4_096;

/// Linux maps a port of this range to another one of this range (RFC 4787, REQ-3a).
const LOW_PORTS: Range<u16> = 600..1_024;

/// An IPv4 address and a UDP port.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Endpoint {
    /// The address.
    pub ip: u32,
    /// The port.
    pub port: u16,
}

/// One box that translates addresses.
#[derive(Clone, Debug)]
struct Translator {
    kind: Kind,
    ip: u32,
    timeout: Span,
    hairpin: bool,
    /// It has a large table and keeps low ports low.
    linux: bool,
    /// The next port of a symmetric NAT that counts its ports up.
    next: Option<u16>,
    /// One entry per inner endpoint and remote one; those of a cone share the outer port.
    table: Vec<Entry>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    FullCone,
    Restricted,
    PortRestricted,
    Symmetric,
}

#[derive(Clone, Copy, Debug)]
struct Entry {
    inner: Endpoint,
    remote: Endpoint,
    port: u16,
    used: Time,
}

/// A node's gateway: none, one NAT, two NATs in a row, or a firewall.
#[derive(Clone, Debug)]
pub struct Gate {
    kind: Nat,
    /// From the node outwards.
    chain: Vec<Translator>,
}

impl Gate {
    /// Creates a gate whose outermost address is `ip`. With two NATs in a row, the inner one has the address
    /// `ip ^ 2^31`, which no node outside may use.
    ///
    /// With `hairpin`, packets sent to the gate's own address come back in, but never through two NATs.
    #[must_use]
    pub fn new(kind: Nat, ip: u32, timeout: Span, hairpin: bool) -> Self {
        let make = |kind, ip, hairpin| Translator {
            kind,
            ip,
            timeout,
            hairpin,
            linux: false,
            next: None,
            table: Vec::new(),
        };
        let chain = match kind {
            Nat::None | Nat::Blocked => Vec::new(),
            Nat::FullCone => vec![make(Kind::FullCone, ip, hairpin)],
            Nat::Restricted => vec![make(Kind::Restricted, ip, hairpin)],
            Nat::PortRestricted => vec![make(Kind::PortRestricted, ip, hairpin)],
            Nat::Symmetric => vec![make(Kind::Symmetric, ip, hairpin)],
            Nat::Cgnat => vec![
                make(Kind::PortRestricted, ip ^ 1 << 31, false),
                make(Kind::Symmetric, ip, false),
            ],
        };
        Self { kind, chain }
    }

    /// Makes the NATs behave like Linux. With `sequential`, symmetric ones count their ports up.
    pub(crate) fn like_linux(&mut self, sequential: bool) {
        for step in &mut self.chain {
            step.linux = true;
            step.next = sequential.then(|| mix(u64::from(step.ip)) as u16);
        }
    }

    /// Passes a packet from `inner` to `to`. Returns the source that the receiver sees, or `None` if the packet is
    /// blocked.
    pub fn outbound(&mut self, now: Time, inner: Endpoint, to: Endpoint) -> Option<Endpoint> {
        if self.kind == Nat::Blocked {
            return None;
        }
        self.chain
            .iter_mut()
            .try_fold(inner, |inner, step| step.outbound(now, inner, to))
    }

    /// Passes a packet from `from` to `to`, at the gate's outermost address. Returns the node's own endpoint that
    /// receives it, or `None` if the packet is blocked. Without a NAT, that endpoint is `to`.
    #[must_use]
    pub fn inbound(&self, now: Time, from: Endpoint, to: Endpoint) -> Option<Endpoint> {
        if self.kind == Nat::Blocked {
            return None;
        }
        let step = |to: Endpoint, step: &Translator| step.inbound(now, from, to.port);
        self.chain.iter().rev().try_fold(to, step)
    }
}

impl Translator {
    fn outbound(&mut self, now: Time, inner: Endpoint, remote: Endpoint) -> Option<Endpoint> {
        if remote.ip == self.ip && !self.hairpin {
            return None;
        }
        let timeout = self.timeout;
        self.table.retain(|entry| now.since(entry.used) < timeout);
        let same = |entry: &&mut Entry| entry.inner == inner && entry.remote == remote;
        let port = if let Some(entry) = self.table.iter_mut().find(same) {
            entry.used = now;
            entry.port
        } else {
            let port = self.port(inner, remote);
            if let Some(next) = self.next.as_mut().filter(|_| port >= LOW_PORTS.end) {
                *next = port.wrapping_add(1);
            }
            self.make_room();
            self.table.push(Entry {
                inner,
                remote,
                port,
                used: now,
            });
            port
        };
        Some(Endpoint { ip: self.ip, port })
    }

    fn inbound(&self, now: Time, from: Endpoint, port: u16) -> Option<Endpoint> {
        let live = |entry: &&Entry| entry.port == port && now.since(entry.used) < self.timeout;
        let lets = |entry: &&Entry| match self.kind {
            Kind::FullCone => true,
            Kind::Restricted => entry.remote.ip == from.ip,
            Kind::PortRestricted | Kind::Symmetric => entry.remote == from,
        };
        self.table
            .iter()
            .filter(live)
            .find(lets)
            .map(|entry| entry.inner)
    }

    /// The port a new entry gets: a cone's old one, or the first free one from where the addresses
    /// point; a cone prefers the inner port.
    fn port(&self, inner: Endpoint, remote: Endpoint) -> u16 {
        let ends = mix(u64::from(self.ip) << 32 | u64::from(remote.ip));
        let drawn = mix(ends
            ^ u64::from(inner.ip) << 32
            ^ u64::from(inner.port) << 16
            ^ u64::from(remote.port));
        let low = self.linux && LOW_PORTS.contains(&inner.port);
        let first = match self.kind {
            Kind::Symmetric if low => LOW_PORTS.start + (drawn % LOW_PORTS.len() as u64) as u16,
            Kind::Symmetric => self.next.unwrap_or(drawn as u16),
            Kind::FullCone | Kind::Restricted | Kind::PortRestricted => {
                if let Some(entry) = self.table.iter().find(|entry| entry.inner == inner) {
                    return entry.port;
                }
                inner.port
            }
        };
        if low {
            // There are few of these ports, so flows to different remotes share them.
            let taken = |port| {
                self.table
                    .iter()
                    .any(|it| (it.port, it.remote) == (port, remote))
            };
            let mut ports = (first..LOW_PORTS.end).chain(LOW_PORTS);
            return ports.find(|port| !taken(*port)).unwrap_or(first);
        }
        let taken = |port| self.table.iter().any(|entry| entry.port == port);
        (0..=u16::MAX)
            .map(|step| first.wrapping_add(step))
            .find(|port| *port >= 1_024 && !taken(*port))
            .unwrap_or(first)
    }

    fn make_room(&mut self) {
        let capacity = if self.linux { LARGE_TABLE } else { TABLE };
        if self.table.len() < capacity {
            return;
        }
        let oldest = (0..self.table.len()).min_by_key(|at| self.table[*at].used);
        if let Some(oldest) = oldest {
            self.table.swap_remove(oldest);
        }
    }
}

/// Whether hole punching works between two kinds of NAT. It fails when one maps ports by destination
/// and the other filters by port.
#[must_use]
pub const fn punches(a: Nat, b: Nat) -> bool {
    const fn moves(nat: Nat) -> bool {
        matches!(nat, Nat::Symmetric | Nat::Cgnat)
    }
    const fn asks(nat: Nat) -> bool {
        matches!(nat, Nat::PortRestricted | Nat::Symmetric | Nat::Cgnat)
    }
    let blocked = matches!(a, Nat::Blocked) || matches!(b, Nat::Blocked);
    !(blocked || moves(a) && asks(b) || asks(a) && moves(b))
}

#[cfg(test)]
#[path = "nat_test.rs"]
mod tests;
