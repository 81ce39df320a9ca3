//! A microcontroller in the open network.

use tom_core::api::Outgoing;
use tom_core::error::TableName;
use tom_core::time::Span;

use crate::common::{HOUR, MINUTE, address};
use crate::lan::Lan;

fn held(lan: &mut Lan) -> u32 {
    lan.members().map(|node| node.network_status().kept).sum()
}

#[test]
fn members_form_a_ring_relay_and_observe_presence() {
    let mut lan = Lan::new(16, 16);
    lan.run(HOUR);
    for from in 0..16 {
        assert!(lan.proves(from, (from + 5) % 16, 5_000), "{from}");
    }
    let positions = lan
        .members()
        .filter_map(|node| node.network_status().position);
    assert!(positions.count() >= 8);
    assert!(
        lan.members()
            .any(|node| node.stats().forwarded > 0 && node.score().given > 0)
    );
    let mut tables = lan.members().flat_map(|node| node.table_usage());
    assert!(tables.any(|usage| usage.table == TableName::Presence && usage.len > 0));
}

#[test]
fn members_hold_mail_until_its_recipient_returns_or_it_expires() {
    let mut lan = Lan::new(6, 6);
    lan.run(10 * MINUTE);
    lan.stop(5);
    lan.run(2 * MINUTE);
    let brief = Outgoing::new(address(5), b"brief").lifetime(Some(Span::from_secs(600)));
    lan.send(4, brief).unwrap();
    lan.run(MINUTE);
    assert!(held(&mut lan) > 0);
    lan.run(10 * MINUTE);
    assert_eq!(held(&mut lan), 0);
    assert!(!lan.proves(4, 5, MINUTE));
    lan.stop(4);
    lan.start_member(5);
    lan.run(2 * MINUTE);
    assert_eq!(lan.hosts[5].log.messages, [b"hello"]);
}

/// So an arena that suffices for the start never runs out.
#[test]
fn a_flood_of_links_mail_and_noise_makes_a_member_allocate_nothing() {
    let mut lan = Lan::new(60, 12);
    lan.run(10 * MINUTE);
    for number in 12..60 {
        lan.start_sleeper(number);
    }
    for round in 0..20 {
        for from in 2..60 {
            let _or_full = lan.send(from, Outgoing::new(address(100 + round), &[7; 900]));
            let noise = [[0xA1; 1].as_slice(), &lan.rng.array::<116>()].concat();
            lan.packets.push_back((lan.now, from, 0, noise));
        }
        lan.run(5_000);
    }
    // Twelve of these fill a member's room.
    assert!(lan.members().any(|node| node.network_status().kept == 12));
    assert!(lan.proves(1, 0, MINUTE));
    lan.run(HOUR);
    assert_eq!(lan.allocations, 0);
}
