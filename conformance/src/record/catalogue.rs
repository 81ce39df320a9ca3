//! The transcripts that the suite ships, and their files.

use std::path::Path;

use anyhow::Result;

use super::{courses, stories};
use crate::generate::keep;
use crate::transcript::{Transcript, text};

/// All transcripts, by file name.
///
/// # Errors
/// An assertion of a course or story fails.
pub fn all() -> Result<Vec<(String, Transcript)>> {
    Ok([courses::all()?, stories::all()?].concat())
}

/// Returns how many files in `directory` differ from a new recording. `bless` rewrites them.
///
/// # Errors
/// An assertion of a course or story fails, or a file cannot be written.
pub fn record(directory: &Path, bless: bool) -> Result<usize> {
    let courses = all()?.into_iter();
    let texts = courses.map(|(name, course)| Ok((name, text(&course)?)));
    keep(directory, bless, texts)
}
