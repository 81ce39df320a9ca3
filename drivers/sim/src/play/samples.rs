//! What the applications measure: series of samples, of which an assertion names a statistic.

use std::collections::BTreeMap;

use crate::check::quantile;
use crate::play::files::Files;
use crate::play::machines::profile_of;
use crate::play::scene::Scene;
use crate::scenario::Scenario;
use crate::scenario::model::Size;
use crate::scenario::names::{CLASS_RATE, FILE_SHARE, sampled};
use crate::sim::Sim;
use crate::time::{Span, Time};

pub(super) const WEIGH_EVERY: Span = Span::from_secs(3_600);
const DAY: Span = Span::from_secs(86_400);

/// Names a sample that may still change.
#[derive(Clone, Copy, Debug)]
pub(super) struct Sample(&'static str, usize);

#[derive(Clone, Default)]
pub(super) struct Samples {
    /// Each sample with the time at which its subject began.
    series: BTreeMap<&'static str, Vec<(Time, f64)>>,
    /// The bytes that each node had sent and received by the end of the warm-up.
    bytes_in_warm_up: Vec<(u64, u64)>,
}

impl Samples {
    /// `value` stays if its subject never ends.
    pub(super) fn begin(&mut self, series: &'static str, now: Time, value: f64) -> Sample {
        let samples = self.series.entry(series).or_default();
        samples.push((now, value));
        Sample(series, samples.len() - 1)
    }

    pub(super) fn value(&mut self, Sample(series, at): Sample) -> &mut f64 {
        &mut self.series.entry(series).or_default()[at].1
    }

    /// Sets a sample to the seconds since it began, and returns them.
    pub(super) fn stop(&mut self, sample: Sample, now: Time) -> f64 {
        let seconds = now.since(self.series[sample.0][sample.1].0).0 as f64 / 1e9;
        *self.value(sample) = seconds;
        seconds
    }

    /// The samples of a series whose subjects began in a window.
    fn values(&self, series: &str, (from, until): (Time, Time)) -> Vec<f64> {
        let samples = self.series.get(series).into_iter().flatten();
        samples
            .filter(|(began, _)| (from..until).contains(began))
            .map(|(_, value)| *value)
            .collect()
    }

    pub(super) fn end_warm_up(&mut self, sim: &Sim) {
        let nodes = 0..sim.node_count();
        let hosts = nodes.map(|node| sim.host(node));
        self.bytes_in_warm_up = hosts
            .map(|host| (host.bytes_sent, host.bytes_received))
            .collect();
    }

    /// The bytes per second that each node has sent and received since the warm-up.
    fn node_traffic(&self, scene: &Scene<'_>) -> Vec<(f64, f64)> {
        let warm = Time(scene.scenario().scenario.warmup.0);
        let seconds = scene.now().since(warm).0.max(1) as f64 / 1e9;
        let rates = |(node, (sent, received)): (u32, &(u64, u64))| {
            let host = scene.sim.host(node);
            (
                (host.bytes_sent - sent) as f64 / seconds,
                (host.bytes_received - received) as f64 / seconds,
            )
        };
        (0..).zip(&self.bytes_in_warm_up).map(rates).collect()
    }

    pub(super) fn traffic_by_class(&self, scene: &Scene<'_>) -> BTreeMap<String, f64> {
        let mut classes = BTreeMap::<&str, (f64, f64)>::new();
        for (node, (sent, received)) in (0..).zip(self.node_traffic(scene)) {
            let (sum, count) = classes
                .entry(&scene.sim.host(node).machine.class)
                .or_default();
            *sum += sent + received;
            *count += 1.0;
        }
        let mean = |(class, (sum, count))| (format!("{CLASS_RATE}{class}"), sum / count);
        classes.into_iter().map(mean).collect()
    }

    pub(super) fn weigh_disks(&mut self, sim: &Sim) {
        let nodes = sim.node_count();
        let bytes: usize = (0..nodes).map(|node| sim.host(node).disk.size()).sum();
        let mean = bytes as f64 / f64::from(nodes);
        self.begin("stored", sim.now(), mean);
    }

    /// Divides the stored bytes of each later day by those of `base_day`, which counts from 1.
    fn sample_growth(&mut self, scene: &Scene<'_>, series: &'static str, base_day: u64) {
        let bounds = |day: u64| (Time((day - 1) * DAY.0), Time(day * DAY.0));
        let base = summarise(self.values("stored", bounds(base_day)), "mean");
        let Some(base) = base.filter(|bytes| *bytes > 0.0) else {
            return;
        };
        for day in base_day + 1..=scene.now().0 / DAY.0 {
            let (begin, end) = bounds(day);
            if let Some(bytes) = summarise(self.values("stored", (begin, end)), "mean") {
                self.begin(series, begin, bytes / base);
            }
        }
    }

    pub(super) fn take_last_samples(&mut self, scene: &Scene<'_>) {
        // Messages first expire on day 2, and the proofs that holders keep on day 3. Spec CUS-8.
        self.sample_growth(scene, "stored_growth", 2);
        self.sample_growth(scene, "stored_drift", 3);
        for (told, entry) in scene.sim.ledger.all() {
            if let Some(wait) = scene.sim.online_wait(told) {
                self.begin("online_wait", told.accepted, wait.0 as f64 / 1e9);
                let share = entry.is_classical.into();
                self.begin("classical", told.accepted, share);
            }
        }
        let warm = Time(scene.scenario().scenario.warmup.0);
        for (sent, _) in self.node_traffic(scene) {
            self.begin("node_traffic", warm, sent);
        }
        if !scene.run.plan.sessions.is_empty() {
            self.sample_by_kind(scene, warm);
        }
    }

    /// Where nodes come and go, one figure for all would say little.
    fn sample_by_kind(&mut self, scene: &Scene<'_>, warm: Time) {
        let size = |node| profile_of(scene.run, node).size;
        for (told, entry) in scene.sim.ledger.all() {
            let series = match scene.sim.was_recipient_online(told) {
                true if entry.is_first_contact => "stranger_wait",
                true => "known_wait",
                false if size(told.to) == Size::Phone => "phone_wait",
                false => "computer_wait",
            };
            if let Some(wait) = scene.sim.online_wait(told) {
                self.begin(series, told.accepted, wait.0 as f64 / 1e9);
            }
        }
        for node in 0..scene.sim.node_count() {
            let bytes = scene.sim.host(node).bytes_sent as f64;
            if size(node) == Size::Phone {
                self.begin("phone_bytes", warm, bytes);
            } else if size(node) == Size::Desktop {
                self.begin("computer_bytes", warm, bytes);
            }
        }
    }

    /// A metric such as `call_time.p99`, or `None` if there is no sample for it.
    pub(super) fn figure(
        &self,
        sim: &Sim,
        files: &Files,
        name: &str,
        window: (Time, Time),
    ) -> Option<f64> {
        let (series, statistic, _) = sampled(name)?;
        let values = match series {
            FILE_SHARE => files.shares(sim, window),
            _ => self.values(series, window),
        };
        summarise(values, statistic)
    }
}

fn summarise(values: Vec<f64>, statistic: &str) -> Option<f64> {
    let values = values.into_iter();
    match statistic {
        "min" => quantile(values, 0.0),
        "p50" => quantile(values, 0.5),
        "p99" => quantile(values, 0.99),
        "p999" => quantile(values, 0.999),
        "max" => quantile(values, 1.0),
        _ => {
            Some(values.clone().sum::<f64>() / values.count() as f64).filter(|mean| !mean.is_nan())
        }
    }
}

/// What stands for the time of something that never ends.
pub(super) fn for_ever(scenario: &Scenario) -> f64 {
    scenario.scenario.duration.0 as f64 / 1e9
}
