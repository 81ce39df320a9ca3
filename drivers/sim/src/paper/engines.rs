//! Steps that experiments on whole engines share.

use std::ops::Range;

use crate::sim::{Error, Sim};
use crate::time::Span;

/// Lets time pass, and drops the events.
pub(super) fn wait(sim: &mut Sim, seconds: u64) -> Result<(), Error> {
    sim.run_until(Span::from_secs(seconds), |_, _, _| Ok(false))?;
    Ok(())
}

/// Adds default nodes with public addresses, one a second. Each joins through an earlier one, from `first` on.
pub(super) fn add_members(sim: &mut Sim, first: u32, count: u32) -> Result<Range<u32>, Error> {
    let begin = sim.node_count();
    for _ in 0..count {
        let node = sim.add_node()?;
        if node > first {
            sim.join(node, first.midpoint(node))?;
        }
        wait(sim, 1)?;
    }
    Ok(begin..sim.node_count())
}
