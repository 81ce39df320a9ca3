//! A recalled message may wait in the mailbox of its recipient's gateway. Spec DEV-8.

use crate::crypto::Suite;
use crate::dispatch::World;
use crate::egress::{Encoded, LinkJob, LinkRef};
use crate::flow::{self, Size};
use crate::identity::Keys;
use crate::open::ring::{Aim, point};
use crate::wire::open::Withdraw;
use crate::wire::{Handle, MessageId, Reference};

/// A mailbox has no more envelopes of one message.
const MOST_ENVELOPES: usize = 8;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Sends a WITHDRAW for each envelope of a message that is still known, and for the `deposited` one.
    pub(super) fn withdraw_from_mailbox(
        &mut self,
        id: MessageId,
        dst: Handle,
        deposited: Option<Reference>,
        last_link: Option<LinkRef>,
    ) -> Option<()> {
        let sent = self.delivery.proofs.filter(|proof| proof.id == id);
        let is_large = |to| flow::size_of_peer(&self.session.contacts, to) == Size::Large;
        if !self.cx.config.serves_devices() || sent.clone().any(|proof| is_large(proof.contact)) {
            return None;
        }
        let all = deposited.into_iter().chain(sent.map(|it| it.reference));
        let references: heapless::Vec<_, MOST_ENVELOPES> = all.take(MOST_ENVELOPES).collect();
        let at = last_link.or_else(|| self.first_hop_to(dst))?;
        for reference in references {
            let job = LinkJob::Withdraw(Withdraw { dst, reference });
            self.cx.out.push_control(at, job);
        }
        Some(())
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
