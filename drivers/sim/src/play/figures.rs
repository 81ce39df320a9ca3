//! The metrics of a run of whole engines, and the verdict on its assertions.

use std::collections::BTreeMap;

use crate::check::{Account, Judged, Metric, Told, quantile, window_of};
use crate::net::Why;
use crate::run::{Outcome, Wrong};
use crate::scenario::Scenario;
use crate::scenario::model::{Assert, SuiteKind};
use crate::scenario::names::{REFUSED_RATE, sampled_metrics};
use crate::sim::{Ledger, METRICS, Sim};
use crate::time::{Span, Time};
use crate::world::Setup;

/// A recipient that is online so long could have had its message.
const MET: Span = Span::from_secs(30);

impl Ledger {
    /// How many messages were accepted in a window, and how many refused.
    fn offered(&self, (from, until): (Time, Time)) -> (u64, u64) {
        let window = from..until;
        let accepted = self
            .truth
            .all()
            .filter(|sent| window.contains(&sent.accepted));
        let refused = self.refusals.iter().filter(|(at, ..)| window.contains(at));
        (accepted.count() as u64, refused.count() as u64)
    }

    /// Covers the whole run. `window` is that of the rates.
    fn account(&self, now: Time, window: (Time, Time)) -> Account {
        let (accepted, refused) = self.offered(window);
        let mut account = Account {
            sender_down: self.sender_down,
            in_rates: accepted + refused,
            ..Account::default()
        };
        for (_, refusal, _) in &self.refusals {
            account.note_refusal(*refusal);
        }
        for message in self.truth.all() {
            if message.delivered.is_some() {
                account.delivered += 1;
            } else if message.ends <= now {
                account.expired += 1;
            } else {
                account.under_way += 1;
            }
        }
        account
    }

    /// The metrics of the account, and the share refused in a window.
    fn account_figures(&self, now: Time, window: (Time, Time)) -> BTreeMap<String, f64> {
        let mut metrics = self.account(now, window).metrics();
        let (accepted, refused) = self.offered(window);
        if accepted + refused > 0 {
            let rate = refused as f64 / (accepted + refused) as f64;
            metrics.insert(REFUSED_RATE.to_owned(), rate);
        }
        metrics
    }
}

/// A metric over the messages that were offered in the window.
#[expect(
    clippy::wildcard_enum_match_arm,
    reason = "only `METRICS` are measured"
)]
fn figure(sim: &Sim, metric: Metric, (from, until): (Time, Time)) -> Option<f64> {
    let in_window = |message: &&Told| (from..until).contains(&message.accepted);
    let messages = || sim.ledger.truth.all().filter(in_window);
    let seconds = |message: &Told, at: Time| at.since(message.accepted).0 as f64 / 1e9;
    let deliveries = messages().filter_map(|sent| Some(seconds(sent, sent.delivered?)));
    let proofs = messages().filter_map(|sent| Some(seconds(sent, sent.proven?)));
    let ratio = |part: u64, whole: u64| (whole > 0).then(|| part as f64 / whole as f64);
    let (accepted, refused) = sim.ledger.offered((from, until));
    match metric {
        Metric::DeliveryRate => ratio(deliveries.count() as u64, accepted + refused),
        Metric::MetRate => {
            let met = || messages().filter(|sent| sim.recipient_online(sent) >= MET);
            let delivered = met().filter(|sent| sent.delivered.is_some());
            ratio(delivered.count() as u64, met().count() as u64)
        }
        Metric::ProvenRate => ratio(proofs.count() as u64, accepted + refused),
        Metric::LatencyP50 => quantile(deliveries, 0.5),
        Metric::LatencyP99 => quantile(deliveries, 0.99),
        Metric::LatencyMax => quantile(deliveries, 1.0),
        Metric::ProofLatencyP50 => quantile(proofs, 0.5),
        Metric::ProofLatencyP99 => quantile(proofs, 0.99),
        Metric::Duplicates => Some(messages().filter(|sent| sent.deliveries > 1).count() as f64),
        // Packets belong to no message, so this covers the whole run.
        Metric::Overhead => {
            let delivered = sim
                .ledger
                .truth
                .all()
                .filter(|sent| sent.delivered.is_some());
            ratio(
                sim.bytes_sent(),
                delivered.map(|sent| u64::from(sent.len)).sum(),
            )
        }
        _ => None,
    }
}

/// Adds the metrics to an outcome, and the assertions that fail. `sampled` gives those of the applications.
pub(super) fn judge(
    sim: &Sim,
    scenario: &Scenario,
    sampled: impl Fn(&str, (Time, Time)) -> Option<f64>,
    outcome: &mut Outcome,
) {
    let figures = sampled_metrics()
        .filter_map(|name| Some((sampled(&name, window_of(scenario, None))?, name)));
    outcome
        .metrics
        .extend(figures.map(|(value, name)| (name, value)));
    for metric in METRICS {
        if let Some(value) = figure(sim, metric, window_of(scenario, None)) {
            outcome.metrics.insert(metric.name().to_owned(), value);
        }
    }
    let whole = window_of(scenario, None);
    outcome
        .metrics
        .extend(sim.ledger.account_figures(sim.now(), whole));
    outcome.spent.insert("packets".to_owned(), sim.bytes_sent());
    for assert in &scenario.assert {
        let Assert::Metric {
            metric,
            window,
            op,
            value,
            ..
        } = assert
        else {
            continue;
        };
        let window = window_of(scenario, *window);
        let measured = Metric::from_name(metric)
            .and_then(|metric| figure(sim, metric, window))
            .or_else(|| sampled(metric, window))
            .or_else(|| sim.ledger.account_figures(sim.now(), window).remove(metric));
        outcome.measured.push(measured);
        if !measured.is_some_and(|measured| op.holds(measured, *value)) {
            let assert = format!("{metric} {} {value}", op.sign());
            outcome.wrong.push((&Judged { assert, measured }).into());
        }
    }
}

/// A run fails if none of its planned messages was accepted.
pub(super) fn nothing_sent(sim: &Sim) -> Option<Wrong> {
    let now = sim.now();
    sim.ledger.account(now, (Time::ZERO, now)).nothing_sent()
}

/// An outcome without metrics and verdict.
pub(super) fn blank(sim: &Sim, setup: &Setup) -> Outcome {
    let lost = sim.network.path.counts();
    Outcome {
        hash: format!("{:016x}", sim.hash.total()),
        nodes: sim.node_count(),
        events: sim.hash.events(),
        simulated_s: sim.now().0 as f64 / 1e9,
        lost: Why::ALL
            .map(|why| (why.name().to_owned(), lost.of(why)))
            .into(),
        ..Outcome::blank(setup, SuiteKind::Real)
    }
}

/// For a simulation that has only its user's application.
pub(crate) fn outcome_without_script(sim: &Sim, setup: &Setup) -> Outcome {
    let mut outcome = blank(sim, setup);
    judge(sim, &setup.scenario, |_, _| None, &mut outcome);
    outcome
}
