//! Admission control for the outbox: a new message needs a free entry, room in the pool, and its recipient's share
//! of both. Spec: delivery, "Sending"; flow, "Shares".

use crate::bounded::BLOCK;
use crate::config::CARRIED_BY_ALL;
use crate::context::{Context, Fault, full};
use crate::delivery::{Messages, OnPort, Purpose, SEAL_OVERHEAD, expiry_after};
use crate::error::{Misuse, Refusal, TableName};
use crate::flow;
use crate::identity::PublicKey;
use crate::session::Sessions;
use crate::time::Span;
use crate::wire::port::Port;
use crate::wire::{Class, ContentKind};

/// A message to be accepted.
pub(super) struct Post<'a> {
    pub(super) to: PublicKey,
    pub(super) kind: ContentKind,
    pub(super) body: &'a [u8],
    pub(super) class: Class,
    pub(super) trace: bool,
    pub(super) lifetime: Span,
    pub(super) purpose: Purpose,
}

impl Post<'_> {
    /// The empty PAD that asks for a session. Spec DLV-35.
    pub(super) const fn session_request(to: PublicKey, lifetime: Span) -> Self {
        Self {
            to,
            kind: ContentKind::Pad,
            body: &[],
            class: Class::Control,
            trace: false,
            lifetime,
            purpose: Purpose::Protocol,
        }
    }

    /// Checks that a message can be accepted, and returns its expiry. Spec CON-11, DLV-25.
    #[inline]
    pub(super) fn check(
        &self,
        cx: &Context<'_>,
        session: &Sessions<'_>,
        delivery: &Messages<'_>,
        port: OnPort,
    ) -> Result<u32, Fault> {
        if !cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        if self.to == *cx.public {
            return Err(Refusal::Misuse(Misuse::ToSelf).into());
        }
        let expiry = expiry_after(cx, self.lifetime, self.purpose).ok_or(Refusal::NoClock)?;
        if delivery.outbox.is_full() {
            let capacity = delivery.outbox.capacity();
            return Err(full(TableName::Outbox, capacity));
        }
        self.check_share(cx, session, delivery, port)?;
        // Without rooms, reserve a quarter for incoming messages. Otherwise two nodes with full pools would
        // deadlock.
        let quarter = cx.out.pool.capacity() as usize / 4 * BLOCK;
        let reserve = if flow::is_shared(&cx.out) { 0 } else { quarter };
        if !cx
            .out
            .pool
            .room_for(self.body.len() + SEAL_OVERHEAD + reserve)
        {
            return Err(full(TableName::Blocks, cx.out.pool.capacity()));
        }
        // Every peer accepts a short message, so that needs no search.
        if self.body.len() + SEAL_OVERHEAD > CARRIED_BY_ALL as usize
            && let Some(known) = session.contacts.find(&self.to)
            && let Some(max) = session.accepts(known, cx.config)
            && self.body.len() + SEAL_OVERHEAD > max
        {
            let max = u32::try_from(max.saturating_sub(SEAL_OVERHEAD)).unwrap_or(u32::MAX);
            return Err(Refusal::Misuse(Misuse::TooLong { max }).into());
        }
        Ok(expiry)
    }

    /// Refuses a message whose recipient has its share of the room. A session request may use what is left. Spec FLW-2,
    /// PRT-8.
    #[inline]
    fn check_share(
        &self,
        cx: &Context<'_>,
        session: &Sessions<'_>,
        delivery: &Messages<'_>,
        port: OnPort,
    ) -> Result<(), Fault> {
        if cfg!(not(feature = "heap")) {
            return Ok(());
        }
        let (contacts, out) = (&session.contacts, &cx.out);
        let is_own = self.purpose == Purpose::Application;
        let to = contacts.find(&self.to).and_then(|at| contacts.get(at));
        let stranger = !is_own && to.is_none_or(|contact| !contact.chosen);
        let has_own_share = port
            .header()
            .is_some_and(|header| header.port != Port::default());
        let to = to.filter(|_| !has_own_share && (is_own || self.class != Class::Control));
        match flow::admits_outgoing(out, delivery, to, self.body.len() + SEAL_OVERHEAD, stranger) {
            Ok(()) => Ok(()),
            Err(TableName::Outbox) => Err(full(TableName::Outbox, delivery.outbox.capacity())),
            Err(table) => Err(full(table, out.pool.capacity())),
        }
    }
}
