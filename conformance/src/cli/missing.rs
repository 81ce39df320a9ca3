//! The cases of a profile that `--vectors` lacks. Without them, a run proves less than it says.

use std::collections::BTreeSet;

use super::Sources;
use crate::profile::Profile;
use crate::run::Outcome;
use crate::run::vectors::{self, Vector};

const MOST_NAMED_FILES: usize = 10;

/// What makes the run incomplete, if the given vectors are not all that the suite has for the profile.
pub(super) fn missing_cases(profile: Profile, given: &[Vector]) -> Option<Outcome> {
    let Ok(own) = Sources::default().load() else {
        let comment = "cases may be missing, since the suite cannot read its own";
        return Some(Outcome::left_out("missing", comment.to_owned()));
    };
    let given = BTreeSet::from_iter(given.iter().map(Vector::name));
    let mut missing = vectors::of(profile, &own);
    missing.retain(|it| !given.contains(&it.name()));
    if missing.is_empty() {
        return None;
    }
    let names = names_of(&missing);
    let comment = format!("missing cases of {names}: {}", missing.len());
    Some(Outcome::left_out("missing", comment))
}

fn names_of(missing: &[Vector]) -> String {
    let files = BTreeSet::from_iter(missing.iter().map(|it| format!("{}.json", it.file)));
    let more = files.len().saturating_sub(MOST_NAMED_FILES);
    let list = Vec::from_iter(files.into_iter().take(MOST_NAMED_FILES)).join(", ");
    match more {
        0 => list,
        more => format!("{list} and {more} more files"),
    }
}
