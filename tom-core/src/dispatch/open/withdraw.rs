//! A message that is recalled or proven may still wait in the mailbox of a gateway. Spec DEV-8.

use crate::crypto::Suite;
use crate::delivery::Settled;
use crate::dispatch::World;
use crate::egress::{Encoded, LinkJob, LinkRef};
use crate::flow::{self, Size};
use crate::identity::Keys;
use crate::open::ring::{Aim, point};
use crate::routing::VIAS;
use crate::wire::open::Withdraw;
use crate::wire::{Handle, MessageId, Reference};

/// A mailbox has no more envelopes of one message.
const MOST_ENVELOPES: usize = 8;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// `deposited` is an envelope of the message that only custody knows.
    pub(super) fn withdraw_recalled(
        &mut self,
        id: MessageId,
        dst: Handle,
        deposited: Option<Reference>,
        last_link: Option<LinkRef>,
    ) {
        let first = last_link.or_else(|| self.first_hop_to(dst));
        let mut links = self.other_ways_to(dst, first);
        links.extend(first);
        self.send_withdraws(id, dst, deposited, &links);
    }

    /// A device that has changed its gateway may meet the earlier one again, when it has forgotten this message.
    #[cold]
    pub(super) fn withdraw_proven(&mut self, settled: &Settled, proven_over: LinkRef) {
        let links = self.other_ways_to(settled.contact.handle, Some(proven_over));
        if !links.is_empty() {
            self.send_withdraws(settled.id, settled.contact.handle, None, &links);
        }
    }

    fn other_ways_to(
        &self,
        dst: Handle,
        but: Option<LinkRef>,
    ) -> heapless::Vec<LinkRef, { VIAS + 1 }> {
        let vias = self.routing.route(dst).into_iter().flat_map(|it| &it.vias);
        let links = vias.map(|via| via.link);
        links.filter(|link| Some(*link) != but).collect()
    }

    /// Sends a WITHDRAW over each link, for each envelope of a message that is still known.
    fn send_withdraws(
        &mut self,
        id: MessageId,
        dst: Handle,
        deposited: Option<Reference>,
        links: &[LinkRef],
    ) {
        let sent = self.delivery.proofs.filter(|proof| proof.id == id);
        let is_large = |to| flow::size_of_peer(&self.session.contacts, to) == Size::Large;
        if !self.cx.config.serves_devices() || sent.clone().any(|proof| is_large(proof.contact)) {
            return;
        }
        let all = deposited.into_iter().chain(sent.map(|it| it.reference));
        let references: heapless::Vec<_, MOST_ENVELOPES> = all.take(MOST_ENVELOPES).collect();
        for &at in links {
            for &reference in &references {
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
