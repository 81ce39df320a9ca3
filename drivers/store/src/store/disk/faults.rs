//! The store on a [simulated](crate::store::simulated) disk that fills up and fails.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

mod bench;
mod hunt;
mod tests;
