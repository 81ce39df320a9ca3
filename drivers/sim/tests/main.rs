//! All integration tests, in one binary so that they are linked once.

mod accounts;
mod bad_input;
mod balances;
mod command;
mod engines;
mod events;
mod faults;
mod hunt;
mod meaning;
mod own_application;
mod paths;
mod relays;
mod restores;
mod results;
mod ring;
mod roles;
mod settings;
mod subnets;
mod suites_agree;
mod tables;
mod tape_replays;
mod threads;
mod working;
