//! Schedules dials.
//!
//! Friends are dialled at once. Strangers are dialled in quick succession until there is a link. Retries back off
//! exponentially, but stay frequent for a peer that was seen recently. One that has been absent for a while mostly gets
//! only a Noise handshake, which has a fraction of the bytes of QUIC and TCP.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::entropy::Drbg;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::Motive;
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
/// The same while a rendezvous looks for friends.
const RATIONED_DIVISOR: u64 = 2;
/// The longest wait of a node that has other links.
pub(super) const LONGEST_WAIT: Span = Span::from_secs(600);
/// A peer counts as absent after this time.
const ABSENT_AFTER: Span = Span::from_secs(120);
/// While a rendezvous looks for friends, each place of a friend gets one dial over all transports, and then they all share one in
/// this time.
const SHARED_FULL_DIAL_EVERY: Span = Span::from_secs(240);
/// All who have been absent for [`LONGEST_WAIT`] share one dial in the first of these times, and one over all
/// transports in the second.
const RATIONED_DIAL_EVERY: Span = Span::from_secs(120);
const RATIONED_FULL_DIAL_EVERY: Span = Span::from_secs(3_600);

/// A peer that can be dialled.
#[derive(Debug)]
struct Source {
    peer: Peer,
    backoff: Backoff,
    tries: u32,
    /// Whether it has ever been dialled, or had a link.
    is_known: bool,
    /// When the search for it began.
    since: Instant,
    /// When it is next dialled over all transports, once it is absent.
    next_full: Instant,
    /// `None` while it is being dialled.
    due: Option<Instant>,
}

impl Source {
    fn new(peer: Peer, now: Instant) -> Self {
        Self {
            peer,
            backoff: Backoff::up_to(LONGEST_WAIT),
            tries: 0,
            is_known: false,
            since: now,
            next_full: now,
            due: Some(now),
        }
    }

    fn is_long_absent(&self) -> bool {
        self.tries > 0
            && self
                .due
                .is_some_and(|due| due.since(self.since) >= LONGEST_WAIT)
    }
}

/// All peers that can be dialled, in the order of their first attempts.
#[derive(Debug)]
pub(super) struct Dials {
    sources: Vec<Source>,
    /// The earliest time to dial the next stranger.
    next: Instant,
    under_way: usize,
    pub(super) is_rationed: bool,
    next_rationed: Instant,
    last_full: Instant,
}

impl Dials {
    pub(super) fn new(now: Instant) -> Self {
        Self {
            sources: Vec::new(),
            next: now,
            under_way: 0,
            is_rationed: false,
            next_rationed: now,
            last_full: now,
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

    /// A link has ended, so a cheap dial shows whether its peer is still there.
    pub(super) fn note_unlinked(&mut self, peer: &PublicKey) {
        let sources = self.sources.iter_mut();
        for source in sources.filter(|source| source.peer.address == *peer) {
            source.is_known = true;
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
        let mut due = source.due.filter(|_| self.under_way < room)?;
        if self.is_rationed && source.is_long_absent() {
            due = due.max(self.next_rationed);
        }
        match wanted {
            Wanted::Friend => Some(due),
            Wanted::Stranger => Some(due.max(self.next)),
            Wanted::No => None,
        }
    }

    /// The peer to dial now: friends first, then the one with the fewest attempts. Those who are rationed take turns.
    pub(super) fn take(&mut self, now: Instant, circle: &Circle) -> Option<(Peer, Motive)> {
        let due = self.sources.iter().enumerate().filter_map(|(at, source)| {
            let wanted = circle.wants(&source.peer.address);
            let when = self.when(source, wanted)?;
            let turn = source
                .due
                .filter(|_| self.is_rationed && source.is_long_absent());
            (when <= now).then_some((turn, source.tries, wanted, at))
        });
        let (turn, _, wanted, at) = due.min()?;
        let source = self.sources.get_mut(at)?;
        let absence = now.since(source.since);
        let is_full = if turn.is_some() {
            self.next_rationed = now.plus(RATIONED_DIAL_EVERY);
            now.since(self.last_full) >= RATIONED_FULL_DIAL_EVERY
        } else if self.is_rationed && wanted == Wanted::Friend && source.is_known {
            source.next_full <= now && now.since(self.last_full) >= SHARED_FULL_DIAL_EVERY
        } else {
            absence < ABSENT_AFTER || source.next_full <= now
        };
        if is_full {
            source.next_full =
                now.plus(Span::from_millis(absence.as_millis() / 2).min(LONGEST_WAIT));
            self.last_full = now;
        }
        source.due = None;
        source.is_known = true;
        source.tries = source.tries.saturating_add(1);
        self.under_way += 1;
        if wanted == Wanted::Stranger {
            self.next = now.plus(STRANGER_HEAD_START);
        }
        let motive = if is_full {
            Motive::Missing
        } else {
            Motive::Absent
        };
        Some((source.peer.clone(), motive))
    }

    /// Whether this peer has been dialled at one of these addresses for a while.
    pub(super) fn is_absent_at(
        &self,
        peer: &PublicKey,
        addrs: &[SocketAddr],
        now: Instant,
    ) -> bool {
        self.sources.iter().any(|source| {
            source.peer.address == *peer
                && (now.since(source.since) >= ABSENT_AFTER || self.is_rationed && source.tries > 0)
                && source
                    .peer
                    .literal_addresses()
                    .iter()
                    .any(|addr| addrs.contains(addr))
        })
    }

    pub(super) fn is_long_absent(&self, peer: &PublicKey) -> bool {
        let mut sources = self.sources.iter();
        sources.any(|source| source.peer.address == *peer && source.is_long_absent())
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
            let divisor = if self.is_rationed {
                RATIONED_DIVISOR
            } else {
                ABSENCE_DIVISOR
            };
            let cap = Span::from_millis(absence / divisor).clamp(SHORT_WAIT, longest);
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
            let (peer, _) = dials.take(now, &circle).unwrap();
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
        assert_eq!(named, Some((friend("a:1"), Motive::Missing)));
        assert_eq!(
            numbers,
            Some((friend("192.0.2.7:1,192.0.2.8:1"), Motive::Missing))
        );
        assert_eq!(dials.take(begin, &circle), None);
        dials.update([friend("a:1"), friend("192.0.2.9:1")], begin);
        assert_eq!(
            dials.take(begin, &circle),
            Some((friend("192.0.2.9:1"), Motive::Missing))
        );
        assert_eq!(dials.take(begin, &circle), None);
    }
}
