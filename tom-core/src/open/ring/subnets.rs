//! A sender behind a NAT stays at the home of those that it talks to. Spec: accounts, "Subnets".

use super::Ring;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::handle_of;
use crate::open::peers::PHONE;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::Attachment;

/// An idle subnet gives way to another after the first time, and is left after the second. Spec ACC-20, ACC-22.
const QUIET: Span = Span::from_secs(3_600);
const IDLE: Span = Span::from_secs(24 * 3_600);

pub(super) type Subnets = heapless::Vec<Subnet, 2>;

#[derive(Clone, Copy, Debug)]
pub(super) struct Subnet {
    at: LinkRef,
    pub(super) home: Handle,
    /// When it last returned a proof.
    used: Instant,
}

impl Ring<'_> {
    /// A conversation with `dst` runs over its home on this link. If that home is full, returns the one to move to.
    /// Spec ACC-20, ACC-21.
    pub(crate) fn join_subnet(
        &mut self,
        cx: &Context<'_>,
        at: LinkRef,
        dst: Handle,
    ) -> Option<Handle> {
        let link = cx.out.link(at).filter(|link| link.routes())?;
        let (home, used) = (link.handle, cx.now);
        if let Some(joined) = self.state.subnets.iter_mut().find(|subnet| subnet.at == at) {
            joined.used = used;
        } else if self.needs_link(home) || self.peers.serves(used) {
        } else if self.has_refused(cx, home) {
            let relays = self.peers.get(dst)?.peer_record()?.relays?;
            return relays
                .map(|relay| handle_of(&relay.key))
                .find(|relay| !self.has_refused(cx, *relay));
        } else {
            let subnets = &mut self.state.subnets;
            let most = if self.rules.service == PHONE { 1 } else { 2 };
            if subnets.len() >= most {
                subnets.remove(
                    subnets
                        .iter()
                        .position(|subnet| used.since(subnet.used) >= QUIET)?,
                );
            }
            let _room = subnets.push(Subnet { at, home, used });
            self.review_soon(cx);
        }
        None
    }

    /// Whether a node has refused this one as a neighbour within the past epoch.
    fn has_refused(&self, cx: &Context<'_>, handle: Handle) -> bool {
        let lately = |at| cx.now.since(at) < self.rules.epoch;
        self.members
            .any(|member| member.handle == handle && cx.now < member.full)
            || cx.out.links.any(|link| {
                link.handle == handle && link.open.neighbours.refused.is_some_and(lately)
            })
    }

    pub(super) fn review_subnets(&mut self, cx: &mut Context<'_>) {
        let mut subnets = self.state.subnets.clone();
        subnets.retain(|subnet| {
            cx.out.link(subnet.at).is_some()
                && !self.has_refused(cx, subnet.home)
                && !self.is_due(cx, subnet.used.plus(IDLE))
        });
        for subnet in &subnets {
            self.invite(cx, subnet.at, Attachment::Ask);
        }
        self.state.subnets = subnets;
    }

    /// How many subnets this node has joined.
    pub(crate) fn subnets(&self) -> u32 {
        let links = self.state.subnets.iter().map(|subnet| subnet.at);
        links.filter_map(|at| self.neighbours.get(at)).count() as u32
    }
}
