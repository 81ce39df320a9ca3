//! All integration tests, in one binary so that they are linked once.

mod accounts;
mod bad_input;
mod command;
mod engines;
mod events;
mod faults;
mod hunt;
mod own_application;
mod paths;
mod relays;
mod restores;
mod results;
mod settings;
mod suites_agree;
mod tape_replays;
mod working;
