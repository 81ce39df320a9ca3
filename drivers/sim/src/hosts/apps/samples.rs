//! What the applications measure: series of samples, of which an assertion names a statistic.

use std::collections::BTreeMap;

use crate::check::quantile;
use crate::scenario::names::{STATISTICS, sampled};
use crate::time::Time;

/// Names a sample that may still change.
#[derive(Clone, Copy, Debug)]
pub(in crate::hosts) struct Sample(&'static str, usize);

/// Each sample with the time at which its subject began.
#[derive(Default)]
pub(in crate::hosts) struct Samples(BTreeMap<&'static str, Vec<(Time, f64)>>);

impl Samples {
    /// `value` stays if its subject never ends.
    pub(super) fn begin(&mut self, series: &'static str, now: Time, value: f64) -> Sample {
        let samples = self.0.entry(series).or_default();
        samples.push((now, value));
        Sample(series, samples.len() - 1)
    }

    pub(super) fn value(&mut self, Sample(series, at): Sample) -> &mut f64 {
        &mut self.0.entry(series).or_default()[at].1
    }

    /// Sets a sample to the seconds since it began, and returns them.
    pub(super) fn stop(&mut self, sample: Sample, now: Time) -> f64 {
        let seconds = now.since(self.0[sample.0][sample.1].0).0 as f64 / 1e9;
        *self.value(sample) = seconds;
        seconds
    }

    pub(in crate::hosts) fn names(&self) -> impl Iterator<Item = String> {
        self.0
            .keys()
            .flat_map(|series| STATISTICS.map(|statistic| format!("{series}.{statistic}")))
    }

    pub(in crate::hosts) fn figure(&self, name: &str, (from, until): (Time, Time)) -> Option<f64> {
        let (series, statistic, _) = sampled(name)?;
        let samples = self
            .0
            .get(series)?
            .iter()
            .filter(|(began, _)| (from..until).contains(began));
        let values = samples.map(|(_, value)| *value);
        match statistic {
            "min" => quantile(values, 0.0),
            "p50" => quantile(values, 0.5),
            "p99" => quantile(values, 0.99),
            "p999" => quantile(values, 0.999),
            "max" => quantile(values, 1.0),
            _ => Some(values.clone().sum::<f64>() / values.count() as f64)
                .filter(|mean| !mean.is_nan()),
        }
    }
}
