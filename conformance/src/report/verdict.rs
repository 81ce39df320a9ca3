//! What a run says of a port. It follows from the results alone. Spec: conformance, "Verdicts".

use crate::judge::Status;
use crate::profile::Asked;
use crate::run::{Outcome, Results};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Grade {
    Green,
    /// Nothing failed, but not all that was asked for has been shown.
    Incomplete,
    Red,
}

impl Grade {
    /// Its name in files for programs.
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Green => "green",
            Self::Incomplete => "incomplete",
            Self::Red => "red",
        }
    }

    /// Its name in reports for people.
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Green | Self::Incomplete => self.name(),
            Self::Red => "RED",
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Verdict {
    pub(crate) grade: Grade,
    /// Why it is not green.
    pub(crate) reasons: Vec<String>,
}

impl Verdict {
    pub(crate) fn of(results: &Results) -> Self {
        let declined = results.cases.iter().filter(|case| case.is_declined());
        let counts = [
            ("failures", results.count(Status::Fail)),
            ("known failures that pass", results.count(Status::Xpass)),
            ("known failures", results.count(Status::Xfail)),
            ("cases that apply but are unsupported", declined.count()),
        ];
        let counted = counts.into_iter().filter(|(_, count)| *count > 0);
        let mut reasons = Vec::from_iter(counted.map(|(what, count)| format!("{what}: {count}")));
        let left_out = results.cases.iter().filter(|case| case.is_left_out());
        reasons.extend(left_out.map(|case| case.comment.clone()));
        match results.profile.parse() {
            Ok(asked) => reasons.extend(shortfalls(results, &asked)),
            Err(why) => reasons.push(format!("the profile is unknown: {why}")),
        }
        let grade = match (results.is_green(), reasons.is_empty()) {
            (false, _) => Grade::Red,
            (true, false) => Grade::Incomplete,
            (true, true) => Grade::Green,
        };
        Self { grade, reasons }
    }

    /// The reasons as a list in Markdown.
    pub(crate) fn list(&self) -> String {
        self.reasons.iter().map(|it| format!("- {it}\n")).collect()
    }
}

/// What was asked for and is missing, although no outcome says so.
fn shortfalls(results: &Results, asked: &Asked) -> Vec<String> {
    let unclaimed = results.port.unclaimed(asked).into_iter();
    let mut missing =
        Vec::from_iter(unclaimed.map(|name| format!("the port does not claim `{name}`")));
    if let Some(version) = asked.version()
        && version > results.port.claimed_version()
    {
        missing.push(format!(
            "the port does not claim version {}",
            version.name()
        ));
    }
    let has_any = |fits: fn(&Outcome) -> bool| results.cases.iter().any(fits);
    if results.cases.is_empty() {
        missing.push("no case has run".to_owned());
    } else if asked.has_node() && !has_any(Outcome::is_left_out) && !has_any(is_long) {
        // The functions of the module `run` play only vectors and transcripts.
        missing.push("no network or soak test has run".to_owned());
    }
    missing
}

fn is_long(case: &Outcome) -> bool {
    case.case.starts_with("network-") || case.case.starts_with("soak-")
}
