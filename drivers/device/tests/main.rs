//! Devices in simulated time.
#![allow(clippy::unwrap_used, reason = "the helpers are part of each test")]

mod cell;
mod common;
mod hunt;
mod lan;
mod member;
mod page;
mod sleepers;
mod uplink;
