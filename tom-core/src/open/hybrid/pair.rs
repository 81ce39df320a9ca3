//! What a node keeps about one peer: the pair keys, the pin, and when it has asked. Spec: hybrid, "Sending".

use alloc::boxed::Box;

use super::letter::MailedOffer;
use super::pad::Terms;
use super::state::Question;
use super::{Errand, LIFE, PROMISED_FOR, pair_id};
use crate::api::{PairStatus, Policy, Protection};
use crate::crypto::Key;
use crate::identity::PublicKey;
use crate::session::LentKey;
use crate::time::{Instant, Span};

pub(super) const MAX_KEYS: usize = 4;
/// How long a message that prefers a pair key waits for one. Spec HYB-9.
pub(crate) const PATIENCE: Span = Span::from_secs(5);
/// On a slow way it waits longer, but any relay can call a way slow. Spec CAR-27.
const MOST_SLACK: Span = Span::from_secs(120);

#[derive(Clone, Debug)]
pub(super) struct PairKey {
    pub(super) secret: Key,
    /// In Unix seconds.
    pub(super) created: u32,
    /// Tells this pair's keys apart while the node runs.
    pub(super) serial: u8,
    /// What the peer has said when it was made.
    pub(super) terms: Terms,
    /// Whether the peer is known to have it.
    pub(super) is_confirmed: bool,
    /// Until then it is used although it is not confirmed, so a SEAL may overtake its ciphertext.
    pub(super) fresh_until: Instant,
    /// Until then it is used in place of a confirmed one, which the peer says that it lacks. Spec LET-7.
    pub(super) on_trial_until: Instant,
}

impl PairKey {
    /// Whether the peer has it, or gets it together with any mail under it.
    fn is_reliable(&self, now: Instant) -> bool {
        self.is_confirmed || now < self.on_trial_until
    }

    const fn lend(&self) -> LentKey {
        LentKey {
            serial: self.serial,
            secret: *self.secret.as_bytes(),
        }
    }
}

/// What a message wants.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Wish {
    pub(crate) policy: Policy,
    /// False if waiting would gain it nothing.
    pub(crate) may_wait: bool,
    /// Whether the envelope is for a holder, and so is read at some later time.
    pub(crate) is_mail: bool,
    pub(crate) has_link: bool,
    /// Whether all links are slow. Spec HYB-19.
    pub(crate) is_slow: bool,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Choice {
    Hybrid(LentKey),
    Classical,
    /// Ask again after this time.
    Wait(Span),
}

/// What NO_KEY for a SEAL says. Spec HYB-15.
#[derive(Clone, Copy, Debug)]
pub(crate) enum NoKeyCause {
    /// The peer may have lost the key.
    Doubted,
    /// The SEAL may have overtaken the ciphertext.
    Early { is_confirmed: bool },
    /// The key is no longer the current one.
    Outdated,
}

#[derive(Clone, Debug)]
pub(crate) struct Pair {
    pub(super) peer: PublicKey,
    /// The newest last.
    pub(super) keys: heapless::Vec<PairKey, MAX_KEYS>,
    next_serial: u8,
    /// Whether this node's application has written to the peer.
    pub(super) is_chosen: bool,
    /// Whether its pin lasts, and a durable node stores its keys.
    pub(super) is_kept: bool,
    pub(super) is_pinned: bool,
    /// Whether the peer has acknowledged the last question that it answered.
    pub(super) is_classical: bool,
    /// Whether NO_KEY has come since the last question, or was left unsent. Spec HYB-15, LET-4.
    pub(crate) is_doubted: bool,
    /// How many questions in a row NO_KEY has caused.
    pub(super) doubts: u8,
    /// Until then NACK FULL explains its silence.
    pub(super) full_until: Instant,
    pub(crate) question: Question,
    /// Whether the application has asked for a key ahead of a message.
    pub(crate) is_prepared: bool,
    /// Whether a holder has called mail under the current key unreadable.
    pub(crate) is_mail_refused: bool,
    /// Whether a SEAL that claims to be from the peer was unreadable here. Spec LET-6.
    pub(super) has_unreadable_mail: bool,
    /// The expiry of the peer's latest offer with `no_key`. The key of an earlier reply is lost. Spec LET-4.
    pub(super) lost_before: u32,
    pub(super) offer: Option<Box<MailedOffer>>,
    pub(super) errand: Errand,
    /// That of the last record, or 0 if there is none.
    pub(super) version: u32,
    pub(super) is_unstored: bool,
    /// How much longer than usual an exchange may take, because the way to the peer is slow. Spec CAR-27.
    pub(crate) slack: Span,
}

keyed! { Pair, |pair| -> [u8; 16] { pair_id(&pair.peer) } }

impl Pair {
    pub(super) const fn new(peer: PublicKey) -> Self {
        Self {
            peer,
            keys: heapless::Vec::new(),
            next_serial: 0,
            is_chosen: false,
            is_kept: false,
            is_pinned: false,
            is_classical: false,
            is_doubted: false,
            doubts: 0,
            full_until: Instant::ZERO,
            question: Question::Unasked,
            is_prepared: false,
            is_mail_refused: false,
            has_unreadable_mail: false,
            lost_before: 0,
            offer: None,
            errand: Errand::Ask,
            version: 0,
            is_unstored: false,
            slack: Span::ZERO,
        }
    }

    /// The lifetime of each PAD of an exchange, and of its key.
    pub(super) const fn exchange_life(&self) -> Span {
        LIFE.plus(self.slack)
    }

    /// The pair of a bare pin.
    pub(crate) fn pinned(peer: PublicKey) -> Self {
        Self {
            is_chosen: true,
            is_pinned: true,
            ..Self::new(peer)
        }
    }

    /// The offer whose reply may be on its way.
    pub(super) fn open_offer(&self) -> Option<&MailedOffer> {
        self.offer.as_deref().filter(|offer| !offer.is_answered)
    }

    pub(crate) fn awaits_reply(&self) -> bool {
        self.open_offer().is_some()
    }

    /// Spec HYB-16.
    pub(crate) fn has_key_for_mail(&self, now: Instant) -> bool {
        self.current(now)
            .is_some_and(|key| key.is_reliable(now) && key.terms.keeps)
    }

    pub(crate) fn reads_mark(&self, now: Instant) -> bool {
        self.current(now).is_some_and(|key| key.terms.reads_mark)
    }

    /// Whether the peer has ever shown that it exists.
    pub(crate) fn has_answered(&self) -> bool {
        self.has_keys() || self.is_pinned || self.is_classical
    }

    /// Whether its record would say nothing.
    pub(super) fn is_blank(&self) -> bool {
        !self.has_keys() && !self.is_pinned && self.offer.is_none()
    }

    pub(super) fn has_keys(&self) -> bool {
        !self.keys.is_empty()
    }

    /// The newest first.
    pub(super) fn keys(&self) -> impl Iterator<Item = LentKey> {
        self.keys.iter().rev().map(PairKey::lend)
    }

    /// Whether it may make room: it holds neither a pin that the user relies on, nor a promise.
    pub(super) fn is_spare(&self, unix: u64) -> bool {
        let has_own_pin = self.is_chosen && self.is_pinned;
        !self.is_kept || self.is_idle(unix) && !has_own_pin
    }

    /// Whether every promise to the peer has run out.
    pub(super) fn is_idle(&self, unix: u64) -> bool {
        self.offer.is_none() && self.age(unix).is_none_or(|age| age >= PROMISED_FOR)
    }

    /// That of the newest key, in seconds.
    fn age(&self, unix: u64) -> Option<u64> {
        let created = self.keys.last()?.created;
        Some(unix.saturating_sub(created.into()))
    }

    /// The key to send under: one that the peer is known to have, or else one whose ciphertext is on its way. Spec HYB-10.
    pub(super) fn current(&self, now: Instant) -> Option<&PairKey> {
        let confirmed = self.keys.iter().rfind(|key| key.is_reliable(now));
        confirmed.or_else(|| self.keys.last().filter(|key| now < key.fresh_until))
    }

    pub(crate) fn serial(&self, now: Instant) -> Option<u8> {
        self.current(now).map(|key| key.serial)
    }

    pub(super) const fn take_serial(&mut self) -> u8 {
        self.next_serial = self.next_serial.wrapping_add(1);
        self.next_serial
    }

    /// Adds a key that is not confirmed yet, and returns its serial number. Spec HYB-14.
    pub(super) fn add(&mut self, secret: Key, terms: Terms, unix: u64, now: Instant) -> u8 {
        let serial = self.take_serial();
        if self.keys.is_full() {
            let current = self.serial(now);
            let oldest = self.keys.iter().position(|key| Some(key.serial) != current);
            self.keys.remove(oldest.unwrap_or_default());
        }
        let fresh_until = now.plus(self.exchange_life());
        let _has_room = self.keys.push(PairKey {
            secret,
            created: u32::try_from(unix).unwrap_or(u32::MAX),
            serial,
            terms,
            is_confirmed: false,
            fresh_until,
            on_trial_until: Instant::ZERO,
        });
        self.is_classical = false;
        serial
    }

    /// Returns whether that is news. Spec HYB-12.
    pub(super) fn confirm(&mut self, serial: u8, now: Instant) -> bool {
        let key = self.keys.iter_mut().find(|key| key.serial == serial);
        let Some(key) = key.filter(|key| !key.is_confirmed) else {
            return false;
        };
        key.is_confirmed = true;
        key.fresh_until = now;
        self.is_pinned |= key.terms.keeps;
        self.is_mail_refused = false;
        self.has_unreadable_mail = false;
        self.is_doubted = false;
        true
    }

    /// The peer has acknowledged a question, which a node that knows the exchange never does. Spec HYB-4.
    pub(super) fn note_classical(&mut self) {
        self.question.close();
        self.is_classical = true;
        self.is_doubted = false;
        if !self.is_pinned {
            self.keys.clear();
        }
    }

    /// A SEAL under this key, whose last copy left at `sent`, got NO_KEY.
    pub(crate) fn on_no_key(&mut self, serial: u8, sent: Instant, now: Instant) -> NoKeyCause {
        let Some(key) = self.current(now).filter(|key| key.serial == serial) else {
            return NoKeyCause::Outdated;
        };
        if sent < key.fresh_until {
            let is_confirmed = key.is_confirmed;
            return NoKeyCause::Early { is_confirmed };
        }
        self.is_doubted = true;
        NoKeyCause::Doubted
    }

    pub(crate) fn must_be_hybrid(&self, wish: Wish) -> bool {
        self.is_pinned || wish.policy == Policy::Require
    }

    /// What a message is sealed under now. Spec HYB-9, HYB-12, HYB-16.
    pub(crate) fn choose(&self, wish: Wish, now: Instant) -> Choice {
        let must_be_hybrid = self.must_be_hybrid(wish);
        match self.current(now) {
            Some(key) if !wish.is_mail => return Choice::Hybrid(key.lend()),
            Some(key) if !key.is_reliable(now) => return Choice::Wait(PATIENCE),
            Some(key) if key.terms.keeps => return Choice::Hybrid(key.lend()),
            // The peer will have lost the key when it gets its mail.
            Some(_) if must_be_hybrid => return Choice::Wait(LIFE),
            Some(_) => return Choice::Classical,
            None => {}
        }
        let asked_for = self.question.age(now);
        let asked_for = asked_for.filter(|waited| *waited < self.exchange_life());
        let waited = asked_for.unwrap_or_default().as_millis();
        let until = |end: Span| Span::from_millis(end.as_millis().saturating_sub(waited));
        if must_be_hybrid {
            return Choice::Wait(until(self.exchange_life()));
        }
        // Mail causes no question of its own.
        let expects_answer = !wish.is_mail || !wish.has_link || asked_for.is_some();
        let is_patient =
            wish.policy == Policy::Prefer && wish.may_wait && !self.is_classical && expects_answer;
        let patience = until(PATIENCE.plus(self.slack.min(MOST_SLACK)));
        if is_patient && patience > Span::ZERO {
            Choice::Wait(patience)
        } else {
            Choice::Classical
        }
    }

    pub(crate) fn status(&self, now: Instant) -> PairStatus {
        let protection = match self.current(now) {
            Some(_) => Protection::Hybrid,
            None => Protection::Classical,
        };
        PairStatus {
            protection,
            is_pinned: self.is_pinned,
            is_classical: self.is_classical,
        }
    }
}
