//! A message stays with the node until a client confirms it.

use serde_json::json;

use super::{Api, send, start};
use crate::common::{Dir, status, wait_for};

#[test]
fn a_client_that_dies_before_confirming_loses_no_message() {
    for flags in [&[][..], &["--no-store"]] {
        let [dir, from] = ["dying", "sender"].map(Dir::new);
        let node = start(&dir, flags);
        let _sender = start(&from, &["--peer", &node.peer]);
        let sent = Api::unix(&from).ask(send(node.address(), "01", 0));
        for connect in [Api::unix, Api::tcp] {
            for last_words in [
                &b""[..],
                br#"{"do":"tak"#,
                b"\xff\n",
                b"{\"do\":\"stop\"}\n",
            ] {
                let mut client = connect(&dir);
                assert_eq!(client.receive()["id"], sent["id"]);
                client.write(last_words);
            }
            // This one reads nothing.
            connect(&dir).put(json!({ "do": "listen", "confirm": true }));
        }
        let mut client = Api::tcp(&dir);
        assert_eq!(client.receive()["id"], sent["id"]);
        client.put(json!({ "do": "taken" }));
        drop(client);
        wait_for("an empty inbox", || status(&dir)["waiting"] == 0);
    }
}

#[test]
fn listening_without_confirm_is_refused_with_the_remedy_and_takes_no_message() {
    let [dir, from] = ["unconfirming", "sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let _sender = start(&from, &["--peer", &node.peer]);
    let sent = Api::unix(&from).deliver(&node, "01");
    let mut client = Api::unix(&dir);
    for listen in [
        json!({ "do": "listen" }),
        json!({ "do": "listen", "confirm": false, "window": 8 }),
    ] {
        let refusal = client.ask(listen);
        assert_eq!(refusal["code"], "invalid");
        let text = refusal["error"].as_str().unwrap();
        assert!(text.contains(r#""confirm":true"#), "{text}");
        assert!(text.contains("taken"), "{text}");
    }
    assert_eq!(client.receive()["id"], sent["id"]);
}

#[test]
fn after_a_crash_of_the_node_only_the_unconfirmed_message_comes_again() {
    let [dir, from] = ["crashing", "sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let sender = start(&from, &["--peer", &node.peer]);
    for hex in ["01", "02"] {
        Api::unix(&from).deliver(&node, hex);
    }
    drop(sender);
    let mut client = Api::tcp(&dir);
    assert_eq!(client.receive()["hex"], "01");
    client.put(json!({ "do": "taken" }));
    client.put(json!({ "do": "stop" }));
    client.until("listening", false);
    let unconfirmed = client.receive();
    assert_eq!(unconfirmed["hex"], "02");
    drop(node);
    let _node = start(&dir, &["--closed"]);
    assert_eq!(Api::tcp(&dir).receive()["id"], unconfirmed["id"]);
    assert_eq!(status(&dir)["waiting"], 1);
}

#[test]
fn a_single_message_is_confirmed_ahead_of_older_ones() {
    let [dir, from] = ["choosing", "sender"].map(Dir::new);
    let node = start(&dir, &[]);
    let sender = start(&from, &["--peer", &node.peer]);
    let ids = ["01", "02", "03"].map(|hex| Api::unix(&from).deliver(&node, hex)["id"].take());
    let listen = |count: usize| {
        let mut client = Api::unix(&dir);
        client.ask(json!({ "do": "listen", "confirm": true, "window": 8 }));
        let next_id = |_| client.next().unwrap()["message"]["id"].take();
        let ids: Vec<_> = (0..count).map(next_id).collect();
        (client, ids)
    };
    let second_half = &ids[1].as_str().unwrap()[16..];
    for wrong in [
        json!({ "do": "taken", "id": ids[1] }),
        json!({ "do": "taken", "from": sender.address(), "id": second_half }),
        json!({ "do": "taken", "from": node.address(), "id": ids[1] }),
        json!({ "do": "taken", "from": sender.address(), "id": ids[1], "count": 1 }),
    ] {
        let (mut client, got) = listen(3);
        assert_eq!(got, ids);
        assert_eq!(client.ask(wrong)["input"], true);
    }
    let (mut client, _) = listen(3);
    client.put(json!({ "do": "taken", "from": sender.address(), "id": ids[1] }));
    assert_eq!(client.ask(json!({ "do": "stop" }))["listening"], false);
    assert_eq!(listen(2).1, [ids[0].clone(), ids[2].clone()]);
}
