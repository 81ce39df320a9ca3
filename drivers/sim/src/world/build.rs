//! Builds a world from a scenario and a seed.

use std::collections::BTreeSet;
use std::sync::Arc;

use tom_core::Node;
use tom_core::api::{Command, Input};
use tom_core::entropy::Seed;
use tom_core::storage::Heap;

use super::member::{Member, PhoneBook};
use super::radio::Waves;
#[cfg(test)]
use super::recorder::Recorder;
use super::wiretap::Wiretap;
use super::{By, ChosenWorld, Item, Traversal, What, World, links, nat, size};
use crate::check::Checks;
use crate::draw::Stream;
use crate::engine::hash::RunHash;
use crate::engine::payload::Payloads;
use crate::engine::{EitherQueue, Queue};
use crate::net::clock::{Clock, true_wall_ms};
use crate::net::latency::{NoTable, Table};
use crate::net::path::Path;
use crate::net::sleep;
use crate::run::QueueKind;
use crate::scenario::model::{Nat, Profile, Shape, Transport};
use crate::scenario::{Deed, External, Plan, Scenario, Schedule};

use crate::suite::SimSuite;
use crate::time::{Span, Time};
use crate::trace::Trace;

/// How long the windows are by which two runs are compared.
const WINDOW: Span = Span::from_secs(10);

/// Everything needed to build a world.
#[derive(Clone, Debug)]
pub struct Setup {
    /// What is simulated.
    pub scenario: Arc<Scenario>,
    /// The profiles, links and external events generated from the seed.
    pub schedule: Arc<Schedule>,
    /// The seed.
    pub seed: u64,
    /// The latency file's content, where one is named.
    pub(crate) table: Arc<Table>,
    /// The capacity of the trace, if one is kept.
    pub(crate) trace: Option<usize>,
    /// The node whose tape is recorded, if any.
    #[cfg(test)]
    pub(crate) record: Option<u32>,
    /// Whether to check every envelope. Turn this off only for benchmarks.
    pub(crate) checked: bool,
    /// Nodes that never start, sorted. Shrinking uses this so that other nodes keep their numbers and
    /// draws.
    pub(crate) absent: Arc<[u32]>,
    /// A fault of the world itself, for tests of what finds faults.
    #[cfg(test)]
    pub(crate) sabotage: Option<super::sabotage::Sabotage>,
}

impl Setup {
    /// A run of this scenario with this seed, with all checks and no trace.
    #[must_use]
    pub(crate) fn new(
        scenario: Arc<Scenario>,
        schedule: Arc<Schedule>,
        seed: u64,
        table: Arc<Table>,
    ) -> Self {
        Self {
            scenario,
            schedule,
            seed,
            table,
            trace: None,
            #[cfg(test)]
            record: None,
            checked: true,
            absent: Arc::default(),
            #[cfg(test)]
            sabotage: None,
        }
    }

    /// The world at its first moment: the nodes that start with it are up.
    ///
    /// # Errors
    /// The scenario names a latency file and there is no table.
    pub(crate) fn build<C: SimSuite, Q: Queue<Item>>(&self) -> Result<World<C, Q>, NoTable> {
        self.build_with(self.traversal())
    }

    /// Like [`Self::build`], but with or without NAT traversal, whatever the scenario says.
    ///
    /// # Errors
    /// The scenario names a latency file and there is no table.
    pub(crate) fn build_with<C: SimSuite, Q: Queue<Item>>(
        &self,
        traversal: Option<Traversal>,
    ) -> Result<World<C, Q>, NoTable> {
        self.build_on(Q::default(), traversal, None)
    }

    /// Like [`Self::build`], for the one world that this crate compiles.
    pub(crate) fn build_chosen(&self, queue: QueueKind) -> Result<ChosenWorld, NoTable> {
        self.build_chosen_with(queue, None)
    }

    /// Like [`Self::build_chosen`], with a plan's hybrid encryption and events.
    pub(crate) fn build_planned(
        &self,
        queue: QueueKind,
        plan: &Plan,
    ) -> Result<ChosenWorld, NoTable> {
        let mut world = self.build_chosen_with(queue, Some(plan))?;
        world.plan_events(&plan.events);
        Ok(world)
    }

    pub(crate) fn build_chosen_with(
        &self,
        queue: QueueKind,
        plan: Option<&Plan>,
    ) -> Result<ChosenWorld, NoTable> {
        self.build_on(EitherQueue::new(queue), self.traversal(), plan)
    }

    fn traversal(&self) -> Option<Traversal> {
        self.scenario.traversal().then(Traversal::default)
    }

    fn build_on<C: SimSuite, Q: Queue<Item>>(
        &self,
        queue: Q,
        traversal: Option<Traversal>,
        plan: Option<&Plan>,
    ) -> Result<World<C, Q>, NoTable> {
        C::begin();
        let topology = &self.scenario.topology;
        let profiles: Arc<[Profile]> = self.scenario.profiles().into();
        let mut bandwidth = |node| self.profile_of(&profiles, node)?.bandwidth;
        let air = Path::new(topology, self.seed, &self.table, &mut bandwidth)?;
        let mut members = self.members::<C>(&profiles);
        let udp = matches!(topology.transport, Transport::Quic | Transport::Noise);
        let traversal = traversal.filter(|_| udp);
        if let Some(traversal) = traversal {
            let gates = members.iter_mut().filter_map(|member| member.nat.as_mut());
            gates.for_each(|gate| gate.like_linux(traversal.sequential));
        }
        let scenario = &self.scenario.scenario;
        let converge = scenario.faults_until.and(scenario.converge_within);
        let nodes = topology.nodes;
        let sends = |external: &&External| matches!(external.deed, Deed::Send { .. });
        let messages = self.schedule.externals.iter().filter(sends).count();
        let mut world = World {
            seed: self.seed,
            now: Time::ZERO,
            queue,
            payloads: Payloads::default(),
            phone_book: Arc::new(PhoneBook::new(members.iter().map(|m| m.public))),
            natted: members.iter().any(|member| member.nat.is_some()),
            traversal,
            sockets: super::traversal::Sockets::default(),
            meeting: matches!(topology.shape, Shape::Contacts { .. }).then(BTreeSet::new),
            waves: Waves::new(&self.scenario, &self.schedule, &self.table, self.seed),
            members,
            air,
            costs: links::Costs::of(&self.scenario),
            acquainted: BTreeSet::new(),
            profiles,
            scenario: Arc::clone(&self.scenario),
            schedule: Arc::clone(&self.schedule),
            checks: Checks::new(self.seed, nodes, messages, converge),
            checked: self.checked,
            hash: RunHash::new(nodes as usize, WINDOW),
            trace: self.trace.map(Trace::new),
            #[cfg(test)]
            recorder: self.record.map(Recorder::new),
            probes: Vec::new(),
            said: Vec::new(),
            events: 0,
            calm: false,
            buf: vec![0; 4_096],
            follow: Vec::new(),
            outside: 0,
            changes: super::events::Changes::default(),
            served: super::served::Served::default(),
            script: super::script::Script::default(),
            wiretap: plan
                .and_then(|plan| plan.hybrid.clone())
                .map(Wiretap::new)
                .map(Box::new),
            #[cfg(test)]
            sabotage: self.sabotage,
        };
        if world.wiretap.is_some() {
            world.checks.start_wiretap();
        }
        if let Some((waves, fleet)) = world
            .waves
            .as_mut()
            .zip(plan.and_then(|plan| plan.fleet.as_ref()))
        {
            waves.equip(fleet, &self.scenario);
        }
        world.begin();
        Ok(world)
    }

    fn profile_of<'a>(&self, profiles: &'a [Profile], node: u32) -> Option<&'a Profile> {
        let index = self.schedule.profiles.get(node as usize).copied();
        profiles.get(usize::from(index.unwrap_or(0)))
    }

    /// All nodes, with their keys, clocks, NATs and disks.
    fn members<C: SimSuite>(&self, profiles: &[Profile]) -> Vec<Member<C>> {
        let topology = &self.scenario.topology;
        let profile_of = |node| self.profile_of(profiles, node);
        let mut identities = Stream::new(self.seed, "identities");
        let mut identity = || {
            let mut seed = [0; 32];
            identities.fill(&mut seed);
            seed
        };
        (0..topology.nodes)
            .map(|node| {
                let model = profile_of(node).and_then(|profile| profile.clock);
                let clock = Clock::drawn(&model.unwrap_or(topology.clock), self.seed, node);
                let place = self.schedule.profiles.get(node as usize).copied();
                let durable = profile_of(node).is_some_and(|profile| profile.durable);
                let mut member =
                    Member::new(C::keys(identity()), place.unwrap_or(0), clock, durable);
                let kind = profile_of(node).map_or(Nat::None, |profile| profile.nat);
                member.nat = nat::gate(kind, topology.transport, node);
                let has_ip = profile_of(node).is_none_or(|profile| self.scenario.has_ip(profile));
                member.join = (self.scenario.seeds() > 0 && has_ip).then(Box::default);
                member.absent = self.absent.binary_search(&node).is_ok();
                member
            })
            .collect()
    }
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    fn begin(&mut self) {
        self.keep_links();
        for node in 0..self.nodes() {
            if self.members.get(node as usize).is_none_or(|m| m.absent) {
                continue;
            }
            self.boot(node, true);
            self.dial_all(node, self.scenario.topology.dial_within);
            self.join_within(node, self.scenario.topology.dial_within);
            self.sleep_cycle(node);
        }
        self.plan(0);
        if self.checked {
            self.due(
                By::Checks,
                Time::ZERO.plus(crate::check::EVERY),
                0,
                What::Check,
            );
        }
    }

    /// A node starts: with fresh entropy, its clock, and what its disk holds.
    pub(super) fn boot(&mut self, node: u32, forget: bool) {
        let now = self.now;
        if forget {
            self.forget_known(node);
        }
        let Some(member) = self.members.get_mut(node as usize) else {
            return;
        };
        let Some(profile) = self.profiles.get(usize::from(member.profile)) else {
            return;
        };
        let (has_ip, keeps) = (self.scenario.has_ip(profile), profile.durable && !forget);
        let config = size::settings(profile, self.scenario.open().filter(|_| has_ip));
        let config = config.traversal(self.traversal.filter(|_| has_ip).map(|nat| nat.settings));
        let roaming = matches!(self.scenario.topology.shape, Shape::Contacts { .. });
        let config = config.open(config.open.map(|open| open.roaming(roaming)));
        let wiretap = self.wiretap.as_mut();
        let config = config.hybrid(
            wiretap
                .as_ref()
                .and_then(|tap| tap.options.policy_of(profile)),
        );
        if let Some(wiretap) = wiretap.filter(|_| !keeps) {
            wiretap.note_rollback(node, Time::ZERO);
        }
        member.starts += 1;
        let again = member.starts > 1;
        let mut entropy = [0; 32];
        Stream::new(self.seed, &format!("node {node} start {}", member.starts)).fill(&mut entropy);
        let local = member.local(now);
        let storage = Heap::on_demand(size::limits(profile.size));
        let core = Node::build(
            storage,
            member.keys.clone(),
            config,
            Seed::new(entropy),
            local,
        );
        let Ok(core) = core else {
            let what = "no node can be built of these capacities".to_owned();
            let invariant = crate::check::Invariant::TablesInCapacity;
            return self.checks.violate(invariant, now, node, what);
        };
        self.buf.resize(self.buf.len().max(core.max_output()), 0);
        member.core = Some(Box::new(core));
        #[cfg(test)]
        if let Some(recorder) = self.recorder.as_mut().filter(|r| r.node == node) {
            // A tape covers only the time since the last start.
            recorder.restart(config, entropy, local);
        }
        member.wake_at = Time::NEVER;
        member.still_until = Time::ZERO;
        let mut records = Vec::new();
        if let Some(disk) = &mut member.disk {
            if forget {
                disk.wipe(now);
            }
            records = disk.records();
        }
        let off = member
            .clock
            .wall_ms(now)
            .map(|wall| wall.abs_diff(true_wall_ms(now)));
        self.checks.clock_error(off.unwrap_or(0));
        self.checks.started(node, now, again, forget);
        self.note(node, crate::trace::Fact::Life { up: true });
        self.tell_time(node);
        for (key, version, bytes) in records {
            let record = tom_core::api::Record {
                key,
                version,
                bytes: &bytes,
            };
            self.feed(node, Input::Restored(record));
        }
        self.start_radio(node, keeps);
        if has_ip {
            self.tell_address(node);
        }
    }

    fn tell_address(&mut self, node: u32) {
        let mut list = [0; 24];
        let len = self.address_list(self.own_endpoint(node), &mut list);
        let list = list.get(..len).unwrap_or_default();
        self.feed(node, Input::Command(Command::Candidates(list)));
    }

    /// A node with a duty cycle falls asleep when its time comes.
    pub(super) fn sleep_cycle(&mut self, node: u32) {
        let now = self.now;
        let Some(duty) = self.profile(node).and_then(|profile| profile.duty) else {
            return;
        };
        let phase = self.phase(node);
        let asleep = sleep::next_asleep(now, duty, phase);
        if asleep != Time::NEVER {
            self.due(By::Node(node), asleep, node, What::Sleep);
        }
    }

    /// How far into its first turn of being awake and asleep a node starts.
    fn phase(&self, node: u32) -> Span {
        let phase = self.schedule.phases.get(node as usize).copied();
        phase.unwrap_or_default()
    }

    /// It sleeps until its next waking time.
    pub(super) fn sleep(&mut self, node: u32) {
        let now = self.now;
        let Some(member) = self.members.get(node as usize) else {
            return;
        };
        let duty = self.profile(node).and_then(|profile| profile.duty);
        let Some(duty) = duty.filter(|_| member.runs(now)) else {
            return;
        };
        let phase = self.phase(node);
        let awake = sleep::next_awake(now, duty, phase);
        self.suspend(node, awake.since(now));
    }
}
