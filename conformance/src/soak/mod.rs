//! Soak tests: a port and the reference exchange thousands of messages in simulated time. Only the
//! outcome is judged, so the port may make every choice that the book leaves. Spec: conformance, "Soak tests".
//!
//! | module | subject |
//! |---|---|
//! | `scenarios` | what happens in each test |
//! | `trial` | one run of a scenario: its nodes, traffic and weather |
//! | `village`, `step` | a small network, and the implementation that plays a node in it |
//! | `ledger` | what has to become of each message |
//! | `sender` | the rules that the port's envelopes must keep |
//! | `wire`, `timeline` | the frames of a step, and steps as text |

mod ledger;
mod scenarios;
mod sender;
mod step;
mod timeline;
mod trial;
mod village;
mod wire;

use crate::judge::{Diff, Status};
use crate::output::{remark, to_stderr};
use crate::profile::Profile;
use crate::run::{Outcome, Support, Tally};
use scenarios::Scenario;
use step::{Player, Unsupported};
use trial::Trial;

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

pub(crate) fn count(profile: Profile) -> usize {
    scenarios::of(profile).len()
}

/// Runs the soak tests that are asked for.
pub(crate) fn run(tally: &mut Tally<'_>, seed: u64) {
    let plan = tally.plan;
    let mut scenarios = scenarios::of(plan.profile);
    scenarios.retain(|scenario| tally.admits(plan.names(&scenario.case())));
    for (index, scenario) in scenarios.iter().enumerate() {
        if !tally.admits(true) {
            continue;
        }
        let name = scenario.case();
        to_stderr(format_args!("[{}/{}] {name}: ", index + 1, scenarios.len()));
        let verdict = judge(scenario, tally, seed);
        let outcome = Outcome {
            case: name,
            area: "soak".to_owned(),
            comment: format!("{}; seed {seed}", scenario.comment),
            spec_ref: SPEC_REF.to_owned(),
            rules: verdict.rule.into_iter().map(str::to_owned).collect(),
            status: verdict.status,
            diff: verdict.diff,
        };
        let support = if scenario.has_small_tables && tally.is_claimed() {
            Support::Optional
        } else {
            tally.usual_support()
        };
        let status = tally.add(outcome, support);
        remark!("{}, {} messages", status.word(), verdict.messages);
    }
}

/// Plays a scenario with the port, and then with the reference in its place if their traffic needs comparing.
fn judge(scenario: &Scenario, tally: &Tally<'_>, seed: u64) -> Verdict {
    let mut trial = Trial::new(scenario, seed);
    let outcome = play(&mut trial, scenario, tally, seed);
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

fn play(
    trial: &mut Trial,
    scenario: &Scenario,
    tally: &Tally<'_>,
    seed: u64,
) -> anyhow::Result<()> {
    let profile = tally.plan.profile;
    trial.play(scenario, Player::port(tally.plan.start()?, profile))?;
    if trial.is_frugal() {
        return Ok(());
    }
    let mut baseline = Trial::new(scenario, seed);
    if let Err(error) = baseline.play(scenario, Player::reference(profile)) {
        anyhow::bail!(
            "the reference fails with this seed, which is no fault of the port: {error:#}"
        );
    }
    Ok(trial.compare_traffic(&baseline)?)
}
