//! Drives nodes, and records the inputs and outputs of each.
//!
//! | module | subject |
//! |---|---|
//! | `catalogue` | the frozen transcripts, and their checksums |
//! | `script`, `peers`, `last_reply` | one node among scripted peers, and the vectors recorded with it |
//! | `village` | a small network |
//! | `wander`, `truth` | random networks, and the invariants that must hold in them |
//! | `soak` | long runs of a port with the reference, judged by their outcome |
//! | `player`, `recording` | the implementation that plays a node, and its transcript so far |

#[cfg(feature = "generators")]
mod catalogue;
#[cfg(feature = "generators")]
mod last_reply;
#[cfg(feature = "generators")]
mod peers;
mod player;
mod recording;
#[cfg(feature = "generators")]
mod script;
pub(crate) mod soak;
mod truth;
mod village;
mod wander;

#[cfg(feature = "generators")]
pub use catalogue::{all, record};
#[cfg(feature = "generators")]
pub(crate) use last_reply::all as last_replies;
pub use player::Player;
pub use wander::{MOST, Wandered, wander};
