//! The exchanges that are under way. Two nodes may ask each other at once, so each entry has room for both parts.
//! Spec: hybrid, "The exchange".

use zeroize::Zeroizing;

use super::pad::{self, Body, Half, Halves, Id};
use super::{EXCHANGES, LIFE, Pad, Tables};
use crate::context::Context;
use crate::crypto::Suite;
use crate::crypto::kem::{self, CIPHERTEXT_LEN, KEY_LEN};
use crate::identity::PublicKey;
use crate::time::{Instant, Span};
use crate::wire::MessageId;

/// A peer gets one new encapsulation key in this time. Spec HYB-18.
const ANSWER_EVERY: Span = Span::from_millis(250);

/// An encapsulation key that this node has sent.
#[derive(Clone)]
struct Offer {
    seed: Zeroizing<[u8; 64]>,
    hash: [u8; 32],
    made: Instant,
}

impl core::fmt::Debug for Offer {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("Offer(..)")
    }
}

/// A ciphertext that this node has sent.
#[derive(Clone, Copy, Debug)]
struct Unconfirmed {
    serial: u8,
    /// Its PADs that are not proven. `None` once one is.
    pads: [Option<MessageId>; 2],
}

#[derive(Clone, Debug)]
pub(crate) struct Exchange {
    peer: PublicKey,
    is_chosen: bool,
    until: Instant,
    their_key: Halves<KEY_LEN>,
    unconfirmed: Option<Unconfirmed>,
    offer: Option<Offer>,
    their_ciphertext: Halves<CIPHERTEXT_LEN>,
}

keyed! { Exchange, |exchange| -> [u8; 32] { *exchange.peer.as_bytes() } }

/// Two PADs to send.
pub(crate) struct Reply {
    pub(crate) pads: [Body; 2],
    /// The serial number of the pair key, if they carry its ciphertext.
    pub(crate) serial: Option<u8>,
}

/// What to do about a PAD of the exchange.
#[derive(Default)]
pub(crate) struct Answer {
    pub(crate) is_acknowledged: bool,
    pub(crate) reply: Option<Reply>,
    /// This node's question, which has had its answer.
    pub(crate) answered: Option<MessageId>,
}

impl Answer {
    fn acknowledged() -> Self {
        Self {
            is_acknowledged: true,
            ..Self::default()
        }
    }
}

fn id_of(hash: &[u8; 32]) -> Id {
    hash.first_chunk().copied().unwrap_or_default()
}

impl Tables<'_> {
    /// Handles a PAD. Whatever finds no room or is not expected gets neither an answer nor an ACK.
    pub(crate) fn on_pad<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        [own, peer]: [&PublicKey; 2],
        is_chosen: bool,
        pad: Pad<'_>,
    ) -> Answer {
        let answer = match pad {
            Pad::Question => self.on_question::<C>(cx, peer, is_chosen),
            Pad::Key(half) => self.on_key::<C>(cx, [own, peer], half),
            Pad::Ciphertext(half) => self.on_ciphertext::<C>(cx, [peer, own], half),
        };
        answer.unwrap_or_default()
    }

    /// Spec HYB-4, HYB-5.
    fn on_question<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        peer: &PublicKey,
        is_chosen: bool,
    ) -> Option<Answer> {
        let now = cx.now;
        let earlier = &self.begin_exchange(now, peer, is_chosen)?.offer;
        if earlier
            .as_ref()
            .is_some_and(|offer| now.since(offer.made) < ANSWER_EVERY)
        {
            return None;
        }
        self.obtain(cx, peer, is_chosen)?;
        let seed = Zeroizing::new(self.state.rng.array());
        let key = kem::encapsulation_key(&seed);
        let hash = C::sha256(&[&key]);
        self.exchanges.by_key_mut(peer.as_bytes())?.offer = Some(Offer {
            seed,
            hash,
            made: now,
        });
        let pads = pad::key_pads(id_of(&hash), self.promises(cx, peer), &key);
        Some(Answer {
            reply: Some(Reply { pads, serial: None }),
            ..Answer::default()
        })
    }

    /// Spec HYB-6, HYB-7.
    fn on_key<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        [own, peer]: [&PublicKey; 2],
        half: Half<'_>,
    ) -> Option<Answer> {
        let now = cx.now;
        let pair = self.pair(peer).filter(|pair| pair.awaits_answer(now))?;
        let is_chosen = pair.is_chosen;
        let exchange = self.begin_exchange(now, peer, is_chosen)?;
        let Some(key) = exchange.their_key.add(half) else {
            return Some(Answer::acknowledged());
        };
        let hash = C::sha256(&[&key]);
        if id_of(&hash) != half.id {
            return None;
        }
        let random = Zeroizing::new(self.state.rng.array());
        let (ciphertext, shared) = kem::encapsulate(&key, &random)?;
        let secret = kem::pair_key::<C>(&shared, [own, peer], &hash, &ciphertext);
        let keeps = self.promises(cx, peer);
        let pair = self.pair_mut(peer)?;
        let serial = pair.add(secret, half.keeps, cx.unix()?, now);
        let answered = pair.question.take();
        self.store(cx, peer);
        let reply = Reply {
            pads: pad::ciphertext_pads(half.id, keeps, &ciphertext),
            serial: Some(serial),
        };
        Some(Answer {
            is_acknowledged: true,
            reply: Some(reply),
            answered,
        })
    }

    /// Spec HYB-6, HYB-7.
    fn on_ciphertext<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        [peer, own]: [&PublicKey; 2],
        half: Half<'_>,
    ) -> Option<Answer> {
        let exchange = self.exchanges.by_key_mut(peer.as_bytes())?;
        let offer = exchange.offer.as_ref()?;
        if id_of(&offer.hash) != half.id || cx.now.since(offer.made) >= LIFE {
            return None;
        }
        let Some(ciphertext) = exchange.their_ciphertext.add(half) else {
            return Some(Answer::acknowledged());
        };
        let shared = kem::decapsulate(&offer.seed, &ciphertext);
        let secret = kem::pair_key::<C>(&shared, [peer, own], &offer.hash, &ciphertext);
        exchange.offer = None;
        let pair = self.obtain(cx, peer, false)?;
        let serial = pair.add(secret, half.keeps, cx.unix()?, cx.now);
        // Whoever has made the ciphertext has the key.
        self.confirm(cx, peer, serial);
        self.end_exchange_if_done(cx.now, peer);
        Some(Answer::acknowledged())
    }

    /// Notes the PADs that carry the ciphertext of a pair key.
    pub(crate) fn note_ciphertext(&mut self, peer: &PublicKey, serial: u8, pads: [MessageId; 2]) {
        if let Some(exchange) = self.exchanges.by_key_mut(peer.as_bytes()) {
            let pads = pads.map(Some);
            exchange.unconfirmed = Some(Unconfirmed { serial, pads });
        }
    }

    /// The peer has proven one of this node's PADs. Spec HYB-4, HYB-10.
    pub(crate) fn on_proof(&mut self, cx: &mut Context<'_>, peer: &PublicKey, id: MessageId) {
        if let Some(pair) = self.pair_mut(peer).filter(|pair| pair.question == Some(id)) {
            return pair.note_classical();
        }
        let exchange = self.exchanges.by_key_mut(peer.as_bytes());
        let Some(exchange) = exchange else { return };
        let Some(unconfirmed) = &mut exchange.unconfirmed else {
            return;
        };
        for pad in &mut unconfirmed.pads {
            pad.take_if(|pad| *pad == id);
        }
        if unconfirmed.pads == [None; 2] {
            let serial = unconfirmed.serial;
            exchange.unconfirmed = None;
            self.confirm(cx, peer, serial);
            self.end_exchange_if_done(cx.now, peer);
        }
    }

    /// Finds or creates an exchange, and lets it last. Spec HYB-18.
    fn begin_exchange(
        &mut self,
        now: Instant,
        peer: &PublicKey,
        is_chosen: bool,
    ) -> Option<&mut Exchange> {
        if self.exchanges.find(peer.as_bytes()).is_none() {
            self.end_old_exchanges(now);
            let strangers = self.exchanges.iter().filter(|(_, other)| !other.is_chosen);
            if !is_chosen && strangers.count() >= EXCHANGES as usize / 2 {
                return None;
            }
            let exchange = Exchange {
                peer: *peer,
                is_chosen,
                until: now,
                their_key: Halves::new(),
                unconfirmed: None,
                offer: None,
                their_ciphertext: Halves::new(),
            };
            self.exchanges.insert(exchange).ok()?;
        }
        let exchange = self.exchanges.by_key_mut(peer.as_bytes())?;
        exchange.until = now.plus(LIFE);
        Some(exchange)
    }

    fn end_exchange_if_done(&mut self, now: Instant, peer: &PublicKey) {
        let pair = self.pair(peer);
        let is_waiting = pair.is_some_and(|pair| pair.awaits_answer(now));
        let is_done =
            |exchange: &Exchange| exchange.offer.is_none() && exchange.unconfirmed.is_none();
        if !is_waiting && self.exchanges.by_key(peer.as_bytes()).is_some_and(is_done) {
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
            if self.exchanges.get(idx).is_some_and(|old| old.until <= now) {
                self.exchanges.discard(idx);
            }
        }
    }
}
