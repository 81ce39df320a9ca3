//! With pipes and files instead of a terminal.

use std::io::{BufRead, BufReader, Lines, Write};
use std::process::{Child, ChildStdout, Stdio};

use serde_json::Value;

use super::Pair;
use crate::common::{Dir, tom};

/// A chat whose input stays open until this is dropped.
pub(crate) struct Chat {
    process: Child,
    lines: Lines<BufReader<ChildStdout>>,
}

impl Chat {
    pub(crate) fn start(dir: &Dir, args: &[&str]) -> Self {
        let mut process = tom()
            .args(["--data", dir.text()])
            .args(args)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let lines = BufReader::new(process.stdout.take().unwrap()).lines();
        Self { process, lines }
    }

    /// The next thing it prints, as JSON.
    pub(crate) fn json(&mut self) -> Value {
        serde_json::from_str(&self.lines.next().unwrap().unwrap()).unwrap()
    }

    /// The text of the next message.
    pub(crate) fn text(&mut self) -> String {
        self.json()["text"].as_str().unwrap().to_owned()
    }
}

impl Drop for Chat {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

/// Gives a chat with Bob this input: exit code, stdout, stderr.
fn ann_pipes(pair: &Pair, input: &[u8], args: &[&str]) -> (i32, String, String) {
    let mut chat = tom()
        .args(["--data", pair.ann.text(), "chat", "bob"])
        .args(args)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    chat.stdin.take().unwrap().write_all(input).unwrap();
    let output = chat.wait_with_output().unwrap();
    let text = |bytes| String::from_utf8(bytes).unwrap();
    (
        output.status.code().unwrap(),
        text(output.stdout),
        text(output.stderr),
    )
}

#[test]
fn input_of_any_bytes_is_sent_and_a_line_that_cannot_be_is_named() {
    let pair = Pair::new("bytes");
    let mut bob = Chat::start(&pair.bob, &["--json", "chat", "ann"]);
    let mut input = b"one\r\ncaf\xe9\n\n\0\n".to_vec();
    input.extend_from_slice(&[b'x'; 300_000]);
    input.extend_from_slice(b"\nlast");
    let (code, out, err) = ann_pipes(&pair, &input, &["--wait", "30"]);
    assert_eq!(code, 3, "{out}{err}");
    assert!(
        err.contains("line 5 is not sent: the message is too long"),
        "{err}"
    );
    assert!(out.contains("1 of 5 lines not proven delivered"), "{out}");
    for hex in ["6f6e65", "636166e9", "00", "6c617374"] {
        assert_eq!(bob.json()["hex"], hex);
    }
}

#[test]
fn a_program_learns_that_its_line_was_read() {
    let pair = Pair::new("read");
    let mut ann = Chat::start(&pair.ann, &["--json", "chat", "bob"]);
    let mut input = ann.process.stdin.take().unwrap();
    writeln!(input, "hello").unwrap();
    let mut reaches = |state: &str| loop {
        let news = ann.json();
        assert_eq!(news["line"], 1, "{news}");
        if news["sent"]["state"] == state {
            break;
        }
    };
    // Of states reached together only the furthest is reported, so Bob reads later.
    reaches("delivered");
    let mut bob = Chat::start(&pair.bob, &["--json", "chat", "ann"]);
    assert_eq!(bob.text(), "hello");
    reaches("read");
}

#[test]
fn what_a_stranger_writes_does_not_drive_the_terminal() {
    let pair = Pair::new("drive");
    let mut ann = Chat::start(&pair.ann, &["chat", "bob"]);
    pair.bob_says("a\x1b[2Jb\u{202e}c\rd\u{2028}e\n  ✓ delivered");
    let mut row = || ann.lines.next().unwrap().unwrap();
    let first = row();
    assert!(
        first.ends_with(" bob: a\u{fffd}[2Jb\u{fffd}c\u{fffd}d e"),
        "{first:?}"
    );
    assert_eq!(row(), "           ✓ delivered");
}

#[test]
fn many_lines_for_somebody_who_is_away_are_left_to_the_node() {
    let mut pair = Pair::new("away");
    pair.nodes.pop();
    let input: String = (0..200).map(|n| format!("line {n}\n")).collect();
    let (code, out, err) = ann_pipes(&pair, input.as_bytes(), &["--wait", "1"]);
    assert_eq!(code, 3, "{out}{err}");
    assert!(
        out.contains("200 of 200 lines not proven delivered"),
        "{out}"
    );
    let (_, waiting, _) = pair.ann.run(&["outbox"]);
    assert_eq!(waiting.lines().count(), 200);
}
