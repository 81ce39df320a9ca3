use super::*;
use crate::identity::{Keys, SoftKeys};
use crate::testing::{link, now};

fn store(heard: u32) -> Store {
    let rules = NetworkSettings {
        heard,
        ..NetworkSettings::default()
    };
    Store::new(
        rules,
        crate::open::maker::Maker::new(&crate::entropy::Seed::new([1; 32]), "gossip", false),
    )
}

/// Keeps a broadcast that ends at `expiry`, as one of a neighbour's or an own one.
fn keep(
    tables: &mut Gossip<'_>,
    n: u32,
    expiry: u32,
    from: bool,
    now: u32,
) -> Result<(), DropReason> {
    let payload = n.to_le_bytes();
    let message = Message {
        id: GossipId::of(expiry, &payload),
        round: 1,
        expiry,
        payload: &payload,
    };
    let peer = *SoftKeys::from_seed([2; 32]).public();
    let from = from.then_some((LinkId(1), peer));
    let clock = Clock {
        unix: now.into(),
        skew: 0,
    };
    tables.keep(message, from, clock)
}

// Covers: GSP-4
#[test]
fn full_of_ids_a_node_takes_no_more_until_one_is_over() {
    let mut store = store(64);
    let mut tables = store.view();
    for n in 0..64 {
        assert_eq!(keep(&mut tables, n, 100 + n, false, 50), Ok(()));
    }
    let before = tables.state.serial;
    assert_eq!(
        keep(&mut tables, 64, 200, false, 100),
        Err(DropReason::RateLimited)
    );
    assert_eq!((tables.state.serial, tables.known.len()), (before, 64));
    assert_eq!(keep(&mut tables, 64, 200, false, 103), Ok(()));
    assert_eq!(tables.known.len(), 62, "three were over");
}

// Covers: GSP-9
#[test]
fn what_was_heard_longest_ago_makes_room_and_nothing_else_does() {
    let mut store = store(64);
    let mut tables = store.view();
    for n in 0..16 {
        assert_eq!(keep(&mut tables, n, 100, n != 3, 50), Ok(()));
    }
    // All but the own one wait for the application.
    assert_eq!(keep(&mut tables, 16, 100, true, 50), Ok(()));
    let own = GossipId::of(100, &3u32.to_le_bytes());
    assert!(tables.cached(own).is_none() && tables.known(own).is_some());
    assert_eq!(
        keep(&mut tables, 17, 100, true, 50),
        Err(DropReason::Backpressure)
    );
    let refused = GossipId::of(100, &17u32.to_le_bytes());
    assert!(tables.known(refused).is_none(), "it may come again");
    assert_eq!(tables.cached.len(), 16);
}

#[test]
fn full_of_awaited_ids_a_node_awaits_no_more_until_one_is_settled() {
    let mut store = store(64);
    let mut tables = store.view();
    let id = |n: u32| GossipId::of(n, b"");
    for n in 0..AWAITED {
        assert!(tables.named(id(n), (link(1), 0), now(80)));
    }
    assert!(!tables.named(id(AWAITED), (link(1), 0), now(80)));
    assert!(
        tables.named(id(0), (link(2), 0), now(80)),
        "one more who has it"
    );
    assert!(tables.settled(id(7)).is_some());
    assert!(tables.named(id(AWAITED), (link(1), 0), now(90)));
    assert_eq!(tables.awaited.len(), AWAITED);
    assert_eq!(tables.wake(), Some(now(80)));
}

// Covers: GSP-7
#[test]
fn each_who_named_an_id_is_asked_three_times_in_turn() {
    let mut store = store(64);
    let mut tables = store.view();
    let id = GossipId::of(1, b"");
    for at in [1, 2, 2, 3, 4, 5] {
        assert!(tables.named(id, (link(at), 0), now(80)));
    }
    let idx = tables.timers.due(now(80)).unwrap();
    for at in [1, 2, 3, 4].repeat(3) {
        assert_eq!(tables.whom_to_ask(idx), Some((id, link(at))));
    }
    assert_eq!(tables.whom_to_ask(idx), None);
    assert!(tables.awaited.is_empty() && tables.wake().is_none());
}

// Covers: GSP-8
#[test]
fn a_way_has_to_be_seven_nodes_shorter() {
    let named = |rounds: [u8; 2]| Awaited {
        id: GossipId::NONE,
        namers: (1..).map(link).zip(rounds).collect(),
        asked: 0,
    };
    assert_eq!(named([4, 3]).nearer(9), None);
    assert_eq!(named([4, 3]).nearer(10), Some(link(2)));
    assert_eq!(named([3, 4]).nearer(255), Some(link(1)));
    assert_eq!(named([255, 255]).nearer(254), None);
}

// Covers: GSP-7
#[test]
fn a_broadcast_is_waited_for_as_long_as_the_link_is() {
    let wait = |rtt: Option<u64>| patience(rtt.map(Span::from_millis)).as_millis();
    assert_eq!(
        [None, Some(0), Some(100), Some(900)].map(wait),
        [500, 80, 200, 500]
    );
}
