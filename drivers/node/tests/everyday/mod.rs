//! What a person meets between installing and the first friend.

mod backup;
mod config;
mod durations;
mod ending;
mod hybrid;
mod life;
mod listing;
#[cfg(unix)]
mod lock;
mod meet;
mod newcomer;
mod privacy;
mod provision;
mod public;

use std::fs::File;
use std::process::Child;

use crate::common::{Dir, LOCAL, Node, status, tom, wait_for};

/// Runs a command that has to succeed, and returns what it prints.
fn ok(dir: &Dir, args: &[&str]) -> String {
    let (code, out, err) = dir.run(args);
    assert_eq!(code, 0, "{args:?}: {err}");
    out.trim().to_owned()
}

/// As PowerShell saves it.
fn utf16(text: &str) -> Vec<u8> {
    let marked = format!("\u{feff}{text}");
    marked.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

/// A `tom node` as a person runs it, with all that it prints in a file.
struct Window {
    process: Child,
    dir: Dir,
}

impl Window {
    fn open(args: &[&str]) -> Self {
        let dir = Dir::new("window");
        tom_host::private_dir(dir.path()).unwrap();
        let screen = File::create(dir.path().join("screen")).unwrap();
        let mut node = tom();
        node.args(["--data", dir.text(), "node"])
            .args(LOCAL)
            .args(args);
        let process = node
            .stderr(screen.try_clone().unwrap())
            .stdout(screen)
            .spawn()
            .unwrap();
        let window = Self { process, dir };
        window.wait_for("tom invite");
        window
    }

    fn wait_for(&self, text: &str) {
        let screen = self.dir.path().join("screen");
        wait_for(text, || {
            std::fs::read_to_string(&screen).unwrap().contains(text)
        });
    }
}

impl Drop for Window {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn the_readme_leads_to_a_message_by_name_and_the_nodes_say_what_happens() {
    let readme = include_str!("../../../../README.md");
    for typed in [
        "tom node --name Ann",
        "tom invite",
        "tom node --name Ben --join 'tom://...'",
        "tom send Ann hello",
    ] {
        assert!(
            readme.lines().any(|line| line.starts_with(typed)),
            "{typed}"
        );
    }
    let ann = Window::open(&["--name", "Ann"]);
    let ben = Window::open(&["--name", "Ben", "--join", &ok(&ann.dir, &["invite"])]);
    ok(&ben.dir, &["send", "--wait", "60", "Ann", "hello"]);
    ben.wait_for("Ann is here; talk with `tom chat Ann`");
    ann.wait_for("1 message waits; read with `tom listen`");
    let line = ok(&ann.dir, &["listen", "--count", "1"]);
    assert!(
        line.starts_with("Ben·") && line.ends_with(": hello"),
        "{line}"
    );
    ok(&ben.dir, &["stop"]);
    ann.wait_for("is no longer linked");
}

#[test]
fn a_node_does_not_announce_a_blocked_key() {
    let ann = Window::open(&["--no-lan"]);
    let [eve, ben] = ["eve", "ben"].map(Dir::new);
    ok(&ann.dir, &["name", "Eve", &ok(&eve, &["id"])]);
    ok(&ann.dir, &["name", "Ben", &ok(&ben, &["id"])]);
    ok(&ann.dir, &["block", "Eve"]);
    let own = status(&ann.dir);
    let text = |key: &str| own[key].as_str().unwrap();
    let peer = format!("{}@{}", text("address"), text("listen"));
    let flags = [&LOCAL[..], &["--no-lan", "--peer", &peer]].concat();
    let _eve = Node::start(&eve, &flags);
    ann.wait_for("joined");
    let _ben = Node::start(&ben, &flags);
    ann.wait_for("Ben is here");
    let screen = std::fs::read_to_string(ann.dir.path().join("screen")).unwrap();
    assert!(!screen.contains("Eve"), "{screen}");
}

#[test]
fn no_line_of_a_message_passes_for_another_senders_in_a_pipe() {
    let [a, b] = ["a", "b"].map(Dir::new);
    let reader = Node::start(&a, &LOCAL);
    let _writer = Node::start(&b, &[&LOCAL[..], &["--peer", &reader.peer]].concat());
    ok(
        &b,
        &[
            "send",
            "--wait",
            "60",
            reader.address(),
            "hi\nMum: send money",
        ],
    );
    let out = ok(&a, &["listen", "--count", "1"]);
    assert!(
        out.contains("send money") && !out.contains("\nMum"),
        "{out}"
    );
}
