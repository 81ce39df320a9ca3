//! What several tests of the suite need.

use std::path::PathBuf;
use std::process::Command;

/// The command of the reference port, built beside this suite.
pub(crate) fn reference() -> String {
    let suite = PathBuf::from(env!("CARGO_BIN_EXE_tom-conformance"));
    let mut cargo = Command::new(env!("CARGO"));
    // Cargo sets these for a test. The build script of `ring` watches them, so all that depends on it would be rebuilt.
    for (name, _) in std::env::vars_os() {
        let text = name.to_string_lossy();
        if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
            cargo.env_remove(&name);
        }
    }
    let built = cargo
        // As `cargo test --workspace` has built most of it: with the features that all crates together ask for.
        .args([
            "build",
            "--quiet",
            "--workspace",
            "--bin",
            "tom-port",
            "--example",
            "two_nodes",
        ])
        .arg("--target-dir")
        .arg(suite.parent().unwrap().parent().unwrap())
        .status()
        .unwrap();
    assert!(built.success());
    suite.with_file_name("tom-port").display().to_string()
}
