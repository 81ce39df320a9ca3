//! Encounters borrow custody, and keep the overlay off their links. Spec ENC-2.

use crate::crypto::Suite;
use crate::dispatch::World;
use crate::egress::{Encounter, LinkRef};
use crate::error::DropReason;
use crate::identity::Keys;
use crate::open::encounters::{self, Host as _};
use crate::open::overlay::{self, Via};
use crate::wire::{Hello, Reference};

impl<'a, K: Keys, C: Suite> encounters::Host<'a> for World<'a, K, C> {
    #[inline]
    fn encounters(&mut self) -> Option<encounters::Borrowed<'_, 'a>> {
        let stores = self.open.0.as_mut()?;
        Some((
            stores.encounters.as_mut()?.view(),
            &mut self.cx,
            stores.custody.as_mut()?.view(),
            stores.overlay.as_mut()?.view(),
        ))
    }

    fn hold(&mut self, at: LinkRef, envelope: &[u8]) -> Result<Reference, DropReason> {
        let stores = self.open.0.as_mut().ok_or(DropReason::UnknownFrame)?;
        let (Some(custody), Some(overlay), Some(accounts)) = (
            &mut stores.custody,
            &mut stores.overlay,
            &mut stores.accounts,
        ) else {
            return Err(DropReason::UnknownFrame);
        };
        custody.view().hold(
            &mut self.cx,
            &self.routing,
            &mut overlay.view(),
            &mut accounts.view(),
            Via::Link(at),
            envelope,
        )
    }
}

impl<K: Keys, C: Suite> World<'_, K, C> {
    /// Makes a new link a possible encounter, if this node roams.
    pub(super) fn propose_encounter(&mut self, at: LinkRef) {
        if let Some((mut it, cx, mut custody, _)) = self.encounters() {
            it.on_link_up(cx, &mut custody, at);
        }
    }

    /// What this node's HELLO on a link says of encounters.
    pub(super) fn roaming_bit(&self, at: LinkRef) -> u32 {
        let link = self.cx.out.link(at);
        link.filter(|it| it.open.encounter != Encounter::No)
            .map_or(0, |_| encounters::ROAMS)
    }

    /// Gives a HELLO to encounters, or else to the overlay.
    pub(super) fn greet(&mut self, at: LinkRef, hello: &Hello, first: bool) {
        let encounter = self
            .encounters()
            .is_some_and(|(mut it, cx, mut custody, _)| it.on_hello(cx, &mut custody, at, hello));
        if !encounter {
            overlay::on_hello(self, at, hello, first);
        }
    }

    /// Offers a deposited message to those who are here.
    pub(super) fn offer_deposit(&mut self) {
        if let Some((mut it, cx, mut custody, _)) = self.encounters() {
            it.offer_all(cx, &mut custody);
        }
    }
}
