//! Encounters borrow custody. Spec ENC-2.

use crate::crypto::Suite;
use crate::dispatch::World;
use crate::egress::LinkRef;
use crate::error::DropReason;
use crate::identity::Keys;
use crate::open::encounters;
use crate::open::ring::Via;
use crate::wire::Reference;

impl<'a, K: Keys, C: Suite> encounters::Host<'a> for World<'a, K, C> {
    #[inline]
    fn encounters(&mut self) -> Option<encounters::Borrowed<'_, 'a>> {
        let stores = self.open.0.as_mut()?;
        Some((
            stores.encounters.as_mut()?.view(),
            &mut self.cx,
            stores.custody.as_mut()?.view(),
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
            &mut overlay.view().ring,
            &mut accounts.view(),
            Via::Link(at),
            envelope,
        )
    }
}
