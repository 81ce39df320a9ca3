//! Compares a reply with the expected one and finds the first difference.

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use tom_port::field_at;

use crate::cases::Case;

/// How a case came out.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING-KEBAB-CASE")]
pub(crate) enum Status {
    /// As the book says.
    Pass,
    /// The book allows the reply, but another one is preferred.
    NonStrict,
    /// The reply breaks a rule.
    Fail,
    /// The port cannot do it.
    Unsupported,
    /// The case fails and is listed as a known failure.
    Xfail,
    /// The case passes although it is listed as a known failure.
    Xpass,
}

impl Status {
    /// All of them, the best first.
    pub(crate) const ALL: [Self; 6] = [
        Self::Pass,
        Self::NonStrict,
        Self::Unsupported,
        Self::Xfail,
        Self::Xpass,
        Self::Fail,
    ];

    /// Its name in reports.
    #[must_use]
    pub(crate) const fn word(self) -> &'static str {
        match self {
            Self::Pass => "PASS",
            Self::NonStrict => "NON-STRICT",
            Self::Fail => "FAIL",
            Self::Unsupported => "UNSUPPORTED",
            Self::Xfail => "XFAIL",
            Self::Xpass => "XPASS",
        }
    }
}

/// The first difference between a reply and the expected one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Diff {
    /// A path such as `is.proofs[0].secret`. For bytes it includes the offset and the field.
    pub(crate) at: String,
    /// What is expected there.
    pub(crate) expected: String,
    /// What the port replied.
    pub(crate) got: String,
}

impl Diff {
    pub(crate) fn new(at: impl ToString, expected: impl ToString, got: impl ToString) -> Self {
        Self {
            at: at.to_string(),
            expected: expected.to_string(),
            got: got.to_string(),
        }
    }

    /// Three indented lines for a terminal.
    pub(crate) fn lines(&self) -> String {
        let Self { at, expected, got } = self;
        format!("  at       {at}\n  expected {expected}\n  got      {got}\n")
    }
}

/// Judges a reply.
#[must_use]
pub(crate) fn judge(case: &Case, reply: &Value) -> (Status, Option<Diff>) {
    if let Some(why) = reply["unsupported"].as_str() {
        let diff = Diff::new("unsupported", shown(&case.expect.clone().into()), why);
        return (Status::Unsupported, Some(diff));
    }
    let allowed = |also| first_diff(also, reply).is_none();
    match first_diff(&case.expect, reply) {
        None => (Status::Pass, None),
        diff if case.also.iter().any(allowed) => (Status::NonStrict, diff),
        diff => (Status::Fail, diff),
    }
}

/// A reply may have more fields than are expected, at its top and in `is`.
fn first_diff(expect: &Map<String, Value>, reply: &Value) -> Option<Diff> {
    for (name, expected) in expect {
        let got = &reply[name];
        if got.is_null() && !expected.is_null() {
            return Some(Diff::new(name, shown(expected), shown(&without_id(reply))));
        }
        if let Some(diff) = part(name, expected, got) {
            return Some(diff);
        }
    }
    None
}

pub(crate) fn without_id(reply: &Value) -> Value {
    let mut reply = reply.clone();
    if let Some(reply) = reply.as_object_mut() {
        reply.remove("id");
    }
    reply
}

fn part(at: &str, expected: &Value, got: &Value) -> Option<Diff> {
    match (expected, got) {
        (Value::Object(expected), Value::Object(_)) => expected
            .iter()
            .find_map(|(name, value)| part(&format!("{at}.{name}"), value, &got[name])),
        (Value::Array(expected), Value::Array(got)) => {
            let (want, have) = (expected.len(), got.len());
            (0..want.min(have))
                .find_map(|it| part(&format!("{at}[{it}]"), &expected[it], &got[it]))
                .or_else(|| {
                    (want != have).then(|| Diff::new(format!("{at}: how many"), want, have))
                })
        }
        (Value::String(expected), Value::String(got)) if expected != got => {
            Some(text(at, expected, got))
        }
        _ if expected == got => None,
        _ => Some(Diff::new(at, shown(expected), shown(got))),
    }
}

/// Describes two different strings. For hex it names the first differing byte and its field.
fn text(at: &str, expected: &str, got: &str) -> Diff {
    let unhex = |text: &str| HEXLOWER.decode(text.as_bytes()).ok();
    let place = match (unhex(expected), unhex(got)) {
        (Some(want), Some(have)) if !want.is_empty() => {
            let same = want.iter().zip(&have).take_while(|(a, b)| a == b).count();
            let field = field_at(&want, same);
            let field = field.map(|field| format!(", in `{field}`"));
            format!("{at}: byte {same}{}", field.unwrap_or_default())
        }
        _ => at.to_owned(),
    };
    Diff::new(place, expected, got)
}

/// Short enough for a line.
fn shown(value: &Value) -> String {
    const LONGEST: usize = 400;
    let text = value.to_string();
    match text.char_indices().nth(LONGEST) {
        Some((end, _)) => format!("{}..", text.get(..end).unwrap_or_default()),
        None => text,
    }
}

#[cfg(test)]
mod tests;
