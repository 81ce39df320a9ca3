//! Runs all cases of a profile against a port.

mod tally;
pub(crate) mod vectors_v2;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::book::in_its_terms;
use crate::cases::{Case, File, Group, request, story};
use crate::files::stem;
use crate::judge::{Diff, Status, judge};
use crate::process::{Fault, Process};
use crate::profile::{Addon, Asked, Extension, Profile, Selection, VERSION, Version, Wanted};
use crate::transcript::{self, Seat as _, Transcript};
pub(crate) use tally::{Support, Tally};

/// How long one answer may take, unless a plan says otherwise.
pub(crate) const PATIENCE: Duration = Duration::from_secs(5);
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
    /// Only cases whose `file:number` or comment has this in it, or whose area this names.
    pub only: Option<&'a str>,
}

impl<'a> Plan<'a> {
    /// A plan that runs every case of a profile and allows five seconds for each reply.
    pub(crate) const fn new(port: &'a str, profile: Wanted) -> Self {
        Self {
            port,
            profile,
            patience: PATIENCE,
            known: BTreeSet::new(),
            first: false,
            only: None,
        }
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
    /// Asks a port, and refuses a version that the suite does not know.
    pub(crate) fn of(port: &mut impl transcript::Seat<Fault = Fault>) -> Result<Self, Fault> {
        let reply = port.ask(&request("hello", &Value::Null))?;
        let hello: Self =
            serde_json::from_value(reply).map_err(|error| Fault::Rubbish(error.to_string()))?;
        if hello.book != VERSION && Version::named(&hello.book).is_none() {
            return Err(Fault::Claim(format!(
                "version {:?}, which this suite does not know. `spec` is the version of the profiles, not of a release: \
                 reply to `hello` with \"spec\":\"{}\", or use a newer suite",
                hello.book,
                Version::NEWEST.name()
            )));
        }
        Ok(hello)
    }

    /// The version in which it is asked for `sensor`, `client` or `member`. Version 0.1 has none of them, and counts as 0.2.
    pub(crate) fn claimed_version(&self) -> Version {
        Version::named(&self.book).unwrap_or(Version::V0_2)
    }

    /// The names that are asked for, and that it does not claim.
    pub(crate) fn unclaimed(&self, asked: &Asked) -> Vec<&'static str> {
        let is_claimed = |name: &str| match name.parse() {
            Ok(profile) => self.claims(profile, None, ""),
            Err(_) => {
                let alias = name.trim_end_matches("-codec");
                self.profiles.iter().any(|it| it == name || it == alias)
            }
        };
        let mut names = asked.names();
        names.retain(|name| !is_claimed(name));
        names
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
    /// Each case. Those in the area `left out` say what did not run.
    pub cases: Vec<Outcome>,
}

impl Results {
    /// The number of cases with this status.
    #[must_use]
    pub fn count(&self, status: Status) -> usize {
        let same = self.cases.iter().filter(|case| case.status == status);
        same.count()
    }

    /// Whether it has a node whose link no case has tested.
    pub(crate) fn lacks_link_test(&self) -> bool {
        let has_node = self.profile.parse().is_ok_and(|it: Asked| it.has_node());
        has_node && !self.cases.iter().any(|it| it.case.starts_with("device:"))
    }

    /// Nothing failed, and no list of failures is wrong. The run may still be incomplete, which its reports say.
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

impl Selected<'_> {
    fn is_named(&self, plan: &Plan<'_>) -> bool {
        match self {
            Self::Vector(path, group, case) => {
                plan.names(&name(path, case))
                    || plan.names(&case.comment)
                    || plan.names_area(&area_of(group))
            }
            Self::Transcript(path, it) => {
                plan.names(&stem(path)) || plan.names_area(&area_of_transcript(it))
            }
        }
    }

    /// Whether it is among the cases that are asked for.
    fn belongs(&self, plan: &Plan<'_>, asked: &Asked) -> bool {
        let Asked::V1(Selection { extensions, .. }) = asked else {
            return matches!(self, Self::Vector(..));
        };
        let (profile, addon, extension) = self.needs();
        plan.includes(profile, addon) && extension.is_none_or(|it| extensions.contains(&it))
    }

    fn needs(&self) -> (Profile, Option<Addon>, Option<Extension>) {
        match self {
            Self::Vector(_, group, case) => {
                (group.profile, group.addon, Extension::of(&case.spec_ref))
            }
            Self::Transcript(_, it) => (it.profile, it.addon, Extension::of(&it.spec_ref)),
        }
    }

    /// The profiles and add-ons that it tries. A function tries only those that have no behaviour.
    fn tries(&self) -> Vec<&'static str> {
        let (profile, addon, extension) = self.needs();
        let mut names = vec![profile.name()];
        names.extend(addon.map(Addon::name));
        names.extend(extension.map(Extension::full_name));
        if matches!(self, Self::Vector(_, group, _) if group.kind == "inspect" && group.what != "mesh")
        {
            names.retain(|name| name.ends_with("codec") || *name == Addon::Stream.name());
        }
        names
    }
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
/// The port does not even say hello, or claims an unknown version.
pub fn run(
    plan: &Plan<'_>,
    files: &[(PathBuf, File)],
    transcripts: &[(PathBuf, Transcript)],
) -> Result<Results, Fault> {
    let asked = Asked::V1(Selection {
        wanted: plan.profile.clone(),
        extensions: BTreeSet::new(),
    });
    run_observed(plan, &asked, files, transcripts, |_, _| {}).map(Tally::finish)
}

/// Runs the vectors and transcripts. After each case, `observe` gets the outcomes so far and the number of all cases.
pub(crate) fn run_observed<'a>(
    plan: &'a Plan<'a>,
    asked: &'a Asked,
    files: &[(PathBuf, File)],
    transcripts: &[(PathBuf, Transcript)],
    mut observe: impl FnMut(&[Outcome], usize),
) -> Result<Tally<'a>, Fault> {
    let begun = now();
    let mut seat = Seat {
        plan,
        process: None,
        hangs: 0,
    };
    let hello = Hello::of(&mut seat)?;
    let mut tally = Tally::new(plan, asked, hello, begun);
    let mut selected = select(plan, asked, files, transcripts);
    selected.retain(|it| tally.admits(it.is_named(plan)));
    for next in &selected {
        if !tally.admits(true) {
            continue;
        }
        let (outcome, support) = match *next {
            Selected::Vector(path, group, case) => one(&mut seat, &tally, path, group, case),
            Selected::Transcript(path, it) => replay(&mut seat, &tally.port, path, it),
        };
        tally.add(outcome, support, &next.tries());
        observe(tally.cases(), selected.len());
    }
    Ok(tally)
}

/// The vectors and transcripts of the profile that is asked for.
fn select<'a>(
    plan: &Plan<'_>,
    asked: &Asked,
    files: &'a [(PathBuf, File)],
    transcripts: &'a [(PathBuf, Transcript)],
) -> Vec<Selected<'a>> {
    let mut selected = Vec::new();
    for (path, file) in files {
        for group in &file.test_groups {
            let cases = group.tests.iter();
            selected.extend(cases.map(|case| Selected::Vector(path, group, case)));
        }
    }
    let transcripts = transcripts.iter();
    selected.extend(transcripts.map(|(path, it)| Selected::Transcript(path, it)));
    selected.retain(|it| it.belongs(plan, asked));
    selected
}

/// The name of each vector and transcript of the profile, with its file.
pub(crate) fn cases_of_profile<'a>(
    plan: &Plan<'_>,
    asked: &Asked,
    files: &'a [(PathBuf, File)],
    transcripts: &'a [(PathBuf, Transcript)],
) -> BTreeMap<String, &'a Path> {
    let selected = select(plan, asked, files, transcripts).into_iter();
    let named = selected.map(|it| match it {
        Selected::Vector(path, _, case) => (name(path, case), path),
        Selected::Transcript(path, _) => (stem(path), path),
    });
    named.collect()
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

fn one(
    seat: &mut Seat<'_>,
    tally: &Tally<'_>,
    path: &Path,
    group: &Group,
    case: &Case,
) -> (Outcome, Support) {
    let is_v2 = tally.asked.v2().is_some();
    let (status, diff) = put(seat, |seat| {
        let mut reply = answer(seat, group, case)?;
        if let Some(fields) = reply.as_object_mut().filter(|_| is_v2) {
            vectors_v2::forget_drop_numbers(fields);
        }
        Ok(judge(case, &reply))
    });
    let is_required = if is_v2 {
        tally.port.unclaimed(tally.asked).is_empty()
    } else {
        tally
            .port
            .claims(group.profile, group.addon, &case.spec_ref)
            && !case.asks_for_more()
    };
    let is_optional = case
        .ask
        .get("reset")
        .is_some_and(|it| sets_limits(&it["config"]));
    let outcome = Outcome {
        status,
        case: name(path, case),
        area: area_of(group),
        comment: in_its_terms(&case.comment),
        spec_ref: case.spec_ref.clone(),
        rules: case.rules.clone(),
        diff,
    };
    (outcome, Support::of(is_required, is_optional))
}

/// The name of the group's function or subject, and the book's term if that is another.
fn area_of(group: &Group) -> String {
    match group.what.as_str() {
        what @ ("beat" | "signBeat" | "beatRoutes") => format!("peer record, `{what}`"),
        what => in_its_terms(what),
    }
}

fn area_of_transcript(transcript: &Transcript) -> String {
    let area = transcript
        .addon
        .map_or(transcript.profile.name(), Addon::name);
    let area = Extension::of(&transcript.spec_ref).map_or(area, Extension::name);
    format!("transcripts, {area}")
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

/// Whether the `config` of a `reset` sets capacities, which no profile requires.
pub(crate) fn sets_limits(config: &Value) -> bool {
    let limits = config["limits"].as_object();
    limits.is_some_and(|limits| !limits.is_empty())
}

fn replay(
    seat: &mut Seat<'_>,
    hello: &Hello,
    path: &Path,
    transcript: &Transcript,
) -> (Outcome, Support) {
    let (status, diff) = put(seat, |seat| {
        transcript::play_to_fault(seat, transcript).or_else(|stopped| {
            let diff = Diff::new(stopped.place + ": the port", "an answer", stopped.fault);
            Ok((Status::Fail, Some(diff)))
        })
    });
    // Nodes of the open network belong to no profile.
    let Transcript { profile, addon, .. } = *transcript;
    let open = addon.is_some_and(|it| it != Addon::Radio);
    let is_required = hello.claims(profile, addon, &transcript.spec_ref) && !open;
    let is_optional = transcript.reset.get("config").is_some_and(sets_limits);
    let outcome = Outcome {
        status,
        case: stem(path),
        area: area_of_transcript(transcript),
        comment: in_its_terms(&format!("{}: {}", transcript.name, transcript.seat)),
        spec_ref: transcript.spec_ref.clone(),
        rules: transcript.rules.clone(),
        diff,
    };
    (outcome, Support::of(is_required, is_optional))
}
