//! Counts the cases and checks that there are enough of each kind.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use anyhow::{Result, bail, ensure};

use crate::cases::{Case, Expected, File};

/// Returns a table of the cases by area and result.
///
/// # Errors
/// Under 35 % of the cases are invalid, or over 15 % of those share a flag.
pub(crate) fn census(files: &[(String, File)]) -> Result<String> {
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
    Ok(out)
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
