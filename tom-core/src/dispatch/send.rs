//! From the application's bytes to a sealed message in the outbox. Spec: delivery, "Sending".

use super::World;
use super::door::{Door, Hybrid, Prekeys};
use super::flow::{must_hold, reserve_counters};
use crate::api::{Outgoing, Policy};
use crate::bounded::{BLOCK, Idx};
use crate::concern::Inputs;
use crate::config::CARRIED_BY_ALL;
use crate::context::{Fault, Step, full};
use crate::crypto::{self, Suite};
use crate::delivery::{FRAMING, Message, OnPort, Purpose, SEAL_OVERHEAD};
use crate::egress::LocalJob;
use crate::error::{Misuse, Refusal, TableName};
use crate::flow::{self, IfHeap};
use crate::identity::{Keys, PublicKey};
use crate::open::Concerns;
use crate::session::{Cover, Recover, SealRequest, Sealed, Sealing};
use crate::time::Span;
use crate::wire::port::{Port, PortHeader, swap_with_bytes};
use crate::wire::{Class, ContentHead, ContentKind, MessageId, Reference};

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Accepts a message from the application, if its lifetime and length are allowed. Spec ENV-22,
    /// DLV-27.
    pub(super) fn send(&mut self, send: Outgoing<'_>) -> Result<MessageId, Fault> {
        let lifetime = send.lifetime.unwrap_or(self.cx.config.max_lifetime());
        // Only whole seconds count, and there must be at least one. A lifetime below one second
        // wraps around and fails the same check.
        let over_one = lifetime.as_millis().wrapping_sub(1_000);
        if over_one >= self.cx.config.max_lifetime().as_millis() {
            return Err(Refusal::Misuse(Misuse::Lifetime).into());
        }
        let max = self.max_payload();
        if send.payload.len() > max {
            let max = u32::try_from(max).unwrap_or(u32::MAX);
            return Err(Refusal::Misuse(Misuse::TooLong { max }).into());
        }
        self.check_links(send.payload.len())?;
        if send.policy == Some(Policy::Require) && self.cx.config.policy().is_none() {
            return Err(Refusal::Misuse(Misuse::NotOpen).into());
        }
        let header = PortHeader::split(send.payload).filter(|_| send.on_port);
        let port = OnPort::new(header.map(|(header, _)| header));
        let post = Post {
            to: send.to,
            kind: ContentKind::Bytes,
            body: send.payload,
            class: send.class,
            trace: send.trace,
            lifetime,
            purpose: if port.has(PortHeader::LIVE) {
                Purpose::Live
            } else {
                Purpose::Application
            },
        };
        let id = send.id.filter(|_| cfg!(feature = "heap"));
        let id = self.post_as(post, id, port, IfHeap::new(send.policy))?;
        self.cx.stats.sent += u64::from(!port.has(PortHeader::LIVE));
        Ok(id)
    }

    /// Refuses a message that none of the node's links could carry, if all of them are small or slow. Spec DLV-45.
    fn check_links(&self, len: usize) -> Result<(), Refusal> {
        let mut most = None;
        for (_, link) in self.cx.out.links.iter() {
            let room = (link.max_frame as usize).saturating_sub(FRAMING + SEAL_OVERHEAD);
            let usual = link.speed.is_none() && link.max_frame >= CARRIED_BY_ALL + FRAMING as u32;
            if usual || (len <= room && room > 0) {
                return Ok(());
            }
            most = most.max(Some(room as u32));
        }
        most.map_or(Ok(()), |max| Err(Refusal::Misuse(Misuse::TooLong { max })))
    }

    /// The longest payload a message may have, in bytes.
    pub(crate) fn max_payload(&self) -> usize {
        let longest = self.cx.scratch.limit().min(self.cx.config.max_envelope) as usize;
        longest.saturating_sub(SEAL_OVERHEAD)
    }

    /// Relays allow no skew, so with a slow clock a short lifetime would be over at once. Spec CON-25.
    #[inline(always)]
    pub(super) fn expiry_after(&self, lifetime: Span, purpose: Purpose) -> Option<u32> {
        let unix = self.cx.unix()?;
        let is_brief = purpose != Purpose::Application && lifetime <= self.cx.config.skew;
        let lag = if is_brief {
            self.lag_behind_relays(unix)
        } else {
            0
        };
        u32::try_from(unix.saturating_add(lifetime.as_secs() + lag)).ok()
    }

    /// False: nothing has ever come from this peer, so it gets none of the last room. Spec HYB-28.
    pub(super) fn has_answered(&mut self, peer: &PublicKey) -> bool {
        let contacts = &self.session.contacts;
        let contact = contacts.find(peer).and_then(|at| contacts.get(at));
        contact.is_some_and(|contact| contact.sessions > 0)
            || self.routing.linked_to(&self.cx, peer.handle()).is_some()
            || self.has_answered_exchange(peer)
    }

    /// Checks that a message can be accepted, and returns its expiry. Spec CON-11, DLV-25.
    fn check_post(&self, post: &Post<'_>, port: OnPort) -> Result<u32, Fault> {
        if !self.cx.out.has_room() {
            return Err(Refusal::Backpressure.into());
        }
        if post.to == *self.me.public {
            return Err(Refusal::Misuse(Misuse::ToSelf).into());
        }
        let expiry = self
            .expiry_after(post.lifetime, post.purpose)
            .ok_or(Refusal::NoClock)?;
        if self.delivery.outbox.is_full() {
            let capacity = self.delivery.outbox.capacity();
            return Err(full(TableName::Outbox, capacity));
        }
        check_share(self, post, port)?;
        // Without rooms, reserve a quarter for incoming messages. Otherwise two nodes with full pools would
        // deadlock.
        let quarter = self.cx.out.pool.capacity() as usize / 4 * BLOCK;
        let reserve = if flow::is_shared(&self.cx.out) {
            0
        } else {
            quarter
        };
        if !self
            .cx
            .out
            .pool
            .room_for(post.body.len() + SEAL_OVERHEAD + reserve)
        {
            return Err(full(TableName::Blocks, self.cx.out.pool.capacity()));
        }
        // Every peer accepts a short message, so that needs no search.
        if post.body.len() + SEAL_OVERHEAD > CARRIED_BY_ALL as usize
            && let Some(known) = self.session.contacts.find(&post.to)
            && let Some(max) = self.session.accepts(known, self.cx.config)
            && post.body.len() + SEAL_OVERHEAD > max
        {
            let max = u32::try_from(max.saturating_sub(SEAL_OVERHEAD)).unwrap_or(u32::MAX);
            return Err(Refusal::Misuse(Misuse::TooLong { max }).into());
        }
        Ok(expiry)
    }

    /// Mail for many who never answer must leave room for those who do. Spec HYB-28.
    #[inline(always)]
    fn check_recipients(&mut self, to: &PublicKey) -> Result<(), Fault> {
        let capacity = self.session.contacts.0.capacity();
        let room = capacity.min(self.delivery.outbox.capacity());
        let most = room / 4 * 3;
        let has_shares = cfg!(feature = "heap") && room >= flow::SHARED_ENTRIES;
        if !has_shares || self.delivery.outbox.len() < most || self.has_answered(to) {
            return Ok(());
        }
        let contacts = self.session.contacts.0.values();
        let others = contacts.filter(|contact| contact.held > 0 && contact.key != *to);
        if others.count() < most as usize {
            return Ok(());
        }
        Err(full(TableName::Contacts, capacity))
    }

    #[inline(always)]
    pub(super) fn post(&mut self, post: Post<'_>) -> Result<MessageId, Fault> {
        self.post_as(post, None, OnPort::default(), IfHeap::default())
    }

    /// Accepts a message. All room is checked first, so that a refusal changes nothing.
    fn post_as(
        &mut self,
        post: Post<'_>,
        id: Option<&MessageId>,
        port: OnPort,
        wanted: IfHeap<Option<Policy>>,
    ) -> Result<MessageId, Fault> {
        let expiry = self.check_post(&post, port)?;
        let chosen = post.purpose == Purpose::Application;
        if !post.purpose.is_protocol() {
            self.check_recipients(&post.to)?;
        }
        let contact = self
            .session
            .obtain_contact(&mut self.cx, &post.to, chosen)?;

        let head = ContentHead {
            kind: post.kind,
            asks_ack: true,
            orig: id.map(|id| id.reference()),
        };
        let content_len = self.put_content(head, post.body)?;
        if port.header().is_some() {
            swap_with_bytes(&mut self.cx.scratch);
        }
        if !post.purpose.is_protocol() {
            let is_quiet = port.has(PortHeader::QUIET);
            flow::set_quiet(&mut self.session.contacts, contact, is_quiet);
        }
        let request = SealRequest {
            contact,
            content_len,
            class: post.class,
            trace: post.trace,
            expiry,
            wants_ack: true,
            #[cfg(feature = "open")]
            prekey: None,
            cover: self.cover_for(post.purpose, wanted.get().copied().flatten()),
            pair_key: IfHeap::default(),
        };
        let sealed = if must_hold(self, &request, post.purpose) {
            self.session.hold(request)
        } else {
            self.seal(request)?
        };
        crypto::scrub();
        let envelope_id = sealed.id;
        if matches!(sealed.recover, Recover::Plain) {
            check_room_to_hold(self, sealed.len)?;
        }
        let idx = self.delivery.track(
            &mut self.cx,
            &mut self.session,
            sealed,
            request,
            post.purpose,
            None,
        )?;
        let id = id.copied().unwrap_or(envelope_id);
        if cfg!(feature = "heap")
            && let Some(message) = self.delivery.outbox.get_mut(idx)
        {
            message.id = id;
            message.port = port;
            self.delivery.add_alias(id, envelope_id.reference());
        }
        if Message::is_stored(post.purpose, self.cx.config) {
            let id = envelope_id.reference();
            self.cx.out.push_local(LocalJob::PersistOutbox { idx, id });
        }
        self.launch(idx);
        if !post.purpose.is_live() {
            Concerns::on_message_accepted(self);
        }
        Ok(id)
    }

    #[inline(always)]
    pub(super) fn cover_for(&self, purpose: Purpose, wanted: Option<Policy>) -> IfHeap<Cover> {
        let own = self.cx.config.policy();
        let sealing = if purpose.is_exchange() {
            Sealing::Exchange
        } else {
            Sealing::Unsealed
        };
        IfHeap::new(Cover {
            policy: own.map(|own| purpose.policy(own, wanted)),
            sealing,
            ..Cover::default()
        })
    }

    /// Writes content to the start of the scratch buffer.
    pub(super) fn put_content(&mut self, head: ContentHead, body: &[u8]) -> Result<usize, Fault> {
        let too_long = Refusal::Misuse(Misuse::TooLong { max: 0 });
        self.cx.scratch.complete();
        let at = head.emit(&mut self.cx.scratch).map_err(|_| too_long)?;
        let slot = self
            .cx
            .scratch
            .get_mut(at..at + body.len())
            .ok_or(too_long)?;
        slot.copy_from_slice(body);
        Ok(at + body.len())
    }

    /// Seals the content at the start of the scratch buffer. Expired handshakes are removed first
    /// if they would block an offer. Spec SES-11.
    pub(super) fn seal(&mut self, request: SealRequest) -> Result<Sealed, Refusal> {
        let _may = self
            .delivery
            .ready_to_offer(&self.cx, &mut self.session, request.contact);
        let is_exchange = request.cover.is(Sealing::Exchange);
        let request = if is_exchange {
            request
        } else {
            self.with_pair_key(request, false)
        };
        // The prekey may be what the recipient has lost, and an empty PAD needs none. Spec HRD-10.
        let skips_prekey = cfg!(feature = "open")
            && self.cx.config.refuses_downgrades()
            && self.session.is_renewing(request.contact)
            && request.asks_for_session(&self.cx.scratch);
        // Nor does a PAD of the exchange, which has no secret.
        let skips_prekey = skips_prekey || is_exchange;
        let request = if skips_prekey {
            request
        } else {
            self.with_prekey(request)
        };
        let sealed = self.session.seal::<K, C>(
            self.cx.now,
            self.cx.config,
            &self.me,
            &mut self.cx.scratch,
            request,
        )?;
        if !skips_prekey {
            self.note_sealed(&request, &sealed);
        }
        if sealed.session.is_none() && !is_exchange {
            reserve_counters(self, request.contact);
        }
        Ok(sealed)
    }

    /// Seals a message again with a new counter or key, and with the reference of its first
    /// envelope. Returns `false` and keeps the old envelope if there is no room. Spec SES-33.
    pub(super) fn reseal(&mut self, idx: Idx) -> bool {
        // The old envelope's blocks are free before the new one is stored.
        if !self.cx.out.pool.room_for(SEAL_OVERHEAD) {
            return false;
        }
        let Some(request) = self
            .delivery
            .content_again::<C>(&mut self.cx, &self.session, idx)
        else {
            return false;
        };
        let Ok(sealed) = self.seal(request) else {
            return false;
        };
        #[cfg(feature = "open")]
        let old = self
            .delivery
            .outbox
            .get(idx)
            .map(|it| (it.reference, it.link()));
        let is_replaced =
            self.delivery
                .replace(&mut self.cx, &mut self.session, idx, sealed, request);
        #[cfg(feature = "open")]
        if let Some((reference, last_link)) = old.filter(|_| is_replaced) {
            self.withdraw_replaced(request.contact, reference, last_link);
        }
        is_replaced
    }
}

/// Sends a read receipt, which is retried like any message.
pub(super) fn send_read<K: Keys, C: Suite>(
    world: &mut World<'_, K, C>,
    from: PublicKey,
    id: Reference,
) -> Step {
    let post = Post {
        to: from,
        kind: ContentKind::Read,
        body: &id.0,
        class: Class::Normal,
        trace: false,
        lifetime: world.cx.config.max_lifetime(),
        purpose: Purpose::Protocol,
    };
    world.post(post).map(|_| None)
}

/// A held message leaves room for the session request that it needs, and for being sealed. Spec DLV-25.
#[inline(always)]
fn check_room_to_hold<K, C>(world: &World<'_, K, C>, len: usize) -> Result<(), Fault> {
    let (outbox, pool) = (&world.delivery.outbox, &world.cx.out.pool);
    if outbox.capacity() - outbox.len() < 2 {
        return Err(full(TableName::Outbox, outbox.capacity()));
    }
    if !pool.room_for(len + 3 * BLOCK) {
        return Err(full(TableName::Blocks, pool.capacity()));
    }
    Ok(())
}

/// Refuses a message whose recipient has its share of the room. A session request may use what is left. Spec FLW-2,
/// PRT-8.
#[inline]
fn check_share<K, C>(world: &World<'_, K, C>, post: &Post<'_>, port: OnPort) -> Result<(), Fault> {
    if cfg!(not(feature = "heap")) {
        return Ok(());
    }
    let (contacts, out) = (&world.session.contacts, &world.cx.out);
    let is_own = post.purpose == Purpose::Application;
    let to = contacts.find(&post.to).and_then(|at| contacts.get(at));
    let stranger = !is_own && to.is_none_or(|contact| !contact.chosen);
    let has_own_share = port
        .header()
        .is_some_and(|header| header.port != Port::default());
    let to = to.filter(|_| !has_own_share && (is_own || post.class != Class::Control));
    match flow::admits_outgoing(
        out,
        &world.delivery,
        to,
        post.body.len() + SEAL_OVERHEAD,
        stranger,
    ) {
        Ok(()) => Ok(()),
        Err(TableName::Outbox) => Err(full(TableName::Outbox, world.delivery.outbox.capacity())),
        Err(table) => Err(full(table, out.pool.capacity())),
    }
}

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
}
