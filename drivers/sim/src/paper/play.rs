//! Runs a scenario with many seeds and estimates a metric.

use std::ops::RangeInclusive;
use std::path::Path;

use super::{Estimate, Row};
use crate::draw::Stream;
use crate::load::Loaded;
use crate::run::{Outcome, QueueKind, Verdict, run};
use crate::scenario::ScenarioError;
use crate::scenario::model::Op;
use crate::stats::quantile;

/// The seeds of each row, both ends included.
pub(crate) type Seeds = RangeInclusive<u64>;

/// The number of bootstrap resamples.
const RESAMPLES: usize = 2_000;

/// A scenario that is part of the project.
pub(super) struct File {
    pub(super) name: &'static str,
    pub(super) text: &'static str,
}

macro_rules! file {
    ($name:literal) => {
        File {
            name: $name,
            text: include_str!(concat!("../../scenarios/", $name, ".toml")),
        }
    };
}
pub(super) use file;

/// One scenario, played: figures of it become rows.
pub(super) struct Played<'a> {
    outcomes: Vec<Outcome>,
    command: String,
    seeds: &'a Seeds,
}

impl<'a> Played<'a> {
    pub(super) fn new(
        file: &File,
        nodes: Option<u32>,
        seeds: &'a Seeds,
        data: Option<&Path>,
    ) -> Result<Self, ScenarioError> {
        let name = format!("{}.toml", file.name);
        let loaded = Loaded::of_text(file.text, &name, data, None)?.of_size(nodes)?;
        let size = nodes.map(|nodes| format!(" --nodes {nodes}"));
        Ok(Self {
            outcomes: play(&loaded, seeds)?,
            command: format!(
                "tom-sim sweep --seeds {}..{}{} drivers/sim/scenarios/{name}",
                seeds.start(),
                seeds.end(),
                size.unwrap_or_default()
            ),
            seeds,
        })
    }

    /// A row of a figure over the whole run; `bar`: what it must be.
    pub(super) fn row(
        &self,
        what: &str,
        published: &str,
        metric: &str,
        bar: Option<(Op, f64)>,
    ) -> Row {
        let of = |outcome: &Outcome| outcome.metrics.get(metric).copied();
        self.row_of(what, published, of, bar)
    }

    /// A row of what the first assertion about a metric measured, in its window; `bar`: what it must be.
    /// Without such an assertion, the whole run counts.
    pub(super) fn asserted(
        &self,
        what: &str,
        published: &str,
        metric: &str,
        bar: Option<(Op, f64)>,
    ) -> Row {
        let begins = format!("metric {metric} ");
        let of = |outcome: &Outcome| {
            let figures = outcome
                .asserts
                .iter()
                .filter(|it| it.starts_with("metric "));
            match figures.into_iter().position(|it| it.starts_with(&begins)) {
                Some(place) => *outcome.measured.get(place)?,
                None => outcome.metrics.get(metric).copied(),
            }
        };
        self.row_of(what, published, of, bar)
    }

    fn row_of(
        &self,
        what: &str,
        published: &str,
        of: impl Fn(&Outcome) -> Option<f64>,
        bar: Option<(Op, f64)>,
    ) -> Row {
        let values: Vec<f64> = self.outcomes.iter().filter_map(of).collect();
        let ours = estimate(&values);
        // A run that broke an invariant ended early, and its figures prove nothing.
        let sound = self.outcomes.iter().all(|it| it.verdict <= Verdict::Failed);
        Row {
            what: what.to_owned(),
            published: published.to_owned(),
            ours,
            seeds: self.seeds.clone().count(),
            holds: bar
                .map(|(op, bar)| sound && ours.is_some_and(|ours| op.holds(ours.median, bar))),
            command: self.command.clone(),
        }
    }
}

/// All outcomes, in the order of seeds.
pub(super) fn play(loaded: &Loaded, seeds: &Seeds) -> Result<Vec<Outcome>, ScenarioError> {
    each(seeds, |seed| {
        loaded
            .setup(seed)
            .map(|setup| run(&setup, QueueKind::Wheel))
    })
}

/// The result of each seed, in order. Runs one seed per core.
pub(super) fn each<T: Send>(
    seeds: &Seeds,
    of: impl Fn(u64) -> Result<T, ScenarioError> + Sync,
) -> Result<Vec<T>, ScenarioError> {
    crate::parallel::each_seed(seeds, 0, of, |_| Ok(()))
}

/// The median of some values and its percentile bootstrap interval: the same for the same values on every machine.
/// `None` if there are no values.
pub(super) fn estimate(values: &[f64]) -> Option<Estimate> {
    let median = |values: &mut Vec<f64>| {
        values.sort_by(f64::total_cmp);
        quantile(values, 0.5)
    };
    let mut stream = Stream::new(0, "medians");
    let count = values.len() as u64;
    let mut medians: Vec<f64> = (0..RESAMPLES)
        .filter_map(|_| {
            let again = (0..count).filter_map(|_| values.get(stream.below(count) as usize));
            median(&mut again.copied().collect())
        })
        .collect();
    medians.sort_by(f64::total_cmp);
    Some(Estimate {
        median: median(&mut values.to_vec())?,
        low: quantile(&medians, 0.025)?,
        high: quantile(&medians, 0.975)?,
    })
}
