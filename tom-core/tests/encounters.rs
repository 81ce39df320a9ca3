//! People who meet without an internet carry each other's messages. Spec: encounters.

mod helpers;

use crate::common::wire::reference;
use crate::common::{Village, Wire, up};
use helpers::*;
use tom_core::api::{Input, LinkEvent, LinkId};
use tom_core::config::{NetworkSettings, Settings};
use tom_core::error::{DropReason, TableName};
use tom_core::identity::{Keys, SoftKeys};
use tom_core::time::Span;
use tom_core::wire::{Frame, Hello, MessageId, Profile};

const LETTER: &[u8] = b"by hand";
const HOUR: Span = Span::from_secs(3_600);
const HELLO: u8 = 1;
const OFFER: u8 = 34;
const WANT: u8 = 35;
const CARRY: u8 = 36;

/// Spec ENC-2.
// Covers: ENC-2
#[test]
fn two_with_nothing_to_carry_only_say_hello() {
    let mut village = people(2);
    village.link(0, 1, Wire::default());
    village.run(HOUR);
    assert_eq!(said(&village, 0).len(), 1);
    assert_eq!(said(&village, 1).len(), 1);
}

// Covers: ENC-6
#[test]
fn a_message_crosses_people_who_never_meet_at_once_and_its_proof_clears_them() {
    let mut village = people(4);
    let id = write(&mut village, 0, 3);
    for a in 0..3 {
        meet(&mut village, a, a + 1);
    }
    assert_eq!(village.times(3, LETTER), 1);
    assert_eq!([1, 2].map(|at| kept(&mut village, at)), [1, 0]);
    assert!(!village.is_delivered(0, id));
    meet(&mut village, 1, 2);
    assert_eq!(kept(&mut village, 1), 0);
    meet(&mut village, 0, 1);
    assert!(village.is_delivered(0, id));
    assert_eq!(kept(&mut village, 1), 0);
    village.assert_sound();
}

// Covers: ENC-5
#[test]
fn a_new_message_runs_along_encounters_that_are_under_way() {
    let mut village = people(4);
    for a in 0..3 {
        village.link(a, a + 1, Wire::default());
    }
    village.run(Span::from_secs(10));
    write(&mut village, 0, 3);
    assert_eq!(village.times(3, LETTER), 1);
}

/// Spec ENC-6, ENC-7.
// Covers: ENC-6
#[test]
fn without_a_budget_a_copy_goes_only_to_those_who_meet_the_recipient_more_often() {
    let (mut village, _) = spent(10);
    for (other, times) in [(7, 1), (8, 1), (9, 2)] {
        for _ in 0..times {
            meet(&mut village, other, 1);
        }
    }
    for (other, takes) in [(6, false), (7, true), (8, false), (9, true)] {
        meet(&mut village, 0, other);
        assert_eq!(kept(&mut village, other), u32::from(takes), "{other}");
    }
    // The mark travels with the copy.
    meet(&mut village, 7, 8);
    assert_eq!(kept(&mut village, 8), 0);
}

/// Spec ENC-11.
// Covers: ENC-11
#[test]
fn who_seldom_meets_anybody_gives_to_all_until_somebody_knows_the_recipient() {
    let (mut village, _) = spent(10);
    for _ in 0..6 {
        village.run(Span::from_secs(600));
        meet(&mut village, 0, 2);
    }
    meet(&mut village, 7, 1);
    for (other, takes) in [(6, true), (7, true), (8, false)] {
        meet(&mut village, 0, other);
        assert_eq!(kept(&mut village, other), u32::from(takes), "{other}");
    }
}

/// Spec ENC-5.
// Covers: ENC-5
#[test]
fn what_was_offered_is_not_offered_again_within_the_hour() {
    let (mut village, _) = spent(7);
    assert_eq!(meet(&mut village, 0, 6), [HELLO, OFFER]);
    assert_eq!(meet(&mut village, 0, 6), [HELLO]);
    assert_eq!(meet(&mut village, 5, 0), [HELLO], "nor to its giver");
    village.run(HOUR);
    assert_eq!(meet(&mut village, 0, 6), [HELLO, OFFER]);
    assert_eq!(village.houses[0].sent.len(), 1, "in one datagram");
}

// Covers: ENC-5
#[test]
fn more_envelopes_than_one_offer_names_all_change_hands() {
    let mut village = people(3);
    for _ in 0..100 {
        village.send(0, 2, LETTER);
    }
    village.run(Span::from_secs(10));
    meet(&mut village, 0, 1);
    assert_eq!(kept(&mut village, 1), 100);
}

/// Spec ENC-6.
#[test]
fn who_joins_a_group_gets_each_envelope_once() {
    let mut village = people(4);
    write(&mut village, 0, 1);
    meet(&mut village, 0, 2);
    village.houses[3].sent.clear();
    village.link(3, 0, Wire::default());
    village.link(3, 2, Wire::default());
    village.run(Span::from_secs(5));
    assert_eq!(
        said(&village, 3).iter().filter(|it| it[0] == WANT).count(),
        1
    );
}

/// Spec ENC-7, ENC-9.
// Covers: ENC-7, ENC-9
#[test]
fn asking_again_gets_no_more_budget_and_is_limited() {
    let mut village = people(2);
    write(&mut village, 0, 1);
    let link = puppet(&mut village, 0, 1);
    let offer = said(&village, 0).pop().unwrap();
    let want = frame(WANT, &[&offer[4..12], &[0]].concat());
    for _ in 0..130 {
        village.inject(0, link, &want);
    }
    let budgets = budgets(&village, 0);
    assert_eq!((&budgets[..3], budgets.len()), (&[8, 1, 1][..], 128));
    assert_eq!(village.drops(0, DropReason::RateLimited), 2);
}

/// Spec ENC-8.
// Covers: ENC-8
#[test]
fn the_budgets_of_two_copies_add_up_to_no_more_than_a_senders() {
    let (mut carry, _) = a_carry();
    carry[3] = 16;
    let mut village = people(3);
    let link = puppet(&mut village, 0, 1);
    for _ in 0..40 {
        village.inject(0, link, &carry);
    }
    meet(&mut village, 0, 2);
    assert_eq!(budgets(&village, 0), [8]);
}

/// Spec ENC-2.
// Covers: ENC-2
#[test]
fn a_lost_hello_is_repeated_and_so_is_the_offer() {
    let (mut village, _) = spent(7);
    meet(&mut village, 0, 6);
    meet(&mut village, 6, 1);
    village.run(HOUR);
    let mut lost = false;
    village.meddler = Some(Box::new(move |from, _, bytes| {
        if from == 0 && !std::mem::replace(&mut lost, true) {
            bytes.clear();
        }
    }));
    meet(&mut village, 0, 6);
    assert_eq!(kept(&mut village, 6), 1);
}

/// Spec ENC-1, ENC-3.
// Covers: ENC-1
#[test]
fn with_a_node_that_does_not_roam_the_link_is_an_ordinary_one() {
    let mut village = people(1);
    village.add(settings(NetworkSettings::default()));
    let (ours, theirs) = village.link(0, 1, Wire::default());
    village.run(Span::from_secs(30));
    assert_eq!(village.houses[0].node.network_status().neighbours, 1);
    assert_eq!(village.used(0, TableName::Acquaintances), 1);
    village.inject(0, ours, &frame(WANT, &[0; 9]));
    assert_eq!(village.drops(0, DropReason::WrongLink), 1);
    village.inject(1, theirs, &frame(WANT, &[0; 9]));
    assert_eq!(village.drops(1, DropReason::UnknownFrame), 1);
}

// Covers: ENC-6
#[test]
fn a_node_on_the_open_network_takes_every_copy_there() {
    let (mut village, _) = spent(7);
    let server = village.add(settings(NetworkSettings::default()));
    village.link(6, server, Wire::default());
    village.run(Span::from_secs(30));
    meet(&mut village, 0, 6);
    village.stop(6);
    village.link(1, server, Wire::default());
    village.run(Span::from_secs(5));
    assert_eq!(village.times(1, LETTER), 1);
}

#[test]
fn a_carrier_goes_on_after_a_restart() {
    let (mut village, _) = spent(7);
    village.restart(2, true);
    meet(&mut village, 6, 1);
    meet(&mut village, 2, 6);
    meet(&mut village, 6, 1);
    assert_eq!(village.times(1, LETTER), 1);
}

/// Spec ENC-4.
// Covers: ENC-4
#[test]
fn copies_expire_and_acquaintances_fade() {
    let (mut village, _) = spent(6);
    meet(&mut village, 0, 2);
    village.run(HOUR.times(25));
    assert_eq!([2, 3, 4, 5].map(|at| kept(&mut village, at)), [0; 4]);
    assert_eq!(village.used(0, TableName::Acquaintances), 2);
    village.run(HOUR.times(4 * 24));
    assert_eq!(village.used(0, TableName::Acquaintances), 0);
}

/// Spec ENC-4.
// Covers: ENC-4
#[test]
fn a_full_table_forgets_who_was_met_longest_ago() {
    let mut village = people(0);
    village.add(settings(roaming().peers(16)));
    for number in (1..=16).chain([1, 17]) {
        let link = puppet(&mut village, 0, number);
        village.input(0, Input::Link(LinkEvent::Down { link }));
    }
    assert_eq!(village.used(0, TableName::Acquaintances), 16);
    let link = puppet(&mut village, 0, 17);
    for (number, known) in [(1, true), (2, false), (3, true)] {
        let handle = SoftKeys::from_seed([number; 32]).public().handle();
        let offer = [&[1][..], &[number; 8], &handle.0[..4], &[1]].concat();
        village.houses[0].sent.clear();
        village.inject(0, link, &frame(OFFER, &offer));
        assert_eq!(said(&village, 0).len(), usize::from(known), "{number}");
    }
}

/// Spec ENC-10, CON-13.
// Covers: ENC-10
#[test]
fn a_node_without_a_clock_spreads_nothing_and_keeps_a_day_at_most() {
    let (carry, reference) = a_carry();
    let mut village = people(0);
    village.add_clockless(settings(roaming()));
    let (giver, other) = (puppet(&mut village, 0, 1), puppet(&mut village, 0, 2));
    village.inject(0, giver, &frame(OFFER, &[&[1][..], &[0; 13]].concat()));
    village.inject(0, giver, &carry);
    village.inject(0, other, &frame(WANT, &[&reference[..], &[8]].concat()));
    village.run(HOUR.times(23));
    assert_eq!(kept(&mut village, 0), 1);
    village.run(HOUR);
    assert_eq!(kept(&mut village, 0), 0);
    assert!(said(&village, 0).iter().all(|it| it[0] == HELLO));
    assert_eq!(village.used(0, TableName::Acquaintances), 0);
}
