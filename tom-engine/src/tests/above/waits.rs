//! The reason that the outbox gives for each message.

use tom_core::api::Policy;

use super::*;

#[track_caller]
fn assert_waits(net: &mut Net, code: Code, why: &str) {
    let waits = net.waits(1);
    assert!(
        matches!(&waits[..], [(seen, reason)] if *seen == code && reason.contains(why)),
        "{waits:?}"
    );
}

/// These nodes prefer hybrid encryption.
fn hybrid_star(nodes: impl IntoIterator<Item = u8>) -> Net {
    let mut net = star([]);
    for number in nodes {
        net.policies.insert(number, Policy::Prefer);
        net.start_end(number);
    }
    net.run(1);
    net
}

fn submit(to: u8, len: usize) -> request::Submit {
    request::Submit::new(address(to), Hex(vec![0; len]))
}

#[test]
fn a_missing_link_is_named_before_a_missing_key() {
    let mut net = hybrid_star([1]);
    net.ok(1, submit(9, 1).require_hybrid(true));
    net.run(1);
    assert_waits(&mut net, Code::AwaitsKey, "post-quantum key");
    net.stop(RELAY);
    net.run_until(300, |net| !net.is_linked(1, RELAY));
    assert_waits(&mut net, Code::AwaitsRoute, "no link");
}

#[test]
fn a_stranger_to_whom_no_way_is_known_is_not_blamed_on_a_key() {
    let mut net = hybrid_star([1]);
    net.ok(1, submit(9, 1));
    assert_waits(&mut net, Code::AwaitsRoute, "no way to its recipient");
    for _ in 0..60 {
        net.run(1);
        assert_ne!(net.waits(1)[0].0, Code::AwaitsKey);
    }
}

#[test]
fn the_key_is_named_while_a_linked_recipient_has_not_sent_it() {
    let mut net = hybrid_star([1, 3]);
    net.keep(1, 3);
    net.run(1);
    net.stop(3);
    net.ok(1, submit(3, 1));
    assert_waits(&mut net, Code::AwaitsKey, "post-quantum key");
}

#[test]
fn a_message_is_too_large_once_its_recipients_limit_is_known() {
    let mut net = star([1]);
    net.start(
        3,
        Settings::default().max_envelope(1_200),
        Config::default(),
    );
    net.keep(3, RELAY);
    net.run(1);
    net.ok(1, submit(3, 2_000));
    net.run(30);
    assert_waits(&mut net, Code::TooLarge, "too long for its recipient");
    net.fails(1, submit(3, 2_000), Code::TooLarge, "too long");

    // It was only kept waiting, so a recipient that has grown gets it.
    net.start_end(3);
    net.run(1);
    net.ok(1, submit(3, 1));
    net.run_until(600, |net| net.hosts[&3].received.len() == 2);
}

#[test]
fn a_pinned_recipient_that_has_turned_classical_needs_an_unpin() {
    let mut net = hybrid_star([1, 3]);
    let first = net.send(1, 3, b"first");
    net.run_until(10, |net| net.is_proven(1, first));
    net.stop(3);
    net.disks.remove(&3);
    net.policies.remove(&3);
    net.start_end(3);
    let second = net.send(1, 3, b"second");
    net.run(3_600);
    assert_waits(&mut net, Code::AwaitsUnpin, "now answers without");
    net.ok(1, request::Unpin::new(address(3)));
    net.run_until(120, |net| net.is_proven(1, second));
}

#[test]
fn a_backlog_waits_for_its_turn_and_for_room_and_a_new_message_for_the_disk() {
    let mut net = star([3]);
    net.capacities = Capacities::desktop().outbox(128);
    net.start_end(1);
    net.send(1, 3, b"hello");
    net.run(2);
    net.stop(3);
    assert_eq!(net.offer((1, 3), 0..150, 10_000), 150);
    net.run(2);
    let mut codes: Vec<Code> = net.waits(1).into_iter().map(|(code, _)| code).collect();
    codes.dedup();
    assert!(
        codes.ends_with(&[Code::AwaitsTurn, Code::AwaitsRoom]),
        "{codes:?}"
    );

    let mut net = star([1, 3]);
    net.host(1).disk_hangs = true;
    net.send(1, 3, b"hello");
    assert_waits(&mut net, Code::AwaitsDisk, "not on disk");
}
