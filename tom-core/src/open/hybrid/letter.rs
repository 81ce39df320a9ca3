//! The exchange through custody, for two nodes that are never online together. Spec: letters.

use alloc::boxed::Box;
use alloc::vec::Vec;

use zeroize::Zeroizing;

use super::pad::{self, Id, Terms};
use super::{Ends, Pair, Pairs};
use crate::context::Context;
use crate::crypto::Suite;
use crate::crypto::kem::{self, CIPHERTEXT_LEN, KEY_LEN};
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::time::{Instant, Span};

const OFFER: &[u8; 4] = b"kem]";
const REPLY: &[u8; 4] = b"kem[";
const HAS_NO_KEY: u8 = 1;
const HAS_UNREADABLE_MAIL: u8 = 8;

/// An offer lives for a day, and its reply for another. In seconds. Spec LET-2.
const SECRET_LIFE: u64 = 48 * 3_600;
/// The pause before an offer without a reply is made again, in seconds.
const OFFER_PAUSE: u64 = 23 * 3_600;
/// Unreadable mail causes no offer for so many seconds after one that was answered. Spec LET-6.
const UNREADABLE_PAUSE: u64 = 3_600;
/// Mail that is written within this time expires not much later than the reply that brings its key. Spec LET-7.
const TRIAL: Span = Span::from_secs(3_600);
/// Each reply stays in custody for up to a day. Spec LET-3.
pub(super) const REPLIES_AT_ONCE: u32 = 32;
const REPLIES_PER_MINUTE: u32 = 1;

/// An offer that this node has mailed.
#[derive(Clone)]
pub(super) struct MailedOffer {
    pub(super) seed: Zeroizing<[u8; 64]>,
    /// When it was last mailed, in Unix seconds.
    pub(super) mailed: u32,
    /// Whether its reply, or a live exchange, has given a key since.
    pub(super) is_answered: bool,
}

impl core::fmt::Debug for MailedOffer {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        f.write_str("MailedOffer(..)")
    }
}

impl MailedOffer {
    /// A clock that was set back must not keep it for ever.
    fn age(&self, unix: u64) -> u64 {
        unix.abs_diff(self.mailed.into())
    }
}

#[derive(Clone, Copy, Debug)]
enum Enclosure<'a> {
    Key(&'a [u8; KEY_LEN]),
    Ciphertext(&'a [u8; CIPHERTEXT_LEN]),
}

/// An offer or a reply. Spec LET-1.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Letter<'a> {
    /// That of the encapsulation key.
    id: Id,
    terms: Terms,
    has_no_key: bool,
    has_unreadable_mail: bool,
    /// When its sender's newest prekey was created, or 0.
    pub(crate) prekey: u32,
    /// That of the envelope in which it came. All letters live equally long, so it orders those of one writer.
    expiry: u32,
    enclosure: Enclosure<'a>,
}

impl<'a> Letter<'a> {
    /// `None`: it is another kind of PAD.
    pub(crate) fn parse(body: &'a [u8], expiry: u32) -> Option<Self> {
        let (label, rest) = body.split_first_chunk::<4>()?;
        let (id, rest) = rest.split_first_chunk()?;
        let (flags, rest) = rest.split_first()?;
        let (prekey, rest) = rest.split_first_chunk()?;
        let enclosure = match label {
            OFFER => Enclosure::Key(rest.as_array()?),
            REPLY => Enclosure::Ciphertext(rest.as_array()?),
            _ => return None,
        };
        Some(Self {
            id: *id,
            terms: Terms::from_flags(*flags),
            has_no_key: flags & HAS_NO_KEY != 0,
            has_unreadable_mail: flags & HAS_UNREADABLE_MAIL != 0,
            prekey: u32::from_le_bytes(*prekey),
            expiry,
            enclosure,
        })
    }

    pub(crate) const fn is_offer(&self) -> bool {
        matches!(self.enclosure, Enclosure::Key(_))
    }

    fn to_bytes(self) -> Vec<u8> {
        let (label, enclosure): (&[u8], &[u8]) = match self.enclosure {
            Enclosure::Key(key) => (OFFER, key),
            Enclosure::Ciphertext(ciphertext) => (REPLY, ciphertext),
        };
        let mut flags = self.terms.flags();
        if self.has_no_key {
            flags |= HAS_NO_KEY;
        }
        if self.has_unreadable_mail {
            flags |= HAS_UNREADABLE_MAIL;
        }
        let prekey = self.prekey.to_le_bytes();
        [label, &self.id, &[flags], &prekey, enclosure].concat()
    }
}

impl Pairs<'_> {
    /// Whether mail to or from a peer lacks a key, and no offer is under way. Spec LET-2, LET-6.
    pub(crate) fn must_offer(&self, cx: &Context<'_>, peer: &PublicKey) -> bool {
        let Some((pair, unix)) = self.pair(peer).zip(cx.unix()) else {
            return false;
        };
        let is_under_way = pair
            .open_offer()
            .is_some_and(|it| it.age(unix) < OFFER_PAUSE);
        let lacks_key = pair.is_mail_refused || !pair.has_key_for_mail(cx.now);
        let is_needed = pair.is_pinned && lacks_key || pair.has_unreadable_mail;
        cx.config.keeps_records() && is_needed && !is_under_way
    }

    /// Notes that a SEAL was unreadable, unless that is to cause no offer. Spec LET-6.
    pub(crate) fn note_unreadable(
        &mut self,
        cx: &mut Context<'_>,
        sender: &PublicKey,
    ) -> Option<()> {
        let unix = cx.unix().filter(|_| cx.config.keeps_records())?;
        let is_recent = |offer: &MailedOffer| {
            let pause = if offer.is_answered {
                UNREADABLE_PAUSE
            } else {
                OFFER_PAUSE
            };
            offer.age(unix) < pause
        };
        let is_planned = self.has_errand(sender);
        let is_handled = |pair: &Pair| {
            pair.has_unreadable_mail && is_planned || pair.offer.as_deref().is_some_and(is_recent)
        };
        if self.pair(sender).is_some_and(is_handled) || !self.may_write_letter(cx.now, sender) {
            return None;
        }
        self.obtain(cx, sender, false)?.has_unreadable_mail = true;
        Some(())
    }

    /// Takes a letter that somebody else has caused from its budget. Spec LET-3.
    fn may_write_letter(&mut self, now: Instant, peer: &PublicKey) -> bool {
        let budget = if self.pair(peer).is_some_and(|pair| pair.is_chosen) {
            &mut self.state.replies_to_chosen
        } else {
            &mut self.state.replies_to_strangers
        };
        budget.take(now, REPLIES_PER_MINUTE)
    }

    /// Stores the secret of an offer, and returns its PAD. `prekey` is this node's.
    pub(crate) fn write_offer<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        peer: &PublicKey,
        prekey: u32,
    ) -> Option<Vec<u8>> {
        let mailed = u32::try_from(cx.unix()?).ok()?;
        if !self.promises(cx, peer) {
            return None;
        }
        let fresh = Zeroizing::new(self.state.rng.array());
        let pair = self.pair_mut(peer)?;
        // The reply to the earlier one may still be on its way.
        let seed = pair.open_offer().map_or(fresh, |it| it.seed.clone());
        let key = kem::encapsulation_key(&seed);
        let offer = Letter {
            id: pad::key_id(&C::sha256(&[&key])),
            terms: Terms::own(true),
            has_no_key: !pair.has_keys(),
            has_unreadable_mail: core::mem::take(&mut pair.has_unreadable_mail),
            prekey,
            expiry: 0,
            enclosure: Enclosure::Key(&key),
        };
        pair.is_mail_refused = false;
        pair.offer = Some(Box::new(MailedOffer {
            seed,
            mailed,
            is_answered: false,
        }));
        self.state.has_offers = true;
        self.store(cx, peer);
        Some(offer.to_bytes())
    }

    /// Takes a letter, and returns the PAD of the reply if one is due. `prekey` is this node's.
    pub(crate) fn on_letter<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        ends: Ends<'_>,
        letter: Letter<'_>,
        prekey: u32,
    ) -> Result<Option<Vec<u8>>, DropReason> {
        match letter.enclosure {
            Enclosure::Key(key) => {
                if !self.may_write_letter(cx.now, ends.peer) {
                    return Err(DropReason::RateLimited);
                }
                Ok(self.on_offer::<C>(cx, ends, letter, key, prekey))
            }
            Enclosure::Ciphertext(ciphertext) => {
                self.on_reply::<C>(cx, ends, letter, ciphertext);
                Ok(None)
            }
        }
    }

    /// Spec LET-3.
    fn on_offer<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        ends: Ends<'_>,
        offer: Letter<'_>,
        key: &[u8; KEY_LEN],
        prekey: u32,
    ) -> Option<Vec<u8>> {
        let Ends { own, peer, .. } = ends;
        let hash = C::sha256(&[key]);
        if pad::key_id(&hash) != offer.id || !offer.terms.keeps {
            return None;
        }
        let random = Zeroizing::new(self.state.rng.array());
        let (ciphertext, shared) = kem::encapsulate(key, &random)?;
        self.obtain(cx, peer, ends.is_chosen)?;
        if !self.promises(cx, peer) {
            return None;
        }
        let secret = kem::pair_key::<C>(&shared, [own, peer], &hash, &ciphertext);
        let pair = self.pair_mut(peer)?;
        // The reply may never arrive, so it replaces no key that could still work.
        let has_nothing_to_lose = offer.has_no_key || !pair.has_key_for_mail(cx.now);
        let serial = pair.add(secret, offer.terms, cx.unix()?, cx.now);
        if offer.has_no_key {
            pair.lost_before = pair.lost_before.max(offer.expiry);
        }
        if has_nothing_to_lose {
            pair.confirm(serial, cx.now);
        } else if offer.has_unreadable_mail {
            // Anybody can cause that offer. So only this node's own gives a lasting key. Spec LET-7.
            pair.keys.last_mut()?.on_trial_until = cx.now.plus(TRIAL);
            pair.is_mail_refused = true;
        }
        self.store(cx, peer);
        let reply = Letter {
            id: offer.id,
            terms: Terms::own(true),
            has_no_key: false,
            has_unreadable_mail: false,
            prekey,
            expiry: 0,
            enclosure: Enclosure::Ciphertext(&ciphertext),
        };
        Some(reply.to_bytes())
    }

    /// Spec LET-4.
    fn on_reply<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        Ends { own, peer, .. }: Ends<'_>,
        reply: Letter<'_>,
        ciphertext: &[u8; CIPHERTEXT_LEN],
    ) -> Option<()> {
        self.pair(peer)?;
        let pair = self.obtain(cx, peer, false)?;
        let seed = &pair.offer.as_ref()?.seed;
        let hash = C::sha256(&[&kem::encapsulation_key(seed)]);
        if pad::key_id(&hash) != reply.id {
            return None;
        }
        let shared = kem::decapsulate(seed, ciphertext);
        let secret = kem::pair_key::<C>(&shared, [peer, own], &hash, ciphertext);
        let serial = pair.add(secret, reply.terms, cx.unix()?, cx.now);
        if reply.expiry < pair.lost_before {
            // The writer has lost this key since, but its earlier mail may be sealed under it.
            pair.keys.last_mut()?.fresh_until = cx.now;
            pair.offer.as_mut()?.is_answered = true;
            self.store(cx, peer);
        } else {
            self.confirm(cx, peer, serial);
        }
        Some(())
    }

    pub(super) fn wipe_old_offers(&mut self, cx: &mut Context<'_>) {
        let times = cx.unix().zip(cx.confirmed_unix());
        let Some((unix, confirmed)) = times.filter(|_| self.state.has_offers) else {
            return;
        };
        // It may have been mailed by either time.
        let is_old = |age: u64, confirmed_age: u64| age.min(confirmed_age) >= SECRET_LIFE;
        let mut next = self.pairs.oldest();
        while let Some(idx) = next.filter(|_| cx.out.has_room()) {
            next = self.pairs.after(idx);
            if let Some(pair) = self.pairs.get_mut(idx)
                && (pair.offer.as_ref())
                    .is_some_and(|offer| is_old(offer.age(unix), offer.age(confirmed)))
            {
                pair.offer = None;
                let peer = pair.peer;
                if pair.is_blank() {
                    self.forget(cx, &peer);
                } else {
                    self.store(cx, &peer);
                }
            }
        }
        self.state.has_offers = self.pairs.any(|pair| pair.offer.is_some());
    }
}
