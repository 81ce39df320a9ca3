//! The peers that have fallen silent. They may be beyond an outage, whose end this node need not notice. Spec TOP-11.

use alloc::collections::VecDeque;

use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::mesh::MAX_PEERS;
use crate::context::Alarm;

const ASK_EVERY: Span = Span::from_secs(20);
/// By then the hourly search has taken over.
const REMEMBER_FOR: Span = Span::from_secs(3_600);

#[derive(Debug)]
pub(super) struct Lost {
    /// The next to be asked comes first. Each has the time when it was dropped.
    peers: VecDeque<(PublicKey, Instant)>,
    ask_at: Instant,
}

impl Lost {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            peers: VecDeque::new(),
            ask_at: now,
        }
    }

    pub(super) fn add(&mut self, now: Instant, peer: PublicKey) {
        self.peers.push_front((peer, now));
        self.peers.truncate(MAX_PEERS);
    }

    pub(super) fn retain(&mut self, stays: impl Fn(&PublicKey) -> bool) {
        self.peers.retain(|(peer, _)| stays(peer));
    }

    /// The one whose turn has come.
    pub(super) fn next_to_ask(&mut self, now: Instant, alarm: &mut Alarm) -> Option<PublicKey> {
        self.peers.retain(|(_, at)| now.since(*at) < REMEMBER_FOR);
        let (next, _) = *self.peers.front()?;
        if !alarm.check(now, self.ask_at) {
            return None;
        }
        self.ask_at = now.plus(ASK_EVERY);
        alarm.ring_by(self.ask_at);
        self.peers.rotate_left(1);
        Some(next)
    }
}

#[cfg(test)]
mod tests {
    use alloc::vec::Vec;

    use super::*;
    use crate::testing::key;

    // Covers: SRV-25, TOP-10, TOP-11
    #[test]
    fn the_latest_twelve_lost_peers_are_asked_in_turn_for_an_hour() {
        let mut lost = Lost::new(Instant::ZERO);
        for number in 1..=20 {
            lost.add(Instant::ZERO, key(number));
        }
        let mut alarm = Alarm { at: Instant::ZERO };
        let times = (0..7_200).map(|second| Instant::from_millis(1_000 * second));
        let asked: Vec<_> = times
            .filter_map(|now| lost.next_to_ask(now, &mut alarm))
            .collect();
        let expected: Vec<_> = (9..=20).rev().cycle().take(180).map(key).collect();
        assert_eq!(asked, expected);
    }
}
