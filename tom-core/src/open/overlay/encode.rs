//! Encodes the overlay's frames. Spec: overlay, "Frames".

use super::Overlay;
use crate::context::Context;
use crate::egress::{Encoded, FRAME_FLOOR, LinkRef, OverlayJob};
use crate::open::ring::encode_links;
use crate::wire::open::OpenFrame;

/// With less room than this, a list of peer records waits for the next datagram instead of being
/// cut short.
const WORTH_IT: usize = 700;

impl Overlay<'_> {
    /// Encodes a frame of the overlay.
    pub(crate) fn encode(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: OverlayJob,
        space: &mut [u8],
    ) -> Encoded {
        let Some(link) = cx.out.link(at) else {
            return Encoded::Gone;
        };
        let (ring, to) = (&mut self.ring, link.handle);
        let roomy = space.len() >= WORTH_IT;
        // Stay within the frame length that every node accepts, and within the MTU unless that is
        // too small.
        let most = (FRAME_FLOOR as usize).min((link.mtu as usize).max(WORTH_IT));
        let whole = matches!(job, OverlayJob::Links { .. } | OverlayJob::QueuedFrame(_));
        let len = if whole {
            space.len()
        } else {
            space.len().min(most)
        };
        let Some(space) = space.get_mut(..len) else {
            return Encoded::NoRoom;
        };
        let made = match job {
            OverlayJob::Links { resend } => {
                return encode_links(self.upkeep, ring, at, resend, space);
            }
            OverlayJob::QueuedFrame(serial) => {
                return ring.neighbours.encode_queued(&mut cx.out, serial, space);
            }
            OverlayJob::Neighbour(what) => OpenFrame::neighbour(space, what),
            OverlayJob::Keep(who) => {
                let Some(peer_record) = ring.peers.peer_record_of(cx.me, who) else {
                    return Encoded::Gone;
                };
                OpenFrame::keep(space, peer_record)
            }
            OverlayJob::Meet { by, who } => {
                let Some(peer_record) = ring.peers.peer_record_of(cx.me, who) else {
                    return Encoded::Gone;
                };
                OpenFrame::meet(space, by, peer_record)
            }
            OverlayJob::Peers { .. } if !roomy => return Encoded::NoRoom,
            OverlayJob::Peers { wanted, salt } => ring.peers.peers_frame(to, wanted, salt, space),
        };
        made.map_or(Encoded::NoRoom, Encoded::Done)
    }
}
