//! Keys that are fetched without a message, or without a meeting. Spec: letters.

use crate::api::Event;
use crate::context::WORK;
use crate::crypto::{self, Suite};
use crate::delivery::Found;
use crate::dispatch::World;
use crate::error::DropReason;
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey};
use crate::open::custody::LATER;
use crate::open::hybrid::{self, Ends, Errand, Letter, PATIENCE};
use crate::session::{ContactRef, Cover, SealRequest};
use crate::time::Span;
use crate::wire::{Class, ContentHead, ContentKind, Reference};

/// The pause between errands while one entry in so many of the outbox is in use. A restore may bring thousands.
const PACE: Span = Span::from_millis(250);
const BUSY_OUTBOX: u32 = 16;
/// A sender that is online answers NO_KEY with an exchange within this time. Spec LET-6.
const LIVE_HEALING: Span = Span::from_secs(2);

impl<'a, K: Keys, C: Suite> hybrid::Host<'a> for World<'a, K, C> {
    fn run_errands(&mut self) {
        for _ in 0..WORK {
            let Some((peer, errand)) = self.next_errand() else {
                return;
            };
            self.run_errand(&peer, errand);
        }
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    fn next_errand(&mut self) -> Option<(PublicKey, Errand)> {
        let now = self.cx.now;
        let due_at = self.open.hybrid()?.next_errand_at()?;
        if now < due_at || !self.cx.out.has_room() {
            return None;
        }
        let lacks_fast_link = self.lacks_fast_link();
        let mut hybrid = self.open.hybrid()?;
        if lacks_fast_link {
            hybrid.state.errands_from = None;
            return None;
        }
        let outbox = &self.delivery.outbox;
        if outbox.len() > outbox.capacity() / BUSY_OUTBOX {
            hybrid.state.errands_from = Some(now.plus(PACE));
        }
        hybrid.take_errand()
    }

    fn run_errand(&mut self, peer: &PublicKey, errand: Errand) -> Option<()> {
        let at = self
            .session
            .obtain_contact(&mut self.cx, peer, false)
            .ok()?;
        if errand == Errand::Offer {
            return self.mail_offer(at, peer);
        }
        let cover = Cover {
            policy: self.cx.config.policy(),
            ..Cover::default()
        };
        self.ask_for(at, self.wish(at, cover, false), false);
        // A peer that is online answers sooner, also one that knows no letters.
        self.offer_after(at, PATIENCE)
    }

    /// Plans an offer, if one is due. Spec LET-2.
    pub(super) fn offer_after(&mut self, at: ContactRef, wait: Span) -> Option<()> {
        let peer = self.session.contacts.get(at)?.key;
        let mut hybrid = self.open.hybrid()?;
        if hybrid.must_offer(&self.cx, &peer) {
            hybrid.plan(&peer, Errand::Offer, self.cx.now.plus(wait));
        }
        Some(())
    }

    fn mail_offer(&mut self, at: ContactRef, peer: &PublicKey) -> Option<()> {
        if !self.open.hybrid()?.must_offer(&self.cx, peer) {
            return None;
        }
        if !self.open.custody()?.has_room_for_letter() {
            return self.offer_after(at, LATER);
        }
        let prekey = self.open.own_prekey_date(&self.cx);
        let mut hybrid = self.open.hybrid()?;
        let is_sign_known = hybrid.pair(peer)?.has_answered();
        let offer = hybrid.write_offer::<C>(&mut self.cx, peer, prekey)?;
        self.mail_letter(at, &offer);
        if is_sign_known {
            return Some(());
        }
        let negation = peer.with_sign(*peer == peer.with_sign(false));
        let contact = self.session.obtain_contact(&mut self.cx, &negation, false);
        self.mail_letter(contact.ok()?, &offer)
    }

    /// Its sender may be away until the message has expired, and would then never hear of NO_KEY. Spec LET-6.
    pub(super) fn heal_unreadable(&mut self, sender: &PublicKey) -> Option<()> {
        self.open.custody()?;
        let mut hybrid = self.open.hybrid()?;
        hybrid.note_unreadable(&mut self.cx, sender)?;
        hybrid.plan(sender, Errand::Offer, self.cx.now.plus(LIVE_HEALING));
        Some(())
    }

    /// Spec LET-3, LET-4.
    pub(super) fn on_letter(
        &mut self,
        at: ContactRef,
        letter: Letter<'_>,
    ) -> Result<(), DropReason> {
        if !self.cx.config.keeps_records() {
            // A later run with a store can still use it. Spec LET-8.
            return Err(DropReason::RateLimited);
        }
        let prekey = self.open.own_prekey_date(&self.cx);
        let Some((custody, contact)) = self.open.custody().zip(self.session.contacts.get(at))
        else {
            return Ok(());
        };
        if !custody.has_room_for_letter() && letter.is_offer() {
            return Err(DropReason::RateLimited);
        }
        let peer = contact.key;
        let ends = Ends {
            own: self.me.public,
            peer: &peer,
            is_chosen: contact.chosen,
            max_strangers: self.max_strangers(),
        };
        let before = self.current_key(&peer);
        let Some(mut hybrid) = self.open.hybrid() else {
            return Ok(());
        };
        let reply = hybrid.on_letter::<C>(&mut self.cx, ends, letter, prekey)?;
        crypto::scrub();
        if let Some(reply) = reply {
            self.mail_letter(at, &reply);
            self.offer_after(at, Span::ZERO);
        }
        self.open.outdate_prekey(&self.cx, at, letter.prekey);
        if self.current_key(&peer) != before {
            self.key_changed(at);
        }
        Ok(())
    }

    /// Spec LET-1.
    fn mail_letter(&mut self, at: ContactRef, body: &[u8]) -> Option<()> {
        let life = self.cx.config.max_lifetime().as_secs();
        let head = ContentHead {
            kind: ContentKind::Pad,
            asks_ack: true,
            orig: None,
        };
        let request = SealRequest {
            contact: at,
            content_len: self.cx.put_content(head, body).ok()?,
            class: Class::Normal,
            trace: false,
            expiry: u32::try_from(self.cx.unix()?.saturating_add(life)).ok()?,
            wants_ack: true,
            prekey: None,
            cover: IfHeap::default(),
            pair_key: IfHeap::default(),
        };
        let sealed = self
            .session
            .seal_one_off::<K, C>(&mut self.cx, &self.me, request)?;
        self.open.custody()?.deposit_letter(&mut self.cx, &sealed);
        Some(())
    }

    /// A holder says that an envelope was unreadable. `None`: it is none of this node's. Spec LET-5.
    pub(super) fn on_refused_mail(&mut self, reference: Reference) -> Option<()> {
        self.open.hybrid()?;
        let refused = self.open.custody()?.note_refused(reference)?;
        let Found::Live(idx) = self.delivery.find_id(refused.id)? else {
            return None;
        };
        let message = self.delivery.outbox.get(idx)?;
        let at = message.contact;
        let expiry = message.expiry;
        let prekey = self
            .open
            .prekey_for(&self.cx, at, expiry)
            .map(|prekey| prekey.created);
        if refused.prekey.differs_from(prekey) {
            let mut custody = self.open.custody()?;
            custody.withdraw(&mut self.cx, refused.id);
            custody.state.deposit_at = Some(self.cx.now);
        }
        if !refused.is_refused {
            let id = refused.id;
            self.cx.out.notify(Event::Kept { id, holders: 0 });
            let peer = self.session.contacts.get(at)?.key;
            self.open.hybrid()?.pair_mut(&peer)?.is_mail_refused = true;
            self.offer_after(at, Span::ZERO);
        }
        Some(())
    }
}
