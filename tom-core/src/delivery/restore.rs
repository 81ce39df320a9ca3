//! Messages that are read back after a restart. Spec: driver, "Records".

use super::{DecryptedEntry, InboxEntry, Message, Messages, Phase, Purpose, record as messages};
use crate::api::{LinkId, MessageState};
use crate::bounded::Idx;
use crate::context::{BAD, Context, Step};
use crate::egress::{LinkRef, LocalJob};
#[cfg(feature = "open")]
use crate::flow::Lane;
use crate::flow::{IfHeap, SendQueue};
use crate::report::Transmissions;
use crate::session;
use crate::session::{Recover, Sealing};
use crate::time::Span;
use crate::wire::{MAX_ATTEMPT, message_id};

/// A placeholder for the in-link of a restored message.
const NOWHERE: LinkRef = LinkRef {
    idx: Idx::NONE,
    id: LinkId(u32::MAX),
};

impl Messages<'_> {
    pub(crate) fn restore_message(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        bytes: &[u8],
        version: u32,
    ) -> Step {
        let restored = messages::read_message(bytes).ok_or(BAD)?;
        let held = matches!(restored.recover, Recover::Plain);
        let named = message_id(restored.envelope).map(|id| id.reference());
        let fits = restored.envelope.len() <= cx.scratch.limit() as usize;
        if !fits || (!held && named != Some(restored.reference)) {
            return Err(BAD.into());
        }
        // A read receipt is no act of the user's. Spec PRT-13.
        let is_chosen = !cfg!(feature = "heap") || restored.purpose == Purpose::Application;
        let contact = session.obtain_contact(cx, &restored.to, is_chosen)?;
        let envelope = cx.out.pool.store(&[restored.envelope]).ok_or(BAD)?;
        let mut cover = restored.cover;
        if let Some(cover) = cover.get_mut() {
            // The node's policy may have become stricter.
            let own = cx
                .config
                .policy()
                .map(|own| restored.purpose.policy(own, cover.policy));
            cover.policy = own.or(cover.policy);
            if held && cover.policy.is_some() {
                cover.sealing = Sealing::AwaitsKey;
            }
        }
        let message = Message {
            id: restored.id,
            reference: restored.reference,
            contact,
            purpose: restored.purpose,
            state: MessageState::Pending,
            envelope,
            secret: restored.secret,
            recover: restored.recover,
            session: restored.session,
            class: restored.class,
            trace: restored.trace,
            expiry: restored.expiry,
            life: restored.life,
            issued: IfHeap::new(restored.issued),
            // Relays may remember any of its attempts, so it needs a new envelope.
            attempt: if held { 0 } else { MAX_ATTEMPT + 1 },
            sends: 0,
            out_link: None,
            sent: None,
            hastened: false,
            rounds: 0,
            hurried: 0,
            wants_new_keys: false,
            had_no_route: IfHeap::default(),
            read: false,
            telling: false,
            phase: Phase::first(false, !held || planted!(RestoredHeld)),
            version,
            accepted: cx.now,
            attempts: Transmissions::default(),
            position: IfHeap::default(),
            port: restored.port,
            cover,
        };
        let idx = match self.outbox.insert(message) {
            Ok(idx) => idx,
            Err(message) => {
                cx.out.pool.free(message.envelope);
                return Err(BAD.into());
            }
        };
        self.add_alias(restored.id, restored.reference);
        session.contacts.pin(contact);
        if cfg!(feature = "heap")
            && let Some(recipient) = session.contacts.get_mut(contact)
        {
            recipient.note_issued(restored.issued);
        }
        SendQueue::enter(cx, self, &mut session.contacts, idx, None);
        #[cfg(feature = "open")]
        if let Some(mut queue) = SendQueue::of(self, &mut session.contacts, Lane::ordinary(contact))
        {
            queue.sort_restored(cx);
        }
        self.wake_at(cx, idx, Span::ZERO);

        Ok(Some(restored.id))
    }

    pub(crate) fn restore_inbox(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        bytes: &[u8],
        version: u32,
    ) -> Step {
        let restored = messages::read_inbox(bytes).ok_or(BAD)?;
        let contact = session.obtain_contact(cx, &restored.from, false)?;
        let payload = cx.out.pool.store(&[restored.payload]).ok_or(BAD)?;
        let entry = InboxEntry {
            id: restored.id,
            reference: restored.reference,
            secret: restored.secret,
            again: None,
            contact,
            payload,
            path: heapless::Vec::new(),
            link: NOWHERE,
            neighbour: IfHeap::default(),
            in_session: restored.in_session,
            is_hybrid: restored.is_hybrid,
            class: restored.class,
            expiry: restored.expiry,
            acknowledged: true,
            port: restored.port,
            checksum: super::Checksum::default(),
            version,
        };
        #[cfg(feature = "open")]
        {
            cx.own.inbox_version = cx.own.inbox_version.max(version);
        }
        let id = entry.delivery_id();
        let idx = self.insert_in_inbox(cx, session, entry).ok_or(BAD)?;
        cx.out.push_local(LocalJob::Deliver { idx, id });
        Ok(None)
    }

    pub(crate) fn restore_decrypted(&mut self, cx: &Context<'_>, bytes: &[u8]) -> Step {
        let entry: DecryptedEntry = messages::read_decrypted(bytes, cx.now).ok_or(BAD)?;
        let (sender, id, sealed_again) = (entry.sender, entry.id, entry.id != entry.reference);
        self.decrypted.insert(entry).map_err(|_| BAD)?;
        if sealed_again {
            self.remember_delivered(sender, id);
        }
        Ok(None)
    }
}

#[cfg(feature = "open")]
impl crate::api::Record<'_> {
    /// The recipient and the port, if this is the record of a message that the application has written.
    #[doc(hidden)]
    #[must_use]
    pub fn addressee(&self) -> Option<(crate::identity::PublicKey, crate::wire::port::Port)> {
        let is_message = self.key.kind == crate::api::RecordKind::Outbox;
        let message = messages::read_message(self.bytes).filter(|_| is_message)?;
        let port = message.port.header().unwrap_or_default().port;
        (message.purpose == Purpose::Application).then_some((message.to, port))
    }
}
