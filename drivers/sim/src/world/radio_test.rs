//! Meshes on the shared air, and the checks that watch them.

use tom_core::time::Instant;

use crate::check::{Invariant, Metric, Situation};
use crate::load::Loaded;
use crate::scenario::Deed;
use crate::time::{Span, Time};
use crate::world::{ChosenWorld, Stop};

type Small = ChosenWorld;

const PAIR: &str = "nodes = 2, transport = 'radio'";
const BUSY: &str = "kind = 'broadcast', source = 0, per_hour = 600, size = '40B'";
const RADIO: &str = "{ size = 'mcu', radio = 'eu868-sf9' }";

fn cell(topology: &str, profiles: &str, traffic: &str) -> Small {
    let text = format!(
        "scenario = {{ name = 'cell', duration = '30h' }}
         topology = {{ {topology} }}
         profile = [{profiles}]
         traffic = [{{ {traffic} }}]"
    );
    let loaded = Loaded::of_text(&text, "cell.toml", None, None).unwrap();
    loaded.setup(3).unwrap().build().unwrap()
}

fn minute(minutes: u64) -> Time {
    Time::ZERO.plus(Span::from_secs(60 * minutes))
}

fn play(world: &mut Small, minutes: u64) {
    assert_eq!(world.run(minute(minutes)), Stop::Reached);
}

fn proven(world: &mut Small) -> Option<f64> {
    let (figures, whole) = (world.figures(), (Time::ZERO, Time::NEVER));
    let checks = world.checks();
    checks.figure(Metric::ProvenRate, None, whole, &figures)
}

fn broken(world: &mut Small, minutes: u64) -> (Invariant, String) {
    let Stop::Violated(violation) = world.run(minute(minutes)) else {
        panic!("nothing was noticed");
    };
    (violation.invariant, violation.what)
}

#[test]
fn the_shape_says_who_hears_whom_and_only_relays_repeat() {
    for (relays, rate) in [(true, 1.0), (false, 0.0)] {
        let mut world = cell(
            "nodes = 4, shape = 'line', transport = 'radio'",
            &format!("{{ relays = {relays} }}"),
            "kind = 'list', size = '900B', messages = [['1min', 0, 3]]",
        );
        play(&mut world, 20);
        assert_eq!(proven(&mut world), Some(rate));
        assert_eq!(world.far_messages().len(), usize::from(relays));
    }
}

#[test]
fn radios_with_another_spreading_factor_hear_nothing() {
    let other = "{ class = 'a', share = 0.5 }, { share = 0.5, radio = 'eu868-sf7' }";
    let mut world = cell(PAIR, other, BUSY);
    play(&mut world, 5);
    assert_eq!(proven(&mut world), Some(0.0));
}

#[test]
fn in_a_busy_cell_packets_collide_and_a_snapshot_goes_on_alike() {
    let traffic = "kind = 'uniform', per_hour = 6, size = '40B'";
    let mut world = cell(
        "nodes = 20, shape = 'none', transport = 'radio'",
        RADIO,
        traffic,
    );
    play(&mut world, 5);
    let mut snapshot = world.clone();
    play(&mut world, 15);
    play(&mut snapshot, 15);
    assert_eq!(world.hash().total(), snapshot.hash().total());
    let tally = &world.checks().tally;
    assert!(tally.seen(Situation::RadioCollision).is_some());
}

#[test]
fn a_restart_gives_no_new_airtime() {
    for forget in [false, true] {
        let mut world = cell(PAIR, RADIO, BUSY);
        play(&mut world, 20);
        assert!(world.checks().tally.seen(Situation::DutyLimit).is_some());
        world.act(&Deed::Crash { node: 0 });
        world.act(&Deed::Start { node: 0, forget });
        play(&mut world, 90);
        let mut told = world.checks().told();
        assert!(told.any(|it| it.proven > Some(minute(60))), "{forget}");
    }
}

#[test]
fn a_new_mesh_that_does_not_wait_breaks_the_duty_cycle() {
    let mut world = cell(PAIR, RADIO, BUSY);
    play(&mut world, 20);
    world.act(&Deed::Crash { node: 0 });
    let forget = true;
    world.act(&Deed::Start { node: 0, forget });
    world.build_mesh(0);
    let (invariant, what) = broken(&mut world, 50);
    assert_eq!(invariant, Invariant::TablesInCapacity);
    assert!(what.contains("duty cycle"), "{what}");
}

/// Node 0 has a clock. Node 1 has none, and holds parts of a message whose sender has gone.
fn with_parts() -> Small {
    let traffic = "kind = 'list', size = '900B', messages = [['1min', 0, 1]]";
    let mut world = cell(PAIR, RADIO, traffic);
    world.act(&Deed::Crash { node: 1 });
    world.members[1].clock = crate::net::clock::Clock::new(0, None);
    let forget = true;
    world.act(&Deed::Start { node: 1, forget });
    world.run(minute(1).plus(Span::from_secs(3)));
    world.act(&Deed::Crash { node: 0 });
    play(&mut world, 10);
    assert!(held(&mut world) > 900);
    world
}

fn held(world: &mut Small) -> usize {
    use super::Mesh;
    super::call!(world.mesh(1).unwrap().0, held())
}

#[test]
fn a_mesh_without_a_wall_clock_keeps_nothing_for_a_day() {
    let mut world = with_parts();
    play(&mut world, 24 * 60);
    assert_eq!(held(&mut world), 0);
}

#[test]
fn bytes_that_are_held_for_over_a_day_are_a_violation() {
    let mut world = with_parts();
    world.station(1).unwrap().fresh = Instant::ZERO;
    world.now = minute(24 * 60 + 1);
    world.look_at_mesh(1);
    let violation = world.checks().broken().unwrap();
    assert_eq!(violation.invariant, Invariant::Ttl);
}

#[test]
fn a_sensor_has_only_its_radio_and_gets_the_time_from_a_gateway() {
    let profiles =
        "{ class = 'sensor', share = 0.25, radio = {}, nat = 'blocked', clock = { without = 1 } },
                    { class = 'gateway', share = 0.25, radio = {} }, { share = 0.5 }";
    let traffic = "kind = 'list', size = '40B', messages = [['5min', 0, 3], ['6min', 2, 0]]";
    let mut world = cell("nodes = 4, shape = 'line'", profiles, traffic);
    play(&mut world, 10);
    assert_eq!(world.checks().tally.sent, 2);
    assert_eq!(proven(&mut world), Some(1.0));
    assert_eq!(world.members()[0].links(), 0);
}

#[test]
fn a_duty_cycle_too_small_for_a_mesh_is_refused() {
    let text = "scenario = { name = 'a', duration = '1h' }
                topology = { nodes = 2, transport = 'radio' }
                profile = [{ radio = { duty = '0.01%' } }]";
    let error = crate::scenario::parse(text, "a.toml").unwrap_err();
    assert!(error.to_string().contains("one packet an hour"), "{error}");
}
