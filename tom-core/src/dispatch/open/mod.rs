//! Behind the door: where the open network meets the rest of the node.

mod accounts;
mod clock;
mod custody;
mod encounters;
mod gateways;
#[cfg(not(target_family = "wasm"))]
mod guests;
mod hedge;
#[cfg(feature = "hybrid")]
mod hybrid;
mod notices;
mod overlay;
mod prekeys;
mod presence;
mod ring;
mod slow;
mod slow_paths;
mod status;
mod traversal;
mod unsettled;
pub(super) mod withdraw;

use crate::bounded::Idx;
use crate::context::{Context, Step};
use crate::crypto::{Suite, Tom1};
use crate::delivery::Found;
use crate::dispatch::World;
use crate::dispatch::door::{Door, Hybrid};
use crate::egress::{Encoded, EncounterJob, Link, LinkRef};
use crate::error::{DropReason, Misuse, Refusal};
use crate::identity::{Keys, SoftKeys};
use crate::neighbour::{clocks, twins};
use crate::open::custody::Host as _;
use crate::open::encounters::Host as _;
use crate::open::encounters::{Encounter, ROAMS};
use crate::open::neighbours::{FEATURES, idlest};
use crate::open::ring::{Via, on_relay_probe_proof};
use crate::open::{Stores, assert_disjoint, uplink};
use crate::time::Instant;
use crate::wire::{Acks, Hello, MessageId, NackCode, Proof, Reference};
use withdraw::Withdrawals;

// The tables are the same for every host, so any one will do.
const _: () = assert_disjoint::<World<'static, SoftKeys, Tom1>>();

impl<'a, K, C> crate::open::Node<'a> for World<'a, K, C> {
    fn network(&mut self) -> (Option<&mut Stores>, &mut Context<'a>) {
        (self.open.0.as_deref_mut(), &mut self.cx)
    }
}

impl<K: Keys, C: Suite> Door for World<'_, K, C> {
    fn recall(&mut self, id: MessageId) -> Step {
        if !self.cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        let found = self.delivery.find_id(id);
        let Some(Found::Live(idx)) = found else {
            return Err(Refusal::Misuse(Misuse::UnknownId).into());
        };
        // The caller need know only the first half of the id.
        let message = self.delivery.outbox.get(idx);
        let recalled = message.map(|it| (it.id, it.contact, it.link()));
        if let Some((mut custody, (id, ..))) = self.open.custody().zip(recalled) {
            let void = |reference| self.delivery.forget_proof(reference);
            custody.recall(&mut self.cx, id, void);
        }
        self.delivery.expire(&mut self.cx, &mut self.session, idx);
        // A copy for a device may have left before a restart.
        if let Some((id, to, last_link)) = recalled
            && (last_link.is_some() || crate::flow::calls_in(&self.session.contacts, to))
        {
            let last_link =
                last_link.or_else(|| self.open.first_hop_to(&self.cx, &self.routing, to.handle));
            let is_member = self.open.has_peer_record(to.handle);
            Withdrawals::of(&mut self.cx, &mut self.session, &self.delivery).on_recalled(
                id,
                to.handle,
                Some(to),
                is_member,
                None,
                last_link,
            );
        }
        Ok(None)
    }

    fn make_room_for_link(&mut self) {
        if self.cx.config.open.is_some()
            && let Some(id) = idlest(&self.cx)
        {
            self.close(id);
        }
    }

    fn twins_deadline(&self) -> Option<Instant> {
        twins::deadline(&self.cx)
    }

    fn features(&self, at: LinkRef) -> u32 {
        let link = self.cx.out.link(at);
        // Spec CAR-20.
        let takes_part = self.cx.config.open.is_some() && !link.is_some_and(Link::is_spare);
        let member = if takes_part { FEATURES } else { 0 };
        let proposed = link.filter(|link| link.open.encounter != Encounter::No);
        member | proposed.map_or(0, |_| ROAMS) | clocks::clock_bits(self.cx.clock)
    }

    fn greet(&mut self, at: LinkRef, hello: &Hello, first: bool) {
        twins::on_hello(&mut self.cx, at, hello);
        let mut hello = *hello;
        if self.cx.out.link_is(at, Link::is_spare) {
            hello.features &= !(FEATURES | ROAMS);
        }
        let hello = &hello;
        let encounter = self
            .encounters()
            .is_some_and(|(mut encounters, cx, mut custody)| {
                encounters.on_hello(cx, &mut custody, at, hello)
            });
        if !encounter {
            crate::open::overlay::on_hello(self, at, hello, first);
        }
        if let Some(mut custody) = self.open.custody() {
            if self.cx.config.open.is_none() {
                custody.on_peer(&mut self.cx, at, hello);
            }
            if first && let Some(peer) = self.cx.out.link(at).map(|link| link.handle) {
                custody.on_route(&mut self.cx, peer, at);
                custody.turn_recalls_for(self.cx.now, peer);
            }
        }
        self.review_gateways();
    }

    #[inline]
    fn left_to_gateway(&mut self, idx: Idx) -> Option<LinkRef> {
        uplink::may_have_carriers(&self.cx).then(|| self.gateway_holding(idx))?
    }

    fn encode_encounter(
        &mut self,
        at: LinkRef,
        job: EncounterJob,
        space: &mut [u8],
    ) -> Option<Encoded> {
        let (encounters, cx, custody) = self.encounters()?;
        encounters.encode_job(cx, &custody, at, job, space)
    }

    #[inline]
    fn takes_recall(&mut self, link: LinkRef, acks: Acks<'_>) -> Option<Step> {
        let forget_proof = |reference| self.delivery.forget_proof(reference);
        self.open
            .on_recall::<C>(&mut self.cx, Via::Link(link), acks, forget_proof)
    }

    fn claims_proof(&mut self, link: LinkRef, proof: Proof) -> Result<bool, DropReason> {
        let ring = self.open.ring();
        if let Some(relay) = ring.and_then(|mut it| on_relay_probe_proof(&mut it, &self.cx, proof))
            && let Some(mut accounts) = self.open.accounts()
        {
            accounts.note_work(relay);
            return Ok(true);
        }
        self.prove_held(link, proof)
    }

    fn claims_nack(
        &mut self,
        link: LinkRef,
        reference: Reference,
        code: NackCode,
        arg: u32,
    ) -> bool {
        if code == NackCode::NoKey && self.claims_no_key(reference) {
            return true;
        }
        if code == NackCode::NoRoute {
            self.note_no_route(link, reference);
        }
        self.custody().is_some_and(|(mut custody, cx, routing, _)| {
            custody.on_nack(cx, routing, link, reference, code, arg)
        })
    }
}
