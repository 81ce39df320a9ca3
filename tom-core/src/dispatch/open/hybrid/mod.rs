//! Messages wait for a pair key, `session` seals them under it, and `delivery` carries the exchange. Spec: hybrid.

mod healing;
mod key_exchange;
mod letters;

use crate::api::Policy;
use crate::bounded::Idx;
use crate::context::{Arrival, Context, Fault, Step, Trace};
use crate::crypto::{self, Suite};
use crate::delivery::{Messages, Purpose, Receipt, RetryCause, STORE_AGAIN, Settled};
use crate::dispatch::door::Hybrid;
use crate::dispatch::post::Post;
use crate::dispatch::{World, flow, ports};
use crate::error::{DropReason, Refusal};
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey};
use crate::open::Network;
use crate::open::hybrid::{
    Answer, Choice, Ends, Errand, Letter, NoKeyCause, PATIENCE, Pad, Pair, Reply, Wish, question,
};
use crate::session::{ContactRef, Cover, SealRequest, Sealing};
use crate::time::{Instant, Span};
use crate::wire::{Class, ContentHead, ContentKind, MessageId, Reference};

/// A hybrid message that has no proof after this time may have reached a node that cannot read it. Spec HYB-15.
const SILENCE: Span = Span::from_secs(5);
/// About how long storage takes for a record.
const STORING: Span = Span::from_millis(250);

/// The body of a content that is a PAD.
fn pad_body(content: &[u8]) -> Option<&[u8]> {
    let (head, body) = ContentHead::parse(content).ok()?;
    (head.kind == ContentKind::Pad).then_some(body)
}

impl<K: Keys, C: Suite> Hybrid for World<'_, K, C> {
    fn with_pair_key(&mut self, request: SealRequest, is_mail: bool) -> SealRequest {
        let Some(cover) = request.cover.with_policy() else {
            return request;
        };
        let mut request = SealRequest {
            cover: request.cover.with(Sealing::Unsealed),
            ..request
        };
        if let Some(cover) = request.cover.get_mut().filter(|cover| cover.was_classical) {
            let now = self.cx.now;
            let reads_mark = self
                .key_exchange(request.contact)
                .with_pair(Policy::Any, |it| it.reads_mark(now));
            cover.is_marked = reads_mark == Some(true);
        }
        if !is_mail && self.session.has_hybrid_session(&self.cx, request.contact) {
            return request;
        }
        match self.key_exchange(request.contact).choose(cover, is_mail) {
            Choice::Hybrid(key) => request.pair_key = IfHeap::new(Some(key)),
            Choice::Classical => {}
            Choice::Wait(_) => request.cover = request.cover.with(Sealing::AwaitsKey),
        }
        request
    }

    fn ask_for_key_if_due(&mut self, idx: Idx) {
        let Some(message) = self.delivery.outbox.get(idx) else {
            return;
        };
        let cover = message.cover.with_policy();
        let Some(cover) = cover.filter(|cover| cover.sealing != Sealing::Exchange) else {
            return;
        };
        let silence = SILENCE.plus(self.slow_paths().exchange_slack(message.contact));
        let is_unproven = message.sends > 1 && self.cx.now.since(message.accepted) >= silence;
        if is_unproven || cover.sealing != Sealing::InHybridSession {
            let at = message.contact;
            let wish = self.key_exchange(at).wish(cover, false);
            self.ask_for(at, wish, is_unproven);
        }
    }

    fn note_full(&mut self, at: ContactRef) {
        let now = self.cx.now;
        (self.key_exchange(at)).with_pair(Policy::Any, |pair| pair.note_full(now));
    }

    fn ask_sender(&mut self, at: ContactRef) {
        let sender = ports::admission(self).zip(self.session.contacts.get(at));
        let is_blocked = sender.is_some_and(|(door, contact)| door.is_blocked(&contact.key));
        if is_blocked || !self.key_exchange(at).begin() {
            return;
        }
        let cover = Cover {
            policy: Some(Policy::Require),
            ..Cover::default()
        };
        let wish = self.key_exchange(at).wish(cover, false);
        self.ask_for(at, wish, true);
    }

    fn apply_pair_key(&mut self, idx: Idx) -> bool {
        let Some((at, cover)) = self.delivery.outside_hybrid_session(idx) else {
            let overdue = self.delivery.overdue_pad(self.cx.now, idx, PATIENCE);
            return overdue.is_some_and(|(at, id)| self.key_exchange(at).cancel_if_question(id));
        };
        let choice = self.key_exchange(at).choose(cover, false);
        let Some(message) = self.delivery.outbox.get_mut(idx) else {
            return false;
        };
        let is_outdated = match choice {
            Choice::Wait(wait) if !message.is_sealed() => {
                message.cover = message.cover.with(Sealing::AwaitsKey);
                self.delivery.wake_at(&self.cx, idx, wait);
                self.key_exchange(at).avoid_head_of_line_blocking(idx);
                return true;
            }
            _ if !message.is_sealed() => cover.sealing == Sealing::AwaitsKey,
            Choice::Hybrid(key) => cover.sealing != Sealing::UnderKey(key.serial),
            Choice::Classical => cover.sealing != Sealing::Classical,
            Choice::Wait(_) => true,
        };
        if !is_outdated {
            return false;
        }
        // No RESP will come, and at the limit of pending handshakes the new SEAL would offer none.
        if let Some(offer) = self.session.pending.find(&message.reference.0) {
            self.session.drop_pending(offer);
        }
        if !self.reseal(idx) {
            self.delivery.wake_at(&self.cx, idx, STORE_AGAIN);
        }
        true
    }

    fn mail_waits_for(&mut self, idx: Idx) -> Option<Span> {
        let message = self.delivery.outbox.get(idx)?;
        let cover = message.cover.with_policy()?;
        let at = message.contact;
        let is_sealed = message.is_sealed();
        let choice = self.key_exchange(at).choose(cover, true);
        let message = self.delivery.outbox.get_mut(idx)?;
        message.cover.get_mut()?.mail_awaits_key = matches!(choice, Choice::Wait(_));
        match choice {
            Choice::Wait(wait) => {
                self.key_exchange(at).offer_after(Span::ZERO);
                Some(wait)
            }
            Choice::Classical if !cover.was_classical => {
                let is_storing = self.delivery.note_classical(&mut self.cx, idx);
                // Its hybrid envelope lacks the mark. Spec HYB-26.
                let is_replaced = is_sealed && self.reseal(idx);
                (is_storing || is_replaced).then_some(STORING)
            }
            Choice::Hybrid(_) | Choice::Classical => None,
        }
    }

    fn is_mail_as_secret(&mut self, idx: Idx) -> bool {
        let message = self.delivery.outbox.get(idx);
        let covered = message.and_then(|it| Some((it.contact, it.cover.with_policy()?)));
        covered.is_none_or(
            |(at, cover)| match self.key_exchange(at).choose(cover, true) {
                Choice::Hybrid(_) => true,
                Choice::Classical => cover.was_classical,
                Choice::Wait(_) => false,
            },
        )
    }

    fn claims_no_key(&mut self, reference: Reference) -> bool {
        // A withdrawn envelope has been dealt with. Spec CUS-12.
        let is_withdrawn = (self.open.custody()).is_some_and(|it| it.has_withdrawn(reference));
        if is_withdrawn {
            return true;
        }
        let (contacts, delivery) = (&self.session.contacts, &self.delivery);
        self.open
            .on_refused_mail(&mut self.cx, contacts, delivery, reference)
            .is_some()
    }

    fn defers_unreadable(&mut self, arrival: Arrival, bytes: &[u8], trace: &Trace) -> Option<Step> {
        let now = self.cx.now;
        let admission = ports::admission(self);
        let hybrid = self.open.hybrid()?;
        let sender = hybrid.state.unreadable_from.take()?;
        let signs = [false, true].map(|sign| sender.with_sign(sign));
        if admission.is_some_and(|door| signs.iter().any(|key| door.is_blocked(key))) {
            return None;
        }
        if hybrid.awaits_ciphertext(now, &sender)
            && hybrid.state.early.keep(now, sender, arrival, bytes, trace)
        {
            return Some(Ok(None));
        }
        let awaits_reply = hybrid.pair(&sender).is_some_and(Pair::awaits_reply);
        if let Some(mut letters) = self.letters() {
            letters.on_unreadable(&sender);
        }
        // NO_KEY would make a holder wipe mail that has only overtaken the reply.
        let mut hybrid = self.open.hybrid().filter(|_| awaits_reply)?;
        hybrid.pair_mut(&sender)?.is_doubted = true;
        hybrid.plan(&sender, Errand::Ask, now);
        Some(Err(DropReason::BadSeal.into()))
    }

    fn open_early_seals(&mut self, from: ContactRef) {
        while self.cx.out.has_room()
            && let Some(contact) = self.session.contacts.get(from)
            && let Some(hybrid) = self.open.hybrid()
            && !hybrid.awaits_ciphertext(self.cx.now, &contact.key)
            && let Some(mut seal) = hybrid.state.early.take_from(&contact.key)
        {
            let step = self.on_seal(seal.arrival, &mut seal.bytes, &seal.trace);
            zeroize::Zeroize::zeroize(seal.bytes.as_mut_slice());
            if let Err(Fault::Dropped(reason)) = step {
                self.cx.stats.count(reason);
            }
        }
    }

    fn is_exchange(&self, content: &[u8]) -> bool {
        self.cx.config.policy().is_some() && pad_body(content).and_then(Pad::parse).is_some()
    }

    fn has_answered_exchange(&mut self, peer: &PublicKey) -> bool {
        self.open.hybrid().is_some_and(|hybrid| {
            hybrid.pair(peer).is_some_and(Pair::has_answered) || hybrid.has_bare_pin(peer)
        })
    }

    fn heeds_no_key(&mut self, idx: Idx) -> bool {
        let Some((at, cover)) = self.delivery.outside_hybrid_session(idx) else {
            let message = self.delivery.outbox.get(idx);
            return message.is_none_or(|message| message.purpose != Purpose::Exchange);
        };
        let Sealing::UnderKey(serial) = cover.sealing else {
            return true;
        };
        let now = self.cx.now;
        let message = self.delivery.outbox.get(idx);
        let sent = message.and_then(|message| message.sent).unwrap_or(now);
        let cause = self
            .key_exchange(at)
            .with_pair(Policy::Any, |pair| pair.on_no_key(serial, sent, now));
        self.ask_for_key_if_due(idx);
        match cause {
            Some(NoKeyCause::Early { is_confirmed: true }) => {
                self.delivery.wake_at(&self.cx, idx, Span::ZERO);
            }
            Some(NoKeyCause::Early { .. } | NoKeyCause::Doubted) => {
                self.delivery.repeat_at_next_key(idx)
            }
            Some(NoKeyCause::Outdated) | None => {}
        }
        matches!(cause, Some(NoKeyCause::Doubted))
    }

    fn on_exchange(&mut self, receipt: &mut Receipt, content: &[u8]) -> Result<(), DropReason> {
        let at = receipt.contact;
        let body = pad_body(content);
        if let Some(letter) = body.and_then(|body| Letter::parse(body, receipt.arrival.head.expiry))
        {
            return self.on_letter(at, letter);
        }
        let pad = body.and_then(Pad::parse);
        let Some((pad, contact)) = pad.zip(self.session.contacts.get(at)) else {
            return Ok(());
        };
        let peer = contact.key;
        let ends = Ends {
            own: self.me.public,
            peer: &peer,
            is_chosen: contact.chosen,
            max_strangers: self.delivery.max_strangers(),
        };
        let slack = self.slow_paths().exchange_slack(at);
        let before = self.open.current_key(self.cx.now, &peer);
        let link = self.cx.out.link(receipt.arrival.link);
        // The exchange would take minutes of airtime, so it answers as a classical node does. Spec HYB-19.
        let declines = matches!(pad, Pad::Question { insists: false })
            && before.is_none()
            && self.cx.config.hybrid != Some(Policy::Require)
            && link.is_some_and(|link| link.is_scarce());
        let Some(mut hybrid) = self.open.hybrid().filter(|_| !declines) else {
            return Ok(());
        };
        let mut answer = Answer::default();
        hybrid.allow_slack(&peer, slack);
        let outcome = hybrid.on_pad::<C>(&mut self.cx, ends, pad, &mut answer);
        // A question makes the entry.
        hybrid.allow_slack(&peer, slack);
        crypto::scrub();
        receipt.secret = receipt.secret.filter(|_| answer.is_acknowledged);
        for id in answer.outdated {
            self.delivery
                .cancel_pad(&mut self.cx, &mut self.session, id);
        }
        if let Some(reply) = answer.reply {
            self.post_reply(peer, &reply);
        }
        if self.open.current_key(self.cx.now, &peer) != before {
            self.key_changed(at);
        }
        outcome
    }

    fn on_exchange_proven(&mut self, settled: &Settled) {
        let at = settled.contact;
        let Some(peer) = self.session.contacts.get(at).map(|contact| contact.key) else {
            return;
        };
        let hybrid = self.open.hybrid();
        if hybrid.is_some_and(|mut hybrid| hybrid.on_proof(&mut self.cx, &peer, settled.id)) {
            self.key_changed(at);
        }
    }

    fn set_pin(&mut self, peer: &PublicKey, is_pinned: bool) -> Step {
        if !self.cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        if let Some(mut hybrid) = self.open.hybrid() {
            if is_pinned {
                hybrid.pin(&mut self.cx, peer);
            } else {
                hybrid.unpin(&mut self.cx, peer);
            }
        }
        if let Some(at) = self.session.contacts.find(peer) {
            self.key_changed(at);
        }
        Ok(None)
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Sends a question, if one is due.
    fn ask_for(&mut self, at: ContactRef, wish: Wish, is_unproven: bool) {
        let (now, unix) = (self.cx.now, self.cx.unix().unwrap_or_default());
        let due = |pair: &mut Pair| {
            let is_due = wish.has_link && pair.must_ask(wish, is_unproven, now, unix);
            is_due.then(|| question(pair.must_be_hybrid(wish)))
        };
        let body = self.key_exchange(at).with_pair(wish.policy, due).flatten();
        let peer = self.session.contacts.get(at).map(|contact| contact.key);
        let Some((body, peer)) = body.zip(peer) else {
            return;
        };
        let id = self.post_pad(peer, body);
        let earlier = self
            .key_exchange(at)
            .with_pair(Policy::Any, |pair| pair.note_question(id, now));
        if let Some(earlier) = earlier.flatten() {
            self.delivery
                .cancel_pad(&mut self.cx, &mut self.session, earlier);
        }
    }

    fn post_pad(&mut self, to: PublicKey, body: &[u8]) -> Option<MessageId> {
        let life = self.open.hybrid()?.exchange_life(&to);
        let post = Post {
            to,
            kind: ContentKind::Pad,
            body,
            class: Class::Control,
            trace: false,
            lifetime: life.min(self.cx.config.max_lifetime()),
            purpose: Purpose::Exchange,
        };
        self.post(post).ok()
    }

    fn post_reply(&mut self, peer: PublicKey, reply: &Reply) {
        let pads = reply.pads.each_ref().map(|pad| self.post_pad(peer, pad));
        if let Some(mut hybrid) = self.open.hybrid() {
            hybrid.note_reply(&peer, reply, pads);
        }
    }

    /// Lets the messages to a contact choose again.
    fn key_changed(&mut self, at: ContactRef) {
        if let Some(contact) = self.session.contacts.get_mut(at) {
            contact.pairing = IfHeap::default();
            let peer = contact.key;
            self.open
                .take_back_envelopes(&mut self.cx, &mut self.delivery, at, &peer);
        }
        flow::session_ready(self, at);
        // What got NO_KEY needs no session now.
        self.delivery.session_ready(&self.cx, at, true);
        self.delivery
            .retry_for(&self.cx, at.handle, RetryCause::Route);
        if let Some(custody) = self.open.custody() {
            custody.state.deposit_at = Some(self.cx.now);
        }
    }
}

impl Network<'_> {
    /// The serial number of the key under which messages to a peer are sealed.
    fn current_key(&mut self, now: Instant, peer: &PublicKey) -> Option<u8> {
        self.hybrid()?.pair(peer)?.serial(now)
    }

    /// Takes what was sealed before the current key out of the links' queues and out of custody. Spec HYB-12.
    fn take_back_envelopes(
        &mut self,
        cx: &mut Context<'_>,
        delivery: &mut Messages<'_>,
        at: ContactRef,
        peer: &PublicKey,
    ) {
        let Some(serial) = self.current_key(cx.now, peer) else {
            return;
        };
        let status = self.hybrid().and_then(|pairs| pairs.status(cx.now, peer));
        let is_pinned = status.is_some_and(|pair| pair.is_pinned);
        delivery.unqueue_outdated(cx, at, serial, |cx, id| {
            if is_pinned && let Some(mut custody) = self.custody() {
                custody.withdraw(cx, id);
            }
        });
    }
}
