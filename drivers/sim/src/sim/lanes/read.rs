//! Builds the lanes from the `[[path]]` tables of a scenario file.

use std::collections::BTreeMap;

use super::{Direction, Lanes};
use crate::draw::Stream;
use crate::net::capacity::Capacity;
use crate::net::lane::{Lane, Stage};
use crate::net::mobile;
use crate::scenario::{CapacityModel, Files, PathEntry, ScenarioError};
use crate::time::{Span, Time};

impl Lanes {
    /// Reads the traces that the entries name, and draws the others.
    pub(crate) fn new(
        entries: &[PathEntry],
        seed: u64,
        files: &Files,
    ) -> Result<Self, ScenarioError> {
        let mut lanes = BTreeMap::<_, (Lane, u64)>::new();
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
                lanes
                    .entry((entry.node, direction))
                    .or_default()
                    .0
                    .add(stage);
            }
        }
        Ok(Self { seed, lanes })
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
