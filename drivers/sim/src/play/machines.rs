//! Turns a scenario's profiles into the nodes of a [`Sim`].

use std::collections::BTreeSet;

use tom_core::config::TraversalSettings;
use tom_core::storage::Capacities;
use tom_engine::Setup;

use super::tasks::spread;
use super::{Player, Run, Task, programs};
use crate::draw::{Stream, happens};
use crate::net::clock::Clock;
use crate::net::path::Path;
use crate::run::QueueKind;
use crate::scenario::model::{Nat, Profile, Size};
use crate::scenario::{Action, Plan, Settings};
use crate::sim::{Machine, Sim};
use crate::time::Span;
use crate::world::size;

pub(super) fn users(plan: &Plan) -> BTreeSet<u32> {
    let named = plan.events.iter().flat_map(|event| event.action.users());
    named.map(|(_, node)| node).collect()
}

pub(super) fn profile_of(run: &Run, node: u32) -> Profile {
    let index = usize::from(run.setup.schedule.profiles[node as usize]);
    let listed = run.setup.scenario.profile.get(index);
    listed.cloned().unwrap_or_default()
}

/// A network whose nodes are all down.
pub(super) fn build(run: &Run, users: &BTreeSet<u32>, queue: QueueKind) -> Sim {
    let (seed, topology) = (run.setup.seed, &run.setup.scenario.topology);
    let options = run.plan.engine.unwrap_or_default();
    let mut bandwidth = |node| {
        let as_relay = options.relay_bandwidth.filter(|_| !users.contains(&node));
        as_relay.or(profile_of(run, node).bandwidth)
    };
    let path = Path::new(topology, seed, &run.setup.table, &mut bandwidth);
    let path = path.expect("a loaded scenario has its latency table");
    let mut sim = Sim::on(seed, path, run.lanes.clone(), queue);
    if !run.has_memo {
        sim.forgo_memo();
    }
    sim.board.options = options.board.unwrap_or_default();
    let mut choices = Stream::new(seed, "users of the board");
    for node in 0..topology.nodes {
        let profile = profile_of(run, node);
        let phase = run.setup.schedule.phases.get(node as usize).copied();
        let has_udp = run.plan.has_udp(node);
        let chooses_board = options
            .board
            .is_some_and(|board| happens(choices.bits(), board.share));
        let settings = run.plan.settings_of(node);
        let setup = changed(run, setup_of(run, &profile), settings);
        sim.add_machine(Machine {
            class: profile.class.clone(),
            usual: setup.clone(),
            is_program: settings.are_a_programs(),
            restore_order: options.restores.unwrap_or_default(),
            seeds: Vec::new(),
            nat: if has_udp { profile.nat } else { Nat::Blocked },
            has_udp,
            uplink: None,
            uses_board: chooses_board && has_udp && setup.settings.open.is_some(),
            clock: Clock::drawn(&profile.clock.unwrap_or(topology.clock), seed, node),
            duty: profile.duty.map(|duty| (duty, phase.unwrap_or_default())),
            takes_after_ms: profile.takes_after_ms,
            reads: profile.reads,
            setup,
        });
    }
    // The effects of such a request are looked for at both of its ends, as soon as it has a reply.
    let requests = run
        .plan
        .events
        .iter()
        .filter(|event| matches!(event.action, Action::Ask { .. }));
    for (_, node) in requests.flat_map(|event| event.action.users()) {
        sim.keep_in_step(node);
    }
    for carrier in &run.plan.carriers {
        sim.add_carrier(carrier.clone());
    }
    sim.find_uplinks();
    if let Some(release) = options.records_of {
        sim.inherit(release);
    }
    for node in old_nodes(run, users) {
        let setup = &mut sim.machine_mut(node).usual;
        setup.settings.hybrid = None;
        setup.config.ports = false;
    }
    // A node that starts with an earlier release's records has had its upgrade.
    let has_records = run.plan.engine.is_some_and(|it| it.records_of.is_some());
    for event in run.plan.events.iter().filter(|_| !has_records) {
        if let Action::Upgrade { node } = event.action {
            sim.machine_mut(node).usual.settings.hybrid = None;
        }
    }
    for node in 0..topology.nodes {
        set_up(&mut sim, run, node, Settings::Usual);
    }
    sim
}

/// The kinds of each node of a run.
#[cfg(test)]
pub(crate) fn kinds_at_start(run: &Run) -> Vec<Vec<tom_engine::kinds::Kind>> {
    let sim = build(run, &BTreeSet::new(), QueueKind::Wheel);
    let nodes = 0..sim.node_count();
    nodes.map(|node| sim.host(node).machine.kinds()).collect()
}

/// Gives a node the settings of its next runs.
pub(super) fn set_up(sim: &mut Sim, run: &Run, node: u32, settings: Settings) {
    let machine = sim.machine_mut(node);
    machine.setup = changed(run, machine.usual.clone(), settings);
    machine.is_program = settings.are_a_programs() || run.plan.settings_of(node).are_a_programs();
}

/// Gives a node hybrid encryption. `settings` are those of its current run.
pub(super) fn upgrade(sim: &mut Sim, run: &Run, node: u32, settings: Settings) {
    let of_profile = setup_of(run, &profile_of(run, node));
    sim.machine_mut(node).usual = changed(run, of_profile, run.plan.settings_of(node));
    set_up(sim, run, node, settings);
}

pub(super) fn old_nodes(run: &Run, users: &BTreeSet<u32>) -> Vec<u32> {
    let all = 0..run.setup.scenario.topology.nodes;
    let mut others: Vec<_> = all.filter(|node| !users.contains(node)).collect();
    let share = run.plan.engine.unwrap_or_default().old.as_unit();
    let count = (share * others.len() as f64).round() as usize;
    let mut draws = Stream::new(run.setup.seed, "old nodes");
    let mut draw = || others.swap_remove(draws.below(others.len() as u64) as usize);
    (0..count).map(|_| draw()).collect()
}

pub(super) fn setup_of(run: &Run, profile: &Profile) -> Setup {
    let scenario = &run.setup.scenario;
    let options = run.plan.engine.unwrap_or_default();
    let mut setup = Setup::native().with_store(profile.durable);
    let hybrid = setup.settings.hybrid.filter(|_| options.hybrid);
    // A profile's defaults are those of the recipe.
    setup.settings = size::settings(profile, scenario.open()).hybrid(hybrid);
    let traverses = options.traversal.unwrap_or(scenario.traversal());
    setup.settings.traversal = traverses.then(TraversalSettings::default);
    setup.config.fragments = options.fragments;
    let contacts = &mut setup.config.join.contacts;
    contacts.take_if(|_| !options.contact_memory);

    let is_native = matches!(profile.size, Size::Server | Size::Desktop | Size::Phone);
    if !is_native || !scenario.runs_native_nodes() {
        // Such a size names the core's tables, and a full outbox refuses.
        setup.capacities = size::limits(profile.size);
        setup.config.spool = None;
        return setup;
    }
    setup.settings.open = setup.settings.open.map(|open| open.ample_custody());
    setup.settings.guests = true;
    setup.settings = setup.settings.takes_commands(false);
    // `tom node --no-store` keeps them too.
    setup.config.stores_decisions = true;
    if profile.size == Size::Phone {
        setup.phone()
    } else if profile.size == Size::Server {
        setup.server()
    } else {
        setup
    }
}

fn changed(run: &Run, mut setup: Setup, settings: Settings) -> Setup {
    match settings {
        Settings::Usual => {}
        Settings::Closed => setup.settings.open = None,
        Settings::NoStore => {
            setup = setup.with_store(false);
            setup.config.stores_decisions = true;
        }
        Settings::Phone => setup = setup.phone(),
        Settings::Small => shrink_tables(&mut setup),
        Settings::Member
        | Settings::Leaf
        | Settings::SmallMember
        | Settings::NoMember
        | Settings::LeafNoMember => {
            let options = run.plan.engine.unwrap_or_default();
            let traverses = options.traversal.unwrap_or(run.setup.scenario.traversal());
            setup = programs::setup(settings);
            setup.settings.hybrid.take_if(|_| !options.hybrid);
            setup.settings.traversal.take_if(|_| !traverses);
        }
    }
    setup
}

/// They still take the longest message, and the links to a few relays.
fn shrink_tables(setup: &mut Setup) {
    let scratch = setup.capacities.scratch;
    let small = Capacities::minimum().links(4).jobs(128).scratch(scratch);
    setup.capacities = small.blocks(scratch.div_ceil(256) + small.outbox);
    setup.settings.pairs = 16;
    setup.config.spool = None;
    if let Some(open) = &mut setup.settings.open {
        open.compact = true;
        open.wanted = 2;
        open.most = 3;
        open.peers = 16;
        open.heard = 64;
        open.custody = 32;
    }
}

impl Player {
    /// An invite from behind a NAT works only once its maker has relays, so the inviters are public nodes.
    pub(super) fn join_all(&mut self, over: Span) {
        let nodes = self.sim.node_count();
        let is_public = |node: &u32| self.sim.host(*node).machine.nat == Nat::None;
        let public: Vec<_> = (0..nodes).filter(is_public).collect();
        let first = public.first().copied().unwrap_or(0);
        let mut draws = Stream::new(self.run.setup.seed, "inviters");
        let run = std::sync::Arc::clone(&self.run);
        for node in (0..nodes).filter(|node| *node != first && run.plan.has_udp(*node)) {
            let earlier = public.partition_point(|other| *other < node);
            let drawn = public.get(draws.below(earlier as u64) as usize);
            let inviter = drawn.copied().unwrap_or(first);
            let join = Task::Act(Action::Join { node, inviter });
            self.later(spread(over, node, nodes), node, join);
        }
    }
}

#[test]
fn the_nodes_of_a_new_scenario_are_those_of_tom_node() {
    for (profile, expected) in [
        ("", Setup::native()),
        ("profile = [{ nat = 'none' }]", Setup::native()),
        ("profile = [{ size = 'phone' }]", Setup::native().phone()),
        ("profile = [{ size = 'server' }]", Setup::native().server()),
    ] {
        let head = "scenario = { schema = 3, name = 'a', duration = '1s' }\ntopology.nodes = 2";
        let text = format!("{head}\n{profile}");
        let loaded = crate::load::Loaded::of_text(&text, "a.toml", None, None).unwrap();
        let run = loaded.prepare(1).unwrap();
        let setup = setup_of(&run, &profile_of(&run, 0));
        assert_eq!(format!("{setup:#?}"), format!("{expected:#?}"));
    }
}
