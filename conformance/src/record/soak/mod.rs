//! Soak tests: a port and the reference exchange thousands of messages in simulated time. Only the
//! outcome is judged, so the port may make every choice that the book leaves. Spec: conformance, "Soak tests".
//!
//! | module | subject |
//! |---|---|
//! | `scenarios` | what happens in each test |
//! | `trial` | one run of a scenario: its nodes, traffic and weather |
//! | `ledger` | what has to become of each message |
//! | `sender` | the rules that the port's envelopes must keep |
//! | `wire`, `timeline` | the frames of a step, and steps as text |

mod ledger;
mod scenarios;
mod sender;
mod timeline;
mod trial;
mod wire;

use std::collections::BTreeSet;

use crate::judge::{Diff, Status};
use crate::process::Process;
use crate::profile::Extension;
use crate::record::Player;
use crate::run::{Outcome, Plan, Results, counted, now};
use scenarios::Scenario;
use trial::{Trial, Unsupported};

const SPEC_REF: &str = "conformance.md#soak-tests";

/// What a trial found wrong.
#[derive(Debug, thiserror::Error)]
#[error("{subject}: expected {expected}, got {got}")]
struct Violation {
    subject: String,
    expected: String,
    got: String,
    rule: &'static str,
    /// The id or `ref` to follow in the timeline, in hex.
    reference: Option<String>,
}

/// How a scenario came out.
struct Verdict {
    status: Status,
    diff: Option<Diff>,
    rule: Option<&'static str>,
    messages: usize,
}

/// Runs the soak tests of the plan's profile, and adds them to the results.
pub(crate) fn run(
    plan: &Plan<'_>,
    extensions: &BTreeSet<Extension>,
    seed: u64,
    results: &mut Results,
) {
    let begun = now();
    let mut scenarios = scenarios::all();
    scenarios.retain(|scenario| is_selected(scenario, plan, extensions));
    for (index, scenario) in scenarios.iter().enumerate() {
        if plan.first && results.count(Status::Fail) > 0 {
            break;
        }
        let name = scenario.case();
        eprint!("[{}/{}] {name}: ", index + 1, scenarios.len());
        let verdict = judge(scenario, plan, seed);
        let spec_ref = if scenario.is_hardened {
            "hardening.md"
        } else {
            SPEC_REF
        };
        let claimed =
            results.port.claims(scenario.profile, None, spec_ref) && !scenario.is_optional();
        let status = counted(plan, claimed, &name, verdict.status);
        eprintln!("{}, {} messages", status.word(), verdict.messages);
        results.cases.push(Outcome {
            case: name,
            area: "soak".to_owned(),
            comment: format!("{}; seed {seed}", scenario.comment),
            spec_ref: SPEC_REF.to_owned(),
            rules: verdict.rule.into_iter().map(str::to_owned).collect(),
            status,
            diff: verdict.diff,
        });
    }
    let took_ms = u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX);
    results.took_ms = results.took_ms.saturating_add(took_ms);
}

fn is_selected(scenario: &Scenario, plan: &Plan<'_>, extensions: &BTreeSet<Extension>) -> bool {
    scenario.profile <= plan.profile.profile
        && (!scenario.is_hardened || extensions.contains(&Extension::Hardening))
        && plan.only.is_none_or(|only| scenario.case().contains(only))
}

/// Plays a scenario with the port, and then with the reference in its place if their traffic needs comparing.
fn judge(scenario: &Scenario, plan: &Plan<'_>, seed: u64) -> Verdict {
    let mut trial = Trial::new(scenario, seed);
    let outcome = play(&mut trial, scenario, plan, seed);
    let mut verdict = Verdict {
        status: Status::Fail,
        diff: None,
        rule: None,
        messages: trial.messages(),
    };
    let Err(error) = outcome else {
        verdict.status = Status::Pass;
        return verdict;
    };
    if error.is::<Unsupported>() {
        verdict.status = Status::Unsupported;
        verdict.diff = Some(Diff::new("unsupported", "a node", error));
    } else if let Some(violation) = error.downcast_ref::<Violation>() {
        let timeline = trial.timeline(violation.reference.as_deref());
        let got = format!("{}{timeline}", violation.got);
        verdict.rule = Some(violation.rule);
        verdict.diff = Some(Diff::new(&violation.subject, &violation.expected, got));
    } else {
        let got = format!("{}{}", error.root_cause(), trial.timeline(None));
        verdict.diff = Some(Diff::new("the port", "an ordinary answer", got));
    }
    verdict
}

fn play(trial: &mut Trial, scenario: &Scenario, plan: &Plan<'_>, seed: u64) -> anyhow::Result<()> {
    let process = Process::start(plan.port, plan.patience)?;
    trial.play(scenario, Player::Port(Box::new(process)))?;
    if trial.is_frugal() {
        return Ok(());
    }
    let mut baseline = Trial::new(scenario, seed);
    if let Err(error) = baseline.play(scenario, Player::reference()) {
        anyhow::bail!(
            "the reference fails with this seed, which is no fault of the port: {error:#}"
        );
    }
    Ok(trial.compare_traffic(&baseline)?)
}
