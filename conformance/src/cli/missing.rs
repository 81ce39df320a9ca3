//! The cases of a profile that `--vectors` and `--transcripts` lack. Without them, a run proves less than it says.

use std::collections::BTreeSet;
use std::path::Path;

use super::outcome::load;
use super::{Loaded, Sources};
use crate::profile::Asked;
use crate::run::{Outcome, Plan, cases_of_profile};

const MOST_NAMED_FILES: usize = 10;

/// What makes the run incomplete, if the loaded cases are not all that the suite has for the profile.
pub(super) fn missing_cases(
    plan: &Plan<'_>,
    asked: &Asked,
    (files, transcripts): &Loaded,
) -> Option<Outcome> {
    let Ok((own_files, own_transcripts)) = load(&Sources::default(), asked) else {
        let comment = "cases may be missing, since the suite cannot read its own";
        return Some(Outcome::left_out("missing", comment.to_owned()));
    };
    let given = cases_of_profile(plan, asked, files, transcripts);
    let mut missing = cases_of_profile(plan, asked, &own_files, &own_transcripts);
    missing.retain(|name, _| !given.contains_key(name));
    if missing.is_empty() {
        return None;
    }
    let names = names_of(missing.values().copied().collect());
    let comment = format!("missing cases of {names}: {}", missing.len());
    Some(Outcome::left_out("missing", comment))
}

fn names_of(paths: BTreeSet<&Path>) -> String {
    let names = paths.iter().filter_map(|path| path.file_name());
    let names = names.map(|name| name.to_string_lossy());
    let list = Vec::from_iter(names.take(MOST_NAMED_FILES)).join(", ");
    match paths.len().saturating_sub(MOST_NAMED_FILES) {
        0 => list,
        more => format!("{list} and {more} more files"),
    }
}
