//! Cases that judge what a node does, and compare no bytes. Spec: conformance, "Dialogues" and "Networks".
//!
//! | module | subject |
//! |---|---|
//! | `node` | the port's node, with its clock, disk and application |
//! | `dialogue` | that node and a few scripted peers |
//! | `network` | that node among real ones, in the simulator |

/// A table of cases: each function, with the rules that it checks.
macro_rules! cases {
    ($area:literal, $needs:literal; $($script:ident: $rules:literal,)+) => {
        &[$($crate::behaviour::Case {
            area: $area,
            needs: $needs,
            function: stringify!($script),
            rules: $rules,
            script: $script,
        }),+]
    };
}

mod dialogue;
mod network;
mod node;

use anyhow::Result;

use crate::judge::{Diff, Status};
use crate::process::Process;
use crate::profile::Selection;
use crate::run::{Outcome, Plan, Results, counted, now};
use dialogue::Dialogue;
use network::Network;
use node::{Node, Unsupported};

const SECOND: u64 = 1_000;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// What surrounds the node in a case.
trait Setting: Sized + 'static {
    const CASES: &[&[Case<Self>]];
    const SPEC_REF: &str;

    fn around(node: Node) -> Self;
    fn into_node(self) -> Node;
}

struct Case<S> {
    area: &'static str,
    /// A profile with add-ons.
    needs: &'static str,
    function: &'static str,
    rules: &'static str,
    script: fn(&mut S) -> Result<()>,
}

impl<S> Case<S> {
    fn name(&self) -> String {
        format!("{}-{}", self.area, self.function.replace('_', "-"))
    }

    fn rules(&self) -> Vec<String> {
        self.rules.split_whitespace().map(str::to_owned).collect()
    }
}

/// What should have happened, and the rule that was probably broken.
#[derive(Debug, thiserror::Error)]
#[error("{rule}: {expected}")]
struct Violation {
    rule: &'static str,
    expected: String,
}

fn check(rule: &'static str, holds: bool, expected: &str) -> Result<()> {
    require(rule, holds.then_some(()), expected)
}

fn require<T>(rule: &'static str, found: Option<T>, expected: &str) -> Result<T> {
    let expected = expected.to_owned();
    found.ok_or_else(|| Violation { rule, expected }.into())
}

fn all<S: Setting>() -> impl Iterator<Item = &'static Case<S>> {
    S::CASES.iter().copied().flatten()
}

/// The name of each case, with its rules.
pub(crate) fn cited() -> Vec<(String, Vec<String>)> {
    let dialogues = all::<Dialogue>().map(|case| (case.name(), case.rules()));
    let networks = all::<Network>().map(|case| (case.name(), case.rules()));
    dialogues.chain(networks).collect()
}

pub(crate) fn run_dialogues(plan: &Plan<'_>, asked: &Selection, seed: u64, results: &mut Results) {
    run::<Dialogue>(plan, asked, seed, results);
}

pub(crate) fn run_networks(plan: &Plan<'_>, asked: &Selection, seed: u64, results: &mut Results) {
    run::<Network>(plan, asked, seed, results);
}

fn includes(asked: &Selection, needs: &Selection) -> bool {
    needs.wanted.profile <= asked.wanted.profile
        && needs.wanted.addons.is_subset(&asked.wanted.addons)
        && needs.extensions.is_subset(&asked.extensions)
}

fn run<S: Setting>(plan: &Plan<'_>, asked: &Selection, seed: u64, results: &mut Results) {
    let mut process = None;
    for case in all::<S>() {
        let name = case.name();
        let needs: Selection = case.needs.parse().expect("each case names a profile");
        let has_ended = plan.first && results.count(Status::Fail) > 0;
        if has_ended || !includes(asked, &needs) || !plan.names(&name) {
            continue;
        }
        let mut outcome = Outcome {
            case: name.clone(),
            area: format!("behaviour, {}", case.area),
            comment: format!("seed {seed}"),
            spec_ref: S::SPEC_REF.to_owned(),
            rules: case.rules(),
            status: Status::Unsupported,
            diff: None,
        };
        let begun = now();
        // A port would ignore the switches that it does not know.
        if results.port.claims_all(&needs) {
            let started = process
                .take()
                .map_or_else(|| Process::start(plan.port, plan.patience), Ok);
            match started {
                Ok(started) => process = play(case, started, seed, &mut outcome),
                Err(fault) => judge(&fault.into(), "", &mut outcome),
            }
        }
        outcome.status = counted(plan, false, &name, outcome.status);
        let took = begun.elapsed();
        if took.as_secs() > 0 {
            eprintln!("{name}: {}, {} s", outcome.status.word(), took.as_secs());
        }
        results.took_ms += u64::try_from(took.as_millis()).unwrap_or(0);
        results.cases.push(outcome);
    }
}

/// Returns the process if it can play the next case.
fn play<S: Setting>(
    case: &Case<S>,
    process: Process,
    seed: u64,
    outcome: &mut Outcome,
) -> Option<Process> {
    let label = format!("{seed:x} {}", case.function);
    let mut setting = S::around(Node::new(process, &label));
    let result = (case.script)(&mut setting);
    let node = setting.into_node();
    match result {
        Ok(()) => outcome.status = Status::Pass,
        Err(error) => judge(&error, &node.timeline(), outcome),
    }
    Some(node.process).filter(Process::is_usable)
}

fn judge(error: &anyhow::Error, timeline: &str, outcome: &mut Outcome) {
    outcome.status = Status::Fail;
    outcome.diff = Some(
        if let Some(Violation { rule, expected }) = error.downcast_ref() {
            outcome.rules = vec![(*rule).to_owned()];
            Diff::new(
                format!("probably {rule}"),
                expected,
                format!("this:{timeline}"),
            )
        } else if error.is::<Unsupported>() {
            outcome.status = Status::Unsupported;
            Diff::new("unsupported", "a node", error)
        } else {
            Diff::new("the port", "an answer", format!("{error:#}{timeline}"))
        },
    );
}
