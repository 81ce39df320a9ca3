//! The `[[path]]` tables of a run, as two lanes for each node that has one.

use std::collections::BTreeMap;

use crate::draw::{Purpose, Stream, draw};
use crate::net::capacity::Capacity;
use crate::net::lane::{Lane, Stage};
use crate::net::mobile;
use crate::scenario::{CapacityModel, Files, PathEntry, ScenarioError};
use crate::time::{Span, Time};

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
    lanes: BTreeMap<(u32, Direction), Lane>,
    packets: u64,
}

impl Lanes {
    /// Reads the traces that the entries name, and draws the others.
    pub(crate) fn new(
        entries: &[PathEntry],
        seed: u64,
        files: &Files,
    ) -> Result<Self, ScenarioError> {
        let mut lanes = BTreeMap::<_, Lane>::new();
        for (index, entry) in entries.iter().enumerate() {
            let draws = Stream::new(seed, &format!("path {index}"));
            let up = Stage {
                begins: Time(entry.at.0),
                capacity: capacity(&entry.up, &draws, files)?,
                queue_packets: entry.queue_packets as usize,
                delay: entry.delay,
                delay_spread: entry.delay_spread,
                burst_interval: entry.burst_interval,
            };
            let down = Stage {
                capacity: capacity(&entry.down, &draws, files)?,
                burst_interval: Span::ZERO,
                ..up
            };
            for (direction, stage) in [(Direction::Up, up), (Direction::Down, down)] {
                lanes.entry((entry.node, direction)).or_default().add(stage);
            }
        }
        Ok(Self {
            seed,
            lanes,
            packets: 0,
        })
    }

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
        let Some(lane) = self.lanes.get_mut(&(node, direction)) else {
            return Some(now);
        };
        self.packets += 1;
        let drawn = draw(self.seed, node, node, self.packets, Purpose::Jitter);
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
            .filter_map(|key| self.lanes.get(key)?.capacity(from, until))
            .min()
    }
}

fn capacity(
    model: &CapacityModel,
    draws: &Stream,
    files: &Files,
) -> Result<Option<Capacity>, ScenarioError> {
    let capacity = match model {
        CapacityModel::Constant { speed: 0 } => return Ok(None),
        CapacityModel::Constant { speed } => Capacity::Constant {
            bits_per_second: *speed,
        },
        CapacityModel::Mobile { mean } => {
            Capacity::Trace(mobile::trace(draws.clone(), *mean).into())
        }
        CapacityModel::Trace { file } => Capacity::Trace(files.opportunities(file)?.into()),
    };
    Ok(Some(capacity))
}
