//! Many sends and deliveries on one connection.

use std::collections::BTreeMap;
use std::io::Write;
use std::os::unix::net::UnixStream;
use std::time::Duration;

use serde_json::{Value, json};

use super::{Api, send, start};
use crate::common::{Dir, SOMEBODY, status, wait_for};

fn tagged(to: &str, hex: &str, wait_ms: u64, tag: u64) -> Value {
    let mut request = send(to, hex, wait_ms);
    request["tag"] = tag.into();
    request
}

#[test]
fn a_client_that_writes_before_it_reads_gets_both_answers_for_each_tag_and_keeps_its_order() {
    const COUNT: u64 = 3_000;
    let [dir, from] = ["many", "sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let sender = start(&from, &["--peer", &node.peer]);
    // So much unread mail of a stranger would be slowed.
    Api::unix(&dir).ask(json!({ "do": "set_name", "name": "sender", "address": sender.address() }));
    let mut api = Api::unix(&from);
    for tag in 0..COUNT {
        api.put(tagged(node.address(), &format!("{tag:0200}"), 120_000, tag));
        if tag == COUNT / 2 {
            // Now the node has nothing left to do but to write more answers than the socket holds.
            wait_for("all so far have arrived", || {
                status(&dir)["waiting"] == tag + 1
            });
        }
    }
    let mut ids = BTreeMap::new();
    for _ in 0..2 * COUNT {
        let answer = api.next().unwrap();
        if let Some(id) = ids.insert(answer["tag"].as_u64().unwrap(), answer["id"].clone()) {
            assert!(
                answer["id"] == id && answer["delivered"] == true,
                "{answer}"
            );
        }
    }
    let mut reader = Api::tcp(&dir);
    reader.ask(json!({ "do": "listen", "confirm": true, "window": 100 }));
    for tag in 0..COUNT {
        let message = reader.next().unwrap()["message"].take();
        assert_eq!(
            (&message["hex"], &message["id"]),
            (&json!(format!("{tag:0200}")), &ids[&tag])
        );
        if tag % 25 == 24 {
            reader.put(json!({ "do": "taken", "count": 25 }));
        }
    }
    assert_eq!(reader.ask(json!({ "do": "stop" }))["listening"], false);
    assert_eq!(status(&dir)["waiting"], 0);
}

/// A lone message takes another way to the engine than a burst does.
#[test]
fn lone_messages_and_bursts_keep_their_order() {
    let [dir, from] = ["in-turns", "in-turns-sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let _sender = start(&from, &["--peer", &node.peer]);
    let mut api = Api::unix(&from);
    let mut sent = 0;
    for count in [1, 1, 1, 20, 1, 1, 2, 1] {
        let line =
            |tag| tagged(node.address(), &format!("{tag:04}"), 120_000, tag).to_string() + "\n";
        let lines: String = (sent..sent + count).map(line).collect();
        api.write(lines.as_bytes());
        let answers: Vec<_> = (0..2 * count).map(|_| api.next().unwrap()).collect();
        assert_eq!(answers.last().unwrap()["delivered"], true);
        sent += count;
    }
    let mut reader = Api::unix(&dir);
    reader.ask(json!({ "do": "listen", "confirm": true, "window": sent }));
    for tag in 0..sent {
        assert_eq!(
            reader.next().unwrap()["message"]["hex"],
            format!("{tag:04}")
        );
    }
}

#[test]
fn a_wrong_send_holds_up_no_other_and_another_request_waits_for_all() {
    let dir = Dir::new("mixed-tags");
    let _node = start(&dir, &[]);
    let mut api = Api::unix(&dir);
    let lines = [
        tagged(SOMEBODY, "01", 300, 7),
        tagged("nobody", "02", 0, 8),
        json!({ "do": "version" }),
    ];
    api.write(lines.map(|line| format!("{line}\n")).concat().as_bytes());
    let answers = [(); 4].map(|()| api.next().unwrap());
    let of = |tag: u64| answers.iter().filter(move |answer| answer["tag"] == tag);
    assert_eq!(
        of(7).filter(|answer| answer["delivered"] == false).count(),
        2
    );
    assert_eq!(of(8).filter(|answer| answer["input"] == true).count(), 1);
    assert!(answers[3]["api"].is_u64());
}

#[test]
fn only_what_a_window_has_confirmed_is_gone() {
    let [dir, from] = ["window", "sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let _sender = start(&from, &["--peer", &node.peer]);
    for hex in ["01", "02", "03", "04", "05", "06"] {
        Api::unix(&from).deliver(&node, hex);
    }
    let mut reader = Api::unix(&dir);
    reader.ask(json!({ "do": "listen", "confirm": true, "window": 3 }));
    let next = |reader: &mut Api| reader.next().unwrap()["message"]["hex"].take();
    assert_eq!([(); 3].map(|()| next(&mut reader)), ["01", "02", "03"]);
    reader.put(json!({ "do": "taken", "count": 2 }));
    assert_eq!([(); 2].map(|()| next(&mut reader)), ["04", "05"]);
    // More than it has: none of them counts.
    assert_eq!(
        reader.ask(json!({ "do": "taken", "count": 4 }))["input"],
        true
    );
    wait_for("four are left", || status(&dir)["waiting"] == 4);
    assert_eq!(Api::unix(&dir).receive()["hex"], "03");
}

#[test]
fn a_client_that_outruns_the_outbox_or_reads_nothing_is_not_read_either() {
    let dir = Dir::new("outrun");
    let _node = start(&dir, &["--no-store"]);
    for to in [SOMEBODY, "nobody"] {
        let mut socket = UnixStream::connect(dir.path().join("control")).unwrap();
        socket
            .set_write_timeout(Some(Duration::from_secs(3)))
            .unwrap();
        writeln!(socket, "{}", tagged(SOMEBODY, "00", 600_000, 0)).unwrap();
        let line = format!("{}\n", tagged(to, "00", 600_000, 1));
        let written = (0..100_000).take_while(|_| socket.write_all(line.as_bytes()).is_ok());
        assert!(written.count() < 30_000, "{to}");
    }
    assert!(status(&dir)["address"].is_string());
}
