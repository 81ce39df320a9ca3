//! Answers the frames of the broadcast tree. Spec: gossip.

use super::spread::wall_clock;
use super::{Gossip, LinkState, Message, patience};
use crate::context::{Context, Step};
use crate::egress::{GossipJob, LinkRef, LocalJob};
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::wire::open::{GossipFrame, GossipId, Haves};

impl Gossip<'_> {
    /// A frame of the broadcast tree, from an active neighbour. Spec GSP-1.
    pub(crate) fn on_frame(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        frame: GossipFrame<'_>,
    ) -> Step {
        match frame {
            GossipFrame::Gossip {
                round,
                expiry,
                payload,
            } => self.on_gossip(cx, at, round, expiry, payload),
            GossipFrame::Have(list) => self.on_have(cx, at, list),
            GossipFrame::Graft(id) => self.on_graft(cx, at, id),
            GossipFrame::Prune => {
                self.charge(cx, at)?.lazy = true;
                Ok(None)
            }
        }
    }

    /// Charges one frame or id to a neighbour's budget, and returns its state. Spec GSP-10.
    fn charge(&mut self, cx: &Context<'_>, at: LinkRef) -> Result<&mut LinkState, DropReason> {
        let now = cx.now;
        let link_state = self.link_state(at.id).ok_or(DropReason::WrongLink)?;
        if link_state.word(now) {
            Ok(link_state)
        } else {
            Err(DropReason::RateLimited)
        }
    }

    /// Handles a broadcast. A new one is delivered and forwarded. A duplicate prunes its link from
    /// the tree. Spec GSP-3 to GSP-5, GSP-8.
    fn on_gossip(
        &mut self,
        cx: &mut Context<'_>,
        at: LinkRef,
        round: u8,
        expiry: u32,
        payload: &[u8],
    ) -> Step {
        let now = cx.now;
        // Without wall time nothing would ever expire.
        let clock = wall_clock(cx).ok_or(DropReason::Expired)?;
        let peer = cx.out.link(at).map(|link| link.peer);
        let link_state = self.link_state(at.id).ok_or(DropReason::WrongLink)?;
        if !link_state.meter.take(now, payload.len()) {
            return Err(DropReason::RateLimited.into());
        }
        if clock.is_over(expiry) {
            return Err(DropReason::Expired.into());
        }
        if clock.is_beyond(expiry) {
            return Err(DropReason::ExpiryTooFar.into());
        }
        let id = GossipId::of(expiry, payload);
        if let Some(known) = self.known(id) {
            // A datagram that the link duplicated says nothing about the tree.
            let again = known.from == Some(at.id);
            self.has(at.id, id);
            if !again {
                self.prune(cx, at);
            }
            return Err(DropReason::Duplicate.into());
        }
        let message = Message {
            id,
            round: round.saturating_add(1),
            expiry,
            payload,
        };
        self.keep(message, peer.map(|peer| (at.id, peer)), clock)?;
        let nearer = self.settled(id).and_then(|named| named.nearer(round));
        let serial = self.state.serial;
        if let Some(link_state) = self.link_state(at.id) {
            link_state.graft(serial);
        }
        cx.out.push_local(LocalJob::Heard(id));
        if let Some(nearer) = nearer.filter(|nearer| *nearer != at) {
            self.graft(cx, nearer, GossipId::NONE);
            self.prune(cx, at);
        }
        self.spread(cx, false);
        Ok(None)
    }

    /// Handles IHAVE. Spec GSP-7.
    fn on_have(&mut self, cx: &Context<'_>, at: LinkRef, list: Haves<'_>) -> Step {
        self.charge(cx, at)?;
        let wait = patience(cx.out.link(at).and_then(|link| link.rtt));
        let wait = cx.now.plus(wait);
        for (id, round) in list {
            if self.known(id).is_some() {
                self.has(at.id, id);
                continue;
            }
            if !self.awaits(id) {
                self.charge(cx, at)?;
            }
            if !self.named(id, (at, round), wait) {
                return Err(DropReason::RateLimited.into());
            }
        }
        Ok(None)
    }

    /// Handles GRAFT: sends the requested broadcast and makes the link eager. Spec GSP-7.
    fn on_graft(&mut self, cx: &mut Context<'_>, at: LinkRef, id: GossipId) -> Step {
        self.charge(cx, at)?;
        let (serial, cached) = (self.state.serial, self.cached(id).is_some());
        if let Some(link_state) = self.link_state(at.id) {
            link_state.graft(serial);
        }
        if cached {
            cx.out.push_control(at, GossipJob::Gossip(id));
        }
        self.spread(cx, false);
        Ok(None)
    }

    /// Sends GRAFT for a broadcast, or for none, and makes the link eager.
    pub(super) fn graft(&mut self, cx: &mut Context<'_>, at: LinkRef, id: GossipId) {
        let serial = self.state.serial;
        if let Some(link_state) = self.link_state(at.id) {
            link_state.graft(serial);
            cx.out.push_control(at, GossipJob::Graft(id));
        }
    }

    /// Sends PRUNE and makes the link lazy.
    pub(super) fn prune(&mut self, cx: &mut Context<'_>, at: LinkRef) {
        if let Some(link_state) = self.link_state(at.id) {
            link_state.lazy = true;
            cx.out.push_control(at, GossipJob::Prune);
        }
    }

    /// Copies out a broadcast for the application. Returns the neighbour it came from, and its
    /// length.
    pub(crate) fn heard(&mut self, id: GossipId, buf: &mut [u8]) -> Option<(PublicKey, usize)> {
        let cached = self.cached.by_key_mut(&id.0)?;
        cached.unheard = false;
        let (_, neighbour) = cached.from?;
        let len = cached.payload.len();
        buf.get_mut(..len)?.copy_from_slice(&cached.payload);
        Some((neighbour, len))
    }
}
