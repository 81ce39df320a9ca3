//! Records the transcripts. The reference plays every node, and the inputs and outputs of one node
//! become a transcript.
//!
//! | module | subject |
//! |---|---|
//! | `village`, `courses` | a small network, and the scenarios recorded in it |
//! | `script`, `peers`, `stories` | one node among scripted peers, and the stories recorded with it |
//! | `catalogue` | all courses and stories, and their files |
//! | `wander`, `truth` | random networks, and the invariants that must hold in them |
//! | `soak` | long runs of a port with the reference, judged by their outcome |
//! | `player`, `recording` | the implementation that plays a node, and its transcript so far |

#[cfg(feature = "generators")]
mod catalogue;
#[cfg(feature = "generators")]
mod courses;
#[cfg(feature = "generators")]
mod peers;
mod player;
mod recording;
#[cfg(feature = "generators")]
mod script;
pub(crate) mod soak;
#[cfg(feature = "generators")]
mod stories;
mod truth;
mod village;
mod wander;

#[cfg(feature = "generators")]
pub use catalogue::{all, record};
pub use player::Player;
#[cfg(feature = "generators")]
pub(crate) use stories::last_reply::all as last_replies;
pub use wander::{MOST, Wandered, wander};
