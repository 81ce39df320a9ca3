//! An asynchronous ML-KEM (FIPS 203) exchange: the encapsulation key and the ciphertext travel by store and forward,
//! for two nodes that are never online together. Spec: letters, "Offer and reply".

use core::marker::PhantomData;

use crate::context::Context;
use crate::crypto::Suite;
use crate::dispatch::World;
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey};
use crate::open::custody::{Custody, LATER};
use crate::open::hybrid::{Errand, Pairs};
use crate::session::{ContactRef, Me, SealRequest, Sessions};
use crate::time::Span;
use crate::wire::{Class, ContentHead, ContentKind};

/// A sender that is online answers NO_KEY with an exchange within this time. Spec LET-6.
const LIVE_HEALING: Span = Span::from_secs(2);

/// What it takes to write, seal and deposit a letter. Letters bypass the outbox.
pub(super) struct Letters<'b, 'a, K, C> {
    cx: &'b mut Context<'a>,
    me: &'b Me<'a, K>,
    session: &'b mut Sessions<'a>,
    pairs: Pairs<'b>,
    custody: Custody<'b>,
    suite: PhantomData<C>,
}

impl<'a, K, C> World<'a, K, C> {
    /// `None`: the node has no pair keys, or no custody.
    pub(super) fn letters(&mut self) -> Option<Letters<'_, 'a, K, C>> {
        let stores = self.open.0.as_mut()?;
        Some(Letters {
            cx: &mut self.cx,
            me: &self.me,
            session: &mut self.session,
            pairs: stores.hybrid.as_mut()?.view(),
            custody: stores.custody.as_mut()?.view(),
            suite: PhantomData,
        })
    }
}

impl<K: Keys, C: Suite> Letters<'_, '_, K, C> {
    /// Mails an offer, if one is still due. `prekey` is the date of this node's newest prekey.
    pub(super) fn mail_offer(
        &mut self,
        at: ContactRef,
        peer: &PublicKey,
        prekey: u32,
    ) -> Option<()> {
        if !self.pairs.must_offer(self.cx, peer) {
            return None;
        }
        if !self.custody.can_mail_letter(self.cx) {
            self.pairs.plan_offer(self.cx, peer, LATER);
            return Some(());
        }
        let is_sign_known = self.pairs.pair(peer)?.has_answered();
        let offer = self.pairs.write_offer::<C>(self.cx, peer, prekey)?;
        self.mail(at, &offer);
        if is_sign_known {
            return Some(());
        }
        let negation = peer.with_sign(*peer == peer.with_sign(false));
        let contact = self.session.obtain_contact(self.cx, &negation, false);
        self.mail(contact.ok()?, &offer)
    }

    /// Seals a letter, and gives it to custody. Spec LET-1.
    pub(super) fn mail(&mut self, at: ContactRef, body: &[u8]) -> Option<()> {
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
            issued: IfHeap::default(),
        };
        let sealed = self
            .session
            .seal_one_off::<K, C>(self.cx, self.me, request)?;
        self.custody.deposit_letter(self.cx, &sealed);
        Some(())
    }

    /// Its sender may be away until the message has expired, and would then never hear of NO_KEY. Spec LET-6.
    pub(super) fn on_unreadable(&mut self, sender: &PublicKey) -> Option<()> {
        self.pairs.note_unreadable(self.cx, sender)?;
        self.pairs
            .plan(sender, Errand::Offer, self.cx.now.plus(LIVE_HEALING));
        Some(())
    }
}
