//! Measures the reach, hops and redundancy of broadcasts, also just after a mass crash.

use crate::draw::Stream;
use crate::load::Loaded;
use crate::scenario::ScenarioError;
use crate::time::Span;
use crate::world::{ChosenWorld, Said};

/// From one broadcast to the next: all have heard it by then.
const PAUSE: Span = Span::from_secs(2);

/// The results of a series of broadcasts.
#[derive(Clone, Copy, Debug)]
pub(super) struct Round {
    /// The share of those that were up and heard it.
    pub(super) reached: f64,
    /// Copies sent per first reception, minus one.
    pub(super) redundancy: f64,
    /// Nodes on the longest path.
    pub(super) last_hop: f64,
    /// Milliseconds until the last node heard it, the longest of all.
    pub(super) took_ms: f64,
}

/// A network with occasional broadcasts.
#[derive(Clone)]
pub(super) struct Hall {
    world: ChosenWorld,
    draws: Stream,
}

impl Hall {
    /// The scenario's network at the end of its warm-up.
    pub(super) fn new(loaded: &Loaded, seed: u64) -> Result<Self, ScenarioError> {
        let setup = loaded.setup(seed)?;
        let world = setup.build().map_err(|_| ScenarioError {
            file: loaded.scenario.scenario.name.clone(),
            line: 1,
            problem: "the latency file was not read".to_owned(),
            remedy: "name one that is there".to_owned(),
            absent: true,
        })?;
        let draws = Stream::new(seed, "who speaks");
        let mut hall = Self { world, draws };
        hall.wait(loaded.scenario.scenario.warmup);
        Ok(hall)
    }

    /// Time passes.
    pub(super) fn wait(&mut self, span: Span) {
        let until = self.world.now().plus(span);
        self.world.run(until);
    }

    fn anybody(&mut self) -> u32 {
        let nodes = self.world.members().len() as u64;
        loop {
            let node = self.draws.below(nodes) as usize;
            if self
                .world
                .members()
                .get(node)
                .is_some_and(|it| it.core().is_some())
            {
                return u32::try_from(node).unwrap_or(0);
            }
        }
    }

    /// Crashes this share of the nodes at once.
    pub(super) fn crash(&mut self, count: u32) {
        for _ in 0..count {
            let node = self.anybody();
            self.world.crash(node);
        }
    }

    /// This many nodes broadcast in turn.
    pub(super) fn broadcasts(&mut self, count: usize) -> Round {
        let first = self.world.said().len();
        let before = self.world.checks().tally.spent.broadcasts;
        for _ in 0..count {
            let node = self.anybody();
            self.world.tell_all(node);
            self.wait(PAUSE);
        }
        let copies = self.world.checks().tally.spent.broadcasts - before;
        let said = self.world.said().get(first..).unwrap_or_default();
        let sum = |of: fn(&Said) -> u32| said.iter().map(|it| u64::from(of(it))).sum::<u64>();
        let heard = sum(|it| it.heard).max(1) as f64;
        let hops = said.iter().map(|it| it.last_hop).max();
        let took = said.iter().map(|it| it.took.0).max();
        Round {
            reached: heard / sum(|it| it.others).max(1) as f64,
            redundancy: copies as f64 / heard - 1.0,
            last_hop: f64::from(hops.unwrap_or(0)),
            took_ms: took.unwrap_or(0) as f64 / 1e6,
        }
    }
}
