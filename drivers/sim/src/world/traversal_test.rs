//! The core's NAT traversal against the NAT models, compared with what probability predicts.

use tom_core::storage::Heap;

use super::{Traversal, nat};
use crate::load::Loaded;
use crate::scenario::model::{Priority, Size};
use crate::scenario::{Deed, External, Schedule};
use crate::suite::Chosen;
use crate::time::{Span, Time};
use crate::world::{ChosenWorld, EndState, Setup, Stop, size};

type Small = ChosenWorld;

const KINDS: [&str; 6] = [
    "none",
    "full-cone",
    "restricted",
    "port-restricted",
    "symmetric",
    "cgnat",
];

/// The time since the first message. The links to the relays are up by then.
fn after(ms: u64) -> Time {
    Time::ZERO.plus(Span::from_millis(15_000 + ms))
}

/// Nodes 2 and 3 are behind NATs and have links to the relays 0 and 1. Node 2 writes at these times.
fn setup([a, b]: [&str; 2], transport: &str, seed: u64, sends: &[u64]) -> Setup {
    let text = format!(
        "scenario = {{ name = 'pair', duration = '1h', schema = 2 }}
         topology = {{ nodes = 4, transport = '{transport}', latency = '20ms' }}
         profile = [{{ class = 'relay', share = 0.5 }},
                    {{ class = 'a', share = 0.25, nat = '{a}' }},
                    {{ class = 'b', share = 0.25, nat = '{b}' }}]"
    );
    let sends = (1..).zip(sends).map(|(number, ms)| External {
        at: after(*ms),
        deed: Deed::Send {
            number,
            from: 2,
            to: 3,
            len: 50,
            lifetime: None,
            priority: Priority::Normal,
            traffic: 0,
        },
    });
    let schedule = Schedule {
        externals: sends.collect(),
        links: vec![(0, 1), (2, 0), (2, 1), (3, 0), (3, 1)],
        profiles: vec![0, 0, 1, 2],
        phases: Vec::new(),
    };
    let loaded = Loaded::of_text(&text, "pair.toml", None, None).unwrap();
    loaded.setup_of(seed, schedule)
}

fn direct_by(world: &mut Small, ms: u64) -> bool {
    assert_eq!(world.run(after(ms)), Stop::Reached);
    [(2, 3), (3, 2)].into_iter().all(|(node, peer)| {
        let mut ends = world.members()[node].ends.iter();
        ends.any(|end| end.peer == peer && end.state == EndState::Up)
    })
}

/// How many of `runs` seeds give a direct link within `ms` of a single message.
fn successes(kinds: [&str; 2], traversal: Traversal, runs: u64, ms: u64) -> usize {
    let world = |seed| setup(kinds, "quic", seed, &[0]).build_with(Some(traversal));
    (0..runs)
        .filter(|seed| direct_by(&mut world(*seed).unwrap(), ms))
        .count()
}

#[test]
fn every_pair_gets_a_link_unless_both_nats_choose_random_ports() {
    let mut wrong = Vec::new();
    for transport in ["quic", "noise"] {
        for pair in KINDS.iter().flat_map(|a| KINDS.map(|b| [*a, b])) {
            let mut world = setup(pair, transport, 1, &[0]).build().unwrap();
            let both_random = pair.iter().all(|kind| KINDS[4..].contains(kind));
            if direct_by(&mut world, 20_000) == both_random {
                wrong.push((transport, pair));
            }
        }
    }
    assert_eq!(wrong, []);
}

/// One try finds one of 256 mappings with 1,024 of 64,512 ports: 1 - (1 - 256/64512)^1024 = 98.3 %.
#[test]
fn a_port_search_succeeds_as_often_as_the_birthday_bound_says() {
    let pairs = [
        ["symmetric", "port-restricted"],
        ["port-restricted", "cgnat"],
    ];
    let [one, other] = pairs.map(|pair| successes(pair, Traversal::default(), 100, 3_500));
    println!("{one} and {other} of 100");
    // The mean is 196.6, and the standard deviation 1.8.
    assert!(one + other >= 188);
}

#[test]
fn without_a_search_only_plain_punching_works() {
    let mut plain = Traversal::default();
    plain.settings.search = false;
    assert_eq!(successes(["port-restricted"; 2], plain, 3, 1_000), 3);
    assert_eq!(
        successes(["symmetric", "port-restricted"], plain, 3, 20_000),
        0
    );
}

#[test]
fn the_ports_of_two_sequential_nats_are_predicted() {
    let sequential = Traversal {
        sequential: true,
        ..Traversal::default()
    };
    assert_eq!(successes(["symmetric"; 2], sequential, 5, 10_000), 5);
}

#[test]
fn two_random_nats_meet_on_low_ports() {
    let mut low = Traversal::default();
    low.settings.low_ports = true;
    let direct = successes(["symmetric", "cgnat"], low, 20, 10_000);
    println!("{direct} of 20");
    assert!(direct >= 16);
}

#[test]
fn only_the_socket_that_carries_the_link_stays_open() {
    let setup = setup(["symmetric", "port-restricted"], "quic", 1, &[0, 600_000]);
    let mut world = setup.build().unwrap();
    assert!(direct_by(&mut world, 601_000));
    let sockets = world.sockets.0[&2].values();
    assert_eq!(sockets.filter(|it| world.is_open(2, it)).count(), 1);
}

#[test]
fn a_recorded_search_replays_on_a_plain_core() {
    let mut setup = setup(["symmetric", "port-restricted"], "quic", 1, &[0]);
    setup.record = Some(2);
    let mut world = setup.build().unwrap();
    assert!(direct_by(&mut world, 20_000));
    let recorder = world.recorder.unwrap();
    let storage = Heap::on_demand(size::limits(Size::SimFull));
    let played = recorder.play::<_, Chosen>(storage, world.members[2].keys.clone());
    assert_eq!(played, Ok(recorder.outputs()));
}

#[test]
fn every_node_has_an_ipv4_address_of_its_own() {
    for at in [0, 63, 64, 255, 256, 1_000_000].map(nat::outer) {
        assert_eq!(super::endpoint(nat::ipv4(at).into()), Some(at));
    }
}

#[test]
fn no_two_nodes_share_an_address_block() {
    let block = |node| nat::ipv4(nat::outer(node)).ip().to_bits() >> 8;
    let blocks: std::collections::BTreeSet<u32> = (0..100_000).map(block).collect();
    assert_eq!(blocks.len(), 100_000);
}
