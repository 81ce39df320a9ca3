//! What a run says of a port. It follows from the results alone. Spec: conformance, "Verdicts".

use crate::judge::Status;
use crate::run::Results;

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
        reasons.extend(shortfalls(results));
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
fn shortfalls(results: &Results) -> Vec<String> {
    let mut missing = Vec::new();
    match results.profiles()[..] {
        [profile] if results.port.claims(profile) => {}
        [profile] => missing.push(format!("the port does not claim `{}`", profile.name())),
        _ => missing.push(format!("the profile {} is unknown", results.profile)),
    }
    if results.cases.is_empty() {
        missing.push("no case has run".to_owned());
    }
    missing
}
