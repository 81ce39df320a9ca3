//! Links that come and go, and what follows for each concern. Spec: link.

use super::door::Door;
use super::{World, each_concern};
use crate::api::{Event, LinkEvent, LinkId};
use crate::concern::{Concern, Inputs};
use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::RetryCause;
#[cfg(feature = "open")]
use crate::egress::HAS_SPARE_LINKS;
use crate::egress::{Link, LinkJob, LinkRef, LocalJob, Queue, relays};
use crate::error::{Full, Misuse, Refusal, TableName};
use crate::identity::{Keys, PublicKey};
use crate::neighbour;
use crate::open::Concerns;
use crate::wire::{Candidates, Hello};

impl<K: Keys, C: Suite> World<'_, K, C> {
    #[inline(never)]
    pub(super) fn link_event(&mut self, event: LinkEvent<'_>) -> Step {
        match event {
            LinkEvent::Up {
                link,
                peer,
                mtu,
                max_frame,
                dialed,
                observed,
            } => self.link_up(link, peer, mtu, max_frame, dialed, observed),
            LinkEvent::Down { link } => {
                self.link_down(link);
                Ok(None)
            }
            LinkEvent::Changed { link, mtu } => {
                let at = self.cx.known(link)?;
                if let Some(link) = self.cx.out.link_mut(at) {
                    link.mtu = mtu.max(64);
                }
                Ok(None)
            }
            LinkEvent::Blocked { link } => {
                let at = self.cx.known(link)?;
                self.cx.out.block(at);
                if self.cx.config.forwards() {
                    self.routing.limit_holds(&self.cx, at);
                }
                Ok(None)
            }
            LinkEvent::Writable { link } => {
                let at = self.cx.known(link)?;
                if let Some(link) = self.cx.out.link_mut(at) {
                    link.blocked = false;
                }
                self.cx.out.requeue(at);
                Ok(None)
            }
            LinkEvent::DialFailed { peer } => {
                self.session.dial_failed(&self.cx, &peer);
                Concerns::on_dial_failed(self, &peer);
                Ok(None)
            }
        }
    }

    pub(super) fn link_up(
        &mut self,
        id: LinkId,
        peer: PublicKey,
        mtu: u32,
        max_frame: u32,
        dialed: bool,
        observed: &[u8],
    ) -> Step {
        if !self.cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        if self.cx.out.find(id).is_some() {
            return Err(Refusal::Misuse(Misuse::UnknownLink).into());
        }
        let ours = self.cx.own.max_frame;
        let mut link = Link::new(id, peer, mtu.max(64), max_frame.min(ours), dialed);
        let _bounded = link.observed.extend_from_slice(observed);
        #[cfg(feature = "open")]
        if HAS_SPARE_LINKS {
            crate::open::spare::mark_if_spare(&mut self.cx, &mut link);
        }
        let handle = link.handle;
        if self.cx.out.links.is_full() {
            self.make_room_for_link();
        }
        let twin = self.routing.route(handle).and_then(|route| route.direct);
        let capacity = self.cx.out.links.capacity();
        let Ok(idx) = self.cx.out.links.insert(link) else {
            if dialed {
                self.session.dial_failed(&self.cx, &peer);
            }
            Concerns::on_dial_failed(self, &peer);
            return Err(Refusal::Full(Full {
                table: TableName::Links,
                capacity,
            })
            .into());
        };
        relays::relink(&mut self.cx.out.links);
        let at = LinkRef { idx, id };
        self.cx.out.push(at, Queue::Control, LinkJob::Hello);
        if !observed.is_empty() {
            self.cx.out.push(at, Queue::Control, LinkJob::Observed);
        }
        match twin.filter(|twin| {
            self.cx
                .out
                .link(*twin)
                .is_some_and(|link| link.peer == peer)
        }) {
            Some(twin) => match self.routing.choose_link(&self.cx, &peer, handle, twin, at) {
                // The node that dialled the redundant link closes it.
                Some(redundant) if self.cx.out.link_is(redundant, |link| link.dialed) => {
                    self.close(redundant.id)
                }
                Some(_) => Concerns::on_second_link(self, &peer),
                None => {}
            },
            None => self.routing.direct_up(handle, at),
        }
        self.session.on_direct_link(&mut self.cx, peer);
        Concerns::on_link_up(self, at);
        #[cfg(feature = "open")]
        self.review_gateways();
        self.delivery.retry_for(&self.cx, handle, RetryCause::Route);
        self.delivery.retry_stranded(&self.cx, Some(at));
        Ok(None)
    }

    /// Closes the link to a neighbour that speaks another version. Spec LNK-10.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(super) fn incompatible(&mut self, at: LinkRef, version: u8) {
        let Some(peer) = self.cx.out.link(at).map(|link| link.peer) else {
            return;
        };
        self.cx.out.notify(Event::Incompatible { peer, version });
        self.close(at.id);
    }

    /// Asks the driver to close a link, and treats it as down.
    pub(super) fn close(&mut self, id: LinkId) {
        self.cx.out.push_local(LocalJob::Close(id));
        self.link_down(id);
    }

    fn link_down(&mut self, id: LinkId) {
        let Some(at) = self.cx.out.find(id) else {
            return;
        };
        each_concern!(self.on_link_down(&mut self.cx, at));
        let Some(gone) = self.cx.out.links.remove(at.idx) else {
            return;
        };
        relays::relink(&mut self.cx.out.links);
        let peer = gone.peer;
        // Another link to the same peer takes over.
        let successor = self.cx.out.best_link_to(&peer);
        match successor {
            Some(at) => self.routing.direct_up(gone.handle, at),
            None => self.cx.out.notify(Event::NeighbourGone { peer }),
        }
        // A spare link cannot take over a part in the open network.
        let successor = successor.filter(|at| !self.cx.out.link_is(*at, Link::is_spare));
        Concerns::on_link_gone(self, &gone, successor);
        #[cfg(feature = "open")]
        if crate::open::uplink::may_have_carriers(&self.cx) {
            self.forget_guests_of(&gone);
            self.review_gateways();
        }
    }

    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(super) fn hello(&mut self, at: LinkRef, hello: Hello) -> Step {
        if let Some(unix) = hello.unix
            && neighbour::hear_time(&mut self.cx, at, unix)
        {
            self.clock_moved();
        }
        Concerns::on_clock_heard(self, at, &hello);
        let forwards = hello.profile.forwards();
        let changes_role = self.cx.out.link_is(at, |link| link.relays != forwards);
        let first = neighbour::on_hello(&mut self.cx, at, &hello)?;
        // Any other HELLO opens no way, and would let a neighbour have the outbox searched at will. Spec DLV-28.
        if first || changes_role {
            self.delivery.retry_stranded(&self.cx, None);
        }
        self.greet(at, &hello, first);
        Ok(None)
    }

    /// The address a neighbour sees us at. It becomes a candidate once two neighbours agree.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    pub(super) fn on_observed(&mut self, at: LinkRef, list: Candidates<'_>) -> Step {
        #[cfg(feature = "open")]
        if !self.cx.config.tell_seen {
            return Ok(None);
        }
        if let Some(peer) = self.cx.out.link(at).map(|link| link.handle) {
            Concerns::on_address_observed(self, at, list);
            self.cx.own.observe(peer, list);
            Concerns::on_address_noted(self);
        }
        Ok(None)
    }
}
