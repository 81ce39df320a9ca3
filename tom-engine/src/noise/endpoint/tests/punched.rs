//! Dials over a punched path.

use super::*;

/// Has the first of two ends connect to the second at `remote`, perhaps during a dial that nobody answers.
fn connecting(remote: SocketAddr, during_dial: bool) -> World {
    let mut world = World::new(2, Config::default());
    let peer = world.ends[1].public();
    if during_dial {
        world.ends[0]
            .endpoint
            .dial(world.now, &peer, &[addr(9)])
            .unwrap();
        world.run(Span::from_secs(4));
    }
    world.ends[0]
        .endpoint
        .connect(world.now, &peer, remote)
        .unwrap();
    world.flush(0);
    world
}

#[test]
fn a_punched_path_is_dialled_at_once_even_during_another_dial() {
    for during_dial in [false, true] {
        let mut world = connecting(addr(2), during_dial);
        world.run(DELAY.times(4));
        assert!(world.ends.iter().all(|end| end.links().len() == 1));
    }
}

#[test]
fn only_the_failure_of_a_plain_dial_is_reported() {
    for during_dial in [false, true] {
        let mut world = connecting(addr(8), during_dial);
        world.run(Span::from_secs(60));
        assert_eq!(world.ends[0].events.len(), usize::from(during_dial));
        assert_eq!(world.ends[0].endpoint.peers(), 0);
    }
}
