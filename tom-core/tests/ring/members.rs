//! Who is a member, and where. Spec: ring, "Members".

use tom_core::crypto::{Suite, Tom1};
use tom_core::wire::open::{Beat, address_block};
use tom_core::wire::{Frame, Frames};

use super::*;

/// RNG-1.
// Covers: RNG-1
#[test]
fn a_node_says_that_it_routes_and_spares_those_that_do_not() {
    let mut stage = Stage::new(computer());
    stage.peer(2).features = 1;
    stage.connect(2, false);
    stage.say(2, Need);
    stage.join(1, &[]);
    stage.run(20_000);
    let hello = Frames::new(&stage.all(HELLO).next().unwrap().frame).next();
    assert!(matches!(hello, Some(Ok(Frame::Hello(it))) if it.features & 8 != 0));
    assert!(
        Beat::parse(&stage.all(KEEP).next().unwrap().frame[3..])
            .unwrap()
            .routes
    );
    assert_eq!((stage.told(LINKS), stage.told(ROUTE)), (vec![1], vec![1]));
}

/// RNG-3.
// Covers: RNG-3
#[test]
fn a_position_follows_the_first_public_block_or_else_the_handle() {
    let handle = Handle([1, 2, 3, 4, 5, 6, 7, 8]);
    let position = |text: &str| position_of(handle, text.split(' ').map(address));
    let of_block = |block: [u8; 6]| {
        let [a, b, c, d, ..] = Tom1::sha256(&[b"tom-posn", &block]);
        u64::from_be_bytes([a, b, c, d, 1, 2, 3, 4])
    };
    let all = "10.0.0.1 2001:db8::1 203.0.113.7 198.51.100.1";
    assert_eq!(position(all), of_block([4, 203, 0, 113, 0, 0]));
    assert_eq!(
        position("10.0.0.1 2001:db8:abcd::1"),
        of_block([6, 0x20, 1, 0x0d, 0xb8, 0xa0])
    );
    assert_eq!(position("10.0.0.1 fd00::1"), 0x0102_0304_0102_0304);
    assert_eq!(position_of(Handle::NONE, [].into_iter()), 1 << 32);
}

/// RNG-3.
// Covers: RNG-3
#[test]
fn only_public_addresses_have_a_block() {
    let private = "0.1.1.1 10.1.1.1 100.64.0.0 100.127.255.255 127.0.0.1 169.254.1.1 172.16.0.0 \
        172.31.255.255 192.0.0.9 192.168.1.1 224.0.0.0 255.255.255.255 ::1 1fff::1 4000::1 fe80::1";
    let public =
        "100.63.255.255 100.128.0.0 172.15.0.1 172.32.0.0 192.0.2.1 223.0.0.1 2000::1 3fff::1";
    for (all, has_block) in [(private, false), (public, true)] {
        for text in all.split(' ') {
            assert_eq!(address_block(address(text)).is_some(), has_block, "{text}");
        }
    }
}

/// RNG-4, OVL-12.
// Covers: OVL-12, RNG-4
#[test]
fn a_node_joins_when_a_stranger_dials_it_if_it_forwards() {
    for (settings, joins) in [
        (computer(), true),
        (client(), false),
        (computer().profile(Profile::Leaf), false),
    ] {
        let mut stage = Stage::new(settings);
        stage.move_to("10.0.0.1 203.0.113.7 198.51.100.1 2001:db8::1");
        stage.visit(1, true);
        stage.run(2_000);
        assert_eq!(stage.node.network_status().position, None);
        stage.join(2, &[]);
        stage.run(2_000);
        let position = position_of(handle(0), [address("203.0.113.7")].into_iter());
        assert_eq!(
            stage.node.network_status().position,
            joins.then_some(position)
        );
        let (head, _) = stage.lists(2).pop().unwrap();
        let told = packed(if joins { "203.0.113.7 2001:db8::1" } else { "" });
        assert!(head.locator.addresses.eq(Candidates::parse(&told).unwrap()));
        assert_eq!(head.member, joins);
    }
}

/// RNG-4.
// Covers: RNG-4
#[test]
fn weak_nodes_leave_a_ring_that_has_grown() {
    for mut stage in [
        Stage::new(with(|it| it.service(2))),
        Stage::sized(computer(), small().links(15)),
    ] {
        stage.join(90, &[0]);
        stage.run(1_000);
        assert!(stage.node.network_status().position.is_some());
        assert_eq!(stage.in_ring().node.network_status().position, None);
    }
}

/// RNG-4, OVL-12.
// Covers: OVL-12, RNG-4
#[test]
fn a_member_stays_while_a_strangers_link_is_up_at_its_address() {
    let mut stage = Stage::new(computer());
    stage.join(1, &[0]);
    stage.run(1_900_000);
    assert!(stage.node.network_status().position.is_some());
    stage.move_to("10.0.0.9");
    stage.run(1_600_000);
    let status = stage.node.network_status();
    assert_eq!((status.serves, status.position), (false, None));
}

/// RNG-5.
// Covers: RNG-5
#[test]
fn a_false_position_is_refused() {
    // The claimed address, the one seen, whether the host dialled, and whether the claim counts.
    let cases = [
        ("198.51.100.1", "198.51.100.200", false, true),
        ("198.51.100.1", "192.0.2.1", false, false),
        ("198.51.100.1", "192.0.2.1", true, false),
        ("198.51.100.1 192.0.2.1", "192.0.2.1", true, false),
        ("10.0.0.2", "192.0.2.1", true, false),
        ("198.51.100.1", "10.0.0.2", false, true),
        ("198.51.100.1", "2001:db8::1", false, false),
        ("198.51.100.1", "2001:db8::1", true, true),
        ("2001:db8::1", "2001:db8:1000::1", true, false),
        ("198.51.100.1", "", false, false),
        ("198.51.100.1", "", true, true),
    ];
    for case @ (claimed, seen, dialed, counts) in cases {
        let mut stage = Stage::new(computer());
        stage.move_to("203.0.113.7");
        stage.join_as_client(CLIENT);
        stage.peer(1).addresses = packed(claimed);
        stage.peer(1).seen = packed(seen);
        stage.connect(1, dialed);
        stage.say(1, Need);
        stage.list(1, &[]);
        assert_eq!(stage.listed()[&1], counts, "{case:?}");
        let target = stage.position(1) + 1;
        stage.tell(CLIENT, &route(1, 16, target, &RingFrame::NEAR));
        assert_eq!(stage.told(REPLY).is_empty(), counts, "{case:?}");
    }
}

/// RNG-5, RNG-19.
// Covers: RNG-5, RNG-19
#[test]
fn a_node_that_does_not_forward_is_no_member_and_no_next_hop() {
    let mut stage = Stage::ring();
    stage.peer(70).profile = tom_core::wire::Profile::LEAF;
    stage.join(70, &[71]);
    assert!(!stage.listed()[&70]);
    assert_eq!(stage.next_hop(71), Some(50));
}

/// RNG-5.
// Covers: RNG-5
#[test]
fn a_member_is_dialled_at_the_address_that_gives_it_its_position() {
    let both = "2001:db8::1 198.51.100.1";
    for (own, dialled) in [("203.0.113.7", "198.51.100.1"), ("2001:db8:f000::1", both)] {
        let mut stage = Stage::new(client());
        stage.move_to(own);
        stage.peer(1).addresses = packed(both);
        stage.named = vec![1];
        stage.connect(90, true);
        stage.run(3_000);
        assert_eq!(stage.dials[0].2, packed(dialled));
    }
}

/// RNG-6, RNG-27.
// Covers: RNG-6, RNG-27
#[test]
fn a_ring_is_small_until_six_sectors_are_in_sight() {
    let mut stage = Stage::new(computer());
    LEAVES.into_iter().for_each(|who| stage.join(who, &LEAVES));
    stage.run(5_000);
    assert_eq!(stage.node.network_status().size, 5);
    assert!(stage.probes.is_empty());
    stage.list(2, &[1, 3]);
    stage.run(5_000);
    assert_eq!(sorted(stage.probes.iter().map(|it| it.to)), LEAVES);
}

/// OVL-20.
// Covers: OVL-20
#[test]
fn the_size_of_the_ring_is_told_with_its_error() {
    // Every fourth of the 256 identities is a member.
    let mut stage = Stage::new(computer());
    for who in [-8, -4, 4, 8] {
        stage.join(who, &[who - 8, who - 4, who + 4, who + 8]);
    }
    stage.run(3_000);
    let status = stage.node.network_status();
    assert_eq!(status.size_error, 58);
    assert!((27..102).contains(&status.size), "{status:?}");
}

/// RNG-6, RNG-8.
// Covers: RNG-6, RNG-8
#[test]
fn many_keys_in_one_block_count_as_one_member() {
    let mut stage = Stage::new(computer());
    // The block lies next to the host, so that its keys would take a whole side of the leaf set.
    let blocks = (0..=u16::MAX).map(|n| format!("2001:{n:x}::1"));
    let is_next = |it: &String| {
        (point(0)..point(1)).contains(&position_of(handle(0), [address(it)].into_iter()))
    };
    let block = packed(&blocks.into_iter().find(is_next).unwrap());
    stage.connect(CLIENT, false);
    stage.run(1);
    for who in 60..72 {
        stage.peer(who).addresses.clone_from(&block);
        stage.peer(who).keep = false;
        stage.join(who, &[]);
    }
    stage.tell(60, &route(1, 0, point(0), &RingFrame::NEAR));
    assert!(matches!(parse(stage.answer()), Some(RingFrame::Members(it)) if it.count() == 2));
    for who in LEAVES {
        stage.peer(who).keep = false;
        stage.join(who, &[]);
    }
    stage.run(3_000);
    assert_eq!(sorted(stage.listed().into_keys()), [-2, -1, 1, 60]);
    assert_eq!(stage.node.network_status().size, 5);
}

/// RNG-5.
// Covers: RNG-5
#[test]
fn a_public_node_cannot_name_a_member_at_a_private_address() {
    let mut stage = Stage::new(client());
    stage.peer(90).seen = packed("192.0.2.1");
    stage.peer(2).addresses = packed("198.51.100.1");
    stage.named = vec![1, 2];
    stage.connect(90, true);
    stage.run(3_000);
    assert_eq!(stage.dialled(), [2]);
}

/// RNG-6.
// Covers: RNG-6
#[test]
fn the_list_of_a_neighbour_that_invited_itself_does_not_change_the_size() {
    let mut stage = Stage::new(computer());
    for who in LEAVES {
        stage.join(who, &LEAVES);
    }
    stage.join(90, &[]);
    stage.run(3_000);
    let before = stage.node.network_status().size;
    stage.list(90, &[3, 4, 5, -3, -4, -5]);
    stage.run(30_000);
    assert_eq!(stage.node.network_status().size, before);
}
