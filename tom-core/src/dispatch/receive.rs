//! An envelope for this node: `session` decrypts it, `delivery` stores it. Spec: delivery, "Receiving".

use core::ops::Range;

use super::door::{Hybrid, Prekeys, Relaying};
use super::{World, pair_keys, ports};
use crate::api::Policy;
use crate::concern::Inputs;
use crate::config::Settings;
use crate::context::{Arrival, Fault, Step, Trace};
use crate::crypto::{self, Suite};
use crate::delivery::{Checksum, DecryptedEntry, Receipt, Seen, acknowledge};
use crate::egress::{Queue, SessionJob};
use crate::error::DropReason;
use crate::flow::{self, IfHeap};
use crate::identity::Keys;
use crate::open::Concerns;
use crate::session::{Contact, DataRefused, Decrypted, is_for_application};
use crate::time::Past;
use crate::wire::port::{PortContent, PortHeader};
use crate::wire::{Commit, Content, ContentBody, ContentKind, NackCode, Reference, Sid};

/// The most references used from one read receipt.
const MAX_READ_REFERENCES: usize = 64;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// A 0-RTT message for this node. The costly checks come last. Spec SES-6, SES-8, CNT-3.
    #[inline(never)]
    pub(super) fn on_seal(&mut self, arrival: Arrival, bytes: &mut [u8], trace: &Trace) -> Step {
        if let Some(idx) = self.delivery.decrypted.find(&arrival.reference.0) {
            self.cx.send_taken(arrival.link, arrival.reference);
            self.delivery.acknowledge_again(&mut self.cx, arrival, idx);
            return Err(DropReason::AlreadyOpened.into());
        }
        self.delivery
            .room_to_receive(&mut self.cx, arrival, bytes.len())?;
        // With shares or an owner it is decrypted all the same, since its sender needs a session. Spec FLW-6, DEV-24.
        if !self.delivery.decrypted_room(None)
            && self.cx.config.owner.is_none()
            && flow::admits_zero_rtt(&self.delivery, false).is_none()
        {
            self.cx.nack(arrival, NackCode::Full, 0);
            return Err(DropReason::OpenedFull.into());
        }
        if let Err(reason) = self.session.seal_budget(&mut self.cx, arrival.link) {
            // Its gateway would wait for an answer, and hold the owner's mail back. Spec DEV-7.
            if self.cx.config.is_device {
                self.cx.nack(arrival, NackCode::Full, 0);
            }
            return Err(reason.into());
        }
        let admission = ports::admission(self);
        let mut evicted = None;
        let decrypted = match self.decrypt_by_prekey(bytes, &arrival, &mut evicted) {
            Some(decrypted) => decrypted,
            None => self.session.decrypt_seal::<K, C>(
                self.cx.now,
                self.cx.config,
                &self.me,
                bytes,
                &arrival.head,
                arrival.reference,
                admission,
                pair_keys!(self),
                &mut evicted,
            ),
        };
        crypto::scrub();
        self.session.evicted(&mut self.cx, evicted);
        let decrypted = match decrypted {
            Ok(decrypted) => decrypted,
            Err(reason) => {
                if let Some(step) = self.defers_unreadable(arrival, bytes, trace) {
                    return step;
                }
                // Two prekeys may have had the same number. Spec PRE-8.
                let names_prekey = || bytes.get(crate::wire::KID_AT).is_some_and(|kid| *kid != 0);
                // Or it is under a pair key that this node has lost. Spec HYB-2.
                let has_pair_keys = self.cx.config.policy().is_some();
                let other_key = reason == DropReason::BadSeal && (has_pair_keys || names_prekey());
                if reason == DropReason::UnknownKid || other_key {
                    self.cx.nack_unreadable_seal(arrival);
                } else if admission.is_some() {
                    ports::refuse(self, arrival, reason);
                } else if reason == DropReason::UnknownContent && self.cx.config.owner.is_some() {
                    // Its gateway would wait for an answer, and hold the owner's mail back. Spec DEV-7.
                    self.cx.nack(arrival, NackCode::Full, 0);
                }
                return Err(reason.into());
            }
        };
        self.cx.stats.seals_opened += 1;
        if decrypted.answer.is_some() {
            super::flow::session_ready(self, decrypted.contact);
        }
        if let Some(sid) = decrypted.answer {
            self.cx
                .out
                .push(arrival.link, Queue::Control, SessionJob { sid });
        }
        let sender = decrypted.contact;
        let step = self.process_zero_rtt(arrival, decrypted, bytes, trace);
        self.open_early_seals(sender);
        step
    }

    /// Uses a decrypted 0-RTT message, and remembers it against replay.
    fn process_zero_rtt(
        &mut self,
        arrival: Arrival,
        decrypted: Decrypted,
        bytes: &[u8],
        trace: &Trace,
    ) -> Step {
        let sender = decrypted.contact.handle;
        let contact = self.session.contacts.get(decrypted.contact);
        let stranger = contact.is_none_or(|contact| !contact.chosen);
        let plaintext = bytes.get(decrypted.content.clone()).unwrap_or_default();
        let has_room = self.delivery.decrypted_room(Some(sender))
            && flow::admits_zero_rtt(&self.delivery, stranger) != Some(false);
        let is_admitted = if self
            .session
            .contacts
            .is_owner(self.cx.config, decrypted.contact)
        {
            // A replay of anything but a command does no harm. Spec DEV-24.
            !is_for_application(plaintext)
        } else {
            // A newcomer still needs a key, and the exchange survives a replay. Spec HYB-28.
            // So does a page of the recovery key, by its date. Spec DEV-29.
            has_room || self.is_exchange(plaintext) || decrypted.is_from_recovery_key
        };
        if !is_admitted {
            // Do not remember it, because a later copy may find room. The RESP lets the sender
            // switch to a session, which needs no entry.
            self.cx.nack(arrival, NackCode::Full, 0);
            return Err(DropReason::OpenedFull.into());
        }
        if is_too_weak(
            refuses_classical(self.cx.config),
            decrypted.is_hybrid,
            plaintext,
        ) {
            ports::refuse(self, arrival, DropReason::UnknownContent);
            self.ask_sender(decrypted.contact);
            return Err(DropReason::UnknownContent.into());
        }
        ports::admit_zero_rtt(self, arrival, &decrypted, bytes)?;
        let has_ports = IfHeap::new(ports::admission(self).is_some());
        let content = Parsed::parse(has_ports, bytes, &decrypted.content);
        let parsed = content.as_ref().ok().copied();
        let mut receipt = Receipt {
            arrival,
            id: parsed
                .and_then(|parsed| parsed.orig)
                .unwrap_or(arrival.reference),
            contact: decrypted.contact,
            secret: parsed
                .is_some_and(|parsed| parsed.asks_ack)
                .then_some(decrypted.secret),
            in_session: false,
            is_hybrid: decrypted.was_always_hybrid,
            port: IfHeap::new(parsed.and_then(|parsed| parsed.port)),
            checksum: parsed.map(|parsed| parsed.checksum).unwrap_or_default(),
        };
        self.on_exchange(&mut receipt, plaintext)?;
        let seen = self.delivery.identify(&mut receipt);
        let step = match content {
            Ok(_) => self.deduplicate(&receipt, seen, bytes, decrypted.content, trace),
            Err(reason) => Err(reason.into()),
        };
        // Do not remember it, so that a later copy can succeed.
        if let Err(Fault::Dropped(DropReason::InboxFull | DropReason::RateLimited)) = step {
            return step;
        }
        // Remember it in any case, but repeat its ACK only if it was used. Its record follows the
        // message's record, so a crash between the two loses nothing.
        let used = is_used(step);
        let entry = DecryptedEntry {
            reference: arrival.reference,
            id: receipt.id,
            sender,
            secret: receipt.secret.filter(|_| used),
            expiry: arrival.head.expiry,
            at: Past::new(self.cx.now),
            answer: decrypted.answer,
        };
        if has_room {
            self.delivery.remember_decrypted(&mut self.cx, entry);
        }
        if used {
            self.cx.send_taken(arrival.link, arrival.reference);
        }
        step
    }

    /// Handles a session message. Once it authenticates, its counter stays spent. Spec CNT-3,
    /// CNT-4.
    #[inline(never)]
    pub(super) fn on_data(
        &mut self,
        arrival: Arrival,
        bytes: &mut [u8],
        sid: Sid,
        n16: u16,
        commit: Option<Commit>,
        trace: &Trace,
    ) -> Step {
        let admission = ports::admission(self);
        let room = admission.is_some() || is_within_share(self, sid, n16, bytes.len());
        let room = room && !self.delivery.inbox.is_full() && self.cx.out.pool.room_for(bytes.len());
        let refuses_classical = refuses_classical(self.cx.config);
        let mut lacks_key = IfHeap::default();
        let decrypted = self.session.decrypt_data::<K, C>(
            self.cx.now,
            self.cx.clock,
            self.cx.config,
            &self.me,
            bytes,
            &arrival.head,
            sid,
            n16,
            commit,
            room,
            |contacts, session, content| {
                let is_shut_out = |contact: &Contact| self.cx.config.shuts_out(&contact.key);
                if contacts.get(session.contact).is_some_and(is_shut_out) {
                    return Err(DropReason::UnknownContent);
                }
                if is_too_weak(refuses_classical, session.is_hybrid, content) {
                    lacks_key = IfHeap::new(Some(session.contact));
                    return Err(DropReason::UnknownContent);
                }
                let tables = (&self.cx.out, &self.delivery, contacts);
                let envelope = (session, arrival.reference);
                ports::admit_in_session(admission, tables, envelope, content, &mut lacks_key)
            },
        );
        crypto::scrub();
        if let Some(&Some(sender)) = lacks_key.get() {
            self.ask_sender(sender);
        }
        let decrypted = match decrypted {
            Ok(decrypted) => decrypted,
            Err(DataRefused::Again { contact, secret }) => {
                self.delivery
                    .data_again(&mut self.cx, arrival, contact, secret);
                return Err(DropReason::Replay.into());
            }
            Err(DataRefused::Drop(reason)) => {
                // One of the two nodes may have been restored from a backup. Spec SES-36.
                let lost = matches!(reason, DropReason::TooOld | DropReason::TooFarAhead);
                // It may come from another session with this id. Spec HRD-4.
                let lost = lost || reason == DropReason::BadTag;
                if lost || reason == DropReason::UnknownSession {
                    if !self.handshakes().awaits_resp_for(sid) {
                        self.cx.nack(arrival, NackCode::NoKey, 0);
                    }
                } else {
                    ports::refuse(self, arrival, reason);
                }
                return Err(reason.into());
            }
        };
        // Otherwise a stranger that only writes would be the first to be evicted.
        self.session.contacts.0.touch(decrypted.contact.idx);
        self.session.on_confirmed(&mut self.cx, &decrypted);
        if decrypted.confirmed {
            self.handshakes()
                .end_renewal_of(decrypted.contact, decrypted.sid);
        }
        let has_ports = IfHeap::new(admission.is_some());
        let parsed = Parsed::parse(has_ports, bytes, &decrypted.content)?;
        let mut receipt = Receipt {
            arrival,
            id: parsed.orig.unwrap_or(arrival.reference),
            contact: decrypted.contact,
            secret: decrypted.secret.filter(|_| parsed.asks_ack),
            in_session: true,
            is_hybrid: decrypted.was_always_hybrid,
            port: IfHeap::new(parsed.port),
            checksum: parsed.checksum,
        };
        // A new counter does not mean a new message: another envelope of it may have arrived.
        let seen = self.delivery.identify(&mut receipt);
        if decrypted.is_overtaken && matches!(seen, Seen::No) {
            self.send_decline(receipt.contact, receipt.id);
            return Err(DropReason::TooOld.into());
        }
        let step = self.deduplicate(&receipt, seen, bytes, decrypted.content, trace);
        if is_used(step) {
            self.cx.send_taken(arrival.link, arrival.reference);
        }
        step
    }

    /// Delivers an authenticated message, or arranges the ACK of a duplicate. Spec DLV-17.
    fn deduplicate(
        &mut self,
        receipt: &Receipt,
        seen: Seen,
        bytes: &[u8],
        content: Range<usize>,
        trace: &Trace,
    ) -> Step {
        match seen {
            Seen::No => self.dispatch_content(receipt, bytes, content, trace),
            Seen::Yes => {
                self.cx.stats.duplicates += 1;
                self.delivery
                    .remember_envelope(receipt.contact.handle, receipt.arrival.reference);
                acknowledge(&mut self.cx, &self.routing, receipt);
                Err(DropReason::AlreadyDelivered.into())
            }
            Seen::Waiting => {
                self.delivery.wait_together(receipt)?;
                Err(DropReason::AlreadyDelivered.into())
            }
        }
    }

    #[inline(always)]
    fn store_in_inbox(&mut self, receipt: &Receipt, body: &[u8], trace: &Trace) -> Step {
        let step =
            self.delivery
                .store_in_inbox(&mut self.cx, &mut self.session, receipt, body, trace);
        if step.is_ok() {
            ports::note_message(self, receipt);
            super::flow::note_heard(self, receipt.contact, receipt.arrival.link);
            self.note_received(receipt, body.len());
        }
        step
    }

    /// Passes a decrypted message to the application or to a concern, by its content type.
    fn dispatch_content(
        &mut self,
        receipt: &Receipt,
        bytes: &[u8],
        content: Range<usize>,
        trace: &Trace,
    ) -> Step {
        let content = bytes.get(content).ok_or(DropReason::BadContent)?;
        if let Some(port) = ports::parse(self, content) {
            return self.store_in_inbox(receipt, port?.body, trace);
        }
        let parsed = Content::parse(content)?;
        match parsed.body {
            ContentBody::Bytes(body) => {
                let step = self.store_in_inbox(receipt, body, trace);
                if step.is_ok() {
                    Concerns::on_message_received(self, receipt, body, trace);
                }
                step
            }
            ContentBody::Pad(pad) => {
                Concerns::content(self, receipt, ContentKind::Pad, pad);
                self.on_declined(receipt.contact, pad);
                self.delivery
                    .protocol_done(&mut self.cx, &self.routing, receipt);
                Ok(None)
            }
            ContentBody::Read(references) => {
                for reference in references.take(MAX_READ_REFERENCES) {
                    self.delivery
                        .on_read(&mut self.cx, receipt.contact, reference);
                }
                self.delivery
                    .protocol_done(&mut self.cx, &self.routing, receipt);
                Ok(None)
            }
            ContentBody::Candidates(_) => {
                let list = content.get(parsed.head().len()..).unwrap_or_default();
                // A 0-RTT message is too weakly authenticated to make us dial.
                if receipt.in_session
                    && !Concerns::content(self, receipt, ContentKind::Candidates, list)
                {
                    self.on_candidates(receipt.contact, list);
                }
                self.delivery
                    .protocol_done(&mut self.cx, &self.routing, receipt);
                Ok(None)
            }
        }
    }
}

/// Whether the sender of a session message may add it to the inbox. Spec FLW-2, FLW-4.
#[inline]
fn is_within_share<K, C>(world: &mut World<'_, K, C>, sid: Sid, n16: u16, len: usize) -> bool {
    if cfg!(not(feature = "heap")) {
        return true;
    }
    let (out, delivery, contacts) = (&world.cx.out, &world.delivery, &mut world.session.contacts);
    world.session.sessions.by_key(&sid.0).is_none_or(|session| {
        flow::admits_incoming(out, delivery, contacts, session.contact, len)
            || session.rx.is_overtaken(n16) && flow::admits_overtaken(out, delivery, len)
    })
}

/// Spec HYB-20. A closure that takes the result does not grow on firmware.
#[inline(always)]
fn refuses_classical(config: &Settings) -> IfHeap<bool> {
    IfHeap::new(config.policy() == Some(Policy::Require))
}

#[inline(always)]
fn is_too_weak(refuses_classical: IfHeap<bool>, is_hybrid: IfHeap<bool>, content: &[u8]) -> bool {
    refuses_classical.is_set() && !is_hybrid.is_set() && is_for_application(content)
}

/// The head of an authenticated content.
#[derive(Clone, Copy, Debug)]
struct Parsed {
    asks_ack: bool,
    orig: Option<Reference>,
    port: Option<PortHeader>,
    checksum: Checksum,
}

impl Parsed {
    /// Parses the header of an authenticated content.
    #[inline]
    fn parse(
        has_ports: IfHeap<bool>,
        bytes: &[u8],
        range: &Range<usize>,
    ) -> Result<Self, DropReason> {
        let content = bytes.get(range.clone()).ok_or(DropReason::BadContent)?;
        let checksum = |orig: Option<Reference>| match orig {
            Some(_) => Checksum::of(content),
            // Any other id is a hash of the envelope.
            None => Checksum::default(),
        };
        if has_ports.is_set()
            && let Some(port) = PortContent::parse(content)
        {
            let PortContent {
                asks_ack,
                orig,
                header,
                ..
            } = port?;
            return Ok(Self {
                asks_ack,
                orig,
                port: Some(header),
                checksum: checksum(orig),
            });
        }
        let Content { asks_ack, orig, .. } = Content::parse(content)?;
        Ok(Self {
            asks_ack,
            orig,
            port: None,
            checksum: checksum(orig),
        })
    }
}

/// Whether a message is in the inbox now, or was before.
const fn is_used(step: Step) -> bool {
    matches!(
        step,
        Ok(_) | Err(Fault::Dropped(DropReason::AlreadyDelivered))
    )
}
