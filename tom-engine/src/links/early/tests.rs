use tom_core::api::Outgoing;
use tom_core::storage::Capacities;

use super::*;
use crate::api::{Event, request::Keep};
use crate::testing::{TestEngine, engine_with, key, peer};
use crate::{Config, LinkEvent, TransportConfig, TransportKind};

const HELLO: &[u8] = &[1, 6, 0, 1, 3, 0xe7, 0x09, 0, 0];
const ENVELOPE: &[u8] = &[2, 3, 0, 1, 0, 7];
const NEIGHBOUR: &[u8] = &[11, 1, 0, 1];
const NOW: Instant = Instant::ZERO;

fn engine(links: u32) -> TestEngine {
    let mut capacities = Capacities::phone();
    capacities.links = links;
    let transport = Some(TransportConfig::default());
    engine_with(
        0,
        Default::default(),
        capacities,
        Config {
            transport,
            ..Config::default()
        },
        NOW,
    )
}

fn link(peer: u8) -> Link {
    Link::new(
        key(peer),
        ([127, 0, 0, 1], 0).into(),
        false,
        TransportKind::Quic,
        1_200,
    )
}

fn up(engine: &mut TestEngine, id: u32, peer: u8) {
    engine.link_event(NOW, LinkEvent::Up(LinkId(id), link(peer)));
}

fn early(engine: &mut TestEngine, id: u32, peer: u8) {
    engine.link_event(NOW, LinkEvent::Early(LinkId(id), link(peer)));
}

fn events(engine: &mut TestEngine) -> Vec<Event> {
    let event = |output| {
        if let Output::Event(event) = output {
            Some(event)
        } else {
            None
        }
    };
    core::iter::from_fn(|| engine.poll())
        .filter_map(event)
        .collect()
}

// Covers: QLK-8
#[test]
fn only_envelopes_cross_an_early_link() {
    let mixed = [HELLO, ENVELOPE, NEIGHBOUR, ENVELOPE, &ENVELOPE[..4]].concat();
    assert_eq!(envelopes(&mixed), ENVELOPE.repeat(2));
}

// Covers: QLK-8
#[test]
fn a_hello_counts_only_once_the_link_is_proven() {
    let engine = &mut engine(2);
    let greets = |engine: &mut TestEngine| {
        engine.datagram(NOW, LinkId(1), &mut HELLO.to_vec());
        !events(engine).is_empty()
    };
    early(engine, 1, 1);
    assert!(!greets(engine));
    up(engine, 1, 1);
    assert!(greets(engine));
}

// Covers: QLK-9
#[test]
fn an_early_link_displaces_none_and_yields_to_a_proven_one() {
    let engine = &mut engine(2);
    up(engine, 1, 1);
    early(engine, 2, 1);
    assert!(
        engine.messenger.network.links.early.is_empty(),
        "the peer has a link"
    );
    early(engine, 3, 2);
    early(engine, 4, 3);
    assert_eq!(
        engine.messenger.network.links.early.len(),
        1,
        "the table is full"
    );
    up(engine, 5, 4);
    assert_eq!(
        (
            engine.messenger.network.links.early.len(),
            engine.links().count()
        ),
        (0, 2)
    );
}

#[test]
fn early_links_are_bounded_and_expire_unreported() {
    let engine = &mut engine(32);
    (1..=20).for_each(|peer| early(engine, peer.into(), peer));
    assert_eq!(engine.messenger.network.links.early.len(), MAX_EARLY_LINKS);
    engine.tick(NOW.plus(LIFETIME));
    assert!(engine.messenger.network.links.early.is_empty() && events(engine).is_empty());
}

#[test]
fn beside_a_relay_only_a_peer_that_accepts_dials_gets_early_data() {
    let waits = |engine: &mut TestEngine| {
        let messenger = &mut engine.messenger;
        messenger.network.waits_for(&mut messenger.base, &key(1))
    };
    let engine = &mut engine(4);
    assert!(!waits(engine));
    engine.send(NOW, Outgoing::new(key(1), b"hello")).unwrap();
    assert!(waits(engine));
    up(engine, 2, 2);
    assert!(!waits(engine));
    engine
        .request(NOW, Keep::new(peer(1).to_string()).into())
        .unwrap();
    assert!(waits(engine));
}

#[test]
fn a_full_early_link_gets_no_more_datagrams() {
    let engine = &mut engine(2);
    early(engine, 1, 1);
    let messenger = &mut engine.messenger;
    messenger
        .network
        .send_early(&mut messenger.base, LinkId(1), &[0; MAX_EARLY_BYTES]);
    messenger.drain_core();
    assert_eq!(
        engine
            .messenger
            .network
            .links
            .early
            .get(&LinkId(1))
            .unwrap()
            .held
            .len(),
        1,
        "the core's HELLO waits"
    );
}
