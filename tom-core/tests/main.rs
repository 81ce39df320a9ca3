//! The integration tests, in one binary. A new file in this folder needs its line here.
#![allow(unreachable_pub, reason = "helpers that the tests share")]

mod common;
mod network;
mod raw;
#[path = "tape/strategy.rs"]
mod strategy;
mod tape;

mod bad_input;
mod big_messages;
mod codec_vectors;
mod concerns;
mod contract;
mod custody;
mod delivery_truth;
mod driver_check;
mod duplicates;
mod durable;
mod encounters;
mod examples;
mod failover;
mod finding_a_way;
mod first_contact;
mod flow;
mod full_tables;
mod gossip;
mod hardening;
mod hybrid;
mod idle_nodes;
mod introduction;
mod link_vectors;
mod noise_snow;
mod noise_vectors;
mod open_network;
mod open_rules;
mod path_receipt;
mod path_report;
mod predecessor_failures;
mod prekeys;
mod radio;
mod read_and_expiry;
mod retries;
mod return_routes;
mod ring;
mod secrecy;
mod sessions;
mod stable_codes;
mod traversal;
mod wrong_clocks;
mod wycheproof;
