//! Plays a scenario on a [`Sim`]: its events and faults, and the built-in applications.
//!
//! The applications act only through the public methods of [`Sim`]. Their checks and figures also read its ledger and
//! its disks, since a node cannot be its own judge.
#![expect(
    clippy::unnecessary_mut_passed,
    reason = "`scene!` serves the judges that only read too"
)]

#[cfg(test)]
mod agreement;
mod calls;
mod contacts;
#[cfg(test)]
mod dials_test;
mod effects;
mod faults;
mod figures;
mod files;
mod friends;
mod group;
mod judges;
mod lives;
mod machines;
mod messages;
mod names;
mod order;
mod outcome;
mod pins;
mod programs;
mod publishers;
mod reading;
mod recovery;
mod refusals;
mod replay;
mod requests;
mod runs;
mod samples;
mod scene;
mod script;
mod served;
mod sessions;
mod tasks;
#[cfg(test)]
mod theft_test;
mod topic;
mod twins;
mod verdicts;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use tom_engine::api::{Address, RequestId};

use crate::draw::mix;
use crate::run::{QueueKind, Wrong};
use crate::scenario::{Action, EngineOptions, Scenario};
use crate::sim::{Error, NodeState, Sim};
use crate::time::Time;
use crate::trace::Trace;
pub(crate) use effects::with_effects;
pub(crate) use figures::outcome_without_script;
#[cfg(test)]
pub(crate) use machines::kinds_at_start;
pub(crate) use outcome::{Played, Run};
pub(crate) use recovery::{PROMISES, SETTLING, TURN, TURNS};
pub(crate) use replay::Replay;
use scene::scene;
pub(crate) use script::{accompany, outcome_so_far};
use tasks::{Asked, Task};

/// The error says why something could not be done.
type Done<T = ()> = Result<T, Box<dyn std::error::Error>>;

struct Player {
    run: Arc<Run>,
    options: EngineOptions,
    sim: Sim,
    /// By time and number. Each has its node, and the number of that node's start.
    agenda: BTreeMap<(Time, u64), (u32, u32, Task)>,
    tasks_made: u64,
    asked: BTreeMap<RequestId, Asked>,
    draws: u64,
    /// The nodes that run an application above messages.
    users: BTreeSet<u32>,
    faults: faults::Faults,
    doors: messages::Doors,
    calls: calls::Calls,
    files: files::Files,
    /// The provider of each name.
    names: Vec<u32>,
    group: group::Group,
    topic: topic::Topic,
    publishers: publishers::Publishers,
    pins: pins::Pins,
    notes: BTreeMap<u32, requests::Notes>,
    judges: judges::Judges,
    samples: samples::Samples,
    verdicts: verdicts::Verdicts,
    /// The plan's events that could not happen or did not hold.
    failures: Vec<Wrong>,
    /// How many repetitions of each kind of event could not happen.
    skipped: BTreeMap<&'static str, u64>,
}

impl Player {
    /// The run at its first moment, with all nodes up.
    fn new(run: &Run, queue: QueueKind, trace: Option<Trace>) -> Self {
        let run = &*twins::shown_play(run);
        let users = machines::users(&run.plan);
        let mut sim = machines::build(run, &users, queue);
        if let Some(trace) = trace {
            sim.begin_trace(trace);
        }
        sim.tap.checks_envelopes = run.plan.hunt.is_some();
        sim.board.writes = run.plan.hunt.is_some().then(Vec::new);
        let mut player = Self {
            run: Arc::new(run.clone()),
            options: run.plan.engine.unwrap_or_default(),
            sim,
            agenda: BTreeMap::new(),
            tasks_made: 0,
            asked: BTreeMap::new(),
            draws: 0,
            users,
            faults: faults::Faults::default(),
            doors: messages::Doors::default(),
            calls: calls::Calls::default(),
            files: files::Files::default(),
            names: Vec::new(),
            group: group::Group::default(),
            topic: topic::Topic::default(),
            publishers: publishers::Publishers::default(),
            pins: pins::Pins::default(),
            notes: BTreeMap::new(),
            judges: judges::Judges::default(),
            samples: samples::Samples::default(),
            verdicts: verdicts::Verdicts::default(),
            failures: Vec::new(),
            skipped: BTreeMap::new(),
        };
        if player.options.records_of.is_some() {
            player.note_cause("old-records", None);
        }
        player.fill_agenda();
        player.start_all();
        player
    }

    fn scenario(&self) -> &Scenario {
        &self.run.setup.scenario
    }

    const fn now(&self) -> Time {
        self.sim.now()
    }

    fn address(&self, node: u32) -> Address {
        self.sim.address(node).expect("the scenario is valid")
    }

    fn state(&self, node: u32) -> NodeState {
        self.sim.state(node).expect("the scenario is valid")
    }

    fn is_hunt(&self) -> bool {
        self.run.plan.hunt.is_some()
    }

    fn draw(&mut self, bound: u64) -> u64 {
        self.draws += 1;
        mix(mix(self.run.setup.seed) ^ self.draws) % bound.max(1)
    }

    fn ensure_runs(&self, node: u32) -> Done {
        if !self.sim.runs(node) {
            return Err(format!("node {node} is down or asleep").into());
        }
        Ok(())
    }

    /// Handles all that is due before `end`, up to the first violation.
    fn run_before(&mut self, end: Time) {
        while self.verdicts.violation.is_none() {
            let until = self.next_task_at().min(end);
            if self.take_event(until) {
                continue;
            }
            if until == end {
                return;
            }
            self.do_next_task();
        }
    }

    /// Handles one entry of the simulation or one task. Returns false if there was none before `end`.
    fn step_before(&mut self, end: Time) -> bool {
        let until = self.next_task_at().min(end);
        if self.sim.step_before(until) {
            return true;
        }
        if until < end {
            self.do_next_task();
        }
        until < end
    }

    /// Returns false if there was none before `until`.
    fn take_event(&mut self, until: Time) -> bool {
        match self.sim.next_event(until) {
            Ok(None) => return false,
            Ok(Some((node, event))) => self.on_event(node, event),
            Err(Error::Violation(violation)) => scene!(self).raise(violation, &[]),
            Err(error) => self.fail("request", None, &error),
        }
        true
    }

    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "each part takes its own, and passes the others on"
    )]
    fn act(&mut self, action: Action) -> Done {
        self.judges.rest.acted_at = self.now();
        self.judges.contacts.note_tried(action);
        match action {
            Action::OwnTopic { node } => self.publishers.own(&self.topic, node)?,
            Action::AdmitPublisher { node } => self.publishers.admit(scene!(self), node)?,
            Action::RevokePublisher { node } => self.publishers.revoke(scene!(self), node)?,
            Action::Join { node, inviter } => self.sim.join(node, inviter)?,
            Action::JoinAll { over } => self.join_all(over),
            Action::MeetFriends { over } => self.meet_friends(over)?,
            Action::ExpectLink { node, peer } => {
                scene!(self).ensure_linked(node, peer)?;
                scene!(self).ensure_linked(peer, node)?;
            }
            Action::SendFile { from, to, size } => self.send_file(from, to, size)?,
            Action::PostFile { from, size } => self.post_file(from, size)?,
            Action::FetchFile { node } => self.fetch_file(node)?,
            Action::OfferNames { count } => self.offer_names(count)?,
            Action::FindNames { count, over } => self.find_names(count, over)?,
            Action::Subscribe { people, over } => self.subscribe_all(people, over),
            Action::Publish { from, size } => self.publish(from, size)?,
            Action::Ask {
                node,
                request,
                peer,
            } => self.make_request(node, request, peer)?,
            _ => self.act_on_machines(action)?,
        }
        Ok(())
    }

    /// A hunt draws blindly, so what cannot be done there is only counted.
    fn fail(&mut self, what: &'static str, node: Option<u32>, why: &dyn std::error::Error) {
        if self.is_hunt() {
            *self.skipped.entry(what).or_default() += 1;
            return;
        }
        self.failures.push(Wrong {
            what: what.to_owned(),
            at_s: Some(self.now().0 as f64 / 1e9),
            node,
            detail: why.to_string(),
            message: None,
        });
    }
}
