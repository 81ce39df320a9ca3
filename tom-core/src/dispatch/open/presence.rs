//! Presence borrows the ring, and tells no other concern anything. Spec PRS-1.

use crate::crypto::Suite;
use crate::dispatch::World;
use crate::identity::Keys;
use crate::open::presence;

impl<'a, K: Keys, C: Suite> presence::Host<'a> for World<'a, K, C> {
    fn presence(&mut self) -> Option<presence::Borrowed<'_, 'a>> {
        let stores = self.open.0.as_mut()?;
        let (presence, overlay) = (stores.presence.as_mut()?, stores.overlay.as_mut()?);
        Some((
            presence.view(),
            &mut self.cx,
            &self.routing,
            overlay.view().ring,
        ))
    }
}
