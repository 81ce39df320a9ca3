//! Shrinks a run that has whole engines, hybrid encryption or events. It needs no copy of a node: each probe is a new
//! run with something deleted.

use std::sync::Arc;
use std::time::{Duration, Instant};

use super::{NoFailure, hunt::now, nodes_of};
use crate::play::Run;
use crate::repro::moment;
use crate::run::{Outcome, QueueKind, Verdict};
use crate::scenario::model::{Profile, Topology};
use crate::scenario::{Action, Event, Plan};
use crate::time::Span;

/// What is left of a failure.
pub(crate) struct Smallest {
    pub(crate) run: Run,
    pub(crate) outcome: Outcome,
    pub(crate) probes: u64,
    /// False if time ran out.
    pub(crate) is_done: bool,
}

/// A failure's first words without their numbers, which shrinking changes.
pub(crate) fn signature(outcome: &Outcome) -> Option<String> {
    let wrong = outcome.wrong.first()?;
    let words = wrong.detail.split(": from").next()?.split(' ');
    let words = words.filter(|word| !word.contains(|c: char| c.is_ascii_digit()));
    Some(format!(
        "{}: {}",
        wrong.what,
        Vec::from_iter(words).join(" ")
    ))
}

pub(crate) fn shrink_run(run: Run, budget: Duration) -> Result<Smallest, NoFailure> {
    let outcome = run.play(QueueKind::Wheel, &|_| {});
    let mut search = Search {
        signature: signature(&outcome).ok_or(NoFailure::Passed)?,
        begun: now(),
        budget,
        best: Smallest {
            run,
            outcome,
            probes: 0,
            is_done: true,
        },
    };
    loop {
        let before = search.size();
        search.cut_end();
        search.delete_events();
        search.simplify();
        if search.size() == before {
            return Ok(search.best);
        }
    }
}

struct Search {
    signature: String,
    begun: Instant,
    budget: Duration,
    best: Smallest,
}

impl Search {
    fn size(&self) -> [usize; 3] {
        let Run { plan, setup, .. } = &self.best.run;
        let nodes = plan.scenario.topology.nodes as usize;
        [plan.events.len(), setup.schedule.externals.len(), nodes]
    }

    /// Keeps a change if the run is still valid, and fails in the same way.
    fn attempt(&mut self, change: &dyn Fn(&mut Run)) -> bool {
        self.best.is_done &= now().duration_since(self.begun) < self.budget;
        if !self.best.is_done {
            return false;
        }
        let mut run = self.best.run.clone();
        change(&mut run);
        let is_same =
            run.plan == self.best.run.plan && run.setup.schedule == self.best.run.setup.schedule;
        if is_same || Plan::parse_text(&run.plan.to_toml(), "probe").is_err() {
            return false;
        }
        run.setup.scenario = Arc::new(run.plan.scenario.clone());
        self.best.probes += 1;
        let outcome = run.play(QueueKind::Wheel, &|_| {});
        let still_fails = signature(&outcome).as_ref() == Some(&self.signature);
        if still_fails {
            self.best.run = run;
            self.best.outcome = outcome;
        }
        still_fails
    }

    /// An assertion is judged at the end, and anything else stops the run.
    fn cut_end(&mut self) {
        let outcome = &self.best.outcome;
        let at = outcome.wrong.first().and_then(moment);
        let Some(at) = at.filter(|_| outcome.verdict != Verdict::Failed) else {
            return;
        };
        let end = Span::from_secs(at.as_secs() + 30);
        self.attempt(&|run| {
            let head = &mut run.plan.scenario.scenario;
            head.duration = head.duration.min(end);
            run.plan.events.retain(|event| event.at < end);
            let schedule = Arc::make_mut(&mut run.setup.schedule);
            schedule.externals.retain(|external| external.at.0 < end.0);
        });
    }

    fn delete_events(&mut self) {
        self.delete_chunks(self.size()[1], &|run, chunk| {
            let schedule = Arc::make_mut(&mut run.setup.schedule);
            schedule.externals.drain(chunk);
        });
        self.delete_chunks(self.size()[0], &|run, chunk| {
            for index in chunk.rev() {
                delete_event(&mut run.plan, index);
            }
        });
    }

    /// Tries ever smaller chunks of a list, from its end.
    fn delete_chunks(&mut self, mut len: usize, delete: &dyn Fn(&mut Run, std::ops::Range<usize>)) {
        let mut chunk = len.div_ceil(2);
        while chunk > 0 {
            let mut end = len;
            while end > 0 {
                let start = end.saturating_sub(chunk);
                let before: usize = self.size().iter().sum();
                self.attempt(&|run| delete(run, start..end));
                len -= before - self.size().iter().sum::<usize>();
                end = start;
            }
            chunk /= 2;
        }
    }

    fn simplify(&mut self) {
        for index in 0..self.best.run.plan.events.len() {
            self.attempt(&|run| {
                let event = &mut run.plan.events[index];
                event.times = None;
                event.apart = None;
            });
        }
        let usual = Topology::default();
        self.attempt(&|run| run.plan.scenario.topology.clock = usual.clock);
        self.attempt(&|run| run.plan.scenario.topology.bandwidth = usual.bandwidth);
        self.attempt(&|run| run.plan.scenario.topology.loss = usual.loss);
        self.attempt(&keep_first_profile);
        for index in (0..self.best.run.plan.nodes.len()).rev() {
            self.attempt(&|run| _ = run.plan.nodes.remove(index));
        }
        for index in (0..self.best.run.plan.carriers.len()).rev() {
            self.attempt(&|run| _ = run.plan.carriers.remove(index));
        }
        while self.attempt(&remove_last_node) {}
    }
}

fn delete_event(plan: &mut Plan, index: usize) {
    let Event { at, action, .. } = plan.events[index];
    // Without them nothing arrives, which is another failure.
    if matches!(action, Action::Join { .. } | Action::JoinAll { .. }) {
        return;
    }
    plan.events.remove(index);
    // Its time goes with it, or the nodes would run for days.
    if let Action::Pause { lasts } = action {
        let times = plan.events.iter_mut().map(|event| &mut event.at);
        for time in times.chain([&mut plan.scenario.scenario.duration]) {
            time.0 -= lasts.0.min(time.0.saturating_sub(at.0));
        }
    }
}

fn keep_first_profile(run: &mut Run) {
    let profiles = &mut run.plan.scenario.profile;
    if let Some(first) = profiles.first().cloned() {
        *profiles = vec![Profile {
            share: 1.0,
            ..first
        }];
        Arc::make_mut(&mut run.setup.schedule).profiles.fill(0);
    }
}

fn remove_last_node(run: &mut Run) {
    let schedule = Arc::make_mut(&mut run.setup.schedule);
    let last = run.plan.scenario.topology.nodes - 1;
    let mut named = schedule.externals.iter().flat_map(|it| nodes_of(&it.deed));
    if named.any(|node| node == last) {
        return;
    }
    run.plan.scenario.topology.nodes = last;
    schedule.profiles.truncate(last as usize);
    schedule.phases.truncate(last as usize);
    schedule.links.retain(|(a, b)| *a != last && *b != last);
    for event in &mut run.plan.events {
        if let Action::Group { people, .. } | Action::Subscribe { people, .. } = &mut event.action {
            *people = last.min(*people);
        }
    }
}
