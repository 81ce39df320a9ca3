//! `tom recall` says what is true so far, and its message never arrives.

use serde_json::Value;

use crate::common::{Dir, LOCAL, Node, has_joined, status, wait_for, wait_long_for};

fn json(dir: &Dir, args: &[&str]) -> Value {
    let (_, out, err) = dir.run(&[&["--json"], args].concat());
    let last = out.lines().last().unwrap_or_default();
    serde_json::from_str(last).unwrap_or_else(|_| panic!("{args:?}: {out}{err}"))
}

fn kept(dir: &Dir) -> Value {
    status(dir)["network"]["kept"].clone()
}

// Covers: CUS-21, CUS-22
#[test]
fn a_holder_that_was_off_deletes_its_copy_once_it_and_the_sender_are_back() {
    let [holder_dir, ann, ben] = ["holder", "ann", "ben"].map(Dir::new);
    let listen = format!("--listen={}", crate::common::fixed_address());
    let holder = Node::start(&holder_dir, &[&listen]);
    let seed = format!("--seed={}", holder.peer);
    let joining = [&LOCAL[..], &[&seed]].concat();
    let sender = Node::start(&ann, &joining);
    let recipient = Node::start(&ben, &joining);
    wait_for("both have joined", || has_joined(&ann) && has_joined(&ben));
    let address = recipient.address().to_owned();
    assert_eq!(ann.run(&["send", &address, "hello"]).0, 0);
    ben.run(&["stop"]);
    ann.run(&["send", &address, "wrong", "--wait", "0"]);
    wait_long_for("the holder has it", || kept(&holder_dir) == 1);
    holder_dir.run(&["stop"]);

    let outbox = json(&ann, &["outbox"]);
    let id = outbox["id"].as_str().unwrap();
    for _ in 0..2 {
        let (code, out, _) = ann.run(&["recall", id]);
        assert!(code == 0 && out.contains("can still arrive"), "{out}");
    }
    ann.run(&["stop"]);
    drop((holder, sender));

    let _holder = Node::start(&holder_dir, &[&listen]);
    assert_eq!(kept(&holder_dir), 1);
    let _sender = Node::start(&ann, &joining);
    wait_long_for("the holder has deleted it", || kept(&holder_dir) == 0);
}
