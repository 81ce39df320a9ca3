//! Plays a run to its end, and says what came of it.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use super::Player;
use crate::load::Run;
use crate::net::Why;
use crate::report::Film;
use crate::run::{Outcome, Progress, QueueKind, Verdict, milestones};
use crate::scenario::model::SuiteKind;
use crate::scenario::names::SKIPPED;
use crate::trace::Trace;

/// Plays a run of whole engines, to its end or to the first violation. With a trace there is a film too.
pub(crate) fn run(
    run: &Run,
    queue: QueueKind,
    trace: Option<Trace>,
    progress: Progress<'_>,
) -> (Outcome, Option<Film>) {
    let started = crate::suite::cpu_ns();
    let mut outcome = Outcome::blank(&run.setup, SuiteKind::Real);
    let mut player = None;
    let played = catch_unwind(AssertUnwindSafe(|| {
        let player = player.insert(Player::new(run, queue, trace));
        for end in milestones(&run.setup.scenario) {
            player.run_before(end);
            progress(player.now());
        }
        player.conclude(&mut outcome);
    }));
    if let Err(panic) = played {
        outcome.crashed(panic.as_ref(), player.as_ref().map(Player::now));
    }
    outcome.cpu_s = crate::suite::cpu_ns().saturating_sub(started) as f64 / 1e9;
    let film = player.and_then(|player| player.into_film(&outcome));
    (outcome, film)
}

impl Player<'_> {
    fn conclude(&mut self, outcome: &mut Outcome) {
        outcome.hash = format!("{:016x}", self.sim.hash.total());
        outcome.events = self.sim.hash.events();
        outcome.simulated_s = self.now().0 as f64 / 1e9;
        let lost = self.sim.network.path.counts();
        outcome.lost = Why::ALL
            .map(|why| (why.name().to_owned(), lost.of(why)))
            .into();
        for (kind, &count) in &self.skipped {
            let name = format!("{SKIPPED}{kind}");
            outcome.metrics.insert(name, count as f64);
        }
        outcome.wrong.clone_from(&self.failures);
        self.take_last_samples();
        let figure = |name: &str, window| self.sampled_figure(name, window);
        let ledger = &self.sim.ledger;
        ledger.judge(self.now(), self.scenario(), figure, outcome);
        if self.is_hunt() {
            self.report_coverage(outcome);
        } else {
            let unsent = ledger.nothing_sent(self.now());
            outcome.wrong.extend(unsent);
        }
        if let Some(violation) = &self.violation {
            outcome.verdict = Verdict::of(violation);
            outcome.wrong = vec![violation.into()];
        } else if !outcome.wrong.is_empty() {
            outcome.verdict = Verdict::Failed;
        }
    }

    fn report_coverage(&mut self, outcome: &mut Outcome) {
        for node in 0..self.sim.node_count() {
            self.sim.count_drops(node);
        }
        for ((kind, name), &times) in &self.sim.tap.reached {
            if times > 0 {
                outcome.situations.insert(format!("{kind}.{name}"), times);
            }
        }
        for name in &self.known {
            outcome.situations.insert(format!("known.{name}"), 1);
        }
    }

    fn into_film(mut self, outcome: &Outcome) -> Option<Film> {
        let trace = self.sim.tap.trace.take()?;
        let path = &self.sim.network.path;
        let mut film = Film::new(&self.run.setup, outcome, self.now(), &|node| {
            path.point(node)
        });
        film.trace = trace;
        film.told = self.sim.ledger.truth.all().cloned().collect();
        Arc::make_mut(&mut film.schedule).externals = self.sim.tap.externals;
        Some(film)
    }
}
