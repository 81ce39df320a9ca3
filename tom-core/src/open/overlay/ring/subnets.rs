//! A sender behind a NAT stays at the home of those that it talks to. Spec: accounts, "Subnets".

use super::PHONE;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::identity::handle_of;
use crate::open::overlay::Tables;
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

impl Tables<'_> {
    /// A conversation with `dst` runs over its home on this link. If that home is full, returns the one to move to.
    /// Spec ACC-20, ACC-21.
    pub(crate) fn join_subnet(
        &mut self,
        cx: &Context<'_>,
        at: LinkRef,
        dst: Handle,
    ) -> Option<Handle> {
        let link = cx.out.link(at).filter(|it| it.open.routes)?;
        let (home, used) = (link.handle, cx.now);
        if let Some(joined) = self.state.ring.subnets.iter_mut().find(|it| it.at == at) {
            joined.used = used;
        } else if self.needs(home) || self.serves(used) {
        } else if self.has_refused(cx, home) {
            let relays = self.peer(dst)?.record()?.relays?;
            return relays
                .map(|it| handle_of(&it.key))
                .find(|it| !self.has_refused(cx, *it));
        } else {
            let (subnets, most) = (
                &mut self.state.ring.subnets,
                if self.rules.service == PHONE { 1 } else { 2 },
            );
            if subnets.len() >= most {
                subnets.remove(subnets.iter().position(|it| used.since(it.used) >= QUIET)?);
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
            .iter()
            .any(|(_, it)| it.handle == handle && cx.now < it.full)
            || cx
                .out
                .links
                .iter()
                .any(|(_, it)| it.handle == handle && it.open.refused.is_some_and(lately))
    }

    pub(super) fn review_subnets(&mut self, cx: &mut Context<'_>) {
        let mut subnets = self.state.ring.subnets.clone();
        subnets.retain(|it| {
            cx.out.link(it.at).is_some()
                && !self.has_refused(cx, it.home)
                && !self.is_due(cx, it.used.plus(IDLE))
        });
        for it in &subnets {
            self.invite(cx, it.at, Attachment::Ask);
        }
        self.state.ring.subnets = subnets;
    }

    /// How many subnets this node has joined.
    pub(crate) fn subnets(&self) -> u32 {
        self.state
            .ring
            .subnets
            .iter()
            .filter(|it| self.neighbour(it.at).is_some())
            .count() as u32
    }
}
