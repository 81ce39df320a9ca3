//! Limits of wall time. They count only if `TOM_TIMED` is set, which is for a machine that does nothing else.
#![allow(dead_code, reason = "every crate's tests use their own part")]

use std::io::Write;
use std::time::Duration;

/// How many times longer a timeout is on a machine that may be busy.
const BUSY_FACTOR: u64 = 3;

fn is_timed() -> bool {
    std::env::var_os("TOM_TIMED").is_some_and(|value| !value.is_empty())
}

/// Prints a time, and judges it in a timed run.
#[track_caller]
pub(crate) fn assert_within(what: &str, took: Duration, limit: Duration) {
    let line = format!("{what}: {} ms (limit: {limit:?})\n", took.as_millis());
    // The harness would swallow what `eprint!` says in a test that passes.
    let _ = std::io::stderr().write_all(line.as_bytes());
    assert!(took < limit || !is_timed(), "{line}");
}

/// The seconds for a timeout: the limit in a timed run, and otherwise only a guard against a hang.
pub(crate) fn allowed_secs(limit: u64) -> u64 {
    if is_timed() {
        limit
    } else {
        limit * BUSY_FACTOR
    }
}
