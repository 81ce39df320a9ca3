//! Messages of the outbox go into custody: `session` seals them once more. Spec CUS-3.

use super::withdraw::Withdrawals;
use crate::bounded::Idx;
use crate::context::{Context, Step};
use crate::crypto::{self, Suite};
use crate::delivery::{self, Found, Settled};
use crate::dispatch::door::{Hybrid, Prekeys};
use crate::dispatch::{World, flow};
use crate::egress::{Link, LinkRef};
use crate::error::DropReason;
use crate::flow::SendQueue;
use crate::identity::Keys;
use crate::open::custody::{self, Deposit, Due, Host as _, LATER, Proven, Reach};
use crate::open::encounters::Host as _;
#[cfg(not(target_family = "wasm"))]
use crate::open::guests::Host as _;
use crate::open::ring::Via;
use crate::open::{Network, accounts, overlay, uplink};
use crate::session::Sealing;
use crate::time::{Instant, Span};
use crate::wire::open::{CustodyFrame, CustodyFrameType};
use crate::wire::{Acks, Handle, MessageId, Proof, Reference};

/// How often a queue that moves is checked for a stall.
const LOOK_AGAIN: Span = Span::from_secs(1);
/// A guest may be switched off at any time.
const GUEST_LOOKS_AGAIN: Span = Span::from_secs(5);

#[inline]
fn reach(overlay: &mut Option<overlay::Store>) -> Reach<'_> {
    Reach(overlay.as_mut().map(|overlay| overlay.view().ring))
}

/// Spec CUS-19.
fn is_hurried<K, C>(world: &mut World<'_, K, C>, idx: Idx) -> bool {
    let both = world.open.custody().zip(world.delivery.outbox.get(idx));
    both.is_some_and(|(custody, message)| custody.is_hurried(message))
}

/// A holder's copy would cross the slow hop as well. Spec CAR-22, CAR-25.
fn awaits_slow_hop<K: Keys, C: Suite>(world: &mut World<'_, K, C>, idx: Idx) -> bool {
    if !world.cx.own.has_met_slow_link {
        return false;
    }
    let is_beyond_relay =
        world.slow_paths().time_left_on_slow_hop(idx).is_some() && !is_restored(world, idx);
    (is_beyond_relay || world.slow_paths().awaits_spare_link(idx)) && !is_hurried(world, idx)
}

/// The age of such a message is unknown, and its sender may never stay for long.
fn is_restored<K, C>(world: &mut World<'_, K, C>, idx: Idx) -> bool {
    let both = world.open.custody().zip(world.delivery.outbox.get(idx));
    both.is_some_and(|(custody, message)| Some(message.accepted) <= custody.state.restored_at)
}

/// Holders would hand a small device its commands in any order, and could replay them. Spec DEV-3.
fn stays_with_sender<K: Keys, C: Suite>(world: &mut World<'_, K, C>, idx: Idx) -> Option<bool> {
    let lane = world.delivery.outbox.get(idx)?.lane();
    let queue = flow::queue(world, lane).filter(SendQueue::is_for_small_device)?;
    let is_behind = queue.is_behind_leader(idx);
    let calls_in = crate::flow::calls_in(&world.session.contacts, lane.to);
    let is_member = world.open.has_peer_record(lane.to.handle);
    Some(!is_member && (is_behind || calls_in))
}

/// Whether the recipient of a message is taking its queue. Spec FLW-15.
fn is_moving<K, C>(world: &mut World<'_, K, C>, idx: Idx) -> bool {
    if is_hurried(world, idx) {
        return false;
    }
    let to = world.delivery.outbox.get(idx).map(delivery::Message::lane);
    let queue =
        to.and_then(|to| SendQueue::of(&mut world.delivery, &mut world.session.contacts, to));
    queue.is_some_and(|queue| queue.is_moving(&world.cx))
}

impl<'a, K: Keys, C: Suite> custody::Host<'a> for World<'a, K, C> {
    #[inline]
    fn custody(&mut self) -> Option<custody::Borrowed<'_, 'a>> {
        let stores = self.open.0.as_mut()?;
        let custody = stores.custody.as_mut()?.view();
        let reach = reach(&mut stores.overlay);
        Some((custody, &mut self.cx, &mut self.routing, reach))
    }

    fn custody_frame(&mut self, via: Via, kind: CustodyFrameType, body: &[u8]) -> Option<Step> {
        let stores = self.open.0.as_mut()?;
        let mut custody = stores.custody.as_mut()?.view();
        let mut reach = reach(&mut stores.overlay);
        let mut accounts = stores.accounts.as_mut().map(accounts::Store::view);
        let frame = CustodyFrame::parse(kind, body).map_err(Into::into);
        Some(frame.and_then(|frame| {
            custody.on_frame(
                &mut self.cx,
                &self.routing,
                &mut reach,
                accounts.as_mut(),
                via,
                frame,
            )
        }))
    }

    fn deposit_due(&mut self, seals: u32) -> u32 {
        let now = self.cx.now;
        let (mut left, mut made) = (seals, 0);
        let mut deposit_at: Option<Instant> = None;
        let after_slow_hop = uplink::holder(&self.cx).map_or(LATER, |_| GUEST_LOOKS_AGAIN);
        if let Some(custody) = self.open.custody() {
            custody.state.deposit_at = None;
        }
        let mut next = self.delivery.outbox.oldest();
        while let Some(idx) = next {
            next = self.delivery.outbox.after(idx);
            let message = self.delivery.outbox.get(idx);
            let is_early = message.is_some_and(|it| custody::is_urgent(&self.cx, it))
                && self.is_mail_as_secret(idx);
            let both = self.open.custody().zip(self.delivery.outbox.get(idx));
            let again = match both.map_or(Due::Done, |(custody, message)| {
                custody.deposit_due(&self.cx, message, is_early)
            }) {
                Due::Done => None,
                Due::At(at) => Some(at),
                Due::Now if stays_with_sender(self, idx) == Some(true) => Some(now.plus(LATER)),
                Due::Now if is_moving(self, idx) => Some(now.plus(LOOK_AGAIN)),
                Due::Now if awaits_slow_hop(self, idx) => Some(now.plus(after_slow_hop)),
                Due::Now if self.must_leave_room(idx) => Some(now.plus(LATER)),
                Due::Now if let Some(wait) = self.mail_waits_for(idx) => Some(now.plus(wait)),
                // Continue in the next tick, unless this one made no progress.
                Due::Now if left == 0 && made == 0 => Some(now.plus(LATER)),
                Due::Now if left == 0 => Some(now),
                Due::Now => {
                    left -= 1;
                    let found_room = self.deposit(idx) != Deposit::NoRoom;
                    made += u32::from(found_room);
                    (!found_room).then(|| now.plus(LATER))
                }
            };
            deposit_at = deposit_at.into_iter().chain(again).min();
        }
        if let Some(custody) = self.open.custody() {
            // A message that was displaced meanwhile has asked for another look.
            let asked = custody.state.deposit_at;
            custody.state.deposit_at = deposit_at.into_iter().chain(asked).min();
        }
        left
    }

    #[cfg(not(target_family = "wasm"))]
    fn gateway_of(&mut self, dst: Handle, turn: u32) -> Option<LinkRef> {
        if let Some(at) = self.link_behind(dst, turn) {
            return Some(at);
        }
        let (mut guests, cx, routing, mut ring) = self.guests()?;
        guests.route_mail(cx, routing, &mut ring, dst, turn)
    }

    fn on_recall_round(&mut self, id: MessageId, dst: Handle, deposited: Reference) {
        let contact = self.session.contacts.find_handle(dst);
        let first_hop = self.open.first_hop_to(&self.cx, &self.routing, dst);
        // A carrier has not lost the first WITHDRAW.
        if first_hop.is_some_and(|at| self.cx.out.link_is(at, Link::is_gateway)) {
            return;
        }
        let is_member = self.open.has_peer_record(dst);
        Withdrawals::of(&mut self.cx, &mut self.session, &self.delivery).on_recalled(
            id,
            dst,
            contact,
            is_member,
            Some(deposited),
            first_hop,
        );
    }

    fn remember_own(&mut self, id: MessageId, Proof { reference, secret }: Proof) -> bool {
        let Some(Found::Live(idx)) = self.delivery.find_id(id) else {
            return false;
        };
        let message = self.delivery.outbox.get(idx);
        let proof = message.map(|message| delivery::Proof::of(message, reference, secret));
        proof.map(|proof| self.delivery.remember(proof)).is_some()
    }

    fn awaits_second_clock(&self, id: MessageId) -> bool {
        let Some(Found::Live(idx)) = self.delivery.find_id(id) else {
            return false;
        };
        let message = self.delivery.outbox.get(idx);
        message.is_some_and(|it| it.awaits_second_clock(&self.cx))
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Returns whether a proof is for an envelope in custody. Spec CUS-8.
    pub(super) fn prove_held(&mut self, link: LinkRef, proof: Proof) -> Result<bool, DropReason> {
        let Some(mut custody) = self.open.custody() else {
            return Ok(false);
        };
        let (place, dst, own) = match custody.check_proof::<C>(proof)? {
            Proven::Nothing => return Ok(false),
            Proven::Before => {
                custody.on_repeated_proof(proof.reference);
                return Ok(true);
            }
            Proven::Held { place, dst, own } => (place, dst, own),
        };
        #[cfg(not(target_family = "wasm"))]
        self.open.prove_pointer(&self.cx, dst, link);
        // This may be our own message, whose proof entry was evicted.
        if let Some(Found::Live(live)) = own.and_then(|id| self.delivery.find_id(id))
            && let Some(settled) = self.delivery.settle(live, self.cx.now)
        {
            let current = false;
            self.on_settled(Settled { current, ..settled }, Some(link));
        } else if let Some((mut custody, cx, _, mut reach)) = self.custody() {
            custody.accept_proof(cx, &mut reach, link, proof, place, dst);
        }
        Ok(true)
    }

    /// Spec CUS-27.
    pub(super) fn note_no_route(&mut self, link: LinkRef, reference: Reference) -> Option<()> {
        let Found::Live(idx) = self.delivery.find(reference)? else {
            return None;
        };
        let message = self.delivery.outbox.get_mut(idx)?;
        (message.link()?.id == link.id).then_some(())?;
        self.open.custody()?.on_no_route(&self.cx, message);
        Some(())
    }

    /// Whether a message is for somebody who has never answered, and such mail has its share. Spec HYB-28.
    pub(super) fn must_leave_room(&mut self, idx: Idx) -> bool {
        let message = self.delivery.outbox.get(idx);
        let contact = message.and_then(|message| self.session.contacts.get(message.contact));
        let Some(to) = contact.map(|contact| contact.key) else {
            return false;
        };
        let me = self.cx.me;
        self.open.custody().is_some_and(|it| it.is_crowded_by(me)) && !self.has_answered(&to)
    }

    /// Seals a message as a 0-RTT message, which needs no session, and gives that to custody.
    pub(super) fn deposit(&mut self, idx: Idx) -> Deposit {
        let Some(request) = self
            .delivery
            .content_again::<C>(&mut self.cx, &self.session, idx)
        else {
            return Deposit::Impossible;
        };
        let request = self.with_pair_key(request, true);
        if request.cover.is(Sealing::AwaitsKey) {
            crypto::scrub();
            return Deposit::NoRoom;
        }
        let mut request = self.with_prekey(request);
        if request.prekey.is_some() && self.has_turned_volatile(request.contact) == Some(true) {
            request.prekey = None;
        }
        let Some(sealed) = self
            .session
            .seal_one_off::<K, C>(&mut self.cx, &self.me, request)
        else {
            return Deposit::Impossible;
        };
        self.note_sealed(&request, &sealed);
        let Some((mut custody, message)) = self.open.custody().zip(self.delivery.outbox.get(idx))
        else {
            return Deposit::Impossible;
        };
        let deposit = custody.deposit(&mut self.cx, message, &sealed, request.prekey);
        if deposit == Deposit::Made {
            let proof = delivery::Proof::of(message, sealed.id.reference(), sealed.secret);
            self.delivery.remember(proof);
            if let Some((mut encounters, cx, mut custody)) = self.encounters() {
                encounters.offer_all(cx, &mut custody);
            }
        }
        deposit
    }
}

impl Network<'_> {
    /// Takes an ACK that is marked as a recall, and notes the nodes that confirm this node's. `None`: it has proofs,
    /// or this node has no custody. Spec CUS-22, CUS-23.
    pub(super) fn on_recall<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        via: Via,
        acks: Acks<'_>,
        forget_proof: impl FnOnce(Reference),
    ) -> Option<Step> {
        let stores = self.0.as_mut()?;
        let mut custody = stores.custody.as_mut()?.view();
        let mut reach = reach(&mut stores.overlay);
        for proof in acks {
            custody.on_recall_ack(cx, via, proof.reference);
        }
        let proof = acks.recalled()?;
        let was_own = custody.accept_recall::<C>(cx, &mut reach, proof);
        if was_own == Ok(true) {
            forget_proof(proof.reference);
        }
        Some(was_own.map(|_| None).map_err(Into::into))
    }
}
