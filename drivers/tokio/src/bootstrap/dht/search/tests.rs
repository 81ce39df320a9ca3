use super::*;

const TARGET: NodeId = [0; 20];

fn at(ip: impl Into<Ipv4Addr>) -> SocketAddrV4 {
    SocketAddrV4::new(ip.into(), 6881)
}

/// A node in a /24 of its own, whose id is valid and far from the target.
fn honest(number: u8) -> Node {
    let addr = at([12, 0, number, 1]);
    let with_prefix = |prefix: u32| {
        let mut id = [8; 20];
        id[..4].copy_from_slice(&(prefix << 11).to_be_bytes());
        Node { id, addr }
    };
    let crc = crc::Crc::<u32>::new(&crc::CRC_32_ISCSI);
    with_prefix(crc.checksum(&[0, 0, number & 0x3f, 1]) >> 11)
}

/// Its id has so many bytes of the target.
fn crawler(ip: [u8; 4], bytes: usize) -> Node {
    let mut id = [ip[2] | 0x80; 20];
    id[..bytes].fill(0);
    Node { id, addr: at(ip) }
}

/// Every node that is asked gives a token at once. Returns the holders.
fn holders_among(nodes: &[Node]) -> Vec<SocketAddrV4> {
    let (now, mut search) = (Instant::now(), Search::new(TARGET));
    nodes.iter().for_each(|node| search.add(node));
    while let Some((addr, _)) = search.next(now, |_| now) {
        let node = nodes.iter().find(|node| node.addr == addr).unwrap();
        search.note_reply(now, node, Some(permit()));
    }
    search.holders(now).into_iter().map(|it| it.0).collect()
}

fn permit() -> Permit {
    let (own_id, token) = (TARGET, Vec::new());
    Permit { own_id, token }
}

#[test]
fn the_ids_of_bep_42_are_valid_only_at_their_addresses() {
    for (ip, prefix, rand) in [
        ([124, 31, 75, 21], [0x5f, 0xbf, 0xbf], 1),
        ([21, 75, 31, 124], [0x5a, 0x3c, 0xe9], 86),
        ([65, 23, 51, 170], [0xa5, 0xd4, 0x32], 22),
        ([84, 124, 73, 14], [0x1b, 0x03, 0x21], 65),
        ([43, 213, 53, 83], [0xe5, 0x6f, 0x6c], 90),
    ] {
        let mut id = [rand; 20];
        id[..3].copy_from_slice(&prefix);
        assert!(has_valid_id(&Node { id, addr: at(ip) }));
        let addr = at([12, 0, 0, 1]);
        assert!(!has_valid_id(&Node { id, addr }));
    }
}

// Covers: RDV-16
#[test]
fn crawlers_take_no_place_from_nodes_with_valid_ids() {
    for (bytes, places) in [(15, 0), (3, UNVERIFIED_HOLDERS)] {
        let crawlers = (0..100).map(|number| crawler([17, 0, number, 1], bytes));
        let holders = holders_among(&Vec::from_iter(crawlers.chain((0..20).map(honest))));
        assert_eq!(holders.len(), HOLDERS + places);
        assert!(
            holders[..HOLDERS]
                .iter()
                .all(|it| it.ip().octets()[0] == 12)
        );
    }
}

// Covers: RDV-16
#[test]
fn without_valid_ids_the_others_hold_the_item_and_a_block_counts_once() {
    let spread = Vec::from_iter((0..20).map(|number| crawler([17, 0, number, 1], 1)));
    assert_eq!(holders_among(&spread).len(), HOLDERS);
    let close = Vec::from_iter((1..20).map(|number| crawler([17, 0, 0, number], 1)));
    assert_eq!(holders_among(&close).len(), 1);
}

#[test]
fn a_node_that_answers_under_a_forged_id_holds_nothing() {
    let (now, mut search) = (Instant::now(), Search::new(TARGET));
    search.add(&honest(1));
    search.next(now, |_| now).unwrap();
    search.note_reply(now, &crawler([12, 0, 1, 1], 15), Some(permit()));
    assert!(search.holders(now).is_empty());
}

#[test]
fn a_slow_reply_does_not_lengthen_the_wait_for_dead_nodes() {
    let (begin, mut search) = (Instant::now(), Search::new(TARGET));
    let nodes = Vec::from_iter((0..20).map(honest));
    nodes.iter().for_each(|node| search.add(node));
    for millis in [50, 1_900] {
        let (addr, _) = search.next(begin, |_| begin).unwrap();
        let node = nodes.iter().find(|node| node.addr == addr).unwrap();
        search.note_reply(begin + Duration::from_millis(millis), node, None);
    }
    search.next(begin, |_| begin).unwrap();
    assert_eq!(search.deadline(begin), Some(begin + LEAST_PATIENCE));
}

#[test]
fn dead_nodes_without_end_get_a_bounded_number_of_queries() {
    let (mut now, mut search) = (Instant::now(), Search::new(TARGET));
    (0..=255).for_each(|number| search.add(&crawler([17, 0, number, 1], 1)));
    for _ in 0..256 {
        search.next(now, |_| now);
        now += LEAST_PATIENCE;
    }
    assert_eq!((search.asked, search.deadline(now)), (MAX_QUERIES, None));
}
