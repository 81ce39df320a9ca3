//! Schedules dials.
//!
//! Friends are dialled at once. Strangers are dialled in quick succession until there is a link. Retries back off
//! exponentially, but stay frequent for a peer that was seen recently.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::backoff::{Backoff, FIRST_WAIT, jitter};
use super::circle::{Circle, Wanted};
use crate::Peer;

/// The limits on concurrent first dials and retries.
const MAX_FIRST_DIALS: usize = 48;
const MAX_RETRIES: usize = 8;
/// The maximum number of known sources.
pub(super) const MAX_SOURCES: usize = 512;
/// The head start of a stranger over the next one.
const STRANGER_HEAD_START: Span = Span::from_millis(50);
/// The initial cap on waits. It then grows as this fraction of the time since the peer was last seen.
const SHORT_WAIT: Span = Span::from_secs(5);
const ABSENCE_DIVISOR: u64 = 8;
/// The longest wait of a node that has other links.
pub(super) const LONGEST_WAIT: Span = Span::from_secs(600);

/// A peer that can be dialled.
#[derive(Debug)]
struct Source {
    peer: Peer,
    backoff: Backoff,
    tries: u32,
    /// When the search for it began.
    since: Instant,
    /// `None` while it is being dialled.
    due: Option<Instant>,
}

impl Source {
    fn new(peer: Peer, now: Instant) -> Self {
        Self {
            peer,
            backoff: Backoff::up_to(LONGEST_WAIT),
            tries: 0,
            since: now,
            due: Some(now),
        }
    }
}

/// All peers that can be dialled, in the order of their first attempts.
#[derive(Debug)]
pub(super) struct Dials {
    sources: Vec<Source>,
    /// The earliest time to dial the next stranger.
    next: Instant,
    under_way: usize,
}

impl Dials {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            sources: Vec::new(),
            next: now,
            under_way: 0,
        }
    }

    /// Replaces the peers to dial. All IP addresses of a peer form one source, and the first to answer wins. A host
    /// name is a separate source, since it may be slow to resolve.
    pub(super) fn update(&mut self, peers: impl IntoIterator<Item = Peer>, now: Instant) {
        let mut merged: Vec<Peer> = Vec::new();
        for peer in peers {
            for place in peer.places() {
                let named = place.parse::<SocketAddr>().is_err();
                let same =
                    |other: &&mut Peer| other.address == peer.address && other.is_named() == named;
                match merged.iter_mut().find(same) {
                    Some(other) if other.place.split(',').any(|known| known == place) => {}
                    Some(other) => {
                        other.place.push(',');
                        other.place.push_str(place);
                    }
                    None => merged.push(Peer {
                        address: peer.address,
                        place: place.into(),
                    }),
                }
            }
        }
        merged.truncate(MAX_SOURCES);
        let mut old = core::mem::take(&mut self.sources);
        let source = |peer| match old.iter().position(|source| source.peer == peer) {
            Some(at) => old.swap_remove(at),
            None => Source::new(peer, now),
        };
        self.sources = merged.into_iter().map(source).collect();
    }

    /// Resets the backoff of these peers, which may be reachable again.
    pub(super) fn reset_backoff(
        &mut self,
        now: Instant,
        rng: &mut Drbg,
        who: impl Fn(&PublicKey) -> bool,
    ) {
        for source in &mut self.sources {
            if who(&source.peer.address) {
                source.backoff = Backoff::up_to(LONGEST_WAIT);
                source.since = now;
                source.tries = 0;
                // Many may have lost the same neighbour at this moment.
                source.due = source.due.map(|_| now.plus(jitter(FIRST_WAIT, rng)));
            }
        }
    }

    /// Dials nobody who is known now before this moment.
    pub(super) fn postpone(&mut self, until: Instant) {
        for source in &mut self.sources {
            source.due = source.due.map(|due| due.max(until));
        }
    }

    /// When this one may be dialled.
    fn when(&self, source: &Source, wanted: Wanted) -> Option<Instant> {
        let room = if source.tries == 0 {
            MAX_FIRST_DIALS
        } else {
            MAX_RETRIES
        };
        let due = source.due.filter(|_| self.under_way < room)?;
        match wanted {
            Wanted::Friend => Some(due),
            Wanted::Stranger => Some(due.max(self.next)),
            Wanted::No => None,
        }
    }

    /// The peer to dial now: friends first, then the one with the fewest attempts.
    pub(super) fn take(&mut self, now: Instant, circle: &Circle) -> Option<Peer> {
        let due = self.sources.iter().enumerate().filter_map(|(at, source)| {
            let wanted = circle.wants(&source.peer.address);
            let when = self.when(source, wanted)?;
            (when <= now).then_some((source.tries, wanted, at))
        });
        let (_, wanted, at) = due.min()?;
        let source = self.sources.get_mut(at)?;
        source.due = None;
        source.tries = source.tries.saturating_add(1);
        self.under_way += 1;
        if wanted == Wanted::Stranger {
            self.next = now.plus(STRANGER_HEAD_START);
        }
        Some(source.peer.clone())
    }

    /// When the next dial is due.
    pub(super) fn due(&self, circle: &Circle) -> Option<Instant> {
        let sources = self.sources.iter();
        sources
            .filter_map(|source| self.when(source, circle.wants(&source.peer.address)))
            .min()
    }

    /// Whether there is any peer to dial.
    pub(super) fn any(&self, circle: &Circle) -> bool {
        let mut sources = self.sources.iter();
        sources.any(|source| circle.wants(&source.peer.address) != Wanted::No)
    }

    /// Records the end of a dial, successful or not. The next one is due within `longest`.
    pub(super) fn ended(&mut self, peer: &Peer, now: Instant, longest: Span, rng: &mut Drbg) {
        self.under_way = self.under_way.saturating_sub(1);
        let source = self.sources.iter_mut().find(|source| source.peer == *peer);
        if let Some(source) = source {
            let absence = now.since(source.since).as_millis();
            let cap = Span::from_millis(absence / ABSENCE_DIVISOR).clamp(SHORT_WAIT, longest);
            source.due = Some(now.plus(source.backoff.next(rng).min(jitter(cap, rng))));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{key, rng};

    fn friend(place: &str) -> Peer {
        let address = key(1);
        format!("{address}@{place}").parse().unwrap()
    }

    fn circle() -> Circle {
        let own = key(0);
        let friends = [friend("a:1").address].into();
        Circle::new(own, friends)
    }

    #[test]
    fn whoever_was_there_lately_is_tried_often_and_later_seldom() {
        let (circle, begin) = (circle(), Instant::ZERO);
        let mut dials = Dials::new(begin);
        dials.update([friend("192.0.2.7:1")], begin);
        let (mut tries, mut now, rng) = (Vec::new(), begin, &mut rng());
        while now < begin.plus(Span::from_secs(3_600)) {
            tries.push(now.as_millis());
            let peer = dials.take(now, &circle).unwrap();
            assert_eq!(dials.take(now, &circle), None);
            dials.ended(&peer, now, Span::from_secs(600), rng);
            now = dials.due(&circle).unwrap();
        }
        for two in tries.windows(2) {
            assert!(
                two[1] - two[0] <= (two[0] / ABSENCE_DIVISOR).max(SHORT_WAIT.as_millis()),
                "{two:?}"
            );
        }
        assert!((30..150).contains(&tries.len()), "{}", tries.len());
    }

    #[test]
    fn all_numbers_of_a_peer_are_one_dial_and_a_new_one_is_tried_at_once() {
        let (circle, begin) = (circle(), Instant::ZERO);
        let mut dials = Dials::new(begin);
        dials.update([friend("a:1,192.0.2.7:1"), friend("192.0.2.8:1")], begin);
        let named = dials.take(begin, &circle);
        let numbers = dials.take(begin, &circle);
        assert_eq!(named, Some(friend("a:1")));
        assert_eq!(numbers, Some(friend("192.0.2.7:1,192.0.2.8:1")));
        assert_eq!(dials.take(begin, &circle), None);
        dials.update([friend("a:1"), friend("192.0.2.9:1")], begin);
        assert_eq!(dials.take(begin, &circle), Some(friend("192.0.2.9:1")));
        assert_eq!(dials.take(begin, &circle), None);
    }
}
