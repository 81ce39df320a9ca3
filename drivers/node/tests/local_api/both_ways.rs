//! A client that blocks on its writes never deadlocks with the node.

use serde_json::json;

use super::{Api, send, start};
use crate::common::{Dir, status, wait_for};

/// With its padding, a few such lines fill a socket.
fn padded(request: &serde_json::Value, len: usize) -> String {
    format!("{request}{}\n", " ".repeat(len))
}

/// A write that blocks for good fails after the socket's timeout.
fn write_all(api: &mut Api, lines: &str) {
    api.socket.get_mut().write_all(lines.as_bytes()).unwrap();
}

#[test]
fn a_listener_that_confirms_each_message_of_a_wide_window_gets_all_and_may_hang_up() {
    const COUNT: usize = 80;
    let [dir, from] = ["wide", "wide-sender"].map(Dir::new);
    let node = start(&dir, &["--no-slow-strangers"]);
    let _sender = start(&from, &["--peer", &node.peer]);
    let mut sender = Api::unix(&from);
    for _ in 0..COUNT {
        sender.put(send(node.address(), &"61".repeat(8_000), 0));
    }
    wait_for("all have arrived", || status(&dir)["waiting"] == COUNT);

    let taken = json!({ "do": "taken" });
    for (count, padding, left) in [(10, 0, COUNT - 10), (COUNT - 10, 100_000, 0)] {
        let mut reader = Api::unix(&dir);
        let listening = reader.ask(json!({ "do": "listen", "confirm": true, "window": 5_000 }));
        assert_eq!(listening["window"], 1_024);
        for _ in 0..count {
            assert!(reader.next().unwrap()["message"].is_object());
            write_all(&mut reader, &padded(&taken, padding));
        }
        drop(reader);
        wait_for("the confirmations", || status(&dir)["waiting"] == left);
    }
}

#[test]
fn a_client_may_write_many_requests_before_it_reads_an_answer() {
    const COUNT: usize = 2_000;
    let dir = Dir::new("writes-first");
    let _node = start(&dir, &[]);
    for is_multiplexed in [false, true] {
        let mut api = Api::unix(&dir);
        if is_multiplexed {
            api.ask(json!({ "do": "multiplex" }));
        }
        // Its refusal is long enough that the answers fill the socket too.
        let request = json!({ "do": "join", "invite": "tom://cut-off", "tag": 1 });
        write_all(&mut api, &padded(&request, 500).repeat(COUNT));
        for _ in 0..COUNT {
            assert_eq!(api.next().unwrap()["code"], "bad_invite");
        }
    }
}

#[test]
fn lines_after_events_or_broadcasts_are_read_and_ignored() {
    let [dir, from] = ["talkative", "talkative-sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let [mut events, _broadcasts] = ["events", "broadcasts"].map(|stream| {
        let mut api = Api::unix(&dir);
        api.ask(json!({ "do": stream }));
        let line = padded(&json!({ "do": "taken" }), 100_000);
        write_all(&mut api, &line.repeat(10));
        api
    });
    let _sender = start(&from, &["--peer", &node.peer]);
    events.until("event", "neighbour_up");
}
