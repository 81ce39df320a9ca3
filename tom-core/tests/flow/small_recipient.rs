//! A computer sends as fast as it can to a leaf with small tables. Spec FLW-7, FLW-31, DEV-2.

use tom_core::config::{Profile, Settings};
use tom_core::error::DropReason;
use tom_core::storage::Capacities;
use tom_core::time::Span;
use tom_core::wire::Kind;

use super::{numbers, offer, prove};
use crate::common::wire::{acked, kind, lose_envelopes};
use crate::common::{Village, Wire};

const LEAF: usize = 0;
const SENDER: usize = 1;

/// A leaf that takes only 1,200 bytes would be a small device, which gets one message at a time.
fn leaf_and_sender(seed: u64) -> Village {
    pair(seed, 4_096)
}

fn pair(seed: u64, max_envelope: u32) -> Village {
    let mut tables = Capacities::desktop();
    tables.opened = 64;
    // Two entries for each message that was held: its id and its `ref`.
    tables.delivered = 256;
    let mut village = Village::new(seed);
    let leaf = Settings::default();
    village.add_with(
        leaf.profile(Profile::Leaf).max_envelope(max_envelope),
        tables,
    );
    village.add_with(Settings::default(), Capacities::desktop());
    village.link(SENDER, LEAF, Wire::default());
    village.run(Span::from_millis(100));
    village
}

/// Sends `count` messages, and checks that each is delivered once and proven within `limit`.
fn burst(village: &mut Village, count: usize, limit: Span) {
    let before = village.houses[SENDER].node.stats().delivered;
    assert_eq!(offer(village, (SENDER, LEAF), 0..count, 20), count);
    let all_proven =
        |village: &Village| village.houses[SENDER].node.stats().delivered == before + count as u64;
    assert!(village.run_until(limit, all_proven).is_some());
    let mut arrived = numbers(village, LEAF);
    arrived.sort_unstable();
    assert_eq!(arrived, Vec::from_iter(0..count));
}

fn lose_first_resp(village: &mut Village) {
    let mut is_first = true;
    village.meddler = Some(Box::new(move |_, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            kind(envelope) == Kind::Resp && std::mem::take(&mut is_first)
        });
    }));
}

#[test]
fn a_message_whose_proof_is_lost_is_still_remembered_when_it_comes_again() {
    let mut village = leaf_and_sender(1);
    prove(&mut village, SENDER, LEAF);
    let mut unlucky = None;
    let mut losses = 0;
    village.meddler = Some(Box::new(move |_, _, bytes| {
        lose_envelopes(bytes, |envelope| {
            let proofs = acked(envelope);
            unlucky = unlucky.or(proofs.first().copied());
            let is_lost =
                losses < 6 && unlucky.is_some_and(|reference| proofs.contains(&reference));
            losses += usize::from(is_lost);
            is_lost
        });
    }));
    burst(&mut village, 700, Span::from_secs(10));
    assert_eq!(village.sessions(SENDER), 1);
}

#[test]
fn a_burst_under_loss_stays_in_its_session() {
    for seed in 0..4 {
        let mut village = leaf_and_sender(seed);
        prove(&mut village, SENDER, LEAF);
        let lossy = Wire {
            loss_percent: 10,
            ..Wire::default()
        };
        village.rewire(SENDER, village.links(SENDER, LEAF)[0], lossy);
        burst(&mut village, 700, Span::from_secs(30));
        assert_eq!(village.sessions(SENDER), 1, "seed {seed}");
        assert_eq!(village.drops(LEAF, DropReason::TooOld), 0, "seed {seed}");
    }
}

// Covers: FLW-31
#[test]
fn a_lost_resp_does_not_stall_a_burst_beyond_the_quota() {
    let mut village = leaf_and_sender(1);
    lose_first_resp(&mut village);
    burst(&mut village, 100, Span::from_secs(3));
    assert!(village.drops(LEAF, DropReason::OpenedFull) > 0);
}

#[test]
fn a_small_device_gets_a_burst_in_order_despite_loss() {
    let mut village = pair(1, 1_200);
    prove(&mut village, SENDER, LEAF);
    let lossy = Wire {
        loss_percent: 10,
        ..Wire::default()
    };
    village.rewire(SENDER, village.links(SENDER, LEAF)[0], lossy);
    burst(&mut village, 700, Span::from_secs(180));
    assert!(numbers(&village, LEAF).is_sorted());
    assert_eq!(village.sessions(SENDER), 1);
}
