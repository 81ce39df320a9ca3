//! `tom anchor`, and roles in `tom status`.

use serde_json::{Value, json};
use tom_core::crypto::Tom1;

use crate::common::{Dir, LOCAL, Node, SOMEBODY, status, wait_for, wait_long_for};

fn join(dir: &Dir, home: &Node, more: &[&str]) -> Node {
    let flags = ["--advertise", "none", "--seed", &home.peer];
    let node = Node::start(dir, &[&LOCAL, &flags[..], more].concat());
    wait_for("a home", || status(dir)["network"]["homes"] != 0);
    node
}

fn anchor(dir: &Dir, args: &[&str]) -> (i32, Value) {
    let (code, out, err) = dir.run(&[&["--json", "anchor"], args].concat());
    (code, serde_json::from_str(&out).expect(&err))
}

/// Sets the first version. On a busy machine the observer may show it only after the command has ended.
fn set(dir: &Dir, state: &str) {
    let (code, answer) = anchor(dir, &["--set", state]);
    if answer["state"] == state {
        assert_eq!(
            (code, &answer["set"]),
            (0, &json!({ "version": 1, "confirmed": true }))
        );
    } else {
        assert_eq!(code, 3, "{answer}");
        wait_long_for("the anchor", || anchor(dir, &[]).1["state"] == state);
    }
}

fn wait_for_words(dir: &Dir, args: &[&str], words: &[&str]) {
    wait_for(words[0], || {
        let (code, out, _) = dir.run(args);
        code == 0 && words.iter().all(|it| out.contains(it))
    });
}

fn bytes<const N: usize>(hex: &Value) -> [u8; N] {
    std::array::from_fn(|at| u8::from_str_radix(&hex.as_str().unwrap()[2 * at..][..2], 16).unwrap())
}

#[test]
fn role_balance_standing_and_anchor_are_told_in_words() {
    let [home_dir, dir] = ["home", "owner"].map(Dir::new);
    let home = Node::start(&home_dir, &LOCAL);
    let owner = join(&dir, &home, &[]);
    let words = [
        "role       client",
        "about even",
        "100 % of a newcomer's share",
    ];
    wait_for_words(&dir, &["status"], &words);
    let said = status(&dir);
    assert_eq!(said["role"], "client");
    assert_eq!(said["score"]["balance"], 0);
    assert_eq!(said["score"]["standing_percent"], 100);

    wait_for_words(&dir, &["anchor", SOMEBODY], &["anchor     none"]);
    let state = "ab".repeat(32);
    set(&dir, &state);
    let words = ["version 1", &state, "1 answered, 1 with this anchor"];
    wait_for_words(&home_dir, &["anchor", owner.address()], &words);
}

#[test]
fn two_states_of_one_version_are_shown_with_signatures_that_verify() {
    let [dir, reader, left, right] = ["owner", "reader", "left", "right"].map(Dir::new);
    let homes = [&left, &right].map(|it| Node::start(it, &LOCAL));
    // Without a store, the owner signs version 1 in each of two separate networks.
    for (home, byte) in homes.iter().zip(["01", "02"]) {
        let _ = std::fs::remove_file(dir.path().join("peers"));
        let _owner = join(&dir, home, &["--no-store"]);
        set(&dir, &byte.repeat(32));
    }
    let owner = dir.run(&["id"]).1.trim().to_owned();
    let _reader = join(
        &reader,
        &homes[0],
        &["--peer", &homes[0].peer, "--peer", &homes[1].peer],
    );
    let mut evidence = Value::Null;
    wait_long_for("evidence", || {
        evidence = anchor(&reader, &[&owner]).1["evidence"].take();
        evidence.is_array()
    });
    assert_ne!(evidence[0]["state"], evidence[1]["state"]);
    for it in [&evidence[0], &evidence[1]] {
        let claim = tom::Claim {
            day: it["day"].as_u64().unwrap() as u16,
            version: it["version"].as_u64().unwrap() as u32,
            state: bytes(&it["state"]),
            signature: bytes(&it["signature"]),
        };
        assert!(claim.is_signed::<Tom1>(&owner.parse().unwrap()));
    }
    wait_for_words(&reader, &["anchor", &owner], &["two states as version 1"]);
}

#[test]
fn without_an_observer_an_anchor_is_neither_absent_nor_set() {
    let dir = Dir::new("alone");
    let _node = Node::start(&dir, &LOCAL);
    std::thread::scope(|scope| {
        let reading = scope.spawn(|| dir.run(&["anchor", SOMEBODY]));
        let (code, answer) = anchor(&dir, &["--set", &"00".repeat(32)]);
        assert_eq!((code, &answer["version"]), (3, &Value::Null));
        assert_eq!(
            answer["set"],
            json!({ "version": null, "confirmed": false })
        );
        let (code, out, _) = reading.join().unwrap();
        assert!(
            code == 1 && out.contains("unknown: no observer answered"),
            "{out}"
        );
    });
}

#[test]
fn a_bad_state_and_a_closed_node_are_wrong_input() {
    let (dir, state) = (Dir::new("closed"), "00".repeat(32));
    let _node = Node::start(&dir, &[&LOCAL[..], &["--closed"]].concat());
    let cases: [(&[&str], &str); 5] = [
        (&["anchor", "--set", "abcd"], "64 hexadecimal digits"),
        (&["anchor", "--set", "xy"], "not hexadecimal"),
        (
            &["anchor", SOMEBODY, "--set", &state],
            "cannot be used with",
        ),
        (&["anchor", "--set", &state], "keeps to its peers"),
        (&["anchor"], "keeps to its peers"),
    ];
    for (args, says) in cases {
        let (code, _, err) = dir.run(args);
        assert!(code == 2 && err.contains(says), "{args:?}: {err}");
    }
}
