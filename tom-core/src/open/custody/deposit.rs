//! This node gives its unproven messages to holders. Spec CUS-3.

use super::burst::ROUND_STEP;
use super::persist::{forgets, persist};
use super::{NewItem, Tables};
use crate::context::Context;
use crate::delivery::{Message, SEAL_OVERHEAD};
use crate::open::accounts::FULL_WEIGHT;
use crate::open::ring;
use crate::session::Sealed;
use crate::time::{Instant, Span};
use crate::wire::open::place_of;
use crate::wire::{Class, Envelope, MessageId};

/// A message goes into custody if it is unproven after this long. Spec CUS-3.
const AFTER: Span = Span::from_secs(5);
/// The delay before retrying a deposit that found no room.
pub(crate) const LATER: Span = Span::from_secs(30);

/// When a message is to be deposited.
pub(crate) enum Due {
    /// It has been, or need not be.
    Done,
    At(Instant),
    Now,
}

/// The result of depositing a message.
#[derive(PartialEq, Eq)]
pub(crate) enum Deposit {
    Made,
    /// It is tried again later.
    NoRoom,
    /// Its recipient accepts no 0-RTT message of this length.
    Impossible,
}

impl Tables<'_> {
    /// Schedules the deposit of a new message, in case no proof comes.
    pub(crate) fn deposit_soon(&mut self, cx: &Context<'_>) {
        let at = cx.now.plus(AFTER);
        let deposit_at = &mut self.state.deposit_at;
        *deposit_at = Some(deposit_at.map_or(at, |deposit_at| deposit_at.min(at)));
    }

    /// Whether it is time to give a message to holders. Spec CUS-3.
    pub(crate) fn deposit_due(&self, cx: &Context<'_>, message: &Message) -> Due {
        // Session requests and candidates are useless to an offline node, unlike read receipts.
        let fleeting = message.purpose.is_protocol() && message.class == Class::Control;
        let over = (cx.unix()).is_some_and(|unix| u64::from(message.expiry) <= unix);
        if message.purpose.is_live() {
            return Due::Done;
        }
        if fleeting || over || self.keeps(message.id) {
            return Due::Done;
        }
        if message.direct_only(cx) {
            return Due::Done;
        }
        let due = message.accepted.plus(AFTER.max(message.patience(cx)));
        let len = message.envelope.len().saturating_add(SEAL_OVERHEAD as u32);
        if due > cx.now {
            Due::At(due)
        } else if !message.durable {
            Due::At(cx.now.plus(AFTER))
        } else if cx.unix().is_none() || !self.has_room(cx.me, len) {
            Due::At(cx.now.plus(LATER))
        } else {
            Due::Now
        }
    }

    /// Stores the envelope in the scratch buffer, which carries a message of this node. Spec CUS-3.
    pub(crate) fn deposit(
        &mut self,
        cx: &mut Context<'_>,
        message: &Message,
        sealed: &Sealed,
    ) -> Deposit {
        let (dst, expiry) = (message.contact.handle, message.expiry);
        let (id, reference) = (message.id, sealed.id.reference());
        let Some(end) = cx.clock.when(u64::from(expiry)) else {
            return Deposit::NoRoom;
        };
        let envelope = cx.scratch.get(..sealed.len).unwrap_or_default();
        let Ok(Some(commit)) = Envelope::parse(envelope).map(|envelope| envelope.body.commit())
        else {
            return Deposit::Impossible;
        };
        let place = place_of(dst, expiry);
        let new = NewItem {
            reference,
            place,
            dst,
            expiry,
            commit,
            envelope,
            source: cx.me,
            weight: FULL_WEIGHT,
            own: Some((id, sealed.secret)),
            ample: true,
            end,
            since: cx.now,
        };
        if !self.put(&new, forgets(cx.config, &mut cx.out)) {
            return Deposit::NoRoom;
        }
        persist(cx, reference);
        // The deposits of a burst share a turn.
        let large = self.place_at(place).is_some_and(|place| place.is_large(cx));
        self.plan_turn(cx, place, if large { ROUND_STEP } else { Span::ZERO });
        Deposit::Made
    }

    /// Drops a message's deposited envelope after its expiry moved, so that it is deposited again.
    pub(crate) fn withdraw(&mut self, cx: &mut Context<'_>, id: MessageId) {
        let deposited = self.own_deposit(id).map(|proof| proof.reference);
        let item = deposited.and_then(|reference| self.items.find(&reference.0));
        let gone = item.and_then(|idx| self.forget(idx));
        let mut forget = forgets(cx.config, &mut cx.out);
        gone.into_iter().for_each(&mut forget);
    }

    /// Tells the holders of a settled message that they may delete it.
    pub(crate) fn on_settled(
        &mut self,
        cx: &mut Context<'_>,
        ring: &mut ring::Tables<'_>,
        id: MessageId,
    ) {
        let proof = self.own_deposit(id);
        if let Some(place) = proof.and_then(|proof| self.mark_proven(cx, proof)) {
            self.tell_soon(cx, ring, place);
        }
    }
}
