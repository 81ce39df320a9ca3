//! The causal cone of a failure: the nodes whose packets could have contributed to it.

use std::collections::BTreeSet;

use crate::run::{QueueKind, Wrong};
use crate::time::Time;
use crate::trace::Fact;
use crate::world::Setup;

use super::units::needed_by;

/// How much of the end of a run is looked at.
const FACTS: usize = 4_000_000;

/// The sender and the receiver of each packet that may have carried an envelope, up to `end`.
fn arrivals(traced: &Setup, end: Time) -> Option<Vec<(u32, u32)>> {
    let mut world = traced.build_chosen(QueueKind::Wheel).ok()?;
    world.run(end);
    let mut arrivals = Vec::new();
    for entry in world.trace()?.entries() {
        // A radio packet shows no frames.
        if let Fact::Arrived { from, frames, .. } = &entry.fact
            && (frames.is_empty() || frames.iter().any(|frame| frame.kind != 0))
        {
            arrivals.push((*from, entry.node));
        }
    }
    Some(arrivals)
}

/// The nodes from which envelopes can have reached where the failure was, the ends of the message it
/// is about included; `None` when that cannot be known.
pub(super) fn cone(setup: &Setup, wrong: &Wrong) -> Option<BTreeSet<u32>> {
    let mut nodes: BTreeSet<u32> = wrong.node.into_iter().collect();
    for external in &setup.schedule.externals {
        if let crate::scenario::Deed::Send { number, .. } = external.deed
            && Some(number) == wrong.message
        {
            nodes.extend(needed_by(&external.deed));
        }
    }
    if nodes.is_empty() {
        return None;
    }
    let mut traced = setup.clone();
    traced.trace = Some(FACTS);
    let end = crate::repro::moment(wrong)?;
    let suite = setup.scenario.scenario.suite;
    let arrivals = suite.choose(|| arrivals(&traced, end))?;
    for (from, to) in arrivals.into_iter().rev() {
        if nodes.contains(&to) {
            nodes.insert(from);
        }
    }
    Some(nodes)
}
