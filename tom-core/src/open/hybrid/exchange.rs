//! The exchanges that are under way. Two nodes may ask each other at once, so each entry has room for both parts.
//! Spec: hybrid, "The exchange".

use zeroize::Zeroizing;

use super::pad::{self, Body, Half, Halves};
use super::state::{Ciphertext, Offer, SentHalves};
use super::{EXCHANGES, LIFE, Pad, Pair, Pairs, record};
use crate::context::Context;
use crate::crypto::Suite;
use crate::crypto::kem::{self, KEY_LEN};
use crate::egress::LocalJob;
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
use crate::wire::MessageId;

/// A peer gets one new encapsulation key in this time. Spec HYB-18.
const ANSWER_EVERY: Span = Span::from_millis(250);
/// A stranger's exchange that has stood still for so long makes room for another's.
const STALLED: Span = Span::from_secs(2);
/// The PAD is not remembered, so that a later copy can find room.
const NO_ROOM: DropReason = DropReason::RateLimited;

#[derive(Clone, Debug)]
pub(crate) struct Exchange {
    peer: PublicKey,
    is_chosen: bool,
    /// When its last question or half of a key came.
    moved: Instant,
    /// What has come of the key that this node has asked for.
    their_key: Halves<KEY_LEN>,
    ciphertext: Ciphertext,
    offer: Offer,
    /// The halves of the last offer. They are repeated until they are proven, even if its ciphertext comes first.
    offer_halves: SentHalves,
}

keyed! { Exchange, |exchange| -> [u8; 32] { *exchange.peer.as_bytes() } }

/// Between whom a PAD has passed.
#[derive(Clone, Copy)]
pub(crate) struct Ends<'a> {
    pub(crate) own: &'a PublicKey,
    pub(crate) peer: &'a PublicKey,
    pub(crate) is_chosen: bool,
    /// For how many strangers' exchanges the outbox has room.
    pub(crate) max_strangers: usize,
}

/// Two PADs to send.
pub(crate) struct Reply {
    pub(crate) pads: [Body; 2],
    /// The serial number of the pair key, if they carry its ciphertext.
    serial: Option<u8>,
}

/// What to do about a PAD of the exchange.
#[derive(Default)]
pub(crate) struct Answer {
    pub(crate) is_acknowledged: bool,
    pub(crate) reply: Option<Reply>,
    /// This node's PADs that need not be repeated: those of an exchange that made room, and those that are replaced.
    pub(crate) outdated: heapless::Vec<MessageId, 8>,
}

impl Answer {
    fn outdate(&mut self, pads: impl IntoIterator<Item = Option<MessageId>>) {
        for id in pads.into_iter().flatten() {
            let _always_fits = self.outdated.push(id);
        }
    }
}

impl Pairs<'_> {
    /// Handles a PAD. One that is not expected gets neither a reply nor an ACK.
    pub(crate) fn on_pad<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        ends: Ends<'_>,
        pad: Pad<'_>,
        answer: &mut Answer,
    ) -> Result<(), DropReason> {
        let now = cx.now;
        match pad {
            Pad::Question { .. } => {
                self.begin_exchange(now, ends, answer)?;
                self.on_question::<C>(cx, ends, answer).ok_or(NO_ROOM)?;
            }
            Pad::Key(half) if self.awaits_answer(now, ends.peer) => {
                self.begin_exchange(now, ends, answer)?;
                answer.is_acknowledged = self.on_key::<C>(cx, ends, half, answer).is_some();
            }
            Pad::Key(_) => {}
            Pad::Ciphertext(half) => {
                answer.is_acknowledged = self.on_ciphertext::<C>(cx, ends, half).is_some();
            }
        }
        Ok(())
    }

    fn awaits_answer(&self, now: Instant, peer: &PublicKey) -> bool {
        self.pair(peer)
            .is_some_and(|pair| pair.question.awaits_key(now, pair.exchange_life()))
    }

    pub(crate) fn awaits_ciphertext(&self, now: Instant, peer: &PublicKey) -> bool {
        let exchange = self.exchanges.by_key(peer.as_bytes());
        let age = exchange.and_then(|exchange| exchange.offer.age(now));
        age.is_some_and(|age| age < self.exchange_life(peer))
    }

    pub(crate) fn exchange_life(&self, peer: &PublicKey) -> Span {
        self.pair(peer).map_or(LIFE, Pair::exchange_life)
    }

    pub(crate) fn allow_slack(&mut self, peer: &PublicKey, slack: Span) {
        if let Some(pair) = self.pair_mut(peer) {
            pair.slack = slack;
        }
    }

    /// Answers with a fresh encapsulation key. `None`: there is no room, or the peer asks too often. Spec HYB-5.
    fn on_question<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        ends: Ends<'_>,
        answer: &mut Answer,
    ) -> Option<()> {
        let (now, peer) = (cx.now, ends.peer);
        self.obtain(cx, peer, ends.is_chosen)?;
        let keeps = self.promises(cx, peer);
        let exchange = self.exchanges.by_key_mut(peer.as_bytes())?;
        if exchange
            .offer
            .age(now)
            .is_some_and(|age| age < ANSWER_EVERY)
        {
            return None;
        }
        let seed = Zeroizing::new(self.state.rng.array());
        let key = kem::encapsulation_key(&seed);
        let hash = C::sha256(&[&key]);
        exchange.offer.make(seed, hash, now);
        answer.outdate(core::mem::take(&mut exchange.offer_halves));
        answer.reply = Some(Reply {
            pads: pad::key_pads(pad::key_id(&hash), keeps, &key),
            serial: None,
        });
        Some(())
    }

    /// With its second half, makes the pair key and its ciphertext. `None`: the key is refused. Spec HYB-6, HYB-7.
    fn on_key<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        Ends { own, peer, .. }: Ends<'_>,
        half: Half<'_>,
        answer: &mut Answer,
    ) -> Option<()> {
        let exchange = self.exchanges.by_key_mut(peer.as_bytes())?;
        let Some(key) = exchange.their_key.add(half) else {
            return Some(());
        };
        let hash = C::sha256(&[&key]);
        if pad::key_id(&hash) != half.id {
            return None;
        }
        let random = Zeroizing::new(self.state.rng.array());
        let (ciphertext, shared) = kem::encapsulate(&key, &random)?;
        answer.outdate(exchange.ciphertext.give_up());
        let secret = kem::pair_key::<C>(&shared, [own, peer], &hash, &ciphertext);
        let keeps = self.promises(cx, peer);
        let pair = self.pair_mut(peer)?;
        let serial = pair.add(secret, half.terms, cx.unix()?, cx.now);
        answer.outdate([pair.question.close()]);
        self.store(cx, peer);
        let id = pad::ciphertext_id(&hash, &C::sha256(&[&ciphertext]));
        answer.reply = Some(Reply {
            pads: pad::ciphertext_pads(id, keeps, &ciphertext),
            serial: Some(serial),
        });
        Some(())
    }

    /// With its second half, derives the pair key. `None`: the half is not expected. Spec HYB-6, HYB-7.
    fn on_ciphertext<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        Ends { own, peer, .. }: Ends<'_>,
        half: Half<'_>,
    ) -> Option<()> {
        let life = self.exchange_life(peer);
        let exchange = self.exchanges.by_key_mut(peer.as_bytes())?;
        let offer = exchange.offer.key_for(half, cx.now, life)?;
        let Some(ciphertext) = offer.ciphertext.add(half) else {
            return Some(());
        };
        let shared = kem::decapsulate(&offer.seed, &ciphertext);
        let secret = kem::pair_key::<C>(&shared, [peer, own], &offer.hash, &ciphertext);
        exchange.offer.wipe();
        let pair = self.obtain(cx, peer, false)?;
        let serial = pair.add(secret, half.terms, cx.unix()?, cx.now);
        // Whoever has made the ciphertext has the key.
        self.confirm(cx, peer, serial);
        self.end_exchange_if_done(cx.now, peer);
        Some(())
    }

    /// Notes the messages that carry a reply. One that found no room is `None`.
    pub(crate) fn note_reply(&mut self, peer: &PublicKey, reply: &Reply, halves: SentHalves) {
        let Some(exchange) = self.exchanges.by_key_mut(peer.as_bytes()) else {
            return;
        };
        match reply.serial {
            Some(serial) => exchange.ciphertext.send(serial, halves),
            None => exchange.offer_halves = halves,
        }
    }

    /// The peer has proven one of this node's PADs. Returns whether that changes how messages are sealed.
    /// Spec HYB-4, HYB-10.
    pub(crate) fn on_proof(
        &mut self,
        cx: &mut Context<'_>,
        peer: &PublicKey,
        id: MessageId,
    ) -> bool {
        if let Some(pair) = self
            .pair_mut(peer)
            .filter(|pair| pair.question.id() == Some(id))
        {
            pair.note_classical();
            if !pair.is_pinned && core::mem::take(&mut pair.version) > 0 {
                pair.is_unstored = false;
                cx.out.push_local(LocalJob::Forget(record::key_of(peer)));
            }
            return true;
        }
        let Some(exchange) = self.exchanges.by_key_mut(peer.as_bytes()) else {
            return false;
        };
        let Some(serial) = exchange.ciphertext.prove(id) else {
            return false;
        };
        self.confirm(cx, peer, serial);
        self.end_exchange_if_done(cx.now, peer);
        true
    }

    /// Finds or creates an exchange, and lets it last. Spec HYB-18.
    pub(crate) fn begin_exchange(
        &mut self,
        now: Instant,
        ends: Ends<'_>,
        answer: &mut Answer,
    ) -> Result<(), DropReason> {
        if let Some(exchange) = self.exchanges.by_key_mut(ends.peer.as_bytes()) {
            exchange.moved = now;
            return Ok(());
        }
        self.end_old_exchanges(now);
        if !ends.is_chosen {
            self.make_room_for_stranger(now, ends.max_strangers, answer)?;
        }
        let exchange = Exchange {
            peer: *ends.peer,
            is_chosen: ends.is_chosen,
            moved: now,
            their_key: Halves::new(),
            ciphertext: Ciphertext::Idle,
            offer: Offer::Wiped,
            offer_halves: SentHalves::default(),
        };
        self.exchanges.insert(exchange).map_err(|_| NO_ROOM)?;
        Ok(())
    }

    fn make_room_for_stranger(
        &mut self,
        now: Instant,
        max_strangers: usize,
        answer: &mut Answer,
    ) -> Result<(), DropReason> {
        let strangers = || self.exchanges.iter().filter(|(_, other)| !other.is_chosen);
        if strangers().count() < max_strangers.clamp(1, EXCHANGES as usize / 2) {
            return Ok(());
        }
        let stalled = strangers().find(|(_, other)| now.since(other.moved) >= STALLED);
        let (idx, _) = stalled.ok_or(NO_ROOM)?;
        let stalled = self.exchanges.get_mut(idx).ok_or(NO_ROOM)?;
        answer.outdate(stalled.offer_halves);
        answer.outdate(stalled.ciphertext.give_up());
        let peer = stalled.peer;
        self.exchanges.discard(idx);
        if let Some(pair) = self.pair_mut(&peer) {
            answer.outdate([pair.question.close()]);
        }
        Ok(())
    }

    fn end_exchange_if_done(&mut self, now: Instant, peer: &PublicKey) {
        let exchange = self.exchanges.by_key(peer.as_bytes());
        let is_done = exchange.is_some_and(|exchange| {
            let awaits_proof = matches!(exchange.ciphertext, Ciphertext::Unproven { .. });
            matches!(exchange.offer, Offer::Wiped) && !awaits_proof
        });
        if is_done && !self.awaits_answer(now, peer) {
            self.end_exchange(peer);
        }
    }

    pub(super) fn end_exchange(&mut self, peer: &PublicKey) {
        if let Some(idx) = self.exchanges.find(peer.as_bytes()) {
            self.exchanges.discard(idx);
        }
    }

    pub(super) fn end_old_exchanges(&mut self, now: Instant) {
        let mut next = self.exchanges.oldest();
        while let Some(idx) = next {
            next = self.exchanges.after(idx);
            let exchange = self.exchanges.get(idx);
            let life = exchange.map_or(LIFE, |exchange| self.exchange_life(&exchange.peer));
            let Some(exchange) = self.exchanges.get_mut(idx) else {
                continue;
            };
            if exchange.offer.age(now).is_some_and(|age| age >= life) {
                exchange.offer.wipe();
            }
            if now.since(exchange.moved) >= life {
                self.exchanges.discard(idx);
            }
        }
    }
}
