//! Window-based congestion control for streams: which controller limits the bytes in flight to a peer, how long a
//! segment is, and what a slow path adds to timeouts. Spec: congestion, "Who decides", and CAR-27.

use tom_core::identity::{Keys, PublicKey};
use tom_core::time::Span;

use crate::base::Base;
use crate::context::{Live, News};
use crate::links::Network;
use crate::{Link, TransportKind};

/// A segment is proven as a whole, so a window needs several. Shorter ones would waste too much on heads and proofs.
const SEGMENTS_PER_WINDOW: usize = 12;
const LEAST_LONG_SEGMENT: usize = 4_096;
/// A slow path's window has so many bytes more. It then stays busy while a segment is proven.
const STREAM_RESERVE: u64 = 6 << 10;

/// A Noise link over UDP carries only two long frames at a time. A carrier counts only while it is the way.
fn is_wide(link: &Link) -> bool {
    !matches!(
        link.transport,
        TransportKind::Noise | TransportKind::Carrier
    )
}

/// The path to one peer, as the core and the links know it.
pub(super) struct PeerPath<'a, K: Keys> {
    base: &'a mut Base<K>,
    network: &'a mut Network<K>,
    peer: &'a PublicKey,
}

impl<'a, K: Keys> PeerPath<'a, K> {
    pub(super) const fn new(
        base: &'a mut Base<K>,
        network: &'a mut Network<K>,
        peer: &'a PublicKey,
    ) -> Self {
        Self {
            base,
            network,
            peer,
        }
    }

    /// What a slow path adds to a timeout, if so many bytes may be queued ahead. Spec CAR-27.
    pub(super) fn slack(&mut self, bytes: u64) -> Span {
        self.base
            .node
            .slow_way(self.peer)
            .map_or(Span::ZERO, |way| {
                let transmission_ms = 1_000 * bytes / u64::from(way.bytes_per_second);
                Span::from_millis(transmission_ms + 3 * way.round_trip.as_millis())
            })
    }

    /// Spec BBR-11.
    pub(super) fn long_segment_len(&mut self) -> Option<usize> {
        let peer = self.peer;
        let queue = self.base.node.live_queue(peer);
        let way = self.base.node.slow_way(peer);
        let mut links = self.network.links().map(|(_, link)| link);
        let allows_long = if let Some(way) = way {
            let link = way.own_link.and_then(|id| self.network.link(id));
            link.is_some_and(|link| link.peer == *peer)
        } else if self.network.links.has(peer) {
            links.any(|link| link.peer == *peer && is_wide(link))
        } else {
            queue.is_some_and(|queue| queue.is_wide) && links.any(is_wide)
        };
        let own_window = queue.map(|queue| queue.window);
        let window = self.link_window().or(own_window).unwrap_or(0);
        let len = (window as usize / SEGMENTS_PER_WINDOW).max(LEAST_LONG_SEGMENT);
        allows_long.then_some(len)
    }

    /// If only pacing forbids another frame, a round is due when it allows one.
    pub(super) fn can_send(&mut self, live: &Live, news: &mut News) -> bool {
        let Some(queue) = self.base.node.live_queue(self.peer) else {
            return true;
        };
        if queue.is_closed {
            return false;
        }
        if let Some(window) = self.slow_window() {
            return live.bytes_to(self.peer) < window;
        }
        if let Some(window) = self.link_window() {
            // A proof comes later than the link's ACK, and the link must not run dry until then.
            return queue.in_flight < window.saturating_add(window / 2);
        }
        if queue.has_room && queue.next_send > self.base.now {
            news.note_due_at(queue.next_send);
            return false;
        }
        queue.has_room
    }

    /// The window if a carrier is on the path: twice the bandwidth-delay product, and a reserve. The core's own window
    /// knows nothing of a queue that is minutes long. Spec CAR-27.
    fn slow_window(&mut self) -> Option<u64> {
        let way = self.base.node.slow_way(self.peer)?;
        let capacity = match way.own_link {
            Some(link) if crate::HAS_CARRIERS => self.network.carriers.capacity(link)? as u64,
            Some(_) => return None,
            None => u64::from(way.bytes_per_second) * way.round_trip.as_millis() / 1_000,
        };
        Some(2 * capacity + STREAM_RESERVE)
    }

    /// The congestion window of a direct link that has a controller of its own. Spec BBR-10.
    fn link_window(&self) -> Option<u32> {
        let links = self.network.links().map(|(_, link)| link);
        let mut to_peer = links.filter(|link| link.peer == *self.peer);
        to_peer.find_map(|link| link.window(self.base.now))
    }
}
