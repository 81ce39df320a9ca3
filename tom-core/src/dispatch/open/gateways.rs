//! Where a gateway's offer meets the clock, custody and routing. Spec: gateways.

use alloc::vec::Vec;

use crate::api::Gateway;
use crate::bounded::Idx;
use crate::concern::UNKNOWN_FRAME;
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::RetryCause;
use crate::dispatch::World;
use crate::dispatch::door::Hybrid;
use crate::egress::{Encoded, Link, LinkRef};
use crate::identity::Keys;
use crate::open::custody::Due;
use crate::open::named::Named;
use crate::open::ring::note_change;
use crate::open::uplink::Met;
use crate::open::{Network, uplink};
use crate::routing::RouteQuery;
use crate::time::Span;
use crate::wire::Handle;
use crate::wire::open::{Services, parse_behind};

impl Network<'_> {
    /// `None`: this node is no gateway.
    #[inline]
    pub(super) fn named(&mut self) -> Option<&mut Named> {
        core::cfg_select! {
            target_family = "wasm" => None,
            _ => Some(self.0.as_mut()?.guests.as_mut()?.named()),
        }
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// A link has come or gone, or its peer has said what it is. Spec GWY-2, GWY-10.
    pub(in crate::dispatch) fn review_gateways(&mut self) {
        // The first carrier may come after the last neighbour has left.
        let (holds_mail, met) = self.open.custody().map_or((false, Met::Nobody), |it| {
            it.state.met = it.state.met.updated(&self.cx);
            (it.holds_for_others(), it.state.met)
        });
        if !uplink::may_have_carriers(&self.cx) {
            return;
        }
        uplink::offer_services(&mut self.cx, holds_mail, met);
        let holder = uplink::holder(&self.cx).map(|at| at.id);
        if let Some(mut custody) = self.open.custody()
            && core::mem::replace(&mut custody.state.gateway, holder) != holder
            && holder.is_some()
        {
            custody.on_gateway(&self.cx);
        }
        #[cfg(not(target_family = "wasm"))]
        if let Some(mut guests) = self.open.guests() {
            guests.review_soon(&self.cx);
        }
    }

    /// Spec GWY-11.
    pub(in crate::dispatch) fn forget_guests_of(&mut self, gone: &Link) {
        let behind = self.open.named().map(|it| it.replace(gone.id, &[]));
        #[cfg(not(target_family = "wasm"))]
        if let Some(mut guests) = self.open.guests() {
            for guest in behind.iter().flatten().chain([&gone.handle]) {
                guests.forget_told(*guest);
            }
        }
        if behind.is_some_and(|behind| !behind.is_empty()) {
            note_change(self);
        }
    }

    /// Handles GATEWAY. Spec GWY-1, GWY-3.
    pub(in crate::dispatch) fn on_services(&mut self, at: LinkRef, body: &[u8]) -> Step {
        let Some(link) = self.cx.out.link_mut(at).filter(|link| link.is_spare()) else {
            return UNKNOWN_FRAME;
        };
        let services = Services::parse(body)?;
        if core::mem::replace(&mut link.open.uplink.heard, services) != services {
            self.review_gateways();
            self.check_clock();
        }
        Ok(None)
    }

    /// Handles BEHIND. Spec GWY-1, GWY-11.
    pub(in crate::dispatch) fn on_behind(&mut self, at: LinkRef, body: &[u8]) -> Step {
        let is_open = self.cx.config.open.is_some();
        let is_closed_peer = |link: &Link| link.greeted && link.relays && !link.is_in_network();
        let may_name = |link: &Link| link.is_spare() || is_open && is_closed_peer(link);
        let may_name = self.cx.out.link_is(at, may_name);
        let Some(table) = self.open.named().filter(|_| may_name) else {
            return UNKNOWN_FRAME;
        };
        let is_other = |node: &Handle| *node != self.cx.me && !node.is_none();
        let named = Vec::from_iter(parse_behind(body)?.filter(is_other));
        self.cx.own.has_met_slow_link = true;
        for gone in table.replace(at.id, &named) {
            self.routing.failed(gone, at, true);
        }
        // One that is named again may have been away meanwhile.
        for node in named {
            self.delivery.retry_for(&self.cx, node, RetryCause::Route);
            if let Some(mut custody) = self.open.custody() {
                custody.on_route(&mut self.cx, node, at);
            }
        }
        note_change(self);
        self.review_gateways();
        Ok(None)
    }

    pub(in crate::dispatch) fn encode_services(&self, at: LinkRef, space: &mut [u8]) -> Encoded {
        let Some(link) = self.cx.out.link(at) else {
            return Encoded::Gone;
        };
        (link.open.uplink.told.emit(space)).map_or(Encoded::NoRoom, Encoded::Done)
    }

    #[cfg(not(target_family = "wasm"))]
    pub(in crate::dispatch) fn encode_behind(&mut self, at: LinkRef, space: &mut [u8]) -> Encoded {
        if let Some(guests) = self.open.guests() {
            return guests.encode_behind(at, space);
        }
        Encoded::Gone
    }

    /// The link to a guest that has named a node, in the attempt or round with this number. Spec GWY-11.
    #[inline]
    pub(super) fn link_behind(&mut self, dst: Handle, turn: u32) -> Option<LinkRef> {
        // Anybody can name any node, so every third try goes where it would go otherwise.
        if !uplink::may_have_carriers(&self.cx) || turn % 3 == 2 {
            return None;
        }
        let table = self.open.named()?;
        let links = || table.links_to(dst);
        let chosen = (turn as usize).checked_rem(links().count())?;
        let at = self.cx.out.find(links().nth(chosen)?)?;
        self.routing
            .linked_to(&self.cx, dst)
            .is_none()
            .then_some(at)
    }

    /// The same for a copy.
    #[inline]
    pub(super) fn link_behind_for(&mut self, query: RouteQuery) -> Option<LinkRef> {
        let at = self.link_behind(query.dst, query.attempt.into())?;
        let is_usable = |link: &Link| Some(link.id) != query.from && link.carries(query.frame);
        self.cx.out.link_is(at, is_usable).then_some(at)
    }

    /// The link to the gateway that has a message in custody, and so needs no copy. A long message for a metered link
    /// is deposited first. Spec GWY-5.
    pub(super) fn gateway_holding(&mut self, idx: Idx) -> Option<LinkRef> {
        let at = uplink::holder(&self.cx)?;
        let message = self.delivery.outbox.get(idx)?;
        let (id, dst) = (message.id, message.contact.handle);
        let known = self.routing.known_hop(&self.cx, dst);
        let other = self.routing.linked_to(&self.cx, dst);
        if message.wants_new_keys || other.is_some() || known.is_some_and(|hop| hop != at) {
            return None;
        }
        let custody = self.open.custody()?;
        if matches!(custody.deposit_due(&self.cx, message, false), Due::Now)
            && self.is_too_dear_to_send(idx, at)
            && self.mail_waits_for(idx).is_none()
        {
            self.deposit(idx);
        }
        let (custody, link) = (self.open.custody()?, self.cx.out.link(at)?);
        custody.is_left_to(&self.cx, link, id).then_some(at)
    }

    fn is_too_dear_to_send(&mut self, idx: Idx, at: LinkRef) -> bool {
        let message = self.delivery.outbox.get(idx);
        let is_long = message.is_some_and(|it| it.envelope.len() > crate::config::CARRIED_BY_ALL);
        is_long && self.cx.out.link_is(at, Link::is_metered) && !self.must_leave_room(idx)
    }

    /// Spec GWY-4.
    pub(crate) fn would_strand_guests(&mut self) -> bool {
        let custody = self.open.custody();
        custody.is_some_and(|it| it.would_strand_guests(&self.cx))
    }

    /// The neighbour through which this node reaches the open network, if it is a guest or closed.
    pub(crate) fn gateway(&self) -> Option<Gateway> {
        let cx = &self.cx;
        let holder = uplink::holder(cx);
        let Some(at) = uplink::gateway(cx).or(holder) else {
            let mut peers = cx.out.links.filter(|it| it.is_in_network() && it.relays);
            let peer = peers.next().filter(|_| cx.config.open.is_none())?;
            return Some(Gateway {
                peer: peer.peer,
                is_carried: false,
                is_metered: false,
                depth: 0,
                holds_mail: true,
                locates: true,
                patience: Span::ZERO,
            });
        };
        let link = cx.out.link(at)?;
        let services = link.open.uplink.heard;
        Some(Gateway {
            peer: link.peer,
            is_carried: true,
            is_metered: link.is_metered(),
            depth: services.depth(),
            holds_mail: holder.is_some(),
            locates: services.locates(),
            patience: link.patience(0),
        })
    }
}
