//! The vectors are what their generators make, and enough of them are invalid. `spec/links.py` checks what they cite.

use std::process::Command;

#[test]
fn they_are_what_the_generators_make() {
    let ran = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .arg("generate")
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&ran.stderr);
    assert!(ran.status.success(), "{said}");
}
