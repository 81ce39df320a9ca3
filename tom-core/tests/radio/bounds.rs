//! Full tables, bad packets and the limit of 24 hours.
// Covers: RAD-36, RAD-37, RAD-38

use proptest::prelude::*;
use tom_core::radio::MeshSettings;

use super::air::Small;
use super::{FRAG, HOUR, SF9};

/// Spec RAD-36.
#[test]
fn messages_beyond_the_queue_are_retried_and_all_arrive() {
    let mut air = Small::row(1, 2, SF9);
    air.prove(0, 1, 1, 60);
    let ids: Vec<_> = (0..40).map(|_| air.send(0, 1, 10)).collect();
    assert_eq!(air.stations[0].mesh.stats().refused, 30);
    air.run(HOUR);
    assert!(ids.iter().all(|id| air.is_proven(0, *id)));
    assert_eq!(air.stations[1].got.len(), 41);
}

/// Spec RAD-37.
#[test]
fn unfinished_items_give_way_and_are_gone_in_two_hours() {
    let mut air = Small::row(1, 2, SF9);
    for id in 0..100 {
        let part = [
            &[0xA6, 1, 2, 0xFF, 0xFF, 17, FRAG, id, 0, 0, 5, 0, 128][..],
            &[0; 10],
        ]
        .concat();
        assert_eq!(air.inject(1, &part), Ok(()));
    }
    assert_eq!(air.stations[1].mesh.held(), 2_560);
    air.prove(0, 1, 1_000, 2 * HOUR);
    assert_eq!(air.stations[1].mesh.held(), 0);
}

/// Spec RAD-38.
#[test]
fn more_destinations_than_next_hops_are_all_reached() {
    let mut air = Small::new(1);
    air.add(SF9.duty(100), true);
    for other in 1..=17 {
        air.add(SF9.relay(false), true);
        air.hear(0, other, 0);
        air.prove(0, other, 1, 30);
    }
    assert!(!air.prove(0, 2, 1, 30)[0].is_flood());
    assert!(air.prove(0, 1, 1, 30)[0].is_flood());
}

/// Spec RAD-35.
#[test]
fn a_relay_without_a_clock_keeps_nothing_past_a_day() {
    let mut air = Small::new(1);
    for has_clock in [true, false, true] {
        air.add(SF9, has_clock);
    }
    air.hear(0, 1, 0);
    air.send(0, 2, 1_000);
    while air.stations[1].mesh.held() == 0 {
        air.run(1);
    }
    air.run(60);
    air.snr.clear();
    air.run(2 * HOUR);
    assert_eq!(air.stations[1].mesh.held(), 0);
    air.run(22 * HOUR);
    assert_eq!(air.stations[1].mesh.deadline(), None);
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    /// Real packets are damaged and played to all. The air checks the duty cycle, and that deadlines move.
    #[test]
    fn damaged_packets_do_no_lasting_harm(
        packet in prop::sample::select(&[32, 55, 222][..]),
        changes in prop::collection::vec((any::<prop::sample::Index>(), 0..40_usize, any::<u8>(), 0..3_u64), 60),
    ) {
        let mut air = Small::row(packet, 3, MeshSettings::lora(7).packet(packet).join(true).gateway(true));
        air.prove(0, 2, 40, 300);
        air.prove(2, 0, 300, 300);
        for (which, at, byte, pause) in changes {
            let mut bytes = which.get(&air.log).bytes.clone();
            match bytes.get_mut(at) {
                Some(it) => *it = byte,
                None => bytes.truncate(byte.into()),
            }
            for station in 0..3 {
                let _dropped = air.inject(station, &bytes);
            }
            air.run(pause);
        }
        air.prove(0, 2, 40, 3 * HOUR);
        prop_assert_eq!(air.stations[2].got.len(), 2);
    }
}
