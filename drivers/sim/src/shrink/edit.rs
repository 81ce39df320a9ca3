//! Changed copies of a setup.

use std::sync::Arc;

use crate::scenario::parse::parse_text;
use crate::scenario::{External, Scenario, Schedule};
use crate::time::{Span, Time};
use crate::world::Setup;

/// A setup with other external events.
pub(crate) fn with_externals(setup: &Setup, externals: Vec<External>) -> Setup {
    with_schedule(
        setup,
        Schedule {
            externals,
            ..(*setup.schedule).clone()
        },
    )
}

pub(super) fn with_schedule(setup: &Setup, schedule: Schedule) -> Setup {
    Setup {
        schedule: Arc::new(schedule),
        ..setup.clone()
    }
}

/// A setup with another scenario; `None`: a file cannot express it.
pub(super) fn with_scenario(setup: &Setup, scenario: Scenario) -> Option<Setup> {
    let read = parse_text(&scenario.to_toml(), "shrunk").ok()?;
    (read == scenario && scenario != *setup.scenario).then(|| Setup {
        scenario: Arc::new(scenario),
        ..setup.clone()
    })
}

/// A setup with no external event after `last`, that ends at `end`; `None`: nothing would change.
pub(super) fn until(setup: &Setup, last: Time, end: Time) -> Option<Setup> {
    let mut externals = setup.schedule.externals.clone();
    externals.retain(|external| external.at <= last);
    let fewer = externals.len() < setup.schedule.externals.len();
    let mut scenario = (*setup.scenario).clone();
    let end = Span(end.0.max(1)).min(scenario.scenario.duration);
    scenario.scenario.duration = end;
    let shorter = with_scenario(setup, scenario);
    if !fewer && shorter.is_none() {
        return None;
    }
    let base = shorter.as_ref().unwrap_or(setup);
    Some(with_externals(base, externals))
}

/// The next moment that is a whole second.
pub(super) fn whole_second(at: Time) -> Time {
    Time(at.0.div_ceil(1_000_000_000).saturating_mul(1_000_000_000))
}
