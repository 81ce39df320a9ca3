//! A received message waits until the application confirms it. Then its ACK leaves.
//! Spec: delivery, "Receiving".

use super::{Checksum, InboxEntry, Messages};
use crate::api::{DeliveryId, RecordKey, RecordKind};
use crate::bounded::Idx;
use crate::context::{Arrival, Context, Step, Trace};
use crate::egress::{LinkJob, LinkRef, LocalJob, Prepared};
use crate::error::{DropReason, Misuse, Refusal};
use crate::session::ContactRef;
use crate::wire::port::PortHeader;
use crate::wire::{NackCode, Reference, Secret};
use crate::{flow, routing, session};

/// An authenticated message and what its acknowledgement needs. Spec CNT-4, CNT-6.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Receipt {
    pub(crate) arrival: Arrival,
    pub(crate) id: Reference,
    pub(crate) contact: ContactRef,
    /// `None` if no ACK was requested.
    pub(crate) secret: Option<Secret>,
    pub(crate) in_session: bool,
    pub(crate) is_hybrid: flow::IfHeap<bool>,
    pub(crate) port: super::OnPort,
    pub(crate) checksum: Checksum,
}

impl Messages<'_> {
    /// Checks for room in the inbox, before anything is decrypted.
    pub(crate) fn room_to_receive(
        &mut self,
        cx: &mut Context<'_>,
        arrival: Arrival,
        len: usize,
    ) -> Result<(), DropReason> {
        if self.inbox.is_full() || !cx.out.pool.room_for(len) {
            cx.nack(arrival, NackCode::Full, 0);
            return Err(DropReason::InboxFull);
        }
        Ok(())
    }

    /// Stores a message for the application, unchanged. Spec CNT-7.
    pub(crate) fn store_in_inbox(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        receipt: &Receipt,
        body: &[u8],
        trace: &Trace,
    ) -> Step {
        let arrival = receipt.arrival;
        // In a session, and for a port, this was checked earlier.
        if !receipt.in_session
            && receipt.port.header().is_none()
            && !flow::admits_incoming(
                &cx.out,
                self,
                &mut session.contacts,
                receipt.contact,
                body.len(),
            )
        {
            cx.nack(arrival, NackCode::Full, 0);
            return Err(DropReason::InboxFull.into());
        }
        let payload = cx.out.pool.store(&[body]).ok_or(DropReason::InboxFull)?;
        #[cfg(feature = "open")]
        let version = self.next_inbox_version(cx);
        #[cfg(not(feature = "open"))]
        let version = 0;
        let entry = InboxEntry {
            id: receipt.id,
            reference: arrival.reference,
            secret: receipt.secret,
            again: None,
            contact: receipt.contact,
            payload,
            path: trace.clone(),
            link: arrival.link,
            neighbour: flow::IfHeap::new(cx.out.link(arrival.link).map(|link| link.peer)),
            in_session: receipt.in_session,
            is_hybrid: receipt.is_hybrid,
            class: arrival.head.flags.class(),
            expiry: arrival.head.expiry,
            acknowledged: false,
            version,
            port: receipt.port,
            checksum: receipt.checksum,
        };
        let id = entry.delivery_id();
        let idx = self
            .insert_in_inbox(cx, session, entry)
            .ok_or(DropReason::InboxFull)?;
        let is_live = receipt.port.has(PortHeader::LIVE);
        cx.stats.received += u64::from(!is_live);
        if cx.config.keeps_records() && receipt.port.is_stored() {
            cx.out.push_local(LocalJob::PersistInbox { idx, id });
        }
        cx.out.push_local(LocalJob::Deliver { idx, id });
        Ok(None)
    }

    /// Inserts a message and pins its contact. If that fails, its payload is freed.
    #[inline]
    pub(super) fn insert_in_inbox(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        entry: InboxEntry,
    ) -> Option<Idx> {
        let (contact, blocks) = (entry.contact, entry.payload.blocks());
        match self.inbox.insert(entry) {
            Ok(idx) => {
                session.contacts.pin(contact);
                flow::on_received(&mut cx.out, &mut session.contacts, contact, blocks);
                Some(idx)
            }
            Err(entry) => {
                cx.out.pool.free(entry.payload);
                None
            }
        }
    }

    /// The versions of the inbox's records grow in the order of arrival, which thereby outlasts a restart. Spec ORD-10.
    #[cfg(feature = "open")]
    fn next_inbox_version(&self, cx: &mut Context<'_>) -> u32 {
        /// Each attempt to write a record raises its version by one.
        const STEP: u32 = 256;
        let has_earlier = !self.inbox.is_empty();
        let next = cx.own.inbox_version.wrapping_add(STEP);
        cx.own.inbox_version = if has_earlier { next } else { 0 };
        cx.own.inbox_version
    }

    /// The message that a queued job means, unless its slot has been reused.
    pub(super) fn inbox_entry(&mut self, idx: Idx, id: DeliveryId) -> Option<&mut InboxEntry> {
        self.inbox
            .get_mut(idx)
            .filter(|entry| entry.delivery_id() == id)
    }

    /// Copies a message of the inbox out, for the application.
    pub(crate) fn prepare_delivery(
        &mut self,
        cx: &Context<'_>,
        session: &session::Sessions<'_>,
        idx: Idx,
        id: DeliveryId,
        buf: &mut [u8],
    ) -> Option<Prepared> {
        let entry = self.inbox_entry(idx, id)?;
        let from = session.contacts.get(entry.contact)?.key;
        let at_arrival = entry.neighbour.get().copied().flatten().unwrap_or(from);
        let neighbour = cx.out.link(entry.link).map_or(at_arrival, |link| link.peer);
        let len = cx.out.pool.copy_out(entry.payload, buf)?;
        let path = buf.get_mut(len..len + entry.path.len())?;
        path.copy_from_slice(&entry.path);
        Some(Prepared::Deliver {
            id,
            from,
            neighbour,
            len,
            path: entry.path.len(),
            in_session: entry.in_session,
            is_hybrid: entry.is_hybrid,
            class: entry.class,
            has_orig: entry.id != entry.reference,
            on_port: entry.port.header().is_some(),
        })
    }

    /// Frees a message's entry and payload.
    #[inline]
    pub(crate) fn remove_from_inbox(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        idx: Idx,
    ) -> Option<InboxEntry> {
        let entry = self.inbox.remove(idx)?;
        cx.out.pool.free(entry.payload);
        session.contacts.unpin(entry.contact);
        flow::on_confirmed(
            &mut cx.out,
            &mut session.contacts,
            entry.contact,
            entry.payload.blocks(),
        );
        Some(entry)
    }

    /// Handles the application's confirmation, and sends the ACK if it is still due.
    #[inline(never)]
    pub(crate) fn confirm(
        &mut self,
        cx: &mut Context<'_>,
        session: &mut session::Sessions<'_>,
        routing: &routing::Router<'_>,
        id: DeliveryId,
    ) -> Step {
        let unknown = Refusal::Misuse(Misuse::UnknownId);
        let idx = self.inbox.find(&id.to_bytes()).ok_or(unknown)?;
        // Needs room for two proofs on two links, the session records, and this record's removal.
        if cx.out.jobs.free() < crate::egress::JOBS_PER_INPUT + 4 {
            return Err(Refusal::Backpressure.into());
        }
        let entry = self.remove_from_inbox(cx, session, idx).ok_or(unknown)?;
        if planted!(SkipDedup) {
            let decrypted = self.decrypted.find(&entry.reference.0);
            let _gone = decrypted.map(|idx| self.decrypted.discard(idx));
        } else {
            self.remember_content(entry.contact.handle, entry.id, entry.checksum);
            self.remember_envelope(entry.contact.handle, entry.reference);
        }
        if !entry.acknowledged
            && let Some(secret) = entry.secret
        {
            ack(
                cx,
                routing,
                entry.contact,
                entry.link,
                entry.reference,
                secret,
                entry.expiry,
            );
        }
        if let Some(again) = entry.again {
            self.remember_envelope(entry.contact.handle, again.reference);
            ack(
                cx,
                routing,
                entry.contact,
                again.link,
                again.reference,
                again.secret,
                entry.expiry,
            );
        }
        if cx.config.keeps_records() && entry.port.is_stored() {
            if !entry.acknowledged {
                self.persist_decrypted(cx, entry.reference);
            }
            // Records become durable in order, so first write the windows that remember the
            // message.
            session.persist_windows(cx, entry.contact);
            let key = RecordKey {
                kind: RecordKind::Inbox,
                id: id.to_bytes(),
            };
            cx.out.push_local(LocalJob::Forget(key));
        }
        Ok(None)
    }

    pub(crate) fn protocol_done(
        &mut self,
        cx: &mut Context<'_>,
        routing: &routing::Router<'_>,
        receipt: &Receipt,
    ) {
        self.remember_delivered(receipt.contact.handle, receipt.id);
        self.remember_envelope(receipt.contact.handle, receipt.arrival.reference);
        acknowledge(cx, routing, receipt);
    }
}

/// Queues a message's ACK on the in-link and on the direct link, if any. A copy that came by
/// another route suggests that the direct link may not work.
pub(super) fn ack(
    cx: &mut Context<'_>,
    routing: &routing::Router<'_>,
    contact: ContactRef,
    from: LinkRef,
    reference: Reference,
    secret: Secret,
    expiry: u32,
) {
    let job = LinkJob::Ack {
        reference,
        secret,
        expiry,
    };
    let direct = routing.route(contact.handle).and_then(|route| route.direct);
    cx.send_both(direct.unwrap_or(from), from, job);
}

/// Acknowledges the envelope that arrived, even if it is not its message's first. Spec DLV-19.
pub(crate) fn acknowledge(cx: &mut Context<'_>, routing: &routing::Router<'_>, receipt: &Receipt) {
    let Some(secret) = receipt.secret else { return };
    let Arrival {
        link,
        head,
        reference,
    } = receipt.arrival;
    ack(
        cx,
        routing,
        receipt.contact,
        link,
        reference,
        secret,
        head.expiry,
    );
}
