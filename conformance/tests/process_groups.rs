//! What a port or a node has started ends with it, however the suite ends.
#![cfg(unix)]

use std::io::{BufRead, BufReader};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

use crate::common::reference;

const PATIENCE: Duration = Duration::from_secs(60);

/// A script that leaves a child behind. That child holds the suite's standard error for longer than [`PATIENCE`].
fn script_with_child(then: &str) -> String {
    let script = format!("sleep 120 >&2 & echo started >&2; {then}");
    shell_words::join(["sh", "-c", &script])
}

/// The suite, in a process group of its own as under a shell, with the lines of its standard error.
struct Suite {
    process: Child,
    lines: Receiver<String>,
}

impl Suite {
    /// Returns once the script has started its child.
    fn start(flags: &[&str]) -> Self {
        let mut process = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
            .args(["run", "--profile=client", "--patience=100000"])
            .args(flags)
            .stdout(Stdio::null())
            .stderr(Stdio::piped())
            .process_group(0)
            .spawn()
            .unwrap();
        let output = BufReader::new(process.stderr.take().unwrap());
        let (sender, lines) = channel();
        std::thread::spawn(move || output.lines().try_for_each(|it| sender.send(it.unwrap())));
        while lines.recv_timeout(PATIENCE).unwrap() != "started" {}
        Self { process, lines }
    }

    /// The exit code. The pipe closes only when the last process that holds it has ended.
    fn code_when_all_have_ended(mut self) -> Option<i32> {
        loop {
            match self.lines.recv_timeout(PATIENCE) {
                Ok(_) => {}
                Err(RecvTimeoutError::Disconnected) => return self.process.wait().unwrap().code(),
                Err(RecvTimeoutError::Timeout) => panic!("a process is left running"),
            }
        }
    }
}

fn with_node(node: &str) -> Suite {
    let only = "--only=device:responder/handshake";
    Suite::start(&["--port", &reference(), "--node", node, only])
}

#[test]
fn the_child_of_a_port_ends_after_the_run() {
    let port = script_with_child(&reference());
    let suite = Suite::start(&["--port", &port, "--only=keys:1"]);
    assert_eq!(suite.code_when_all_have_ended(), Some(0));
}

#[test]
fn the_child_of_a_port_ends_after_an_error() {
    let suite = Suite::start(&["--port", &script_with_child("echo rubbish; wait")]);
    assert_eq!(suite.code_when_all_have_ended(), Some(3));
}

#[test]
fn the_child_of_a_node_ends_after_the_run() {
    // It prints no address, so the run is red.
    let suite = with_node(&script_with_child("exec >&-; wait"));
    assert_eq!(suite.code_when_all_have_ended(), Some(1));
}

/// The signal goes to the suite's group, like Ctrl-C. SIGINT itself may be ignored, as in any background job.
#[test]
fn the_child_of_a_node_ends_when_the_suite_is_killed() {
    for signal in ["TERM", "KILL"] {
        let suite = with_node(&script_with_child("wait"));
        let kill = format!("kill -s {signal} -- -{}", suite.process.id());
        let killed = Command::new("sh").args(["-c", &kill]).status().unwrap();
        assert!(killed.success());
        assert_eq!(suite.code_when_all_have_ended(), None, "{signal}");
    }
}
