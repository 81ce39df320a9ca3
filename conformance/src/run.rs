//! Runs the vectors of a profile against a port, and has the plan and the results of a run.

mod tally;
pub(crate) mod vectors;

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::book::in_its_terms;
use crate::cases::request;
use crate::judge::{Diff, Status, judge};
use crate::process::{Fault, Process};
use crate::profile::{Profile, VERSION};
pub(crate) use tally::{Support, Tally};
use vectors::Vector;

/// How long one answer may take, unless a plan says otherwise.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);
/// How often a port may keep the runner waiting in vain. Other faults cost no time, and have no limit.
const HANGS: u32 = 20;

/// What to run.
#[derive(Debug)]
pub(crate) struct Plan<'a> {
    /// The command that starts the port.
    pub(crate) port: &'a str,
    /// The profile it is asked for.
    pub(crate) profile: Profile,
    /// How long one answer may take.
    pub(crate) patience: Duration,
    /// Cases that are known to fail, by name.
    pub(crate) known: BTreeSet<String>,
    /// Stop at the first failure.
    pub(crate) first: bool,
    /// Only cases whose `file:number` or comment has this in it, or whose area this names.
    pub(crate) only: Option<&'a str>,
}

impl<'a> Plan<'a> {
    /// A plan that runs every case of a profile and allows five seconds for each reply.
    pub(crate) const fn new(port: &'a str, profile: Profile) -> Self {
        Self {
            port,
            profile,
            patience: PATIENCE,
            known: BTreeSet::new(),
            first: false,
            only: None,
        }
    }

    pub(crate) fn start(&self) -> Result<Process, Fault> {
        Process::start(self.port, self.patience)
    }

    /// Whether `only` selects a case with this name or comment.
    pub(crate) fn names(&self, text: &str) -> bool {
        self.only.is_none_or(|only| text.contains(only))
    }

    /// Whether `only` selects this area: all of its name, or a part between commas.
    pub(crate) fn names_area(&self, area: &str) -> bool {
        let mut parts = area.split(", ").map(|part| part.trim_matches('`'));
        self.only
            .is_none_or(|only| only == area || parts.any(|part| part == only))
    }
}

/// How a port describes itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Hello {
    /// Its name.
    pub(crate) name: String,
    /// Its version.
    pub(crate) version: String,
    /// The language it is written in.
    pub(crate) language: String,
    /// The version of the book it follows.
    #[serde(rename = "spec")]
    pub(crate) book: String,
    /// The profiles it claims.
    pub(crate) profiles: Vec<String>,
}

impl Hello {
    /// Asks a port, and refuses a version that the suite does not know.
    pub(crate) fn of(port: &mut Process) -> Result<Self, Fault> {
        let reply = port.ask(&request("hello", &Value::Null))?;
        let hello: Self =
            serde_json::from_value(reply).map_err(|error| Fault::Rubbish(error.to_string()))?;
        if hello.book != VERSION {
            return Err(Fault::Claim(format!(
                "version {:?}, which this suite does not know. `spec` is the version of the profiles, not of a release: \
                 reply to `hello` with \"spec\":\"{VERSION}\", or use a newer suite",
                hello.book
            )));
        }
        Ok(hello)
    }

    pub(crate) fn claims(&self, profile: Profile) -> bool {
        self.profiles.iter().any(|name| name == profile.name())
    }
}

/// How one case came out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Outcome {
    /// `file:number`.
    pub(crate) case: String,
    /// What it inspects.
    pub(crate) area: String,
    /// What it is.
    pub(crate) comment: String,
    /// Its section of the book.
    pub(crate) spec_ref: String,
    /// The rules it is about.
    pub(crate) rules: Vec<String>,
    /// How it came out.
    pub(crate) status: Status,
    /// The first difference, or what the port did.
    pub(crate) diff: Option<Diff>,
}

/// How a port came out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Results {
    /// The version of the suite.
    pub(crate) suite: String,
    /// The profile asked for.
    pub(crate) profile: String,
    /// The port's reply to `hello`.
    pub(crate) port: Hello,
    /// Wall time of the whole, in milliseconds.
    pub(crate) took_ms: u64,
    /// Each case. Those in the area `left out` say what did not run.
    pub(crate) cases: Vec<Outcome>,
}

impl Results {
    /// The number of cases with this status.
    #[must_use]
    pub(crate) fn count(&self, status: Status) -> usize {
        let same = self.cases.iter().filter(|case| case.status == status);
        same.count()
    }

    /// What was asked for. It is empty if the results come from a suite with other profiles.
    pub(crate) fn profiles(&self) -> Vec<Profile> {
        Profile::list(&self.profile).unwrap_or_default()
    }

    /// Whether it has a node whose link no case has tested.
    pub(crate) fn lacks_link_test(&self) -> bool {
        let has_node = self.profiles().into_iter().any(Profile::has_node);
        has_node && !self.cases.iter().any(|it| it.case.starts_with("device:"))
    }

    /// Nothing failed, and no list of failures is wrong. The run may still be incomplete, which its reports say.
    #[must_use]
    pub(crate) fn is_green(&self) -> bool {
        self.count(Status::Fail) == 0 && self.count(Status::Xpass) == 0
    }
}

/// A port that is restarted after a fault.
struct Seat<'a> {
    plan: &'a Plan<'a>,
    process: Option<Process>,
    hangs: u32,
}

impl Seat<'_> {
    fn ask(&mut self, vector: &Vector) -> Result<Value, Fault> {
        let mut process = match self.process.take() {
            Some(process) => process,
            None => self.plan.start()?,
        };
        let reply = process.ask(&vector.request());
        if matches!(reply, Err(Fault::Hang(_))) {
            self.hangs += 1;
        }
        self.process = Some(process).filter(Process::is_usable);
        reply
    }

    /// A fault of the port counts as a failure.
    fn judge(&mut self, vector: &Vector) -> (Status, Option<Diff>) {
        let failed = |fault: &dyn std::fmt::Display| {
            let diff = Diff::new("the port", "an answer", fault);
            (Status::Fail, Some(diff))
        };
        if self.hangs > HANGS {
            return failed(&"it hung too often and is asked no more");
        }
        match self.ask(vector) {
            Ok(mut reply) => {
                if let Some(fields) = reply.as_object_mut() {
                    vectors::forget_drop_numbers(fields);
                }
                judge(&vector.case, &reply)
            }
            Err(fault) => failed(&fault),
        }
    }
}

/// Starts a run with its vectors. After each, `observe` gets the outcomes so far and the number of all.
pub(crate) fn run_vectors<'a>(
    plan: &'a Plan<'a>,
    vectors: &[Vector],
    mut observe: impl FnMut(&[Outcome], usize),
) -> Result<Tally<'a>, Fault> {
    let begun = now();
    let mut process = plan.start()?;
    let mut tally = Tally::new(plan, Hello::of(&mut process)?, begun);
    let mut seat = Seat {
        plan,
        process: Some(process),
        hangs: 0,
    };
    let is_named = |it: &Vector| {
        plan.names(&it.name()) || plan.names(&it.case.comment) || plan.names_area(&it.area())
    };
    let selected = Vec::from_iter(vectors.iter().filter(|it| tally.admits(is_named(it))));
    for vector in &selected {
        if !tally.admits(true) {
            continue;
        }
        let (status, diff) = seat.judge(vector);
        let outcome = Outcome {
            status,
            case: vector.name(),
            area: vector.area(),
            comment: in_its_terms(&vector.case.comment),
            spec_ref: vector.case.spec_ref.clone(),
            rules: vector.case.rules.clone(),
            diff,
        };
        tally.add(outcome, tally.usual_support());
        observe(tally.cases(), selected.len());
    }
    Ok(tally)
}

/// The wall clock, for the report and for progress alone.
#[expect(
    clippy::disallowed_methods,
    reason = "how long a run took stands in its report and decides nothing"
)]
pub(crate) fn now() -> Instant {
    Instant::now()
}
