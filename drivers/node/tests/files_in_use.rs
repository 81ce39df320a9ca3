//! `tom send --file` and `tom get` in daily use: pipes, links, names that are taken, and peers that are away.

use std::fs::{self, File};
use std::os::unix::fs::symlink;
use std::process::Child;

use crate::common::{Dir, LOCAL, Node, SOMEBODY, tom, wait_for};
use crate::services::{Person, pair};

/// A folder for the files of a test.
struct Desk(Dir);

impl Desk {
    fn new() -> Self {
        let dir = Dir::new("desk");
        fs::create_dir_all(dir.path().join("in")).unwrap();
        Self(dir)
    }

    fn path(&self, name: &str) -> String {
        format!("{}/{name}", self.0.text())
    }

    fn write(&self, name: &str, text: &str) -> String {
        let path = self.path(name);
        fs::write(&path, text).unwrap();
        path
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    /// Starts a command whose stderr goes to the file `said`.
    fn start(&self, person: &Dir, args: &[&str]) -> Started {
        let mut command = tom();
        command.args(["--data", person.text()]).args(args);
        command.stderr(File::create(self.path("said")).unwrap());
        Started(command.spawn().unwrap())
    }

    fn wait_until_said(&self, words: &str) {
        wait_for(words, || self.read("said").contains(words));
    }
}

struct Started(Child);

impl Drop for Started {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn wait_for_offers(person: &Person, count: usize) {
    wait_for("the offers", || {
        person.ok(&["get"]).matches("offered").count() == count
    });
}

#[test]
fn stdin_arrives_on_stdout_and_leaves_no_copy() {
    let (ann, ben) = pair();
    let desk = Desk::new();
    let text = "more than a message holds\n".repeat(5_000);
    let mut send = tom();
    send.args(["--data", ann.dir.text(), "send", "ben", "--file", "-"]);
    send.stdin(File::open(desk.write("text", &text)).unwrap());
    let mut send = Started(send.spawn().unwrap());
    let (code, out, err) = ben.dir.run(&["get", "ann", "--stdout"]);
    assert!(code == 0 && out == text, "{err}");
    assert!(send.0.wait().unwrap().success());
    for person in [ann, ben] {
        assert_eq!(
            fs::read_dir(person.dir.path().join("piped"))
                .unwrap()
                .count(),
            0
        );
    }
}

#[test]
fn a_bad_path_or_offer_stops_no_other_and_both_files_can_be_kept() {
    let (ann, ben) = pair();
    let desk = Desk::new();
    desk.write("in/scan.pdf", "old");
    let scan = desk.write("scan.pdf", "new");
    let link = desk.path("Ann's résumé");
    symlink(desk.write("3f9a1c", "linked"), &link).unwrap();
    let missing = desk.path("missing");
    ann.fails(
        &["send", "ben", "--no-wait", "--file", &missing, &scan, &link],
        2,
        "missing",
    );
    wait_for_offers(&ben, 2);

    let into = desk.path("in");
    let (code, out, err) = ben.dir.run(&["get", "ann", "--into", &into]);
    assert!(code == 1 && err.contains("--rename"), "{err}");
    assert!(out.starts_with("got Ann's résumé ("), "{out}");
    assert_eq!(desk.read("in/Ann's résumé"), "linked");
    wait_for("the cause", || {
        ann.dir
            .run(&["outbox"])
            .1
            .contains("scan.pdf exists already")
    });

    ben.ok(&["get", "ann", "--into", &into, "--rename"]);
    assert_eq!(desk.read("in/scan.pdf"), "old");
    assert_eq!(desk.read("in/scan (1).pdf"), "new");
}

#[test]
fn what_cannot_be_sent_is_skipped_by_the_flag_that_the_error_names() {
    let (ann, ben) = pair();
    let desk = Desk::new();
    let folder = desk.path("in");
    desk.write("in/good", "good");
    desk.write("in/two\nlines", "bad");
    symlink("good", desk.path("in/link")).unwrap();
    let _socket = std::os::unix::net::UnixListener::bind(desk.path("in/socket")).unwrap();
    let send = ["send", "ben", "--no-wait", "--file", &folder];
    ann.fails(&send, 1, "--skip-unsendable");
    let (code, _, err) = ann.dir.run(&[&send[..], &["--skip-unsendable"]].concat());
    assert_eq!(code, 0, "{err}");
    for name in ["in/link", "in/socket", "in/two\\nlines"] {
        assert!(err.contains(name), "{err}");
    }
    let socket = ["send", "ben", "--file", &desk.path("in/socket")];
    ann.fails(&socket, 1, "--skip-unsendable");
    ann.ok(&[&socket[..], &["--skip-unsendable"]].concat());
    ben.ok(&["get", "ann", "--into", &desk.path("got")]);
    assert_eq!(fs::read_dir(desk.path("got/in")).unwrap().count(), 1);
}

#[test]
fn a_sender_says_that_the_peer_is_off_outlives_its_node_and_ends_on_a_recall() {
    let Person { node, dir } = Person::new("ann", &[]);
    let desk = Desk::new();
    let mut send = desk.start(
        &dir,
        &["send", SOMEBODY, "--file", &desk.write("note", "hi")],
    );
    desk.wait_until_said("to take the offer: it is off");
    drop(node);
    desk.wait_until_said("the node has stopped");
    let _node = Node::start(&dir, &[&LOCAL[..], &["--no-lan"]].concat());
    desk.wait_until_said("the node is back");

    let (_, listed, _) = dir.run(&["outbox"]);
    let line = listed.lines().find(|line| line.contains("note (")).unwrap();
    let (id, _) = line.split_once(' ').unwrap();
    assert_eq!(dir.run(&["recall", id]).0, 0);
    assert_eq!(send.0.wait().unwrap().code(), Some(1));
}

#[test]
fn a_recipient_says_that_the_sender_is_off() {
    let (ann, ben) = pair();
    let desk = Desk::new();
    ann.ok(&[
        "send",
        "ben",
        "--no-wait",
        "--file",
        &desk.write("note", "hi"),
    ]);
    wait_for_offers(&ben, 1);
    drop(ann);
    let _get = desk.start(&ben.dir, &["get", "ann", "--into", &desk.path("in")]);
    desk.wait_until_said("which may be off");
}
