//! Prekeys come with peer records, and `session` seals and decrypts with them. Spec: prekeys.

use crate::api::Event;
use crate::bounded::Idx;
use crate::context::{Arrival, Context};
use crate::crypto::Suite;
use crate::dispatch::door::Prekeys;
use crate::dispatch::{World, pair_keys, ports};
use crate::error::DropReason;
use crate::identity::Keys;
use crate::open::Network;
use crate::open::ring::note_change;
use crate::open::{overlay, prekeys};
use crate::session::{Contact, ContactRef, Decrypted, Me, Recover, SealRequest, Sealed};
use crate::wire::Handle;
use crate::wire::open::{Beat, Prekey};

impl<'a, K: Keys, C: Suite> prekeys::Host<'a> for World<'a, K, C> {
    type Suite = C;

    fn prekey_ready(&mut self) {
        note_change(self);
    }
}

impl<K: Keys, C: Suite> Prekeys for World<'_, K, C> {
    fn with_prekey(&mut self, request: SealRequest) -> SealRequest {
        let prekey = self
            .open
            .prekey_for(&self.cx, request.contact, request.expiry);
        SealRequest { prekey, ..request }
    }

    fn note_sealed(&mut self, request: &SealRequest, sealed: &Sealed) {
        let at = request.contact;
        if request.prekey.is_none()
            && matches!(sealed.recover, Recover::Seal(_))
            && let Some(mut prekeys) = self.open.prekeys()
            && prekeys.is_news(at.handle)
            && let Some(contact) = self.session.contacts.get(at)
        {
            let peer = contact.key;
            self.cx.out.notify(Event::NoPrekey { peer });
        }
    }

    fn prekey_refused(&mut self, idx: Idx, at: ContactRef) -> bool {
        let message = self.delivery.outbox.get(idx);
        let head = message.and_then(|message| self.cx.out.pool.parts(message.envelope).next());
        let kid = head.and_then(|head| head.get(crate::wire::KID_AT));
        if kid.is_none_or(|kid| *kid == 0) {
            return false;
        }
        if planted!(NackDowngrades)
            && let Some(mut prekeys) = self.open.prekeys()
        {
            prekeys.lost(at.handle);
        }
        self.session.contacts.allow_renewal(at);
        true
    }

    fn decrypt_by_prekey(
        &mut self,
        bytes: &mut [u8],
        arrival: &Arrival,
        evicted: &mut Option<Contact>,
    ) -> Option<Result<Decrypted, DropReason>> {
        let kid = *bytes.get(crate::wire::KID_AT)?;
        (kid != 0).then(|| self.decrypt_with(kid, bytes, arrival, evicted))
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Notes what a contact's peer record says about its prekey. Spec PRE-4, HRD-12.
    pub(super) fn remember_prekey(&mut self, handle: Handle, peer_record: &Beat<'_>) {
        if self.session.contacts.0.find(&peer_record.key).is_some()
            && let Some(mut prekeys) = self.open.prekeys()
            && prekeys.learn(handle, peer_record)
        {
            self.seal_to_prekey(handle);
        }
    }

    /// Whether a contact has run without its records since it last named its prekey. Spec PRE-14.
    pub(super) fn has_turned_volatile(&mut self, at: ContactRef) -> Option<bool> {
        let session = self.session.in_use(self.cx.now, at);
        let session = session.filter(|it| !it.peer.persists)?;
        let age = session.age(self.cx.now);
        let begun = self.cx.unix()?.saturating_sub(age.as_secs());
        Some(u64::from(self.open.prekeys()?.signed_at(at.handle)?) <= begun)
    }

    /// Seals a contact's unsent messages again, to its new prekey. Spec PRE-13.
    fn seal_to_prekey(&mut self, dst: Handle) {
        // A message that is sealed again moves to the end. Stop before reaching it again.
        let last = self.delivery.outbox.newest();
        let mut next = self.delivery.outbox.oldest();
        while let Some(idx) = next {
            next = self.delivery.outbox.after(idx).filter(|_| next != last);
            let message = self.delivery.outbox.get(idx);
            let waiting = message.filter(|message| {
                message.contact.handle == dst
                    && message.sends == 0
                    && matches!(message.recover, Recover::Seal(_))
            });
            let Some(waiting) = waiting else {
                continue;
            };
            // No RESP will come, and at the limit of pending handshakes the new SEAL would offer none.
            if let Some(offer) = self.session.pending.find(&waiting.reference.0) {
                self.session.drop_pending(offer);
            }
            if !self.reseal(idx) {
                return;
            }
        }
    }

    /// Decrypts a 0-RTT message with the prekey it names. Spec PRE-6.
    fn decrypt_with(
        &mut self,
        kid: u8,
        bytes: &mut [u8],
        arrival: &Arrival,
        evicted: &mut Option<Contact>,
    ) -> Result<Decrypted, DropReason> {
        let (head, reference) = (&arrival.head, arrival.reference);
        let admission = ports::admission(self);
        let own = self.open.prekeys().and_then(|all| all.own(kid).cloned());
        let own = own.ok_or(DropReason::UnknownKid)?;
        let (keys, x) = own.opener::<K, C>(self.me.keys);
        let me = Me {
            keys: &keys,
            public: self.me.public,
            handle: self.me.handle,
            x,
        };
        self.session.decrypt_seal::<_, C>(
            self.cx.now,
            self.cx.config,
            &me,
            bytes,
            head,
            reference,
            admission,
            pair_keys!(self),
            evicted,
        )
    }
}

impl Network<'_> {
    #[inline]
    pub(super) fn prekey_for(
        &mut self,
        cx: &Context<'_>,
        contact: ContactRef,
        expiry: u32,
    ) -> Option<Prekey> {
        let handle = contact.handle;
        let stores = self.0.as_mut()?;
        let mut prekeys = stores.prekeys.as_mut()?.view();
        // It may have become a contact after its peer record came.
        if let Some(overlay) = stores.overlay.as_mut().map(overlay::Store::view)
            && let Some(peer) = overlay.ring.peers.get(handle)
            && let Some(peer_record) = peer.peer_record()
        {
            prekeys.learn(handle, &peer_record);
        }
        prekeys.of(handle, u64::from(expiry) + cx.config.skew.as_secs())
    }

    /// Gives up a contact's prekey that is older than the newest of which its letter speaks. Spec LET-1.
    #[cfg(feature = "hybrid")]
    pub(super) fn outdate_prekey(&mut self, cx: &Context<'_>, contact: ContactRef, newest: u32) {
        let known = self.prekey_for(cx, contact, 0);
        if known.is_some_and(|prekey| prekey.created < newest)
            && let Some(mut prekeys) = self.prekeys()
        {
            prekeys.lost(contact.handle);
        }
    }

    /// When the newest prekey of this node was made. 0: it has none.
    #[cfg(feature = "hybrid")]
    pub(super) fn own_prekey_date(&mut self, cx: &Context<'_>) -> u32 {
        let unix = cx.unix().unwrap_or_default();
        let newest = self.prekeys().and_then(|all| all.newest(unix));
        newest.map_or(0, |prekey| prekey.created)
    }
}
