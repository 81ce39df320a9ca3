//! Loads a scenario and prepares runs of it. The command line and the Python module both use this.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Context;

use crate::net::latency::Table;
use crate::play::Run;
use crate::run::{Outcome, QueueKind};
use crate::scenario::error::Bad;
use crate::scenario::model::{Latency, Pattern, SuiteKind};
use crate::scenario::vary::{self, Setting};
use crate::scenario::{
    CarrierEntry, EngineOptions, Event, Files, Fleet, HuntOptions, HybridOptions, NodeEntry,
    PathEntry, Plan, Scenario, ScenarioError, Schedule, SessionsEntry,
};
use crate::world::{Restores, Setup};

/// A scenario, read once, for any number of seeds.
#[derive(Debug)]
pub struct Loaded {
    /// The scenario.
    pub scenario: Arc<Scenario>,
    /// The data files it names.
    pub files: Files,
    table: Arc<Table>,
    /// What errors call its file.
    name: String,
    /// The file and the keys and values of `--set`, in which errors are located.
    text: String,
    settings: Vec<(String, String)>,
    engine: Option<EngineOptions>,
    events: Vec<Event>,
    nodes: Vec<NodeEntry>,
    paths: Vec<PathEntry>,
    carriers: Vec<CarrierEntry>,
    sessions: Vec<SessionsEntry>,
    fleet: Option<Fleet>,
    hybrid: Option<HybridOptions>,
    pub(crate) hunt: Option<HuntOptions>,
}

impl Loaded {
    /// Reads and checks a scenario file and its data files. `suite` overrides the scenario's suite,
    /// except that whole engines always run the real one.
    ///
    /// # Errors
    /// A file cannot be read, or is wrong.
    pub fn new(path: &Path, suite: Option<SuiteKind>) -> anyhow::Result<Self> {
        let text = read_text(path)?;
        Ok(Self::of_text(
            &text,
            &path.display().to_string(),
            None,
            suite,
        )?)
    }

    /// Parses and checks a scenario's text. Errors use `name` as its file name. Data files are looked for in `data`, or
    /// beside `name` without it, and then in the directory `TOM_SIM_DATA`.
    ///
    /// # Errors
    /// The text is invalid, or a file that it names is.
    pub fn of_text(
        text: &str,
        name: &str,
        data: Option<&Path>,
        suite: Option<SuiteKind>,
    ) -> Result<Self, ScenarioError> {
        Self::with_settings(text, name, data, suite, &[])
    }

    /// Like [`of_text`](Self::of_text), once for each combination of values in `sets`. Each of those is a key and its
    /// values, such as `topology.loss=1%,5%`. The values become part of the scenario's name.
    ///
    /// # Errors
    /// A key is unknown, or the scenario is invalid with one of the combinations.
    pub fn variants(
        text: &str,
        name: &str,
        data: Option<&Path>,
        suite: Option<SuiteKind>,
        sets: &[String],
    ) -> Result<Vec<Self>, ScenarioError> {
        let mut variants = Vec::new();
        for settings in vary::combinations(sets).map_err(|bad| bad.at("--set", 1))? {
            let variant = Self::with_settings(text, name, data, suite, &settings);
            variants.push(variant.map_err(|error| naming(&settings, error))?);
        }
        Ok(variants)
    }

    fn with_settings(
        text: &str,
        name: &str,
        data: Option<&Path>,
        suite: Option<SuiteKind>,
        settings: &[Setting<'_>],
    ) -> Result<Self, ScenarioError> {
        // Data files are found beside the scenario, so treat it as if it were in the given directory.
        let place = data.map_or_else(|| PathBuf::from(name), |dir| dir.join("scenario.toml"));
        let called = place.display().to_string();
        let renamed = |mut error: ScenarioError| {
            if error.file == called {
                name.clone_into(&mut error.file);
            }
            error
        };
        let Plan {
            mut scenario,
            engine,
            events,
            nodes,
            paths,
            carriers,
            sessions,
            hybrid,
            hunt,
            fleet,
        } = Plan::parse_with(text, &called, settings).map_err(renamed)?;
        if let (Some(suite), None) = (suite, engine) {
            scenario.scenario.suite = suite;
        }
        let files = Files::of(&place);
        let table = table(&scenario, &files)?;
        Ok(Self {
            scenario: Arc::new(scenario),
            files,
            table: Arc::new(table),
            name: name.to_owned(),
            text: text.to_owned(),
            settings: settings
                .iter()
                .map(|setting| (setting.key.to_owned(), setting.value.to_owned()))
                .collect(),
            engine,
            events,
            nodes,
            paths,
            carriers,
            sessions,
            hybrid,
            hunt,
            fleet,
        })
    }

    /// Everything that the scenario's file says.
    #[must_use]
    pub fn plan(&self) -> Plan {
        Plan {
            scenario: (*self.scenario).clone(),
            engine: self.engine,
            events: self.events.clone(),
            nodes: self.nodes.clone(),
            paths: self.paths.clone(),
            carriers: self.carriers.clone(),
            sessions: self.sessions.clone(),
            hybrid: self.hybrid.clone(),
            fleet: self.fleet.clone(),
            hunt: self.hunt.clone(),
        }
    }

    /// Runs the scenario with this seed: with whole engines if it has the table `[engine]`, and otherwise with cores.
    ///
    /// # Errors
    /// A data file cannot be read, or there are too many events. Or the run would not do what the file says, such as
    /// with traffic that draws no message or that its nodes refuse.
    pub fn run(&self, seed: u64, queue: QueueKind) -> Result<Outcome, ScenarioError> {
        Ok(self.prepare(seed)?.play(queue, &|_| {}))
    }

    /// Draws the schedule of a seed, and checks it.
    pub(crate) fn prepare(&self, seed: u64) -> Result<Run, ScenarioError> {
        let plan = self.plan_for(seed);
        let schedule = plan.expand(seed, &self.files)?;
        let settings: Vec<_> = self
            .settings
            .iter()
            .map(|(key, value)| Setting { key, value })
            .collect();
        plan.check_run(&schedule, &self.text, &self.name, &settings)
            .map_err(|error| naming(&settings, error))?;
        let mut setup = self.setup_of(seed, schedule);
        setup.scenario = Arc::new(plan.scenario.clone());
        Run::new(setup, plan, &self.files)
    }

    /// The plan that a seed plays. A hunt without events draws it.
    pub(crate) fn plan_for(&self, seed: u64) -> Plan {
        if self.hunt.is_some() && self.events.is_empty() {
            crate::hunt::draw(self.plan(), seed)
        } else {
            self.plan()
        }
    }

    /// Whether a [`Setup`] holds all of it.
    pub(crate) const fn fits_setup(&self) -> bool {
        self.engine.is_none()
            && self.hybrid.is_none()
            && self.fleet.is_none()
            && self.events.is_empty()
    }

    /// Scales the scenario to this number of nodes, if one is given.
    ///
    /// # Errors
    /// The scenario is invalid with this many nodes.
    pub fn of_size(mut self, nodes: Option<u32>) -> Result<Self, ScenarioError> {
        if let Some(nodes) = nodes {
            let mut plan = self.plan();
            let scenario = &mut plan.scenario;
            let before = u64::from(scenario.topology.nodes.max(1));
            for traffic in &mut scenario.traffic {
                // Each node keeps its number of correspondents.
                if let Pattern::Conversations { pairs, .. } = &mut traffic.pattern {
                    let scaled = u64::from(*pairs) * u64::from(nodes) / before;
                    *pairs = u32::try_from(scaled).unwrap_or(u32::MAX).max(1);
                }
            }
            scenario.topology.nodes = nodes;
            if plan.fleet.is_some() {
                scenario.profile.clear();
            }
            let name = format!("{} with {nodes} nodes", scenario.scenario.name);
            self.scenario = Arc::new(Plan::parse_text(&plan.to_toml(), &name)?.scenario);
        }
        Ok(self)
    }

    /// Adds restores to its events.
    pub(crate) fn with_restores(mut self, restores: &[Restores]) -> anyhow::Result<Self> {
        let is_supported = restores.is_empty() || self.engine.is_none();
        anyhow::ensure!(
            is_supported,
            "whole engines cannot be restored; leave out --restore"
        );
        self.events
            .extend(restores.iter().copied().map(Event::from));
        Ok(self)
    }

    /// Multiplies the rates of `uniform` and `friends` traffic.
    #[must_use]
    pub fn busier(mut self, times: f64) -> Self {
        let mut scenario = (*self.scenario).clone();
        for traffic in &mut scenario.traffic {
            if let Pattern::Uniform { per_hour } | Pattern::Friends { per_hour, .. } =
                &mut traffic.pattern
            {
                *per_hour *= times;
            }
        }
        self.scenario = Arc::new(scenario);
        self
    }

    /// Prepares a run with this seed.
    ///
    /// # Errors
    /// A data file cannot be read, or there are too many events. Or the file has `[engine]`,
    /// `[hybrid]` or `[[event]]`, which only [`run`](Self::run) plays.
    pub fn setup(&self, seed: u64) -> Result<Setup, ScenarioError> {
        if !self.fits_setup() {
            let problem = "a `Setup` cannot hold [engine], [fleet], [hybrid] or [[event]]";
            return Err(Bad::new(problem, "play it with `Loaded::run`").at(&self.name, 1));
        }
        Ok(self.prepare(seed)?.setup)
    }

    /// Prepares a run with a given schedule.
    #[must_use]
    pub fn setup_of(&self, seed: u64, schedule: Schedule) -> Setup {
        Setup::new(
            Arc::clone(&self.scenario),
            Arc::new(schedule),
            seed,
            Arc::clone(&self.table),
        )
    }
}

/// Adds the values of `--set` to an error, since the file's line may show others.
fn naming(settings: &[Setting<'_>], mut error: ScenarioError) -> ScenarioError {
    if !settings.is_empty() {
        error.problem = vary::label(&format!("{},", error.problem), settings);
    }
    error
}

/// Reads a text file as editors save it.
pub(crate) fn read_text(path: &Path) -> anyhow::Result<String> {
    let name = path.display().to_string();
    let bytes = std::fs::read(path).with_context(|| format!("{name}: cannot be read"))?;
    let not_text =
        |line| Bad::new("this is not text in UTF-8 or UTF-16", "convert it").at(&name, line);
    Ok(tom_host::text::decode(&bytes).map_err(|error| not_text(error.line))?)
}

/// The content of the latency file a scenario names.
pub(crate) fn table(scenario: &Scenario, files: &Files) -> Result<Table, ScenarioError> {
    Ok(match &scenario.topology.latency {
        Latency::Constant(_) | Latency::Uniform(..) | Latency::Plane { .. } => Table::None,
        Latency::Coordinates { file } => Table::Coordinates(files.points(file)?.to_vec()),
        Latency::Matrix { file } => {
            let matrix = files.matrix(file)?;
            let row = |from: usize| {
                let cell = |to| Some(matrix.rtt(from, to) as f32);
                (0..matrix.size).map(cell).collect()
            };
            Table::Matrix((0..matrix.size).map(row).collect())
        }
    })
}

/// The suite with this name.
///
/// # Errors
/// The name is unknown. The error lists the valid ones.
pub fn suite(name: &str) -> Result<SuiteKind, String> {
    match name {
        "real" => Ok(SuiteKind::Real),
        "real-memo" => Ok(SuiteKind::RealMemo),
        "sim-fast" => Ok(SuiteKind::SimFast),
        _ => Err("one of real, real-memo, sim-fast".to_owned()),
    }
}
