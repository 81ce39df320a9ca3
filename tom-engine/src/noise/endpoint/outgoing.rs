//! Packets on their way out, gathered so that one system call takes many.
//!
//! A [`Batch`] holds packets of equal length for one address; the last may be shorter. With segmentation
//! offload, it takes one system call.

use alloc::collections::VecDeque;
use alloc::vec::Vec;
use core::net::{IpAddr, SocketAddr};

/// The longest batch in bytes: what fits a UDP datagram before it is cut.
const BATCH_BYTES: usize = 65_000;
/// How far back a batch is looked for that a packet could join.
const LOOK_BACK: usize = 16;
/// Buffers kept to be used again.
const SPARE: usize = 16;
/// Smaller buffers are cheap to allocate, and a quiet node should keep none.
const WORTH_KEEPING: usize = 4_096;

/// Where packets come from and go to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Path {
    /// The other end's address.
    pub remote: SocketAddr,
    /// The local address, if known. Replies are sent from the address that received the request.
    pub local: Option<IpAddr>,
}

impl From<SocketAddr> for Path {
    fn from(remote: SocketAddr) -> Self {
        Self {
            remote,
            local: None,
        }
    }
}

/// Packets that leave together.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The path that the packets take.
    pub path: Path,
    /// The length of each packet. The last one may be shorter.
    pub each: usize,
    /// The packets, concatenated.
    pub bytes: Vec<u8>,
}

impl Batch {
    /// Iterates over the batch's packets.
    pub fn packets(&self) -> impl Iterator<Item = &[u8]> {
        self.bytes.chunks(self.each.max(1))
    }
}

/// The packets that wait for the socket.
#[derive(Debug)]
pub(super) struct Outgoing {
    batches: VecDeque<Batch>,
    spare: Vec<Vec<u8>>,
    /// Bytes in all batches.
    waiting: usize,
    /// Packets in one batch at most.
    most: usize,
    /// Bytes at which there is no more room.
    limit: usize,
}

impl Outgoing {
    pub(super) fn new(most: usize, limit: usize) -> Self {
        Self {
            batches: VecDeque::new(),
            spare: Vec::new(),
            waiting: 0,
            most: most.max(1),
            limit,
        }
    }

    pub(super) fn takes(&mut self, most: usize) {
        self.most = most.max(1);
    }

    pub(super) fn has_room(&self) -> bool {
        self.waiting < self.limit
    }

    /// Whether the queue has drained enough to resume blocked links.
    pub(super) fn is_low(&self) -> bool {
        self.waiting <= self.limit / 2
    }

    /// Adds a packet even if the queue is full. The caller must check for room.
    pub(super) fn push(&mut self, path: Path, packet: &[u8]) {
        self.waiting += packet.len();
        let most = self.most;
        // Only the latest batch to an address may grow, or packets would overtake each other.
        let latest = self.batches.iter_mut().rev().take(LOOK_BACK);
        if let Some(batch) = latest.into_iter().find(|batch| batch.path == path)
            && batch.each >= packet.len()
            && batch.bytes.len().is_multiple_of(batch.each)
            && batch.bytes.len() / batch.each < most
            && batch.bytes.len() + packet.len() <= BATCH_BYTES
        {
            batch.bytes.extend_from_slice(packet);
            return;
        }
        let mut bytes = self.spare.pop().unwrap_or_default();
        bytes.extend_from_slice(packet);
        self.batches.push_back(Batch {
            path,
            each: packet.len().max(1),
            bytes,
        });
    }

    pub(super) fn first(&self) -> Option<&Batch> {
        self.batches.front()
    }

    /// The first batch has left.
    pub(super) fn sent(&mut self) {
        if let Some(mut batch) = self.batches.pop_front() {
            self.waiting -= batch.bytes.len();
            if self.spare.len() < SPARE && batch.bytes.capacity() >= WORTH_KEEPING {
                batch.bytes.clear();
                self.spare.push(batch.bytes);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn to(port: u16) -> Path {
        SocketAddr::from(([127, 0, 0, 1], port)).into()
    }

    fn drain(outgoing: &mut Outgoing) -> Vec<(u16, Vec<usize>)> {
        let mut all = Vec::new();
        while let Some(batch) = outgoing.first() {
            let lengths = batch.packets().map(<[u8]>::len).collect();
            all.push((batch.path.remote.port(), lengths));
            outgoing.sent();
        }
        all
    }

    #[test]
    fn packets_of_one_length_leave_together_and_none_overtakes_another() {
        let mut outgoing = Outgoing::new(4, 10_000);
        for (port, len) in [
            (1, 9),
            (2, 5),
            (1, 9),
            (1, 3),
            (1, 9),
            (2, 6),
            (2, 5),
            (2, 6),
        ] {
            outgoing.push(to(port), &vec![0; len]);
        }
        let want = vec![
            (1, vec![9, 9, 3]),
            (2, vec![5]),
            (1, vec![9]),
            (2, vec![6, 5]),
            (2, vec![6]),
        ];
        assert_eq!(drain(&mut outgoing), want);
        assert_eq!(outgoing.waiting, 0);
    }

    #[test]
    fn a_batch_ends_at_what_the_kernel_takes() {
        let mut outgoing = Outgoing::new(3, 10_000);
        (0..7).for_each(|_| outgoing.push(to(1), &[0; 8]));
        let counts = drain(&mut outgoing)
            .into_iter()
            .map(|(_, all)| all.len())
            .collect::<Vec<_>>();
        assert_eq!(counts, [3, 3, 1]);
        (0..3).for_each(|_| outgoing.push(to(1), &[0; 30_000]));
        assert_eq!(drain(&mut outgoing).len(), 2, "65,000 bytes at most");
    }

    #[test]
    fn room_ends_at_the_limit_and_comes_back_at_half_of_it() {
        let mut outgoing = Outgoing::new(1, 100);
        (0..10).for_each(|_| outgoing.push(to(1), &[0; 10]));
        assert!(!outgoing.has_room() && !outgoing.is_low());
        (0..4).for_each(|_| outgoing.sent());
        assert!(outgoing.has_room() && !outgoing.is_low());
        outgoing.sent();
        assert!(outgoing.is_low());
    }

    #[test]
    fn only_the_buffers_of_large_batches_are_kept() {
        let mut outgoing = Outgoing::new(8, 100_000);
        outgoing.push(to(1), &[0; 1_200]);
        (0..8).for_each(|_| outgoing.push(to(2), &[0; 1_200]));
        drain(&mut outgoing);
        assert_eq!(outgoing.spare.len(), 1);
    }
}
