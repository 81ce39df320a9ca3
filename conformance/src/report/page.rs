//! A static HTML page: a table of ports by area, and the details of each case.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use super::junit::xml;
use super::{Grade, LINK_UNTESTED, Verdict, by_area};
use crate::judge::Status;
use crate::run::Results;

const HEAD: &str = "<!doctype html>\n<html lang=\"en\"><meta charset=\"utf-8\">\n\
<meta name=\"viewport\" content=\"width=device-width\">\n<title>ToM conformance</title>\n<style>\n\
body{font:15px/1.5 system-ui,sans-serif;margin:2rem auto;max-width:70rem;padding:0 1rem}\n\
table{border-collapse:collapse}td,th{padding:.3rem .8rem;border:1px solid #8884;text-align:left}\n\
.PASS{background:#2a72}.FAIL,.XPASS{background:#c224}.UNSUPPORTED,.XFAIL{background:#8882}\n\
.NON-STRICT{background:#ca24}code{overflow-wrap:anywhere}details{margin:.4rem 0}\n</style>\n";

/// The page of any number of ports.
#[must_use]
pub(crate) fn page(all: &[Results]) -> String {
    let mut out = String::from(HEAD);
    out.push_str("<h1>ToM conformance</h1>\n<table><tr><th>area</th>");
    for results in all {
        let port = &results.port;
        let _ = write!(
            out,
            "<th>{} {}<br>{}, {}</th>",
            xml(&port.name),
            xml(&port.version),
            xml(&port.language),
            xml(&results.profile)
        );
    }
    out.push_str("</tr>\n<tr><td>verdict</td>");
    out.extend(all.iter().map(verdict_cell));
    out.push_str("</tr>\n");
    let areas: BTreeSet<&str> = all
        .iter()
        .flat_map(|results| by_area(results).into_keys())
        .collect();
    for area in &areas {
        let _ = write!(out, "<tr><td>{}</td>", xml(area));
        for (place, results) in all.iter().enumerate() {
            let row = by_area(results).remove(area).unwrap_or_default();
            let worst = Status::ALL.into_iter().rev().find(|s| row.contains_key(s));
            let word = worst.map_or("", Status::word);
            let passed = row.get(&Status::Pass).unwrap_or(&0);
            let sum: usize = row.values().sum();
            let _ = write!(
                out,
                "<td class=\"{word}\"><a href=\"#{place}-{}\">{passed} of {sum}</a></td>",
                xml(area)
            );
        }
        out.push_str("</tr>\n");
    }
    out.push_str("</table>\n");
    for (place, results) in all.iter().enumerate() {
        let _ = writeln!(out, "<h2>{}</h2>", xml(&results.port.name));
        for area in by_area(results).keys() {
            let _ = writeln!(out, "<h3 id=\"{place}-{}\">{}</h3>", xml(area), xml(area));
            cases(&mut out, results, area);
        }
    }
    out
}

fn verdict_cell(results: &Results) -> String {
    let verdict = Verdict::of(results);
    let shade = match verdict.grade {
        Grade::Green => Status::Pass,
        Grade::Incomplete => Status::NonStrict,
        Grade::Red => Status::Fail,
    };
    let remark = results.lacks_link_test().then_some(LINK_UNTESTED);
    let lines = verdict.reasons.iter().map(String::as_str).chain(remark);
    let reasons: String = lines.map(|it| format!("<br>{}", xml(it))).collect();
    format!(
        "<td class=\"{}\"><b>{}</b>{reasons}</td>",
        shade.word(),
        verdict.grade.word()
    )
}

fn cases(out: &mut String, results: &Results, area: &str) {
    for case in results.cases.iter().filter(|case| case.area == area) {
        let word = case.status.word();
        let failed = case.status == Status::Fail;
        let open = if failed { " open" } else { "" };
        let title = xml(&format!("{word} {} {}", case.case, case.comment));
        let (section, rules) = (xml(&case.spec_ref), xml(&case.rules.join(", ")));
        *out += &format!("<details class=\"{word}\"{open}><summary>{title}</summary>");
        *out += &format!("<p><code>spec/src/{section}</code> {rules}");
        if let Some(diff) = &case.diff {
            let (at, expected, got) = (xml(&diff.at), xml(&diff.expected), xml(&diff.got));
            *out += &format!("<br>at {at}<br>expected <code>{expected}</code>");
            *out += &format!("<br>got <code>{got}</code>");
        }
        out.push_str("</p></details>\n");
    }
}
