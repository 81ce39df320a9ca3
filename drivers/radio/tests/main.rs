//! The integration tests, in one binary.

mod phy;
mod station;
