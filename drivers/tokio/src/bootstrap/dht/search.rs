//! Whom a lookup asks next, and whom it believes. This is Kademlia's iterative search (BEP 5). Spec RDV-16.

use std::net::{Ipv4Addr, SocketAddrV4};
use std::time::Duration;

use tokio::time::Instant;
use tom_host::AddressKind;

use super::krpc::{Node, NodeId};

/// So many nodes with a valid id store an item.
pub(super) const HOLDERS: usize = 6;
/// Beside them, so many without one may. Many honest nodes ignore BEP 42, but so does every crawler.
const UNVERIFIED_HOLDERS: usize = 3;
/// Among 16 million random ids, one comes as near to one target in 65,000.
const FORGED_PREFIX_BYTES: usize = 5;
const MAX_QUERIES: usize = 160;
/// Half of the nodes may be dead, so the search goes on without one that takes much longer than the fast ones do.
const LEAST_PATIENCE: Duration = Duration::from_millis(300);
const PATIENCE_FACTOR: u32 = 3;

/// What lets this node write to another.
#[derive(Clone, Debug)]
pub(super) struct Permit {
    /// Some nodes bind their token to the asker's id.
    pub(super) own_id: NodeId,
    pub(super) token: Vec<u8>,
}

#[derive(Debug)]
enum State {
    New,
    Asked(Instant),
    Holds(Permit),
    Useless,
}

#[derive(Debug)]
struct Candidate {
    addr: SocketAddrV4,
    distance: NodeId,
    is_valid: bool,
    state: State,
}

#[derive(Debug)]
pub(super) struct Search {
    target: NodeId,
    /// The nearest comes first.
    candidates: Vec<Candidate>,
    /// Sorted.
    round_trips: Vec<Duration>,
    pub(super) asked: usize,
}

fn is_public(ip: Ipv4Addr) -> bool {
    AddressKind::of(ip.into()).is_public()
}

/// Whether an id begins with 21 bits of its address's CRC-32C. Local addresses are exempt. BEP 42.
pub(super) fn has_valid_id(Node { id, addr }: &Node) -> bool {
    const CRC: crc::Crc<u32, crc::NoTable> = crc::Crc::<u32, crc::NoTable>::new(&crc::CRC_32_ISCSI);
    let input = addr.ip().to_bits() & 0x030f_3fff | u32::from(id[19]) << 29;
    let prefix = u32::from_be_bytes([id[0], id[1], id[2], 0]);
    !is_public(*addr.ip()) || (CRC.checksum(&input.to_be_bytes()) ^ prefix) >> 11 == 0
}

/// One owner gets one place in a search, and no reply can aim many queries at one machine. libtorrent does the same.
fn has_same_owner(a: SocketAddrV4, b: SocketAddrV4) -> bool {
    if is_public(*a.ip()) {
        a.ip().to_bits() >> 8 == b.ip().to_bits() >> 8
    } else {
        a == b || a.ip() == b.ip() && !a.ip().is_loopback()
    }
}

impl Search {
    pub(super) const fn new(target: NodeId) -> Self {
        Self {
            target,
            candidates: Vec::new(),
            round_trips: Vec::new(),
            asked: 0,
        }
    }

    pub(super) fn distance(&self, id: &NodeId) -> NodeId {
        std::array::from_fn(|at| id[at] ^ self.target[at])
    }

    pub(super) fn is_forged(&self, id: &NodeId) -> bool {
        id[..FORGED_PREFIX_BYTES] == self.target[..FORGED_PREFIX_BYTES]
    }

    pub(super) fn add(&mut self, node: &Node) {
        let mut known = self.candidates.iter();
        if !known.any(|other| has_same_owner(node.addr, other.addr)) {
            self.insert(node, State::New);
        }
    }

    fn insert(&mut self, node: &Node, state: State) {
        let distance = self.distance(&node.id);
        let at = (self.candidates).partition_point(|other| other.distance < distance);
        let candidate = Candidate {
            addr: node.addr,
            distance,
            is_valid: has_valid_id(node),
            state: if self.is_forged(&node.id) {
                State::Useless
            } else {
                state
            },
        };
        self.candidates.insert(at, candidate);
    }

    /// A multiple of the lower quartile, which no slow node raises.
    fn patience(&self) -> Duration {
        let fast = self.round_trips.get(self.round_trips.len() / 4);
        fast.map_or(LEAST_PATIENCE, |it| {
            LEAST_PATIENCE.max(*it * PATIENCE_FACTOR)
        })
    }

    /// The indices of those that hold the item, or may turn out to.
    fn nearest(&self, now: Instant) -> Vec<usize> {
        let patience = self.patience();
        let may_ask = self.asked < MAX_QUERIES;
        let counts = |(_, candidate): &(usize, &Candidate)| match candidate.state {
            State::New => may_ask,
            State::Asked(since) => now < since + patience,
            State::Holds(_) => true,
            State::Useless => false,
        };
        let all = self.candidates.iter().enumerate().filter(counts);
        let (valid, others): (Vec<_>, Vec<_>) = all.partition(|(_, it)| it.is_valid);
        let (end, room) = match valid.get(HOLDERS - 1) {
            Some((last, _)) => (*last, UNVERIFIED_HOLDERS),
            None => (usize::MAX, HOLDERS),
        };
        let others = others.into_iter().take(room).filter(|(at, _)| *at < end);
        let chosen = valid.into_iter().take(HOLDERS).chain(others);
        chosen.map(|(at, _)| at).collect()
    }

    /// The next node to ask. `turn` says when its query will leave.
    pub(super) fn next(
        &mut self,
        now: Instant,
        turn: impl FnOnce(SocketAddrV4) -> Instant,
    ) -> Option<(SocketAddrV4, Instant)> {
        let is_new = |at: &usize| matches!(self.candidates[*at].state, State::New);
        let at = self.nearest(now).into_iter().find(is_new)?;
        let candidate = &mut self.candidates[at];
        let leaves = turn(candidate.addr);
        candidate.state = State::Asked(leaves);
        self.asked += 1;
        Some((candidate.addr, leaves))
    }

    /// When the patience with the next of the nearest nodes ends. `None`: all of them have answered.
    pub(super) fn deadline(&self, now: Instant) -> Option<Instant> {
        let since = |at: usize| match self.candidates[at].state {
            State::Asked(since) => Some(since),
            State::New | State::Holds(_) | State::Useless => None,
        };
        let first = self.nearest(now).into_iter().filter_map(since).min()?;
        Some(first + self.patience())
    }

    pub(super) fn note_failure(&mut self, addr: SocketAddrV4) {
        if let Some(candidate) = self.candidates.iter_mut().find(|it| it.addr == addr) {
            candidate.state = State::Useless;
        }
    }

    /// From now on the node ranks by the id that it has given itself.
    pub(super) fn note_reply(&mut self, now: Instant, from: &Node, permit: Option<Permit>) {
        let before = self.candidates.extract_if(.., |it| it.addr == from.addr);
        if let Some(State::Asked(since)) = before.last().map(|it| it.state) {
            let took = now.saturating_duration_since(since);
            let at = self.round_trips.partition_point(|other| *other < took);
            self.round_trips.insert(at, took);
        }
        self.insert(from, permit.map_or(State::Useless, State::Holds));
    }

    pub(super) fn answered(&self) -> usize {
        self.round_trips.len()
    }

    pub(super) fn valid_holders(&self) -> usize {
        let is_holder = |it: &&Candidate| it.is_valid && matches!(it.state, State::Holds(_));
        self.candidates.iter().filter(is_holder).count()
    }

    /// Those with a valid id come first, and among each kind the nearest.
    pub(super) fn holders(&self, now: Instant) -> Vec<(SocketAddrV4, Permit)> {
        let holder = |at: usize| match &self.candidates[at].state {
            State::Holds(permit) => Some((self.candidates[at].addr, permit.clone())),
            State::New | State::Asked(_) | State::Useless => None,
        };
        self.nearest(now).into_iter().filter_map(holder).collect()
    }
}

#[cfg(test)]
mod tests;
