//! The ML-KEM (FIPS 203) exchange with one contact, as its messages see it: which key they get, and whether they wait
//! for one. Spec: hybrid, "Sending".

use crate::api::Policy;
use crate::bounded::Idx;
use crate::context::Context;
use crate::delivery::Messages;
use crate::dispatch::World;
use crate::flow::{IfHeap, SendQueue};
use crate::open::hybrid::{Answer, Choice, Ends, LIFE, Pair, Pairs, Wish};
use crate::session::{ContactRef, Cover, Pairing, Sessions};
use crate::time::Span;
use crate::wire::MessageId;

/// A contact's pair, with the sessions and the outbox. It may cancel a PAD, but seals and sends none.
pub(in crate::dispatch::open) struct KeyExchange<'b, 'a> {
    cx: &'b mut Context<'a>,
    session: &'b mut Sessions<'a>,
    delivery: &'b mut Messages<'a>,
    /// `None`: the node is classical.
    pairs: Option<Pairs<'b>>,
    contact: ContactRef,
    /// What a slow path adds to the timeouts.
    slack: Span,
}

impl<'a, K, C> World<'a, K, C> {
    #[inline]
    pub(in crate::dispatch::open) fn key_exchange(
        &mut self,
        contact: ContactRef,
    ) -> KeyExchange<'_, 'a> {
        let slack = self.slow_paths().exchange_slack(contact);
        KeyExchange {
            cx: &mut self.cx,
            session: &mut self.session,
            delivery: &mut self.delivery,
            pairs: self.open.hybrid(),
            contact,
            slack,
        }
    }
}

impl KeyExchange<'_, '_> {
    pub(super) fn wish(&self, cover: Cover, is_mail: bool) -> Wish {
        let has_link = !self.cx.out.links.is_empty();
        // One that wants a key asks for it. Spec DEV-17.
        let is_slow = has_link && self.cx.out.lacks_fast_link()
            || crate::flow::calls_in(&self.session.contacts, self.contact);
        // A node that roams may meet a carrier for only a moment.
        let roams = self.cx.config.open.is_some_and(|open| open.roaming);
        let is_hopeless = is_slow || roams && !has_link;
        Wish {
            policy: cover.policy.unwrap_or(Policy::Any),
            may_wait: !cover.was_classical && !is_hopeless,
            is_mail,
            has_link,
            is_slow,
        }
    }

    /// Runs `work` on the pair of the contact. A message that wants no key makes no entry.
    pub(super) fn with_pair<T>(
        &mut self,
        policy: Policy,
        work: impl FnOnce(&mut Pair) -> T,
    ) -> Option<T> {
        let contact = self.session.contacts.get(self.contact)?;
        let pairs = self.pairs.as_mut()?;
        let is_known = || pairs.pair(&contact.key).is_some() || pairs.has_bare_pin(&contact.key);
        if policy == Policy::Any && !is_known() {
            return None;
        }
        let pair = pairs.obtain(self.cx, &contact.key, contact.chosen)?;
        pair.slack = self.slack;
        Some(work(pair))
    }

    /// Chooses the key that a message is sealed under, or how long it waits for one. Spec HYB-9, HYB-11.
    pub(super) fn choose(&mut self, cover: Cover, is_mail: bool) -> Choice {
        let (now, wish) = (self.cx.now, self.wish(cover, is_mail));
        let look = |pair: &mut Pair| (pair.choose(wish, now), pair.serial(now).is_some());
        let (choice, has_key) = match self.with_pair(wish.policy, look) {
            Some(found) => found,
            None if wish.policy == Policy::Require || self.has_bare_pin() => {
                (Choice::Wait(LIFE), false)
            }
            None => (Choice::Classical, false),
        };
        if let Some(contact) = self.session.contacts.get_mut(self.contact) {
            let is_chosen = contact.chosen;
            contact.pairing = IfHeap::new(Pairing { has_key, is_chosen });
        }
        match choice {
            // No question can leave, and a new link wakes the message.
            Choice::Wait(_) if !wish.has_link => Choice::Wait(LIFE),
            Choice::Hybrid(_) | Choice::Classical | Choice::Wait(_) => choice,
        }
    }

    fn has_bare_pin(&self) -> bool {
        let both = self
            .pairs
            .as_ref()
            .zip(self.session.contacts.get(self.contact));
        both.is_some_and(|(pairs, contact)| pairs.has_bare_pin(&contact.key))
    }

    /// Returns false if the contact is a stranger, and those have their share. Spec HYB-18.
    pub(super) fn begin(&mut self) -> bool {
        let Some(contact) = self.session.contacts.get(self.contact) else {
            return false;
        };
        let ends = Ends {
            own: self.cx.public,
            peer: &contact.key,
            is_chosen: contact.chosen,
            max_strangers: self.delivery.max_strangers(),
        };
        let (now, mut answer) = (self.cx.now, Answer::default());
        let pairs = self.pairs.as_mut();
        let has_room =
            pairs.is_some_and(|pairs| pairs.begin_exchange(now, ends, &mut answer).is_ok());
        for id in answer.outdated {
            self.delivery.cancel_pad(self.cx, self.session, id);
        }
        has_room
    }

    /// Cancels a PAD if it is the open question. Returns whether it was. Spec HYB-28.
    pub(super) fn cancel_if_question(&mut self, id: MessageId) -> bool {
        let question = self.with_pair(Policy::Any, |pair| pair.question.id());
        let is_question = question.flatten() == Some(id);
        if is_question {
            self.delivery.cancel_pad(self.cx, self.session, id);
        }
        is_question
    }

    /// A command that needs a key which its device cannot make must not hold up the others. Spec DEV-2.
    pub(super) fn avoid_head_of_line_blocking(&mut self, idx: Idx) -> Option<()> {
        let (now, lane) = (self.cx.now, self.delivery.outbox.get(idx)?.lane());
        SendQueue::of(self.delivery, &mut self.session.contacts, lane)
            .filter(SendQueue::is_for_small_device)?;
        let status = self.with_pair(Policy::Any, |pair| pair.status(now))?;
        let mut queue = SendQueue::of(self.delivery, &mut self.session.contacts, lane)
            .filter(|_| status.is_classical)?;
        queue.exempt(now, idx);
        Some(())
    }

    /// Plans an offer by mail, if one is due. Spec LET-2.
    pub(super) fn offer_after(&mut self, wait: Span) -> Option<()> {
        let peer = &self.session.contacts.get(self.contact)?.key;
        self.pairs.as_mut()?.plan_offer(self.cx, peer, wait);
        Some(())
    }

    /// Extends the timeouts of an exchange that may be under way already.
    pub(in crate::dispatch::open) fn update_slack(&mut self) -> Option<()> {
        let peer = &self.session.contacts.get(self.contact)?.key;
        self.pairs.as_mut()?.allow_slack(peer, self.slack);
        Some(())
    }
}
