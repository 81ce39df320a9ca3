//! The items that the mesh holds, and their bytes. Spec: radio, "Memory".

use super::budget::Lane;
use super::packet::{Id, Mark, Short};
use crate::api::LinkId;
use crate::time::Instant;

pub(super) const NEVER: Instant = Instant::from_millis(u64::MAX);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// Some parts have not arrived. They are asked for when it is due.
    Gathering,
    /// It leaves when it is due and the air allows.
    Queued,
    /// It has left, and is repeated or dropped when it is due.
    Sent,
    /// It has no business on the air.
    Idle,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Item {
    pub(super) id: Id,
    pub(super) len: u16,
    pub(super) stage: Stage,
    pub(super) lane: Lane,
    /// The next hop, or the neighbour that has the missing parts.
    pub(super) peer: Short,
    /// The node has yet to get it, over this link.
    pub(super) for_node: Option<LinkId>,
    /// The number of its parts; 1 if it travels whole.
    pub(super) count: u8,
    /// The parts still to send, or to get. In two halves, since `u128` would double the alignment.
    parts: [u64; 2],
    /// How often it has been repeated or asked for without progress.
    pub(super) tries: u8,
    /// It is repeated until a neighbour is known to have it.
    pub(super) insists: bool,
    /// Its recipient may be asleep again, so it is repeated less, and never flooded for lack of an answer.
    pub(super) is_brief: bool,
    pub(super) mark: Option<Mark>,
    /// While gathering: it comes as a flood.
    pub(super) flood: bool,
    /// A flood that waits is dropped after this many more copies have been heard; 0: never.
    pub(super) patience: u8,
    pub(super) due: Instant,
    /// When it is dropped, whatever its stage.
    pub(super) until: Instant,
}

impl Item {
    pub(super) const fn new(id: Id, len: u16, until: Instant) -> Self {
        Self {
            id,
            len,
            stage: Stage::Idle,
            lane: Lane::Answers,
            peer: Short::ALL,
            for_node: None,
            count: 1,
            parts: [0; 2],
            tries: 0,
            insists: false,
            is_brief: false,
            mark: None,
            flood: false,
            patience: 0,
            due: NEVER,
            until,
        }
    }

    pub(super) fn parts(&self) -> u128 {
        u128::from(self.parts[1]) << 64 | u128::from(self.parts[0])
    }

    /// Ignores the parts that the item does not have.
    pub(super) fn set_parts(&mut self, parts: u128) {
        let parts = parts & u128::MAX >> (128 - self.count.clamp(1, 128));
        self.parts = [parts as u64, (parts >> 64) as u64];
    }

    /// Queues these parts.
    pub(super) fn queue(&mut self, parts: u128, due: Instant) {
        self.set_parts(parts);
        (self.stage, self.due) = (Stage::Queued, due);
    }

    pub(super) fn is_outgoing(&self) -> bool {
        matches!(self.stage, Stage::Queued | Stage::Sent)
    }
}

/// Items in the order of their arrival, with their bytes in the same order.
#[derive(Clone, Debug)]
pub(super) struct Queue<const N: usize, const BYTES: usize> {
    pub(super) items: heapless::Vec<Item, N>,
    bytes: heapless::Vec<u8, BYTES>,
}

impl<const N: usize, const BYTES: usize> Queue<N, BYTES> {
    pub(super) const fn new() -> Self {
        Self {
            items: heapless::Vec::new(),
            bytes: heapless::Vec::new(),
        }
    }

    /// Adds an item whose bytes are all zero. Unfinished items make room, the oldest first. Spec RAD-37.
    pub(super) fn push(&mut self, item: Item) -> Option<usize> {
        let len = usize::from(item.len);
        while self.items.is_full() || self.bytes.len() + len > BYTES {
            self.remove(self.find(|item| item.stage == Stage::Gathering)?);
        }
        self.bytes.resize(self.bytes.len() + len, 0).ok()?;
        self.items.push(item).ok()?;
        Some(self.items.len() - 1)
    }

    pub(super) fn find(&self, which: impl FnMut(&Item) -> bool) -> Option<usize> {
        self.items.iter().position(which)
    }

    pub(super) fn outgoing(&self, id: Id) -> Option<usize> {
        self.find(|item| item.id == id && item.is_outgoing())
    }

    fn range(&self, at: usize) -> Option<core::ops::Range<usize>> {
        let start = self
            .items
            .iter()
            .take(at)
            .map(|item| usize::from(item.len))
            .sum();
        Some(start..start + usize::from(self.items.get(at)?.len))
    }

    pub(super) fn get(&mut self, at: usize) -> Option<(&mut Item, &mut [u8])> {
        let bytes = self.range(at).and_then(|range| self.bytes.get_mut(range))?;
        Some((self.items.get_mut(at)?, bytes))
    }

    /// Removes an item and wipes its bytes. Later items move down by one.
    pub(super) fn remove(&mut self, at: usize) {
        let Some(range) = self.range(at) else { return };
        let left = self.bytes.len() - range.len();
        self.bytes.copy_within(range.end.., range.start);
        self.bytes.iter_mut().skip(left).for_each(|byte| *byte = 0);
        self.bytes.truncate(left);
        self.items.remove(at);
    }

    /// Takes an item off the air. It stays if the node has yet to get it.
    pub(super) fn finish(&mut self, at: usize) {
        match self.items.get_mut(at) {
            Some(item) if item.for_node.is_some() => (item.stage, item.due) = (Stage::Idle, NEVER),
            Some(_) | None => self.remove(at),
        }
    }

    /// Whether one more message may wait for the air. The rest of the room is for receiving and answering.
    /// Spec RAD-36.
    pub(super) fn admits(&self, len: usize) -> bool {
        let waiting = || {
            self.items
                .iter()
                .filter(|item| item.lane == Lane::Messages && item.is_outgoing())
        };
        waiting().count() < N * 5 / 8
            && waiting().map(|item| usize::from(item.len)).sum::<usize>() + len <= BYTES / 2
    }
}
