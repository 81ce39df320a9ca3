//! Floods, next hops and answers.

use tom_core::api::MessageState;
use tom_core::entropy::{Drbg, Seed};
use tom_core::error::DropReason;

use super::air::{Sent, Small};
use super::{ACK_GOT, GOT, HOUR, SF9};

/// 0 and 3 hear only the relays 1 and 2, which hear each other. 2 hears 0 worse.
fn diamond(seed: u8) -> Small {
    let mut air = Small::new(seed);
    for _ in 0..4 {
        air.add(SF9, true);
    }
    for (a, b, snr) in [(0, 1, 12), (0, 2, -10), (1, 2, 5), (1, 3, 0), (2, 3, 0)] {
        air.hear(a, b, snr);
    }
    air
}

fn senders(packets: &[Sent], tag: u8) -> Vec<usize> {
    packets
        .iter()
        .filter(|it| it.has(tag))
        .map(|it| it.by)
        .collect()
}

/// Spec RAD-21, RAD-22.
#[test]
fn the_farthest_relay_repeats_a_flood_and_the_other_keeps_silent() {
    for seed in 0..10 {
        assert_eq!(senders(&diamond(seed).prove(0, 3, 40, 60), 0x11), [0, 2]);
    }
}

#[test]
fn nobody_repeats_a_flood_that_its_recipient_has_proven() {
    assert_eq!(senders(&diamond(1).prove(0, 1, 40, 60), 0x11), [0]);
}

/// Spec RAD-24, RAD-25.
#[test]
fn after_the_first_proof_messages_follow_the_next_hops() {
    let mut air = Small::row(1, 5, SF9);
    air.prove(0, 4, 40, 120);
    let packets = air.prove(0, 4, 40, 120);
    let floods = packets
        .iter()
        .filter(|it| it.is_flood() && it.records().iter().any(|record| record[0] != GOT));
    assert_eq!((floods.count(), packets.len()), (0, 9), "{}", air.story(0));
}

/// Spec RAD-19, RAD-20.
#[test]
fn when_the_next_hop_is_gone_a_flood_finds_another() {
    let mut air = diamond(1);
    air.prove(0, 3, 40, 60);
    air.snr.retain(|(a, b), _| *a != 2 && *b != 2);
    let packets = air.prove(0, 3, 40, 90);
    assert_eq!(senders(&packets, 0x13), [0, 0, 0, 0, 0, 0, 1]);
    assert!(!air.prove(0, 3, 40, 60)[0].is_flood());
}

/// Spec RAD-28.
#[test]
fn a_lost_proof_is_given_again_and_the_message_is_delivered_once() {
    let mut air = Small::row(1, 2, SF9);
    air.prove(0, 1, 40, 60);
    air.lost.insert(air.log.len() + 1);
    assert_eq!(senders(&air.prove(0, 1, 40, 20), ACK_GOT), [1, 1]);
    assert_eq!(air.stations[1].got.len(), 2);
}

/// Spec RAD-26, RAD-32.
#[test]
fn neither_a_relay_nor_a_forged_proof_makes_a_message_delivered() {
    let mut air = Small::row(1, 2, SF9);
    let absent = air.add(SF9, true);
    let id = air.send(0, absent, 40);
    air.run(20);
    let [a, b, ..] = air.key(0).handle().0;
    let forged = [
        &[0xA6, 1, 2, a, b, 19, 0x14],
        &id.reference().0[..2],
        &[7; 16],
    ]
    .concat();
    assert_eq!(air.inject(0, &forged), Err(DropReason::AckUnknown));
    assert_eq!(air.stations[0].states[&id].0, MessageState::Relayed);
    air.run(25 * HOUR);
    assert_eq!(air.stations[0].states[&id].0, MessageState::Expired);
}

#[test]
fn a_recipient_that_restarted_gets_the_message_sealed_again() {
    let mut air = Small::row(1, 2, SF9);
    air.stations[1] = air.station([9; 32], SF9, true);
    air.prove(0, 1, 40, 120);
    air.stations[1] = air.station([9; 32], SF9, true);
    air.prove(0, 1, 40, 120);
}

/// Spec RAD-23.
#[test]
fn a_flood_goes_no_farther_than_eight_relays_and_not_through_one_that_declines() {
    let mut air = Small::row(1, 11, SF9);
    air.prove(0, 9, 1, 300);
    let far = air.send(0, 10, 1);
    air.run(HOUR);
    assert!(!air.is_proven(0, far));
    let mut air = Small::row(1, 3, SF9.relay(false));
    air.send(0, 2, 1);
    air.run(HOUR);
    assert!(air.log.iter().all(|it| it.by == 0));
}

/// A grid of 6 by 5 in which a node hears its eight neighbours. Every message is a first one, and crosses three hops.
#[test]
fn in_a_cell_of_thirty_with_a_tenth_lost_nearly_all_is_proven_in_ten_minutes() {
    let (mut sent, mut proven) = (0, 0);
    for seed in 0..3 {
        let mut air = Small::new(seed);
        let apart = |a: usize, b: usize| [(a % 6).abs_diff(b % 6), (a / 6).abs_diff(b / 6)];
        for a in 0..30 {
            air.add(SF9, true);
            for b in 0..a {
                if let [x @ 0..=1, y @ 0..=1] = apart(a, b) {
                    air.hear(a, b, if x == y { -8 } else { 0 });
                }
            }
        }
        air.loss_percent = 10;
        let (mut rng, mut ids) = (Drbg::new(&Seed::new([seed; 32]), "pairs"), Vec::new());
        while ids.len() < 40 {
            let (from, to) = (rng.below(30) as usize, rng.below(30) as usize);
            if apart(from, to).into_iter().max() == Some(3) {
                ids.push((from, air.send(from, to, 40), air.now));
                air.run(180);
            }
        }
        air.run(600);
        sent += ids.len();
        let in_time = |(from, id, at): &&(usize, _, _)| {
            air.is_proven(*from, *id)
                && air.stations[*from].states[id].1.since(*at).as_secs() <= 600
        };
        proven += ids.iter().filter(in_time).count();
        println!("{} packets", air.log.len());
    }
    println!("{proven} of {sent}");
    assert!(proven * 100 >= sent * 95, "{proven} of {sent}");
}

/// Spec RAD-22.
#[test]
fn a_senders_own_repeat_does_not_cancel_the_relays() {
    let mut air = Small::row(1, 3, SF9);
    air.snr.remove(&(1, 0));
    air.send(0, 2, 1);
    air.run(1);
    let flood = air.log[0].bytes.clone();
    air.inject(1, &flood).unwrap();
    air.run(10);
    assert_eq!(air.stations[2].got.len(), 1);
}
