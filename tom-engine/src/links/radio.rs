//! A radio's mesh beside the other links. Spec: radio, "Gateways".
//!
//! Nothing that is about addresses, dials or idle links sees the mesh's links.

use tom_core::api::{Input, LinkEvent, LinkId, Verdict};
use tom_core::identity::{Keys, PublicKey};
use tom_core::time::{Instant, Span};
use tom_core::wire::{MessageId, Reference};

use crate::Engine;

impl<K: Keys> Engine<K> {
    /// Takes an input that a [mesh](tom_core::radio) has made. Poll after each: the mesh's links get
    /// [`Output::Transmit`](crate::Output::Transmit) and [`Output::Close`](crate::Output::Close) like any other.
    pub fn mesh_input(&mut self, now: Instant, input: Input<'_>) {
        self.start(now);
        if let Input::Link(LinkEvent::Up { link, peer, .. }) = input {
            let has_ip = self.links.has(&peer) || self.links.is_early(&peer);
            if has_ip || !matches!(self.feed(input), Verdict::Accepted(_)) {
                return self.close(link);
            }
            self.links.radio.insert(link, peer);
            return;
        }
        if let Input::Link(LinkEvent::Down { link }) = &input {
            self.links.radio.remove(link);
        }
        self.feed(input);
    }

    /// How long a radio holds a message back. `unsent` gives the wait for so many bytes that the mesh does not have
    /// yet, and `queued` that for an envelope that it has.
    pub fn mesh_wait(
        &mut self,
        id: MessageId,
        unsent: impl FnOnce(usize) -> Span,
        queued: impl FnOnce(Reference) -> Option<Span>,
    ) -> Option<Span> {
        let (path, outbox) = (self.node.message_path(id)?, self.node.unsettled());
        let message = outbox.iter().find(|message| message.id == id)?;
        // A long message waits in the core for its session.
        let by_air = self.links.live.is_empty() || self.guest_link(&message.to).is_some();
        if by_air && path.sends == 0 {
            Some(unsent(message.len as usize))
        } else {
            queued(path.reference)
        }
    }

    pub(super) fn guest_link(&self, peer: &PublicKey) -> Option<LinkId> {
        let mut links = self.links.radio.iter();
        links.find_map(|(link, guest)| (guest == peer).then_some(*link))
    }

    /// Withdraws a guest's link before an IP link to it comes up, since `RTE-29` might keep the wrong one.
    pub(super) fn withdraw_guest(&mut self, peer: &PublicKey) {
        if let Some(link) = self.guest_link(peer) {
            self.close(link);
            self.link_input(LinkEvent::Down { link });
        }
    }
}
