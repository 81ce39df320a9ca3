//! What a device does without windows: it keeps its messages in order, and declines a command that resets it.
//! Spec DEV-10, DEV-26.

use super::World;
use super::flow::NOTICE_LIFETIME;
use super::post::Post;
use crate::api::DeliveryId;
use crate::bounded::Idx;
use crate::crypto::Suite;
use crate::delivery::{Found, Purpose, RetryCause};
use crate::flow::Outgoing;
use crate::identity::Keys;
use crate::session::{CAN_OWN_DEVICES, ContactRef, Issued};
use crate::wire::{Class, ContentKind, Reference};

/// The start of the PAD that declines a command. Its id follows, and the time of issue of the last one taken.
const FAIL: &[u8; 4] = b"fail";
/// The version of a record is stored, and grows by one with each envelope. Its upper half orders the messages.
const VERSIONS_PER_MESSAGE: u32 = 1 << 16;

const fn is_before(version: u32, other: u32) -> bool {
    other.wrapping_sub(version).cast_signed() > 0
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Puts a new message behind the others. One that is overdue leaves anew in its place, since the link may be back.
    pub(super) fn queue_behind_earlier(&mut self, idx: Idx) -> Option<()> {
        let outbox = &mut self.delivery.outbox;
        let (mut version, mut next) = (0, outbox.oldest().filter(|_| self.cx.config.is_device));
        while let Some(at) = next {
            next = outbox.after(at);
            let other = outbox.get(at)?.version;
            if at != idx && !is_before(other, version) {
                version = other.wrapping_add(VERSIONS_PER_MESSAGE);
                outbox.get_mut(idx)?.version = version;
            }
        }
        let earlier = self.earlier_than(idx)?;
        (self.delivery.outbox.get(earlier)?.sends > 1 && self.reseal(earlier)).then_some(())
    }

    /// An unsettled message that this one has to wait for.
    pub(super) fn earlier_than(&self, idx: Idx) -> Option<Idx> {
        let outbox = &self.delivery.outbox;
        let message = outbox.get(idx).filter(|_| self.cx.config.is_device)?;
        let mut at = outbox.oldest()?;
        loop {
            let other = outbox.get(at)?;
            if message.purpose == Purpose::Application
                && other.purpose == Purpose::Application
                && other.contact.idx == message.contact.idx
                && is_before(other.version, message.version)
            {
                return Some(at);
            }
            at = outbox.after(at)?;
        }
    }

    /// A message to this contact has ended, so the next may leave.
    #[inline]
    pub(super) fn release_later(&mut self, to: ContactRef) {
        if self.cx.config.is_device {
            (self.delivery).retry_for(&self.cx, to.handle, RetryCause::Route);
        }
    }

    /// Any recipient may turn out to be a device. Spec DEV-28.
    #[inline]
    pub(super) fn issue(&mut self, to: ContactRef, purpose: Purpose) -> Option<Issued> {
        let config = self.cx.config;
        if !cfg!(feature = "heap") || config.is_device || purpose != Purpose::Application {
            return None;
        }
        let latest = Outgoing::issued_to(self.session.contacts.get_mut(to)?)?;
        *latest = Issued::new(self.cx.clock.unix_millis(self.cx.now)?, *latest);
        Some(*latest)
    }

    /// A thief may have dated its commands far ahead. Spec DEV-30.
    pub(crate) fn forget_commands(&mut self) {
        self.session.state.last_command.issued = Issued::UNKNOWN;
        while let Some(idx) = self.session.sessions.oldest() {
            self.session.drop_session(idx);
        }
        #[cfg(feature = "records")]
        while let Some(sid) = self.cx.own.undated.pop() {
            let _has_room = self.session.state.dropped.push(sid);
        }
    }

    /// Drops a command without a proof, and tells its sender to go on with the next.
    pub(crate) fn decline(&mut self, id: DeliveryId) -> Option<()> {
        let idx = self.delivery.inbox.find(&id.to_bytes())?;
        let entry = (self.delivery).remove_from_inbox(&mut self.cx, &mut self.session, idx)?;
        self.send_decline(entry.contact, id.reference)
    }

    pub(super) fn send_decline(&mut self, to: ContactRef, id: Reference) -> Option<()> {
        let sender = self.session.contacts.get(to)?.key;
        let mut body = [0; FAIL.len() + Reference::LEN + size_of::<Issued>()];
        let (front, last) = body.split_last_chunk_mut()?;
        *front.first_chunk_mut()? = *FAIL;
        *front.last_chunk_mut()? = id.0;
        *last = { self.session.state.last_command.issued }.0.to_le_bytes();
        let notice = Post {
            to: sender,
            kind: ContentKind::Pad,
            body: &body,
            // A radio does not carry the class of other notices.
            class: Class::Normal,
            trace: false,
            lifetime: NOTICE_LIFETIME,
            purpose: Purpose::Protocol,
        };
        self.post(notice).ok().map(drop)
    }

    /// Gives up a message that its recipient has declined.
    #[inline]
    pub(super) fn on_declined(&mut self, from: ContactRef, pad: &[u8]) -> Option<()> {
        if !CAN_OWN_DEVICES {
            return None;
        }
        let (id, last) = pad.strip_prefix(FAIL)?.split_last_chunk()?;
        if cfg!(feature = "heap") {
            let last = Issued(u32::from_le_bytes(*last));
            self.session.contacts.get_mut(from)?.note_issued(last);
        }
        let Found::Live(idx) = self.delivery.find_named(Reference(*id.as_array()?))? else {
            return None;
        };
        (self.delivery.outbox.get(idx)?.contact == from).then_some(())?;
        self.delivery.expire(&mut self.cx, &mut self.session, idx);
        self.release_later(from);
        Some(())
    }
}
