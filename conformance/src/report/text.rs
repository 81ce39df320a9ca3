//! Results for a terminal, and as Markdown.

use std::fmt::Write as _;

use super::{LINK_UNTESTED, Verdict, by_area};
use crate::judge::{Diff, Status};
use crate::run::Results;

/// The verdict with its reasons, and a table of areas by statuses.
#[must_use]
pub(crate) fn markdown(results: &Results) -> String {
    let verdict = Verdict::of(results);
    let areas = by_area(results);
    let total = |status: &Status| {
        areas
            .values()
            .filter_map(|row| row.get(status))
            .sum::<usize>()
    };
    let mut out = String::new();
    let port = &results.port;
    let _ = writeln!(
        out,
        "{} {} ({}), profile {}: {} in {} ms\n",
        port.name,
        port.version,
        port.language,
        results.profile,
        verdict.grade.word(),
        results.took_ms
    );
    if !verdict.reasons.is_empty() {
        let _ = writeln!(out, "{}", verdict.list());
    }
    if results.lacks_link_test() {
        let _ = writeln!(out, "{LINK_UNTESTED}\n");
    }
    let used: Vec<Status> = Status::ALL
        .into_iter()
        .filter(|status| *status == Status::Pass || total(status) > 0)
        .collect();
    let words: Vec<&str> = used.iter().map(|status| status.word()).collect();
    let _ = writeln!(out, "| area | {} |", words.join(" | "));
    let _ = writeln!(out, "|---|{}", "---:|".repeat(used.len()));
    for (area, row) in &areas {
        let cells = used.iter().map(|status| row.get(status).unwrap_or(&0));
        let cells: Vec<String> = cells.map(usize::to_string).collect();
        let _ = writeln!(out, "| {area} | {} |", cells.join(" | "));
    }
    let sums: Vec<String> = used
        .iter()
        .map(|status| total(status).to_string())
        .collect();
    let _ = writeln!(out, "| all | {} |", sums.join(" | "));
    out
}

/// Lists up to `most` failures, each with its first difference.
#[must_use]
pub(crate) fn failures(results: &Results, most: usize) -> String {
    let mut out = String::new();
    let bad = |status| matches!(status, Status::Fail | Status::Xpass | Status::NonStrict);
    let mut all: Vec<_> = results
        .cases
        .iter()
        .filter(|case| bad(case.status))
        .collect();
    // Real failures come first.
    all.sort_by_key(|case| case.status == Status::NonStrict);
    for case in all.iter().take(most) {
        let word = case.status.word();
        let _ = writeln!(out, "{word} {}: {}", case.case, case.comment);
        out.extend(case.diff.as_ref().map(Diff::lines));
        let rules = case.rules.join(", ");
        let _ = writeln!(out, "  book     spec/src/{} {rules}", case.spec_ref);
    }
    if all.len() > most {
        let _ = writeln!(out, "and {} more", all.len() - most);
    }
    out
}
