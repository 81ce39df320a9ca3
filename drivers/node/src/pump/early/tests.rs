use std::net::SocketAddr;
use std::sync::Arc;

use tom_core::entropy::Seed;
use tom_core::storage::{Capacities, Heap};
use tom_core::time::Instant;
use tom_core::{Node, Settings};
use tom_quinn::{Config, Transport};

use super::*;
use crate::Identity;
use crate::media::{Media, QuicKeys, Streams};
use crate::pump::Advertise;

const HELLO: &[u8] = &[1, 6, 0, 1, 3, 0xe7, 0x09, 0, 0];
const ENVELOPE: &[u8] = &[2, 3, 0, 1, 0, 7];
const NEIGHBOUR: &[u8] = &[11, 1, 0, 1];

fn pump(links: u32) -> Pump {
    let (keys, now) = (Identity::from_seed([0; 32]), Instant::ZERO);
    let here = SocketAddr::from(([127, 0, 0, 1], 0));
    let quic = Transport::bind(here, Arc::new(QuicKeys(keys.clone())), Config::default());
    let mut capacities = Capacities::phone();
    capacities.links = links;
    let heap = Heap::with_capacities(capacities);
    let node = Node::with_settings(heap, keys, Settings::default(), Seed::new([0; 32]), now);
    let commands = tokio::sync::mpsc::channel(1).0.downgrade();
    let (media, hidden) = (
        Media::new(quic.unwrap().0, Streams::unused()),
        Advertise::These(Vec::new()),
    );
    Pump::new(node.unwrap(), media, Arc::default(), commands, hidden, now)
}

fn live(peer: u8) -> Live {
    Live {
        peer: Identity::from_seed([peer; 32]).address(),
        remote: ([127, 0, 0, 1], 0).into(),
        dialed: false,
        since: Instant::ZERO,
        stuck: None,
    }
}

fn up(pump: &mut Pump, link: u32, peer: u8) {
    let Live {
        peer,
        remote,
        dialed,
        ..
    } = live(peer);
    let (link, peer) = (LinkId(link), *peer.as_bytes());
    pump.transport_event(Event::Up {
        link,
        peer,
        mtu: 1_200,
        dialed,
        remote,
    });
}

#[test]
fn only_envelopes_cross_an_early_link() {
    let mixed = [HELLO, ENVELOPE, NEIGHBOUR, ENVELOPE, &ENVELOPE[..4]].concat();
    assert_eq!(envelopes(&mixed), ENVELOPE.repeat(2));
}

#[tokio::test]
async fn a_hello_counts_only_once_the_link_is_proven() {
    let mut pump = pump(2);
    let (mut events, link) = (pump.events.subscribe(), LinkId(1));
    let mut greets = |pump: &mut Pump| {
        pump.transport_event(Event::Received {
            link,
            bytes: HELLO.into(),
        });
        pump.drain();
        events.try_recv().is_ok()
    };
    pump.admit(link, live(1), 1_200);
    assert!(!greets(&mut pump));
    up(&mut pump, 1, 1);
    assert!(greets(&mut pump));
}

#[tokio::test]
async fn an_early_link_displaces_none_and_yields_to_a_proven_one() {
    let mut pump = pump(2);
    up(&mut pump, 1, 1);
    pump.admit(LinkId(2), live(1), 1_200);
    assert!(pump.early.is_empty(), "the peer has a link");
    pump.admit(LinkId(3), live(2), 1_200);
    pump.admit(LinkId(4), live(3), 1_200);
    assert_eq!(pump.early.len(), 1, "the table is full");
    up(&mut pump, 5, 4);
    assert_eq!((pump.early.len(), pump.links.iter().count()), (0, 2));
}

#[tokio::test]
async fn early_links_are_bounded_and_expire_unreported() {
    let mut pump = pump(32);
    let mut events = pump.events.subscribe();
    for peer in 1..=20 {
        pump.admit(LinkId(peer.into()), live(peer), 1_200);
    }
    assert_eq!(pump.early.len(), MOST);
    pump.now = pump.now.plus(LIFE);
    pump.expire_early_links();
    pump.drain();
    assert!(pump.early.is_empty() && events.try_recv().is_err());
}

#[tokio::test]
async fn beside_a_relay_only_a_peer_that_accepts_dials_gets_early_data() {
    let (mut pump, peer) = (pump(4), live(1).peer);
    pump.feed_wall_clock();
    assert!(!pump.waits_for(&peer));
    pump.input(Input::Command(api::Command::Send(api::Outgoing::new(
        peer, b"hello",
    ))));
    assert!(pump.waits_for(&peer));
    up(&mut pump, 2, 2);
    assert!(!pump.waits_for(&peer));
    pump.pinned.insert(peer, Vec::new());
    assert!(pump.waits_for(&peer));
}

#[tokio::test]
async fn a_full_early_link_gets_no_more_datagrams() {
    let (mut pump, link) = (pump(2), LinkId(1));
    pump.admit(link, live(1), 1_200);
    pump.send_early(link, &[0; BYTES]);
    pump.drain();
    assert_eq!(pump.early[&link].held.len(), 1, "the engine's HELLO waits");
}
