//! Runs all cases of a profile against a port.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::cases::{Case, File, Group, request, story};
use crate::files::stem;
use crate::judge::{Diff, Status, judge};
use crate::process::{Fault, Process};
use crate::profile::{Addon, Extension, Profile, Selection, Wanted};
use crate::transcript::{self, Seat as _, Transcript};

/// How often a port may keep the runner waiting in vain. Other faults cost no time, and have no limit.
const HANGS: u32 = 20;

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

    /// Whether `only` selects a case with this name or comment.
    pub(crate) fn names(&self, text: &str) -> bool {
        self.only.is_none_or(|only| text.contains(only))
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
    /// A port may answer `unsupported` to all that it does not claim.
    pub(crate) fn claims_all(&self, selection: &Selection) -> bool {
        let profile = selection.wanted.profile;
        let mut addons = selection.wanted.addons.iter();
        let mut extensions = selection.extensions.iter();
        self.claims(profile, None, "")
            && addons.all(|addon| self.claims(profile, Some(*addon), ""))
            && extensions.all(|it| self.profiles.iter().any(|name| it.is_named(name)))
    }

    /// Whether it claims to do this.
    pub(crate) fn claims(&self, profile: Profile, addon: Option<Addon>, spec_ref: &str) -> bool {
        let mut known = self.profiles.iter().filter_map(|name| name.parse().ok());
        let named = |addon: &str| self.profiles.iter().any(|name| name == addon);
        known.any(|known: Profile| known >= profile)
            && addon.is_none_or(|it| named(it.name()))
            && Extension::of(spec_ref)
                .is_none_or(|it| self.profiles.iter().any(|name| it.is_named(name)))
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

/// A case that is to be run, with its file.
enum Selected<'a> {
    Vector(&'a Path, &'a Group, &'a Case),
    Transcript(&'a Path, &'a Transcript),
}

/// A port that is restarted after a fault.
struct Seat<'a> {
    plan: &'a Plan<'a>,
    process: Option<Process>,
    hangs: u32,
}

impl transcript::Seat for Seat<'_> {
    type Fault = Fault;

    fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Fault> {
        let mut process = match self.process.take() {
            Some(process) => process,
            None => Process::start(self.plan.port, self.plan.patience)?,
        };
        let reply = process.ask(request);
        if matches!(reply, Err(Fault::Hang(_))) {
            self.hangs += 1;
        }
        self.process = Some(process).filter(Process::is_usable);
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
    run_observed(plan, extensions, files, transcripts, |_, _| {})
}

/// Like [`run_with`]. After each case, `observe` gets the outcomes so far and the number of all cases.
pub(crate) fn run_observed(
    plan: &Plan<'_>,
    extensions: &BTreeSet<Extension>,
    files: &[(PathBuf, File)],
    transcripts: &[(PathBuf, Transcript)],
    mut observe: impl FnMut(&[Outcome], usize),
) -> Result<Results, Fault> {
    let asked = |spec_ref: &str| Extension::of(spec_ref).is_none_or(|it| extensions.contains(&it));
    let begun = now();
    let mut seat = Seat {
        plan,
        process: None,
        hangs: 0,
    };
    let hello = seat.ask(&request("hello", &Value::Null))?;
    let hello: Hello =
        serde_json::from_value(hello).map_err(|error| Fault::Rubbish(error.to_string()))?;
    let mut selected = Vec::new();
    for (path, file) in files {
        let groups = file.test_groups.iter();
        for group in groups.filter(|group| plan.includes(group.profile, group.addon)) {
            for case in &group.tests {
                let named = plan.names(&name(path, case)) || plan.names(&case.comment);
                if named && asked(&case.spec_ref) {
                    selected.push(Selected::Vector(path, group, case));
                }
            }
        }
    }
    for (path, transcript) in transcripts {
        let included = plan.includes(transcript.profile, transcript.addon);
        if included && plan.names(&stem(path)) && asked(&transcript.spec_ref) {
            selected.push(Selected::Transcript(path, transcript));
        }
    }
    let mut cases = Vec::new();
    for next in &selected {
        let outcome = match *next {
            Selected::Vector(path, group, case) => one(&mut seat, &hello, path, group, case),
            Selected::Transcript(path, transcript) => course(&mut seat, &hello, path, transcript),
        };
        let ends = plan.first && outcome.status == Status::Fail;
        cases.push(outcome);
        observe(&cases, selected.len());
        if ends {
            break;
        }
    }
    let (wanted, extensions) = (plan.profile.clone(), extensions.clone());
    Ok(Results {
        suite: tom_engine::RELEASE.to_owned(),
        profile: Selection { wanted, extensions }.to_string(),
        port: hello,
        took_ms: u64::try_from(begun.elapsed().as_millis()).unwrap_or(u64::MAX),
        cases,
    })
}

/// The wall clock, for the report and for progress alone.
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
    format!("{}:{}", stem(path), case.tc_id)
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

fn one(seat: &mut Seat<'_>, hello: &Hello, path: &Path, group: &Group, case: &Case) -> Outcome {
    let name = name(path, case);
    let (status, diff) = put(seat, |seat| {
        answer(seat, group, case).map(|reply| judge(case, &reply))
    });
    // Such nodes belong to no profile.
    let claimed = hello.claims(group.profile, group.addon, &case.spec_ref) && !case.asks_for_more();
    Outcome {
        status: counted(seat.plan, claimed, &name, status),
        case: name,
        area: group.what.clone(),
        comment: case.comment.clone(),
        spec_ref: case.spec_ref.clone(),
        rules: case.rules.clone(),
        diff,
    }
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
    if seat.hangs > HANGS {
        return failed(&"it hung too often and is asked no more");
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

fn sets_limits(transcript: &Transcript) -> bool {
    let config = transcript.reset.get("config");
    let limits = config.and_then(|config| config["limits"].as_object());
    limits.is_some_and(|limits| !limits.is_empty())
}

/// Whether the port has declined a transcript that applies to any node of its profile, such as one of the open network.
pub(crate) fn has_declined(results: &Results, transcripts: &[(PathBuf, Transcript)]) -> bool {
    let applicable: BTreeSet<String> = transcripts
        .iter()
        .filter(|(_, transcript)| !sets_limits(transcript))
        .map(|(path, _)| stem(path))
        .collect();
    let mut cases = results.cases.iter();
    cases.any(|it| it.status == Status::Unsupported && applicable.contains(&it.case))
}

fn course(seat: &mut Seat<'_>, hello: &Hello, path: &Path, transcript: &Transcript) -> Outcome {
    let name = stem(path);
    let (status, diff) = put(seat, |seat| {
        transcript::play_to_fault(seat, transcript).or_else(|stopped| {
            let diff = Diff::new(stopped.place + ": the port", "an answer", stopped.fault);
            Ok((Status::Fail, Some(diff)))
        })
    });
    // Nodes of the open network belong to no profile, nor do those with given capacities.
    let Transcript { profile, addon, .. } = *transcript;
    let open = addon.is_some_and(|it| it != Addon::Radio);
    let claimed =
        hello.claims(profile, addon, &transcript.spec_ref) && !open && !sets_limits(transcript);
    let area = addon.map_or(profile.name(), Addon::name);
    let area = Extension::of(&transcript.spec_ref).map_or(area, Extension::name);
    Outcome {
        status: counted(seat.plan, claimed, &name, status),
        case: name,
        area: format!("courses, {area}"),
        comment: format!("{}: {}", transcript.name, transcript.seat),
        spec_ref: transcript.spec_ref.clone(),
        rules: transcript.rules.clone(),
        diff,
    }
}

#[cfg(test)]
mod tests;
