//! A chosen life never grows: no step of its sender's clock extends it, once an earlier run has set it.
//!
//! The ledger allows for the error of every clock, which would hide that.

use tom_engine::Message;

use super::scene::Scene;
use crate::check::{Invariant, SKEW};
use crate::time::{Span, Time};

/// Two clocks that are right may each be 30 s off, and drift.
const TOLERANCE: Span = Span::from_secs(120);

pub(super) fn check(scene: &mut Scene<'_>, node: u32, message: &Message) -> Option<()> {
    let (told, entry) = scene.sim.ledger.find(message.id)?;
    let (number, from, runs) = (told.number, told.from, &scene.faults.runs);
    let was_dated_right = runs.at(from, told.accepted)?.until <= runs.first_wrong_clock(from);
    let is_read_right = runs.first_wrong_clock(node) == Time::NEVER;
    let is_chosen = scene.is_hunt() && scene.doors.short_lived.contains(&number);
    let overdue = entry.admitted?.since(told.ends);
    if is_chosen && was_dated_right && is_read_right && overdue.0 > SKEW.0 + TOLERANCE.0 {
        let what = format!(
            "message {number} arrives {} s after the life that was chosen for it",
            overdue.as_secs()
        );
        scene.check_between(from, &[node], Err((Invariant::Ttl, what)));
    }
    Some(())
}
