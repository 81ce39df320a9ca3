//! The integration tests, in one binary.

mod air;
// `.ci/steps/boards` runs these.
#[cfg(feature = "lora-phy")]
mod phy;
mod station;
