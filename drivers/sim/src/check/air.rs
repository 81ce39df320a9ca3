//! Metrics of runs with radios.

use std::collections::BTreeSet;

use super::metrics::share;
use super::{Checks, Figures, Metric, Told};
use crate::net::radio::OBSERVED;
use crate::scenario::names::{DUTY_PEAK, FLEET, PACKETS, PROVEN_PER_HOUR, THREE_HOPS};
use crate::time::{Span, Time};

/// The time in which a message over three hops counts as proven.
const SOON: Span = Span::from_secs(600);

/// What went on the air.
#[derive(Clone, Debug, Default)]
pub(crate) struct OnAir {
    pub(crate) packets: u64,
    /// The most that any node has sent in any hour, in nanoseconds.
    pub(crate) busiest: u64,
    /// The messages whose ends are at least three hops apart.
    pub(crate) far: BTreeSet<u32>,
    pub(crate) fleet: Option<[f64; FLEET.len()]>,
}

impl Checks {
    /// These metrics by name; none if nothing went on the air.
    pub(crate) fn air_figures(
        &self,
        class: Option<u16>,
        (from, to): (Time, Time),
        figures: &Figures,
    ) -> Vec<(String, f64)> {
        let (air, hour) = (&self.tally.air, OBSERVED.0 as f64);
        let ours = || {
            self.offered()
                .filter(|told| class.is_none_or(|class| class == told.traffic))
        };
        let far = ours().filter(|told| {
            air.far.contains(&told.number)
                && (from..to).contains(&told.accepted)
                && self.is_fair(told, Metric::ProvenRate, figures)
        });
        let soon = |told: &Told| told.proven.is_some_and(|at| at <= told.accepted.plus(SOON));
        let proofs = ours().filter_map(|told| told.proven);
        let within = proofs.filter(|at| (from..to).contains(at)).count() as f64;
        let proven = self.told().filter(|told| told.proven.is_some()).count() as f64;
        let all = [
            (DUTY_PEAK, Some(air.busiest as f64 / hour)),
            (PACKETS, Some(air.packets as f64 / proven)),
            (
                PROVEN_PER_HOUR,
                Some(within * hour / to.since(from).0 as f64),
            ),
            (THREE_HOPS, share(far, soon)),
        ];
        let of_fleet = FLEET
            .into_iter()
            .zip(air.fleet.into_iter().flatten().map(Some));
        let all = all.into_iter().chain(of_fleet).filter(|_| air.packets > 0);
        all.filter_map(|(name, it)| Some((name.to_owned(), it.filter(|it| it.is_finite())?)))
            .collect()
    }
}
