//! Where messages meet the accounts. Spec: accounts.

use crate::context::Context;
use crate::crypto::Suite;
use crate::delivery::{Receipt, Settled};
use crate::dispatch::World;
use crate::egress::LinkRef;
use crate::flow::is_quiet;
use crate::identity::Keys;
use crate::open::Network;
use crate::open::accounts;
use crate::open::overlay::Overlay;
use crate::routing::Router;
use crate::session::Contacts;
use crate::wire::Handle;
use crate::wire::port::PortHeader;

impl<'a, K: Keys, C: Suite> accounts::Host<'a> for World<'a, K, C> {
    #[inline]
    fn accounts(&mut self) -> Option<accounts::Borrowed<'_, 'a>> {
        Some((self.open.accounts()?, &mut self.cx, &mut self.routing))
    }
}

impl Network<'_> {
    /// A relay has returned the proof of this node's message. Spec ACC-4, ACC-28.
    #[inline]
    pub(super) fn credit_proof(
        &mut self,
        cx: &Context<'_>,
        settled: &Settled,
        at: LinkRef,
    ) -> Option<()> {
        let lacks_relay_probes = self.ring()?.is_small();
        let (mut accounts, link) = (self.accounts()?, cx.out.link(at)?);
        let by = if settled.link == Some(at) {
            link.handle
        } else {
            Handle::NONE
        };
        accounts.credit(cx, by, settled.envelope?.len() as usize);
        // Anybody can make a node send the protocol's messages.
        if lacks_relay_probes && !settled.purpose.is_protocol() {
            accounts.note_work(by);
        }
        Some(())
    }

    /// A stranger's message counts for nothing, or anybody could earn credit and steer this node's links.
    /// Spec ACC-4, MRT-6, RNG-39.
    #[inline]
    pub(super) fn credit_relayed(
        &mut self,
        cx: &Context<'_>,
        contacts: &Contacts<'_>,
        routing: &Router<'_>,
        receipt: &Receipt,
        len: usize,
    ) -> Option<()> {
        let sender = receipt.contact;
        let relay = cx.out.link(receipt.arrival.link)?.handle;
        if relay == sender.handle || !contacts.get(sender)?.chosen {
            return None;
        }
        self.accounts()?.credit(cx, relay, len);
        let is_conversation = receipt.in_session
            && !receipt.port.has(PortHeader::LIVE)
            && !is_quiet(contacts, sender)
            && routing.linked_to(cx, sender.handle).is_none();
        if is_conversation && cx.config.has_windows() {
            let Overlay {
                mut ring, upkeep, ..
            } = self.overlay()?;
            upkeep.relay.note_message(&mut ring, cx);
        }
        Some(())
    }
}
