//! Tells the other concerns what the overlay has found.

use crate::api::Role;
use crate::context::{Context, Step};
use crate::crypto::Suite;
use crate::dispatch::World;
use crate::dispatch::door::Hybrid;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::open::custody::Host as _;
use crate::open::overlay;
use crate::open::peers::DIAL_LIFE;
use crate::open::presence::Host as _;
use crate::open::ring::Via;
use crate::routing;
use crate::time::Instant;
use crate::wire::open::{Beat, CustodyFrameType, Prekey};
use crate::wire::{Body, Envelope, FRAME_HEAD_LEN, Frame, Frames, Handle, NackCode};

impl<'a, K: Keys, C: Suite> overlay::Host<'a> for World<'a, K, C> {
    type Keys = K;
    type Suite = C;

    #[inline]
    fn overlay(
        &mut self,
    ) -> Option<(overlay::Overlay<'_>, &mut Context<'a>, &routing::Router<'a>)> {
        Some((self.open.overlay()?, &mut self.cx, &self.routing))
    }

    fn keys(&self) -> &'a K {
        self.me.keys
    }

    fn prekey(&mut self) -> Option<Prekey> {
        let (mut prekeys, unix) = (self.open.prekeys()?, self.cx.unix()?);
        prekeys.rotate::<C>(&mut self.cx, unix);
        prekeys.newest(unix)
    }

    fn is_introduced(&mut self, peer: &PublicKey) -> bool {
        let (now, contacts) = (self.cx.now, &self.session.contacts);
        let contact = contacts.find(peer).and_then(|at| contacts.get(at));
        let told = |told: Option<Instant>| told.is_some_and(|at| now.since(at) < DIAL_LIFE);
        let traversal = self.open.traversal();
        contact.is_some_and(|contact| contact.intro.dialing || told(contact.intro.told))
            || traversal.is_some_and(|traversal| traversal.has_punch(peer))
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
            accounts
                .view()
                .end_epoch(&mut self.cx, &mut overlay.view().ring);
        }
    }

    fn learnt(&mut self, handle: Handle, peer_record: &Beat<'_>) {
        self.remember_prekey(handle, peer_record);
    }

    fn behind_guests(&mut self) -> alloc::vec::Vec<Handle> {
        let named = self.open.named().map_or(&[][..], |it| it.all());
        named.iter().map(|(node, _)| *node).collect()
    }

    fn leaf_set_changed(&mut self) {
        if let Some((mut presence, cx, _, ring)) = self.presence() {
            presence.on_leaf_set(cx, &ring);
        }
        if let Some(mut custody) = self.open.custody() {
            custody.turn_all(self.cx.now);
        }
    }

    fn mail(&mut self, via: Via, frame: &[u8]) -> Step {
        if let Some(Ok(Frame::Envelope { bytes, .. })) = Frames::new(frame).next() {
            let Envelope { head, body, .. } = Envelope::parse(bytes)?;
            if let Body::Ack(acks) = body {
                let forget_proof = |reference| self.delivery.forget_proof(reference);
                let recall = self
                    .open
                    .on_recall::<C>(&mut self.cx, via, acks, forget_proof);
                return recall.unwrap_or_else(|| self.on_proofs(via.link(), head.expiry, acks));
            }
            if let Body::Nack {
                reference,
                code: NackCode::NoKey,
                ..
            } = body
                && self.claims_no_key(reference)
            {
                return Ok(None);
            }
        }
        let body = frame.get(FRAME_HEAD_LEN..).unwrap_or_default();
        #[cfg(not(target_family = "wasm"))]
        if frame.first() == Some(&crate::wire::open::GUEST) {
            return crate::open::guests::on_frame(self, via, body);
        }
        let kind = frame.first().copied().and_then(CustodyFrameType::from_code);
        kind.and_then(|kind| self.custody_frame(via, kind, body))
            .ok_or(DropReason::UnknownFrame)?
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
}
