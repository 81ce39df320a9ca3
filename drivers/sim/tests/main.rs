//! All integration tests, in one binary so that they are linked once.

mod bad_input;
mod engines;
mod events;
mod restores;
mod suites_agree;
mod tape_replays;
