//! The duty cycle, and what is sent within it.
// Covers: RAD-10, RAD-11, RAD-12, RAD-14

use tom_core::radio::{Lora, Medium, MeshSettings};
use tom_core::time::Span;

use super::air::Small;
use super::{ACK_GOT, HOUR, SF9};

fn in_session(seed: u8) -> Small {
    let mut air = Small::row(seed, 2, SF9);
    air.prove(0, 1, 40, 2 * HOUR);
    air
}

/// Keeps up to eight messages under way, as a leaf can. Returns how many were proven.
fn saturate(air: &mut Small, pairs: &[(usize, usize)], seconds: u64) -> usize {
    let mut ids = Vec::new();
    for _ in 0..seconds / 10 {
        for &(from, to) in pairs {
            while air.stations[from].node.unsettled().len() < 8 {
                ids.push((from, air.send(from, to, 40)));
            }
        }
        air.run(10);
    }
    ids.iter()
        .filter(|(from, id)| air.is_proven(*from, *id))
        .count()
}

/// Spec RAD-7, RAD-27.
#[test]
fn a_message_in_session_takes_two_packets() {
    let packets = in_session(1).prove(0, 1, 40, HOUR);
    assert_eq!(
        packets.iter().map(|it| it.bytes.len()).collect::<Vec<_>>(),
        [84, 25]
    );
    assert!(packets[1].has(ACK_GOT));
}

/// Spec RAD-1.
#[test]
fn nothing_is_sent_while_there_is_nothing_to_say() {
    let mut air = in_session(1);
    let before = air.log.len();
    air.run(72 * HOUR);
    assert_eq!(air.log.len(), before);
    assert!(air.stations.iter().all(|it| it.mesh.deadline().is_none()));
}

/// Spec RAD-8, RAD-10.
#[test]
fn one_percent_at_sf9_proves_67_messages_an_hour() {
    let mut air = in_session(1);
    let proven = saturate(&mut air, &[(0, 1)], 10 * HOUR);
    let channel: u64 = air
        .log
        .iter()
        .map(|it| it.until.since(it.from).as_millis())
        .sum();
    println!(
        "{proven} in ten hours, {} ms of the channel each",
        channel / proven as u64
    );
    assert!(proven >= 670, "{proven}");
}

/// Each message would be proven before the next comes, and a packet for each allows only 58 an hour.
#[test]
fn messages_that_come_one_by_one_share_packets_when_airtime_is_short() {
    let (mut air, mut ids) = (in_session(1), Vec::new());
    for _ in 0..6 * HOUR / 4 {
        if air.stations[0].node.unsettled().len() < 8 {
            ids.push(air.send(0, 1, 40));
        }
        air.run(4);
    }
    let proven = ids.iter().filter(|id| air.is_proven(0, **id)).count();
    assert!(proven >= 6 * 67, "{proven}");
}

/// Spec RAD-10.
#[test]
fn a_node_that_has_spent_its_share_for_messages_still_acknowledges() {
    let mut air = in_session(1);
    saturate(&mut air, &[(0, 1)], 600);
    assert!(air.stations[0].mesh.wait(air.now, 86) > Span::from_secs(1_800));
    air.prove(1, 0, 40, 30);
}

/// Spec RAD-11.
#[test]
fn the_wait_that_is_told_is_the_wait_that_follows() {
    let mut air = in_session(1);
    assert_eq!(air.stations[0].mesh.wait(air.now, 86), Span::ZERO);
    let (id, told) = loop {
        let (id, told) = (air.send(0, 1, 40), air.stations[0].mesh.wait(air.now, 0));
        air.run(20);
        if !air.is_proven(0, id) {
            assert!(told > Span::from_secs(60), "{told:?}");
            break (
                id,
                air.stations[0]
                    .mesh
                    .wait_of(air.now, id.reference())
                    .unwrap(),
            );
        }
    };
    air.run(told.as_secs() - 1);
    assert!(!air.is_proven(0, id));
    air.run(5);
    assert!(air.is_proven(0, id));
}

/// Spec RAD-12, RAD-13, RAD-14.
#[test]
fn six_busy_neighbours_share_the_channel() {
    let mut air = Small::new(1);
    for a in 0..6 {
        air.add(SF9.duty(1_000), true);
        (0..a).for_each(|b| air.hear(a, b, 5));
    }
    let pairs = [(0, 1), (1, 2), (2, 3), (3, 4), (4, 5), (5, 0)];
    saturate(&mut air, &pairs, 1_200);
    let got: Vec<_> = air.stations.iter().map(|it| it.got.len()).collect();
    println!("{got:?}");
    assert!(got.iter().all(|it| *it >= 120), "{got:?}");
}

#[test]
fn a_packet_is_not_repeated_while_two_modems_may_hold_it_and_its_answer() {
    let lora = Lora::sf(7).bandwidth(500_000).delay(1_000);
    let mut air = Small::row(1, 2, SF9.medium(Medium::Lora(lora)));
    air.prove(0, 1, 40, HOUR);
    air.snr.clear();
    let before = air.log.len();
    air.send(0, 1, 40);
    air.run(60);
    let (first, second) = (&air.log[before], &air.log[before + 1]);
    assert!(second.from.since(first.until) > Span::from_secs(3));
}

/// Clocks do not drift here, so only a random delay parts the two. Spec RAD-14.
#[test]
fn two_nodes_that_begin_in_the_same_moment_fall_out_of_step() {
    for (packet, seed) in [244, 128, 64].into_iter().flat_map(|it| [(it, 1), (it, 2)]) {
        let mut air = Small::row(seed, 2, MeshSettings::line(960, packet));
        // The first messages are floods, and the second ones have a next hop.
        for len in [20, 100] {
            let ids = [air.send(0, 1, len), air.send(1, 0, len)];
            air.run(60);
            let are_proven = air.is_proven(0, ids[0]) && air.is_proven(1, ids[1]);
            assert!(are_proven, "{packet} bytes: {}", air.story(0));
        }
    }
}
