//! A node that answers everybody goes on hearing newcomers.

use tom_core::api::Verdict;
use tom_core::error::TableName;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::storage::Capacities;

use super::*;
use crate::common::small;

const GUEST: usize = 1;

fn identity(number: u32) -> [u8; 32] {
    let mut seed = [7; 32];
    seed[..4].copy_from_slice(&number.to_le_bytes());
    seed
}

fn address(number: u32) -> PublicKey {
    *SoftKeys::from_seed(identity(number)).public()
}

fn hub(pairs: u32, capacities: Capacities) -> Village {
    let settings = Settings::default().durable(true).hybrid(PREFER);
    let mut village = Village::new(1);
    village.add_with(settings.pairs(pairs), capacities);
    village.add_with(settings, small());
    village
}

/// A newcomer writes, and is answered. Returns whether the hub has promised to keep the key.
fn serve(village: &mut Village, number: u32) -> bool {
    for house in &mut village.houses {
        house.received.clear();
        house.events.clear();
        house.persisted.clear();
    }
    village.houses[GUEST].identity = identity(number);
    village.houses[GUEST].key = address(number);
    come_back(village, GUEST, false);
    village.run(SECOND);
    for (from, to) in [(GUEST, HUB), (HUB, GUEST)] {
        let (_, protection) = deliver(village, from, to, b"hello");
        assert_eq!(protection, Protection::Hybrid, "guest {number}");
    }
    status(village, GUEST, HUB).is_pinned
}

fn is_pinned(village: &mut Village, number: u32) -> bool {
    let pair = village.houses[HUB].node.pair_status(&address(number));
    pair.is_some_and(|pair| pair.is_pinned)
}

fn serve_many(mut village: Village, count: u32) -> usize {
    let promised = (0..count)
        .filter(|number| serve(&mut village, *number))
        .count();
    assert!(is_pinned(&mut village, 0));
    village.assert_sound();
    promised
}

/// FLW-35, HYB-17, HYB-28.
// Covers: FLW-35, HYB-28
#[test]
fn newcomers_are_served_with_full_tables_of_contacts_pairs_and_seals() {
    let capacities = Capacities::desktop()
        .contacts(128)
        .sessions(128)
        .opened(128);
    assert_eq!(serve_many(hub(16, capacities), 300), 16);
}

#[test]
#[ignore = "takes minutes"]
fn the_next_of_a_hundred_thousand_peers_is_heard_with_hybrid_encryption() {
    let village = hub(Settings::default().pairs, Capacities::desktop());
    assert_eq!(serve_many(village, 100_001), 4_096);
}

/// HYB-27.
// Covers: HYB-27
#[test]
fn an_idle_pair_makes_room_and_its_pin_stays_until_the_pins_are_full_too() {
    let mut village = hub(16, Capacities::desktop());
    for season in 0..18 {
        for number in 16 * season..16 * (season + 1) {
            assert!(serve(&mut village, number), "guest {number}");
        }
        assert_eq!(village.used(HUB, TableName::Pins), (16 * season).min(256));
        village.stop(GUEST);
        village.stop(HUB);
        village.run(HOUR.times(24 * 91));
        village.restart(HUB, true);
        if season == 16 {
            assert!(is_pinned(&mut village, 0));
        }
    }
    let careless = Outgoing::new(address(260), b"secret").policy(Some(Policy::Any));
    village.send_to(HUB, careless);
    assert!(village.houses[HUB].node.unsettled()[0].awaits_key);
}

/// HYB-28.
// Covers: FLW-35, HYB-28
#[test]
fn mail_for_many_who_never_answer_leaves_room_for_a_newcomer() {
    let mut village = hub(4_096, Capacities::desktop().contacts(128).outbox(128));
    serve(&mut village, 0);
    let mut accepted = 0;
    for number in 1_000..1_200 {
        let verdict = village.try_send(HUB, Outgoing::new(address(number), b"hello"));
        accepted += u32::from(matches!(verdict, Verdict::Accepted(_)));
        village.run(SECOND);
    }
    assert_eq!(accepted, 96);
    serve(&mut village, 1);
}

/// HYB-28.
#[test]
fn a_classical_node_keeps_room_from_those_who_never_answer_too() {
    let mut village = Village::new(1);
    let capacities = Capacities::desktop().contacts(128).outbox(128);
    village.add_with(Settings::default(), capacities);
    village.add(Settings::default());
    village.link(HUB, GUEST, Wire::default());
    for number in 1_000..1_200 {
        village.try_send(HUB, Outgoing::new(address(number), b"hello"));
    }
    assert_eq!(village.used(HUB, TableName::Outbox), 96);
    let id = village.send(HUB, GUEST, b"hello");
    assert!(village.run_until_delivered(HUB, id, MINUTE).is_some());
}
