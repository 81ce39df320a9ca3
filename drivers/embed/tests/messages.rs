//! What an application sees.

use std::net::SocketAddr;

use tom_core::api::{Event, Outgoing, RecordKey, RecordKind, Role};
use tom_embed::{Error, MAX_LONG_PAYLOAD, MAX_PAYLOAD};
use tom_engine::StoreKey;

use crate::net::{Net, address, options, place};

fn converse(net: &mut Net) {
    for (from, to) in [(0, 2), (2, 0), (0, 2)] {
        let id = net.send(from, address(to), &[7; MAX_PAYLOAD]);
        net.run(20);
        assert!(net.is_proven(from, id));
    }
}

#[test]
fn the_longest_message_crosses_a_relay() {
    let mut net = Net::line(options(|_| {}));
    let longest = vec![7; MAX_LONG_PAYLOAD];
    let id = net.send(0, address(2), &longest);
    net.run(20);
    assert!(net.is_proven(0, id));
    assert!(net.hosts[2].received == [longest]);
    let (now, too_long) = (net.now, vec![7; MAX_LONG_PAYLOAD + 1]);
    let refused = net
        .engine(0)
        .send(now, Outgoing::new(address(2), &too_long));
    assert_eq!(refused, Err(Error::TooLong));
}

#[test]
fn a_node_talks_with_one_that_takes_only_hybrid_messages() {
    let mut net = Net::line(options(|_| {}));
    net.start(2, [2; 32], options(|it| it.hybrid_only = true));
    net.call(2, |it, now| it.peer(now, &address(1), &[place(1)]));
    net.run(1);
    converse(&mut net);
}

// Covers: DRV-49
#[test]
fn two_senders_with_one_reference_have_different_ids_and_are_proven_apart() {
    let mut net = Net::empty();
    net.start(1, [1; 32], options(|_| {}));
    net.hosts[1].unconfirmed = Some(Vec::new());
    // Two senders with one seed draw the same reference.
    let [id, copy] = [0, 2].map(|host| {
        net.starts = 1;
        net.start(host, [host as u8; 32], options(|_| {}));
        let id = net.send(host, address(1), b"hi");
        net.call(host, |it, now| it.peer(now, &address(1), &[place(1)]));
        id
    });
    assert_eq!(id[..8], copy[..8]);
    assert_ne!(id, copy);
    net.run(20);
    let received = net.hosts[1].unconfirmed.as_ref().unwrap();
    assert!(received.len() == 2 && received.contains(&id) && received.contains(&copy));
    let proofs = |net: &Net| [net.is_proven(0, id), net.is_proven(2, copy)];

    net.call(1, |it, now| it.done(now, copy));
    let now = net.now;
    assert_eq!(
        net.engine(1).done(now, copy),
        Err(tom_embed::Error::UnknownId)
    );
    net.run(20);
    assert_eq!(proofs(&net), [false, true]);

    net.call(1, |it, now| it.done(now, id));
    net.run(20);
    assert_eq!(proofs(&net), [true, true]);
}

#[test]
fn a_leaf_forwards_nothing() {
    let mut net = Net::line(options(|it| it.leaf = true));
    let [near, far] = [1, 2].map(|to| net.send(0, address(to), b"hi"));
    net.run(20);
    assert!(net.is_proven(0, near) && !net.is_proven(0, far));
}

#[test]
fn a_confirmed_message_is_not_acknowledged_until_its_record_is_stored() {
    let mut net = Net::line(options(|it| it.durable = true));
    // First a 0-RTT message, then one in a session.
    for count in 1..=2 {
        net.hosts[2].disk_full = true;
        let id = net.send(0, address(2), b"hi");
        net.run(20);
        assert_eq!(net.hosts[2].received.len(), count);
        assert!(!net.is_proven(0, id));
        net.hosts[2].disk_full = false;
        net.run(120);
        assert!(net.is_proven(0, id));
        let keys = net.hosts[2].disk.keys();
        let mut records = keys.filter_map(|key| RecordKey::from_bytes(key.0));
        assert!(records.all(|key| key.kind != RecordKind::Inbox));
    }
}

#[test]
fn unsafe_addresses_of_a_contact_never_reach_the_caller() {
    let named = [
        "127.0.0.1:9",
        "[::1]:9",
        "224.0.0.1:9",
        "255.255.255.255:9",
        "203.0.113.5:9",
    ];
    let named: [SocketAddr; 5] = named.map(|it| it.parse().unwrap());
    for no_punch in [true, false] {
        let mut net = Net::line(options(|it| it.no_punch = no_punch));
        net.call(0, |it, now| it.advertise(now, &named[4..]));
        net.call(2, |it, now| it.advertise(now, &named));
        converse(&mut net);
        let used = named.map(|it| net.hosts[0].sent_to.contains(&it));
        assert_eq!(used, [false, false, false, false, true]);
    }
}

#[test]
fn nodes_behind_firewalls_punch_a_direct_link() {
    let mut net = Net::line(options(|it| it.no_punch = false));
    net.hosts[0].firewall = true;
    net.hosts[2].firewall = true;
    converse(&mut net);
    let direct =
        |event: &Event| matches!(event, Event::Neighbour { peer, .. } if *peer == address(2));
    assert!(net.hosts[0].events.iter().any(direct));
}

#[test]
fn a_relay_in_an_open_network_gets_a_role_and_a_score() {
    let mut net = Net::line(options(|it| it.closed = false));
    net.call(1, |it, now| it.advertise(now, &[place(1)]));
    net.run(30);
    converse(&mut net);
    assert_ne!(net.engine(1).role(), Role::Client);
    assert!(net.engine(1).score().given > 0);
}

#[test]
fn full_tables_refuse_more_peers_and_messages() {
    let mut net = Net::line(options(|_| {}));
    let (now, engine) = (net.now, net.engine(0));
    let mut peers = (3..).map(|n| engine.peer(now, &address(n), &[place(n)]));
    assert_eq!(peers.position(|it| it == Err(Error::Full)), Some(15));
    let mut sends = (0..200).map(|n| engine.send(now, Outgoing::new(address(2 + n % 8), b"hi")));
    assert_eq!(sends.find_map(Result::err), Some(Error::Full));
}

#[test]
fn answers_wait_in_a_bounded_queue_until_restoring_ends() {
    let mut net = Net::empty();
    net.start(0, [0; 32], options(|it| it.durable = true));
    let (now, engine) = (net.now, net.engine(0));
    let key = StoreKey([1; 17]);
    let refused = (0..20_000).position(|n| engine.stored(now, key, n, true) == Err(Error::Busy));
    assert_eq!((refused, engine.deadline()), (Some(16_384), Some(now)));
    engine.tick(now).unwrap();
    assert_eq!(engine.stored(now, key, 0, true), Ok(()));
}
