//! `results.json` and the badge.

use serde_json::{Value, json};

use super::{Grade, Verdict};
use crate::craft::with;
use crate::judge::Status;
use crate::run::{Outcome, Results};

/// The results, behind their verdict.
pub(crate) fn json(results: &Results) -> Value {
    let Verdict { grade, reasons } = Verdict::of(results);
    let verdict = json!({ "verdict": grade.name(), "reasons": reasons, "linkUntested": results.lacks_link_test() });
    with(verdict, json!(results))
}

/// An endpoint for shields.io.
pub(crate) fn badge(results: &Results) -> Value {
    let cases = results.cases.iter().filter(|case| !case.is_left_out());
    let left_out: usize = results.cases.iter().map(Outcome::cases_left_out).sum();
    let total = cases.count() + left_out;
    let mut score = format!("{} of {total}", results.count(Status::Pass));
    if results.lacks_link_test() {
        score.push_str(", link not tested");
    }
    let (message, colour) = match Verdict::of(results).grade {
        Grade::Green => (score, "brightgreen"),
        Grade::Incomplete => (format!("incomplete, {score}"), "yellow"),
        Grade::Red => (format!("failing, {score}"), "red"),
    };
    json!({
        "schemaVersion": 1, "label": format!("ToM {}", results.profile),
        "message": message, "color": colour,
    })
}
