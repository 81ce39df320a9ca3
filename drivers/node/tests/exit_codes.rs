//! Exit code 0 means that all of it has happened.

use std::fs::File;
use std::process::Stdio;

use crate::common::{SOMEBODY, run, tom};
use crate::services::{Person, pair};

/// Each command cannot do all that it is asked to. They run in this order beside one lone node. `>full` and `>closed`
/// say where stdout leads.
const SHORTFALLS: [(&str, i32); 70] = [
    ("demo >full", 1),
    ("node --listen 127.0.0.1:0 --no-lan", 1),
    ("invite >full", 1),
    ("send AWAY hi --wait 0", 3),
    ("send AWAY hi --wait 0 >closed", 3),
    ("send AWAY --no-wait --file input missing", 2),
    ("listen --count 1 --listen 127.0.0.1:0", 2),
    ("ui", 2),
    ("chat AWAY --wait 0", 3),
    ("chat AWAY --wait 0 >closed", 3),
    ("web --page missing", 2),
    ("pub news hi --wait 0 >closed", 3),
    ("sub news --secret-file missing", 2),
    ("get 0000000000000000", 2),
    ("outbox >full", 1),
    ("recall 0000000000000000", 2),
    ("port p --allow AWAY --allow nobody", 2),
    ("bot --anybody -- ./missing", 1),
    ("peers 1", 1),
    ("name nobody --remove", 2),
    ("names >full", 1),
    (
        "verify AWAY 000000000000000000000000000000000000000000000000000000000000",
        1,
    ),
    ("block nobody", 2),
    ("invites --cancel nothing", 2),
    ("unblock nobody", 2),
    ("retire tom-retired:cut --yes", 2),
    ("retired nobody", 2),
    ("unpin nobody", 2),
    ("anchor AWAY", 1),
    ("expose --as s --allow nobody -- cat", 2),
    ("connect SELF/s", 1),
    ("call AWAY/s hi --wait 1 --json >closed", 1),
    ("find s", 1),
    ("grant AWAY s >full", 1),
    ("grants --confirm 0000000000000000", 2),
    ("revoke 0000000000000000", 2),
    ("mcp --files missing", 2),
    ("mcp serve s --allow nobody -- cat", 2),
    ("mcp connect SELF/s", 1),
    ("id >full", 1),
    ("status >full", 1),
    ("config >full", 1),
    ("service install --print >full", 1),
    ("attach metered", 2),
    ("backup missing/b --passphrase-file input", 1),
    ("restore missing", 1),
    ("lock", 1),
    ("trace AWAY --wait 1 >closed", 3),
    ("stress AWAY --pings 1 --burst 0 --wait 1 >closed", 3),
    ("provision missing/p --gateway AWAY --udp 127.0.0.1:9", 1),
    ("decode ff >closed", 1),
    ("completions bash >full", 1),
    ("help >full", 1),
    ("man-pages missing/x", 1),
    ("group create other >full", 1),
    ("group list >full", 1),
    ("group members club >full", 1),
    ("group accept missing", 2),
    ("group decline club", 2),
    ("group remove club AWAY", 2),
    ("group admin club AWAY", 2),
    ("group invite club AWAY SELF >closed", 2),
    ("group leave missing", 2),
    ("group post club hi --wait 0 >closed", 3),
    ("group read club >full", 1),
    ("group proofs club 0000000000000000", 2),
    ("group get club missing", 2),
    ("group help >full", 1),
    ("stop >full", 1),
    ("status", 1),
];

#[test]
fn no_command_that_falls_short_ends_with_0() {
    let ann = Person::new("shortfalls", &[]);
    ann.ok(&["name", "AWAY", SOMEBODY]);
    ann.ok(&["name", "SELF", ann.node.address()]);
    ann.ok(&["group", "create", "club"]);
    let input = ann.dir.path().join("input");
    std::fs::write(&input, "a line of input\n").unwrap();
    for (line, expected) in SHORTFALLS {
        let (words, output) = line.split_once(" >").unwrap_or((line, ""));
        let stdout: Stdio = match output {
            "full" => File::create("/dev/full").unwrap().into(),
            "closed" => std::io::pipe().unwrap().1.into(),
            _ => Stdio::null(),
        };
        let mut command = tom();
        command
            .current_dir(ann.dir.path())
            .args(["--data", ann.dir.text()])
            .args(words.split(' '));
        let ended = command
            .stdin(File::open(&input).unwrap())
            .stdout(stdout)
            .output()
            .unwrap();
        let said = String::from_utf8_lossy(&ended.stderr);
        assert_eq!(ended.status.code(), Some(expected), "{line}: {said}");
    }
}

#[test]
fn with_json_a_warning_on_stderr_is_json_too() {
    let ann = Person::new("json-notes", &[]);
    ann.ok(&["name", "ben", ann.node.address()]);
    let (code, _, said) = ann.dir.run(&["--json", "name", "ben", SOMEBODY]);
    let warning: serde_json::Value = serde_json::from_str(&said).unwrap();
    assert!(code == 0 && warning["note"].is_string(), "{code}: {said}");
}

#[test]
fn every_command_has_its_row() {
    for (asked, prefix) in [(&["--help"][..], ""), (&["group", "--help"], "group ")] {
        let (_, help, _) = run(asked);
        let listed = help.lines().filter_map(|line| line.strip_prefix("  "));
        for line in listed.filter(|line| line.starts_with(char::is_alphabetic)) {
            let command = format!("{prefix}{} ", line.split(' ').next().unwrap());
            let is_its_row = |(row, _): &(&str, i32)| format!("{row} ").starts_with(&command);
            assert!(SHORTFALLS.iter().any(is_its_row), "{command}");
        }
    }
}

#[test]
fn a_failing_program_gives_its_caller_all_its_output_and_an_error() {
    let (ann, ben) = pair();
    let script = "seq 100000; exit 3";
    let exposed = ann.start(&[
        "expose", "--as", "dump", "--allow", "ben", "--", "sh", "-c", script,
    ]);
    exposed.next().unwrap();
    let (code, out, err) = ben.dir.run(&["--json", "connect", "ann/dump"]);
    assert_eq!((code, out.lines().count()), (1, 100_000), "{err}");
    assert!(err.contains(r#""code":"aborted""#), "{err}");
}

#[test]
fn many_files_arrive_in_their_order_and_a_deleted_one_is_not_reported_again() {
    let (ann, ben) = pair();
    let names: Vec<String> = (0..70).rev().map(|number| number.to_string()).collect();
    let paths: Vec<String> = names
        .iter()
        .map(|name| format!("{}/{name}", ann.dir.text()))
        .collect();
    let mut send = vec!["send", "ben", "--file"];
    for path in &paths {
        std::fs::write(path, path).unwrap();
        send.push(path);
    }
    let _sending = ann.start(&send);
    let into = format!("{}/in", ben.dir.text());
    let got = ben.ok(&["get", "ann", "--into", &into]);
    let got: Vec<_> = got
        .lines()
        .filter_map(|line| line.split(' ').nth(1))
        .collect();
    assert_eq!(got, names);

    std::fs::remove_dir_all(&into).unwrap();
    let list = ben.ok(&["get"]);
    assert_eq!(ben.dir.run(&["get", &list[..16], "--into", &into]).0, 1);
}
