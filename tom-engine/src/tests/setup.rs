//! What a program gets that embeds the engine: its defaults, and the errors for its mistakes.

use tom_core::Settings;
use tom_core::api::{LinkId, RecordKey, RecordKind};
use tom_core::error::{Misuse, Refusal};
use tom_core::time::Span;

use super::Net;
use crate::api::{Event, Hex, Reply, request};
use crate::testing::key;
use crate::{Config, Link, LinkEvent, Output, Setup, StoreKey};

fn start(net: &mut Net, number: u8, setup: Setup) {
    net.start(number, setup.settings, setup.config);
}

/// Node 1 joins node 2 while that is away, and restarts as soon as it has the reply.
fn is_linked_after_a_restart(setup: &Setup) -> bool {
    let mut net = Net::new();
    start(&mut net, 2, Setup::volatile());
    let Ok(Reply::Invite(made)) = net.call(2, request::Invite::new()) else {
        panic!("no invite");
    };
    net.stop(2);
    start(&mut net, 1, setup.clone());
    net.call(1, request::Join::new(made.invite)).unwrap();
    start(&mut net, 1, setup.clone());
    start(&mut net, 2, Setup::volatile());
    net.run(60);
    net.is_linked(1, 2)
}

#[test]
fn a_durable_node_finds_its_friend_after_a_restart() {
    assert!(is_linked_after_a_restart(&Setup::durable()));
}

#[test]
fn the_default_config_remembers_nobody() {
    let mut setup = Setup::durable();
    setup.config = Config::default();
    assert!(!is_linked_after_a_restart(&setup));
}

#[test]
fn a_message_that_nobody_holds_is_reported() {
    let mut net = Net::new();
    start(&mut net, 1, Setup::volatile());
    net.call(1, request::Submit::new(key(2).into(), Hex(vec![1])))
        .unwrap();
    net.run(10);
    let is_not_kept = |event: &Event| matches!(event, Event::NotKept { .. });
    assert_eq!(net.host(1).count_events(is_not_kept), 1);
}

#[test]
fn each_mistake_in_restoring_has_its_own_error() {
    let session = RecordKey {
        kind: RecordKind::Session,
        id: [1; 16],
    };
    let restore = |durable: bool, keys: &[StoreKey]| {
        let net = Net::new();
        let settings = Settings::default().durable(durable);
        let mut engine =
            crate::testing::engine_with(1, settings, net.capacities, Config::default(), net.now);
        let mut results = keys
            .iter()
            .map(|key| engine.restore(net.now, *key, 1, b"", Span::ZERO))
            .collect::<Vec<_>>();
        results.pop().unwrap()
    };
    let misuse = |misuse| Err(Refusal::Misuse(misuse));
    assert_eq!(restore(true, &[session.into()]), misuse(Misuse::BadRecord));
    assert_eq!(
        restore(true, &[StoreKey::CONTACTS, session.into()]),
        misuse(Misuse::OutOfOrder)
    );
    assert_eq!(
        restore(false, &[StoreKey::CONTACTS]),
        misuse(Misuse::NotDurable)
    );
}

#[test]
fn a_link_without_an_address_shows_none_and_is_remembered_nowhere() {
    let mut net = Net::new();
    start(&mut net, 1, Setup::durable());
    let now = net.now;
    let link = Link::without_address(key(2), true, 1_200);
    let engine = &mut net.host(1).engine;
    engine.link_event(now, LinkEvent::Up(LinkId(1), link));
    let shown = engine.status().links.remove(0);
    assert_eq!((shown.transport, &shown.remote[..]), ("other", ""));
    net.run(600);
    assert!(!net.host(1).disk.contains_key(&StoreKey::CONTACTS));
}

#[test]
fn a_link_whose_number_is_too_high_is_closed_with_the_reason() {
    let mut net = Net::new();
    start(&mut net, 1, Setup::volatile());
    let now = net.now;
    let id = LinkId(1 << 31);
    let link = Link::without_address(key(2), true, 1_200);
    net.host(1).engine.link_event(now, LinkEvent::Up(id, link));
    net.run(1);
    let host = net.host(1);
    let is_close = |output: &Output| matches!(output, Output::Close(closed) if *closed == id);
    assert!(host.others.iter().any(is_close));
    assert!(host.unreachable()[0].contains("2^31"));
}
