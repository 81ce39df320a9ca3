//! Tells the other concerns what the overlay has found.

use crate::api::{LinkId, Role};
use crate::concern::Concern;
use crate::context::{Context, Step};
use crate::crypto::Suite;
use crate::delivery::Why;
use crate::dispatch::{World, each_concern};
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::open::custody::Host as _;
use crate::open::overlay;
use crate::open::overlay::{DIAL_LIFE, NetworkStatus, PeerInfo, Via};
use crate::open::presence::Host as _;
use crate::routing;
use crate::time::Instant;
use crate::wire::open::{Beat, CustodyFrameType, Prekey};
use crate::wire::{Body, Envelope, FRAME_HEAD_LEN, Frame, Frames, Handle, Proof};

impl<'a, K: Keys, C: Suite> overlay::Host<'a> for World<'a, K, C> {
    type Keys = K;
    type Suite = C;

    #[inline]
    fn overlay(&mut self) -> Option<(overlay::Tables<'_>, &mut Context<'a>, &routing::Tables<'a>)> {
        Some((self.open.overlay()?, &mut self.cx, &self.routing))
    }

    fn keys(&self) -> &'a K {
        self.me.keys
    }

    fn prekey(&mut self) -> Option<Prekey> {
        self.open
            .prekeys()
            .zip(self.cx.unix())
            .and_then(|(mut prekeys, unix)| {
                prekeys.rotate::<C>(&mut self.cx, unix);
                prekeys.newest(unix)
            })
    }

    fn neighbours_changed(&mut self) {
        each_concern!(self.on_neighbours(&mut self.cx));
    }

    fn acted_as(&mut self, role: Role) {
        if let Some(mut accounts) = self.open.accounts() {
            accounts.acted_as(&mut self.cx, role);
        }
    }

    fn set_member(&mut self, member: bool) {
        if let Some(mut accounts) = self.open.accounts() {
            accounts.set_member(&mut self.cx, member);
        }
    }

    fn member_lost(&mut self) {
        if let Some(mut accounts) = self.open.accounts() {
            accounts.note_lost_member();
        }
    }

    fn epoch_ended(&mut self) {
        if let Some(stores) = self.open.0.as_mut()
            && let Some((accounts, overlay)) = stores.accounts.as_mut().zip(stores.overlay.as_mut())
        {
            accounts.view().end_epoch(&mut self.cx, &mut overlay.view());
        }
    }

    fn learnt(&mut self, handle: Handle, record: &Beat<'_>) {
        self.remember_prekey(handle, record);
    }

    fn holds_mail_for(&mut self, dst: Handle) -> bool {
        self.open.custody().is_some_and(|it| it.holds_for(dst))
    }

    fn holder_found(&mut self, place: Handle, at: LinkRef) {
        if let Some((mut custody, cx, _, mut overlay)) = self.custody() {
            custody.ask_also(cx, &mut overlay, place, at);
        }
    }

    /// The route is a guess, like the answer to a reachability probe.
    fn route_found(&mut self, dst: Handle, at: LinkRef) {
        if let Some(overlay) = self.open.overlay() {
            self.routing
                .keep_routes(dst, |over| overlay.is_last_relay(&self.cx, over, dst));
        }
        self.routing.answered(dst, at, 2, self.cx.now);
        self.delivery.retry_for(&self.cx, dst, Why::Route);
        if let Some(mut custody) = self.open.custody() {
            custody.on_route(&mut self.cx, dst, at);
        }
        if self.cx.config.forwards() {
            self.routing.forward_waiting(&mut self.cx, dst);
        }
    }

    fn listed(&mut self, at: LinkRef, heads: &[u32]) {
        let named = |dst: Handle| heads.contains(&overlay::head(dst));
        let held = self
            .routing
            .forwards
            .iter()
            .filter(|(_, it)| it.to.is_none() && it.from != at)
            .map(|(_, it)| it.dst);
        let own = self.delivery.outbox.iter().map(|(_, it)| it.contact.handle);
        let mut waiting = heapless::Vec::<Handle, 16>::new();
        for dst in held
            .chain(own)
            .filter(|dst| named(*dst) && !self.routing.reaches(&self.cx, *dst))
        {
            if !waiting.contains(&dst) {
                let _the_others_retry = waiting.push(dst);
            }
        }
        for dst in waiting {
            self.route_found(dst, at);
        }
        if let Some(mut custody) = self.open.custody() {
            custody.on_sighted(&self.cx, named);
        }
    }

    fn leaf_set_changed(&mut self) {
        if let Some((mut presence, cx, _, overlay)) = self.presence() {
            presence.on_leaf_set(cx, &overlay);
        }
        if let Some(mut custody) = self.open.custody() {
            custody.turn_all(self.cx.now);
        }
    }

    fn mail(&mut self, via: Via, frame: &[u8]) -> Step {
        if let Some(Ok(Frame::Envelope { bytes, .. })) = Frames::new(frame).next()
            && let Envelope {
                head,
                body: Body::Ack(acks),
                ..
            } = Envelope::parse(bytes)?
        {
            return self.on_acks(via.link(), head.expiry, acks);
        }
        let kind = frame.first().copied().and_then(CustodyFrameType::from_code);
        let body = frame.get(FRAME_HEAD_LEN..).unwrap_or_default();
        kind.and_then(|kind| self.custody_frame(via, kind, body))
            .ok_or(DropReason::UnknownFrame)?
    }

    fn send_probe(&mut self, at: LinkRef, to: &PublicKey) -> Option<Proof> {
        self.send_pad_once(at, to, &[])
    }

    fn collect(&mut self) {
        if let Some(mut custody) = self.open.custody() {
            custody.turn_own(self.cx.now);
        }
    }

    fn tidy(&mut self) {
        if let Some(mut gossip) = self.open.gossip() {
            gossip.tidy(&self.cx);
        }
    }

    fn close_link(&mut self, id: LinkId) {
        self.close(id);
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Tells traversal and the overlay of a new link.
    pub(super) fn join_link(&mut self, at: LinkRef) {
        let Some(link) = self.cx.out.link_mut(at) else {
            return;
        };
        let now = self.cx.now;
        let contact = self.session.contacts.find(&link.peer);
        let intro = contact.and_then(|at| self.session.contacts.get(at));
        let told = |told: Option<Instant>| told.is_some_and(|at| now.since(at) < DIAL_LIFE);
        let introduced = intro.is_some_and(|it| it.intro.dialing || told(it.intro.told));
        let punched = self
            .open
            .traversal()
            .is_some_and(|mut it| it.on_link_up(link));
        let handle = link.handle;
        overlay::link_up(self, at, handle, introduced || punched);
        if self.cx.config.open.is_some() {
            self.routing.forward_waiting(&mut self.cx, handle);
        }
    }

    /// All nodes whose peer record is stored here.
    pub(crate) fn peers(&mut self) -> alloc::vec::Vec<PeerInfo> {
        let Some(overlay) = self.open.overlay() else {
            return alloc::vec::Vec::new();
        };
        let near = |handle: Handle| {
            let link = self
                .routing
                .linked_to(&self.cx, handle)
                .and_then(|at| self.cx.out.link(at));
            link.is_some_and(|link| link.open.active)
        };
        let peers = overlay.peers.iter();
        peers
            .filter_map(|(idx, peer)| overlay.show(idx, near(peer.handle)))
            .collect()
    }

    /// How the open network looks from here.
    pub(crate) fn network_status(&mut self) -> NetworkStatus {
        let (kept, kept_bytes) = self.open.custody().map_or((0, 0), |it| it.for_others());
        let Some(overlay) = self.open.overlay() else {
            return NetworkStatus::default();
        };
        NetworkStatus {
            kept,
            kept_bytes,
            ..overlay.status(self.cx.now)
        }
    }
}
