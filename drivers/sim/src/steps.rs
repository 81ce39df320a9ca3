//! What `tom-sim replay` asks of a run, whether of cores or of whole engines.

use std::fmt::Write as _;

use tom_core::error::DropReason;

use crate::check::Violation;
use crate::time::Time;

pub(crate) trait Steps {
    fn now(&self) -> Time;
    fn end(&self) -> Time;
    fn events(&self) -> u64;
    fn hash(&self) -> u64;
    fn violation(&self) -> Option<&Violation>;
    /// Goes forwards or back to just after this moment, but not past the first violation or the end.
    fn go(&mut self, to: Time);
    /// Plays one event and describes it. `None`: the run is over.
    fn step(&mut self) -> Option<String>;
    /// Describes the next events, one in each line.
    fn upcoming(&self, count: usize) -> Vec<String>;
    fn node(&mut self, node: u32) -> String;
    fn message(&self, number: u32) -> String;
}

/// The core's drops, by reason.
pub(crate) fn drops(out: &mut String, stats: &tom_core::stats::Stats) {
    let counted = DropReason::ALL
        .iter()
        .map(|reason| (reason, stats.drops(*reason)));
    let list: Vec<String> = counted
        .filter(|(_, times)| *times > 0)
        .map(|(reason, times)| format!("{reason:?} {times}"))
        .collect();
    if !list.is_empty() {
        let _ = writeln!(out, "  drops     {}", list.join(", "));
    }
}

pub(crate) fn counters(out: &mut String, stats: &tom_core::stats::Stats) {
    let counts = [
        ("sent", stats.sent),
        ("delivered", stats.delivered),
        ("expired", stats.expired),
        ("late", stats.late),
        ("retries", stats.retries),
        ("resealed", stats.resealed),
        ("received", stats.received),
        ("duplicates", stats.duplicates),
        ("forwarded", stats.forwarded),
        ("acks passed", stats.acks_passed),
        ("seals opened", stats.seals_opened),
        ("sessions", stats.sessions),
        ("bytes out", stats.bytes_out),
        ("bytes in", stats.bytes_in),
        ("clock steps back", stats.clock_steps_back),
        ("bugs", stats.bugs),
    ];
    let some: Vec<String> = counts
        .iter()
        .filter(|(_, count)| *count > 0)
        .map(|(name, count)| format!("{name} {count}"))
        .collect();
    let _ = writeln!(out, "  counters  {}", some.join(", "));
}
