//! This node gives its unproven messages to holders. Spec CUS-3.

use super::burst::ROUND_STEP;
use super::gateway::wait_for_proof;
use super::persist::{forgets, persist};
use super::reach::lacks_holders;
use super::{Custody, LETTERS, NewItem, Reach};
use crate::context::Context;
use crate::delivery::{Message, Phase, Purpose, SEAL_OVERHEAD};
use crate::flow::IfHeap;
use crate::open::accounts::FULL_WEIGHT;
use crate::session::Sealed;
use crate::time::{Instant, Span};
use crate::wire::open::{Prekey, place_of};
use crate::wire::{Class, Envelope, Head, MessageId};

/// A message goes into custody if it is unproven after this long. Spec CUS-3.
const AFTER: Span = Span::from_secs(5);
/// The same if the recipient seems to be away, or this node is a phone, which may sleep at any moment. Spec CUS-27.
const EARLY: Span = Span::from_secs(1);
const PHONE_SERVICE: u8 = 2;
/// The delay before retrying a deposit that found no room.
pub(crate) const LATER: Span = Span::from_secs(30);

/// How soon a message that is in a hurry looks for its record again.
const STORING: Span = Span::from_millis(50);

/// The key to which an envelope of this node is sealed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SealedTo {
    Identity,
    /// The prekey that was created at this time.
    Prekey(u32),
    /// It was sealed before a restart.
    UnknownPrekey,
}

#[cfg(feature = "hybrid")]
impl SealedTo {
    /// Whether it may be a lost prekey that a new envelope, to the one created at `current`, would avoid.
    pub(crate) fn differs_from(self, current: Option<u32>) -> bool {
        self != Self::Identity && Some(self) != current.map(Self::Prekey)
    }
}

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

/// No envelope of this message is longer.
fn sealed_len(message: &Message) -> u32 {
    message.envelope.len().saturating_add(SEAL_OVERHEAD as u32)
}

fn is_phone(cx: &Context<'_>) -> bool {
    let open = cx.config.open.as_ref();
    open.is_some_and(|open| open.service == PHONE_SERVICE)
}

/// Whether a message has a reason to go into custody before the usual wait is over. Spec CUS-27.
pub(crate) fn is_urgent(cx: &Context<'_>, message: &Message) -> bool {
    (message.had_no_route.is_set() || is_phone(cx))
        && message.purpose == Purpose::Application
        && cx.now < message.accepted.plus(AFTER)
}

impl Custody<'_> {
    /// Schedules the deposit of a new message, in case no proof comes.
    pub(crate) fn deposit_soon(&mut self, cx: &Context<'_>) {
        let wait = if is_phone(cx) { EARLY } else { AFTER };
        self.deposit_by(cx, cx.now.plus(wait));
    }

    /// A relay has found no way for a message of this node.
    pub(crate) fn on_no_route(&mut self, cx: &Context<'_>, message: &mut Message) {
        if !message.had_no_route.is_set() {
            message.had_no_route = IfHeap::new(true);
            self.deposit_by(cx, cx.now.max(message.accepted.plus(EARLY)));
        }
    }

    fn deposit_by(&mut self, cx: &Context<'_>, at: Instant) {
        if lacks_holders(cx) {
            return;
        }
        let deposit_at = &mut self.state.deposit_at;
        *deposit_at = Some(deposit_at.map_or(at, |deposit_at| deposit_at.min(at)));
    }

    /// Spec CUS-19.
    pub(crate) fn is_hurried(&self, message: &Message) -> bool {
        Some(message.accepted) <= self.state.hurried_at
    }

    /// Whether it is time to give a message to holders. Spec CUS-3.
    pub(crate) fn deposit_due(&self, cx: &Context<'_>, message: &Message, is_early: bool) -> Due {
        // Session requests and candidates are useless to an offline node, unlike read receipts.
        let fleeting = message.purpose.is_protocol() && message.class == Class::Control;
        let over = (cx.unix()).is_some_and(|unix| u64::from(message.expiry) <= unix);
        if message.purpose.is_live() {
            return Due::Done;
        }
        if fleeting || over || self.keeps(message.id) {
            return Due::Done;
        }
        if message.direct_only(cx) || message.is_life_in_doubt() || message.awaits_second_clock(cx)
        {
            return Due::Done;
        }
        // A link to a holder asks for another look. Spec CUS-24.
        if lacks_holders(cx) {
            return Due::Done;
        }
        let wait = match wait_for_proof(cx, message) {
            Some(Span::ZERO) => Span::ZERO,
            Some(wait) => AFTER.max(wait),
            None if is_early => EARLY.max(message.patience(cx)),
            None => AFTER.max(message.patience(cx)),
        };
        let due = message.accepted.plus(wait);
        let len = sealed_len(message);
        if due > cx.now && !self.is_hurried(message) {
            Due::At(due)
        } else if message.phase() == Phase::Storing {
            Due::At(cx.now.plus(if due > cx.now { STORING } else { AFTER }))
        } else if cx.unix().is_some()
            && (self.has_room(cx.me, len) || self.rival_of(cx, message).is_some())
        {
            Due::Now
        } else {
            Due::At(cx.now.plus(LATER))
        }
    }

    /// The message that has to give its room to this one. Spec CUS-20.
    fn rival_of(&self, cx: &Context<'_>, message: &Message) -> Option<MessageId> {
        let len = sealed_len(message);
        if !cx.config.has_windows() || self.has_room(cx.me, len) {
            return None;
        }
        self.displaced_by(place_of(message.contact.handle, message.expiry), len)
    }

    /// Stores the envelope in the scratch buffer, which carries a message of this node. Spec CUS-3.
    pub(crate) fn deposit(
        &mut self,
        cx: &mut Context<'_>,
        message: &Message,
        sealed: &Sealed,
        prekey: Option<Prekey>,
    ) -> Deposit {
        while cx.out.has_room()
            && let Some(rival) = self.rival_of(cx, message)
        {
            self.withdraw(cx, rival);
            self.deposit_soon(cx);
        }
        let deposit = self.put_sealed(cx, sealed, Some(message.id));
        if let Some((mine, prekey)) = self.mine.by_key_mut(&message.id.0).zip(prekey) {
            mine.prekey = SealedTo::Prekey(prekey.created);
        }
        deposit
    }

    /// Stores the envelope in the scratch buffer. Without `id` it is a letter.
    fn put_sealed(
        &mut self,
        cx: &mut Context<'_>,
        sealed: &Sealed,
        id: Option<MessageId>,
    ) -> Deposit {
        let reference = sealed.id.reference();
        let envelope = cx.scratch.get(..sealed.len).unwrap_or_default();
        let parsed = Envelope::parse(envelope).map(|it| (it.head, it.body.commit()));
        let Ok((Head { dst, expiry, .. }, Some(commit))) = parsed else {
            return Deposit::Impossible;
        };
        let Some(end) = cx.clock.when(u64::from(expiry)) else {
            return Deposit::NoRoom;
        };
        let place = place_of(dst, expiry);
        let new = NewItem {
            reference,
            place,
            dst,
            expiry,
            commit,
            envelope,
            source: id.map_or(LETTERS, |_| cx.me),
            weight: FULL_WEIGHT,
            own: id.map(|id| (id, sealed.secret)),
            ample: true,
            end,
            since: cx.now,
        };
        if !self.put(&new, forgets(cx.config, &mut cx.out)) {
            return Deposit::NoRoom;
        }
        if id.is_some() {
            self.open_list(cx, reference);
        }
        persist(cx, reference);
        // The deposits of a burst share a turn.
        let large = self.place_at(place).is_some_and(|place| place.is_large(cx));
        self.plan_turn(cx, place, if large { ROUND_STEP } else { Span::ZERO });
        Deposit::Made
    }

    /// Tells the holders of a proven message that they may delete it.
    pub(crate) fn on_settled(
        &mut self,
        cx: &mut Context<'_>,
        reach: &mut Reach<'_>,
        id: MessageId,
    ) {
        self.forget_replaced(cx, id);
        let proof = self.own_deposit(id);
        if let Some(place) = proof.and_then(|proof| self.mark_proven(cx, proof)) {
            self.tell_soon(cx, reach, place);
        }
    }
}

#[cfg(feature = "hybrid")]
impl Custody<'_> {
    /// Spec LET-8.
    pub(crate) fn can_mail_letter(&self, cx: &Context<'_>) -> bool {
        const LONGEST_LETTER: u32 = 1_350;
        self.has_room(LETTERS, LONGEST_LETTER) && !crate::neighbour::clocks::is_contradicted(cx)
    }

    /// Stores the letter in the scratch buffer. Spec LET-1.
    pub(crate) fn deposit_letter(&mut self, cx: &mut Context<'_>, sealed: &Sealed) {
        self.put_sealed(cx, sealed, None);
    }

    /// Notes that an envelope of this node was unreadable. Returns its entry as it was before.
    pub(crate) fn note_refused(
        &mut self,
        reference: crate::wire::Reference,
    ) -> Option<super::OwnDeposit> {
        let id = self.items.by_key(&reference.0)?.own?;
        let mine = self.mine.by_key_mut(&id.0)?;
        let before = mine.clone();
        mine.is_refused = true;
        Some(before)
    }
}
