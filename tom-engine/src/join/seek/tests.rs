use super::*;
use crate::testing::{key, peer, rng};

/// Whom a node without links dials within this time. Dials fail at once, or never end.
fn dialled(config: JoinConfig, millis: u64, fail: bool) -> Vec<PublicKey> {
    let mut seeker = Seeker::new(key(0), true, config, rng(), Instant::ZERO);
    let mut peers = Vec::new();
    while let Some(now) = seeker.deadline().filter(|at| at.as_millis() <= millis) {
        let (peer, motive) = seeker.next_dial(now).unwrap();
        peers.push(peer.address);
        if fail {
            seeker.dial_ended(&peer, motive, false, now);
        }
    }
    peers
}

fn seeds(numbers: impl Iterator<Item = u8>) -> JoinConfig {
    JoinConfig {
        seeds: numbers.map(peer).collect(),
        ..JoinConfig::default()
    }
}

#[test]
fn a_seed_that_refuses_is_tried_less_and_less() {
    // At 0, 0.2, 0.6, 1.4 and 3.0 s, or up to half as early.
    let count = dialled(seeds(1..=1), 1_300, true).len();
    assert!((3..=4).contains(&count), "{count}");
}

#[test]
fn all_who_may_be_there_are_tried_at_once_and_friends_first() {
    let mut config = seeds(1..=20);
    config.friends = [18, 19, 20].map(key).into();
    let expected: Vec<_> = (18..=20).chain(1..=17).map(key).collect();
    assert_eq!(dialled(config, 1_000, false), expected);
}

#[test]
fn a_node_does_not_dial_itself() {
    assert_eq!(dialled(seeds(0..=0), 60_000, true), []);
}

#[test]
fn nodes_of_the_local_network_are_remembered_up_to_a_bound() {
    let mut seeker = Seeker::new(key(0), true, JoinConfig::default(), rng(), Instant::ZERO);
    for number in 1..100 {
        seeker.found_nearby(&peer(number), Instant::ZERO);
    }
    assert_eq!(
        (seeker.nearby.len(), &seeker.nearby[0]),
        (MAX_NEARBY, &peer(36))
    );
}

fn report(no_room: bool, homes: u32) -> NetworkStatus {
    let mut network = NetworkStatus::default();
    network.no_room = no_room;
    network.homes = homes;
    network
}

#[test]
fn the_lack_of_a_home_and_its_end_are_each_told_once() {
    let mut seeker = Seeker::new(key(0), true, seeds(1..=1), rng(), Instant::ZERO);
    let mut told = |no_room, homes| seeker.note_report(&report(no_room, homes), Instant::ZERO);
    assert_eq!(told(false, 1), None);
    assert_eq!(told(true, 0), Some(Event::NoHome));
    // It asks a new member, in vain.
    assert_eq!(told(false, 0), None);
    assert_eq!(told(true, 0), None);
    assert_eq!(told(false, 1), Some(Event::HomeFound));
    assert_eq!(told(false, 2), None);
}

/// The dials in an hour to a seed that closes each link after 20 s.
fn dials_to_a_crowded_seed(no_room: bool) -> usize {
    let mut seeker = Seeker::new(key(0), true, seeds(1..=1), rng(), Instant::ZERO);
    seeker.note_report(&report(no_room, 0), Instant::ZERO);
    let mut dials = 0;
    while let Some(now) = seeker.deadline().filter(|at| at.as_millis() < 3_600_000) {
        let (peer, motive) = seeker.next_dial(now).unwrap();
        dials += 1;
        seeker.linked(peer.address, now);
        seeker.dial_ended(&peer, motive, true, now);
        seeker.unlinked(&peer.address, now.plus(Span::from_secs(20)));
    }
    dials
}

#[test]
fn a_node_without_room_comes_back_ever_more_slowly() {
    assert!(dials_to_a_crowded_seed(false) > 150);
    let dials = dials_to_a_crowded_seed(true);
    assert!((10..=18).contains(&dials), "{dials}");
}

#[test]
fn a_node_that_remembers_many_hurries_only_for_a_friend() {
    for (remembered, newcomer, wait) in [
        (5, 90, LASTING),
        (20, 90, REMEMBER_INTERVAL),
        (20, 99, LASTING),
    ] {
        let now = Instant::ZERO;
        let config = JoinConfig {
            contacts: Some(Contacts::default()),
            friends: [key(99)].into(),
            ..JoinConfig::default()
        };
        let mut seeker = Seeker::new(key(0), true, config, rng(), now);
        for number in 1..=5 {
            seeker.linked(key(number), now);
        }
        seeker.remember((1..=remembered).map(peer).collect(), now);
        seeker.linked(key(newcomer), now);
        assert_eq!(seeker.deadline(), Some(now.plus(wait)));
    }
}
