//! The integration tests, in one binary.

// `.ci/steps/boards` runs these.
#[cfg(feature = "lora-phy")]
mod phy;
mod station;
