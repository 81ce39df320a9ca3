//! Records the transcripts. The reference plays every node, and the inputs and outputs of one node
//! become a transcript.
//!
//! | module | subject |
//! |---|---|
//! | `village`, `courses` | a small network, and the scenarios recorded in it |
//! | `script`, `peers`, `stories` | one node among scripted peers, and the stories recorded with it |
//! | `wander`, `truth` | random networks, and the invariants that must hold in them |
//! | `soak` | long runs of a port with the reference, judged by their outcome |
//! | `player`, `recording` | the implementation that plays a node, and its transcript so far |

mod courses;
mod peers;
mod player;
mod recording;
mod script;
pub(crate) mod soak;
mod stories;
mod truth;
mod village;
mod wander;

use std::path::Path;

use anyhow::Result;

use crate::generate::keep;
use crate::transcript::{Transcript, text};

pub use player::Player;
pub(crate) use stories::last_reply::all as last_replies;
pub use wander::{MOST, Wandered, wander};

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
