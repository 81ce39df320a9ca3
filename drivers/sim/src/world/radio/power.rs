//! When a sleeper's radio is on, and what that costs its battery.

use super::mesh::{Mesh, call};
use crate::engine::Queue;
use crate::net::clock::true_wall_ms;
use crate::scenario::names::FLEET;
use crate::suite::SimSuite;
use crate::time::{Span, Time};
use crate::world::{Item, World};

const HOURS_PER_YEAR: f64 = 8_766.0;

/// One sleeper's radio. Its sums count from the warm-up.
#[derive(Clone, Copy, Debug)]
pub(super) struct Power {
    /// Its latest time with the receiver on.
    on: (Time, Time),
    /// The sums go up to then.
    counted: Time,
    listened: Span,
    sent: Span,
}

impl Power {
    pub(super) const fn new(warmup: Span) -> Self {
        Self {
            on: (Time::ZERO, Time::ZERO),
            counted: Time(warmup.0),
            listened: Span::ZERO,
            sent: Span::ZERO,
        }
    }

    pub(super) fn hears(&self, from: Time, until: Time) -> bool {
        self.on.0 <= from && until <= self.on.1
    }

    fn count(&mut self, now: Time) {
        self.listened.0 += now.min(self.on.1).0.saturating_sub(self.counted.0);
        self.counted = self.counted.max(now);
    }

    pub(super) fn send(&mut self, from: Time, until: Time) {
        self.count(from);
        self.sent.0 += until.0.saturating_sub(self.counted.0);
        self.counted = self.counted.max(until);
    }

    fn listen(&mut self, now: Time, until: Time) {
        self.count(now);
        let since = if self.on.1 < now { now } else { self.on.0 };
        self.on = (since, until);
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Switches a sleeper's receiver as its mesh says.
    pub(super) fn switch_receiver(&mut self, node: u32) -> Option<()> {
        let until = call!(self.mesh(node)?.0, listens_until())?;
        let until = self.members[node as usize]
            .clock
            .true_time_of(until.as_millis());
        let now = self.now;
        self.station(node)?.power.as_mut()?.listen(now, until);
        Some(())
    }

    /// A sleeper's clock is behind by the time that its TIME took, and the checks have to know each clock's error.
    pub(super) fn report_clock_error(&mut self, node: u32) -> Option<()> {
        self.station(node)?.power?;
        let (mesh, local) = self.mesh(node)?;
        let wall_ms = call!(mesh, time(local))?.as_secs() * 1_000;
        let error = wall_ms.abs_diff(true_wall_ms(self.now));
        self.checks.clock_error(error);
        Some(())
    }

    /// The metrics [`FLEET`].
    pub(in crate::world) fn fleet_figures(&self) -> Option<[f64; FLEET.len()]> {
        let waves = self.waves.as_ref()?;
        let fleet = waves.fleet.as_ref()?;
        // The last turn has no readings.
        let end = (self.now.0 / fleet.every.0).saturating_sub(1) * fleet.every.0;
        let period = end.checked_sub(self.scenario.scenario.warmup.0)? as f64;
        let sleepers: Vec<_> = waves
            .stations
            .iter()
            .flatten()
            .filter_map(|it| it.power)
            .collect();
        let mean = |of: &dyn Fn(&Power) -> f64| {
            sleepers.iter().map(of).sum::<f64>() / sleepers.len() as f64
        };
        let sending = |power: &Power| power.sent.0 as f64 / period;
        let listening = |power: &Power| power.listened.0 as f64 / period;
        let current = |it: &Power| {
            fleet.sleep_ma + sending(it) * fleet.send_ma + listening(it) * fleet.listen_ma
        };
        let years = |current: f64| fleet.battery_mah / current / HOURS_PER_YEAR;
        let interval = fleet.every.0 as f64 / 1e9;
        let highest = sleepers.iter().map(current).fold(0.0, f64::max);
        Some([
            mean(&sending) * interval,
            mean(&listening) * interval,
            years(mean(&current)),
            years(highest),
        ])
    }
}
