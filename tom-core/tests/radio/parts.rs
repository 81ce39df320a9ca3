//! Envelopes longer than a packet, and slow links.

use tom_core::api::{Input, LinkEvent, LinkId, Outgoing, Output};
use tom_core::error::{Misuse, Refusal};
use tom_core::radio::MeshSettings;
use tom_core::time::{Instant, Span};

use super::air::{Large, Small};
use super::{FRAG, HOUR, MISSING, SF9};

#[test]
fn a_first_message_at_sf12_is_proven_in_three_minutes() {
    for seed in 0..10 {
        let mut air = Small::row(seed, 2, MeshSettings::lora(12));
        let id = air.send(0, 1, 40);
        air.run(180);
        assert!(air.is_proven(0, id), "{}", air.story(0));
        assert!(air.log.iter().all(|it| it.bytes.len() < 55));
        println!(
            "{:?}, {} packets",
            air.stations[0].states[&id].1,
            air.log.len()
        );
        assert_eq!(air.stations[0].node.stats().sessions, 1);
    }
}

/// Spec RAD-15, RAD-17, RAD-18.
#[test]
fn only_the_lost_parts_are_sent_again() {
    let mut air = Small::row(1, 2, SF9);
    air.prove(0, 1, 1, 60);
    air.lost.extend([air.log.len() + 1, air.log.len() + 3]);
    let packets = air.prove(0, 1, 1_000, 60);
    let parts = packets
        .iter()
        .filter(|it| it.has(FRAG))
        .map(|it| it.records()[0][5]);
    assert_eq!(parts.collect::<Vec<_>>(), [0, 1, 2, 3, 4, 5, 1, 3]);
    assert_eq!(packets.iter().filter(|it| it.has(MISSING)).count(), 1);
    assert_eq!(
        air.stations[1].got[1],
        (0..1_000).map(|at| at as u8).collect::<Vec<_>>()
    );
}

/// Spec RAD-17.
#[test]
fn a_listener_asks_for_the_parts_of_a_flood_that_it_lacks() {
    let mut air = Small::row(1, 2, MeshSettings::lora(7).packet(55));
    air.lost.insert(1);
    let packets = air.prove(0, 1, 40, 10);
    assert!(
        packets[5].has(MISSING) && packets[6].records()[0][5] == 1,
        "{}",
        air.story(0)
    );
}

#[test]
fn a_long_message_with_a_fifth_lost_takes_little_more_than_its_packets() {
    let mut packets = 0;
    for seed in 0..40 {
        let mut air = Large::row(seed, 2, MeshSettings::lora(7));
        air.prove(0, 1, 1, 60);
        air.loss_percent = 20;
        packets += air.prove(0, 1, 3_500, HOUR).len();
    }
    // It has 18 parts, and one packet is its ACK.
    println!("{packets} packets for 40 messages");
    assert!(packets * 10 <= 40 * 18 * 16, "{packets}");
}

#[test]
fn a_long_first_message_waits_for_its_session_and_arrives() {
    for seed in 0..10 {
        let mut air = Large::row(seed, 2, MeshSettings::lora(7));
        air.loss_percent = 20;
        air.prove(0, 1, 3_500, HOUR);
    }
}

#[test]
fn a_slow_line_with_small_packets_carries_any_message() {
    let mut air = Small::row(1, 2, MeshSettings::line(30, 32));
    air.loss_percent = 5;
    for len in [0, 92, 1_066] {
        air.prove(0, 1, len, 600);
    }
}

// Covers: DLV-45
#[test]
fn a_message_that_no_link_could_carry_is_refused() {
    let too_long = |max| Err(Refusal::Misuse(Misuse::TooLong { max }));
    let mut air = Small::row(1, 2, SF9);
    assert_eq!(air.try_send(0, 1, 1_147), too_long(1_146));
    air.prove(0, 1, 1_146, 600);

    let (mut bare, peer) = (air.station([1; 32], SF9, true).node, air.key(1));
    let (link, mtu, max_frame, dialed, observed) = (LinkId(7), 222, 222, true, &[]);
    bare.handle_input(
        air.now,
        Input::Link(LinkEvent::Up {
            link,
            peer,
            mtu,
            max_frame,
            dialed,
            observed,
        }),
    );
    assert_eq!(
        bare.send_message(air.now, Outgoing::new(peer, &[0; 92])),
        too_long(83)
    );
    assert!(
        bare.send_message(air.now, Outgoing::new(peer, &[0; 83]))
            .is_ok()
    );
    bare.link_up(air.now, LinkId(8), air.key(0), true).unwrap();
    assert!(
        bare.send_message(air.now, Outgoing::new(peer, &[0; 92]))
            .is_ok()
    );
}

// Covers: LNK-35, DLV-44
#[test]
fn retries_over_a_slow_link_follow_its_speed() {
    let mut air = Small::row(1, 2, SF9);
    let (peer, link, mut now) = (air.key(1), LinkId(7), Instant::ZERO);
    let node = &mut air.stations[0].node;
    node.link_up(now, link, peer, true).unwrap();
    node.handle_input(
        now,
        Input::Speed {
            link,
            bytes_per_second: 100,
            round_trip: Span::from_secs(10),
        },
    );
    node.send_message(now, Outgoing::new(peer, &[0; 74]))
        .unwrap();
    let (mut buf, mut sent) = (vec![0; node.max_output()], Vec::new());
    while sent.len() < 3 {
        while let Some(output) = node.poll_output(&mut buf).unwrap() {
            sent.extend(
                matches!(output, Output::Transmit(it) if it.bytes.len() > 200)
                    .then_some(now.as_millis()),
            );
        }
        now = node.next_deadline().unwrap().at;
        node.tick(now);
    }
    assert_eq!(sent, [0, 32_000, 96_000]);
}
