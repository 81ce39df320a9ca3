//! QUIC links whose handshake still runs. Spec: link-quic, "Early data".
//!
//! The engine takes such a link for an ordinary one that has not been greeted yet. The pump lets only
//! envelopes cross it, hides it from the application, and withdraws it unless it is proven soon.

#[cfg(test)]
mod tests;

use tom_core::api::{self, Input, LinkEvent, MessageState};
use tom_core::error::TableName;
use tom_core::identity::PublicKey;
use tom_core::report::PeerInfo;
use tom_core::time::Span;
use tom_core::wire::{Frame, Frames};
use tom_quinn::{Event, LinkId};

use super::Pump;
use super::links::Live;

/// The most early links at a time. Others wait for their handshake.
const MOST: usize = 16;
/// An early link is blocked once the engine has put this many bytes on it.
const BYTES: usize = 8 << 10;
/// How long an early link may stay unproven.
const LIFE: Span = Span::from_secs(2);

/// An early link that the engine knows.
#[derive(Debug)]
pub(crate) struct EarlyLink {
    live: Live,
    /// All datagrams for it, to be sent once it is proven.
    held: Vec<Vec<u8>>,
}

/// The ENVELOPE frames of a datagram. Spec QLK-8.
fn envelopes(datagram: &[u8]) -> Vec<u8> {
    let (mut frames, mut kept) = (Frames::new(datagram), Vec::new());
    loop {
        let from = frames.rest();
        match frames.next() {
            Some(Ok(Frame::Envelope { .. })) => {
                kept.extend(from.iter().take(from.len() - frames.rest().len()));
            }
            Some(_) => {}
            None => return kept,
        }
    }
}

impl Pump {
    /// Sees each event first. Returns true if it was for a link that is not up, and so is dealt with.
    pub(super) fn early_event(&mut self, event: &Event) -> bool {
        let (link, bytes) = match event {
            Event::Writable { link } => (*link, &[][..]),
            Event::Received { link, bytes } => (*link, &bytes[..]),
            Event::Up { link, peer, .. } => {
                // A proven link never competes with an early one, for its peer or for room.
                let full = !self.early.is_empty() && !self.has_room_for_link();
                self.withdraw(|id, it| id != *link && (full || it.peer.as_bytes() == peer));
                return false;
            }
            Event::DialFailed { peer, .. } => {
                self.withdraw(|_, it| it.dialed && it.peer.as_bytes() == peer);
                return false;
            }
            Event::Down { .. } | Event::Mtu { .. } => return false,
        };
        if self.links.get_mut(link).is_some() {
            return false;
        }
        if let Some(early) = self.media.early(link)
            && let Ok(peer) = PublicKey::from_bytes(early.peer)
        {
            let live = Live {
                peer,
                remote: early.remote,
                dialed: early.dialed,
                since: self.now,
                stuck: None,
            };
            self.admit(link, live, early.mtu);
        }
        let mut bytes = envelopes(bytes);
        if self.early.contains_key(&link) && !bytes.is_empty() && !self.is_behind() {
            self.input(Input::Datagram {
                link: api::LinkId(link.0),
                bytes: &mut bytes,
            });
        }
        true
    }

    /// Gives the engine an early link, if that is of use and displaces nothing. Spec QLK-9.
    fn admit(&mut self, link: LinkId, live: Live, mtu: u32) {
        let guest = self.air.as_ref().and_then(|air| air.link_to(&live.peer));
        let known = self.links.has(&live.peer) || self.is_early(&live.peer) || guest.is_some();
        let room = self.early.len() < MOST && self.has_room_for_link();
        let of_use = !live.dialed || self.waits_for(&live.peer);
        if known || !room || !of_use || self.adversary.is_some() {
            return;
        }
        // The loss of the previous link must still be reported.
        self.drain();
        if self.offer_link(link, &live, mtu) {
            tracing::debug!(peer = %live.peer, %link, "early link");
            let held = Vec::new();
            self.early.insert(link, EarlyLink { live, held });
        }
    }

    fn has_room_for_link(&self) -> bool {
        let mut tables = self.node.table_usage();
        tables.any(|it| it.table == TableName::Links && it.len < it.capacity)
    }

    /// Whether a message needs a link to this peer. One that can be retried over a relay must not be drawn to
    /// an address that may be dead.
    fn waits_for(&mut self, peer: &PublicKey) -> bool {
        let alone = self.links.iter().next().is_none();
        let waits = self
            .node
            .unsettled()
            .iter()
            .any(|it| alone || (it.to == *peer && it.state == MessageState::Pending));
        waits && (alone || self.accepts_dials(peer))
    }

    /// Whether a peer is reached without hole punching, which the engine stops when it gets any link.
    fn accepts_dials(&mut self, peer: &PublicKey) -> bool {
        let serves = |it: &PeerInfo| it.key == *peer && it.serves;
        self.pinned.contains_key(peer) || self.node.known_peers().iter().any(serves)
    }

    pub(super) fn is_early(&self, peer: &PublicKey) -> bool {
        self.early.values().any(|it| it.live.peer == *peer)
    }

    /// Sends a datagram's envelopes and holds all of it. Returns false if the link is not early.
    pub(super) fn send_early(&mut self, link: LinkId, bytes: &[u8]) -> bool {
        let Some(early) = self.early.get_mut(&link) else {
            return false;
        };
        early.held.push(bytes.to_vec());
        if early.held.iter().map(Vec::len).sum::<usize>() >= BYTES {
            self.input(Input::Link(LinkEvent::Blocked {
                link: api::LinkId(link.0),
            }));
        }
        let envelopes = envelopes(bytes);
        if !envelopes.is_empty() {
            self.media.send_early(link, &envelopes);
        }
        true
    }

    /// Makes an early link an ordinary one. Returns false if it was not early. Spec QLK-10.
    pub(super) fn promote(&mut self, link: LinkId, mtu: u32) -> bool {
        let Some(early) = self.early.remove(&link) else {
            return false;
        };
        for bytes in early.held {
            let _lost_at_worst = self.media.send(self.now, link, &bytes);
        }
        let link = api::LinkId(link.0);
        self.insist(|| Input::Link(LinkEvent::Changed { link, mtu }));
        self.insist(|| Input::Link(LinkEvent::Writable { link }));
        true
    }

    /// Withdraws the early links that were not proven in time. They may still come up later.
    pub(super) fn expire_early_links(&mut self) {
        let now = self.now;
        self.withdraw(|_, it| now.since(it.since) >= LIFE);
    }

    fn withdraw(&mut self, which: impl Fn(LinkId, &Live) -> bool) {
        while let Some((&link, _)) = self.early.iter().find(|(id, it)| which(**id, &it.live)) {
            self.insist(|| {
                Input::Link(LinkEvent::Down {
                    link: api::LinkId(link.0),
                })
            });
            // While it is still listed, so that the application is not told.
            self.drain();
            self.early.remove(&link);
        }
    }
}
