//! What several tests of the suite need.

use std::path::Path;
use std::process::Command;

use serde_json::Value;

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

/// A file of the suite's vectors.
pub(crate) fn vectors(name: &str) -> Value {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("vectors/{name}.json"));
    serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap()
}

/// Runs these vectors alone, with the profile `member`, and returns their outcomes.
pub(crate) fn outcomes(port: &str, vectors: &Value) -> Vec<Value> {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("out");
    std::fs::write(folder.path().join("some.json"), vectors.to_string()).unwrap();
    Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .args(["run", "--profile=member", "--only=some:", "--patience=3s"])
        .args(["--port", port])
        .arg(format!("--vectors={}", folder.path().display()))
        .arg(format!("--out={}", out.display()))
        .output()
        .unwrap();
    let results = std::fs::read(out.join("results.json")).unwrap();
    let mut results: Value = serde_json::from_slice(&results).unwrap();
    let mut cases: Vec<Value> = serde_json::from_value(results["cases"].take()).unwrap();
    cases.retain(|case| case["area"] != "left out");
    cases
}

pub(crate) fn count(outcomes: &[Value], status: &str) -> usize {
    outcomes.iter().filter(|it| it["status"] == status).count()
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
