//! Tries smaller setups in parallel, by delta debugging (Zeller and Hildebrandt, 2002).

use std::collections::BTreeSet;
use std::hash::Hasher;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use siphasher::sip128::{Hasher128, SipHasher13};

use super::nodes::joined;
use super::{Options, Predicate, Progress};
use crate::repro::{Expect, Repro};
use crate::run::Outcome;
use crate::world::Setup;

/// What is known so far.
pub(super) struct Hunt<'a> {
    pub(super) predicate: Predicate,
    pub(super) best: Setup,
    pub(super) outcome: Outcome,
    pub(super) options: &'a Options<'a>,
    pub(super) stage: &'static str,
    pub(super) probes: u64,
    /// If the original network is disconnected, smaller ones may be too.
    in_parts: bool,
    /// Setups known to pass. Failing ones are adopted at once.
    cache: BTreeSet<u128>,
    begun: Instant,
}

/// The budget is measured in real time.
#[expect(
    clippy::disallowed_methods,
    reason = "decides how long is searched, and nothing in any run"
)]
pub(super) fn now() -> Instant {
    Instant::now()
}

/// An approximate fingerprint of the run that a setup produces.
fn fingerprint(setup: &Setup) -> u128 {
    let repro = Repro {
        seed: setup.seed,
        expect: Expect::BLANK,
        scenario: setup.scenario.clone(),
        schedule: setup.schedule.clone(),
        absent: setup.absent.clone(),
        table: None,
    };
    let mut hasher = SipHasher13::new();
    hasher.write(repro.to_string().as_bytes());
    hasher.finish128().as_u128()
}

impl<'a> Hunt<'a> {
    pub(super) fn new(
        setup: Setup,
        outcome: Outcome,
        predicate: Predicate,
        options: &'a Options<'a>,
    ) -> Self {
        Self {
            in_parts: !joined(&setup),
            predicate,
            best: setup,
            outcome,
            options,
            stage: "begin",
            probes: 0,
            cache: BTreeSet::new(),
            begun: now(),
        }
    }

    /// Real seconds since the beginning.
    pub(super) fn seconds(&self) -> f64 {
        now().duration_since(self.begun).as_secs_f64()
    }

    /// No more may be tried.
    pub(super) fn over(&self) -> bool {
        now().duration_since(self.begun) >= self.options.budget
            || self
                .options
                .stop
                .is_some_and(|stop| stop.load(Ordering::Relaxed))
    }

    /// Adopts the first of `count` setups that fails the same way, and returns its index. The result does not depend
    /// on how many run in parallel.
    pub(super) fn first(
        &mut self,
        count: usize,
        make: &(dyn Fn(usize) -> Option<Setup> + Sync),
    ) -> Option<usize> {
        loop {
            let (at, setup, outcome) = self.search(count, make)?;
            if self.options.another.is_some_and(|another| another(&setup)) {
                // Known now, so it is skipped.
                self.cache.insert(fingerprint(&setup));
                continue;
            }
            self.best = setup;
            self.outcome = outcome;
            if let Some(better) = self.options.better {
                better(&self.best, &self.outcome);
            }
            self.tell();
            return Some(at);
        }
    }

    /// The first of `count` setups that fails the same way.
    fn search(
        &mut self,
        count: usize,
        make: &(dyn Fn(usize) -> Option<Setup> + Sync),
    ) -> Option<(usize, Setup, Outcome)> {
        let next = AtomicUsize::new(0);
        let least = AtomicUsize::new(usize::MAX);
        let found: Mutex<Option<(usize, Setup, Outcome)>> = Mutex::new(None);
        let failed: Mutex<Vec<u128>> = Mutex::new(Vec::new());
        let this = &*self;
        let work = || {
            loop {
                let at = next.fetch_add(1, Ordering::SeqCst);
                // Setups before the one found still run to completion.
                if at >= count || at > least.load(Ordering::SeqCst) || this.over() {
                    break;
                }
                let Some(setup) = make(at).filter(|setup| this.makes_sense(setup)) else {
                    continue;
                };
                let print = fingerprint(&setup);
                if this.cache.contains(&print) {
                    continue;
                }
                let outcome = this.predicate.play(&setup);
                let holds = this.predicate.holds(&outcome);
                if holds {
                    least.fetch_min(at, Ordering::SeqCst);
                    let mut found = found.lock().unwrap_or_else(PoisonError::into_inner);
                    if found.as_ref().is_none_or(|(known, _, _)| at < *known) {
                        *found = Some((at, setup, outcome));
                    }
                }
                // A hit is counted, but not cached.
                let print = if holds { 0 } else { print };
                failed
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .push(print);
                this.tell();
            }
        };
        let jobs = self.options.jobs.clamp(1, count.max(1));
        if jobs == 1 {
            work();
        } else {
            std::thread::scope(|scope| {
                for _ in 0..jobs {
                    scope.spawn(work);
                }
            });
        }
        let played = failed.into_inner().unwrap_or_else(PoisonError::into_inner);
        self.probes += played.len() as u64;
        self.cache.extend(played);
        found.into_inner().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether a failure of this setup is meaningful. Not reaching a disconnected node is not.
    fn makes_sense(&self, setup: &Setup) -> bool {
        self.in_parts || !self.predicate.is_slowness() || joined(setup)
    }

    /// Tries one setup.
    pub(super) fn one(&mut self, setup: Option<Setup>) -> bool {
        setup.is_some_and(|setup| self.first(1, &|_| Some(setup.clone())).is_some())
    }

    fn tell(&self) {
        if let Some(progress) = self.options.progress {
            progress(&Progress {
                stage: self.stage,
                probes: self.probes,
                externals: self.best.schedule.externals.len(),
                nodes: self.best.scenario.topology.nodes as usize - self.best.absent.len(),
                seconds: self.seconds(),
            });
        }
    }

    /// Delta debugging: removes as many of `items` as possible. `make` builds the setup for a selection. Complements
    /// are tried at every granularity, but subsets only as halves. A tenth of a run rarely fails, and costs as much
    /// as nine tenths.
    pub(super) fn ddmin<T: Clone + Sync>(
        &mut self,
        items: Vec<T>,
        make: &(dyn Fn(&[T]) -> Option<Setup> + Sync),
    ) -> Vec<T> {
        let mut kept = items;
        let mut chunks = 1;
        let mut cursor = 0;
        while !kept.is_empty() && !self.over() {
            chunks = chunks.clamp(1, kept.len());
            let bound = |chunk: usize| kept.len() * chunk / chunks;
            let without = |at: usize| -> Vec<T> {
                let chunk = (at + cursor) % chunks;
                let (head, tail) = (kept.get(..bound(chunk)), kept.get(bound(chunk + 1)..));
                [head.unwrap_or_default(), tail.unwrap_or_default()].concat()
            };
            match self.first(chunks, &|at| make(&without(at))) {
                Some(at) => {
                    let chunk = (at + cursor) % chunks;
                    kept = without(at);
                    // Resume with the next one, since the earlier ones did not help.
                    chunks = (chunks - 1).max(1);
                    cursor = chunk % chunks;
                }
                None if chunks >= kept.len() => break,
                None => {
                    chunks *= 2;
                    cursor = 0;
                }
            }
        }
        kept
    }
}
