//! Encodes the overlay's frames. Spec: overlay, "Frames".

use super::Tables;
use crate::context::Context;
use crate::egress::{Encoded, FRAME_FLOOR, LinkRef, OverlayJob};
use crate::wire::open::{MAX_BEATS, OpenFrame, PeersWriter};
use crate::wire::{Handle, TooShort};

/// With less room than this, a list of peer records waits for the next datagram instead of being
/// cut short.
const WORTH_IT: usize = 700;

impl Tables<'_> {
    /// Encodes a frame of the overlay.
    pub(super) fn encode_frame(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        job: OverlayJob,
        space: &mut [u8],
    ) -> Encoded {
        let Some(link) = cx.out.link(at) else {
            return Encoded::Gone;
        };
        let to = link.handle;
        let roomy = space.len() >= WORTH_IT;
        // Stay within the frame length that every node accepts, and within the MTU unless that is
        // too small.
        let most = (FRAME_FLOOR as usize).min((link.mtu as usize).max(WORTH_IT));
        let whole = matches!(job, OverlayJob::Links { .. } | OverlayJob::Parcel(_));
        let len = if whole {
            space.len()
        } else {
            space.len().min(most)
        };
        let Some(space) = space.get_mut(..len) else {
            return Encoded::NoRoom;
        };
        let made = match job {
            OverlayJob::Links { resend } => return self.encode_links(at, resend, space),
            OverlayJob::Parcel(serial) => return self.encode_parcel(&mut cx.out, serial, space),
            OverlayJob::Neighbour(what) => OpenFrame::neighbour(space, what),
            OverlayJob::Find { nonce, handle } => OpenFrame::find(space, nonce, handle),
            OverlayJob::Keep if self.state.own.is_empty() => return Encoded::Gone,
            OverlayJob::Keep => OpenFrame::keep(space, &self.state.own),
            OverlayJob::Meet { by, who } => {
                let Some(record) = self.record_of(cx.me, who) else {
                    return Encoded::Gone;
                };
                OpenFrame::meet(space, by, record)
            }
            OverlayJob::Peers { .. } | OverlayJob::Found { .. } if !roomy => {
                return Encoded::NoRoom;
            }
            OverlayJob::Peers { wanted, salt } => self.peers_frame(to, wanted, salt, space),
            OverlayJob::Found { nonce, handle } => {
                self.found_frame((cx.me, cx.now), to, (nonce, handle), space)
            }
        };
        made.map_or(Encoded::NoRoom, Encoded::Done)
    }

    /// The peer record of a known node, or of this one.
    pub(super) fn record_of(&self, me: Handle, who: Handle) -> Option<&[u8]> {
        if who == me {
            return Some(self.state.own.as_slice()).filter(|own| !own.is_empty());
        }
        Some(&self.peer(who)?.record)
    }

    /// Encodes PEERS with our peer record and a sample chosen by `salt`. Spec OVL-8.
    fn peers_frame(
        &self,
        to: Handle,
        wanted: bool,
        salt: u32,
        space: &mut [u8],
    ) -> Result<usize, TooShort> {
        let mut frame = PeersWriter::start(space, wanted)?;
        if !self.state.own.is_empty() {
            let _first_fits = frame.push(&self.state.own);
        }
        let mut told: heapless::Vec<Handle, MAX_BEATS> = heapless::Vec::new();
        for n in 1..=MAX_BEATS as u64 {
            let new = |handle: Handle| handle != to && !told.contains(&handle);
            let Some(idx) = self.pick(u64::from(salt) << 8 | n, |peer| new(peer.handle)) else {
                break;
            };
            let Some(peer) = self.peers.get(idx) else {
                break;
            };
            if !frame.push(&peer.record) {
                break;
            }
            let _bounded = told.push(peer.handle);
        }
        frame.finish()
    }
}
