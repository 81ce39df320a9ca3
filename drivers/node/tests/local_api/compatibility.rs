//! The requests of release 0.1 get the answers that it gave, perhaps with more fields.
//!
//! `release-0.1.jsonl` was recorded by this test, with the path of that release's program in `TOM_RECORD_WITH`.

use std::process::Command;

use serde_json::{Value, json};

use super::{Api, send};
use crate::common::{Dir, LOCAL, Node, SOMEBODY, wait_for};

const RECORDED: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/tests/local_api/release-0.1.jsonl"
);

/// Makes every request of release 0.1, and returns answers that do not depend on timing.
fn session(start: impl Fn(&Dir, &[&str]) -> Node) -> Vec<Value> {
    let [dir, home_dir] = ["released", "home"].map(Dir::new);
    let home = start(&home_dir, &["--name", "home"]);
    let node = start(
        &dir,
        &["--adversary", "--advertise", "none", "--seed", &home.peer],
    );
    let [mut api, mut events, mut follower] = [&dir; 3].map(Api::unix);
    let [mut listener, mut reader] = [&home_dir; 2].map(Api::unix);
    let look_up = json!({ "do": "look_up", "handle": "0123456789abcdef" });
    wait_for("a neighbour", || {
        api.ask(json!({ "do": "peers" }))[0]["near"] == true
    });
    wait_for("a lookup", || {
        api.ask(look_up.clone()) == json!({ "ok": true })
    });
    let mut all = vec![
        api.ask(json!({ "do": "keep", "peer": home.peer })),
        api.ask(json!({ "do": "dial", "peer": home.peer })),
        api.ask(json!({ "do": "peers" })),
        api.ask(json!({ "do": "status" })),
        api.ask(json!({ "do": "misbehave", "how": "not" })),
        events.ask(json!({ "do": "events" })),
        listener.ask(json!({ "do": "listen", "from": node.address() })),
    ];
    let (sent, received) = (api.deliver(&home, "6869"), listener.next().unwrap());
    follower.put(
        json!({ "do": "follow", "to": home.address(), "hex": "ff", "life_s": null, "trace": true }),
    );
    all.extend([
        api.ask(json!({ "do": "path", "id": sent["id"] })),
        follower.until("delivered", true),
        listener.next().unwrap(),
        reader
            .ask(json!({ "do": "read", "from": node.address(), "id": received["message"]["id"] })),
        events.until("state", "read"),
        sent,
        received,
    ]);
    // The state of a message stays the same on a node without links.
    let alone = Dir::new("alone");
    let _alone = start(&alone, &[]);
    let mut api = Api::unix(&alone);
    let waiting = api.ask(send(SOMEBODY, "00", 0));
    all.extend([
        api.next().unwrap(),
        api.ask(json!({ "do": "outbox" })),
        api.ask(json!({ "do": "recall", "id": waiting["id"] })),
        waiting,
        api.ask(json!({ "do": "path", "id": "0".repeat(32) })),
        api.ask(json!({ "do": "recall", "id": "0".repeat(32) })),
        api.ask(json!({ "do": "misbehave", "how": "not" })),
        api.ask(json!({ "do": "keep", "peer": "nobody" })),
        api.ask(json!({ "do": "fly" })),
        api.ask(send("nobody", "00", 0)),
        api.ask(send(SOMEBODY, "0", 0)),
        api.ask(send(SOMEBODY, &"00".repeat(80 << 10), 0)),
    ]);
    all
}

/// Values must be equal. Those that differ from run to run must have the same type or length.
fn compare(key: &str, old: &Value, new: &Value) {
    let same = match (key, old, new) {
        (_, Value::Object(old), Value::Object(new)) => {
            for (key, old) in old {
                compare(key, old, new.get(key).expect(key));
            }
            true
        }
        (_, Value::Array(old), Value::Array(new)) => {
            old.iter()
                .zip(new)
                .for_each(|(old, new)| compare(key, old, new));
            old.is_empty() == new.is_empty() || matches!(key, "drops" | "at")
        }
        ("taken_ms" | "passed_ms", _, Value::Null | Value::Number(_))
        | ("serves" | "near" | "dialed" | "in_session", Value::Bool(_), Value::Bool(_))
        | (
            "error" | "listen" | "remote" | "at" | "table" | "reason",
            Value::String(_),
            Value::String(_),
        ) => true,
        (
            "id" | "address" | "handle" | "peer" | "from" | "neighbour",
            Value::String(old),
            Value::String(new),
        ) => old.len() == new.len(),
        (_, Value::Number(old), Value::Number(new)) => old.is_u64() == new.is_u64(),
        _ => old == new,
    };
    assert!(same, "`{key}` was {old} and is {new}");
}

#[test]
fn requests_of_the_first_release_are_answered_the_same() {
    if let Some(old) = std::env::var_os("TOM_RECORD_WITH") {
        let answers =
            session(|dir, more| Node::spawn(Command::new(&old), dir, &[&LOCAL, more].concat()));
        let lines: Vec<_> = answers.iter().map(Value::to_string).collect();
        std::fs::write(RECORDED, lines.join("\n") + "\n").unwrap();
    }
    let (old, new) = (
        std::fs::read_to_string(RECORDED).unwrap(),
        session(super::start),
    );
    assert_eq!(old.lines().count(), new.len());
    for (old, new) in old.lines().zip(&new) {
        println!("{old}\n{new}");
        compare("", &serde_json::from_str(old).unwrap(), new);
    }
}
