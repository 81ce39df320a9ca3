//! Nodes that know one other at first come to know the network. Spec: overlay.

use crate::common::{Village, Wire, small};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::time::Span;

fn open() -> Settings {
    Settings::default().open(Some(NetworkSettings::default()))
}

/// `n` nodes that dial the first one; every `hidden`-th cannot be dialled.
fn crowd(n: usize, hidden: usize, seed: u64) -> Village {
    let mut village = Village::new(seed);
    village.dial = Some(Span::from_millis(30));
    for at in 0..n {
        village.add_with(open(), small());
        village.houses[at].hidden = hidden > 0 && at > 0 && at % hidden == 0;
        if at > 0 {
            village.link(at, 0, Wire::default());
            village.run(Span::from_millis(100));
        }
    }
    village
}

// Covers: OVL-12
#[test]
fn nodes_that_know_one_seed_find_neighbours_within_seconds() {
    let mut village = crowd(20, 0, 1);
    village.run(Span::from_secs(3));
    let houses = village.houses.iter_mut();
    let found: Vec<u32> = houses
        .map(|it| it.node.network_status().neighbours)
        .collect();
    assert!(found.iter().all(|n| *n >= 2), "{found:?}");
    assert!(found.iter().sum::<u32>() >= 5 * 20, "{found:?}");
    village.run(Span::from_secs(180));
    for at in 0..20 {
        let vitals = village.houses[at].node.network_status();
        assert!(
            vitals.neighbours >= 4 && vitals.homes == 2 && vitals.peers >= 12,
            "{at}: {vitals:?}"
        );
        assert!(vitals.serves, "{at}: {vitals:?}");
    }
    village.assert_sound();
}

#[test]
fn the_seed_goes_and_nothing_changes() {
    let mut village = crowd(20, 0, 2);
    village.run(Span::from_secs(30));
    village.stop(0);
    village.run(Span::from_secs(1));
    let ids: Vec<_> = (1..20)
        .map(|from| {
            let to = if from == 19 { 1 } else { from + 1 };
            (from, village.send(from, to, b"without a seed"))
        })
        .collect();
    village.run(Span::from_secs(30));
    for (from, id) in ids {
        assert!(village.is_delivered(from, id), "{from}");
    }
    village.assert_sound();
}

// Covers: OVL-23
#[test]
fn who_cannot_be_dialled_is_reached_over_a_neighbour_that_can() {
    let mut village = crowd(40, 2, 3);
    village.run(Span::from_secs(120));
    let mut ids = Vec::new();
    for from in 1..40 {
        let to = (from + 18) % 39 + 1;
        if to != from {
            ids.push((from, to, village.send(from, to, b"behind a wall")));
        }
    }
    village.run(Span::from_secs(20));
    for (from, to, id) in ids {
        assert!(village.is_delivered(from, id), "{from} to {to}");
    }
    village.assert_sound();
}
