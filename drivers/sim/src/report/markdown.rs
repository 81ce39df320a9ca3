//! A short Markdown report of failures and changes.

use std::fmt::Write;

use super::across::families;
use super::compare::{list, paired, same, turned};
use super::outcomes::Runs;
use super::sheet::{
    Asserts, Seeds, account, came_up, count, grouped, metric_names, pace, shown, values,
};
use crate::repro::{VERDICTS, verdict_word as word};
use crate::run::Verdict;
use crate::stats::bootstrap;

/// The number of failed seeds listed per scenario.
const MOST_FAILED: usize = 10;

/// The report in GitHub's Markdown. It lists these metrics across the values of `--set`.
pub(crate) fn markdown(runs: &Runs, against: Option<&Runs>, listed: &[String]) -> String {
    let mut out = String::from("| scenario | suite | seeds |");
    for verdict in VERDICTS {
        let _never = write!(out, " {} |", word(verdict));
    }
    out.push_str(" events per s |\n|---|---|---:|---:|---:|---:|---:|---:|---:|\n");
    for ((scenario, suite), seeds) in &runs.by {
        let _never = write!(
            out,
            "| {} | {} | {} |",
            cell(scenario),
            cell(suite),
            seeds.len()
        );
        for verdict in VERDICTS {
            let _never = write!(out, " {} |", count(seeds, verdict));
        }
        let pace = pace(seeds).map_or_else(|| "-".to_owned(), grouped);
        let _never = writeln!(out, " {pace} |");
    }
    for family in families(runs, listed) {
        let _never = write!(out, "\n#### {}\n\n", cell(family.name));
        for (index, row) in family.table().iter().enumerate() {
            let cells: Vec<String> = row.iter().map(|text| cell(text)).collect();
            let _never = writeln!(out, "| {} |", cells.join(" | "));
            if index == 0 {
                let _never = writeln!(out, "|{}", "---:|".repeat(row.len()));
            }
        }
    }
    for (key, seeds) in &runs.by {
        let before = against.and_then(|all| all.by.get(key));
        scenario(&mut out, &key.0, seeds, before);
    }
    out
}

/// Text for a cell of a table: nothing in it ends the cell or the line, or is markup.
fn cell(text: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        match c {
            '\n' | '\r' => out.push(' '),
            '|' | '\\' | '`' | '*' | '_' | '[' | ']' | '@' | '#' => {
                out.push('\\');
                out.push(c);
            }
            '<' => out.push_str("&lt;"),
            c => out.push(c),
        }
    }
    out
}

fn scenario(out: &mut String, name: &str, seeds: &Seeds, before: Option<&Seeds>) {
    let asserts = Asserts::of(seeds);
    let _never = write!(out, "\n#### {}\n\n", cell(name));
    failed(out, seeds);
    if let Some(account) = account(seeds) {
        let _never = writeln!(out, "{}\n", cell(&account));
    }
    let never: Vec<&str> = came_up(seeds.values())
        .into_iter()
        .filter(|(situation, count)| *count == 0 && asserts.wants(situation))
        .map(|(situation, _)| situation)
        .collect();
    if !never.is_empty() {
        let _never = writeln!(out, "Never came up: {}.\n", cell(&never.join(", ")));
    }
    match before {
        Some(before) => compared(out, name, seeds, before),
        None => asserted(out, name, seeds, &asserts),
    }
}

fn failed(out: &mut String, seeds: &Seeds) {
    let bad = seeds.values().filter(|o| o.verdict != Verdict::Passed);
    for outcome in bad.clone().take(MOST_FAILED) {
        let words: Vec<String> = outcome
            .wrong
            .iter()
            .map(|wrong| format!("{}: {}", cell(&wrong.what), cell(&wrong.detail)))
            .collect();
        let (seed, verdict) = (outcome.seed, word(outcome.verdict));
        let _never = writeln!(out, "- seed {seed} {verdict}: {}", words.join("; "));
    }
    let total = bad.count();
    if total > MOST_FAILED {
        let _never = writeln!(out, "- and {} more", total - MOST_FAILED);
    }
    if total > 0 {
        out.push('\n');
    }
}

fn asserted(out: &mut String, name: &str, seeds: &Seeds, asserts: &Asserts) {
    let rows: Vec<String> = metric_names(seeds.values())
        .into_iter()
        .filter(|metric| !asserts.of_metric(metric).is_empty())
        .filter_map(|metric| {
            let values = values(seeds, metric);
            let range = bootstrap(&values, &format!("{name} {metric}"))?;
            let show = |value| shown(metric, value);
            let wanted = cell(&asserts.of_metric(metric).join("; "));
            let (mean, low, high) = (show(range.mean), show(range.low), show(range.high));
            Some(format!(
                "| {} | {mean} | {low} .. {high} | {wanted} |",
                cell(metric)
            ))
        })
        .collect();
    if !rows.is_empty() {
        out.push_str("| metric | mean | 95 % | asserted |\n|---|---:|---:|---|\n");
        let _never = writeln!(out, "{}", rows.join("\n"));
    }
}

fn compared(out: &mut String, name: &str, now: &Seeds, before: &Seeds) {
    let (shared, same) = same(now, before);
    let (worse, better) = turned(now, before);
    let _never = writeln!(
        out,
        "{shared} seeds in both; {same} went exactly the same way."
    );
    if !worse.is_empty() {
        let _never = writeln!(out, "**Passed before and not now: {}.**", list(&worse));
    }
    if !better.is_empty() {
        let _never = writeln!(out, "Passed now and not before: {}.", list(&better));
    }
    let changed: Vec<String> = paired(name, now, before)
        .iter()
        .filter(|pair| pair.difference.excludes_zero())
        .map(|pair| {
            let show = |value| shown(pair.metric.name(), value);
            let range = &pair.difference;
            format!(
                "| {} | {} | {} | {} | {} .. {} |",
                pair.metric,
                show(pair.before),
                show(pair.now),
                show(range.mean),
                show(range.low),
                show(range.high)
            )
        })
        .collect();
    if changed.is_empty() {
        out.push_str("\nNo metric has changed beyond chance.\n");
    } else {
        out.push_str(
            "\n| changed | before | now | difference | 95 % |\n|---|---:|---:|---:|---:|\n",
        );
        let _never = writeln!(out, "{}", changed.join("\n"));
    }
}
