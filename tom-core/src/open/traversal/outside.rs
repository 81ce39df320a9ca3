//! Where neighbours see this node, and what that says about its NAT. Spec: traversal, "The outside address".

use core::net::{Ipv4Addr, SocketAddr, SocketAddrV4};

use super::Traversal;
use crate::api::LinkId;
use crate::context::Context;
use crate::egress::{LinkJob, LinkRef};
use crate::time::Span;
use crate::wire::punch::Mapping;
use crate::wire::{Candidate, Handle, Ping};

/// The most observations that are kept.
pub(super) const OBSERVATIONS: usize = 8;
/// How many neighbours are asked for a fresh one, and how often at most.
const ASKED: usize = 3;
const ASK_EVERY: Span = Span::from_secs(15);

/// The address at which one neighbour sees this node.
#[derive(Clone, Copy, Debug)]
pub(super) struct Observation {
    by: Handle,
    pub(super) link: LinkId,
    at: SocketAddrV4,
}

numbered! {
    /// The kind of NAT in front of a node's IPv4 socket. Spec NAT-3.
    #[derive(Default)]
    pub enum NatKind {
        /// Too few neighbours have reported the address that they see.
        #[default]
        Unknown = 0 => "unknown",
        /// Neighbours see the node at an address that its driver gave.
        None = 1 => "none",
        /// All destinations see the same port. Hole punching is easy.
        Stable = 2 => "stable",
        /// Each destination sees a different port: a symmetric NAT.
        Varying = 3 => "varying",
    }
}

impl From<NatKind> for Mapping {
    fn from(kind: NatKind) -> Self {
        match kind {
            NatKind::Unknown => Self::Unknown,
            NatKind::None | NatKind::Stable => Self::Stable,
            NatKind::Varying => Self::Varying,
        }
    }
}

/// How neighbours see a node over IPv4.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct NatStatus {
    /// The kind of NAT. If only one neighbour has reported, this is a guess.
    pub kind: NatKind,
    /// The address at which neighbours see the node.
    pub outside: Option<SocketAddr>,
    /// How many neighbours report the IP address of `outside`, up to eight.
    pub observers: u8,
}

pub(super) fn is_public(ip: &Ipv4Addr) -> bool {
    crate::wire::open::address_block(SocketAddr::from((*ip, 0)).into()).is_some()
}

impl Traversal<'_> {
    /// Notes the address at which a neighbour sees this node. Spec NAT-1, NAT-31, NAT-32.
    pub(crate) fn observe(&mut self, cx: &mut Context<'_>, link: LinkRef, seen: Candidate) {
        let reporter = cx
            .out
            .link(link)
            .filter(|link| !link.open.traversal.extra_socket);
        let (Some(by), SocketAddr::V4(at)) = (reporter.map(|link| link.handle), seen.into()) else {
            return;
        };
        let before = self.outside().map(|at| *at.ip());
        let all = &mut self.state.observations;
        if let Some(slot) = all.iter().position(|seen| seen.by == by) {
            let old = all.remove(slot).at;
            if old != at {
                cx.own.forget(|address| address == old.into());
            }
        }
        if is_public(at.ip()) || !cx.own.given().contains(&seen) {
            if all.is_full() {
                all.remove(0);
            }
            let link = link.id;
            let _has_room = all.push(Observation { by, link, at });
        }
        if self.outside().map(|at| *at.ip()) != before {
            let current = |at| {
                self.state
                    .observations
                    .iter()
                    .any(|seen| at == SocketAddr::V4(seen.at))
            };
            cx.own.forget(|at| at.is_ipv4() && !current(at));
            self.forget_backoffs();
        }
    }

    /// How many neighbours report this IP address, and how many this port too.
    fn observers(&self, at: &SocketAddrV4) -> (usize, usize) {
        let all = self.state.observations.iter();
        let same_ip = all.filter(|seen| seen.at.ip() == at.ip());
        let same_port = same_ip.clone().filter(|seen| seen.at == *at);
        (same_ip.count(), same_port.count())
    }

    /// Spec NAT-2.
    pub(super) fn outside(&self) -> Option<SocketAddrV4> {
        let all = self.state.observations.iter().map(|seen| seen.at);
        all.max_by_key(|at| (is_public(at.ip()), self.observers(at)))
    }

    /// Spec NAT-3.
    pub(crate) fn status(&self, cx: &Context<'_>) -> NatStatus {
        let Some(outside) = self.outside() else {
            return NatStatus::default();
        };
        let own = || cx.own.given().iter().map(|at| SocketAddr::from(*at));
        let (observers, agreeing) = self.observers(&outside);
        let kind = match (observers, agreeing) {
            _ if own().any(|at| at == outside.into()) => NatKind::None,
            (_, 2..) => NatKind::Stable,
            (2.., _) => NatKind::Varying,
            _ if own().any(|at| at.port() == outside.port()) => NatKind::Stable,
            _ => NatKind::Unknown,
        };
        NatStatus {
            kind,
            outside: Some(outside.into()),
            observers: observers as u8,
        }
    }

    /// Asks for fresh observations, since a report may have been lost. Spec NAT-16.
    pub(super) fn ask_observers(&mut self, cx: &mut Context<'_>) {
        if cx.now < self.state.next_ask {
            return;
        }
        self.state.next_ask = cx.now.plus(ASK_EVERY);
        let relays = cx.out.links_where(|link| link.relays).map(|(at, _)| at);
        for at in relays.take(ASKED).collect::<heapless::Vec<_, ASKED>>() {
            let (nonce, reply) = (0, false);
            cx.out
                .push_control(at, LinkJob::Ping(Ping { nonce, reply }));
        }
    }
}
