//! Best-effort cancellation of stored copies. A message that is recalled, proven or sealed again may still wait in the
//! mailbox of a gateway, so a WITHDRAW follows it over its last hops. Spec DEV-8.

use crate::bounded::Table;
use crate::context::Context;
use crate::delivery::{Messages, Proof, Purpose, Settled};
use crate::egress::{Encoded, LinkJob, LinkRef};
use crate::flow::{self, Ways};
use crate::session::{ContactRef, Contacts, Sessions};
use crate::wire::open::Withdraw;
use crate::wire::{Handle, MessageId, Reference};

/// A mailbox has no more envelopes of one message.
const MOST_ENVELOPES: usize = 8;

/// The hops that each contact's copies took, and the envelopes that each message has had.
pub(in crate::dispatch) struct Withdrawals<'b, 'a> {
    cx: &'b mut Context<'a>,
    contacts: &'b mut Contacts<'a>,
    proofs: &'b Table<'a, Proof>,
}

impl<'b, 'a> Withdrawals<'b, 'a> {
    pub(in crate::dispatch) const fn of(
        cx: &'b mut Context<'a>,
        session: &'b mut Sessions<'a>,
        delivery: &'b Messages<'a>,
    ) -> Self {
        Self {
            cx,
            contacts: &mut session.contacts,
            proofs: &delivery.proofs,
        }
    }

    /// `deposited` is an envelope of the message that only custody knows.
    pub(super) fn on_recalled(
        &mut self,
        id: MessageId,
        dst: Handle,
        contact: Option<ContactRef>,
        is_member: bool,
        deposited: Option<Reference>,
        last_link: Option<LinkRef>,
    ) -> Option<()> {
        // A computer on a radio has a mailbox too. It has no ways noted, and no peer record.
        let ways = contact.map_or(Some(Ways::default()), |at| {
            Ways::to(self.contacts, at).copied()
        });
        let ways = ways.or_else(|| (!is_member).then(Ways::default))?;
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
    pub(super) fn on_proven(&mut self, settled: &Settled, proven_over: LinkRef) -> Option<()> {
        let mut ways = *Ways::to(self.contacts, settled.contact)?;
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
            *Ways::to(self.contacts, settled.contact)? = Ways::default();
        }
        Some(())
    }

    /// Otherwise a sleeper's mailbox would fill with old requests for a session, whose answers are of no use.
    pub(in crate::dispatch) fn on_replaced(
        &mut self,
        to: ContactRef,
        old: Reference,
        last_link: Option<LinkRef>,
    ) -> Option<()> {
        flow::calls_in(self.contacts, to).then_some(())?;
        let ways = *Ways::to(self.contacts, to)?;
        let [one, other] = ways.other_than(&self.cx.out, last_link);
        self.send_withdraws(to.handle, &[old], &[last_link, one, other]);
        Some(())
    }

    fn envelopes_of(
        &self,
        id: MessageId,
        deposited: Option<Reference>,
    ) -> heapless::Vec<Reference, MOST_ENVELOPES> {
        let sent = self.proofs.filter(|proof| proof.id == id);
        let all = deposited.into_iter().chain(sent.map(|it| it.reference));
        all.take(MOST_ENVELOPES).collect()
    }

    fn send_withdraws(&mut self, dst: Handle, references: &[Reference], links: &[Option<LinkRef>]) {
        for &at in links.iter().flatten() {
            for &reference in references {
                let job = LinkJob::Withdraw(Withdraw { dst, reference });
                self.cx.out.push_control(at, job);
            }
        }
    }
}

pub(in crate::dispatch) fn encode(
    cx: &Context<'_>,
    withdraw: Withdraw,
    space: &mut [u8],
) -> Encoded {
    let end = cx.unix().map(|unix| unix + cx.config.skew.as_secs());
    let Some(expiry) = end.and_then(|end| u32::try_from(end).ok()) else {
        return Encoded::Gone;
    };
    withdraw
        .emit(expiry, space)
        .map_or(Encoded::NoRoom, Encoded::Done)
}
