//! Gateways and their guests.

use tom_core::api::LinkId;
use tom_core::error::{DropReason, Refusal};
use tom_core::radio::{CHANNEL, MeshSettings};
use tom_core::time::Instant;

use super::air::Small;
use super::{HOUR, SF9};

const SENSOR: MeshSettings = SF9.join(true);
const GATEWAY: MeshSettings = SF9.gateway(true);
const JOIN: u8 = 0x43;

/// A sensor without a clock (0), a relay (1), a gateway (2), and a phone that has only a wire to that (3).
fn village(seed: u8) -> Small {
    let mut air = Small::new(seed);
    for (settings, has_clock) in [(SENSOR, false), (SF9, false), (GATEWAY, true), (SF9, true)] {
        air.add(settings, has_clock);
    }
    air.hear(0, 1, 0);
    air.hear(1, 2, 0);
    air.wire(2, 3);
    air.stations[3].mesh.close(air.now, LinkId(0));
    air
}

/// Spec RAD-31, RAD-39, RAD-40, RAD-41.
#[test]
fn a_sensor_without_a_clock_writes_to_a_phone_and_gets_its_proof() {
    for seed in 0..10 {
        let mut air = village(seed);
        assert_eq!(air.try_send(0, 3, 40), Err(Refusal::NoClock));
        air.run(300);
        assert!(
            air.stations[2].neighbours.contains(&air.key(0)),
            "{}",
            air.story(0)
        );
        air.prove(0, 3, 40, 60);
        assert!(!air.prove(0, 3, 40, 60)[0].is_flood());
    }
}

/// Spec RAD-30.
#[test]
fn a_phone_reaches_a_guest_and_its_hasty_retries_stay_off_the_air() {
    let mut air = village(1);
    air.run(300);
    let packets = air.prove(3, 0, 40, 50);
    assert!(air.stations[3].node.stats().retries > 0);
    assert_eq!(
        packets
            .iter()
            .filter(|it| it.by != 3 && (it.has(0x11) || it.has(0x21)))
            .count(),
        2,
        "{}",
        air.story(0)
    );
}

/// Spec RAD-29.
#[test]
fn a_gateway_keeps_messages_for_strangers_off_the_air() {
    let mut air = village(1);
    let stranger = air.add(SF9, true);
    air.run(300);
    let before = air.log.len();
    air.send(3, stranger, 40);
    air.run(600);
    assert!(air.log[before..].iter().all(|it| it.by == 3));
    assert!(air.stations[2].mesh.stats().refused > 0);
}

#[test]
fn guests_join_a_gateway_again_after_its_restart() {
    let mut air = village(1);
    for _ in 0..2 {
        air.stations[2] = air.station([9; 32], GATEWAY, true);
        air.run(HOUR);
        assert_eq!(air.stations[2].neighbours, [CHANNEL, air.key(0)]);
    }
}

/// Spec RAD-42.
#[test]
fn a_join_counts_only_with_its_key_and_only_while_it_is_fresh() {
    let mut air = village(1);
    air.run(300);
    let join = air
        .log
        .iter()
        .rfind(|it| it.has(JOIN))
        .unwrap()
        .bytes
        .clone();
    let mut forged = join.clone();
    *forged.last_mut().unwrap() ^= 1;
    assert_eq!(air.inject(2, &forged), Err(DropReason::BadTag));
    air.run(3 * HOUR);
    assert_eq!(air.inject(2, &join), Err(DropReason::Replay));
}

/// Spec RAD-43.
#[test]
fn a_guest_that_proves_nothing_for_a_day_is_given_up() {
    let mut air = village(1);
    air.run(72 * HOUR);
    assert_eq!(air.stations[2].mesh.guests().count(), 1);
    air.snr.clear();
    air.send(2, 0, 1);
    air.run(25 * HOUR);
    assert!(!air.stations[2].neighbours.contains(&air.key(0)));
}

#[test]
fn the_oldest_guest_makes_room_for_a_new_one() {
    let mut air = Small::new(1);
    air.add(GATEWAY, true);
    for guest in 1..=6 {
        air.add(SENSOR, false);
        air.hear(0, guest, 0);
        air.run(300);
    }
    assert_eq!(
        air.stations[0].neighbours,
        [CHANNEL, air.key(4), air.key(5), air.key(6)]
    );
}

#[test]
fn a_link_that_the_node_closed_is_offered_again() {
    let mut air = Small::row(1, 2, SF9);
    air.stations[0].mesh.close(air.now, LinkId(0));
    air.run(59);
    assert!(air.stations[0].neighbours.is_empty());
    air.run(2);
    assert_eq!(air.stations[0].neighbours, [CHANNEL]);
}

#[test]
fn a_beacon_that_a_busy_channel_held_back_is_not_sent_with_its_old_time() {
    let mut air = Small::row(1, 1, GATEWAY);
    let mesh = &mut air.stations[0].mesh;
    let at = |seconds: u64| Instant::from_millis(1_000 * seconds);
    mesh.tick(at(10));
    assert!(mesh.wants_air(at(10)));
    mesh.tick(at(60));
    assert!(!mesh.wants_air(at(60)));
}

/// Spec HRD-14.
#[test]
fn a_new_session_after_the_gateways_restart_takes_a_tenth_of_its_hourly_airtime() {
    let mut air = Small::new(1);
    air.node_settings = air.node_settings.durable(true).resumes_sessions(false);
    air.add(SENSOR, false);
    air.add(GATEWAY, true);
    air.hear(0, 1, 0);
    air.stations[1] = air.station([9; 32], GATEWAY, true);
    air.run(300);
    air.prove(1, 0, 40, 60);
    let restarted = air.station([9; 32], GATEWAY, true);
    let before = std::mem::replace(&mut air.stations[1], restarted);
    air.restore(1, &before);
    air.run(HOUR);
    let packets = air.prove(1, 0, 40, 60);
    assert_eq!(air.stations[0].node.stats().seals_opened, 2);
    let own = packets.iter().filter(|it| it.by == 1);
    let airtime_ms: u64 = own.map(|it| it.until.since(it.from).as_millis()).sum();
    assert!(airtime_ms < 3_600, "{airtime_ms} ms");
}
