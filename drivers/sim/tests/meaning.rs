//! A scenario does what its file says, or is refused.

use tom_sim::load::Loaded;
use tom_sim::run::{Outcome, QueueKind};
use tom_sim::scenario::Deed;
use tom_sim::sim::Sim;
use tom_sim::time::Span;

use crate::command::Folder;

fn loaded(tables: &str) -> Loaded {
    let head = "scenario = { schema = 3, name = 'a', duration = '6min' }\ntopology.nodes = 4";
    Loaded::of_text(&format!("{head}\n{tables}"), "a.toml", None, None).expect("a valid scenario")
}

fn run(tables: &str) -> Outcome {
    loaded(tables).run(1, QueueKind::Wheel).expect("a schedule")
}

const SEND: &str = "{ at = '60s', kind = 'send', from = 0, to = 3 }";

#[test]
fn a_short_event_does_not_end_a_longer_one() {
    for (long, short) in [
        (
            "kind = 'partition', below = 1",
            "kind = 'partition', below = 3",
        ),
        (
            "kind = 'weather', chance = '100%'",
            "kind = 'weather', chance = '5%'",
        ),
        (
            "kind = 'full-disk', node = 0",
            "kind = 'full-disk', node = 0",
        ),
    ] {
        let events = format!(
            "{{ at = '30s', lasts = '2min', {long} }}, {{ at = '40s', lasts = '10s', {short} }}"
        );
        let outcome = run(&format!("event = [{events}, {SEND}]"));
        assert!(
            outcome.metrics["latency_max"] >= 90.0,
            "{long}: {outcome:?}"
        );
    }
}

#[test]
fn a_short_fault_or_churn_ends_neither_an_event_nor_its_like() {
    let weather = "{ kind = 'weather', at = '40s', lasts = '10s', loss = '5%' }";
    let long_weather = "kind = 'weather', at = '30s', lasts = '2min'";
    let crash =
        |at, back| format!("{{ kind = 'mass', at = '{at}', pick = [3], back_after = '{back}' }}");
    for tables in [
        format!("fault = [{weather}]\nevent = [{{ {long_weather}, chance = '100%' }}, {SEND}]"),
        format!("fault = [{{ {long_weather}, loss = '100%' }}, {weather}]\nevent = [{SEND}]"),
        format!(
            "churn = [{}, {}]\nevent = [{SEND}]",
            crash("30s", "2min"),
            crash("40s", "10s")
        ),
    ] {
        assert!(run(&tables).metrics["latency_max"] >= 90.0, "{tables}");
    }
}

#[test]
fn a_pause_that_begins_within_another_lasts_to_its_own_end() {
    let pauses = "event = [{ at = '30s', kind = 'pause', lasts = '20s' }, { at = '40s', kind = 'pause', lasts = '1min' }]";
    let mut sim = Sim::from_scenario(&loaded(pauses), 1).unwrap();
    sim.run_for(Span::from_secs(2 * 60)).unwrap();
    assert_eq!(sim.state(3).unwrap().started_at.as_secs(), 100);
}

#[test]
fn sessions_take_their_nodes_away_and_bring_them_back_elsewhere() {
    for (sleeps, starts) in [("100%", 1), ("0%", 2)] {
        let sessions = format!(
            "{{ classes = ['all'], up = '1min', down = '2min', sleeps = '{sleeps}', moves = '100%' }}"
        );
        let mut sim = Sim::from_scenario(
            &loaded(&format!(
                "profile = [{{ class = 'all' }}]\nsessions = [{sessions}]"
            )),
            1,
        )
        .unwrap();
        let before = sim.peer(3).unwrap();
        sim.run_for(Span::from_secs(170)).unwrap();
        assert_eq!(
            [0, 3].map(|node| sim.runs(node)),
            [true, false],
            "only seed nodes stay"
        );
        sim.run_for(Span::from_secs(20)).unwrap();
        assert!(sim.runs(3));
        assert_eq!(sim.state(3).unwrap().starts, starts);
        assert_ne!(sim.peer(3).unwrap(), before);
    }
}

#[test]
fn a_hunt_keeps_what_its_file_gives() {
    let folder = Folder::with(
        "scenario = { schema = 3, name = 'mine', duration = '1h' }
        topology = { nodes = 13, loss = '0%', bandwidth = { up = '2Mbit/s' } }
        profile = [{ class = 'relay', share = '50%' }, { class = 'ours', share = '50%', nat = 'symmetric' }]
        hunt = {}",
    );
    // The last is a town.
    for seed in [1, 2, 3, 4, 5, 6, 30] {
        for options in ["", " --nodes 20"] {
            let said = folder.expect(0, &format!("explain a.toml --seed {seed}{options}"));
            for given in ["\"ours\"", "up = \"2Mbit/s\"", "loss = \"0%\""] {
                assert!(said.contains(given), "seed {seed} lacks {given}: {said}");
            }
        }
    }
}

#[test]
fn coordinates_in_degrees_or_kilometres_are_refused() {
    let folder = Folder::with(
        "scenario = { name = 'a', duration = '1s' }
        topology = { nodes = 2, latency = { model = 'coordinates', file = 'places.csv' } }",
    );
    for (header, code) in [
        ("name,lat,lon", 2),
        ("City,Longitude,Latitude", 2),
        ("name,x (km),y (km)", 2),
        ("name,x,y", 0),
    ] {
        folder.write(
            "places.csv",
            &format!("A long way\n{header}\nJena,50.93,11.59\nBerlin,52.52,13.40\n"),
        );
        assert_eq!(
            folder.expect(code, "run a.toml").contains("places.csv:2"),
            code == 2
        );
    }
}

#[test]
fn a_fault_that_does_nothing_or_less_than_it_says_gives_a_warning() {
    let folder = Folder::with("");
    let head = "scenario = { name = 'a', duration = '10s' }
        topology.nodes = 4
        profile = [{ class = 'one', share = '50%' }, { class = 'other', share = '50%' }]";
    let partition = "fault = [{ kind = 'partition', side = 'VALUE' }]";
    let crash = "churn = [{ kind = 'mass', pick = 'class:one', fraction = 'VALUE' }]";
    for (table, idle, sound) in [
        (partition, "1%", "50%"),
        (partition, "100%", "50%"),
        ("fault = [{ kind = 'weather', loss = 'VALUE' }]", "0%", "5%"),
        ("fault = [{ kind = 'mtu', mtu = VALUE }]", "1452", "1280"),
        (crash, "75%", "50%"),
    ] {
        for value in [idle, sound] {
            let table = table.replace("VALUE", value);
            folder.write("a.toml", &format!("{head}\n{table}"));
            let said = folder.expect(0, "explain a.toml");
            assert_eq!(said.contains("warning"), value == idle, "{table}: {said}");
        }
    }
}

#[test]
fn a_profile_inherits_each_key_that_it_does_not_set() {
    let profile = |keys: &str| {
        let tables = format!(
            "topology.bandwidth = {{ up = '1Mbit/s', down = '2Mbit/s', queue = '8KiB' }}
            topology.clock = {{ offset = '3s', drift_ppm = 40, without = '10%' }}
            profile = [{{ {keys} }}]"
        );
        loaded(&tables).scenario.profile[0].clone()
    };
    assert_eq!(
        profile("bandwidth = { up = 'unlimited' }, clock = { drift_ppm = 0 }"),
        profile(
            "bandwidth = { up = 'unlimited', down = '2Mbit/s', queue = '8KiB' }, \
            clock = { offset = '3s', drift_ppm = 0, without = '10%' }"
        )
    );
    let own = profile("bandwidth = { down = 'unlimited' }").bandwidth;
    assert_eq!(own.map(|it| (it.up, it.down)), Some((1_000_000, 0)));
}

#[test]
fn a_phone_writes_twenty_times_as_often_and_a_tenth_goes_to_strangers() {
    let loaded = Loaded::new("scenarios/everyday.toml".as_ref(), None).unwrap();
    let schedule = loaded.plan().expand(1, &loaded.files).unwrap();
    let is_phone = |node: u32| {
        let profile = &loaded.scenario.profile[usize::from(schedule.profiles[node as usize])];
        profile.class.starts_with("phone")
    };
    let (mut by_phones, mut by_others, mut to_strangers) = (0.0, 0.0, 0.0);
    for external in &schedule.externals {
        if let Deed::Send { from, traffic, .. } = external.deed {
            *(if is_phone(from) {
                &mut by_phones
            } else {
                &mut by_others
            }) += 1.0;
            to_strangers += f64::from(traffic);
        }
    }
    let phones = (0..300).filter(|node| is_phone(*node)).count() as f64;
    let factor = (by_phones / phones) / (by_others / (300.0 - phones));
    assert!((19.0..21.0).contains(&factor), "{factor}");
    let share = to_strangers / (by_phones + by_others);
    assert!((0.09..0.11).contains(&share), "{share}");
}
