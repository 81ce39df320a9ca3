//! How a sender learns that the way to its recipient is slow, or no longer is. Spec: carriers, "Slow ways".

use crate::context::Step;
use crate::crypto::Suite;
use crate::delivery::Settled;
use crate::dispatch::World;
use crate::egress::{LinkRef, Speed};
use crate::error::DropReason;
use crate::identity::Keys;
use crate::open::ring::find_shortcut;
use crate::open::spare::SlowHop;
use crate::wire::open::Slow;

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Spec CAR-25.
    pub(crate) fn on_slow(&mut self, at: LinkRef, body: &[u8]) -> Step {
        let slow = Slow::parse(body)?;
        if let Some(message) = self.delivery.outbox.by_key(&slow.reference.0) {
            let to = message.contact;
            let speed = Speed::from_frame(slow);
            let contact = self.session.contacts.get_mut(to);
            let contact = contact.filter(|_| message.link() == Some(at));
            contact.ok_or(DropReason::ReceiptUnknown)?.slow_hop =
                Some(SlowHop::new(speed.believable(), self.cx.now));
            self.cx.own.has_met_slow_link = true;
            #[cfg(feature = "hybrid")]
            self.key_exchange(to).update_slack();
            return Ok(None);
        }
        self.routing.pass_slow(&mut self.cx, at, slow)
    }

    /// A proof may show that the way is no longer slow, or that a better one is worth a search. Spec CAR-23, CAR-26.
    pub(crate) fn review_slow_way(&mut self, settled: &Settled, over: Option<LinkRef>) {
        if let Some(contact) = self.session.contacts.get_mut(settled.contact) {
            contact
                .slow_hop
                .take_if(|hop| hop.told() < settled.accepted);
        }
        let Some(link) = over
            .and_then(|at| self.cx.out.link(at))
            .filter(|it| it.is_spare())
        else {
            return;
        };
        let is_fallback = !link.is_only_way() && !link.open.uplink.told.is_only_way();
        let is_direct = link.handle == settled.contact.handle;
        if self.cx.config.open.is_some() {
            find_shortcut(self, settled.contact.handle, 1);
        } else if is_direct && is_fallback && !link.is_metered() && !settled.purpose.is_exchange() {
            self.introduce(settled.contact);
        }
    }
}
