//! Ports that differ from the reference: what the book allows passes, and a fault is told where it is.
#![cfg(unix)]

use std::collections::{BTreeSet, VecDeque};
use std::convert::Infallible;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use serde_json::{Map, Value, json};
use tom_conformance::cases::{self, File};
use tom_conformance::judge::Status;
use tom_conformance::profile::Profile;
use tom_conformance::run::{Plan, Results, run};
use tom_conformance::transcript::{self, Seat, Transcript, play, shrink};
use tom_port::Port;

use crate::common::edited;

fn home(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(path)
}

fn recorded(name: &str) -> Transcript {
    transcript::read(&home(&format!("transcripts/{name}.json"))).unwrap()
}

/// Runs one file of vectors.
fn results(port: &str, file: &str) -> Results {
    let path = home(&format!("vectors/{file}.json"));
    let files: [(PathBuf, File); 1] = [(path.clone(), cases::read(&path).unwrap())];
    let plan = Plan {
        port,
        profile: Profile::Leaf.into(),
        patience: Duration::from_secs(30),
        known: BTreeSet::new(),
        first: false,
        only: None,
    };
    run(&plan, &files, &[]).unwrap()
}

#[test]
fn no_drops_may_be_an_empty_list_or_null() {
    for none in ["[]", "null"] {
        let script = format!(r#"/"drops"/!s/"verdict"/"drops":{none},"verdict"/"#);
        let results = results(&edited(&script), "mixed");
        assert_eq!(results.count(Status::Pass), results.cases.len(), "{none}");
    }
}

#[test]
fn each_malformed_reply_fails_one_case_and_names_its_field() {
    let results = results(&edited(r#"s/"refused":true/"refused":"yes"/"#), "keys");
    let file = cases::read(&home("vectors/keys.json")).unwrap();
    let refusals = file
        .cases()
        .filter(|case| case.expect.contains_key("refused"))
        .count();
    assert!(refusals > 50, "{refusals}");
    assert_eq!(results.count(Status::Fail), refusals);
    for diff in results.cases.iter().filter_map(|case| case.diff.as_ref()) {
        assert!(diff.got.contains("`refused`"), "{diff:?}");
    }
}

#[test]
fn a_reply_that_is_not_strict_shows_only_what_differs() {
    let results = results(&edited(r#"s/,"drops":\[26\]//"#), "choices");
    let lenient = results
        .cases
        .iter()
        .find(|case| case.case == "choices:8")
        .unwrap();
    assert_eq!(lenient.status, Status::NonStrict);
    let diff = lenient.diff.as_ref().unwrap();
    assert_eq!(
        [&diff.at, &diff.expected, &diff.got],
        ["drops", "Backpressure (26)", "none"]
    );
}

#[test]
fn a_failed_transcript_names_the_field_and_shows_the_steps_before() {
    // The class of each SEAL changes from normal to bulk.
    let port = edited("s/112208/113208/");
    let ran = Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .args([
            "run",
            "--profile",
            "leaf",
            "--only",
            "one-handshake-of-a-leaf",
            "--port",
            &port,
        ])
        .output()
        .unwrap();
    let told = String::from_utf8_lossy(&ran.stdout).into_owned();
    assert_eq!(ran.status.code(), Some(1), "{told}");
    for part in [
        "step 2, \"send\"",
        "`class` of SEAL",
        "in   over link 1: HELLO",
        "out  SEAL link=1 class=2",
    ] {
        assert!(told.contains(part), "{part}: {told}");
    }
}

/// The reference, which holds back the ACK that a confirmation releases.
struct Bundling {
    port: Port,
    delay_ms: u64,
    /// Transmissions, each with the time at which it leaves.
    held: VecDeque<(u64, Value)>,
}

impl Seat for Bundling {
    type Fault = Infallible;

    fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Infallible> {
        let mut reply = self.port.ask(request)?;
        let Some(outputs) = reply.get_mut("out").and_then(Value::as_array_mut) else {
            return Ok(reply);
        };
        let now = request["now"].as_u64().unwrap_or_default();
        if request["in"]["is"] == "taken" {
            self.held.extend(
                outputs
                    .drain(..)
                    .map(|output| (now + self.delay_ms, output)),
            );
        }
        while let Some((_, output)) = self.held.pop_front_if(|(due, _)| *due <= now) {
            outputs.push(output);
        }
        let deadlines = [
            reply["wake"].as_u64(),
            self.held.front().map(|(due, _)| *due),
        ];
        reply["wake"] = json!(deadlines.into_iter().flatten().min());
        Ok(reply)
    }
}

#[test]
fn a_proof_may_wait_20_ms_and_no_longer() {
    for name in ["confirmed-in-any-order.node", "first-contact.recipient"] {
        for (delay_ms, expected) in [(20, Status::Pass), (21, Status::Fail)] {
            let mut port = Bundling {
                port: Port::default(),
                delay_ms,
                held: VecDeque::new(),
            };
            let (status, diff) = play(&mut port, &recorded(name)).unwrap();
            assert_eq!(status, expected, "{name}, {delay_ms} ms: {diff:?}");
            assert!(diff.is_none_or(|diff| diff.at.ends_with("a missing ACK")));
        }
    }
}

/// The reference with two faults. It reports no delivery, and it refuses to send without a link.
#[derive(Default)]
struct TwoFaults {
    port: Port,
    has_link: bool,
}

impl Seat for TwoFaults {
    type Fault = Infallible;

    fn ask(&mut self, request: &Map<String, Value>) -> Result<Value, Infallible> {
        let mut reply = self.port.ask(request)?;
        let input = request.get("in").and_then(|input| input["is"].as_str());
        self.has_link = request["do"] != "reset" && (self.has_link || input == Some("up"));
        if input == Some("send") && !self.has_link {
            reply["verdict"] = "refused".into();
        }
        if let Some(outputs) = reply.get_mut("out").and_then(Value::as_array_mut) {
            outputs.retain(|output| output["state"] != "delivered");
        }
        Ok(reply)
    }
}

#[test]
fn shrinking_keeps_the_failure_that_was_found() {
    let mut port = TwoFaults::default();
    let course = recorded("first-contact.sender");
    let small = shrink(&mut port, &course).unwrap();
    assert!(small.steps.len() <= 3, "{} steps", small.steps.len());
    let (_, diff) = play(&mut port, &small).unwrap();
    let diff = diff.unwrap();
    assert!(diff.expected.contains("state=delivered"), "{diff:?}");
}
