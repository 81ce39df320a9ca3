//! Runs all cases of a profile against a port.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::cases::{Case, File, Group, request, story};
use crate::judge::{Diff, Status, judge};
use crate::process::{Fault, Process};
use crate::profile::{Addon, Extension, Profile, Selection, Wanted};
use crate::transcript::{self, Seat as _, Transcript};

/// How often a port is restarted after a fault.
const RESTARTS: u32 = 20;

/// What to run.
#[derive(Debug)]
pub struct Plan<'a> {
    /// The command that starts the port.
    pub port: &'a str,
    /// The profile it is asked for.
    pub profile: Wanted,
    /// How long one answer may take.
    pub patience: Duration,
    /// Cases that are known to fail, as `file:number`, and transcripts, by file.
    pub known: BTreeSet<String>,
    /// Stop at the first failure.
    pub first: bool,
    /// Only cases whose `file:number` or comment has this in it.
    pub only: Option<&'a str>,
}

impl<'a> Plan<'a> {
    /// A plan that runs every case of a profile and allows five seconds for each reply.
    pub(crate) const fn new(port: &'a str, profile: Wanted) -> Self {
        Self {
            port,
            profile,
            patience: Duration::from_secs(5),
            known: BTreeSet::new(),
            first: false,
            only: None,
        }
    }

    fn includes(&self, profile: Profile, addon: Option<Addon>) -> bool {
        profile <= self.profile.profile && addon.is_none_or(|it| self.profile.addons.contains(&it))
    }
}

/// How a port describes itself.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    /// Its name.
    pub name: String,
    /// Its version.
    pub version: String,
    /// The language it is written in.
    pub language: String,
    /// The version of the book it follows.
    #[serde(rename = "spec")]
    pub book: String,
    /// The profiles it claims.
    pub profiles: Vec<String>,
}

impl Hello {
    /// Whether it claims to do this.
    pub(crate) fn claims(&self, profile: Profile, addon: Option<Addon>, spec_ref: &str) -> bool {
        let mut known = self.profiles.iter().filter_map(|name| name.parse().ok());
        let named = |addon: &str| self.profiles.iter().any(|name| name == addon);
        known.any(|known: Profile| known >= profile)
            && addon.is_none_or(|it| named(it.name()))
            && Extension::of(spec_ref).is_none_or(|it| named(it.name()))
    }
}

/// How one case came out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Outcome {
    /// `file:number`.
    pub case: String,
    /// What it inspects.
    pub area: String,
    /// What it is.
    pub comment: String,
    /// Its section of the book.
    pub spec_ref: String,
    /// The rules it is about.
    pub rules: Vec<String>,
    /// How it came out.
    pub status: Status,
    /// The first difference, or what the port did.
    pub diff: Option<Diff>,
}

/// How a port came out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Results {
    /// The version of the suite.
    pub suite: String,
    /// The profile asked for.
    pub profile: String,
    /// The port's reply to `hello`.
    pub port: Hello,
    /// Wall time of the whole, in milliseconds.
    pub took_ms: u64,
    /// Each case.
    pub cases: Vec<Outcome>,
}

impl Results {
    /// The number of cases with this status.
    #[must_use]
    pub fn count(&self, status: Status) -> usize {
        let same = self.cases.iter().filter(|case| case.status == status);
        same.count()
    }

    /// Nothing failed, and no list of failures is wrong.
    #[must_use]
    pub fn is_green(&self) -> bool {
        self.count(Status::Fail) == 0 && self.count(Status::Xpass) == 0
    }
}

/// A port that is restarted after a fault.
struct Seat<'a> {
    plan: &'a Plan<'a>,
    process: Option<Process>,
    restarts: u32,
}

impl transcript::Seat for Seat<'_> {
    type Fault = Fault;

    fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Fault> {
        let mut process = match self.process.take() {
            Some(process) => process,
            None => Process::start(self.plan.port, self.plan.patience)?,
        };
        let reply = process.ask(request);
        match &reply {
            Ok(_) => self.process = Some(process),
            Err(_) => self.restarts += 1,
        }
        reply
    }
}

/// Runs all cases of the files, and all transcripts, that belong to the plan's profile.
///
/// # Errors
/// The port does not even say hello.
pub fn run(
    plan: &Plan<'_>,
    files: &[(PathBuf, File)],
    transcripts: &[(PathBuf, Transcript)],
) -> Result<Results, Fault> {
    run_with(plan, &BTreeSet::new(), files, transcripts)
}

/// Like [`run`], but also runs the cases of these extensions.
///
/// # Errors
/// The port does not even say hello.
pub fn run_with(
    plan: &Plan<'_>,
    extensions: &BTreeSet<Extension>,
    files: &[(PathBuf, File)],
    transcripts: &[(PathBuf, Transcript)],
) -> Result<Results, Fault> {
    let asked = |spec_ref: &str| Extension::of(spec_ref).is_none_or(|it| extensions.contains(&it));
    let begun = now();
    let mut seat = Seat {
        plan,
        process: None,
        restarts: 0,
    };
    let hello = seat.ask(&request("hello", &Value::Null))?;
    let hello: Hello =
        serde_json::from_value(hello).map_err(|error| Fault::Rubbish(error.to_string()))?;
    let mut cases = Vec::new();
    let ended = |cases: &[Outcome]| {
        let last = cases.last().map(|case| case.status);
        plan.first && last == Some(Status::Fail)
    };
    let groups = files.iter().flat_map(|(path, file)| {
        let groups = file.test_groups.iter();
        groups.map(move |group| (path, group))
    });
    for (path, group) in groups.filter(|(_, it)| plan.includes(it.profile, it.addon)) {
        for case in &group.tests {
            if asked(&case.spec_ref) && !ended(&cases) {
                cases.extend(one(&mut seat, &hello, path, group, case));
            }
        }
    }
    for (path, transcript) in transcripts.iter().filter(|(_, it)| asked(&it.spec_ref)) {
        if plan.includes(transcript.profile, transcript.addon) && !ended(&cases) {
            cases.extend(course(&mut seat, &hello, path, transcript));
        }
    }
    let (wanted, extensions) = (plan.profile.clone(), extensions.clone());
    Ok(Results {
        suite: env!("CARGO_PKG_VERSION").to_owned(),
        profile: Selection { wanted, extensions }.to_string(),
        port: hello,
        took_ms: u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX),
        cases,
    })
}

/// The wall clock, for the report alone.
#[expect(
    clippy::disallowed_methods,
    reason = "how long a run took stands in its report and decides nothing"
)]
pub(crate) fn now() -> Instant {
    Instant::now()
}

/// The name of a case: `envelope:12`.
#[must_use]
pub fn name(path: &Path, case: &Case) -> String {
    format!("{}:{}", crate::files::stem(path), case.tc_id)
}

/// The reply to judge. For a story it is the last one, or the first that ends the story early.
fn answer(seat: &mut Seat<'_>, group: &Group, case: &Case) -> Result<Value, Fault> {
    if group.kind != "node" {
        let mut asked = request(&group.kind, &Value::Object(case.ask.clone()));
        asked.insert("what".to_owned(), group.what.clone().into());
        return seat.ask(&asked);
    }
    let ask = Value::Object(case.ask.clone());
    let requests = story(&ask).map_err(|error| Fault::Rubbish(error.to_string()))?;
    let mut last = Value::Null;
    for request in requests {
        last = seat.ask(&request)?;
        let ends = ["unsupported", "error", "starved"];
        if ends.iter().any(|end| !last[end].is_null()) {
            break;
        }
    }
    Ok(last)
}

fn one(
    seat: &mut Seat<'_>,
    hello: &Hello,
    path: &Path,
    group: &Group,
    case: &Case,
) -> Option<Outcome> {
    let name = name(path, case);
    if let Some(only) = seat.plan.only
        && !name.contains(only)
        && !case.comment.contains(only)
    {
        return None;
    }
    let (status, diff) = put(seat, |seat| {
        answer(seat, group, case).map(|reply| judge(case, &reply))
    });
    // Such nodes belong to no profile.
    let claimed = hello.claims(group.profile, group.addon, &case.spec_ref) && !case.asks_for_more();
    Some(Outcome {
        status: counted(seat.plan, claimed, &name, status),
        case: name,
        area: group.what.clone(),
        comment: case.comment.clone(),
        spec_ref: case.spec_ref.clone(),
        rules: case.rules.clone(),
        diff,
    })
}

/// Runs one case. A fault of the port counts as a failure.
fn put(
    seat: &mut Seat<'_>,
    what: impl FnOnce(&mut Seat<'_>) -> Result<(Status, Option<Diff>), Fault>,
) -> (Status, Option<Diff>) {
    let failed = |fault: &dyn std::fmt::Display| {
        let diff = Diff::new("the port", "an answer", fault);
        (Status::Fail, Some(diff))
    };
    if seat.restarts > RESTARTS {
        return failed(&"it fell over too often and is asked no more");
    }
    what(seat).unwrap_or_else(|fault| failed(&fault))
}

/// Adjusts a status for the port's claims and its known failures.
pub(crate) fn counted(plan: &Plan<'_>, claimed: bool, name: &str, status: Status) -> Status {
    // A port must support what it claims.
    let broken = claimed && status == Status::Unsupported;
    let status = if broken { Status::Fail } else { status };
    if !plan.known.contains(name) {
        return status;
    }
    match status {
        Status::Fail | Status::NonStrict => Status::Xfail,
        Status::Pass => Status::Xpass,
        Status::Unsupported | Status::Xfail | Status::Xpass => status,
    }
}

fn course(
    seat: &mut Seat<'_>,
    hello: &Hello,
    path: &Path,
    transcript: &Transcript,
) -> Option<Outcome> {
    let name = path.file_stem()?.to_string_lossy().into_owned();
    if seat.plan.only.is_some_and(|only| !name.contains(only)) {
        return None;
    }
    let (status, diff) = put(seat, |seat| transcript::play(seat, transcript));
    // Nodes of the open network belong to no profile.
    let Transcript { profile, addon, .. } = *transcript;
    let open = addon.is_some_and(|it| it != Addon::Radio);
    let claimed = hello.claims(profile, addon, &transcript.spec_ref) && !open;
    let area = addon.map_or(profile.name(), Addon::name);
    let area = Extension::of(&transcript.spec_ref).map_or(area, Extension::name);
    Some(Outcome {
        status: counted(seat.plan, claimed, &name, status),
        case: name,
        area: format!("courses, {area}"),
        comment: format!("{}: {}", transcript.name, transcript.seat),
        spec_ref: transcript.spec_ref.clone(),
        rules: transcript.rules.clone(),
        diff,
    })
}
