//! Names for people, writing with them, and the way messages take.

use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

use crate::common::timed::allowed_secs;
use crate::common::{Dir, LOCAL, Node, SOMEBODY, run, tom};
use serde_json::Value;

fn address(node: &Node) -> &str {
    node.peer.split('@').next().unwrap()
}

#[test]
fn a_name_stands_for_an_address_everywhere() {
    let dir = Dir::new("names");
    let tom = |args: &[&str]| run(&[&["--data", dir.text()], args].concat());
    let (code, out, err) = tom(&["name", "barbara", SOMEBODY]);
    assert_eq!(
        (code, out.trim()),
        (0, &*format!("barbara is {SOMEBODY}")),
        "{err}"
    );
    assert_eq!(tom(&["names"]).1.trim(), format!("barbara {SOMEBODY}"));
    let (code, out, _) = tom(&["send", "barbara", "-5", "degrees", "--wait", "0"]);
    assert_eq!(code, 3, "{out}");
    let (code, _, err) = tom(&["send", "barbra", "hi"]);
    assert_eq!(code, 2);
    assert!(err.contains("did you mean barbara?"), "{err}");
    let (code, _, err) = tom(&["send", "hi", "hi", "--peer", "bob@127.0.0.1:1"]);
    assert_eq!(code, 2, "{err}");
    let (code, _, err) = tom(&["name", "a b", SOMEBODY]);
    assert_eq!(code, 2);
    assert!(err.contains("cannot be a name"), "{err}");
    assert_eq!(tom(&["name", "barbara", "--remove"]).0, 0);
    assert_eq!(tom(&["names"]).1, "");
}

#[test]
fn two_people_chat_each_over_their_running_node() {
    let (a_dir, b_dir) = (Dir::new("chat-a"), Dir::new("chat-b"));
    let b = Node::start(&b_dir, &LOCAL);
    let a = Node::start(&a_dir, &["--listen", "127.0.0.1:0", "--peer", &b.peer]);
    a_dir.run(&["name", "bob", address(&b)]);
    let chat = |dir: &Dir, who: &str| {
        let mut chat = tom()
            .args(["--data", dir.text(), "chat", "--wait", "60", who])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let lines = BufReader::new(chat.stdout.take().unwrap()).lines();
        (chat.stdin.take().unwrap(), lines.map(Result::unwrap), chat)
    };
    let (mut at_a, mut from_a, mut chat_a) = chat(&a_dir, "bob");
    let (mut at_b, mut from_b, mut chat_b) = chat(&b_dir, address(&a));
    writeln!(at_a, "hello bob").unwrap();
    let heard = from_b.next().unwrap();
    assert!(
        heard.ends_with(&format!("{}: hello bob", address(&a))),
        "{heard}"
    );
    let told = from_a.find(|line| line.contains("✓")).unwrap();
    assert!(told.ends_with("ms: hello bob"), "{told}");
    writeln!(at_b, "hello yourself").unwrap();
    let heard = from_a.next().unwrap();
    assert!(heard.ends_with(" bob: hello yourself"), "{heard}");
    drop((at_a, at_b));
    assert_eq!(chat_a.wait().unwrap().code(), Some(0));
    assert_eq!(chat_b.wait().unwrap().code(), Some(0));
}

#[test]
fn a_message_without_a_proof_has_a_code() {
    let dir = Dir::new("send-code");
    let send = ["--json", "send", SOMEBODY, "anybody?", "--wait", "1"];
    let out = tom()
        .args(["--data", dir.text()])
        .args(send)
        .output()
        .unwrap();
    let line: serde_json::Value = serde_json::from_slice(&out.stdout).unwrap();
    assert_eq!(out.status.code(), Some(3), "{line}");
    assert_eq!(line["code"], "unproven");
}

#[test]
fn a_chat_without_a_node_is_one_and_says_what_is_not_proven() {
    let dir = Dir::new("chat-alone");
    let mut chat = tom()
        .args(["--data", dir.text(), "chat", SOMEBODY, "--wait", "4"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    writeln!(chat.stdin.take().unwrap(), "anybody?\n\nhello?").unwrap();
    let out = chat.wait_with_output().unwrap();
    let text = String::from_utf8(out.stdout).unwrap();
    assert_eq!(out.status.code(), Some(3), "{text}");
    assert!(
        text.contains("… pending (no neighbour has it yet): anybody?"),
        "{text}"
    );
    assert!(text.contains("2 of 2 lines not proven delivered"), "{text}");
    assert!(!text.contains('✓') && !text.contains("fail"), "{text}");
}

#[test]
fn a_trace_tells_the_relays_and_what_is_proven() {
    let (relay_dir, a_dir, b_dir) = (
        Dir::new("trace-r"),
        Dir::new("trace-a"),
        Dir::new("trace-b"),
    );
    let relay = Node::start(&relay_dir, &LOCAL);
    let hidden = [
        "--listen",
        "127.0.0.1:0",
        "--advertise",
        "none",
        "--peer",
        &relay.peer,
    ];
    let _a = Node::start(&a_dir, &hidden);
    let b = Node::start(&b_dir, &hidden);
    a_dir.run(&["name", "relay", address(&relay)]);
    let listening = std::thread::spawn({
        let dir = b_dir.text().to_owned();
        move || run(&["--data", &dir, "--json", "listen", "--count", "1"])
    });
    let (code, out, err) = a_dir.run(&["trace", address(&b), "--wait", "20"]);
    assert_eq!(code, 0, "{out}{err}");
    assert!(
        out.contains("delivered in") && out.contains("over relay: taken after"),
        "{out}"
    );
    let heard: Value = serde_json::from_str(&listening.join().unwrap().1).unwrap();
    assert_eq!(heard["text"], "");
    let declared = heard["declared"].as_array().unwrap();
    assert_eq!(declared.len(), 1, "{heard}");
}

#[test]
fn a_trace_that_nobody_takes_claims_no_delivery() {
    let (a_dir, b_dir) = (Dir::new("trace-c"), Dir::new("trace-d"));
    // With a store it would have the message safely, and say so.
    let keeps_nothing = [&LOCAL[..], &["--no-store"]].concat();
    let b = Node::start(&b_dir, &keeps_nothing);
    let wait = allowed_secs(8).to_string();
    let trace = [
        "--data",
        a_dir.text(),
        "trace",
        address(&b),
        "--wait",
        &wait,
    ];
    let (code, out, err) = run(&[&trace[..], &LOCAL, &["--seed", &b.peer]].concat());
    assert_eq!(code, 3, "{out}{err}");
    assert!(out.contains("their node says it has it; no proof"), "{out}");
    assert!(out.contains("attempt 1  directly: taken after"), "{out}");
}

/// What `tom peers` shows in front of an address.
fn shown(dir: &Dir, address: &str) -> String {
    let (_, out, _) = dir.run(&["peers"]);
    let line = out.lines().find(|line| line.ends_with(address));
    let called = line.and_then(|line| line.split("  ").next());
    called.unwrap_or_default().trim().to_owned()
}

#[test]
fn every_command_takes_somebody_in_every_way() {
    let (a_dir, b_dir) = (Dir::new("who-a"), Dir::new("who-b"));
    let b = Node::start(&b_dir, &[&LOCAL[..], &["--name", "Ben B."]].concat());
    let a = Node::start(&a_dir, &[&LOCAL[..], &["--seed", &b.peer]].concat());
    let tom = |args: &[&str]| run(&[&["--data", a_dir.text()], args].concat());
    let mut marked = String::new();
    crate::common::wait_for("Ben is shown", || {
        marked = shown(&a_dir, b.address());
        marked.starts_with("Ben B.·")
    });
    tom(&["name", "ben", b.address()]);
    let (_, invite, _) = b_dir.run(&["invite", "--name", "Ben"]);
    let typed = marked.replace('·', ".");
    let pasted = format!("<{}\n{}>.", &invite[..80], &invite.trim()[80..]);
    let ways = ["ben", b.address(), &marked, &typed, &b.peer, &pasted];
    for who in ways {
        let (code, out, err) = tom(&["send", "--wait", "60", who, "two", "words"]);
        assert_eq!(code, 0, "{who}: {out}{err}");
        let (code, out, err) = tom(&["name", "again", who]);
        assert_eq!(
            out.trim(),
            format!("again is {}", b.address()),
            "{who}: {err}"
        );
        assert_eq!(code, 0);
    }
    let (_, heard, _) = b_dir.run(&["listen", "--count", "6"]);
    assert_eq!(
        heard
            .lines()
            .filter(|line| line.ends_with(": two words"))
            .count(),
        6,
        "{heard}"
    );
    // Without a node to ask the names still mean the same, also in front of a place.
    drop(a);
    let place = b.peer.split_once('@').unwrap().1;
    for who in ["ben", &typed, b.address()] {
        let peer = format!("{who}@{place}");
        let send = [
            "send",
            who,
            "hi",
            "--peer",
            &peer,
            "--listen",
            "127.0.0.1:0",
        ];
        let (code, out, err) = tom(&send);
        assert_eq!(code, 0, "{who}: {out}{err}");
    }
    // Anybody can call themselves so.
    for who in ["Ben B..aaaa", "Ben B."] {
        let (code, _, err) = tom(&["send", who, "hi"]);
        assert_eq!(code, 2, "{who}: {err}");
    }
}

#[test]
fn a_message_is_what_came_from_stdin_byte_for_byte_or_a_word_of_why_not() {
    let (a_dir, b_dir) = (Dir::new("stdin-a"), Dir::new("stdin-b"));
    let b = Node::start(&b_dir, &LOCAL);
    let _a = Node::start(&a_dir, &[&LOCAL[..], &["--peer", &b.peer]].concat());
    let send = |words: &[&str], input: &[u8]| {
        let mut send = tom()
            .args(["--data", a_dir.text(), "send", "--wait", "60", b.address()])
            .args(words)
            .stdin(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        // It need not read all of what is too long.
        let _ = send.stdin.take().unwrap().write_all(input);
        let out = send.wait_with_output().unwrap();
        (out.status.code(), String::from_utf8(out.stderr).unwrap())
    };
    let bytes = [b'a', 0, b'\r', b'\n', 0xff, b'\n'];
    assert_eq!(send(&[], &bytes), (Some(0), String::new()));
    assert_eq!(send(&["-"], &bytes), (Some(0), String::new()));
    assert_eq!(send(&["a", "-"], b""), (Some(0), String::new()));
    let heard = b_dir.run(&["--json", "listen", "--count", "3"]).1;
    let heard = heard
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).unwrap());
    let hex: Vec<Value> = heard.map(|message| message["hex"].clone()).collect();
    assert_eq!(hex, ["61000d0aff0a", "61000d0aff0a", "61202d"]);
    for len in [0, 65_536, 100_000, 200_000, 3_000_000] {
        let (code, err) = send(&[], &vec![b'x'; len]);
        let says = if len == 0 { "nothing came" } else { "too long" };
        assert!(
            code == Some(2) && err.contains(says),
            "{len}: {code:?} {err}"
        );
    }
    let outbox = a_dir.run(&["outbox"]);
    assert_eq!(outbox.1, "", "nothing of it waits");
}
