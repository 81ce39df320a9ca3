//! The integration tests, in one binary. A new file in this folder needs its line here.

mod common;

mod power_cuts;
mod store;
