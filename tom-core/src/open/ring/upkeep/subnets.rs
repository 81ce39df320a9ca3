//! A sender behind a NAT stays at the home of those that it talks to. Spec: accounts, "Subnets".

use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::handle_of;
use crate::open::peers::PHONE;
use crate::open::ring::Ring;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::Attachment;

/// An idle subnet gives way to another after the first time, and is left after the second. Spec ACC-20, ACC-22.
const QUIET: Span = Span::from_secs(3_600);
const IDLE: Span = Span::from_secs(24 * 3_600);

#[derive(Clone, Debug, Default)]
pub(crate) struct Subnets(heapless::Vec<Subnet, 2>);

#[derive(Clone, Copy, Debug)]
struct Subnet {
    at: LinkRef,
    home: Handle,
    /// When it last returned a proof.
    used: Instant,
}

impl Subnets {
    pub(super) fn holds(&self, handle: Handle) -> bool {
        self.0.iter().any(|subnet| subnet.home == handle)
    }

    /// Notes that the subnet on this link is in use. Returns false if there is none.
    pub(super) fn refresh(&mut self, at: LinkRef, now: Instant) -> bool {
        let Some(subnet) = self.0.iter_mut().find(|subnet| subnet.at == at) else {
            return false;
        };
        subnet.used = now;
        true
    }

    /// Adds a subnet, if there is room or a quiet one gives way.
    pub(super) fn join(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &Context<'_>,
        at: LinkRef,
        home: Handle,
    ) {
        let most = if ring.rules.service == PHONE { 1 } else { 2 };
        if self.0.len() >= most {
            let is_quiet = |subnet: &Subnet| cx.now.since(subnet.used) >= QUIET;
            let Some(quiet) = self.0.iter().position(is_quiet) else {
                return;
            };
            self.0.remove(quiet);
        }
        let _room = self.0.push(Subnet {
            at,
            home,
            used: cx.now,
        });
        ring.review_soon(cx);
    }

    /// Leaves those that are gone, full or idle, and asks the others to be neighbours.
    pub(super) fn review(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>) {
        self.0.retain(|subnet| {
            cx.out.link(subnet.at).is_some()
                && !has_refused(ring, cx, subnet.home)
                && !ring.is_due_or_plan(cx, subnet.used.plus(IDLE))
        });
        for subnet in &self.0 {
            ring.invite(cx, subnet.at, Attachment::Ask);
        }
    }

    /// How many have accepted this node.
    pub(crate) fn joined(&self, ring: &Ring<'_>) -> u32 {
        let homes = self
            .0
            .iter()
            .filter_map(|subnet| ring.neighbours.get(subnet.at));
        homes.count() as u32
    }
}

/// A home in the peer record of `dst` that has not refused this node.
pub(super) fn home_with_room(ring: &Ring<'_>, cx: &Context<'_>, dst: Handle) -> Option<Handle> {
    let relays = ring.peers.get(dst)?.peer_record()?.relays?;
    let mut homes = relays.map(|relay| handle_of(&relay.key));
    homes.find(|home| !has_refused(ring, cx, *home))
}

/// Whether a node has refused this one as a neighbour within the past epoch.
pub(super) fn has_refused(ring: &Ring<'_>, cx: &Context<'_>, handle: Handle) -> bool {
    let lately = |at| cx.now.since(at) < ring.rules.epoch;
    ring.members
        .values()
        .any(|member| member.handle == handle && cx.now < member.full)
        || cx
            .out
            .links
            .any(|link| link.handle == handle && link.open.neighbours.refused.is_some_and(lately))
}
