//! What several tests of the suite need.

/// The command of the reference port.
pub(crate) fn reference() -> String {
    env!("CARGO_BIN_EXE_tom-reference").to_owned()
}

/// The reference, whose replies pass through this `sed` script.
#[cfg(unix)]
pub(crate) fn edited(script: &str) -> String {
    let pipe = format!("{} | sed -uE {}", reference(), shell_words::quote(script));
    shell_words::join(["sh", "-c", &pipe])
}

/// Says why a test cannot run here. In the gate, which sets `TOM_GATE=1`, that fails it.
#[track_caller]
pub(crate) fn skip(why: &str) {
    use std::io::Write;

    let is_gate = std::env::var_os("TOM_GATE").is_some_and(|value| value == "1");
    assert!(!is_gate, "the gate skips no test, and this one {why}");
    let thread = std::thread::current();
    let test = thread.name().unwrap_or("a test");
    // The harness would swallow what `eprintln!` says in a test that passes.
    let _ = writeln!(std::io::stderr(), "\nSKIPPED: {test} {why}");
}
