//! Computes the metrics of a run and evaluates assertions about them.

use tom_core::api::MessageState;

use super::truth::Told;
use super::{Checks, Metric, Upkeep};
use crate::scenario::Scenario;
use crate::scenario::model::{Assert, Op};
use crate::stats::mean;
use crate::time::{Span, Time};

/// Messages accepted in the last part of a run have no time to arrive: unless a window says so they
/// do not count.
const TAIL: Span = Span::from_secs(30);

/// The totals of a run that metrics are computed from.
#[derive(Clone, Debug, Default)]
pub(crate) struct Figures {
    /// The number of nodes.
    pub nodes: u32,
    /// How long the run lasted.
    pub lasted: Time,
    /// Inputs handled.
    pub events: u64,
    /// Bytes on links.
    pub bytes: OnLinks,
    /// Envelopes forwarded, by node.
    pub load: Vec<u64>,
    /// Each message's one-way and round-trip delay on the direct path, in nanoseconds.
    pub straight: Vec<(u64, u64)>,
    /// The open network's maintenance cost since the warm-up.
    pub upkeep: Upkeep,
    /// Neighbours per node at the end.
    pub neighbours: f64,
    /// The share of nodes in the largest component at the end.
    pub connected: f64,
    /// The adversaries, sorted.
    pub adverse: Vec<u32>,
    /// Stale table entries at the end, and the peak number of entries.
    pub residue: (u64, u64),
}

impl Figures {
    fn node_seconds(&self) -> f64 {
        f64::from(self.nodes) * seconds(self.lasted.since(Time::ZERO))
    }

    fn straight_of(&self, told: &Told) -> Option<(u64, u64)> {
        let at = told.number.checked_sub(1)?;
        self.straight.get(at as usize).copied()
    }
}

/// Bytes that went over links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct OnLinks {
    /// All bytes, including link overhead.
    pub all: u64,
    /// The bytes of the links' own handshakes and keep-alives.
    pub own: u64,
}

/// An assertion and its measured value.
#[derive(Clone, Debug, PartialEq)]
pub struct Judged {
    /// What is asserted.
    pub assert: String,
    /// The measured value, or `None` if there was nothing to measure.
    pub measured: Option<f64>,
}

/// Evaluates each metric assertion, in order. Situations are judged over a whole sweep instead.
#[must_use]
pub(crate) fn judge(
    scenario: &Scenario,
    checks: &Checks,
    figures: &Figures,
) -> Vec<(Judged, bool)> {
    let mut judged = Vec::new();
    for assert in &scenario.assert {
        let Assert::Metric {
            metric,
            class,
            window,
            op,
            value,
        } = assert
        else {
            continue;
        };
        let class = class.as_ref().and_then(|class| {
            let place = scenario.traffic.iter().position(|t| t.class == *class)?;
            u16::try_from(place).ok()
        });
        let window = window_of(scenario, *window);
        let measured = match Metric::from_name(metric) {
            Some(metric) => checks.figure(metric, class, window, figures),
            None => {
                let account = checks.account_figures(class, window, figures).into_iter();
                let open = account.chain(checks.open_figures(class, window, figures));
                let on_air = checks.air_figures(class, window, figures);
                let mut all = open.chain(on_air).chain(checks.read_figures());
                all.find_map(|(name, value)| (name == *metric).then_some(value))
            }
        };
        let holds = measured.is_some_and(|measured| op.holds(measured, *value));
        let assert = format!("{metric} {} {value}", op.sign());
        judged.push((Judged { assert, measured }, holds));
    }
    judged
}

/// The part of a run that counts.
pub(crate) fn window_of(scenario: &Scenario, window: Option<(Span, Span)>) -> (Time, Time) {
    match window {
        Some((from, to)) => (Time(from.0), Time(to.0)),
        None => {
            let end = scenario.scenario.duration.0;
            let tail = TAIL.0.min(end / 4);
            (Time(scenario.scenario.warmup.0), Time(end - tail))
        }
    }
}

impl Op {
    /// Applies the comparison.
    #[must_use]
    pub fn holds(self, left: f64, right: f64) -> bool {
        match self {
            Self::Below => left < right,
            Self::AtMost => left <= right,
            Self::AtLeast => left >= right,
            Self::Above => left > right,
            Self::Equal => (left - right).abs() < 1e-9,
        }
    }
}

impl Checks {
    /// A figure over the messages of one traffic class (or all) accepted in a window. `None`: there
    /// is nothing to measure.
    #[must_use]
    pub(crate) fn figure(
        &self,
        metric: Metric,
        class: Option<u16>,
        window: (Time, Time),
        figures: &Figures,
    ) -> Option<f64> {
        let counts = |told: &&Told| {
            (class.is_none() || class == Some(told.traffic))
                && (window.0..window.1).contains(&told.accepted)
        };
        let counted = || self.truth.all().filter(counts);
        let delivered = || counted().filter(|told| told.delivered.is_some());
        // A refused message would make a rate of mishaps look better, so those count only accepted ones.
        let of = |part: fn(&Told) -> bool| {
            share(
                counted().filter(|told| self.is_fair(told, metric, figures)),
                part,
            )
        };
        let successes = |part: fn(&Told) -> bool| {
            let offered = self.offered().filter(counts);
            share(
                offered.filter(|told| self.is_fair(told, metric, figures)),
                part,
            )
        };
        let rank = |q, value: fn(&Figures, &Told) -> Option<f64>| {
            quantile(counted().filter_map(|told| value(figures, told)), q)
        };
        let sent = self.tally.sent.max(1) as f64;
        match metric {
            Metric::DeliveryRate | Metric::HonestRate | Metric::MetRate => {
                successes(|told| told.delivered.is_some())
            }
            Metric::ProvenRate => successes(|told| told.proven.is_some()),
            Metric::UnprovenRate => of(|told| told.delivered.is_some() && told.proven.is_none()),
            Metric::ExpiredRate => of(|told| told.state == MessageState::Expired),
            Metric::LatencyP50 => rank(0.5, latency),
            Metric::LatencyP99 => rank(0.99, latency),
            Metric::LatencyP999 => rank(0.999, latency),
            Metric::LatencyMax => rank(1.0, latency),
            Metric::ProofLatencyP50 => rank(0.5, proof),
            Metric::ProofLatencyP99 => rank(0.99, proof),
            Metric::Overhead => self.per_payload(|bytes| bytes.all, figures),
            Metric::FrameOverhead => self.per_payload(|bytes| bytes.all - bytes.own, figures),
            Metric::Duplicates => Some(self.duplicates() as f64),
            Metric::RetriesPerMessage => Some(self.tally.retries as f64 / sent),
            Metric::Resealed => Some(self.tally.resealed as f64),
            Metric::RelayedShare => share(delivered(), |told| !told.direct),
            Metric::DirectShare => share(delivered(), |told| told.direct),
            Metric::ConvergeTime => self.truth.converged_after().map(seconds),
            Metric::EventsPerNodeSecond => per(figures.events, figures.node_seconds()),
            Metric::StretchP50 => rank(0.5, stretch),
            Metric::DetourP99 => rank(0.99, detour),
            Metric::RoundTripsP50 => rank(0.5, round_trips),
            Metric::FirstTryRate => successes(|told| told.within_tries(1)),
            Metric::LookUpRate => per(self.tally.looked_up.0, self.tally.looked_up.1 as f64),
            Metric::Maintenance => figures.upkeep.rate(figures.upkeep.bytes),
            Metric::DialsPerMinute => figures.upkeep.rate(figures.upkeep.dials * 60),
            Metric::Neighbours => (figures.upkeep.up > Span::ZERO).then_some(figures.neighbours),
            Metric::Kept => mean(&self.tally.kept_within(window)),
            Metric::KeptGrowth => growth(&self.tally.kept_within(window)),
            Metric::Connected => (figures.upkeep.up > Span::ZERO).then_some(figures.connected),
            Metric::Dials => Some(self.tally.dials as f64),
            Metric::DialFailures => Some(self.tally.dial_failures as f64),
            Metric::FalseDelivered => Some(self.broke(super::Invariant::NoFalseDelivered)),
            Metric::FalseExpired => Some(self.broke(super::Invariant::NoFalseExpired)),
            Metric::PurgeCompleteness => {
                let (left, most) = figures.residue;
                Some(1.0 - left as f64 / most.max(1) as f64)
            }
            Metric::GiniLoad => gini(&figures.load),
            Metric::Goodput => per(payload(delivered()), seconds(window.1.since(window.0))),
        }
    }

    /// The share of the messages accepted in a window that applications confirmed. Messages that
    /// could not arrive, or that a restore erased at either end, do not count.
    #[must_use]
    pub(crate) fn taken_rate(&self, (from, to): (Time, Time)) -> Option<f64> {
        let counts = |told: &&Told| {
            (from..to).contains(&told.accepted)
                && self.is_fair(told, Metric::DeliveryRate, &Figures::default())
                && !self.truth.erased(told)
        };
        share(self.offered().filter(counts), |told| told.taken)
    }

    /// Whether a message had a chance to arrive, and so counts in this rate.
    pub(super) fn is_fair(&self, told: &Told, metric: Metric, figures: &Figures) -> bool {
        let honest = |node: u32| figures.adverse.binary_search(&node).is_err();
        let all = !matches!(metric, Metric::HonestRate | Metric::MetRate);
        (all || honest(told.from) && honest(told.to))
            && (metric != Metric::MetRate || self.truth.met(told) >= MET)
            && self.truth.could_arrive(told)
            && !(told.orphaned && told.delivered.is_none())
    }

    fn duplicates(&self) -> u64 {
        let again = |told: &Told| u64::from(told.deliveries.saturating_sub(1));
        self.truth.all().map(again).sum()
    }

    /// Bytes on links per byte of payload delivered, both counted after the warm-up.
    fn per_payload(&self, of: impl Fn(OnLinks) -> u64, figures: &Figures) -> Option<f64> {
        let (warm, before) = self.tally.warm_links;
        let counts = |told: &&Told| told.delivered.is_some() && told.accepted >= warm;
        let delivered = self.truth.all().filter(counts);
        let bytes = of(figures.bytes).saturating_sub(of(before));
        per(bytes, payload(delivered) as f64)
    }

    fn broke(&self, invariant: super::Invariant) -> f64 {
        f64::from(u8::from(
            self.broken
                .as_ref()
                .is_some_and(|violation| violation.invariant == invariant),
        ))
    }
}

/// The total uptime after which a node could have received a message.
const MET: Span = Span::from_secs(60);

/// A longer round trip is attributed to distance, not to the network.
const FAR: Span = Span::from_millis(150);

fn per(count: u64, whole: f64) -> Option<f64> {
    (whole > 0.0).then(|| count as f64 / whole)
}

fn payload<'a>(messages: impl Iterator<Item = &'a Told>) -> u64 {
    messages.map(|told| u64::from(told.len)).sum()
}

fn latency(_: &Figures, told: &Told) -> Option<f64> {
    Some(seconds(told.delivered?.since(told.accepted)))
}

fn proof(_: &Figures, told: &Told) -> Option<f64> {
    Some(seconds(told.proven?.since(told.accepted)))
}

fn stretch(figures: &Figures, told: &Told) -> Option<f64> {
    let (straight, _) = figures.straight_of(told)?;
    per(told.delivered?.since(told.accepted).0, straight as f64)
}

fn detour(figures: &Figures, told: &Told) -> Option<f64> {
    let (_, back) = figures.straight_of(told)?;
    let far = if back > FAR.0 { back } else { 0 };
    let took = told.delivered?.since(told.accepted).0;
    Some(seconds(Span(took.saturating_sub(far))))
}

fn round_trips(figures: &Figures, told: &Told) -> Option<f64> {
    let (_, back) = figures.straight_of(told)?;
    per(told.proven?.since(told.accepted).0, back as f64)
}

fn seconds(span: Span) -> f64 {
    span.0 as f64 / 1e9
}

/// The end of the regression line through equally spaced values, divided by its start. Daily figures vary, and the
/// line shows their trend.
fn growth(values: &[f64]) -> Option<f64> {
    let middle = (values.len().checked_sub(1)?) as f64 / 2.0;
    let mean = mean(values)?;
    let (mut along, mut all) = (0.0, 0.0);
    for (at, value) in values.iter().enumerate() {
        let off = at as f64 - middle;
        along += off * (value - mean);
        all += off * off;
    }
    let half = if all > 0.0 { along / all * middle } else { 0.0 };
    (mean > half).then(|| (mean + half) / (mean - half))
}

/// The value below which a share of the values lies (the nearest rank).
pub(crate) fn quantile(values: impl Iterator<Item = f64>, share: f64) -> Option<f64> {
    let mut sorted: Vec<f64> = values.collect();
    sorted.sort_by(f64::total_cmp);
    let rank = (sorted.len() as f64 * share).ceil() as usize;
    sorted.get(rank.saturating_sub(1)).copied()
}

/// The share of messages for which a condition holds.
pub(super) fn share<'a>(
    told: impl Iterator<Item = &'a Told>,
    holds: impl Fn(&Told) -> bool,
) -> Option<f64> {
    let (mut all, mut some) = (0_u64, 0_u64);
    for told in told {
        all += 1;
        some += u64::from(holds(told));
    }
    (all > 0).then(|| some as f64 / all as f64)
}

/// The Gini coefficient: 0 when all carry the same, near 1 when one carries all.
fn gini(load: &[u64]) -> Option<f64> {
    let mut sorted = load.to_vec();
    sorted.sort_unstable();
    let sum: u64 = sorted.iter().sum();
    if sum == 0 {
        return None;
    }
    let n = sorted.len() as f64;
    let ranked: f64 = sorted
        .iter()
        .zip(1_u64..)
        .map(|(load, rank)| *load as f64 * rank as f64)
        .sum();
    Some(2.0 * ranked / (n * sum as f64) - (n + 1.0) / n)
}

#[cfg(test)]
#[path = "metrics_test.rs"]
mod tests;
