//! The integration tests, in one binary. A new file in this folder needs its line here.

mod common;

mod authenticates;
mod carries;
mod comes_back;
mod early_data;
mod key_exchange;
mod liveness;
mod moves;
mod punches;
mod weight;
