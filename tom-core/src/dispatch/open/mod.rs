//! Behind the door: where the open network meets the rest of the node.

mod accounts;
mod clock;
mod custody;
mod encounters;
mod overlay;
mod path_receipt;
mod prekeys;
mod presence;
mod ring;
mod traversal;

use crate::open::overlay as net;

use crate::api::{Event, Record, RecordKey};
use crate::bounded::Idx;
use crate::concern::Inputs;
use crate::context::{Arrival, BAD, Context, Step, Trace};
use crate::crypto::Suite;
use crate::delivery::{Found, Receipt, Settled};
use crate::dispatch::World;
use crate::dispatch::door::{Door, NOT_OPEN};
use crate::egress::{Encoded, EncounterJob, Link, LinkRef, Prepared, Queue, RoutingJob};
use crate::error::{DropReason, Misuse, Refusal};
use crate::identity::{Keys, PublicKey};
use crate::neighbour::{clocks, twins};
use crate::open::Stores;
use crate::open::custody::Host as _;
use crate::open::encounters::Host as _;
use crate::open::overlay::{FEATURES, Origin};
use crate::routing::{Guide, Wish};
use crate::session::{Contact, ContactRef, Decrypted, Recover, SealRequest, Sealed};
use crate::time::Instant;
use crate::wire::open::GossipId;
use crate::wire::{Handle, Hello, MessageId, NackCode, Ping, Proof, Reference};

impl<'a, K, C> crate::open::Node<'a> for World<'a, K, C> {
    fn network(&mut self) -> (Option<&mut Stores>, &mut Context<'a>) {
        (self.open.0.as_deref_mut(), &mut self.cx)
    }
}

impl<K: Keys, C: Suite> Door for World<'_, K, C> {
    fn look_up(&mut self, handle: Handle) -> Step {
        let Some(mut overlay) = self.open.overlay() else {
            return NOT_OPEN;
        };
        if !self
            .cx
            .out
            .links
            .iter()
            .any(|(_, link)| link.open.takes_part)
        {
            return Err(Refusal::Backpressure.into());
        }
        overlay.find_record(&mut self.cx, handle, Origin::Find(handle, 0));
        overlay.look_up_among_old_nodes(&self.cx, &self.routing, handle, 0);
        Ok(None)
    }

    fn broadcast(&mut self, payload: &[u8]) -> Step {
        self.open
            .gossip()
            .map_or(NOT_OPEN, |mut it| it.broadcast(&mut self.cx, payload))
    }

    fn recall(&mut self, id: MessageId) -> Step {
        if !self.cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        let found = self.delivery.find_id(id);
        let Some(Found::Live(idx)) = found else {
            return Err(Refusal::Misuse(Misuse::UnknownId).into());
        };
        // The holders will learn the envelope's secret, so it no longer proves delivery.
        if let Some((reference, _)) = self.open.custody().and_then(|it| it.of_own(id)) {
            self.delivery.forget_proof(reference);
        }
        self.message_settled(id);
        self.delivery.expire(&mut self.cx, &mut self.session, idx);
        Ok(None)
    }

    fn set_anchor(&mut self, state: [u8; 32]) -> Step {
        self.open
            .presence()
            .map_or(NOT_OPEN, |mut it| it.set_anchor(&self.cx, state))
    }

    fn read_anchor(&mut self, of: PublicKey) -> Step {
        self.open
            .presence()
            .map_or(NOT_OPEN, |mut it| it.read_anchor(&self.cx, of))
    }

    #[inline(never)]
    fn open_frame(&mut self, at: LinkRef, ftype: u8, body: &[u8]) -> Step {
        let step = self
            .open
            .0
            .is_some()
            .then(|| Stores::frame(self, at, ftype, body));
        step.flatten().ok_or(DropReason::UnknownFrame)?
    }

    fn open_tick(&mut self) {
        Stores::tick(self);
        twins::tick(&mut self.cx);
    }

    fn open_restored(&mut self, record: Record<'_>) -> Step {
        Stores::restored(self, record).ok_or(BAD)?
    }

    fn open_persisted(&mut self, key: RecordKey, version: u32) {
        Stores::persisted(self, key, version);
    }

    fn prepare_visit(&mut self, handle: Handle, buf: &mut [u8]) -> Option<Prepared> {
        self.open.overlay()?.prepare_dial(handle, buf)
    }

    fn prepare_heard(&mut self, id: GossipId, buf: &mut [u8]) -> Option<Prepared> {
        let (neighbour, len) = self.open.gossip()?.heard(id, buf)?;
        Some(Prepared::Heard(neighbour, len))
    }

    fn make_room_for_link(&mut self) {
        if self.cx.config.open.is_some()
            && let Some(id) = net::idlest(&self.cx)
        {
            self.close(id);
        }
    }

    fn open_link_up(&mut self, at: LinkRef) {
        self.join_link(at);
        self.propose_encounter(at);
    }

    fn open_link_down(&mut self, gone: &Link, successor: Option<LinkRef>) {
        net::link_down(self, gone, successor);
    }

    fn link_refused(&mut self, handle: Handle) {
        if let Some(mut overlay) = self.open.overlay() {
            overlay.dial_failed(&self.cx, handle);
        }
    }

    fn open_dial_failed(&mut self, peer: &PublicKey) {
        self.link_refused(peer.handle());
    }

    fn second_link(&mut self, peer: &PublicKey) {
        twins::second_link(&mut self.cx, peer);
    }

    fn twins_deadline(&self) -> Option<Instant> {
        twins::deadline(&self.cx)
    }

    fn features(&self, at: LinkRef) -> u32 {
        let member = if self.cx.config.open.is_some() {
            FEATURES
        } else {
            0
        };
        member | self.roaming_bit(at) | clocks::clock_bits(self.cx.clock)
    }

    fn open_hello(&mut self, at: LinkRef, hello: &Hello, first: bool) {
        twins::on_hello(&mut self.cx, at, hello);
        self.greet(at, hello, first);
        if first
            && let Some(mut custody) = self.open.custody()
            && let Some(peer) = self.cx.out.link(at).map(|link| link.handle)
        {
            custody.on_route(&mut self.cx, peer, at);
        }
    }

    fn encode_encounter(
        &mut self,
        at: LinkRef,
        job: EncounterJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        let (it, cx, custody, _) = self.encounters()?;
        it.encode_job(cx, &custody, at, job, space)
    }

    fn on_pong(&mut self, at: LinkRef, ping: Ping) {
        twins::on_pong(&mut self.cx, at);
        if let Some(mut overlay) = self.open.overlay() {
            overlay.on_pong(&mut self.cx, at, ping);
        }
    }

    fn candidates_set(&mut self) {
        if let Some(mut traversal) = self.open.traversal() {
            traversal.forget_backoffs();
        }
        if let Some(mut overlay) = self.open.overlay() {
            overlay.moved(&mut self.cx);
        }
    }

    fn candidate_seen(&mut self) {
        net::changed(self);
    }

    fn clock_fed(&mut self) {
        let lately = self.cx.clock.stepped_lately(self.cx.now);
        if !self.check_clock() && lately {
            // A neighbour that missed the last HELLO would keep the old time for the life of the
            // link.
            clocks::greet_all(&mut self.cx);
        }
    }

    fn clock_heard(&mut self, at: LinkRef, hello: &Hello) {
        clocks::hear_own_clock(&mut self.cx, at, hello);
        self.check_clock();
    }

    #[inline]
    fn guide_own(&mut self, idx: Idx, wish: Wish) -> Guide {
        self.cx
            .config
            .open
            .is_some()
            .then(|| self.route_own(idx, wish))
            .flatten()
            .map_or(Guide::Open, Guide::Over)
    }

    #[inline]
    fn guide_copy(&mut self, arrival: &Arrival, wish: Wish, len: usize) -> Guide {
        if self.cx.config.open.is_none() {
            return Guide::Open;
        }
        let guide = self.route_copy(arrival, wish);
        if let Guide::Over(to) = guide {
            self.clear_way(to, (arrival.link, wish.dst, len));
        }
        guide
    }

    #[inline]
    fn copy_arrived(&mut self, from: LinkRef, dst: Handle, len: usize) {
        if self.cx.config.open.is_some() {
            self.charge_copy(from, dst, len);
        }
    }

    #[inline]
    fn encode_copy(
        &mut self,
        at: LinkRef,
        queue: Queue,
        job: RoutingJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        let (RoutingJob::Forward { idx, serial }, Some(_)) = (job, &self.open.0) else {
            return None;
        };
        self.encode_in_turn(at, queue, (idx, serial), space)
    }

    #[inline]
    fn link_heard(&mut self, at: LinkRef) {
        if self.cx.config.open.is_some()
            && let Some(link) = self.cx.out.link_mut(at)
        {
            link.open.silence = 0;
        }
    }

    #[inline]
    fn link_proved(&mut self, at: LinkRef, reference: Reference) {
        if let Some(mut overlay) = self.open.overlay() {
            overlay.note_proof(&self.cx, reference, at);
        }
    }

    fn is_probe(&mut self, at: LinkRef, reference: Reference) -> bool {
        self.open
            .overlay()
            .is_some_and(|it| it.is_probe(at, reference))
    }

    fn proven_over_relay(&mut self, settled: &Settled, at: LinkRef) -> bool {
        self.credit_proof(settled, at);
        self.shorten_route(settled, at)
    }

    fn may_probe(&mut self, dst: Handle) -> bool {
        self.open.overlay().is_none_or(|mut it| {
            self.routing.reaches(&self.cx, dst) || it.may_probe(dst, self.cx.now)
        })
    }

    #[inline]
    fn message_received(&mut self, receipt: &Receipt, body: &[u8], trace: &Trace) {
        if self.cx.config.open.is_none() {
            return;
        }
        self.credit_message(receipt, body.len());
        if body.is_empty() {
            self.send_path_receipt(receipt, trace);
        }
        if !receipt.in_session && receipt.id != receipt.arrival.reference {
            self.send_return_notice(receipt);
        }
    }

    fn on_pad(&mut self, receipt: &Receipt, pad: &[u8]) {
        self.note_path_receipt(receipt.contact, pad);
        self.note_return_notice(receipt, pad);
    }

    fn message_accepted(&mut self) {
        if let Some(mut custody) = self.open.custody() {
            custody.deposit_soon(&self.cx);
        }
    }

    fn message_settled(&mut self, id: MessageId) {
        if let Some((mut custody, cx, _, mut overlay)) = self.custody() {
            custody.on_settled(cx, &mut overlay, id);
        }
    }

    fn custody_proof(&mut self, link: LinkRef, proof: Proof) -> Result<bool, DropReason> {
        if self
            .open
            .overlay()
            .is_some_and(|mut it| it.on_probe_proof(&self.cx, proof))
        {
            return Ok(true);
        }
        self.prove_held(link, proof)
    }

    fn custody_nack(&mut self, link: LinkRef, reference: Reference, code: NackCode) -> bool {
        self.custody().is_some_and(|(mut custody, cx, routing, _)| {
            custody.on_nack(cx, routing, link, reference, code)
        })
    }

    fn with_prekey(&mut self, request: SealRequest) -> SealRequest {
        let prekey = self.prekey_for(request.contact, request.expiry);
        SealRequest { prekey, ..request }
    }

    fn note_sealed(&mut self, request: &SealRequest, sealed: &Sealed) {
        let at = request.contact;
        if request.prekey.is_none()
            && matches!(sealed.recover, Recover::Seal(_))
            && self
                .open
                .prekeys()
                .is_some_and(|mut it| it.is_news(at.handle))
            && let Some(contact) = self.session.contacts.get(at)
        {
            let peer = contact.key;
            self.cx.out.notify(Event::NoPrekey { peer });
        }
    }

    fn prekey_lost(&mut self, idx: Idx, at: ContactRef) {
        let message = self.delivery.outbox.get(idx);
        let head = message.and_then(|message| self.cx.out.pool.parts(message.envelope).next());
        let kid = head.and_then(|head| head.get(crate::wire::KID_AT));
        if kid.is_none_or(|kid| *kid == 0) {
            return;
        }
        if let Some(mut prekeys) = self.open.prekeys() {
            prekeys.lost(at.handle);
        }
        self.session.contacts.allow_renewal(at);
    }

    fn decrypt_by_prekey(
        &mut self,
        bytes: &mut [u8],
        arrival: &Arrival,
        evicted: &mut Option<Contact>,
    ) -> Option<Result<Decrypted, DropReason>> {
        let kid = *bytes.get(crate::wire::KID_AT)?;
        (kid != 0).then(|| self.decrypt_with(kid, bytes, arrival, evicted))
    }
}
