//! Every table at its capacity, and who floods an endpoint.

use super::*;
use crate::noise::DialError;
use tom_core::crypto::noise::write1;
use tom_core::crypto::{Suite, Tom1};
use tom_core::link::packet::{INIT, INIT_LEN, MAC_LEN};
use tom_core::link::{GateConfig, Reject};

/// Reads every handshake it gets.
const OPEN: GateConfig = GateConfig {
    burst: 10_000,
    per_second: 10_000,
};

/// The INIT of somebody who means this end, and then says nothing more.
fn init(world: &mut World, n: u8, to: usize) -> Vec<u8> {
    let mut other = world.start(n, Config::default());
    let (peer, at) = (world.ends[to].public(), world.ends[to].at);
    other.endpoint.dial(world.now, &peer, &[at]).unwrap();
    other.endpoint.outgoing().unwrap().bytes.clone()
}

#[test]
fn strangers_have_few_places_and_the_newest_has_one() {
    let config = Config {
        strangers: 4,
        gate: OPEN,
        ..Config::default()
    };
    let mut world = World::new(2, config);
    world.dial(0, 1);
    world.run(DELAY.times(3));
    for n in 10..60 {
        let bytes = init(&mut world, n, 1);
        world.deliver((addr(n), addr(2), bytes));
        assert!(world.ends[1].endpoint.peers() <= 5);
    }
    assert_eq!(world.ends[1].endpoint.peers(), 5);
    world.send(0, b"still here");
    world.run(DELAY);
    assert_eq!(world.got(1), [b"still here"]);
    // Whoever comes now gets through, and those who said nothing more are forgotten.
    let late = world.start(3, Config::default());
    world.ends.push(late);
    world.dial(2, 1);
    world.run(DELAY.times(3));
    assert!(world.ends[2].link().is_some());
    world.run(Span::from_secs(61));
    assert_eq!(world.ends[1].endpoint.peers(), 2);
    assert!(world.ends[1].endpoint.peers.names() <= 4);
}

#[test]
fn a_full_table_takes_nobody_and_loses_nobody() {
    let config = Config {
        peers: 2,
        gate: OPEN,
        ..Config::default()
    };
    let mut world = World::new(4, config);
    world.dial(0, 1);
    world.dial(0, 2);
    world.run(DELAY.times(3));
    world.dial(3, 0);
    world.run(DELAY.times(3));
    assert_eq!(world.ends[3].link(), None);
    assert_eq!(world.ends[0].endpoint.rejected(Reject::Overloaded), 1);
    let refused = world.ends[0]
        .endpoint
        .dial(world.now, keys(9).public(), &[addr(9)]);
    assert_eq!(refused, Err(DialError::Full));
    for other in [1, 2] {
        world.send(other, b"here");
    }
    world.run(DELAY);
    assert_eq!(world.got(0).len(), 2);
}

#[test]
fn who_went_without_a_word_makes_way() {
    let config = Config {
        peers: 2,
        ..Config::default()
    };
    let mut world = World::new(4, config);
    world.dial(1, 0);
    world.dial(2, 0);
    world.run(Span::from_secs(60));
    let gone = world.ends[0].links()[0];
    world.ends[1].stuck = true;
    world.run(Span::from_secs(95));
    for linked in [false, true] {
        world.dial(3, 0);
        world.run(Span::from_secs(11));
        assert_eq!(world.ends[3].link().is_some(), linked);
    }
    assert!(world.ends[0].events.contains(&Event::Down { link: gone }));
    assert_eq!(world.ends[0].links().len(), 2);
}

#[test]
fn who_cannot_be_dialled_is_said_at_once() {
    let mut world = World::connected(2);
    let (own, other) = (world.ends[0].public(), world.ends[1].public());
    let end = &mut world.ends[0].endpoint;
    assert_eq!(end.dial(world.now, &own, &[addr(1)]), Err(DialError::Own));
    assert_eq!(end.dial(world.now, &other, &[]), Err(DialError::Nowhere));
    assert_eq!(
        end.dial(world.now, &other, &[addr(2)]),
        Err(DialError::Linked)
    );
    assert_eq!(end.keep(world.now, &other, &[addr(2)]), Ok(()));
}

#[test]
fn a_socket_that_takes_nothing_stops_its_links_until_it_does() {
    let config = Config {
        waiting: 10_000,
        ..Config::default()
    };
    let mut world = World::new(2, config);
    world.dial(0, 1);
    world.run(DELAY.times(3));
    world.ends[0].stuck = true;
    let mut taken = 1;
    while world.offer(0, &[0; 975]) == Sending::Taken {
        taken += 1;
    }
    assert_eq!(taken, 10);
    let link = world.ends[0].link().unwrap();
    assert_eq!(world.ends[0].events.len(), 1);
    world.ends[0].stuck = false;
    world.flush(0);
    assert_eq!(world.ends[0].events[1..], [Event::Writable { link }]);
    world.run(DELAY);
    assert_eq!(world.got(1).len(), 10, "and loses nothing");
}

#[test]
fn events_nobody_takes_do_not_pile_up() {
    let config = Config {
        peers: 4,
        gate: OPEN,
        ..Config::default()
    };
    let mut world = World::new(2, config);
    // The same peer starts again and again.
    for _ in 0..30 {
        let mut other = world.start(1, config);
        let (peer, at) = (world.ends[1].public(), world.ends[1].at);
        other.endpoint.dial(world.now, &peer, &[at]).unwrap();
        world.now = world.now.plus(Span::from_millis(1));
        let mut up = other.endpoint.outgoing().unwrap().bytes.clone();
        let there = &mut world.ends[1].endpoint;
        let _none = there.receive(world.now, addr(1).into(), &mut up);
        let Some(batch) = there.outgoing() else { break };
        let mut back = batch.bytes.clone();
        there.sent();
        other.endpoint.sent();
        let _none = other.endpoint.receive(world.now, addr(2).into(), &mut back);
        let mut confirm = other.endpoint.outgoing().unwrap().bytes.clone();
        let _none = there.receive(world.now, addr(1).into(), &mut confirm);
        while there.outgoing().is_some() {
            there.sent();
        }
    }
    assert_eq!(world.ends[1].endpoint.events.len(), 2 * 4 + 1);
}

/// A flood by somebody who knows the node's key and gives any address for its own.
#[test]
fn forged_handshakes_fill_no_table_and_bounce_no_more_than_came() {
    let mut world = World::connected(2);
    let genuine: Vec<Vec<u8>> = (10..20).map(|n| init(&mut world, n, 1)).collect();
    world.tape.clear();
    let mut sent = BTreeMap::new();
    for n in 0..20_000u32 {
        let mut bytes = genuine[n as usize % 10].clone();
        if n % 3 == 0 {
            // Without the right MAC: not even a cookie.
            bytes[60] ^= n as u8 | 1;
        }
        let victim = SocketAddr::from(([198, 51, 100, n as u8], 9));
        *sent.entry(victim).or_insert(0) += bytes.len();
        world.deliver((victim, addr(2), bytes));
        if n % 100 == 0 {
            world.now = world.now.plus(Span::from_millis(10));
            world.send(0, &n.to_le_bytes());
            world.run(DELAY);
        }
    }
    for ((_, to), bytes) in world.bytes() {
        if let Some(came) = sent.get(&to) {
            assert!(bytes <= *came, "{to} got {bytes} for {came}");
        }
    }
    assert!(world.ends[1].endpoint.peers() <= 11);
    assert!(world.ends[1].endpoint.rejected(Reject::BadMac) >= 6_000);
    assert_eq!(world.got(1).len(), 200, "and the link goes on");
}

#[test]
fn under_load_whoever_pays_gets_through() {
    let config = Config {
        gate: GateConfig {
            burst: 1,
            per_second: 1,
        },
        ..Config::default()
    };
    let mut world = World::new(2, config);
    let bytes = init(&mut world, 10, 1);
    world.deliver((addr(10), addr(2), bytes));
    world.dial(0, 1);
    world.run(DELAY.times(5));
    assert!(world.ends[0].link().is_some());
    let lengths: Vec<usize> = world.tape.iter().map(|(_, _, bytes)| bytes.len()).collect();
    assert!(
        lengths.contains(&22) && lengths.contains(&141),
        "{lengths:?}"
    );
}

#[test]
fn who_cannot_keep_up_asks_few_strangers_for_a_cookie_and_serves_its_links() {
    let config = Config {
        gate: GateConfig {
            burst: 1,
            per_second: 1,
        },
        ..Config::default()
    };
    let mut world = World::new(2, config);
    world.dial(0, 1);
    world.run(DELAY.times(5));
    let bytes = init(&mut world, 10, 1);
    for (more, answered) in [(false, 8), (true, 1), (false, 8)] {
        world.tape.clear();
        world.ends[1].endpoint.hurry(more);
        for n in 20..28 {
            world.deliver((addr(n), addr(2), bytes.clone()));
        }
        world.send(0, b"in session");
        world.run(DELAY);
        let cookies = world.tape.iter().filter(|(from, ..)| *from == addr(2));
        assert_eq!(cookies.count(), answered);
    }
    assert_eq!(world.got(1).len(), 3);
}

#[test]
fn packets_cut_short_or_spoiled_change_nothing() {
    let mut world = World::connected(2);
    world.send(0, b"before");
    world.run(DELAY);
    let genuine = world.tape.clone();
    for (from, to, bytes) in genuine {
        for at in 0..bytes.len() {
            let mut spoiled = bytes.clone();
            spoiled[at] ^= 0x55;
            world.deliver((from, to, spoiled));
            world.deliver((from, to, bytes[..at].to_vec()));
        }
    }
    assert_eq!(world.got(1), [b"before"]);
    assert!(world.ends.iter().all(|end| end.events.len() == 1));
    world.send(1, b"after");
    world.run(DELAY);
    assert_eq!(world.got(0), [b"after"]);
}

/// An INIT that shows the key of `claims`, made by somebody who has only that of `by`.
fn impostor(by: u8, claims: u8, to: &PublicKey) -> Vec<u8> {
    let mut init = [0; INIT_LEN];
    init[0] = INIT;
    let prologue = [&b"ToM1-link"[..], &init[1..5], to.as_bytes()].concat();
    let (x, claimed) = (to.to_x(), keys(claims).public().to_x());
    let ss = keys(by).agree(&x).unwrap();
    let noise1 = &mut init[5..INIT_LEN - MAC_LEN];
    write1::<Tom1>(noise1, &prologue, &[by; 32], &claimed, &ss, &x).unwrap();
    let key = Tom1::sha256(&[b"tom-mac1", &x.0]);
    let (covered, mac) = init.split_at_mut(INIT_LEN - MAC_LEN);
    mac.copy_from_slice(&Tom1::hmac(&key, &[covered])[..MAC_LEN]);
    init.to_vec()
}

#[test]
fn nobody_makes_way_for_a_key_that_is_only_claimed() {
    let config = Config {
        peers: 1,
        ..Config::default()
    };
    let mut world = World::new(3, config);
    world.dial(1, 0);
    world.run(DELAY.times(3));
    world.ends[1].stuck = true;
    world.run(Span::from_secs(130));
    let to = world.ends[0].public();
    for claims in [20, 2] {
        let forged = impostor(9, claims, &to);
        world.deliver((addr(9), addr(1), forged));
    }
    assert_eq!(world.ends[0].endpoint.rejected(Reject::BadTag), 2);
    assert_eq!(world.ends[0].events.len(), 1);
    world.dial(2, 0);
    world.run(DELAY.times(3));
    assert_eq!(world.ends[0].events.len(), 3, "but for one that is proven");
}
