//! Reads and checks a scenario file.

use std::path::Path;

use strum::VariantArray;
use toml::de::{DeTable, DeValue};

use super::defaults;
use super::error::{Bad, ScenarioError};
use super::files::find;
use super::format::{read, tree::Item};
use super::hunt::Drawn;
use super::model::{Churn, Latency, Pattern, Scenario, Shape, Size, SuiteKind, Transport};
use super::vary::{self, Setting};
use super::{Action, CapacityModel, Plan, Schedule, valid};

/// Parses and validates a scenario. `name` is its path. Data files are looked for beside it, then in
/// the directory `TOM_SIM_DATA`.
///
/// # Errors
/// The first thing that is wrong, with its line; `absent` when it is only that a data file is not
/// there. A file with `[engine]` or `[[event]]` needs [`Plan::parse`].
pub fn parse(text: &str, name: &str) -> Result<Scenario, ScenarioError> {
    let source = Source::new(text, name)?;
    let scenario = source.scenario()?;
    source.find_files(named_files(&scenario))?;
    Ok(scenario)
}

/// Reads a scenario without looking for the files it names.
pub(crate) fn parse_text(text: &str, name: &str) -> Result<Scenario, ScenarioError> {
    Source::new(text, name)?.scenario()
}

impl Plan {
    /// Parses and validates any scenario file. `name` is its path.
    ///
    /// # Errors
    /// As for [`parse()`].
    pub fn parse(text: &str, name: &str) -> Result<Self, ScenarioError> {
        Self::parse_with(text, name, &[])
    }

    /// Like [`Self::parse`], with values that replace the file's. They become part of the scenario's name.
    pub(crate) fn parse_with(
        text: &str,
        name: &str,
        settings: &[Setting<'_>],
    ) -> Result<Self, ScenarioError> {
        let source = Source::with(text, name, settings)?;
        let mut plan = source.plan()?;
        source.find_files(named_files(&plan.scenario))?;
        source.find_files(capacity_files(&plan))?;
        let head = &mut plan.scenario.scenario;
        head.name = vary::label(&head.name, settings);
        Ok(plan)
    }

    /// Checks that a run with this schedule does what the plan says. The other arguments are those it was parsed from.
    pub(crate) fn check_run(
        &self,
        schedule: &Schedule,
        text: &str,
        name: &str,
        settings: &[Setting<'_>],
    ) -> Result<(), ScenarioError> {
        let source = Source::with(text, name, settings)?;
        let is_written = |path: &str| source.get(path).is_ok();
        valid::run::check(self, schedule, &is_written)
            .map_err(|(path, bad)| source.error(&path, bad))
    }

    /// Reads a plan without looking for the files it names.
    pub(crate) fn parse_text(text: &str, name: &str) -> Result<Self, ScenarioError> {
        Source::new(text, name)?.plan()
    }
}

/// A file that is valid TOML.
struct Source<'a> {
    text: &'a str,
    name: &'a str,
    root: Item<'a>,
}

impl<'a> Source<'a> {
    fn new(text: &'a str, name: &'a str) -> Result<Self, ScenarioError> {
        let table = DeTable::parse(text).map_err(|error| {
            let line = line(text, error.span().map_or(0, |span| span.start));
            let problem = format!("this is not TOML: {}", error.message());
            Bad::new(problem, "correct this line, or the one before").at(name, line)
        })?;
        let root = Item::new(0..0, DeValue::Table(table.into_inner()));
        Ok(Self { text, name, root })
    }

    fn with(text: &'a str, name: &'a str, settings: &[Setting<'a>]) -> Result<Self, ScenarioError> {
        let mut source = Self::new(text, name)?;
        vary::apply(&mut source.root, settings).map_err(|bad| bad.at(name, 1))?;
        Ok(source)
    }

    fn plan(&self) -> Result<Plan, ScenarioError> {
        let mut plan =
            read::plan(&self.root).map_err(|(at, bad)| bad.at(self.name, line(self.text, at)))?;
        let lacks = |path| self.get(path).is_err();
        if lacks("topology.nodes") {
            return Err(self.error("topology", Bad::missing("[topology]", "nodes")));
        }
        if let Some(hunt) = plan.hunt.as_mut().filter(|_| plan.events.is_empty()) {
            let given = Drawn::VARIANTS.iter().filter(|part| !lacks(part.key()));
            hunt.given.get_or_insert_with(|| given.copied().collect());
        }
        self.complete_profiles(&mut plan.scenario);
        if plan.scenario.runs_native_nodes() {
            self.default_to_native_nodes(&mut plan);
        }
        let (head, topology) = (&mut plan.scenario.scenario, &mut plan.scenario.topology);
        if plan.engine.is_some() {
            if lacks("scenario.suite") {
                head.suite = SuiteKind::Real;
            }
            if lacks("topology.transport") {
                topology.transport = Transport::Noise;
            }
        } else if lacks("topology.shape") {
            topology.shape = defaults::shape(topology.nodes);
        }
        if let Some(fleet) = &plan.fleet {
            valid::plan::fleet(&plan, fleet).map_err(|(path, bad)| self.error(&path, bad))?;
            fleet.spell_out(&mut plan.scenario);
        }
        valid::plan::check(&plan).map_err(|(path, bad)| self.error(&path, bad))?;
        Ok(plan)
    }

    /// A profile inherits each key of `bandwidth` and `clock` that it does not set.
    fn complete_profiles(&self, scenario: &mut Scenario) {
        fn inherit<T>(is_lacking: bool, own: &mut T, general: T) {
            if is_lacking {
                *own = general;
            }
        }
        let (bandwidth, clock) = (scenario.topology.bandwidth, scenario.topology.clock);
        for (index, profile) in scenario.profile.iter_mut().enumerate() {
            let lacks = |key: &str| self.get(&format!("profile[{index}].{key}")).is_err();
            if let Some(own) = &mut profile.bandwidth {
                inherit(lacks("bandwidth.up"), &mut own.up, bandwidth.up);
                inherit(lacks("bandwidth.down"), &mut own.down, bandwidth.down);
                inherit(lacks("bandwidth.queue"), &mut own.queue, bandwidth.queue);
            }
            if let Some(own) = &mut profile.clock {
                inherit(lacks("clock.offset"), &mut own.offset_ms, clock.offset_ms);
                inherit(
                    lacks("clock.drift_ppm"),
                    &mut own.drift_ppm,
                    clock.drift_ppm,
                );
                inherit(lacks("clock.without"), &mut own.without, clock.without);
            }
        }
    }

    fn default_to_native_nodes(&self, plan: &mut Plan) {
        plan.engine.get_or_insert_default();
        let scenario = &mut plan.scenario;
        scenario.open.get_or_insert_default();
        scenario.profile = scenario.profiles();
        for (index, profile) in scenario.profile.iter_mut().enumerate() {
            if self.get(&format!("profile[{index}].size")).is_err() {
                profile.size = Size::Desktop;
            }
        }
        let mut actions = plan.events.iter().map(|event| event.action);
        let has_joins =
            actions.any(|it| matches!(it, Action::Join { .. } | Action::JoinAll { .. }));
        if !has_joins && self.get("topology.shape").is_err() {
            let seeds = scenario.topology.nodes.clamp(1, 3);
            scenario.topology.shape = Shape::Open { seeds };
        }
    }

    fn scenario(&self) -> Result<Scenario, ScenarioError> {
        if let Some(key) = read::PLAN_TABLES.iter().find(|key| self.get(key).is_ok()) {
            let problem = format!("a `Scenario` cannot hold [{key}]");
            return Err(self.error(key, Bad::new(problem, "read the file as a `Plan`")));
        }
        let scenario = self.plan()?.scenario;
        if scenario.runs_native_nodes() {
            let bad = Bad::new(
                "a `Scenario` has no whole engines",
                "read the file as a `Plan`",
            );
            return Err(self.error("scenario.schema", bad));
        }
        Ok(scenario)
    }

    fn find_files(&self, files: Vec<(String, &str)>) -> Result<(), ScenarioError> {
        for (path, file) in files {
            if find(Path::new(self.name), file).is_none() {
                let problem = format!("there is no file `{file}`");
                let remedy = "put it beside the scenario or into the directory TOM_SIM_DATA names";
                let mut error = self.error(&path, Bad::new(problem, remedy));
                error.absent = true;
                return Err(error);
            }
        }
        Ok(())
    }

    /// The value at a path such as `churn[0].at`, or else the nearest value around it.
    fn get(&self, path: &str) -> Result<&Item<'a>, &Item<'a>> {
        path.split(['.', '[']).try_fold(&self.root, |item, step| {
            match step.trim_end_matches(']').parse::<usize>() {
                Ok(index) => item.get_ref().get(index).ok_or(item),
                Err(_) => item.get_ref().get(step).ok_or(item),
            }
        })
    }

    fn error(&self, path: &str, bad: Bad) -> ScenarioError {
        let (Ok(item) | Err(item)) = self.get(path);
        bad.at(self.name, line(self.text, item.span().start))
    }
}

/// The line of a byte offset.
fn line(text: &str, at: usize) -> usize {
    text.bytes().take(at).filter(|b| *b == b'\n').count() + 1
}

/// All data files a scenario names, with the path of the key.
fn named_files(scenario: &Scenario) -> Vec<(String, &str)> {
    let mut files = Vec::new();
    match &scenario.topology.latency {
        Latency::Coordinates { file } | Latency::Matrix { file } => {
            files.push(("topology.latency.file".to_owned(), file.as_str()));
        }
        Latency::Constant(_) | Latency::Uniform(..) | Latency::Plane { .. } => {}
    }
    if let Shape::Contacts { file } = &scenario.topology.shape {
        files.push(("topology.shape.file".to_owned(), file.as_str()));
    }
    for (at, churn) in scenario.churn.iter().enumerate() {
        if let Churn::Trace { file } = churn {
            files.push((format!("churn[{at}].file"), file.as_str()));
        }
    }
    for (at, traffic) in scenario.traffic.iter().enumerate() {
        if let Pattern::Trace { file, .. } = &traffic.pattern {
            files.push((format!("traffic[{at}].file"), file.as_str()));
        }
    }
    files
}

/// The capacity traces that a plan names, with the path of the key.
fn capacity_files(plan: &Plan) -> Vec<(String, &str)> {
    let mut files = Vec::new();
    for (index, entry) in plan.paths.iter().enumerate() {
        for (key, capacity) in entry.capacities() {
            if let CapacityModel::Trace { file } = capacity {
                files.push((format!("path[{index}].{key}.file"), file.as_str()));
            }
        }
    }
    files
}
