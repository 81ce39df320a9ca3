//! Encodes the overlay's frames. Spec: overlay, "Frames".

use super::{Tables, short_list};
use crate::context::Context;
use crate::egress::{Encoded, FRAME_FLOOR, LinkRef, OverlayJob};
use crate::time::Instant;
use crate::wire::open::{FoundWriter, MAX_BEATS, MAX_CONTACTS, OpenFrame, PeersWriter};
use crate::wire::{Candidates, Handle, TooShort};

/// With less room than this, a list of peer records waits for the next datagram instead of being
/// cut short.
const WORTH_IT: usize = 700;
/// A node that looks itself up gets `HANDED_ON` peer records, chosen from the `AROUND` nearest to
/// it. Spec OVL-19.
const HANDED_ON: usize = 3;
const AROUND: usize = 12;

impl Tables<'_> {
    /// Encodes a frame of the overlay.
    pub(super) fn encode_frame(
        &self,
        cx: &Context<'_>,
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
        let len = space.len().min(most);
        let Some(space) = space.get_mut(..len) else {
            return Encoded::NoRoom;
        };
        let made = match job {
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
    fn record_of(&self, me: Handle, who: Handle) -> Option<&[u8]> {
        if who == me {
            return Some(self.state.own.as_slice()).filter(|own| !own.is_empty());
        }
        let peer = self.peers.get(self.peers.find(&who.0)?)?;
        Some(&peer.record)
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

    /// Encodes FOUND with the handle's peer record and the serving nodes nearest to it. Spec
    /// OVL-19.
    fn found_frame(
        &self,
        (me, now): (Handle, Instant),
        to: Handle,
        (nonce, handle): (u32, Handle),
        space: &mut [u8],
    ) -> Result<usize, TooShort> {
        let mut frame = FoundWriter::start(space, nonce)?;
        if to == handle {
            // The asker should store the peer records of the nodes near it. Each node that it asks
            // sends different ones.
            let around: heapless::Vec<_, AROUND> = self.nearest(handle, |peer| peer.handle != to);
            let [.., last] = me.0;
            let first = nonce as usize % AROUND + usize::from(last);
            let turn = (first..).take(around.len()).map(|at| at % around.len());
            for idx in turn.take(HANDED_ON).filter_map(|at| around.get(at)) {
                let peer = self.peers.get(*idx);
                let _room = peer.is_some_and(|peer| frame.push(&peer.record));
            }
        } else if let Some(record) = self.record_of(me, handle) {
            let _first_fits = frame.push(record);
        }
        let near: heapless::Vec<_, MAX_CONTACTS> = self.nearest(handle, |peer| {
            // Leave out nodes that we recently failed to dial.
            let there = peer.serves && peer.is_worth_a_dial(now);
            there && peer.handle != to && peer.handle != handle
        });
        frame.finish(|list| {
            for peer in near.iter().filter_map(|idx| self.peers.get(*idx)) {
                let Some(record) = peer.record() else {
                    continue;
                };
                let packed = short_list(record.addresses.into_iter().flatten());
                let Ok(candidates) = Candidates::parse(&packed) else {
                    continue;
                };
                if !list.push(peer.key.as_bytes(), candidates) {
                    break;
                }
            }
        })
    }
}
