//! From the application's bytes to a sealed message in the outbox. Spec: delivery, "Sending".

use super::World;
use super::door::{Hybrid, Prekeys};
use super::flow::{must_hold, reserve_counters};
#[cfg(feature = "open")]
use super::open::withdraw::Withdrawals;
use super::post::Post;
use crate::api::{Dating, Outgoing, Policy};
use crate::bounded::{BLOCK, Idx};
use crate::concern::Inputs;
use crate::context::{Fault, Step, full};
use crate::crypto::{self, Suite};
use crate::delivery::{Message, OnPort, Purpose, SEAL_OVERHEAD, check_frame_size, max_payload};
use crate::egress::LocalJob;
use crate::error::{Misuse, Refusal, TableName};
use crate::flow::{self, IfHeap};
use crate::identity::{Keys, PublicKey};
use crate::open::Concerns;
use crate::session::{CAN_OWN_DEVICES, Recover, SealRequest, Sealed, Sealing};
use crate::wire::port::{PortHeader, swap_with_bytes};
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
        let max = max_payload(&self.cx);
        if send.payload.len() > max {
            let max = u32::try_from(max).unwrap_or(u32::MAX);
            return Err(Refusal::Misuse(Misuse::TooLong { max }).into());
        }
        check_frame_size(&self.cx, send.payload.len())?;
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
        let dating = IfHeap::new(send.dating.unwrap_or(Dating {
            is_chosen: send.lifetime.is_some(),
            is_of_earlier_run: false,
        }));
        let id = self.post_as(post, id, port, IfHeap::new(send.policy), dating)?;
        self.cx.stats.sent += u64::from(!port.has(PortHeader::LIVE));
        Ok(id)
    }

    /// False: nothing has ever come from this peer, so it gets none of the last room. Spec HYB-28.
    pub(super) fn has_answered(&mut self, peer: &PublicKey) -> bool {
        let contacts = &self.session.contacts;
        let contact = contacts.find(peer).and_then(|at| contacts.get(at));
        contact.is_some_and(|contact| contact.sessions > 0)
            || self.routing.linked_to(&self.cx, peer.handle()).is_some()
            || self.has_answered_exchange(peer)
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
        let (wanted, dating) = Default::default();
        self.post_as(post, None, OnPort::default(), wanted, dating)
    }

    /// Accepts a message. All room is checked first, so that a refusal changes nothing.
    fn post_as(
        &mut self,
        post: Post<'_>,
        id: Option<&MessageId>,
        port: OnPort,
        wanted: IfHeap<Option<Policy>>,
        dating: IfHeap<Dating>,
    ) -> Result<MessageId, Fault> {
        let expiry = post.check(&self.cx, &self.session, &self.delivery, port)?;
        let chosen = post.purpose == Purpose::Application;
        if !post.purpose.is_protocol() {
            self.check_recipients(&post.to)?;
        }
        let contact = self
            .session
            .obtain_contact(&mut self.cx, &post.to, chosen)?;

        let content_len = self.put_post(&post, id, port)?;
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
            issued: IfHeap::new(self.issue(contact, post.purpose).unwrap_or_default()),
            wants_ack: true,
            #[cfg(feature = "open")]
            prekey: None,
            cover: post
                .purpose
                .cover(self.cx.config, wanted.get().copied().flatten()),
            pair_key: IfHeap::default(),
        };
        let sealed = if must_hold(self, &request, post.purpose) {
            self.session.hold(request)
        } else {
            self.seal(request)?
        };
        #[cfg(feature = "open")]
        let other_id = match id {
            None => self.other_id(&post, &request, &sealed),
            Some(_) => None,
        };
        #[cfg(feature = "open")]
        let (id, request, sealed) = match &other_id {
            None => (id, request, sealed),
            Some(other_id) => {
                self.session.discard(sealed);
                let content_len = self.put_post(&post, Some(other_id), port)?;
                let request = SealRequest {
                    content_len,
                    ..request
                };
                (Some(other_id), request, self.seal(request)?)
            }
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
        if let Some(&dating) = dating.get()
            && let Some(message) = self.delivery.outbox.get_mut(idx)
        {
            message.id = id;
            message.port = port;
            message.life = IfHeap::dated(dating, expiry);
            self.delivery.add_alias(id, envelope_id.reference());
        }
        self.queue_behind_earlier(idx);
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

    /// Writes a message's content to the start of the scratch buffer, and returns its length.
    #[inline(always)]
    fn put_post(
        &mut self,
        post: &Post<'_>,
        id: Option<&MessageId>,
        port: OnPort,
    ) -> Result<usize, Fault> {
        let head = ContentHead {
            kind: post.kind,
            asks_ack: true,
            orig: id.map(|id| id.reference()),
        };
        let content_len = self.cx.put_content(head, post.body)?;
        if port.header().is_some() {
            swap_with_bytes(&mut self.cx.scratch);
        }
        Ok(content_len)
    }

    /// An id for a message whose envelope's id would make it seem to follow another. Spec ORD-1.
    #[cfg(feature = "open")]
    fn other_id(
        &self,
        post: &Post<'_>,
        request: &SealRequest,
        sealed: &Sealed,
    ) -> Option<MessageId> {
        let other = MessageId::beginning_a_run(sealed.id.0);
        let is_needed = other != sealed.id
            && post.purpose == Purpose::Application
            // Elsewhere few messages are sealed again, and a run's course stays independent of its hashes.
            && (self.cx.config.open.is_some() || self.cx.config.deposits)
            // A sleeping device keeps no order, and pays for each byte.
            && !flow::calls_in(&self.session.contacts, request.contact)
            && self.routing.linked_to(&self.cx, post.to.handle()).is_none();
        is_needed.then_some(other)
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
            && self.session.is_renewing(request.contact)
            && request.asks_for_session(&self.cx.scratch);
        // Nor does a PAD of the exchange, which has no secret.
        let skips_prekey = skips_prekey || is_exchange;
        let request = if skips_prekey {
            request
        } else {
            self.with_prekey(request)
        };
        let unix = CAN_OWN_DEVICES.then(|| self.cx.unix()).flatten();
        let sealed = self.session.seal::<K, C>(
            (self.cx.now, unix.unwrap_or(u64::MAX)),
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
            Withdrawals::of(&mut self.cx, &mut self.session, &self.delivery).on_replaced(
                request.contact,
                reference,
                last_link,
            );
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
