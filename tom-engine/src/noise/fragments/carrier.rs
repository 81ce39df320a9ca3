//! What fragments need of the layer below them.

use tom_core::api::LinkId;
use tom_core::identity::Keys;
use tom_core::time::Instant;

use super::wire::FRAGMENT_HEAD;
use crate::noise::{Endpoint, Sending};

/// Carries each datagram in one packet.
pub trait Carrier {
    /// The bytes of a long datagram in one fragment.
    fn fragment_len(&self) -> usize;
    /// The longest datagram that leaves whole.
    fn max_frame(&self) -> usize;
    /// Whether its queue is below the limit.
    fn has_room(&self) -> bool;
    fn send(&mut self, now: Instant, link: LinkId, datagram: &[u8]) -> Sending;
}

impl<K: Keys> Carrier for Endpoint<K> {
    fn fragment_len(&self) -> usize {
        self.config().mtu() - FRAGMENT_HEAD
    }

    fn max_frame(&self) -> usize {
        self.config().max_frame()
    }

    fn has_room(&self) -> bool {
        self.has_room()
    }

    fn send(&mut self, now: Instant, link: LinkId, datagram: &[u8]) -> Sending {
        self.send(now, link, datagram)
    }
}
