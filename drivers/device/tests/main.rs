//! Devices in simulated time.
#![allow(clippy::unwrap_used, reason = "the helpers are part of each test")]

mod cell;
#[path = "../../../tom-core/tests/radio/channel.rs"]
mod channel;
mod common;
mod hunt;
mod lan;
mod member;
mod page;
mod sleepers;
mod uplink;
