//! JUnit's XML, as far as build servers read it.

use std::fmt::Write as _;

use super::{Grade, LINK_UNTESTED, Verdict};
use crate::judge::Status;
use crate::run::Results;

/// A test suite for the verdict, and one per area.
#[must_use]
pub(crate) fn junit(results: &Results) -> String {
    let mut out = String::from("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n");
    out.push_str(&verdict_suite(&Verdict::of(results)));
    if results.lacks_link_test() {
        let _ = writeln!(
            out,
            "<testsuite name=\"device\" tests=\"1\" failures=\"0\" skipped=\"1\">\n\
             <testcase classname=\"device\" name=\"link\"><skipped message=\"{LINK_UNTESTED}\"/></testcase>\n</testsuite>"
        );
    }
    for (area, row) in super::by_area(results) {
        let count = |of: &[Status]| of.iter().filter_map(|it| row.get(it)).sum::<usize>();
        let class = xml(area);
        let _ = writeln!(
            out,
            "<testsuite name=\"{class}\" tests=\"{}\" failures=\"{}\" skipped=\"{}\">",
            count(&Status::ALL),
            count(&[Status::Fail, Status::Xpass]),
            count(&[Status::Unsupported, Status::Xfail])
        );
        for case in results.cases.iter().filter(|case| case.area == area) {
            let name = xml(&format!("{} {}", case.case, case.comment));
            let _ = write!(out, "<testcase classname=\"{class}\" name=\"{name}\"");
            let told = case
                .diff
                .as_ref()
                .map(|diff| format!("{}: expected {}, got {}", diff.at, diff.expected, diff.got));
            let told = xml(&told.unwrap_or_default());
            let _ = match case.status {
                Status::Pass | Status::NonStrict => writeln!(out, "/>"),
                Status::Fail | Status::Xpass => writeln!(
                    out,
                    "><failure message=\"{}\">{told}</failure></testcase>",
                    case.status.word()
                ),
                Status::Unsupported | Status::Xfail => {
                    writeln!(out, "><skipped message=\"{told}\"/></testcase>")
                }
            };
        }
        out.push_str("</testsuite>\n");
    }
    out.push_str("</testsuites>\n");
    out
}

/// Its one test passes only in a green run.
fn verdict_suite(verdict: &Verdict) -> String {
    let reasons = xml(&verdict.reasons.join("; "));
    let (failures, skipped, result) = match verdict.grade {
        Grade::Green => (0, 0, String::new()),
        Grade::Incomplete => (0, 1, format!("<skipped message=\"{reasons}\"/>")),
        Grade::Red => (1, 0, format!("<failure message=\"{reasons}\"/>")),
    };
    format!(
        "<testsuite name=\"verdict\" tests=\"1\" failures=\"{failures}\" skipped=\"{skipped}\">\n\
         <testcase classname=\"verdict\" name=\"{}\">{result}</testcase>\n</testsuite>\n",
        verdict.grade.name()
    )
}

/// Escapes text for XML. Control characters become spaces or question marks.
pub(super) fn xml(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    for char in text.chars() {
        match char {
            '&' => out.push_str("&amp;"),
            '<' => out.push_str("&lt;"),
            '>' => out.push_str("&gt;"),
            '"' => out.push_str("&quot;"),
            '\n' | '\t' => out.push(' '),
            control if control < ' ' => out.push('?'),
            other => out.push(other),
        }
    }
    out
}
