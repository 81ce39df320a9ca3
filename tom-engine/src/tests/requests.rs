use serde_json::{Value, json};
use tom_core::error::Refusal;

use super::*;
use crate::api::{self, Hex, request};

/// Six nodes of the open network, which have joined through the first.
fn network() -> Net {
    let mut net = Net::new();
    for number in 1..=6 {
        let mut config = Config::default();
        config.join.seeds = vec![peer(1)];
        net.start(number, open(), config);
    }
    net.run(60);
    net
}

fn ask(net: &mut Net, number: u8, request: &Value) -> Value {
    let now = net.now;
    let id = net
        .host(number)
        .engine
        .request_json(now, request.to_string().as_bytes())
        .unwrap();
    net.run_until(120, |net| net.hosts[&number].replies.contains_key(&id));
    serde_json::from_str(&api::to_json(&net.host(number).replies[&id])).unwrap()
}

#[test]
fn a_message_is_submitted_traced_and_read_under_one_id() {
    let net = &mut network();
    let (from, to) = (key(2).to_string(), key(3).to_string());
    let id = &ask(
        net,
        2,
        &json!({ "do": "submit", "to": to, "hex": "6869", "trace": true }),
    )["id"];
    assert_eq!(&ask(net, 2, &json!({ "do": "outbox" }))[0]["id"], id);
    net.run(2);
    assert_eq!(
        ask(net, 2, &json!({ "do": "path", "id": id }))["state"],
        "delivered"
    );
    assert_eq!(
        ask(net, 3, &json!({ "do": "read", "from": from, "id": id })),
        json!({ "ok": true })
    );
    net.run(2);
    let read = format!(r#"{{"event":"message","id":{id},"state":"read"}}"#);
    assert!(
        net.host(2)
            .events
            .iter()
            .any(|event| event.to_json() == read)
    );
}

// Covers: DRV-49
#[test]
fn a_receipt_takes_the_first_half_of_an_id_and_refuses_the_second() {
    let net = &mut network();
    let sent = [b"1", b"2", b"3"].map(|text| net.send(2, 3, text));
    net.run(2);
    let ids = sent.map(|id| api::Id::from(id).to_string());
    assert_eq!(ids[0][16..], key(2).handle().to_string());

    let from = key(2).to_string();
    let mut read = |id: &str| ask(net, 3, &json!({ "do": "read", "from": from, "id": id }));
    let refusal = read(&ids[0][16..]);
    assert_eq!(refusal["input"], true);
    assert!(refusal["error"].as_str().unwrap().contains("the first 16"));
    read(&ids[1][..16]);
    read(&ids[2][..16].repeat(2));
    net.run(2);
    let state = tom_core::api::MessageState::Read.into();
    let is_read = |id| {
        net.hosts[&2]
            .events
            .contains(&api::Event::Message { id, state })
    };
    assert_eq!(sent.map(is_read), [false, true, true]);
}

#[test]
fn a_whole_id_is_taken_even_if_the_sender_has_chosen_its_handle_as_the_reference() {
    let id: api::Id = key(2).handle().to_string().repeat(2).parse().unwrap();
    assert_eq!(id.of_sender(key(2)).unwrap(), id.0);
}

#[test]
fn a_broadcast_reaches_every_other_application() {
    let mut net = network();
    net.call(2, request::Broadcast::new(Hex(b"all".into())))
        .unwrap();
    net.run(5);
    for number in [1, 3, 4, 5, 6] {
        let heard = |output: &Output| matches!(output, Output::Broadcast { payload, .. } if payload == b"all");
        assert!(net.host(number).others.iter().any(heard), "{number}");
    }
}

#[test]
fn an_anchor_that_is_never_stored_fails_after_a_minute() {
    let (mut net, mut config) = (network(), Config::default());
    config.join.seeds = vec![peer(1)];
    net.start(7, open().durable(true), config);
    net.run(60);
    net.host(7).disk_hangs = true;
    let asked = net.now;
    let request = json!({ "do": "set_anchor", "hex": "07".repeat(32), "unconfirmed": true });
    let reply = ask(&mut net, 7, &request);
    assert_eq!(
        reply["error"],
        RequestError::NotSigned.to_string(),
        "{reply}"
    );
    assert_eq!(net.now.since(asked), Span::from_secs(60));
}

#[test]
fn an_anchor_is_set_read_back_and_read_by_another() {
    let (net, state) = (&mut network(), "07".repeat(32));
    let set = ask(net, 2, &json!({ "do": "set_anchor", "hex": state }));
    assert_eq!(set["set"], json!({ "version": 1, "confirmed": true }));
    let read = ask(net, 3, &json!({ "do": "anchor", "of": key(2).to_string() }));
    assert_eq!(
        (&read["state"], &read["known_since"]),
        (&json!(state), &json!("2027-01-15"))
    );
}

#[test]
fn readings_wait_for_room_up_to_a_bound() {
    let mut net = network();
    let now = net.now;
    for number in 0..70 {
        let request = request::Anchor::new().of(Some(key(number).into()));
        net.host(2).engine.request(now, request.into()).unwrap();
    }
    net.run_until(600, |net| net.hosts[&2].replies.len() == 70);
    assert_eq!(
        net.host(2)
            .replies
            .values()
            .filter(|result| result.is_err())
            .count(),
        6
    );
}

#[test]
fn a_wrong_request_gets_an_error_that_says_what_is_wrong() {
    let net = &mut Net::new();
    net.start(1, Settings::default(), Config::default());
    for (request, says) in [
        (json!([]), "not a request"),
        (json!({ "do": "dance" }), "unknown variant"),
        (
            json!({ "do": "submit", "to": "nobody", "hex": "" }),
            "is no address",
        ),
        (
            json!({ "do": "submit", "to": key(2).to_string(), "hex": "abc" }),
            "one is missing",
        ),
        (json!({ "do": "recall", "id": "00" }), "32 digits"),
        (
            json!({ "do": "join", "invite": "https://example.org" }),
            "begins with tom://",
        ),
        (
            json!({ "do": "set_anchor", "hex": "00" }),
            "64 hexadecimal digits",
        ),
        (json!({ "do": "anchor" }), "keeps to its peers"),
    ] {
        let answer = ask(net, 1, &request);
        assert!(
            answer["error"].as_str().unwrap().contains(says) && answer["input"] == true,
            "{answer}"
        );
    }
}

#[test]
fn a_driver_that_never_polls_is_refused_before_the_engine_grows() {
    let mut net = Net::new();
    net.start(1, Settings::default(), Config::default());
    let engine = &mut net.host(1).engine;
    let mut ask = || engine.request(Instant::ZERO, request::Outbox::new().into());
    assert_eq!(
        (0..2_000).position(|_| ask() == Err(Refusal::Backpressure)),
        Some(1_024)
    );
}

/// Node 2's outbox is full for node 9, which does not exist. Returns the first of those messages.
fn fill_outbox(net: &mut Net) -> MessageId {
    let now = net.now;
    let engine = &mut net.host(2).engine;
    let first = engine.send(now, Outgoing::new(key(9), b"first")).unwrap();
    while engine.send(now, Outgoing::new(key(9), b"more")).is_ok() {
        while engine.poll().is_some() {}
    }
    first
}

fn submit_waiting(net: &mut Net, to: u8, wait_ms: u32) -> api::RequestId {
    let submit = api::request::Submit::new(key(to).into(), api::Hex(vec![1])).wait_ms(wait_ms);
    let now = net.now;
    net.host(2).engine.request(now, submit.into()).unwrap()
}

#[test]
fn messages_that_wait_for_room_get_it_in_order_and_hold_up_no_other_recipient() {
    let net = &mut network();
    let first = fill_outbox(net);
    let [cancelled, earlier, later] = [60_000; 3].map(|wait_ms| submit_waiting(net, 9, wait_ms));
    let other = submit_waiting(net, 3, 60_000);
    net.host(2).engine.cancel(cancelled);
    let accepted = |net: &mut Net| {
        net.run(1);
        let replies = &net.host(2).replies;
        [cancelled, earlier, later, other].map(|id| matches!(replies.get(&id), Some(Ok(_))))
    };
    assert_eq!(accepted(net), [false, false, false, true]);

    ask(
        net,
        2,
        &json!({ "do": "recall", "id": api::Id::from(first) }),
    );
    assert_eq!(accepted(net), [false, true, false, true]);
}

#[test]
fn a_message_that_finds_no_room_in_time_is_refused_as_full() {
    let net = &mut network();
    fill_outbox(net);
    let [patient, hasty] = [9_000, 3_000].map(|wait_ms| submit_waiting(net, 9, wait_ms));
    let refused = |net: &mut Net, secs| {
        net.run(secs);
        let replies = &net.host(2).replies;
        let is_full = |id| {
            matches!(
                replies.get(&id),
                Some(Err(api::RequestError::Refused(Refusal::Full(_))))
            )
        };
        [patient, hasty].map(is_full)
    };
    assert_eq!(refused(net, 2), [false, false]);
    assert_eq!(refused(net, 2), [false, true]);
    assert_eq!(refused(net, 6), [true, true]);
}

#[test]
fn only_a_request_that_has_to_reach_an_invites_maker_dials_it() {
    let net = &mut Net::new();
    for number in 1..=2 {
        net.start(number, open(), Config::default());
    }
    let invite = format!("<https://example.org/#tom://{}>", peer(2));
    for request in [
        json!({ "do": "set_verified", "address": invite, "verified": true }),
        json!({ "do": "grant", "holder": invite, "service": "echo" }),
        json!({ "do": "submit", "to": invite, "hex": "01", "quiet": true }),
    ] {
        assert_eq!(ask(net, 1, &request)["error"], Value::Null);
    }
    net.run(10);
    assert!(!net.is_linked(2, 1));
    for len in [40, invite.find('@').unwrap(), invite.rfind(':').unwrap()] {
        let request = json!({ "do": "submit", "to": invite[..len], "hex": "00" });
        assert_eq!(ask(net, 1, &request)["code"], "bad_invite");
    }
    ask(
        net,
        1,
        &json!({ "do": "submit", "to": invite, "hex": "02" }),
    );
    net.run_until(60, |net| net.hosts[&2].received == [[1], [2]]);
}

#[test]
fn an_anchor_with_the_last_version_cannot_be_set() {
    let (mut net, mut config) = (network(), Config::default());
    config.join.seeds = vec![peer(1)];
    let set = json!({ "do": "set_anchor", "hex": "07".repeat(32) });
    net.start(7, open().durable(true), config.clone());
    net.run(60);
    assert_eq!(ask(&mut net, 7, &set)["code"], Value::Null);

    // Its record ends with the version and the state.
    let mut records = net.host(7).disk.values_mut().map(|(.., bytes)| bytes);
    let record = records.find(|bytes| bytes.len() == 37 && bytes.ends_with(&[7; 32]));
    record.unwrap()[1..5].fill(0xff);
    net.start(7, open().durable(true), config);
    net.run(600);
    assert_eq!(ask(&mut net, 7, &set)["code"], "last_anchor");
}

#[test]
fn a_node_without_a_clock_accepts_no_message() {
    let (settings, capacities) = (Settings::default(), Capacities::desktop());
    let mut net = Net::new();
    net.start(1, settings, Config::default());
    net.host(1).engine = unclocked_engine(1, settings, capacities, Config::default(), net.now);
    let submit = json!({ "do": "submit", "to": key(2).to_string(), "hex": "00" });
    assert_eq!(ask(&mut net, 1, &submit)["code"], "no_clock");
}
