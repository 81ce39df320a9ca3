//! A link to a sleeper stays up while it is away, so only its traffic shows where it is. Spec DEV-27.

use super::Router;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::wire::Handle;

/// What the traffic says about a leaf to which this node has a slow link.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Whereabouts {
    /// It has been heard since the last copy was relayed to it.
    Heard,
    /// A copy has been relayed since.
    Tried,
    /// A proof of it has come over another link since it was last heard.
    Elsewhere,
}

impl Router<'_> {
    /// A HELLO has come over a link. A mesh repeats it whenever it hears its guest.
    pub(crate) fn note_heard(&mut self, cx: &Context<'_>, at: LinkRef) -> Option<()> {
        let link = cx.out.link(at).filter(|_| cx.config.serves_devices())?;
        let is_sleeper = link.speed.is_some() && !link.relays && !link.is_spare();
        let route = self.route_mut(is_sleeper.then_some(link.handle)?)?;
        route.whereabouts = Some(Whereabouts::Heard);
        Some(())
    }

    /// A copy has been relayed to a destination.
    pub(crate) fn note_tried(&mut self, dst: Handle) -> Option<()> {
        let route = self.routes.get_mut(self.routes.find(&dst.0)?)?;
        if route.whereabouts == Some(Whereabouts::Heard) {
            route.whereabouts = Some(Whereabouts::Tried);
        }
        Some(())
    }
}
