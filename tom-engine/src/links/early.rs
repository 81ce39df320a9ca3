//! Links whose handshake still runs. Spec: link-quic, "Early data".
//!
//! The core takes such a link for an ordinary one that has not been greeted yet. The engine lets only envelopes
//! cross it, hides it from the application, and withdraws it unless it is proven soon.

#[cfg(test)]
mod tests;

use alloc::vec::Vec;

use tom_core::api::{Input, LinkEvent, LinkId, MessageState};
use tom_core::error::TableName;
use tom_core::identity::{Keys, PublicKey};
use tom_core::report::{PeerInfo, UnsettledMessage};
use tom_core::time::{Instant, Span};
use tom_core::wire::{Frame, Frames};

use super::{Link, Links};
use crate::{Engine, Output, Transmit};

/// The most early links at a time. Others wait for their handshake.
const MAX_EARLY_LINKS: usize = 16;
/// An early link is blocked once the core has put this many bytes on it.
const MAX_EARLY_BYTES: usize = 8 << 10;
/// How long an early link may stay unproven.
const LIFETIME: Span = Span::from_secs(2);

/// An early link that the core knows.
#[derive(Debug)]
pub(super) struct EarlyLink {
    link: Link,
    /// All datagrams for it, to be sent once it is proven.
    held: Vec<Vec<u8>>,
}

impl EarlyLink {
    pub(super) const fn expiry(&self) -> Instant {
        self.link.since.plus(LIFETIME)
    }
}

impl Links {
    pub(crate) fn is_early(&self, peer: &PublicKey) -> bool {
        self.early.values().any(|early| early.link.peer == *peer)
    }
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

impl<K: Keys> Engine<K> {
    /// Gives the core an early link, if that is of use and displaces nothing. Spec QLK-9.
    pub(super) fn admit_early(&mut self, id: LinkId, mut link: Link) {
        let peer = link.peer;
        let known =
            self.links.has(&peer) || self.links.is_early(&peer) || self.guest_link(&peer).is_some();
        let room = self.links.early.len() < MAX_EARLY_LINKS && self.has_room_for_link();
        if known || !room || link.dialed && !self.waits_for(&peer) {
            return;
        }
        // The loss of the previous link must still be reported.
        self.drain_core();
        if self.offer_link(id, &link) {
            link.since = self.now;
            self.links.early.insert(
                id,
                EarlyLink {
                    link,
                    held: Vec::new(),
                },
            );
            self.wake();
        }
    }

    fn has_room_for_link(&self) -> bool {
        let mut tables = self.node.table_usage();
        tables.any(|usage| usage.table == TableName::Links && usage.len < usage.capacity)
    }

    /// Whether a message needs a link to this peer. One that can be retried over a relay must not be drawn to
    /// an address that may be dead.
    fn waits_for(&mut self, peer: &PublicKey) -> bool {
        let alone = self.links.live.is_empty();
        let needs_it = |message: &UnsettledMessage| {
            alone || (message.to == *peer && message.state == MessageState::Pending)
        };
        self.node.unsettled().iter().any(needs_it) && (alone || self.accepts_dials(peer))
    }

    /// Whether a peer is reached without hole punching, which the core stops when it gets any link.
    fn accepts_dials(&mut self, peer: &PublicKey) -> bool {
        let serves = |known: &PeerInfo| known.key == *peer && known.serves;
        self.is_kept(peer) || self.node.known_peers().iter().any(serves)
    }

    pub(super) fn receive_early(&mut self, link: LinkId, datagram: &[u8]) {
        let bytes = &mut envelopes(datagram);
        if self.links.early.contains_key(&link) && !bytes.is_empty() {
            self.feed(Input::Datagram { link, bytes });
        }
    }

    /// Sends a datagram's envelopes and holds all of it. Returns false if the link is not early.
    pub(super) fn send_early(&mut self, link: LinkId, datagram: &[u8]) -> bool {
        let Some(early) = self.links.early.get_mut(&link) else {
            return false;
        };
        early.held.push(datagram.to_vec());
        if early.held.iter().map(Vec::len).sum::<usize>() >= MAX_EARLY_BYTES {
            self.feed(Input::Link(LinkEvent::Blocked { link }));
        }
        let bytes = envelopes(datagram);
        if !bytes.is_empty() {
            self.outputs.push_back(Output::Transmit(Transmit {
                link,
                bytes,
                early: true,
                ticket: None,
            }));
        }
        true
    }

    /// Makes an early link an ordinary one. Returns false if it was not early. Spec QLK-10.
    pub(super) fn promote(&mut self, link: LinkId, mtu: u32) -> bool {
        let Some(early) = self.links.early.remove(&link) else {
            return false;
        };
        let again = |bytes| {
            Output::Transmit(Transmit {
                link,
                bytes,
                early: false,
                ticket: None,
            })
        };
        self.outputs.extend(early.held.into_iter().map(again));
        self.link_input(LinkEvent::Changed { link, mtu });
        self.link_input(LinkEvent::Writable { link });
        true
    }

    /// A proven link never competes with an early one, for its peer or for room.
    pub(super) fn withdraw_rivals(&mut self, proven: LinkId, peer: &PublicKey) {
        let full = !self.links.early.is_empty() && !self.has_room_for_link();
        self.withdraw(|id, link| id != proven && (full || link.peer == *peer));
    }

    /// Withdraws the early links that were not proven in time. They may still come up later.
    pub(crate) fn expire_early_links(&mut self) {
        let now = self.now;
        self.withdraw(|_, link| now.since(link.since) >= LIFETIME);
    }

    pub(super) fn withdraw(&mut self, which: impl Fn(LinkId, &Link) -> bool) {
        while let Some((&link, _)) = self
            .links
            .early
            .iter()
            .find(|(id, early)| which(**id, &early.link))
        {
            self.link_input(LinkEvent::Down { link });
            // While it is still listed, so that the application is not told.
            self.drain_core();
            self.links.early.remove(&link);
        }
    }
}
