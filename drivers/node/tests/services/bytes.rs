//! The MCP bridge changes no byte that it need not, and leaves no request waiting.

use std::io::{Read, Write};
use std::process::Stdio;
use std::thread;

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::strategy::ValueTree;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use serde_json::json;

use super::{Logged, Person, pair};
use crate::common::{tom, wait_for};

const LINES: usize = 300;
/// Numbers that no float holds, and strings that a strict parser refuses.
const NUMBER: &str = r"-?(0|[1-9][0-9]{0,30})(\.[0-9]{1,25})?([eE][+-]?[0-9]{1,3})?";
const STRING: &str =
    r#""([a-c ,:{}\[\]é😀\u2028]|\\["\\/bfnrt]|\\u[dD][89a-f][0-9A-F]{2}|\\u00[0-9a-f]{2}){0,6}""#;
const SPACE: &str = "[ \t]{0,2}";

/// The text of a JSON value. Its objects have unsorted and repeated keys.
fn value() -> impl Strategy<Value = String> {
    let leaf = prop_oneof![NUMBER, STRING, "true|false|null"];
    leaf.prop_recursive(4, 24, 4, |inner| {
        let element = (SPACE, inner, SPACE)
            .prop_map(|(before, value, after)| format!("{before}{value}{after}"));
        let member = (STRING, SPACE, element.clone())
            .prop_map(|(key, space, value)| format!("{key}{space}:{value}"));
        prop_oneof![
            vec(element, 0..4).prop_map(|all| format!("[{}]", all.join(","))),
            vec(member, 0..4).prop_map(|all| format!("{{{}}}", all.join(","))),
        ]
    })
}

/// A line that a caller with the tool `a` may both send and receive.
fn allowed_line() -> impl Strategy<Value = Vec<u8>> {
    let forms = select(vec![
        r#""method":"tools/call","params":{"arguments":@, "n\u0061me" :"a"}"#,
        r#""params":@,"method":"ping""#,
        r#""result":{"structuredContent":@},"jsonrpc":"2.0""#,
        r#""error" : @"#,
    ]);
    let id = prop_oneof![NUMBER, STRING];
    (forms, value(), id, SPACE, "\r?\n").prop_map(|(form, value, id, space, end)| {
        let members = form.replace('@', &value);
        format!(r#"{space}{{{members},{space}"id":{id}}}{space}{end}"#).into_bytes()
    })
}

/// The same lines on every run.
fn sample(line: impl Strategy<Value = Vec<u8>>) -> Vec<u8> {
    let mut runner = TestRunner::new(Config {
        rng_seed: RngSeed::Fixed(1),
        ..Config::default()
    });
    let lines = vec(line, LINES).new_tree(&mut runner).unwrap();
    lines.current().concat()
}

/// Compares what a server gets, and what comes back from it, with what was sent.
fn assert_unchanged(allow: &str, sent: &[u8]) {
    let (ann, ben) = pair();
    let copy = ann.dir.path().join("copy");
    let serve = ["mcp", "serve", "mirror", "--allow", allow, "--", "tee"];
    let _shared = ann.ready(&[&serve[..], &[copy.to_str().unwrap()]].concat());
    let mut client = tom()
        .args(["--data", ben.dir.text(), "mcp", "connect", "ann/mirror"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let mut stdin = client.stdin.take().unwrap();
    let mut back = Vec::new();
    thread::scope(|scope| {
        scope.spawn(move || stdin.write_all(sent).unwrap());
        let mut stdout = client.stdout.take().unwrap();
        stdout.read_to_end(&mut back).unwrap();
    });
    assert!(client.wait().unwrap().success());
    for arrived in [std::fs::read(copy).unwrap(), back] {
        for (arrived, sent) in lines(&arrived).zip(lines(sent)) {
            assert_eq!(arrived, sent);
        }
        assert_eq!(arrived.len(), sent.len());
    }
}

fn lines(bytes: &[u8]) -> impl Iterator<Item = String> {
    let lines = bytes.split_inclusive(|byte| *byte == b'\n');
    lines.map(|line| line.escape_ascii().to_string())
}

#[test]
fn with_the_whole_server_random_lines_pass_byte_for_byte() {
    let any_json = value().prop_map(|value| format!("{value}\n").into_bytes());
    let any_bytes = vec(any::<u8>(), 0..40);
    let lines = sample(prop_oneof![allowed_line(), any_json, any_bytes]);
    assert_unchanged("ben", &lines);
}

#[test]
fn with_some_tools_random_allowed_lines_pass_byte_for_byte() {
    assert_unchanged("ben:a", &sample(allowed_line()));
}

fn share(owner: &Person, script: &str) -> Logged {
    let serve = ["mcp", "serve", "s", "--allow", "ben:a", "--", "sh", "-c"];
    let args = [&serve[..], &[script, owner.dir.text()]].concat();
    let shared = Logged::start(&owner.dir, "serve", &args);
    shared.command.next().unwrap();
    shared
}

#[test]
fn a_request_gets_an_error_if_its_answer_is_unreadable_or_the_server_ends() {
    let (ann, ben) = pair();
    let shared = share(
        &ann,
        r#"read -r _; echo '{"id":1,"result":NaN}'; read -r _"#,
    );
    let mut client = ben.start(&["mcp", "connect", "ann/s"]);
    for words in ["not JSON", "the server has ended"] {
        let answer = client.request("ping", json!({}));
        let is_told = answer["error"]["message"].to_string().contains(words);
        assert!(answer["id"] == 1 && is_told, "{answer}");
    }
    shared.wait_for("no JSON-RPC message", 1);
    assert_eq!(client.exit_code(), Some(1));
}

#[test]
fn a_server_sees_the_end_of_its_input_and_sigterm_before_it_is_killed() {
    let (ann, ben) = pair();
    let script =
        r#"trap 'echo term >>"$0"/steps; exit' TERM; cat; echo end >>"$0"/steps; sleep 100 & wait"#;
    let mut shared = share(&ann, script);
    let steps = || std::fs::read_to_string(ann.dir.path().join("steps")).unwrap_or_default();
    let connect = || {
        let client = ben.start(&["mcp", "connect", "ann/s"]);
        client.request("ping", json!({}));
        client
    };
    drop(connect());
    wait_for("both steps", || steps() == "end\nterm\n");
    let _client = connect();
    shared.command.terminate();
    assert_eq!(shared.command.exit_code(), Some(0));
    assert_eq!(steps(), "end\nterm\n".repeat(2));
}
