//! The share of dials that succeed in the everyday network.
//!
//! A dial begins with an INIT on the wire to a node to which the sender has no link, whatever it is for. It succeeds
//! if the two are linked within a dial's time limit. A stale address counts as a failure.

use std::collections::BTreeMap;

use tom_core::link::packet::INIT;

use super::Player;
use crate::load::Loaded;
use crate::run::QueueKind;
use crate::scenario::model::Nat;
use crate::sim::{Packet, Sim};
use crate::time::{Span, Time};

const EVERYDAY: &str = include_str!("../../scenarios/everyday.toml");
const NODES: u32 = 100;
/// That of a Noise endpoint.
const TIME_LIMIT: Span = Span::from_secs(20);
/// Less than any round trip, so a dial is seen before its link.
const STEP: Span = Span::from_millis(10);

struct Dial {
    from: u32,
    to: u32,
    began: Time,
    has_succeeded: bool,
}

#[derive(Default)]
struct Dials {
    all: Vec<Dial>,
    /// The index of the latest dial from one node to another.
    latest: BTreeMap<(u32, u32), usize>,
}

impl Dials {
    /// A node sends HELLO on a new link, so each success shows in a packet too.
    fn note(&mut self, sim: &Sim, packet: &Packet) {
        let (from, to) = (packet.sender, packet.receiver);
        let latest = self.latest.get(&(from, to)).map(|at| &mut self.all[*at]);
        let open = latest.filter(|it| !it.has_succeeded && sim.now() <= it.began.plus(TIME_LIMIT));
        if let Some(dial) = open {
            dial.has_succeeded = is_linked(sim, from, to);
        } else if packet.bytes[0] == INIT && !is_linked(sim, from, to) {
            self.latest.insert((from, to), self.all.len());
            self.all.push(Dial {
                from,
                to,
                began: sim.now(),
                has_succeeded: false,
            });
        }
    }

    /// Prints and returns the share that succeeded, among some of the dials.
    fn success(&self, name: &str, counts: impl Fn(&Dial) -> bool) -> f64 {
        let counted = Vec::from_iter(self.all.iter().filter(|dial| counts(dial)));
        let successes = counted.iter().filter(|dial| dial.has_succeeded).count();
        let share = successes as f64 / counted.len() as f64;
        println!("{name}: {successes} of {}, {share:.3}", counted.len());
        share
    }
}

fn is_linked(sim: &Sim, from: u32, to: u32) -> bool {
    let peer = sim.host(to).address();
    let engine = sim.host(from).running();
    engine.is_some_and(|engine| engine.links().any(|(_, link)| link.peer == peer))
}

/// Whether both nodes were online for the whole time limit, and the run lasted that long.
fn had_its_chance(sim: &Sim, dial: &Dial) -> bool {
    let end = dial.began.plus(TIME_LIMIT).min(sim.now());
    let was_online = |node| sim.host(node).uptime.between(dial.began, end) == TIME_LIMIT;
    was_online(dial.from) && was_online(dial.to)
}

/// Plays the everyday network with these settings. Returns the success of dials to online nodes without a NAT.
fn success_with(settings: &[&str]) -> f64 {
    let settings = Vec::from_iter(settings.iter().map(ToString::to_string));
    let mut variants =
        Loaded::variants(EVERYDAY, "everyday.toml", None, None, &settings).expect("a scenario");
    let loaded = variants.remove(0).of_size(Some(NODES)).expect("a size");
    let run = loaded.prepare(1).expect("a schedule");
    let end = Time::ZERO.plus(loaded.scenario.scenario.duration);
    let mut player = Player::new(&run, QueueKind::Wheel, None);
    let mut dials = Dials::default();
    while player.now() < end {
        player.sim.network.log = Some(Vec::new());
        player.run_before(player.now().plus(STEP));
        assert_eq!(player.verdicts.violation, None);
        for packet in player.sim.network.log.take().unwrap_or_default() {
            dials.note(&player.sim, &packet);
        }
    }

    let sim = &player.sim;
    let is_public = |node| sim.host(node).machine.nat == Nat::None;
    // Nodes search for absent friends, and some dials only test whether a NAT is in the way (OVL-35).
    dials.success("all dials", |_| true);
    dials.success("to online nodes", |dial| had_its_chance(sim, dial));
    dials.success("to online nodes without a NAT", |dial| {
        had_its_chance(sim, dial) && is_public(dial.to)
    })
}

#[test]
#[ignore = "plays hours of the everyday network"]
fn dials_to_online_public_nodes_succeed_for_hours() {
    assert!(success_with(&["scenario.duration=6h"]) > 0.95);
}

#[test]
fn dials_to_online_public_nodes_succeed_unless_most_packets_are_lost() {
    assert!(success_with(&["scenario.duration=10min"]) > 0.95);
    assert!(success_with(&["scenario.duration=10min", "topology.loss=70%"]) < 0.95);
}
