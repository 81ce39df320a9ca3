//! The soak tests name what a faulty port does wrong. `.ci/steps/conformance` runs them all with each port.
#![cfg(unix)]

use std::process::{Command, Output};

use crate::common::reference;

fn soak(port: &str, case: &str) -> Output {
    Command::new(env!("CARGO_BIN_EXE_tom-conformance"))
        .args(["run", "--profile", "sensor", "--only", case, "--port", port])
        .output()
        .unwrap()
}

/// The report on the reference, with its replies edited by this script for `sed`.
fn failure(edit: &str, case: &str) -> String {
    let pipeline = format!("{} | sed -u {}", reference(), shell_words::quote(edit));
    let ran = soak(&shell_words::join(["sh", "-c", &pipeline]), case);
    let report = String::from_utf8_lossy(&ran.stdout).into_owned();
    assert_eq!(ran.status.code(), Some(1), "{report}");
    report
}

#[test]
fn a_port_that_never_retries_fails_with_the_history_of_the_lost_message() {
    let report = failure(r#"s/"wake":[0-9]\+/"wake":null/"#, "soak-handshakes");
    for part in [
        "FAIL soak-handshakes",
        "message 0, id",
        "a proof by",
        "has not arrived",
        "SEAL",
        "attempt 0",
    ] {
        assert!(report.contains(part), "{part}: {report}");
    }
}

#[test]
fn a_false_delivered_a_changed_payload_and_a_missing_expiry_each_name_their_rule() {
    for (edit, case, rule) in [
        (r#"s/"sent"/"delivered"/"#, "soak-steady", "DLV-15"),
        (
            r#"s/"payload":"[0-9a-f]\{2\}/"payload":"/"#,
            "soak-steady",
            "CNT-7",
        ),
        (r#"s/{"is":"deliver"[^}]*}/&,&/"#, "soak-steady", "DLV-17"),
        (r#"s/"expired"/"sent"/"#, "soak-days", "DLV-3"),
    ] {
        let report = failure(edit, case);
        assert!(
            report.contains(&format!("soak-tests {rule}\n")),
            "{edit}: {report}"
        );
    }
}

#[test]
fn the_same_seed_gives_the_same_report() {
    let edit = r#"s/"sent"/"delivered"/"#;
    let [first, second] = [(); 2].map(|()| failure(edit, "soak-loss"));
    let failure = |report: &str| report.split("  book ").next().map(str::to_owned);
    assert_eq!(failure(&first), failure(&second));
}

#[test]
fn a_port_that_has_no_node_fails_only_if_it_claims_one() {
    let no_node = r#"s/"pk":"[0-9a-f]*","id"/"unsupported":"no node","id"/"#;
    assert!(failure(no_node, "soak-steady").contains("no node"));
    let edits = format!("{no_node};s/\"sensor\",//");
    let pipeline = format!("{} | sed -u {}", reference(), shell_words::quote(&edits));
    let ran = soak(&shell_words::join(["sh", "-c", &pipeline]), "soak-steady");
    assert!(ran.status.success());
    assert!(String::from_utf8_lossy(&ran.stdout).contains("UNSUPPORTED"));
}
