//! What the applications measure: series of samples, of which an assertion names a statistic.

use std::collections::BTreeMap;

use crate::check::quantile;
use crate::hosts::Hosts;
use crate::scenario::names::{FILE_SHARE, sampled};
use crate::time::Time;

/// Names a sample that may still change.
#[derive(Clone, Copy, Debug)]
pub(in crate::hosts) struct Sample(&'static str, usize);

/// Each sample with the time at which its subject began.
#[derive(Default)]
pub(super) struct Samples(BTreeMap<&'static str, Vec<(Time, f64)>>);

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

    /// The samples of a series whose subjects began in a window.
    fn values(&self, series: &str, (from, until): (Time, Time)) -> Vec<f64> {
        let samples = self.0.get(series).into_iter().flatten();
        samples
            .filter(|(began, _)| (from..until).contains(began))
            .map(|(_, value)| *value)
            .collect()
    }
}

impl Hosts<'_> {
    /// A metric such as `call_time.p99`, or `None` if there is no sample for it.
    pub(in crate::hosts) fn sampled_figure(&self, name: &str, window: (Time, Time)) -> Option<f64> {
        let (series, statistic, _) = sampled(name)?;
        let values = match series {
            FILE_SHARE => self.file_shares(window),
            _ => self.apps.samples.values(series, window),
        };
        let values = values.into_iter();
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
