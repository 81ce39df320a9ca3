//! Links come up, move, end and come back.

use super::*;
use tom_core::link::packet::DATA_OVERHEAD;

#[test]
fn a_link_is_up_after_one_round_trip_and_adds_25_bytes() {
    let mut world = World::new(2, Config::default());
    world.dial(0, 1);
    world.run(DELAY.times(2));
    let up = |world: &World, at: usize, dialed: bool| {
        let other = 1 - at;
        let want = Event::Up {
            link: LinkId(1),
            peer: world.ends[other].public(),
            remote: world.ends[other].at,
            dialed,
        };
        assert_eq!(world.ends[at].events, [want]);
    };
    up(&world, 0, true);
    world.send(0, &[7; 100]);
    assert_eq!(world.tape.last().unwrap().2.len(), 100 + DATA_OVERHEAD);
    assert_eq!(DATA_OVERHEAD, 25);
    world.run(DELAY);
    up(&world, 1, false);
    world.send(1, b"back");
    world.run(DELAY);
    assert_eq!(world.got(1), [[7; 100]]);
    assert_eq!(world.got(0), [b"back"]);
}

#[test]
fn peers_behind_one_address_are_told_apart() {
    let mut world = World::connected(6);
    let mut expected = Vec::new();
    for from in 1..6 {
        world.send(from, &[from as u8]);
        // A translator puts its own address in place of everybody's.
        let (_, (_, to, bytes)) = world.flying.pop_back().unwrap();
        world.deliver((addr(99), to, bytes));
        expected.push([from as u8]);
    }
    assert_eq!(world.got(0), expected);
    let links: Vec<LinkId> = world.ends[0]
        .datagrams
        .iter()
        .map(|(link, _)| *link)
        .collect();
    for (link, from) in links.into_iter().zip(1u8..) {
        assert_eq!(world.ends[0].endpoint.remote(link), Some(addr(99)));
        let _taken = world.ends[0].endpoint.send(world.now, link, &[from]);
        let batch = world.ends[0].endpoint.outgoing().unwrap().clone();
        world.ends[0].endpoint.sent();
        let to = world.ends[usize::from(from)].at;
        world.deliver((addr(1), to, batch.bytes));
        assert_eq!(world.got(usize::from(from)), [[from]]);
    }
}

#[test]
fn a_peer_that_moves_is_answered_where_it_is_now() {
    let mut world = World::connected(2);
    world.ends[1].at = addr(77);
    world.send(1, b"here");
    world.run(DELAY);
    world.send(0, b"there");
    world.run(DELAY);
    assert_eq!(world.got(1), [b"there"]);
    assert_eq!(world.ends[0].events.len(), 1, "the link stays up");
}

#[test]
fn who_moves_and_has_nothing_to_say_tells_where_it_is() {
    for moves in [0, 1] {
        let mut world = World::connected(2);
        world.ends[moves].at = addr(77);
        world.ends[moves].endpoint.moved(world.now);
        world.flush(moves);
        world.run(DELAY);
        world.send(1 - moves, b"there");
        world.run(DELAY);
        assert_eq!(world.got(moves), [b"there"]);
    }
}

#[test]
fn a_forged_packet_moves_nobody() {
    let mut world = World::connected(2);
    world.send(1, b"one");
    let (_, (_, to, genuine)) = world.flying.pop_back().unwrap();
    let mut forged = genuine.clone();
    *forged.last_mut().unwrap() ^= 1;
    world.deliver((addr(66), to, forged));
    world.deliver((addr(2), to, genuine.clone()));
    world.deliver((addr(66), to, genuine));
    assert_eq!(world.ends[0].endpoint.remote(LinkId(1)), Some(addr(2)));
    assert_eq!(world.got(0), [b"one"]);
}

#[test]
fn a_dial_ends_after_its_time_and_is_not_forgotten_when_kept() {
    let mut world = World::new(2, Config::default());
    let home = world.ends[1].at;
    world.ends[1].at = addr(99);
    let peer = world.ends[1].public();
    for kept in [false, true] {
        let end = &mut world.ends[0];
        if kept {
            end.endpoint.keep(world.now, &peer, &[home]).unwrap();
        }
        end.endpoint.dial(world.now, &peer, &[home]).unwrap();
        world.run(Span::from_millis(19_999));
        assert_eq!(world.ends[0].events, []);
        world.run(Span::from_millis(1));
        assert_eq!(world.ends[0].events, [Event::DialFailed { peer }]);
        assert_eq!(world.ends[0].endpoint.peers(), usize::from(kept));
        world.ends[0].events.clear();
    }
    world.ends[1].at = home;
    world.run(Span::from_secs(40));
    assert!(world.ends[0].link().is_some(), "it is dialled for ever");
}

#[test]
fn of_several_addresses_the_one_that_answers_is_used() {
    let mut world = World::new(3, Config::default());
    let peer = world.ends[1].public();
    // Nobody, somebody else, and the one who is meant.
    let addrs = [addr(50), addr(3), addr(2)];
    world.ends[0]
        .endpoint
        .dial(world.now, &peer, &addrs)
        .unwrap();
    world.flush(0);
    world.run(DELAY.times(3));
    assert_eq!(world.ends[0].endpoint.remote(LinkId(1)), Some(addr(2)));
    assert_eq!(world.ends[2].endpoint.peers(), 0);
}

#[test]
fn two_that_dial_each_other_have_one_link() {
    let mut world = World::new(2, Config::default());
    world.dial(0, 1);
    world.dial(1, 0);
    world.run(Span::from_secs(2));
    for end in &world.ends {
        assert_eq!((end.events.len(), end.endpoint.peers()), (1, 1));
    }
    world.send(0, b"a");
    world.send(1, b"b");
    world.run(DELAY);
    assert_eq!(
        (world.got(0), world.got(1)),
        (vec![&b"b"[..]], vec![&b"a"[..]])
    );
}

/// Behind translators it is often so: one of two reaches the other, and the other one's handshake counts.
// Covers: NLK-20
#[test]
fn who_dials_in_vain_is_found_by_whom_it_dials() {
    for (one, other) in [(0, 1), (1, 0)] {
        let mut world = World::new(2, Config::default());
        let peer = world.ends[other].public();
        let end = &mut world.ends[one].endpoint;
        end.dial(world.now, &peer, &[addr(99)]).unwrap();
        world.flush(one);
        world.dial(other, one);
        world.run(DELAY.times(4));
        for end in &world.ends {
            assert!(end.link().is_some());
        }
    }
}

/// What was said on the old link the new one has to hear again.
// Covers: NLK-57
#[test]
fn a_peer_that_restarted_has_a_new_link() {
    let mut world = World::connected(2);
    let old = world.ends[0].link().unwrap();
    // Sooner, the old session and the new one might pass for crossed ones (NLK-21).
    world.run(Span::from_secs(11));
    world.ends[1] = world.start(2, Config::default());
    world.keep(1, 0);
    world.run(DELAY.times(4));
    let new = world.ends[0].link().unwrap();
    assert_ne!(old, new);
    assert!(world.ends[0].events.contains(&Event::Down { link: old }));
    assert_eq!(
        world.ends[0].endpoint.send(world.now, old, b"?"),
        Sending::Gone
    );
    world.send(0, b"again");
    world.run(DELAY);
    assert_eq!(world.got(1), [b"again"]);
}

/// The HELLO of a leaf without wall time.
const HELLO: [u8; 9] = [1, 6, 0, 1, 1, 0xe7, 0x09, 0, 0];

#[test]
fn a_restart_when_a_renewal_is_near_makes_a_new_link_too() {
    for restarts in 0..2 {
        let stays = 1 - restarts;
        let mut world = World::connected(2);
        let old = world.ends[stays].link().unwrap();
        world.run(Span::from_secs(17 * 3_600 + 1_800));
        world.ends[restarts] = world.start(restarts as u8 + 1, Config::default());
        world.keep(restarts, stays);
        world.run(DELAY.times(4));
        // The handshake alone passes for a renewal.
        assert_eq!(world.ends[stays].link(), Some(old));
        world.send(restarts, &HELLO);
        world.run(DELAY);
        let new = world.ends[stays].link().unwrap();
        assert_ne!(old, new);
        assert_eq!(world.ends[stays].datagrams, [(new, HELLO.to_vec())]);
    }
}

#[test]
fn a_hello_later_in_a_renewed_session_changes_no_link() {
    let mut world = World::connected(2);
    world.run(Span::from_secs(19 * 3_600));
    world.send(0, b"first");
    world.send(0, &HELLO);
    world.run(DELAY);
    assert_eq!(world.ends[1].events.len(), 1);
    assert_eq!(world.ends[1].datagrams.len(), 2);
}

// Covers: NLK-57
#[test]
fn a_session_that_is_renewed_in_time_changes_no_link() {
    let mut world = World::connected(2);
    for hour in 0..40u8 {
        world.send(0, &[hour]);
        world.send(1, &[hour]);
        world.run(Span::from_secs(3_599));
    }
    for end in &world.ends {
        assert_eq!((end.events.len(), end.datagrams.len()), (1, 40));
        assert!(end.endpoint.peers.names() <= 4);
    }
}

#[test]
fn a_peer_that_is_silent_is_down_and_comes_back_when_kept() {
    let mut world = World::new(2, Config::default());
    world.keep(0, 1);
    world.run(DELAY.times(4));
    world.ends[1].at = addr(99);
    world.send(0, b"into the dark");
    world.run(Span::from_secs(61));
    assert_eq!(world.ends[0].link(), None);
    world.ends[1].at = addr(2);
    world.run(Span::from_secs(40));
    assert!(world.ends[0].link().is_some() && world.ends[1].link().is_some());
}

#[test]
fn a_kept_link_that_was_closed_comes_back_after_a_while() {
    let mut world = World::new(2, Config::default());
    world.keep(0, 1);
    world.run(DELAY.times(4));
    let link = world.ends[0].link().unwrap();
    world.ends[0].endpoint.close(world.now, link);
    assert_eq!(
        world.ends[0].endpoint.send(world.now, link, b"?"),
        Sending::Gone
    );
    let packets = world.tape.len();
    world.run(Span::from_secs(29));
    assert_eq!(world.tape.len(), packets);
    world.run(Span::from_secs(2));
    assert_eq!(world.ends[0].events.len(), 2);
}

#[test]
fn a_quiet_link_is_asked_after_and_stays() {
    let mut world = World::connected(2);
    let before = world.tape.len();
    world.run(Span::from_secs(3_600));
    assert!(world.ends.iter().all(|end| end.events.len() == 1));
    let packets = world.tape.len() - before;
    let cycles = 3_600 / 25;
    assert_eq!(packets, 2 * cycles, "a question and an answer every 25 s");
}

/// When the dialling end sends packets in the next `secs`, in whole seconds.
fn seconds_of_packets(world: &mut World, secs: u64) -> Vec<u64> {
    let (dialler, mut seconds) = (world.ends[0].at, Vec::new());
    for second in 1..=secs {
        let before = world.tape.len();
        world.run(Span::from_secs(1));
        if world.tape[before..].iter().any(|it| it.0 == dialler) {
            seconds.push(second);
        }
    }
    seconds
}

/// NLK-26. Only what leaves keeps a NAT's mapping, and the other end's empty packet comes 10 s after a datagram.
#[test]
fn a_keep_alive_follows_the_last_packet_sent_within_25_s() {
    let mut world = World::connected(2);
    world.send(0, b"hello");
    assert_eq!(seconds_of_packets(&mut world, 30), [25]);
}

/// NLK-26.
#[test]
fn a_lost_keep_alive_is_repeated_twice_before_a_nat_forgets() {
    let mut world = World::connected(2);
    world.ends[1].at = addr(99);
    let seconds = seconds_of_packets(&mut world, 29);
    assert_eq!(seconds.len(), 3, "{seconds:?}");
}

/// NLK-58.
#[test]
fn a_dialled_end_gives_up_only_a_peer_whose_keep_alives_it_expects() {
    for is_expected in [false, true] {
        let mut world = World::connected(2);
        let link = world.ends[1].link().unwrap();
        if is_expected {
            world.ends[1].endpoint.expect_keep_alives(link);
        }
        world.run(Span::from_secs(600));
        assert_eq!(world.ends[1].link(), Some(link));
        world.ends[0] = world.start(1, Config::default());
        world.run(Span::from_secs(61));
        assert_eq!(world.ends[1].link().is_none(), is_expected);
    }
}

/// Nobody sends anything: a node that only listens still has to be found over its relay.
// Covers: NLK-26
#[test]
fn a_relay_that_restarts_is_noticed_by_who_says_nothing() {
    let mut world = World::new(2, Config::default());
    world.keep(0, 1);
    world.run(Span::from_secs(60));
    world.ends[1] = world.start(2, Config::default());
    world.run(Span::from_secs(41));
    assert!(world.ends[1].link().is_some());
    assert_eq!(world.ends[0].events.len(), 3, "up, down, up");
}

#[test]
fn a_dial_of_the_negated_key_leaves_a_kept_peer_alone() {
    let mut world = World::new(2, Config::default());
    let (peer, at) = (world.ends[1].public(), world.ends[1].at);
    let mut negated = *peer.as_bytes();
    negated[31] ^= 0x80;
    let negated = PublicKey::from_bytes(negated).unwrap();
    world.keep(0, 1);

    let endpoint = &mut world.ends[0].endpoint;
    assert!(endpoint.dial(world.now, &negated, &[at]).is_err());
    assert!(endpoint.connect(world.now, &negated, at).is_err());
    endpoint.abandon(&negated);
    world.run(DELAY.times(2));
    let events = &world.ends[0].events;
    assert!(matches!(events[..], [Event::Up { peer: up, .. }] if up == peer));
}
