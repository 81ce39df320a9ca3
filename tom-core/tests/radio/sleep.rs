//! A gateway's tables, and a sleeper's trust. `drivers/device/tests` has whole cells. Spec: sleep.

use tom_core::api::{Input, LinkEvent, LinkId, Outgoing};
use tom_core::error::DropReason;
use tom_core::identity::{Keys, PublicKey, SoftKeys};
use tom_core::radio::{MeshError, MeshSettings};
use tom_core::time::Span;

use super::air::{Air, Large, Small};
use super::{HOUR, SF9};

const SLEEPER: MeshSettings = SF9.join(true).relay(false).sleeps(true);
const GATEWAY: MeshSettings = SF9.gateway(true);
const TIME: u8 = 0x46;

fn secret(number: u16) -> [u8; 32] {
    let mut seed = [3; 32];
    seed[..2].copy_from_slice(&number.to_le_bytes());
    seed
}

fn guest(number: u16) -> PublicKey {
    *SoftKeys::from_seed(secret(number)).public()
}

/// The numbers of guests with the same short name.
fn namesakes() -> impl Iterator<Item = (u16, u16)> {
    let mut named = std::collections::BTreeMap::new();
    (0..u16::MAX).filter_map(move |number| {
        let [a, b, ..] = guest(number).handle().0;
        Some((named.insert([a, b], number)?, number))
    })
}

/// Sleepers as a gateway stores them.
fn stored(numbers: std::ops::Range<u16>) -> Vec<u8> {
    numbers
        .flat_map(|number| [&guest(number).as_bytes()[..], &[1, 1, 2]].concat())
        .collect()
}

fn add_pinned<const N: usize, const B: usize, const G: usize>(
    air: &mut Air<N, B, G>,
    gateway: PublicKey,
) {
    let at = air.add(SLEEPER, false);
    let station = &mut air.stations[at];
    station.mesh.pin_gateway(&station.keys, &gateway);
    air.hear(0, at, 0);
}

/// SLP-8, SLP-13.
// Covers: SLP-13
#[test]
fn a_gateway_keeps_1024_guests_and_the_oldest_makes_room() {
    let mut air = Large::row(1, 1, GATEWAY);
    let damaged = [[0; 35].to_vec(), stored(0..1_024), [7; 20].to_vec()].concat();
    air.stations[0].mesh.restore_guests(&damaged);
    assert!(air.stations[0].mesh.stored_guests().eq(stored(0..1_024)));
    let gateway = air.key(0);
    add_pinned(&mut air, gateway);
    air.run(300);
    air.prove(1, 0, 10, 60);
    let guests: Vec<_> = air.stations[0].mesh.guests().copied().collect();
    assert_eq!(guests.len(), 1_024);
    assert!(guests.contains(&air.key(1)));
    assert!(!guests.contains(&guest(0)));
}

/// A gateway (0) that has lost its sleeper (1), and has the `known` guests instead.
fn after_losing(forgotten: u16, known: &[u16]) -> Small {
    let mut air = Small::row(1, 2, GATEWAY);
    air.stations[0] = air.station([9; 32], GATEWAY, true);
    air.stations[1] = air.station(secret(forgotten), SLEEPER, false);
    let (gateway, sleeper) = (air.key(0), &mut air.stations[1]);
    sleeper.mesh.pin_gateway(&sleeper.keys, &gateway);
    air.run(300);
    air.prove(1, 0, 10, 60);
    // The node keeps its session, so the sleeper has no other reason to join again.
    air.stations[0].mesh = air.station([9; 32], GATEWAY, true).mesh;
    for link in [LinkId(0), LinkId(1)] {
        let down = Input::Link(LinkEvent::Down { link });
        air.stations[0].node.handle_input(air.now, down);
    }
    for &number in known {
        let guest = stored(number..number + 1);
        air.stations[0].mesh.restore_guests(&guest);
    }
    air.run(HOUR);
    air
}

fn report_each_half_hour(air: &mut Small, times: usize) {
    for _ in 0..times {
        air.run(HOUR / 2);
        air.prove(1, 0, 10, 60);
    }
}

/// SLP-12.
#[test]
fn a_forgotten_sleeper_with_the_short_name_of_a_guest_gets_its_command() {
    let (known, forgotten) = namesakes().next().unwrap();
    for is_remote in [false, true] {
        let mut air = after_losing(forgotten, &[known]);
        let mut owner = 0;
        if is_remote {
            owner = air.add(SF9, true);
            air.wire(0, owner);
            air.stations[owner].mesh.close(air.now, LinkId(0));
        }
        let command = air.send(owner, 1, 10);
        report_each_half_hour(&mut air, 6);
        assert!(air.is_proven(owner, command), "{}", air.story(0));
    }
}

/// SLP-12.
#[test]
fn mail_for_another_namesake_does_not_hide_a_forgotten_sleeper() {
    let pairs: Vec<_> = namesakes().take(2).collect();
    let mut air = after_losing(pairs[0].1, &[pairs[0].0, pairs[1].0]);
    air.send(0, 1, 10);
    air.run(1);
    let other = Outgoing::new(guest(pairs[1].1), b"");
    air.stations[0].node.send_message(air.now, other).unwrap();
    report_each_half_hour(&mut air, 2);
    let sleeper = air.key(1);
    assert!(air.stations[0].mesh.guests().any(|it| *it == sleeper));
}

/// SLP-9.
#[test]
fn others_leave_room_in_the_mailbox_for_each_guest_and_for_the_gateways_own_mail() {
    let mut air = Small::row(1, 1, GATEWAY);
    air.stations[0].mesh.restore_guests(&stored(0..20));
    air.add(SF9, true);
    air.wire(0, 1);
    air.run(300);
    air.stations[1]
        .node
        .handle_input(air.now, Input::Link(LinkEvent::Down { link: LinkId(0) }));
    let mut held_after = |from: usize, guests: std::ops::Range<u16>, each| {
        for number in guests.flat_map(|number| std::iter::repeat_n(number, each)) {
            let message = Outgoing::new(guest(number), b"").lifetime(Some(Span::from_secs(HOUR)));
            air.stations[from]
                .node
                .send_message(air.now, message)
                .unwrap();
            air.run(1);
        }
        air.stations[0].mesh.held()
    };
    // A handshake among them is a little shorter.
    let one = held_after(1, 0..1, 1);
    assert_eq!(held_after(1, 0..1, 9).div_ceil(one), 8);
    assert_eq!(held_after(1, 1..20, 4).div_ceil(one), 72);
    assert_eq!(held_after(0, 0..20, 2).div_ceil(one), 96);
    air.run(HOUR);
    assert_eq!(air.stations[0].mesh.held(), 0);
}

/// SLP-4, SLP-6.
// Covers: SLP-4, SLP-6
#[test]
fn a_pinned_sleeper_takes_the_time_only_from_a_fresh_answer_of_its_gateway() {
    let mut air = Small::row(1, 1, GATEWAY);
    add_pinned(&mut air, guest(0));
    air.run(300);
    assert_eq!(air.stations[1].node.time(air.now), None);
    air.snr.clear();
    let gateway = air.key(0);
    add_pinned(&mut air, gateway);
    air.snr.remove(&(0, 2));
    let answer = loop {
        air.run(1);
        if let Some(packet) = air.log.iter().find(|packet| packet.has(TIME)) {
            break packet.bytes.clone();
        }
    };
    let mut forged = answer.clone();
    forged[9] ^= 1;
    assert_eq!(air.inject(2, &forged), Err(DropReason::BadTag));
    air.run(40);
    assert_eq!(air.inject(2, &answer), Err(DropReason::RespUnknown));
    assert_eq!(air.stations[2].node.time(air.now), None);
    air.hear(0, 2, 0);
    air.run(300);
    assert!(air.stations[2].node.time(air.now).is_some());
}

/// SLP-15.
#[test]
fn a_memo_that_is_damaged_or_anothers_is_ignored() {
    let mut air = Small::row(1, 2, SLEEPER);
    let [own, other] = [0, 1].map(|at| air.stations[at].mesh.memo(air.now));
    let station = &mut air.stations[0];
    let mut resumes = |memo| {
        station
            .mesh
            .resume(&station.keys, &memo, Span::from_millis(u64::MAX))
    };
    assert_eq!([other, [0; _], own].map(&mut resumes), [false, false, true]);
}

#[test]
fn a_relay_cannot_sleep() {
    assert_eq!(SF9.sleeps(true).check(), Err(MeshError::Sleep));
}
