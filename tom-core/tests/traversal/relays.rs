//! The relay before, beside and instead of a direct link.

use super::*;
use tom_core::config::NetworkSettings;

fn open() -> Settings {
    punching().open(Some(NetworkSettings::default()))
}

/// A and B of an open network, with a common neighbour at each of these delays. No dial is ever answered.
fn behind(delays: &[u64]) -> Village {
    let mut village = Village::new(1);
    village.dial = Some(Span::from_secs(100_000));
    village.add(open());
    village.add(open());
    for delay in delays {
        let relay = village.add(open());
        let wire = Wire {
            delay: Span::from_millis(*delay),
            ..Wire::default()
        };
        village.link(A, relay, wire);
        village.link(B, relay, wire);
    }
    village
}

fn first_message(village: &mut Village) -> u64 {
    let id = village.send(A, B, b"hello");
    let took = village.run_until_delivered(A, id, Span::from_secs(10));
    took.expect("a proof").as_millis()
}

/// RNG-21.
#[test]
fn the_only_neighbour_carries_the_first_message_at_once() {
    let mut village = behind(&[10]);
    village.wait(5_000);
    assert_eq!(first_message(&mut village), 40);
}

/// RNG-19.
#[test]
fn the_quickest_common_neighbour_carries_the_first_message() {
    for delays in [[10, 40], [40, 10]] {
        for age in [200, 5_000, 120_000] {
            let mut village = behind(&delays);
            village.wait(age);
            let took = first_message(&mut village);
            assert!(took <= 20 + 40, "{delays:?} after {age} ms: {took} ms");
        }
    }
}

// Covers: NAT-29
#[test]
fn without_relaying_a_message_waits_for_the_punched_link() {
    let direct = open().traversal(Some(TraversalSettings::default().relayed(false)));
    let mut village = Village::homes(direct, open());
    village.begin();
    village.wait(60_000);
    assert!(village.payloads(B).is_empty());
    assert_eq!(village.used(A, TableName::Custody), 0);
    let (link, _) = village.link(A, B, Wire::default());
    village.wait(10);
    assert_eq!(village.payloads(B), [b"hello"]);
    village.deafen(A, link, true);
    village.send(A, B, b"not by a detour either");
    village.wait(60_000);
    assert_eq!(village.payloads(B).len(), 1);
}

/// NAT-30.
// Covers: NAT-30
#[test]
fn many_interfaces_do_not_push_the_outside_address_out_of_the_peer_record() {
    let mut village = Village::homes(open(), open());
    village.link(A, B, Wire::default());
    village.own(
        A,
        &[
            "10.0.0.1:1",
            "10.0.0.2:1",
            "10.0.0.3:1",
            "10.0.0.4:1",
            "10.0.0.5:1",
        ],
    );
    village.see(A, &[OUTSIDE_A; 2]);
    village.wait(5_000);
    let record = &village.houses[B].node.known_peers()[0];
    assert_eq!(record.addresses.as_slice()[3], addr(OUTSIDE_A).into());
}

/// NAT-33.
// Covers: NAT-33
#[test]
fn the_standby_carries_the_second_copy_from_either_end() {
    for (from, to) in [(A, B), (B, A)] {
        let mut village = Village::stable_homes();
        village.begin();
        let (link, _) = village.link(A, B, Wire::default());
        village.wait(1_000);
        village.deafen(A, link, true);
        let id = village.send(from, to, b"after a change of network");
        let took = village.run_until_delivered(from, id, Span::from_secs(5));
        assert_eq!(took, Some(Span::from_millis(300 + 20)));
    }
}
