//! A snapshot of the application's messages that have no proof yet, with their copies in custody.

use alloc::vec::Vec;

use crate::api::Policy;
use crate::bounded::Idx;
use crate::context::Context;
use crate::delivery::{Found, Messages, Purpose};
use crate::dispatch::World;
use crate::open::custody::Custody;
use crate::report::UnsettledMessage;
use crate::session::{Sealing, Sessions};
use crate::time::UnixTime;
use crate::wire::MessageId;

/// The outbox, read together with the sessions and custody.
pub(crate) struct Unsettled<'b, 'a> {
    cx: &'b Context<'a>,
    session: &'b Sessions<'a>,
    delivery: &'b Messages<'a>,
    custody: Option<Custody<'b>>,
}

impl<'a, K, C> World<'a, K, C> {
    pub(crate) fn unsettled(&mut self) -> Unsettled<'_, 'a> {
        Unsettled {
            cx: &self.cx,
            session: &self.session,
            delivery: &self.delivery,
            custody: self.open.custody(),
        }
    }
}

impl Unsettled<'_, '_> {
    pub(crate) fn all(&self) -> Vec<UnsettledMessage> {
        let mut all = Vec::new();
        let mut next = self.delivery.outbox.oldest();
        while let Some(idx) = next {
            next = self.delivery.outbox.after(idx);
            all.extend(self.at(idx));
        }
        all
    }

    pub(crate) fn get(&self, id: MessageId) -> Option<UnsettledMessage> {
        match self.delivery.find_id(id)? {
            Found::Live(idx) => self.at(idx),
            Found::Past(_) => None,
        }
    }

    fn at(&self, idx: Idx) -> Option<UnsettledMessage> {
        let message = self.delivery.outbox.get(idx)?;
        if message.purpose != Purpose::Application {
            return None;
        }
        let custody = self.custody.as_ref();
        let copies = custody
            .map(|custody| custody.copies(message.id))
            .unwrap_or_default();
        let len = message.envelope.len();
        let is_set_aside = self.cx.clock.unconfirmed(self.cx.now).while_off > 0
            && message.position.is_restored()
            && self.cx.unix() > Some(message.expiry.into());
        let policy = message.cover.get().and_then(|cover| cover.policy);
        Some(UnsettledMessage {
            id: message.id,
            to: self.session.contacts.get(message.contact)?.key,
            state: message.state,
            wait: message.wait(),
            age: self.cx.now.since(message.accepted),
            end: UnixTime::from_secs(message.expiry.into()),
            len,
            holders: copies.holders,
            carriers: copies.carriers,
            awaits_key: message.cover.is(Sealing::AwaitsKey)
                || copies.is_refused
                || message
                    .cover
                    .get()
                    .is_some_and(|cover| cover.mail_awaits_key),
            requires_key: policy == Some(Policy::Require),
            is_too_long: !message.is_sealed()
                && self.session.is_too_long(message.contact, len as usize),
            awaits_clock: is_set_aside
                || message.is_life_in_doubt()
                || message.awaits_second_clock(self.cx),
        })
    }
}
