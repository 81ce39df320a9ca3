//! From a relay to a direct link. Spec: routing, "Introduction".

use super::World;
use super::door::Traversal;
use super::post::Post;
use crate::concern::Inputs;
use crate::context::{CANDIDATES_LEN, Step};
use crate::crypto::Suite;
use crate::delivery::Purpose;
use crate::error::{Misuse, Refusal};
use crate::identity::{Keys, PublicKey};
use crate::open::Concerns;
use crate::session::{ContactRef, TELL_EVERY};
use crate::wire::{Candidates, Class, ContentKind};

impl<K: Keys, C: Suite> World<'_, K, C> {
    pub(crate) fn set_candidates(&mut self, list: &[u8]) -> Step {
        let bad = Refusal::Misuse(Misuse::Candidates);
        let parsed = Candidates::parse(list).map_err(|_| bad)?;
        self.cx.own.set_candidates(parsed);
        Concerns::on_candidates_set(self);
        Ok(None)
    }

    /// Tries for a direct link after a proof came through a relay.
    pub(super) fn introduce(&mut self, at: ContactRef) {
        if crate::flow::is_quiet(&self.session.contacts, at) {
            return;
        }
        if !self.offer_punch(at) {
            self.tell_candidates(at);
        }
        if !self.linked(at) {
            self.session.dial(&mut self.cx, at);
        }
    }

    /// Sends our candidates to a contact, only in a session and with a rate limit. Spec CNT-9.
    fn tell_candidates(&mut self, at: ContactRef) {
        let now = self.cx.now;
        let mut list = [0; CANDIDATES_LEN];
        let Some(len) = self.cx.own.candidates(&mut list) else {
            return;
        };
        let Some(contact) = self.session.contacts.get(at) else {
            return;
        };
        let told = contact
            .intro
            .told
            .is_some_and(|last| now.since(last) < TELL_EVERY);
        let to = contact.key;
        // A 0-RTT message does not protect addresses well enough.
        let in_session = self.session.sending(now, self.cx.config, at).is_some();
        if told || !in_session || self.linked(at) {
            // A durable node may just be waiting for its session's record.
            if self.cx.config.keeps_records()
                && let Some(contact) = self.session.contacts.get_mut(at)
            {
                contact.intro.owed = !in_session;
            }
            return;
        }
        let Some(body) = list.get(..len) else { return };
        if self.post_candidates(to, body)
            && let Some(contact) = self.session.contacts.get_mut(at)
        {
            contact.intro.told = Some(now);
        }
    }

    /// False: the outbox has no room.
    pub(super) fn post_candidates(&mut self, to: PublicKey, body: &[u8]) -> bool {
        let contacts = &self.session.contacts;
        if cfg!(feature = "heap")
            && contacts
                .find(&to)
                .is_some_and(|at| crate::flow::is_quiet(contacts, at))
        {
            return true;
        }
        let post = Post {
            to,
            kind: ContentKind::Candidates,
            body,
            class: Class::Control,
            trace: false,
            lifetime: TELL_EVERY,
            purpose: Purpose::Protocol,
        };
        self.post(post).is_ok()
    }

    /// Sends the candidates that waited for a session's record. Spec RTE-26.
    pub(super) fn tell_owed_candidates(&mut self, at: ContactRef) {
        self.send_signal(at);
        let contact = self.session.contacts.get_mut(at);
        if contact.is_some_and(|contact| core::mem::take(&mut contact.intro.owed)) {
            self.tell_candidates(at);
        }
    }

    /// Handles a contact's candidates. Spec RTE-27.
    pub(super) fn on_candidates(&mut self, at: ContactRef, list: &[u8]) {
        if self.session.note_candidates(&mut self.cx, at, list) {
            self.introduce(at);
        }
    }

    pub(super) fn linked(&self, at: ContactRef) -> bool {
        self.routing.well_linked_to(&self.cx, at.handle).is_some()
    }
}
