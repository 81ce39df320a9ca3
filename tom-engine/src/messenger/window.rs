//! Which congestion controller decides how much a peer's streams may have in flight. Spec: congestion, "Who decides".

use tom_core::identity::{Keys, PublicKey};

use super::Messenger;
use crate::{Link, TransportKind};

/// A segment is proven as a whole, so a window needs several. Shorter ones would waste too much on heads and proofs.
const SEGMENTS_PER_WINDOW: usize = 12;
const LEAST_LONG_SEGMENT: usize = 4_096;

/// A Noise link over UDP carries only two long frames at a time. A carrier counts only while it is the way.
fn is_wide(link: &Link) -> bool {
    !matches!(
        link.transport,
        TransportKind::Noise | TransportKind::Carrier
    )
}

impl<K: Keys> Messenger<K> {
    /// The window of a direct link that has a controller of its own.
    fn window_of_link_to(&self, peer: &PublicKey) -> Option<u32> {
        let links = self.network.links().map(|(_, link)| link);
        let mut to_peer = links.filter(|link| link.peer == *peer);
        to_peer.find_map(|link| link.window(self.base.now))
    }

    /// Spec BBR-11.
    pub(super) fn long_segment_len_to(&mut self, peer: &PublicKey) -> Option<usize> {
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
        let window = self.window_of_link_to(peer).or(own_window).unwrap_or(0);
        let len = (window as usize / SEGMENTS_PER_WINDOW).max(LEAST_LONG_SEGMENT);
        allows_long.then_some(len)
    }

    /// If only the pace forbids another frame, a round is due when it allows one.
    pub(super) fn has_window_to(&mut self, peer: &PublicKey) -> bool {
        let Some(queue) = self.base.node.live_queue(peer) else {
            return true;
        };
        if queue.is_closed {
            return false;
        }
        if let Some(window) = self.slow_window_to(peer) {
            return self.live.bytes_to(peer) < window;
        }
        if let Some(window) = self.window_of_link_to(peer) {
            // A proof comes later than the link's ACK, and the link must not run dry until then.
            return queue.in_flight < window.saturating_add(window / 2);
        }
        if queue.has_room && queue.next_send > self.base.now {
            self.news.note_due_at(queue.next_send);
            return false;
        }
        queue.has_room
    }
}
