//! Look-ups: three searches side by side that share no node, each asking the nearest it knows.

use super::peers::distance;
use super::{CANDIDATES_LEN, Tables};
use crate::bounded::{Entry, Idx};
use crate::time::{Instant, Span};
use crate::wire::{Candidate, CandidateList, Handle};

/// Searches of one look-up. Spec OVL-17.
pub(crate) const PATHS: u8 = 3;
/// Nodes one look-up remembers.
const HOPS: usize = 30;
/// A search is over when so many of the nearest nodes it knows have answered; one that only looks for
/// those who are to keep a beat ends sooner. Spec OVL-18.
const NEAREST: usize = 4;
const KEEPERS: usize = 2;
/// The wait for an answer, dial included. Spec OVL-19.
pub(crate) const PATIENCE: Span = Span::from_millis(2_500);
/// The longest a look-up takes.
pub(crate) const LIFE: Span = Span::from_secs(10);

/// What a look-up is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    /// The beat of the target.
    Find,
    /// The nodes nearest to the own handle, to keep the own beat.
    Publish,
    /// Whoever is near the target, for the application.
    Around,
    /// The nodes that keep, or are to keep, what is for others. Spec CUS-4.
    Custody,
}

/// How far one node of a look-up is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum HopState {
    /// Not asked yet.
    New,
    /// Dialled or asked at this moment.
    Asked(Instant),
    /// It answered.
    Answered,
    /// It did not answer, or could not be dialled.
    Silent,
}

/// One node of a look-up.
#[derive(Clone, Debug)]
pub(crate) struct Hop {
    pub(crate) key: [u8; 32],
    pub(crate) handle: Handle,
    pub(crate) path: u8,
    pub(crate) state: HopState,
    /// A neighbour: it costs no dial, and knows others than this node does.
    near: bool,
    /// A candidate list.
    pub(crate) packed: heapless::Vec<u8, CANDIDATES_LEN>,
}

/// A look-up under way.
#[derive(Clone, Debug)]
pub(crate) struct Lookup {
    pub(crate) nonce: u32,
    pub(crate) target: Handle,
    pub(crate) goal: Goal,
    /// The time of the target's beat that was known before: an older one is no find.
    pub(crate) known: u32,
    pub(crate) end: Instant,
    /// When it wants to be looked at.
    pub(crate) wake: Instant,
    pub(crate) hops: heapless::Vec<Hop, HOPS>,
}

impl Entry for Lookup {
    type Key = u32;
    fn key(&self) -> u32 {
        self.nonce
    }
}

impl Lookup {
    /// Adds a node unless it is known; the farthest that was not asked makes room.
    pub(crate) fn add(
        &mut self,
        key: [u8; 32],
        candidates: impl Iterator<Item = Candidate>,
        path: u8,
    ) {
        let handle = crate::identity::handle_of(&key);
        if self.hops.iter().any(|hop| hop.handle == handle) {
            return;
        }
        if self.hops.is_full() {
            let away = |hop: &Hop| distance(self.target, hop.handle);
            let farthest = self
                .hops
                .iter()
                .enumerate()
                .filter(|(_, hop)| hop.state == HopState::New)
                .max_by_key(|(_, hop)| away(hop));
            match farthest {
                Some((at, hop)) if away(hop) > distance(self.target, handle) => {
                    self.hops.remove(at);
                }
                Some(_) | None => return,
            }
        }
        let _full = self.hops.push(Hop {
            key,
            handle,
            path: path % PATHS,
            state: HopState::New,
            near: false,
            packed: short_list(candidates),
        });
    }

    /// Adds a neighbour; each search begins with the first one it is given. Spec OVL-17.
    pub(crate) fn add_neighbour(&mut self, key: [u8; 32], path: u8) {
        self.add(key, core::iter::empty(), path);
        if let Some(hop) = self.hops.iter_mut().find(|hop| hop.key == key) {
            hop.near = true;
        }
    }

    /// The next node a search asks; `None`: it waits for an answer, or is over. Spec OVL-17, OVL-18.
    pub(crate) fn next(&mut self, path: u8) -> Option<usize> {
        let mut order: heapless::Vec<(u64, usize), HOPS> = heapless::Vec::new();
        for (at, hop) in self.hops.iter().enumerate() {
            if hop.path != path || hop.state == HopState::Silent {
                continue;
            }
            if matches!(hop.state, HopState::Asked(_)) {
                return None;
            }
            let _fits = order.push((distance(self.target, hop.handle), at));
        }
        let of_path = |hop: &&Hop| hop.path == path;
        if self.goal == Goal::Find
            && self
                .hops
                .iter()
                .filter(of_path)
                .all(|hop| hop.state == HopState::New)
            && let Some(first) = self
                .hops
                .iter()
                .position(|hop| hop.path == path && hop.near)
        {
            return Some(first);
        }
        order.sort_unstable();
        let near = match self.goal {
            Goal::Publish => KEEPERS,
            Goal::Find | Goal::Around | Goal::Custody => NEAREST,
        };
        let near = order.into_iter().take(near);
        near.map(|(_, at)| at).find(|at| {
            self.hops
                .get(*at)
                .is_some_and(|hop| hop.state == HopState::New)
        })
    }

    /// Gives up on nodes that were asked too long ago, and says when to look again.
    pub(crate) fn age(&mut self, now: Instant) {
        let mut wake = self.end;
        for hop in &mut self.hops {
            let HopState::Asked(at) = hop.state else {
                continue;
            };
            let until = at.plus(PATIENCE);
            if until <= now {
                hop.state = HopState::Silent;
            } else {
                wake = wake.min(until);
            }
        }
        self.wake = wake;
    }

    /// Whether a node is still to answer.
    pub(crate) fn waits(&self) -> bool {
        let asked = |hop: &Hop| matches!(hop.state, HopState::Asked(_));
        self.hops.iter().any(asked)
    }

    /// The nodes that answered, nearest to the target first.
    pub(crate) fn answered(&self) -> heapless::Vec<Handle, HOPS> {
        let mut list: heapless::Vec<(u64, Handle), HOPS> = self
            .hops
            .iter()
            .filter(|hop| hop.state == HopState::Answered)
            .map(|hop| (distance(self.target, hop.handle), hop.handle))
            .collect();
        list.sort_unstable();
        list.into_iter().map(|(_, handle)| handle).collect()
    }
}

/// Two addresses of those given: the first of each kind.
pub(crate) fn short_list(
    candidates: impl Iterator<Item = Candidate>,
) -> heapless::Vec<u8, CANDIDATES_LEN> {
    let mut list = CandidateList::new();
    for candidate in candidates {
        let same = |known: &Candidate| {
            matches!(known, Candidate::V4 { .. }) == matches!(candidate, Candidate::V4 { .. })
        };
        if !list.as_slice().iter().any(same) {
            let _two_fit = list.push(candidate);
        }
    }
    let mut bytes = [0; CANDIDATES_LEN];
    let len = list.emit(&mut bytes).unwrap_or(0);
    heapless::Vec::from_slice(bytes.get(..len).unwrap_or_default()).unwrap_or_default()
}

impl Tables<'_> {
    /// When the beat known of a handle was signed; 0 without one.
    pub(crate) fn time_of(&self, handle: Handle) -> u32 {
        let peer = self.peers.find(&handle.0);
        peer.and_then(|idx| self.peers.get(idx))
            .map_or(0, |peer| peer.time)
    }

    /// Begins a look-up with the nearest nodes known here; `None` when there are none, or no room.
    pub(crate) fn begin(&mut self, target: Handle, goal: Goal, now: Instant) -> Option<Idx> {
        if self.lookups.is_full() {
            return None;
        }
        let start: heapless::Vec<Idx, 9> =
            self.nearest(target, |peer| peer.serves && peer.is_worth_a_dial(now));
        let mut lookup = Lookup {
            nonce: self.nonce(),
            target,
            goal,
            known: self.time_of(target),
            end: now.plus(LIFE),
            wake: now,
            hops: heapless::Vec::new(),
        };
        for (path, idx) in (0u8..).zip(start) {
            if let Some(peer) = self.peers.get(idx)
                && let Some(beat) = peer.beat()
            {
                lookup.add(beat.key, beat.addresses.into_iter().flatten(), path);
            }
        }
        self.lookups.insert(lookup).ok()
    }
}
