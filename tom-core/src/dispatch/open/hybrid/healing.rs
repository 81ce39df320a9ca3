//! Keys that are fetched without a message, or without a meeting. Spec: letters.

use crate::api::Event;
use crate::context::{Context, WORK};
use crate::crypto::{self, Suite};
use crate::delivery::{Found, Messages};
use crate::dispatch::World;
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::open::Network;
use crate::open::hybrid::{self, Ends, Errand, Letter, PATIENCE};
use crate::session::{ContactRef, Contacts, Cover};
use crate::time::Span;
use crate::wire::Reference;

/// The outbox is busy while one entry in so many is in use.
const BUSY_OUTBOX: u32 = 16;

impl<'a, K: Keys, C: Suite> hybrid::Host<'a> for World<'a, K, C> {
    fn run_errands(&mut self) {
        for _ in 0..WORK {
            let outbox = &self.delivery.outbox;
            let is_busy = outbox.len() > outbox.capacity() / BUSY_OUTBOX;
            let pairs = self.open.hybrid();
            let due = pairs.and_then(|mut pairs| pairs.take_due_errand(&self.cx, is_busy));
            let Some((peer, errand)) = due else {
                return;
            };
            self.run_errand(&peer, errand);
        }
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    fn run_errand(&mut self, peer: &PublicKey, errand: Errand) -> Option<()> {
        let at = self
            .session
            .obtain_contact(&mut self.cx, peer, false)
            .ok()?;
        if errand == Errand::Offer {
            let prekey = self.open.own_prekey_date(&self.cx);
            return self.letters()?.mail_offer(at, peer, prekey);
        }
        let cover = Cover {
            policy: self.cx.config.policy(),
            ..Cover::default()
        };
        let wish = self.key_exchange(at).wish(cover, false);
        self.ask_for(at, wish, false);
        // A peer that is online answers sooner, also one that knows no letters.
        self.key_exchange(at).offer_after(PATIENCE)
    }

    /// Spec LET-3, LET-4.
    pub(super) fn on_letter(
        &mut self,
        at: ContactRef,
        letter: Letter<'_>,
    ) -> Result<(), DropReason> {
        let is_hybrid = self.open.hybrid().is_some();
        if !is_hybrid && !self.cx.may_lack_keys() {
            return Ok(());
        }
        let prekey = self.open.own_prekey_date(&self.cx);
        let both = self.open.custody().zip(self.session.contacts.get(at));
        // Otherwise a later run can still use it. Spec LET-8.
        let is_usable = is_hybrid && self.cx.config.keeps_records();
        let Some((custody, contact)) = both.filter(|_| is_usable) else {
            return Err(DropReason::RateLimited);
        };
        if letter.is_offer() && !custody.can_mail_letter(&self.cx) {
            return Err(DropReason::RateLimited);
        }
        let peer = contact.key;
        let ends = Ends {
            own: self.me.public,
            peer: &peer,
            is_chosen: contact.chosen,
            max_strangers: self.delivery.max_strangers(),
        };
        let before = self.open.current_key(self.cx.now, &peer);
        let Some(mut hybrid) = self.open.hybrid() else {
            return Ok(());
        };
        let reply = hybrid.on_letter::<C>(&mut self.cx, ends, letter, prekey)?;
        crypto::scrub();
        if let Some(reply) = reply {
            if let Some(mut letters) = self.letters() {
                letters.mail(at, &reply);
            }
            self.key_exchange(at).offer_after(Span::ZERO);
        }
        self.open.outdate_prekey(&self.cx, at, letter.prekey);
        if self.open.current_key(self.cx.now, &peer) != before {
            self.key_changed(at);
        }
        Ok(())
    }
}

impl Network<'_> {
    /// A holder says that an envelope was unreadable. `None`: it is none of this node's. Spec LET-5.
    pub(super) fn on_refused_mail(
        &mut self,
        cx: &mut Context<'_>,
        contacts: &Contacts<'_>,
        delivery: &Messages<'_>,
        reference: Reference,
    ) -> Option<()> {
        self.hybrid()?;
        let refused = self.custody()?.note_refused(reference)?;
        let Found::Live(idx) = delivery.find_id(refused.id)? else {
            return None;
        };
        let message = delivery.outbox.get(idx)?;
        let at = message.contact;
        let expiry = message.expiry;
        let prekey = self.prekey_for(cx, at, expiry).map(|prekey| prekey.created);
        if refused.prekey.differs_from(prekey) {
            let mut custody = self.custody()?;
            custody.withdraw(cx, refused.id);
            custody.state.deposit_at = Some(cx.now);
        }
        if !refused.is_refused {
            let id = refused.id;
            cx.out.notify(Event::Kept { id, holders: 0 });
            let peer = contacts.get(at)?.key;
            let mut pairs = self.hybrid()?;
            pairs.pair_mut(&peer)?.is_mail_refused = true;
            pairs.plan_offer(cx, &peer, Span::ZERO);
        }
        Some(())
    }
}
