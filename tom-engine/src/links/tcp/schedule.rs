//! When a dial over TCP is due, and when one over UDP.

use alloc::vec::Vec;
use core::net::SocketAddr;

use tom_core::api::LinkId;
use tom_core::identity::PublicKey;
use tom_core::time::{Instant, Span};

use super::TcpFallback;
use crate::address::AddressKind;
use crate::sorted::SortedMap;

/// The head start of UDP.
const HEAD_START: Span = Span::from_millis(500);
/// The longest pause between TCP dials of a kept peer.
const TCP_LONGEST: Span = Span::from_secs(30);
/// The first and the longest pause between UDP dials beside a stream.
const UDP_FIRST: Span = Span::from_secs(10);
const UDP_LONGEST: Span = Span::from_secs(300);
/// UDP links that a change of network has cut end within this time.
const UNSETTLED: Span = Span::from_secs(10);
/// Peers that are kept, being dialled or linked by a stream. Others get UDP only.
pub(super) const MAX_PEERS: usize = 512;
/// TCP dials at a time. Others wait.
pub(super) const MAX_DIALS: usize = 32;

/// A dial that is due.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Dial {
    Tcp(PublicKey, Vec<SocketAddr>),
    Udp(PublicKey, Vec<SocketAddr>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// TCP is tried at this time.
    Waiting(Instant),
    Dialling,
    /// This end's stream is up, and UDP is tried at `retry`.
    Streaming {
        link: LinkId,
        since: Instant,
        retry: Instant,
    },
    /// A kept peer has another link.
    Linked,
}

#[derive(Debug)]
struct Wanted {
    candidates: Vec<SocketAddr>,
    kept: bool,
    state: State,
    /// The pause before the next TCP dial.
    pause: Span,
    /// The failure of UDP is not reported yet.
    udp_failed: bool,
}

impl Wanted {
    /// An invite's host name and its IP addresses are dialled separately, and the later must not displace the earlier.
    fn add_candidates(&mut self, newer: &[SocketAddr]) {
        let mut all = newer.to_vec();
        let earlier = self.candidates.iter().filter(|at| !newer.contains(at));
        all.extend(earlier.take(tom_core::wire::MAX_CANDIDATES));
        self.candidates = all;
    }

    fn wait(&mut self, now: Instant) {
        self.state = State::Waiting(now.plus(self.pause));
        self.pause = self.pause.times(2).min(TCP_LONGEST);
    }

    /// `room`: another TCP dial may start. The transport redials kept peers by itself.
    fn due(&self, room: bool) -> Option<Instant> {
        match self.state {
            State::Waiting(at) => room.then_some(at),
            State::Streaming { retry, .. } => (!self.kept).then_some(retry),
            State::Dialling | State::Linked => None,
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Schedule {
    scope: TcpFallback,
    wanted: SortedMap<PublicKey, Wanted>,
    /// The peer of every live link, and whether the link shows that UDP works.
    links: SortedMap<LinkId, (PublicKey, bool)>,
    /// The peer of each TCP dial that the driver runs.
    dials: Vec<PublicKey>,
    /// Until then, links may be left over from another network.
    settled: Option<Instant>,
}

impl Schedule {
    pub(crate) fn new(scope: TcpFallback) -> Self {
        Self {
            scope,
            ..Self::default()
        }
    }

    /// A peer is being dialled over UDP: once, or from now on if it is `kept`.
    pub(super) fn want(
        &mut self,
        now: Instant,
        peer: PublicKey,
        candidates: &[SocketAddr],
        kept: bool,
    ) {
        if let Some(known) = self.wanted.get_mut(&peer) {
            if !kept && !known.kept && matches!(known.state, State::Waiting(_)) {
                known.add_candidates(candidates);
            } else if kept || !known.kept {
                known.candidates = candidates.to_vec();
                known.kept = kept;
            }
            return;
        }
        // Only the driver can tell which IPv4 address is behind one of NAT64.
        let translated = |at: &SocketAddr| {
            self.scope != TcpFallback::Off && AddressKind::of(at.ip()) == AddressKind::Nat64
        };
        let covered = candidates
            .iter()
            .any(|at| self.scope.covers(*at) || translated(at));
        let linked = self.is_linked(&peer);
        if !covered || self.wanted.len() >= MAX_PEERS || !kept && (linked || self.udp_works(now)) {
            return;
        }
        let mut wanted = Wanted {
            candidates: candidates.to_vec(),
            kept,
            state: State::Linked,
            pause: HEAD_START,
            udp_failed: false,
        };
        if !linked {
            wanted.wait(now);
        }
        self.wanted.insert(peer, wanted);
    }

    fn is_linked(&self, peer: &PublicKey) -> bool {
        self.links.values().any(|(other, _)| other == peer)
    }

    fn udp_works(&self, now: Instant) -> bool {
        self.settled.is_none_or(|at| now >= at) && self.links.values().any(|(_, works)| *works)
    }

    /// A UDP dial has failed. Returns true if that is not final, because TCP is up or may yet be.
    pub(crate) fn absorbs_failure(&mut self, peer: &PublicKey) -> bool {
        let Some(wanted) = self.wanted.get_mut(peer) else {
            return false;
        };
        let soon = matches!(wanted.state, State::Waiting(_)) && !wanted.kept;
        wanted.udp_failed = soon || wanted.state == State::Dialling;
        wanted.udp_failed || matches!(wanted.state, State::Streaming { .. })
    }

    fn end_dial(&mut self, peer: &PublicKey) -> bool {
        let at = self.dials.iter().position(|other| other == peer);
        at.map(|at| self.dials.swap_remove(at)).is_some()
    }

    /// This end has dialled a stream. Returns false if that was a fallback, and another link came first.
    pub(super) fn connected(&mut self, now: Instant, peer: &PublicKey, link: LinkId) -> bool {
        if !self.end_dial(peer) {
            return true;
        }
        let unlinked =
            |wanted: &&mut Wanted| matches!(wanted.state, State::Dialling | State::Waiting(_));
        let Some(wanted) = self.wanted.get_mut(peer).filter(unlinked) else {
            return false;
        };
        wanted.state = State::Streaming {
            link,
            since: now,
            retry: now.plus(UDP_FIRST),
        };
        true
    }

    /// A TCP dial has failed. Returns true if UDP had failed before, so that the failure is final.
    pub(crate) fn failed(&mut self, now: Instant, peer: &PublicKey) -> bool {
        self.end_dial(peer);
        let wanted = self.wanted.get_mut(peer);
        let Some(wanted) = wanted.filter(|wanted| wanted.state == State::Dialling) else {
            return false;
        };
        let both = core::mem::take(&mut wanted.udp_failed);
        if wanted.kept {
            wanted.wait(now);
        } else {
            self.wanted.remove(peer);
        }
        both
    }

    /// Any link has come up. `udp` is its remote address, unless it is a stream.
    pub(super) fn up(
        &mut self,
        now: Instant,
        link: LinkId,
        peer: PublicKey,
        udp: Option<SocketAddr>,
    ) {
        let works = udp.is_some_and(|at| self.scope.covers(at));
        if works && !self.udp_works(now) {
            self.settled = None;
            self.wanted.retain(|_, wanted| {
                wanted.kept || wanted.udp_failed || !matches!(wanted.state, State::Waiting(_))
            });
            self.retry_udp(now.plus(HEAD_START));
        }
        self.links.insert(link, (peer, works));
        let Some(wanted) = self.wanted.get_mut(&peer) else {
            return;
        };
        wanted.udp_failed = false;
        if let State::Streaming { retry, .. } = &mut wanted.state {
            // If the peer dialled, RTE-29 may keep the stream. A link dialled from here then replaces it.
            if udp.is_some() {
                *retry = now.plus(HEAD_START);
            }
        } else if wanted.kept {
            wanted.state = State::Linked;
            wanted.pause = HEAD_START;
        } else {
            self.wanted.remove(&peer);
        }
    }

    pub(crate) fn down(&mut self, now: Instant, gone: LinkId) {
        let Some((peer, _)) = self.links.remove(&gone) else {
            return;
        };
        let linked = self.is_linked(&peer);
        let Some(wanted) = self.wanted.get_mut(&peer) else {
            return;
        };
        if let State::Streaming { link, since, .. } = wanted.state {
            if link != gone {
                return;
            }
            // A link that ends at once counts as a failure.
            if now.since(since) >= wanted.pause {
                wanted.pause = HEAD_START;
            }
        }
        if !wanted.kept {
            self.wanted.remove(&peer);
        } else if linked {
            wanted.state = State::Linked;
        } else {
            wanted.wait(now);
        }
    }

    /// What was known of the old network no longer counts.
    pub(in crate::links) fn network_changed(&mut self, now: Instant) {
        self.settled = Some(now.plus(UNSETTLED));
        self.retry_udp(now);
        for wanted in self.wanted.values_mut() {
            wanted.pause = HEAD_START;
            if matches!(wanted.state, State::Waiting(_) | State::Dialling) {
                wanted.wait(now);
            }
        }
    }

    fn retry_udp(&mut self, at: Instant) {
        for wanted in self.wanted.values_mut() {
            if let State::Streaming { retry, .. } = &mut wanted.state {
                *retry = at;
            }
        }
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        let room = self.dials.len() < MAX_DIALS;
        self.wanted
            .values()
            .filter_map(|wanted| wanted.due(room))
            .min()
    }

    /// The dial that has been due longest. A TCP dial must end in `connected` or `failed`.
    pub(super) fn next(&mut self, now: Instant) -> Option<Dial> {
        let due = self.deadline().filter(|due| *due <= now)?;
        let room = self.dials.len() < MAX_DIALS;
        let (peer, wanted) = self
            .wanted
            .iter_mut()
            .find(|(_, wanted)| wanted.due(room) == Some(due))?;
        if let State::Streaming { since, retry, .. } = &mut wanted.state {
            // A pause as long as the stream's age doubles each time.
            *retry = now.plus(now.since(*since).clamp(UDP_FIRST, UDP_LONGEST));
            return Some(Dial::Udp(*peer, wanted.candidates.clone()));
        }
        wanted.state = State::Dialling;
        self.dials.push(*peer);
        Some(Dial::Tcp(*peer, wanted.candidates.clone()))
    }
}

#[cfg(test)]
mod tests;
