//! A [`Sim`] that starts from a scenario, and the tables and the view of any.

use std::sync::Arc;

use crate::load::Loaded;
use crate::parallel::threads_for;
use crate::play;
use crate::report::{Film, page};
use crate::run::Outcome;
use crate::scenario::{Scenario, Schedule};
use crate::sim::{Error, Sim};
use crate::tables::Tables;
use crate::time::Span;
use crate::trace::Trace;
use crate::world::Setup;

impl Sim {
    /// The nodes of a scenario of whole engines, at its first moment. As time passes, its joins, sessions, faults and
    /// traffic happen beside what your own code does. Without that, it is the run of `tom-sim run`.
    ///
    /// ```
    /// use tom_sim::load::Loaded;
    /// use tom_sim::sim::Sim;
    /// use tom_sim::time::Span;
    ///
    /// let text = "scenario = { schema = 3, name = 'three', duration = '1min' }\ntopology.nodes = 3";
    /// let mut sim = Sim::from_scenario(&Loaded::of_text(text, "three.toml", None, None)?, 1)?;
    /// sim.send(1, 2, b"hello")?;
    /// sim.run_for(Span::from_secs(60))?;
    /// assert!(sim.tables().messages.to_csv().contains("proven"));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    /// The scenario has bare cores, or cannot be run with this seed.
    pub fn from_scenario(scenario: &Loaded, seed: u64) -> Result<Self, Error> {
        let run = scenario
            .prepare(seed)
            .map_err(|why| Error::Impossible(why.to_string()))?;
        if run.plan.engine.is_none() {
            let why =
                "this scenario has bare cores; for whole engines, write `schema = 3` in [scenario]";
            return Err(Error::Impossible(why.to_owned()));
        }
        Ok(play::accompany(&run))
    }

    /// Lets time pass, and drops the events for your code, also those that wait. A large network uses all cores.
    ///
    /// # Errors
    /// The first [violation](Error::Violation). The time passes all the same.
    pub fn run_for(&mut self, span: Span) -> Result<(), Error> {
        let until = self.now().plus(span);
        self.start_threads(threads_for(self.node_count()))?;
        let result = self.run_unwatched(until);
        self.end_threads();
        result
    }

    /// Records the run from now on, for [`view`](Self::view). Beyond `limit` entries, early packets make room.
    pub fn record(&mut self, limit: usize) {
        self.begin_trace(Trace::of_story(limit));
    }

    /// The result so far, with the verdict on the scenario's assertions.
    pub fn outcome(&mut self) -> Outcome {
        self.setup_and_outcome().1
    }

    /// The messages, nodes and metrics so far.
    pub fn tables(&mut self) -> Tables {
        Tables::new(&self.outcome(), Some(self))
    }

    /// What has been [recorded](Self::record), as an HTML page with a map, a time slider and each message's path.
    ///
    /// # Errors
    /// Nothing is being recorded.
    pub fn view(&mut self) -> Result<String, Error> {
        let (setup, outcome) = self.setup_and_outcome();
        let film = Film::of_engines(&setup, &outcome, self);
        let film = film.ok_or_else(|| {
            Error::Impossible("nothing is recorded; call `record` first".to_owned())
        })?;
        page(&film).map_err(|why| Error::Impossible(why.to_string()))
    }

    fn setup_and_outcome(&mut self) -> (Setup, Outcome) {
        if let Some((run, outcome)) = play::outcome_so_far(self) {
            return (run.setup, outcome);
        }
        let mut scenario = Scenario::default();
        "own application".clone_into(&mut scenario.scenario.name);
        scenario.scenario.duration = Span(self.now().0);
        let schedule = Schedule {
            externals: Vec::new(),
            profiles: Vec::new(),
            links: Vec::new(),
            phases: Vec::new(),
        };
        let setup = Setup::new(
            Arc::new(scenario),
            Arc::new(schedule),
            self.seed(),
            Arc::default(),
        );
        let outcome = play::outcome_without_script(self, &setup);
        (setup, outcome)
    }
}
