//! What several tests of the suite need.

/// The command of the reference port.
pub(crate) fn reference() -> String {
    env!("CARGO_BIN_EXE_tom-reference").to_owned()
}
