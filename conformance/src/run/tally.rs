//! The outcomes of a run so far. It also records what the run leaves out, so that the verdict needs nothing else.

use std::collections::BTreeMap;
use std::time::Instant;

use super::{Hello, Outcome, Plan, Results, now};
use crate::judge::{Diff, Status};

/// The area of the outcomes that are no cases. Each says in its comment what was left out.
const LEFT_OUT: &str = "left out";
/// Stands in the `at` of a case that a port may decline.
const DOES_NOT_APPLY: &str = "a setting that no profile requires";

/// What it means if a port answers a case with `unsupported`.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Support {
    /// The case fails.
    Required,
    /// The run is incomplete.
    Expected,
    /// The case does not apply.
    Optional,
}

impl Outcome {
    pub(crate) fn is_left_out(&self) -> bool {
        self.area == LEFT_OUT
    }

    /// Whether the port has not run a case that applies to it.
    pub(crate) fn is_declined(&self) -> bool {
        let applies = self.diff.as_ref().is_none_or(|it| it.at != DOES_NOT_APPLY);
        self.status == Status::Unsupported && applies && !self.is_left_out()
    }

    /// How many cases an outcome of the area `left out` stands for. Its comment ends with that number, if it has one.
    pub(crate) fn cases_left_out(&self) -> usize {
        let count = self
            .comment
            .rsplit_once(": ")
            .filter(|_| self.is_left_out());
        count.and_then(|(_, count)| count.parse().ok()).unwrap_or(0)
    }

    pub(crate) fn left_out(subject: &str, comment: String) -> Self {
        Self {
            case: format!("left-out:{subject}"),
            area: LEFT_OUT.to_owned(),
            comment,
            spec_ref: "conformance.md#verdicts".to_owned(),
            rules: Vec::new(),
            status: Status::Unsupported,
            diff: None,
        }
    }
}

pub(crate) struct Tally<'a> {
    pub(crate) plan: &'a Plan<'a>,
    port: Hello,
    cases: Vec<Outcome>,
    begun: Instant,
    has_failure: bool,
    /// How many cases each flag has left out.
    left_out: BTreeMap<&'static str, usize>,
}

impl<'a> Tally<'a> {
    pub(super) const fn new(plan: &'a Plan<'a>, port: Hello, begun: Instant) -> Self {
        Self {
            plan,
            port,
            cases: Vec::new(),
            begun,
            has_failure: false,
            left_out: BTreeMap::new(),
        }
    }

    pub(crate) fn is_claimed(&self) -> bool {
        self.port.claims(self.plan.profile)
    }

    /// That of a case which needs only what its profile requires.
    pub(crate) fn usual_support(&self) -> Support {
        if self.is_claimed() {
            Support::Required
        } else {
            Support::Expected
        }
    }

    pub(super) fn cases(&self) -> &[Outcome] {
        &self.cases
    }

    /// Whether the next case is to run. If not, it counts as left out.
    pub(crate) fn admits(&mut self, is_named: bool) -> bool {
        if !is_named {
            self.leave_out("only", 1);
            return false;
        }
        if self.plan.first && self.has_failure {
            self.leave_out("fail-fast", 1);
            return false;
        }
        true
    }

    pub(crate) fn leave_out(&mut self, flag: &'static str, count: usize) {
        if count > 0 {
            *self.left_out.entry(flag).or_default() += count;
        }
    }

    /// A case has ended early, since its other checks need the reference's tuning of this rule.
    pub(crate) fn leave_unfinished(&mut self, case: &str, rule: &str) {
        let comment = format!("{case} cannot go on with other tuning of {rule}");
        self.cases.push(Outcome::left_out(case, comment));
    }

    /// Adds the outcome of a case. Returns the status that counts.
    pub(crate) fn add(&mut self, mut outcome: Outcome, support: Support) -> Status {
        match (outcome.status, support, &mut outcome.diff) {
            (Status::Unsupported, Support::Required, _) => outcome.status = Status::Fail,
            (Status::Unsupported, Support::Optional, Some(diff)) => {
                *diff = Diff::new(DOES_NOT_APPLY, &diff.expected, &diff.got);
            }
            _ => {}
        }
        if self.plan.known.contains(&outcome.case) {
            outcome.status = of_known_failure(outcome.status);
        }
        let status = outcome.status;
        self.has_failure |= status == Status::Fail;
        self.cases.push(outcome);
        status
    }

    pub(crate) fn finish(mut self) -> Results {
        if self.plan.only.is_some() && self.cases.is_empty() {
            let comment = format!("--only matches no case or area of {}", self.plan.profile);
            self.cases.push(Outcome::left_out("no-match", comment));
        }
        for (flag, count) in &self.left_out {
            let comment = format!("cases left out by --{flag}: {count}");
            self.cases.push(Outcome::left_out(flag, comment));
        }
        let took = now().duration_since(self.begun);
        Results {
            suite: env!("CARGO_PKG_VERSION").to_owned(),
            profile: self.plan.profile.to_string(),
            port: self.port,
            took_ms: u64::try_from(took.as_millis()).unwrap_or(u64::MAX),
            cases: self.cases,
        }
    }
}

const fn of_known_failure(status: Status) -> Status {
    match status {
        Status::Fail | Status::NonStrict => Status::Xfail,
        Status::Pass => Status::Xpass,
        Status::Unsupported | Status::Xfail | Status::Xpass => status,
    }
}
