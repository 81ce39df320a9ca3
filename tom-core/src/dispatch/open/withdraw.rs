//! A message that is recalled, proven or sealed again may still wait in the mailbox of a gateway. Spec DEV-8.

use crate::bounded::Idx;
use crate::crypto::Suite;
use crate::delivery::{Purpose, Settled};
use crate::dispatch::World;
use crate::egress::{Encoded, LinkJob, LinkRef};
use crate::flow::{self, Ways};
use crate::identity::Keys;
use crate::open::ring::{Aim, point};
use crate::session::ContactRef;
use crate::wire::open::Withdraw;
use crate::wire::{Handle, MessageId, Reference};

/// A mailbox has no more envelopes of one message.
const MOST_ENVELOPES: usize = 8;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Remembers where the last copy of a message went, before the next takes another way.
    pub(in crate::dispatch) fn note_way(&mut self, idx: Idx) -> Option<()> {
        let message = self.delivery.outbox.get(idx)?;
        Ways::to(&mut self.session.contacts, message.contact)?.note(message.link());
        Some(())
    }

    /// `deposited` is an envelope of the message that only custody knows.
    pub(super) fn withdraw_recalled(
        &mut self,
        id: MessageId,
        dst: Handle,
        contact: Option<ContactRef>,
        deposited: Option<Reference>,
        last_link: Option<LinkRef>,
    ) -> Option<()> {
        let ways = match contact {
            Some(at) => *Ways::to(&mut self.session.contacts, at)?,
            None => Ways::default(),
        };
        let last_link = last_link.or_else(|| self.first_hop_to(dst));
        let [one, other] = ways.other_than(&self.cx.out, last_link);
        self.send_withdraws(
            dst,
            &self.envelopes_of(id, deposited),
            &[last_link, one, other],
        );
        Some(())
    }

    /// A device that has changed its gateway may meet the earlier one again, when it has forgotten this message.
    #[cold]
    pub(super) fn withdraw_proven(
        &mut self,
        settled: &Settled,
        proven_over: LinkRef,
    ) -> Option<()> {
        let mut ways = *Ways::to(&mut self.session.contacts, settled.contact)?;
        ways.note(settled.link);
        let links = ways.other_than(&self.cx.out, Some(proven_over));
        // Only those that were retried need the search for their envelopes.
        links.iter().flatten().next()?;
        self.send_withdraws(
            settled.contact.handle,
            &self.envelopes_of(settled.id, None),
            &links,
        );
        if settled.purpose == Purpose::Application {
            *Ways::to(&mut self.session.contacts, settled.contact)? = Ways::default();
        }
        Some(())
    }

    /// Otherwise a sleeper's mailbox would fill with old requests for a session, whose answers are of no use.
    pub(in crate::dispatch) fn withdraw_replaced(
        &mut self,
        to: ContactRef,
        old: Reference,
        last_link: Option<LinkRef>,
    ) -> Option<()> {
        flow::calls_in(&self.session.contacts, to).then_some(())?;
        let ways = *Ways::to(&mut self.session.contacts, to)?;
        let [one, other] = ways.other_than(&self.cx.out, last_link);
        self.send_withdraws(to.handle, &[old], &[last_link, one, other]);
        Some(())
    }

    fn envelopes_of(
        &self,
        id: MessageId,
        deposited: Option<Reference>,
    ) -> heapless::Vec<Reference, MOST_ENVELOPES> {
        let sent = self.delivery.proofs.filter(|proof| proof.id == id);
        let all = deposited.into_iter().chain(sent.map(|it| it.reference));
        all.take(MOST_ENVELOPES).collect()
    }

    fn send_withdraws(&mut self, dst: Handle, references: &[Reference], links: &[Option<LinkRef>]) {
        if !self.cx.config.serves_devices() {
            return;
        }
        for &at in links.iter().flatten() {
            for &reference in references {
                let job = LinkJob::Withdraw(Withdraw { dst, reference });
                self.cx.out.push_control(at, job);
            }
        }
    }

    fn first_hop_to(&mut self, dst: Handle) -> Option<LinkRef> {
        let direct = self.routing.linked_to(&self.cx, dst);
        let known = direct.or_else(|| self.routing.known_hop(&self.cx, dst));
        known.or_else(|| {
            self.open
                .ring()?
                .sight()
                .first_hop(&self.cx, Aim::at(point(dst), 0))
        })
    }

    pub(crate) fn encode_withdraw(&self, withdraw: Withdraw, space: &mut [u8]) -> Encoded {
        let end = self
            .cx
            .unix()
            .map(|unix| unix + self.cx.config.skew.as_secs());
        let Some(expiry) = end.and_then(|end| u32::try_from(end).ok()) else {
            return Encoded::Gone;
        };
        withdraw
            .emit(expiry, space)
            .map_or(Encoded::NoRoom, Encoded::Done)
    }
}
