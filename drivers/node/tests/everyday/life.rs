//! `tom send --life`.

use super::*;
use crate::common::SOMEBODY;

#[test]
fn a_message_gets_the_life_that_its_sender_gives_it_with_or_without_a_running_node() {
    let dir = Dir::new("life");
    let send = |life| {
        dir.run(&["send", "--no-wait", "--life", life, SOMEBODY, "on"])
            .0
    };
    assert_eq!(["0", "86101", "1.5s", "600"].map(send), [2, 2, 2, 0]);
    let _node = Node::start(&dir, &LOCAL);
    assert_eq!(send("20min"), 0);
    let outbox = ok(&dir, &["--json", "outbox"]);
    let left_s =
        |line: &str| serde_json::from_str::<serde_json::Value>(line).unwrap()["left_s"].as_u64();
    let mut left = Vec::from_iter(outbox.lines().filter_map(left_s));
    left.sort_unstable();
    assert!(matches!(left[..], [400..=901, 1_000..=1_501]), "{outbox}");
}

#[test]
fn a_wait_that_outlasts_the_life_does_not_end_with_a_promise_to_go_on() {
    let dir = Dir::new("life-over");
    let _node = Node::start(&dir, &LOCAL);
    let said = dir.run(&["send", "--life", "1", "--wait", "2", SOMEBODY, "on"]);
    assert_eq!(said.0, 3);
    assert!(said.1.contains("its life is over"), "{said:?}");
}

#[test]
fn a_node_that_stops_within_the_life_is_not_taken_for_its_end() {
    let dir = Dir::new("life-stop");
    let _node = Node::start(&dir, &LOCAL);
    let said = std::thread::scope(|scope| {
        let args = ["send", "--life", "600", "--wait", "600", SOMEBODY, "on"];
        let dir = &dir;
        let send = scope.spawn(move || dir.run(&args));
        crate::common::wait_for("the message in the outbox", || {
            ok(dir, &["--json", "outbox"]).contains("left_s")
        });
        ok(dir, &["stop"]);
        send.join().unwrap()
    });
    assert!(said.1.contains("the node has stopped"), "{said:?}");
}
