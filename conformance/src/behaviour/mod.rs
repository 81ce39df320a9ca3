//! Cases that judge what a node does, and compare no bytes. Spec: conformance, "Dialogues" and "Networks".
//!
//! | module | subject |
//! |---|---|
//! | `node` | the port's node, with its clock, disk and application |
//! | `dialogue` | that node and a few scripted peers |
//! | `network` | that node among real ones, in the simulator |

/// A table of cases: each function, with the rules that it checks.
/// `spec/tested.py` reads these tables too.
macro_rules! cases {
    ($area:literal, $profiles:literal; $($script:ident: $rules:literal,)+) => {
        &[$($crate::behaviour::Case {
            area: $area,
            profiles: $profiles,
            function: stringify!($script),
            rules: $rules,
            script: $script,
        }),+]
    };
}

mod dialogue;
mod network;
mod node;

use std::collections::BTreeSet;

use anyhow::Result;

use crate::book;
use crate::judge::{Diff, Status};
use crate::output::remark;
use crate::process::Process;
use crate::profile::Profile;
use crate::run::{Outcome, Support, Tally, now};
use dialogue::Dialogue;
use network::Network;
use node::{Miss, Node, Unsupported};

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;
/// The area of the dialogues that need thousands of envelopes, and so take seconds.
const FLOOD: &str = "flood";

/// What surrounds the node in a case.
trait Setting: Sized + 'static {
    const CASES: &[&[Case<Self>]];
    const SPEC_REF: &str;

    fn around(node: Node) -> Self;
    fn into_node(self) -> Node;
}

struct Case<S> {
    area: &'static str,
    /// The profiles that it belongs to, separated by spaces.
    profiles: &'static str,
    function: &'static str,
    rules: &'static str,
    script: fn(&mut S) -> Result<()>,
}

impl<S> Case<S> {
    fn name(&self) -> String {
        format!("{}-{}", self.area, self.function.replace('_', "-"))
    }

    fn belongs_to(&self, profile: Profile) -> bool {
        let mut names = self.profiles.split_whitespace();
        names.any(|name| name == profile.name())
    }

    fn rules(&self) -> Vec<String> {
        self.rules.split_whitespace().map(str::to_owned).collect()
    }
}

/// What should have happened, and the rule that was probably broken.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{rule}: {expected}")]
struct Violation {
    rule: &'static str,
    expected: String,
    scope: Scope,
}

/// Whom an expectation binds.
#[derive(Clone, Copy, Debug)]
enum Scope {
    EveryNode,
    /// Every node, unless its rule is tuning.
    ByRule,
    /// Only a node with the reference's tuning.
    Tuning,
}

impl Violation {
    fn is_tuning(&self) -> bool {
        match self.scope {
            Scope::EveryNode => false,
            Scope::ByRule => book::is_tuning(self.rule),
            Scope::Tuning => true,
        }
    }

    fn diff(&self, timeline: &str) -> Diff {
        Diff::new(
            format!("probably {}", self.rule),
            &self.expected,
            format!("this:{timeline}"),
        )
    }
}

/// Lets a case go on after a check that a node with other tuning may miss.
trait OrNote<T> {
    /// Notes such a miss instead of returning it. The rest of the case then has to hold for any tuning.
    /// Where it cannot, the miss is returned, which leaves the run incomplete.
    fn or_note(self, node: &mut Node) -> Result<T>;
}

impl<T: Default> OrNote<T> for Result<T> {
    fn or_note(self, node: &mut Node) -> Self {
        self.or_else(|error| {
            let miss = tuning_miss(&error).cloned().ok_or(error)?;
            node.note_miss(miss);
            Ok(T::default())
        })
    }
}

/// The violation behind an error, if other tuning explains it.
fn tuning_miss(error: &anyhow::Error) -> Option<&Violation> {
    let violation = error.downcast_ref::<Violation>()?;
    violation.is_tuning().then_some(violation)
}

fn check(rule: &'static str, holds: bool, expected: &str) -> Result<()> {
    require(rule, holds.then_some(()), expected)
}

/// A check that depends on a tuning value without a bound on that side.
fn check_tuning(rule: &'static str, holds: bool, expected: &str) -> Result<()> {
    require_of(Scope::Tuning, rule, holds.then_some(()), expected)
}

/// A check of what even the bound of a tuning rule demands.
fn check_always(rule: &'static str, holds: bool, expected: &str) -> Result<()> {
    require_of(Scope::EveryNode, rule, holds.then_some(()), expected)
}

fn require<T>(rule: &'static str, found: Option<T>, expected: &str) -> Result<T> {
    require_of(Scope::ByRule, rule, found, expected)
}

fn require_of<T>(scope: Scope, rule: &'static str, found: Option<T>, expected: &str) -> Result<T> {
    let expected = expected.to_owned();
    found.ok_or_else(|| {
        Violation {
            rule,
            expected,
            scope,
        }
        .into()
    })
}

fn all<S: Setting>() -> impl Iterator<Item = &'static Case<S>> {
    S::CASES.iter().copied().flatten()
}

/// The section and the rules of the case with this name.
pub(crate) fn citations(name: &str) -> Option<(&'static str, Vec<String>)> {
    fn among<S: Setting>(name: &str) -> Option<(&'static str, Vec<String>)> {
        let case = all::<S>().find(|case| case.name() == name)?;
        Some((S::SPEC_REF, case.rules()))
    }
    among::<Dialogue>(name).or_else(|| among::<Network>(name))
}

pub(crate) fn run_dialogues(tally: &mut Tally<'_>, seed: u64) {
    run(all::<Dialogue>().filter(|it| it.area != FLOOD), tally, seed);
}

fn floods() -> impl Iterator<Item = &'static Case<Dialogue>> {
    all::<Dialogue>().filter(|it| it.area == FLOOD)
}

/// Runs the floods and the networks.
pub(crate) fn run_long_cases(tally: &mut Tally<'_>, seed: u64) {
    run(floods(), tally, seed);
    run(all::<Network>(), tally, seed);
}

pub(crate) fn count_long_cases(profile: Profile) -> usize {
    let floods = floods().filter(|case| case.belongs_to(profile));
    let networks = all::<Network>().filter(|case| case.belongs_to(profile));
    floods.count() + networks.count()
}

fn run<S: Setting>(
    cases: impl Iterator<Item = &'static Case<S>>,
    tally: &mut Tally<'_>,
    seed: u64,
) {
    let plan = tally.plan;
    let mut process = None;
    for case in cases.filter(|it| it.belongs_to(plan.profile)) {
        let name = case.name();
        let area = format!("behaviour, {}", case.area);
        if !tally.admits(plan.names(&name) || plan.names_area(&area)) {
            continue;
        }
        let mut outcome = Outcome {
            case: name.clone(),
            area,
            comment: format!("seed {seed}"),
            spec_ref: S::SPEC_REF.to_owned(),
            rules: case.rules(),
            status: Status::Unsupported,
            diff: None,
        };
        let begun = now();
        let mut support = Support::Expected;
        if tally.is_claimed() {
            // A case that was played is unsupported only for its capacities.
            support = Support::Optional;
            let started = process.take().map_or_else(|| plan.start(), Ok);
            match started {
                Ok(started) => process = play(case, started, seed, &mut outcome, tally),
                Err(fault) => judge(&fault.into(), "", &mut outcome),
            }
        }
        let status = tally.add(outcome, support);
        let took = begun.elapsed().as_secs();
        if took > 0 {
            remark!("{name}: {}, {took} s", status.word());
        }
    }
}

/// Returns the process if it can play the next case.
fn play<S: Setting>(
    case: &Case<S>,
    process: Process,
    seed: u64,
    outcome: &mut Outcome,
    tally: &mut Tally<'_>,
) -> Option<Process> {
    let label = format!("{seed:x} {}", case.function);
    let mut setting = S::around(Node::new(process, tally.plan.profile, &label));
    let result = (case.script)(&mut setting);
    let mut node = setting.into_node();
    if let Some(miss) = result.as_ref().err().and_then(tuning_miss) {
        tally.leave_unfinished(&outcome.case, miss.rule);
    }
    match result.or_note(&mut node) {
        Ok(()) => judge_tuning(&node.misses, outcome),
        Err(error) => judge(&error, &node.timeline(), outcome),
    }
    Some(node.process).filter(Process::is_usable)
}

/// For a case without a failure. It shows the first miss, and names the rules of all.
fn judge_tuning(misses: &[Miss], outcome: &mut Outcome) {
    let Some(first) = misses.first() else {
        outcome.status = Status::Pass;
        return;
    };
    let rules = BTreeSet::from_iter(misses.iter().map(|it| it.violation.rule));
    outcome.status = Status::NonStrict;
    outcome.rules = rules.into_iter().map(str::to_owned).collect();
    outcome.diff = Some(first.violation.diff(&first.timeline));
}

fn judge(error: &anyhow::Error, timeline: &str, outcome: &mut Outcome) {
    outcome.status = Status::Fail;
    outcome.diff = Some(if let Some(violation) = error.downcast_ref::<Violation>() {
        outcome.rules = vec![violation.rule.to_owned()];
        violation.diff(timeline)
    } else if error.is::<Unsupported>() {
        outcome.status = Status::Unsupported;
        Diff::new("unsupported", "a node", error)
    } else {
        Diff::new("the port", "an answer", format!("{error:#}{timeline}"))
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_case_names_only_profiles_with_a_node() {
        let dialogues = all::<Dialogue>().map(|case| case.profiles);
        let networks = all::<Network>().map(|case| case.profiles);
        for name in dialogues.chain(networks).flat_map(str::split_whitespace) {
            assert!(name.parse().is_ok_and(Profile::has_node), "{name}");
        }
    }
}
