//! `tom verify`: the safety number, and the mark of a verified address.

use serde_json::Value;

use crate::chat::terminal::Terminal;
use crate::common::{Dir, wait_for};
use crate::services::{Person, pair};

/// The last line of a command's JSON.
fn json(person: &Person, args: &[&str]) -> Value {
    let out = person.ok(&[&["--json"], args].concat());
    serde_json::from_str(out.lines().last().unwrap()).unwrap()
}

fn ok(dir: &Dir, args: &[&str]) -> String {
    let (code, out, err) = dir.run(args);
    assert_eq!(code, 0, "{args:?}: {err}");
    out.trim_end().to_owned()
}

fn wait_for_row(terminal: &Terminal, text: &str) {
    terminal.wait(text, |rows| rows.iter().any(|row| row.contains(text)));
}

// Covers: IDN-11
#[test]
fn both_ends_see_one_number_and_only_that_number_verifies() {
    let (ann, ben) = pair();
    let shown = ben.ok(&["verify", "ann"]);
    assert_eq!(shown, ann.ok(&["verify", "ben"]));
    let groups: Vec<&str> = shown.split_whitespace().collect();
    assert_eq!(groups.len(), 12);
    assert_eq!(json(&ann, &["verify", "ben"])["digits"], groups.concat());

    let stranger = tom::Identity::from_seed([7; 32]).address().to_string();
    let with_stranger = ben.ok(&["verify", &stranger]);
    ann.fails(&["verify", "ben", &with_stranger], 1, "the digits differ");
    for incomplete in ["", groups[0], &shown[1..]] {
        ann.fails(&["verify", "ben", incomplete], 2, "all 60 digits");
    }
    ann.fails(&["verify", ann.node.address()], 2, "your own address");
    assert_eq!(ann.ok(&["verify"]), "");

    ann.ok(&[&["verify", "ben"], &groups[..]].concat());
    assert_eq!(json(&ann, &["verify", "ben"])["verified"], true);
    assert_eq!(json(&ben, &["verify", "ann"])["verified"], false);
    ann.ok(&["verify", "ben", "--remove"]);
    assert_eq!(json(&ann, &["verify", "ben"])["verified"], false);
}

#[test]
fn the_mark_shows_wherever_the_name_does() {
    let (ann, ben) = pair();
    ann.ok(&["verify", "ben", "--confirm"]);
    ann.ok(&["group", "create", "club"]);
    ann.ok(&["group", "invite", "club", "ben"]);
    wait_for("the invitation", || {
        ben.dir.run(&["group", "accept", "club"]).0 == 0
    });
    ben.ok(&["group", "post", "--wait", "60", "club", "hello"]);
    let file = format!("{}/names", ben.dir.text());
    ben.ok(&["send", "ann", "--file", &file, "--no-wait"]);
    wait_for("the offer", || !ann.ok(&["get"]).is_empty());
    wait_for("the peer record", || ann.ok(&["peers"]).contains("ben"));
    for text in ["one", "two"] {
        ben.ok(&["send", "ann", text, "--wait", "60"]);
    }

    for command in [
        "listen --count 1",
        "peers",
        "get",
        "group members club",
        "group read club",
        "verify",
    ] {
        let words: Vec<&str> = command.split(' ').collect();
        let out = ann.ok(&words);
        assert!(out.contains("ben (verified)"), "{command}: {out}");
        let out = ann.ok(&[&["--json"], &words[..]].concat());
        assert_eq!(out.matches(r#""verified":true"#).count(), 1, "{command}");
    }
    let listed = format!("ben {} (verified)", ben.node.address());
    assert_eq!(ann.ok(&["names"]), listed);
    assert_eq!(json(&ann, &["names"])["verified"], true);
    assert!(!ben.ok(&["group", "members", "club"]).contains("verified"));

    ben.ok(&["send", "ann", "three", "--wait", "60"]);
    let Some(chat) = Terminal::open(&ann.dir, 80, &["chat", "ben"]) else {
        return;
    };
    wait_for_row(&chat, "ben (verified): three");
    let window = Terminal::open(&ann.dir, 80, &["ui"]).unwrap();
    wait_for_row(&window, "ben (verified)");
}

#[test]
fn a_terminal_shows_the_code_and_only_yes_verifies() {
    let (ann, _ben) = pair();
    for (answer, is_verified) in [("", false), ("y", true)] {
        let Some(terminal) = Terminal::open(&ann.dir, 80, &["verify", "ben"]) else {
            return;
        };
        wait_for_row(&terminal, "[y/N]");
        wait_for_row(&terminal, "█");
        terminal.pastes(&format!("{answer}\n"), false);
        assert_eq!(terminal.code(), "exit code 0");
        assert_eq!(json(&ann, &["verify", "ben"])["verified"], is_verified);
    }
}

#[test]
fn the_mark_needs_no_name_and_no_running_node_and_is_in_a_backup() {
    let [old, new] = ["old", "new"].map(Dir::new);
    let friend = tom::Identity::from_seed([7; 32]).address().to_string();
    ok(&old, &["verify", &friend, "--confirm"]);
    let backup = format!("{}/backup", old.text());
    let passphrase = format!("{}/passphrase", old.text());
    std::fs::write(&passphrase, "correct horse").unwrap();
    ok(&old, &["backup", &backup, "--passphrase-file", &passphrase]);
    ok(
        &new,
        &["restore", &backup, "--passphrase-file", &passphrase],
    );
    assert_eq!(ok(&new, &["verify"]), format!("{friend} (verified)"));
}
