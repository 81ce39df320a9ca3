//! Runs whole engines: real Noise packets over the network's model, and records on simulated disks.
//!
//! [`World`](crate::world::World) models links and joining around bare cores, which is what lets it run a million.
//! Here that policy is the engine's own, and the simulator is only its sockets, timers and disks.

#[cfg(test)]
mod agreement;
mod apps;
mod driver;
mod lanes;
mod ledger;
mod replay;

use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};

use tom_core::api::Outgoing;
use tom_core::time as core_time;
use tom_engine::api::request;

use crate::check::{Invariant, Violation};
use crate::draw::Stream;
use crate::engine::hash::RunHash;
use crate::engine::payload::{Handle, Payloads};
use crate::engine::{EitherQueue, Key, Queue};
use crate::load::Run;
use crate::net::Why;
use crate::net::path::Path;
use crate::run::{Outcome, Progress, QueueKind, Verdict, Wrong, milestones};
use crate::scenario::model::SuiteKind;
use crate::scenario::names::SKIPPED;
use crate::scenario::{Action, Deed, EngineOptions, Event};
use crate::time::{Span, Time};
use crate::world::{Setup, class};
use apps::{Apps, Asked, Task};
use driver::Host;
pub(crate) use lanes::Lanes;
use ledger::Ledger;
pub(crate) use ledger::{INVARIANTS, METRICS};
pub(crate) use replay::Replay;

/// A run that has this many events at one moment will never reach the next.
const MAX_EVENTS_AT_ONCE: u32 = 1_000_000;
const HASH_WINDOW: Span = Span::from_secs(10);

/// An entry of the queue.
#[derive(Clone, Copy, Debug)]
enum Due {
    /// One of the plan's events, by its index.
    Event(usize),
    /// One of the schedule's external events, by its index.
    External(usize),
    /// One of the applications' tasks, by its number.
    Task(u32),
    /// An engine's deadline.
    Wake(u32),
    /// A disk may have finished a write.
    Written(u32),
    /// A packet reaches its receiver's access link.
    Arrive(Packet),
    /// It is through that link.
    Receive(Packet),
}

#[derive(Clone, Copy, Debug)]
struct Packet {
    node: u32,
    from: SocketAddr,
    to: SocketAddr,
    bytes: Handle,
}

struct Hosts<'a> {
    setup: &'a Setup,
    options: EngineOptions,
    events: &'a [Event],
    now: Time,
    queue: EitherQueue<Due>,
    /// Counts the queue's entries, so that those of one moment keep their order.
    sequence: u32,
    /// How many entries in a row were due at this moment.
    at_once: u32,
    path: Path,
    lanes: Lanes,
    payloads: Payloads,
    hosts: Vec<Host>,
    /// The node that has or had each address. None is given out twice.
    owners: BTreeMap<SocketAddr, u32>,
    /// The pairs of nodes between which no packet passes, both ways.
    cut: BTreeSet<(u32, u32)>,
    ledger: Ledger,
    apps: Apps,
    hash: RunHash,
    /// The first violation, which ends the run.
    violation: Option<Violation>,
    /// The plan's events that could not happen or did not hold.
    failures: Vec<Wrong>,
    /// How many repetitions of each kind of event could not happen.
    skipped: BTreeMap<&'static str, u64>,
}

/// Plays a setup with whole engines, to its end or to the first violation.
pub(crate) fn run(
    run: &Run,
    options: EngineOptions,
    queue: QueueKind,
    progress: Progress<'_>,
) -> Outcome {
    let started = crate::suite::cpu_ns();
    let mut outcome = Outcome::blank(&run.setup, SuiteKind::Real);
    let played = catch_unwind(AssertUnwindSafe(|| {
        Hosts::of_run(run, options, queue).play(&mut outcome, progress);
    }));
    if let Err(panic) = played {
        outcome.crashed(panic.as_ref(), None);
    }
    outcome.cpu_s = crate::suite::cpu_ns().saturating_sub(started) as f64 / 1e9;
    outcome
}

impl<'a> Hosts<'a> {
    fn of_run(run: &'a Run, options: EngineOptions, queue: QueueKind) -> Self {
        Self {
            lanes: run.lanes.clone(),
            ..Self::new(&run.setup, options, &run.plan.events, queue)
        }
    }

    fn new(
        setup: &'a Setup,
        options: EngineOptions,
        events: &'a [Event],
        queue: QueueKind,
    ) -> Self {
        let (topology, profiles) = (&setup.scenario.topology, setup.scenario.profiles());
        let profile = |node: u32| &profiles[usize::from(setup.schedule.profiles[node as usize])];
        let users: BTreeSet<_> = events
            .iter()
            .flat_map(|event| event.action.users())
            .map(|(_, node)| node)
            .collect();
        let mut bandwidth = |node| {
            options
                .relay_bandwidth
                .filter(|_| !users.contains(&node))
                .or(profile(node).bandwidth)
        };
        let path = Path::new(topology, setup.seed, &setup.table, &mut bandwidth);
        let mut identities = Stream::new(setup.seed, "identities");
        let host = |node| {
            Host::new(
                &mut identities,
                profile(node),
                setup.scenario.open(),
                users.contains(&node),
            )
        };
        Self {
            setup,
            options,
            events,
            now: Time::ZERO,
            queue: EitherQueue::new(queue),
            sequence: 0,
            at_once: 0,
            path: path.expect("a loaded scenario has its latency table"),
            lanes: Lanes::default(),
            payloads: Payloads::default(),
            hosts: (0..topology.nodes).map(host).collect(),
            owners: BTreeMap::new(),
            cut: BTreeSet::new(),
            ledger: Ledger::new(setup.seed),
            apps: Apps::default(),
            hash: RunHash::new(topology.nodes as usize, HASH_WINDOW),
            violation: None,
            failures: Vec::new(),
            skipped: BTreeMap::new(),
        }
    }

    fn play(mut self, outcome: &mut Outcome, progress: Progress<'_>) {
        self.begin();
        for end in milestones(&self.setup.scenario) {
            self.run_before(end);
            progress(self.now);
        }
        self.sample_group();
        self.sample_topic();
        self.conclude(outcome);
    }

    /// Handles all that is due before `end`, up to the first violation.
    fn run_before(&mut self, end: Time) {
        while self.violation.is_none() && self.step_before(end).is_some() {}
    }

    fn begin(&mut self) {
        for (index, external) in self.setup.schedule.externals.iter().enumerate() {
            self.schedule(external.at, Due::External(index));
        }
        for (index, event) in self.events.iter().enumerate() {
            self.schedule(Time(event.at.0), Due::Event(index));
        }
        self.choose_old_nodes();
        self.start_all();
    }

    /// Handles the next entry, and returns it. If none is due before `end`, the clock moves there.
    fn step_before(&mut self, end: Time) -> Option<Due> {
        let Some((key, due)) = self.queue.pop_before(end) else {
            self.now = end;
            return None;
        };
        if key.time == self.now {
            self.at_once += 1;
        } else {
            self.at_once = 0;
        }
        self.now = key.time;
        self.handle(key, due);
        if let (Due::Wake(node), MAX_EVENTS_AT_ONCE..) = (due, self.at_once) {
            let what = "its deadline does not move".to_owned();
            self.check(node, Err((Invariant::NoLivelock, what)));
        }
        Some(due)
    }

    fn choose_old_nodes(&mut self) {
        let mut others: Vec<_> = (0..self.hosts.len() as u32)
            .filter(|node| !self.hosts[*node as usize].uses_ports)
            .collect();
        let mut draws = Stream::new(self.setup.seed, "old nodes");
        for _ in 0..(self.options.old.as_unit() * others.len() as f64).round() as usize {
            let node = others.swap_remove(draws.below(others.len() as u64) as usize);
            self.hosts[node as usize].is_old = true;
        }
    }

    fn schedule(&mut self, at: Time, due: Due) {
        self.sequence = self.sequence.wrapping_add(1);
        self.queue.push(Key::new(at, 0, self.sequence), due);
    }

    fn handle(&mut self, key: Key, due: Due) {
        match due {
            Due::Event(index) => {
                let Event {
                    action,
                    times,
                    apart,
                    ..
                } = self.events[index];
                for time in 1..times.unwrap_or(1) {
                    self.later(
                        Span(
                            apart
                                .unwrap_or(Span::from_secs(1))
                                .0
                                .saturating_mul(time.into()),
                        ),
                        0,
                        Task::Act(action),
                    );
                }
                if let Err(detail) = self.act(action) {
                    self.fail(action.into(), None, detail);
                }
            }
            Due::External(index) => {
                let deed = self.setup.schedule.externals[index].deed.clone();
                match Action::try_from(deed) {
                    // Drawn traffic and churn do not know which nodes are down.
                    Ok(action) => _ = self.act(action),
                    Err(deed) => {
                        self.path.befall(&deed);
                        if deed == Deed::Calm {
                            self.start_all();
                        }
                    }
                }
            }
            Due::Task(number) => self.do_task(number),
            Due::Wake(node) => self.wake(key, node),
            Due::Written(node) => self.finish_write(key, node),
            Due::Arrive(packet) => self.arrive(packet),
            Due::Receive(packet) => self.receive(key, packet),
        }
    }

    /// Carries out an action, or says why that fails.
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others are the applications'"
    )]
    fn act(&mut self, action: Action) -> Result<(), String> {
        let now = self.instant();
        match action {
            Action::Start {
                node,
                moves,
                forget,
            } => self.start(node, moves, forget)?,
            Action::Stop { node } => self.stop(node, true)?,
            Action::Crash { node } => self.stop(node, false)?,
            Action::Restart { node, moves } => {
                self.stop(node, true)?;
                self.start(node, moves, false)?;
            }
            Action::Join { node, inviter } => {
                let join = request::Join::new(self.hosts[inviter as usize].invite.clone());
                self.ask(node, join, Asked::Surely)?;
            }
            Action::JoinAll { over } => {
                let (mut draws, nodes) = (
                    Stream::new(self.setup.seed, "inviters"),
                    self.hosts.len() as u32,
                );
                for node in 1..nodes {
                    let inviter = draws.below(node.into()) as u32;
                    self.later(
                        Span(over.0 / u64::from(nodes) * u64::from(node)),
                        node,
                        Task::Act(Action::Join { node, inviter }),
                    );
                }
            }
            Action::BackUp { node } => self.back_up(node),
            Action::RollBack { node } => self.roll_back(node)?,
            Action::Cut { node, peer } => self.cut.extend([(node, peer), (peer, node)]),
            Action::Send {
                from,
                to,
                size,
                lifetime,
                priority,
                port,
            } => {
                let payload = self.ledger.next_payload(size);
                let lifetime = lifetime.map(|span| core_time::Span::from_millis(span.as_millis()));
                let message = Outgoing::new(self.hosts[to as usize].address(), &payload)
                    .lifetime(lifetime)
                    .class(class(priority));
                self.ledger.sender_down += u64::from(!self.hosts[from as usize].is_up());
                let engine = self.engine(from)?;
                let lifetime = lifetime.unwrap_or(engine.core().settings().max_lifetime());
                let sent = engine.send_on(now, apps::port(port), false, message);
                let id = sent.map_err(|refusal| {
                    self.ledger.refusals.push((self.now, refusal));
                    format!("node {from} refuses: {refusal}")
                })?;
                let sender = self.hosts[from as usize].address();
                let ends = self.now.plus(Span::from_millis(lifetime.as_millis()));
                self.ledger.accepted(self.now, id, sender, to, size, ends);
                self.drain(from);
            }
            Action::ExpectLink { node, peer } => {
                for (from, to) in [(node, peer), (peer, node)] {
                    let address = self.hosts[to as usize].address();
                    let mut links = self.engine(from)?.links();
                    if !links.any(|(_, link)| link.peer == address) {
                        return Err(format!("node {from} has no link to node {to}"));
                    }
                }
            }
            _ => self.act_above(action)?,
        }
        Ok(())
    }

    fn start_all(&mut self) {
        for node in 0..self.setup.scenario.topology.nodes {
            if self.engine(node).is_err()
                && let Err(detail) = self.start(node, false, false)
            {
                self.fail("start", Some(node), detail);
            }
        }
    }

    fn fail(&mut self, what: &str, node: Option<u32>, detail: String) {
        self.failures.push(Wrong {
            what: what.to_owned(),
            at_s: Some(self.now.0 as f64 / 1e9),
            node,
            detail,
            message: None,
        });
    }

    fn check(&mut self, node: u32, result: ledger::Check) {
        if let Err((invariant, what)) = result {
            self.violation.get_or_insert(Violation {
                invariant,
                at: self.now,
                node,
                what,
                number: None,
            });
        }
    }

    fn conclude(self, outcome: &mut Outcome) {
        outcome.hash = format!("{:016x}", self.hash.total());
        outcome.events = self.hash.events();
        outcome.simulated_s = self.now.0 as f64 / 1e9;
        let lost = Why::ALL.map(|why| (why.name().to_owned(), self.path.counts().of(why)));
        outcome.lost = lost.into();
        for (kind, &count) in &self.skipped {
            outcome
                .metrics
                .insert(format!("{SKIPPED}{kind}"), count as f64);
        }
        outcome.wrong.clone_from(&self.failures);
        let figure = |name: &str, window| self.sampled_figure(name, window);
        self.ledger
            .judge(self.now, &self.setup.scenario, figure, outcome);
        if let Some(violation) = &self.violation {
            outcome.verdict = Verdict::of(violation);
            outcome.wrong = vec![violation.into()];
        } else if !outcome.wrong.is_empty() {
            outcome.verdict = Verdict::Failed;
        }
    }
}
