//! A reader that leaves early, as `head` does, causes no panic and changes no exit code.
#![cfg(unix)]

use std::process::Command;

use crate::common::reference;

/// The exit code of a command whose standard output and error nobody reads.
fn unread(arguments: &[&str]) -> Option<i32> {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let mut suite = Command::new(env!("CARGO_BIN_EXE_tom-conformance"));
    suite.args(arguments);
    suite.stdout(writer.try_clone().unwrap()).stderr(writer);
    suite.status().unwrap().code()
}

#[test]
fn explain_ends_with_its_usual_code() {
    for case in ["basics-each-copy-gets-taken", "envelope:70", "DLV-1"] {
        assert_eq!(unread(&["explain", case]), Some(0), "{case}");
    }
    assert_eq!(unread(&["explain", "no-such-case"]), Some(2));
}

#[test]
fn an_incomplete_run_still_fails_where_green_is_required() {
    let port = reference();
    let run = ["run", "--profile=sensor", "--only=keys:1", "--port", &port];
    assert_eq!(unread(&run), Some(0));
    assert_eq!(unread(&[&run[..], &["--require-green"]].concat()), Some(1));
}

#[test]
fn watch_ends_when_nobody_reads_it() {
    let folder = tempfile::tempdir().unwrap();
    let folder = format!("--folder={}", folder.path().display());
    let port = format!("--port={}", reference());
    let watch = ["watch", "--profile=sensor", "--only=keys:1", &folder, &port];
    assert_eq!(unread(&watch), Some(0));
}
