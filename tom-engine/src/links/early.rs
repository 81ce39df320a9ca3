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
use crate::base::Base;
use crate::links::Network;
use crate::{Output, Transmit};

/// The most early links at a time. Others wait for their handshake.
const MAX_EARLY_LINKS: usize = 16;
/// An early link is blocked once the core has put this many bytes on it.
const MAX_EARLY_BYTES: usize = 8 << 10;
/// How long an early link may stay unproven.
const LIFETIME: Span = Span::from_secs(2);

/// An early link that the core knows.
#[derive(Debug)]
pub(super) struct EarlyLink {
    pub(super) link: Link,
    /// All datagrams for it, to be sent once it is proven.
    held: Vec<Vec<u8>>,
}

impl Link {
    /// When it is withdrawn, if it is still early then.
    pub(crate) const fn early_expiry(&self) -> Instant {
        self.since.plus(LIFETIME)
    }
}

impl Links {
    pub(crate) fn is_early(&self, peer: &PublicKey) -> bool {
        self.early.values().any(|early| early.link.peer == *peer)
    }

    pub(crate) fn find_early(&self, which: &dyn Fn(LinkId, &Link) -> bool) -> Option<LinkId> {
        let mut links = self.early.iter();
        let (id, _) = links.find(|(id, early)| which(**id, &early.link))?;
        Some(*id)
    }

    pub(crate) fn remove_early(&mut self, id: LinkId) {
        self.early.remove(&id);
    }

    /// What the core may see of a datagram, if its link is early and it has any envelope.
    pub(crate) fn early_envelopes(&self, link: LinkId, datagram: &[u8]) -> Option<Vec<u8>> {
        let bytes = envelopes(datagram);
        (self.early.contains_key(&link) && !bytes.is_empty()).then_some(bytes)
    }
}

/// The ENVELOPE frames of a datagram. Spec QLK-8.
fn envelopes(datagram: &[u8]) -> Vec<u8> {
    let mut frames = Frames::new(datagram);
    let mut kept = Vec::new();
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

fn has_room_for_link<K: Keys>(base: &Base<K>) -> bool {
    let mut tables = base.node.table_usage();
    tables.any(|usage| usage.table == TableName::Links && usage.len < usage.capacity)
}

impl<K: Keys> Network<K> {
    /// Whether an early link is of use, and displaces nothing. Spec QLK-9.
    pub(crate) fn wants_early(&mut self, base: &mut Base<K>, link: &Link) -> bool {
        let peer = link.peer;
        let is_known =
            self.links.has(&peer) || self.links.is_early(&peer) || self.guest_link(&peer).is_some();
        let has_room = self.links.early.len() < MAX_EARLY_LINKS && has_room_for_link(base);
        !is_known && has_room && (!link.dialed || self.waits_for(base, &peer))
    }

    /// Takes an early link that the core has.
    pub(crate) fn add_early(&mut self, base: &mut Base<K>, id: LinkId, mut link: Link) {
        link.since = base.now;
        let held = Vec::new();
        self.links.early.insert(id, EarlyLink { link, held });
        base.wake();
    }

    /// Whether early links take room that a proven one needs.
    pub(crate) fn is_full_with_early_links(&self, base: &Base<K>) -> bool {
        !self.links.early.is_empty() && !has_room_for_link(base)
    }

    /// Sends all that was held for an early link, which is proven now. Returns false if it was not early. Spec QLK-10.
    pub(crate) fn promote(&mut self, base: &mut Base<K>, link: LinkId) -> bool {
        let Some(early) = self.links.early.remove(&link) else {
            return false;
        };
        for bytes in early.held {
            base.outputs.push(Output::Transmit(Transmit {
                link,
                bytes,
                early: false,
                ticket: None,
            }));
        }
        true
    }

    /// Whether a message needs a link to this peer. One that can be retried over a relay must not be drawn to
    /// an address that may be dead.
    fn waits_for(&mut self, base: &mut Base<K>, peer: &PublicKey) -> bool {
        let alone = self.links.live.is_empty();
        let needs_it = |message: &UnsettledMessage| {
            alone || (message.to == *peer && message.state == MessageState::Pending)
        };
        base.node.unsettled().iter().any(needs_it) && (alone || self.accepts_dials(base, peer))
    }

    /// Whether a peer is reached without hole punching, which the core stops when it gets any link.
    fn accepts_dials(&mut self, base: &mut Base<K>, peer: &PublicKey) -> bool {
        let serves = |known: &PeerInfo| known.key == *peer && known.serves;
        self.is_kept(peer) || base.node.known_peers().iter().any(serves)
    }

    /// Sends a datagram's envelopes and holds all of it. Returns false if the link is not early.
    pub(super) fn send_early(&mut self, base: &mut Base<K>, link: LinkId, datagram: &[u8]) -> bool {
        let Some(early) = self.links.early.get_mut(&link) else {
            return false;
        };
        early.held.push(datagram.to_vec());
        if early.held.iter().map(Vec::len).sum::<usize>() >= MAX_EARLY_BYTES {
            base.feed(Input::Link(LinkEvent::Blocked { link }));
        }
        let bytes = envelopes(datagram);
        if !bytes.is_empty() {
            base.outputs.push(Output::Transmit(Transmit {
                link,
                bytes,
                early: true,
                ticket: None,
            }));
        }
        true
    }
}
