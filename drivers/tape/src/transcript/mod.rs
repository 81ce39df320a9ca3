//! Transcripts of the conformance suite, played on drivers: tapes with secrets, made for tests.
//!
//! A driver gets the keys, clocks and neighbour of a [`Story`], and receives its inputs through real I/O. An
//! [`Alone`] engine gets the inputs directly. Both must produce the same [`Came`].

mod alone;
mod read;

pub use alone::{Alone, Came};
pub use read::{Step, Story, stories};
