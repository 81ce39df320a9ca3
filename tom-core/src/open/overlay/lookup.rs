//! The state of a lookup: three disjoint paths, each of which asks the nearest nodes it knows.

use super::peers::distance;
use super::{CANDIDATES_LEN, Tables};
use crate::bounded::{Entry, Idx};
use crate::time::{Instant, Span};
use crate::wire::{Candidate, CandidateList, Handle};

/// The number of disjoint paths per lookup. Spec OVL-17.
pub(crate) const PATHS: u8 = 3;
/// Nodes one lookup remembers.
const HOPS: usize = 30;
/// A path ends when this many of its nearest nodes have answered. A lookup for publishing needs
/// fewer. Spec OVL-18.
const NEAREST: usize = 4;
const KEEPERS: usize = 2;
/// The wait for a dial, and again for the answer. Spec OVL-19.
pub(crate) const PATIENCE: Span = Span::from_millis(2_500);
/// The longest a lookup takes.
pub(crate) const LIFE: Span = Span::from_secs(10);

/// What a lookup is for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    /// To find the target's peer record.
    Find,
    /// To find the nodes nearest to us, which store our peer record.
    Publish,
    /// To find the nodes near the target, for the application.
    Around,
    /// To find the holders of a place. Spec CUS-4.
    Custody,
}

/// The state of one node in a lookup.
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

/// One node of a lookup.
#[derive(Clone, Debug)]
pub(crate) struct Hop {
    pub(crate) key: [u8; 32],
    pub(crate) handle: Handle,
    pub(crate) path: u8,
    pub(crate) state: HopState,
    /// Whether it is a neighbour. A neighbour needs no dial, and knows nodes that we do not.
    near: bool,
    /// A candidate list.
    pub(crate) packed: heapless::Vec<u8, CANDIDATES_LEN>,
}

/// A lookup under way.
#[derive(Clone, Debug)]
pub(crate) struct Lookup {
    pub(crate) nonce: u32,
    pub(crate) target: Handle,
    pub(crate) goal: Goal,
    /// The time of the target's peer record that we already had. An older record does not count as
    /// a result.
    pub(crate) known: u32,
    pub(crate) end: Instant,
    /// Its next deadline.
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
    /// Adds a node unless it is known. If necessary, evicts the farthest node not yet asked.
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

    /// Adds a neighbour. Each path starts with its first neighbour. Spec OVL-17.
    pub(crate) fn add_neighbour(&mut self, key: [u8; 32], path: u8) {
        self.add(key, core::iter::empty(), path);
        if let Some(hop) = self.hops.iter_mut().find(|hop| hop.key == key) {
            hop.near = true;
        }
    }

    /// The next node to ask on a path. Returns `None` if the path is waiting or finished. Spec
    /// OVL-17, OVL-18.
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

    /// Times out unanswered requests and sets the next deadline.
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

    /// Whether any request is unanswered.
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

/// Encodes the first IPv4 and the first IPv6 candidate.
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
    /// When the stored peer record of a handle was signed, or 0 if there is none.
    pub(crate) fn time_of(&self, handle: Handle) -> u32 {
        let peer = self.peers.find(&handle.0);
        peer.and_then(|idx| self.peers.get(idx))
            .map_or(0, |peer| peer.time)
    }

    /// Begins a lookup with the nearest nodes known here; `None` when there are none, or no room.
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
                && let Some(record) = peer.record()
            {
                lookup.add(record.key, record.addresses.into_iter().flatten(), path);
            }
        }
        self.lookups.insert(lookup).ok()
    }
}
