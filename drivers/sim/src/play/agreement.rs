//! Plays one scenario on the model and on whole engines, and compares their links, dials and traffic.
//!
//! The figures for large networks come from the model, so this says how far they can be trusted. The crate's README
//! has the results, and explains where the two differ.

use std::ops::RangeInclusive;

use tom_core::link::packet::{DATA_OVERHEAD, INIT};

use super::Player;
use crate::load::Loaded;
use crate::net::cost::{IP_UDP, REST};
use crate::play::Run;
use crate::run::QueueKind;
use crate::scenario::EngineOptions;
use crate::sim::Packet;
use crate::time::{Span, Time};
use crate::world::{Setup, Stop};

const SCENARIO: &str = include_str!("agreement.toml");
const SEEDS: [u64; 2] = [1, 2];

/// What the engines' figure may be, as a multiple of the model's.
type Tolerance = RangeInclusive<f64>;

/// The two draw different keys, and so build different rings. One seed differs by up to 11 % for that reason.
const ALIKE: Tolerance = 0.85..=1.15;

struct Phase {
    name: &'static str,
    lasts: Span,
    dials: Tolerance,
    traffic: Tolerance,
}

/// Every five to ten minutes an engine visits a peer at random, and the model does not.
/// That shows the more, the less else happens.
const PHASES: [Phase; 3] = [
    Phase {
        name: "joining",
        lasts: Span::from_secs(3 * 60),
        dials: ALIKE,
        traffic: ALIKE,
    },
    Phase {
        name: "busy",
        lasts: Span::from_secs(7 * 60),
        dials: 0.85..=1.4,
        traffic: ALIKE,
    },
    Phase {
        name: "rest",
        lasts: Span::from_secs(29 * 60),
        dials: 1.5..=2.1,
        traffic: 1.0..=1.25,
    },
];

/// What all nodes did in one phase, summed over the seeds.
#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    /// At the end of the phase. A link has two ends.
    link_ends: u64,
    dials: u64,
    /// Sent, with IP and UDP headers and without keep-alives.
    bytes: u64,
    /// Their answers count too. Only engines send them.
    keep_alives: u64,
}

fn play_on_the_model(setup: &Setup, phases: &mut [Counts]) {
    let mut world = setup.build_chosen(QueueKind::Wheel).expect("no data files");
    let mut earlier = Counts::default();
    for (phase, counts) in PHASES.iter().zip(phases) {
        assert_eq!(world.run(world.now().plus(phase.lasts)), Stop::Reached);
        // Taking the figures ends a run, so they are taken from a copy.
        let bytes = world.clone().figures().bytes.all;
        let dials = world.checks().tally.dials;
        counts.bytes += bytes - earlier.bytes;
        counts.dials += dials - earlier.dials;
        earlier.bytes = bytes;
        earlier.dials = dials;
        for member in world.members() {
            counts.link_ends += member.links() as u64;
        }
    }
}

fn play_on_engines(mut run: Run, phases: &mut [Counts]) {
    // The model's cores are classical.
    run.plan.engine = Some(EngineOptions {
        hybrid: false,
        ..EngineOptions::default()
    });
    let mut player = Player::new(&run, QueueKind::Wheel, None);
    let mut end = Time::ZERO;
    for (phase, counts) in PHASES.iter().zip(phases) {
        end = end.plus(phase.lasts);
        player.sim.network.log = Some(Vec::new());
        player.run_before(end);
        count_packets(&player.sim.network.log.take().unwrap_or_default(), counts);
        assert_eq!(player.verdicts.violation, None);
        for node in 0..player.sim.node_count() {
            let engine = player.sim.host(node).running().expect("it runs");
            counts.link_ends += engine.links().count() as u64;
        }
    }
}

/// The scenario loses nothing, so each INIT is a dial.
fn count_packets(packets: &[Packet], counts: &mut Counts) {
    for packet in packets.iter().map(|packet| &packet.bytes) {
        counts.dials += u64::from(packet[0] == INIT);
        if packet.len() == DATA_OVERHEAD {
            counts.keep_alives += 1;
        } else {
            counts.bytes += packet.len() as u64 + u64::from(IP_UDP);
        }
    }
}

/// Prints a figure of both, in this unit. Returns whether they agree.
fn compare(what: &str, model: u64, engines: u64, unit: u64, tolerance: &Tolerance) -> bool {
    let model = model as f64 / unit as f64;
    let engines = engines as f64 / unit as f64;
    let ratio = engines / model;
    println!("  {what}: model {model:.1}, engines {engines:.1}, ratio {ratio:.2} of {tolerance:?}");
    tolerance.contains(&ratio)
}

#[test]
fn the_model_joins_and_rests_as_engines_do() {
    let loaded = Loaded::of_text(SCENARIO, "agreement.toml", None, None).expect("a scenario");
    let mut model = [Counts::default(); PHASES.len()];
    let mut engines = model;
    for seed in SEEDS {
        let setup = loaded.setup(seed).expect("a schedule");
        let suite = loaded.scenario.scenario.suite;
        suite.choose(|| play_on_the_model(&setup, &mut model));
        play_on_engines(loaded.prepare(seed).expect("a schedule"), &mut engines);
    }

    let nodes = u64::from(loaded.scenario.topology.nodes) * SEEDS.len() as u64;
    let mut agree = true;
    for ((phase, model), engines) in PHASES.iter().zip(model).zip(engines) {
        println!("{}, for each node", phase.name);
        agree &= compare("links", model.link_ends, engines.link_ends, nodes, &ALIKE);
        agree &= compare("dials", model.dials, engines.dials, nodes, &phase.dials);
        let unit = nodes * phase.lasts.as_secs();
        agree &= compare("B/s", model.bytes, engines.bytes, unit, &phase.traffic);
    }

    // The model sends no keep-alives. It charges each end of a resting QUIC link for one in every `REST`.
    let [.., rest] = &PHASES;
    let [.., model] = model;
    let [.., engines] = engines;
    let charged = model.link_ends * rest.lasts.0 / REST.0;
    agree &= compare("keep-alives", charged, engines.keep_alives, nodes, &ALIKE);
    assert!(agree, "a ratio is outside its tolerance");
}
