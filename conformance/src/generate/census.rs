//! Counts the cases and checks that there are enough of each kind.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use anyhow::{Context, Result, bail, ensure};
use serde_json::json;

use crate::cases::{Case, Expected, File};

/// The chapter that lists the drop reasons.
const DROPS: &str = include_str!("../../../spec/src/drops.md");

/// Every drop reason must occur in this many cases.
const LEAST: usize = 3;

/// Returns a table of the cases by area and result.
///
/// # Errors
/// Under 35 % of the cases are invalid, over 15 % of those share a flag, or a drop reason occurs in
/// too few cases.
pub fn census(files: &[(String, File)]) -> Result<String> {
    let cases = || files.iter().flat_map(|(_, file)| file.cases());
    // The counts of valid, invalid and acceptable cases.
    let mut areas: BTreeMap<&str, [usize; 3]> = BTreeMap::new();
    let mut sums = [0; 3];
    for group in files.iter().flat_map(|(_, file)| &file.test_groups) {
        for case in &group.tests {
            areas.entry(&group.what).or_default()[case.result as usize] += 1;
            sums[case.result as usize] += 1;
        }
    }
    let (all, invalid) = (cases().count(), sums[Expected::Invalid as usize]);
    let mut out = String::from("| area | valid | invalid | acceptable |\n|---|---:|---:|---:|\n");
    let last = format!("all {all}");
    for (name, [valid, invalid, acceptable]) in areas.into_iter().chain([(&*last, sums)]) {
        writeln!(out, "| {name} | {valid} | {invalid} | {acceptable} |")?;
    }
    ensure!(
        invalid * 100 >= all * 35,
        "{invalid} of {all} cases are invalid: less than 35 %"
    );
    ways(cases(), invalid)?;
    let drops = drops(cases())?;
    let least = drops.values().min().copied().unwrap_or_default();
    let count = drops.len();
    Ok(out + &format!("\n{count} drop reasons, each in {least} cases or more\n"))
}

/// Checks that no flag dominates the invalid cases.
fn ways<'a>(cases: impl Iterator<Item = &'a Case>, invalid: usize) -> Result<()> {
    let mut ways: BTreeMap<&str, usize> = BTreeMap::new();
    for case in cases.filter(|case| case.result == Expected::Invalid) {
        for flag in case.flags.iter().filter(|flag| *flag != "Hand") {
            *ways.entry(flag).or_default() += 1;
        }
    }
    if let Some((way, count)) = ways.iter().max_by_key(|(_, count)| **count)
        && count * 100 > invalid * 15
    {
        bail!("{count} of {invalid} invalid cases are {way}: more than 15 %");
    }
    Ok(())
}

/// Counts the cases for each drop reason.
fn drops<'a>(cases: impl Iterator<Item = &'a Case>) -> Result<BTreeMap<u8, usize>> {
    let mut counts: BTreeMap<u8, usize> = BTreeMap::new();
    for number in numbers(DROPS)? {
        counts.insert(number, 0);
    }
    for case in cases {
        for number in named(case) {
            let count = counts.get_mut(&number);
            *count.with_context(|| format!("{}: the book has no {number}", case.comment))? += 1;
        }
    }
    for (number, count) in &counts {
        ensure!(
            *count >= LEAST,
            "drop reason {number} stands in {count} cases, and not in {LEAST} or more"
        );
    }
    Ok(counts)
}

/// The numbers in the rows of the chapter's tables.
fn numbers(chapter: &str) -> Result<Vec<u8>> {
    let rows = chapter.lines().filter_map(|line| {
        let (number, rest) = line.strip_prefix("| ")?.split_once(" | ")?;
        rest.starts_with('`').then_some(number)
    });
    rows.map(|number| number.parse().with_context(|| number.to_owned()))
        .collect()
}

/// The drop reasons that a case expects: for the request, a step or a frame.
fn named(case: &Case) -> std::collections::BTreeSet<u8> {
    let expect = json!(case.expect);
    let frames = expect["is"]["frames"].as_array().into_iter().flatten();
    let counted = expect["drops"].as_array().into_iter().flatten();
    let numbers = frames.chain([&expect]).map(|it| &it["drop"]).chain(counted);
    numbers
        .filter_map(|number| u8::try_from(number.as_u64()?).ok())
        .collect()
}

#[cfg(test)]
mod tests;
