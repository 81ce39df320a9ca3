//! Engines in a network in memory, with simulated time.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

mod driver_check;
mod files;
mod messages;
mod net;
#[path = "../../../tom-core/tests/network.rs"]
mod network;
