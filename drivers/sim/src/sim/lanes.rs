//! The `[[path]]` tables of a run, as two lanes for each node that has one.

#[cfg(feature = "tools")]
mod read;

use std::collections::BTreeMap;

use crate::draw::{Purpose, draw};
use crate::net::lane::Lane;
use crate::time::Time;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Direction {
    /// Towards the network.
    Up,
    /// Towards the node.
    Down,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Lanes {
    seed: u64,
    /// Each with the number of packets that it has seen.
    lanes: BTreeMap<(u32, Direction), (Lane, u64)>,
}

impl Lanes {
    pub(crate) fn has_any(&self, node: u32) -> bool {
        self.lanes.contains_key(&(node, Direction::Up))
    }

    /// When a packet is through a node's lane, or `None` if it is dropped.
    pub(super) fn cross(
        &mut self,
        node: u32,
        direction: Direction,
        now: Time,
        bytes: u32,
    ) -> Option<Time> {
        let Some((lane, packets)) = self.lanes.get_mut(&(node, direction)) else {
            return Some(now);
        };
        *packets += 1;
        let sequence = 2 * *packets + direction as u64;
        let drawn = draw(self.seed, node, node, sequence, Purpose::Jitter);
        lane.cross(now, bytes, drawn)
    }

    /// The bytes that could pass from one node to another in a period, or `None` if no lane limits them.
    pub(crate) fn capacity(
        &self,
        sender: u32,
        recipient: u32,
        (from, until): (Time, Time),
    ) -> Option<u64> {
        [(sender, Direction::Up), (recipient, Direction::Down)]
            .iter()
            .filter_map(|key| self.lanes.get(key)?.0.capacity(from, until))
            .min()
    }
}
