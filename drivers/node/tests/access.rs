//! Who may write to a node: `tom block`, `tom port` and `--contacts-only`.

use serde_json::Value;

use crate::common::{Dir, SOMEBODY, status, wait_for, wait_for_link};
use crate::services::{Person, pair};

/// Sends a message, waits until the recipient has dropped one more, and sees that it has no proof.
fn is_refused(from: &Person, to: &Person, more: &[&str]) {
    let refusals = || {
        let drops = status(&to.dir)["drops"].take();
        let is_closed = |drop: &&Value| drop["reason"] == "UnknownContent";
        drops
            .as_array()
            .unwrap()
            .iter()
            .find(is_closed)
            .map(|drop| drop["count"].as_u64().unwrap())
    };
    let before = refusals();
    let send = [
        "--json",
        "send",
        to.node.address(),
        "refused",
        "--wait",
        "1",
    ];
    let (code, out, err) = from.dir.run(&[&send, more].concat());
    assert_eq!(code, 3, "{out}{err}");
    wait_for("a refusal", || refusals() > before);
    assert_ne!(from.ok(&["--json", "outbox"]), "");
}

fn deliver(from: &Person, to: &Person, text: &str, more: &[&str]) {
    from.ok(&[&["send", to.node.address(), text, "--wait", "60"], more].concat());
}

fn next_text(person: &Person, more: &[&str]) -> Value {
    let listen = person.start(&[&["listen"], more].concat());
    listen.next().unwrap()["text"].take()
}

fn stranger_to(person: &Person) -> Person {
    let stranger = Person::new("cat", &["--seed", &person.node.peer]);
    wait_for_link(&stranger.dir);
    stranger
}

#[test]
fn nothing_from_a_blocked_sender_is_delivered_until_the_block_is_lifted() {
    let (ann, ben) = pair();
    assert!(ben.ok(&["block", "ann"]).contains("is blocked"));
    assert!(ben.ok(&["block"]).starts_with("ann"));
    is_refused(&ann, &ben, &[]);
    deliver(&stranger_to(&ben), &ben, "from another", &[]);
    assert_eq!(next_text(&ben, &[]), "from another");
    assert_eq!(status(&ann.dir)["counters"]["delivered"], 0);

    ben.ok(&["unblock", "ann"]);
    assert_eq!(ben.ok(&["block"]), "");
    deliver(&ann, &ben, "again", &[]);
}

#[test]
fn a_port_takes_messages_from_those_allowed_while_it_is_open() {
    let ((ann, ben), port) = (pair(), ["--port", "org.example"]);
    ben.fails(&["port", port[1]], 2, "--allow WHO or --anybody");
    ben.ok(&["port", port[1], "--allow", "ann"]);
    assert!(ben.ok(&["port"]).starts_with("org.example  open to ann"));
    deliver(&ann, &ben, "for the application", &port);
    deliver(&ann, &ben, "for the person", &[]);
    assert_eq!(next_text(&ben, &[]), "for the person");
    assert_eq!(next_text(&ben, &port), "for the application");

    let cat = stranger_to(&ben);
    is_refused(&cat, &ben, &port);
    ben.ok(&["port", port[1], "--anybody"]);
    deliver(&cat, &ben, "from anybody", &port);

    ben.ok(&["port", port[1], "--close"]);
    assert_eq!(ben.ok(&["port"]), "");
    is_refused(&ann, &ben, &port);
}

#[test]
fn blocks_and_ports_are_kept_without_a_running_node() {
    let dir = Dir::new("settings");
    assert_eq!(dir.run(&["block", SOMEBODY]).0, 0);
    assert_eq!(dir.run(&["port", "org.example", "--anybody"]).0, 0);
    assert_eq!(
        dir.run(&["--json", "block"]).1,
        format!("{{\"address\":\"{SOMEBODY}\"}}\n")
    );
    assert_eq!(dir.run(&["port"]).1, "org.example  open to anybody\n");
}

#[test]
fn contacts_only_refuses_a_stranger_until_they_have_a_name() {
    let ben = Person::new("ben", &["--contacts-only"]);
    let cat = stranger_to(&ben);
    is_refused(&cat, &ben, &[]);
    ben.ok(&["name", "cat", cat.node.address()]);
    deliver(&cat, &ben, "known now", &[]);
}
