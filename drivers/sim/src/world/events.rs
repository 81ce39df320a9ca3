//! Plays a plan's events: restores from older backups, clones, and nodes that turn into adversaries.

use std::str::FromStr;

use super::{Item, Stop, World};
use crate::draw::{Chance, Stream};
use crate::engine::Queue;
use crate::scenario::graph::choose;
use crate::scenario::units::read_share;
use crate::scenario::{Action, Behaviour, Event, LineError};
use crate::suite::SimSuite;
use crate::time::{Span, Time};

/// When nodes are restored. It is parsed from `AT,AGE,SHARE[,EVERY]`, such as `5min,3min,10%,2min`.
///
/// At `AT`, that share of all nodes continues from a backup that is `AGE` old. With `EVERY`, this
/// repeats with newly chosen nodes until faults end. Only durable nodes are chosen.
/// A scenario file says the same with an [`Action::Restore`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Restores {
    at: Span,
    age: Span,
    share: Chance,
    every: Option<Span>,
}

/// This is an option of the command, so its durations are spelt as all others there.
fn read_span(text: &str) -> Result<Span, LineError> {
    let duration = tom_host::duration::or_seconds(text).map_err(|why| LineError(why.into()))?;
    Ok(Span(duration.as_nanos() as u64))
}

impl FromStr for Restores {
    type Err = LineError;

    fn from_str(text: &str) -> Result<Self, LineError> {
        let (at, age, share, every) = match text.split(',').collect::<Vec<_>>()[..] {
            [at, age, share] => (at, age, share, None),
            [at, age, share, every] => (at, age, share, Some(read_span(every)?)),
            _ => return Err(LineError("write it as `5min,3min,10%[,2min]`".into())),
        };
        if every.is_some_and(|every| every < Span::from_secs(1)) {
            return Err(LineError("write an interval of 1s or more".into()));
        }
        Ok(Self {
            at: read_span(at)?,
            age: read_span(age)?,
            share: Chance::from_unit(read_share(share)?),
            every,
        })
    }
}

impl From<Restores> for Event {
    fn from(restores: Restores) -> Self {
        let action = Action::Restore {
            age: restores.age,
            fraction: restores.share,
            every: restores.every,
        };
        Self {
            at: restores.at,
            times: None,
            apart: None,
            action,
        }
    }
}

/// What an event does to one node.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Change {
    /// With the age of the backup.
    Restore(Span),
    Turn(Option<Behaviour>),
}

/// The changes of a run in order, each with its time and node.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    all: Vec<(Time, u32, Change)>,
    done: usize,
    restored: usize,
}

impl<C: SimSuite, Q: Queue<Item>> World<C, Q> {
    /// Plans the events that need no whole engines. Call this once, before the first event.
    pub(crate) fn plan_events(&mut self, events: &[Event]) {
        let head = &self.scenario.scenario;
        let calm = Time(head.faults_until.unwrap_or(head.duration).0);
        let durable = (0..)
            .zip(&self.members)
            .filter(|(_, member)| member.disk.is_some());
        let durable: Vec<u32> = durable.map(|(node, _)| node).collect();
        // They draw like further entries of `[[fault]]`.
        for (index, event) in (self.scenario.fault.len()..).zip(events) {
            let mut at = Time(event.at.0);
            let mut stream = Stream::new(self.seed, &format!("fault {index}"));
            let nodes = f64::from(self.nodes());
            let mut choose_share = |share: Chance| {
                let count = libm::round(share.as_unit() * nodes) as usize;
                choose(&durable, count, &mut stream)
            };
            if let Action::Turn { node, into } = event.action {
                self.changes.all.push((at, node, Change::Turn(into)));
            } else if let Action::Clone { fraction, every } = event.action {
                for node in choose_share(fraction) {
                    self.plan_turns(at, calm, node, every);
                }
            } else if let Action::Restore {
                age,
                fraction,
                every,
            } = event.action
            {
                while at < calm {
                    for node in choose_share(fraction) {
                        self.plan_restore(at, node, age);
                    }
                    at = every.map_or(Time::NEVER, |every| at.plus(every));
                }
            }
        }
        self.changes.all.sort_by_key(|(at, ..)| *at);
    }

    /// The disk of the copy that waits is the one from just before the last change of turns.
    fn plan_turns(&mut self, copied: Time, until: Time, node: u32, turn: Span) {
        let mut at = copied.plus(turn);
        while at < until {
            self.plan_restore(at, node, Span(turn.0.saturating_add(1)));
            at = at.plus(turn);
        }
    }

    pub(super) fn plan_restore(&mut self, at: Time, node: u32, age: Span) {
        if let Some(disk) = &mut self.members[node as usize].disk {
            disk.reach = disk.reach.max(age);
            self.changes.all.push((at, node, Change::Restore(age)));
        }
    }

    /// The number of restores so far.
    #[must_use]
    pub(crate) const fn restored(&self) -> usize {
        self.changes.restored
    }

    /// Applies the next change if it comes before `end` and before every event. Returns whether it did.
    pub(crate) fn change_before(&mut self, end: Time) -> bool {
        let Some(&(at, ..)) = self.changes.all.get(self.changes.done) else {
            return false;
        };
        let is_next = at < end && self.queue.next_time().is_none_or(|next| at < next);
        is_next && self.run_changes(at) == Stop::Reached
    }

    /// Runs up to the last change that is due by `until`, or up to the first violation.
    pub(super) fn run_changes(&mut self, until: Time) -> Stop {
        while let Some(&(at, node, change)) = self.changes.all.get(self.changes.done)
            && at <= until
        {
            if self.run_events(at) == Stop::Reached {
                self.changes.done += 1;
                match change {
                    Change::Restore(age) => {
                        self.changes.restored += 1;
                        self.restore(node, age);
                    }
                    // Once faults are over, everybody stays honest.
                    Change::Turn(into) => self.turn(node, into.filter(|_| !self.calm)),
                }
            }
            if let Some(violation) = self.checks.broken() {
                return Stop::Violated(Box::new(violation.clone()));
            }
        }
        Stop::Reached
    }
}

#[test]
fn durable_nodes_are_restored_until_faults_are_over() {
    let text = "scenario = { name = 'a', duration = '1h', faults_until = '35min' }
                topology = { nodes = 100 }
                profile = [{ class = 'a', share = 0.5, durable = false }, { share = 0.5 }]";
    let loaded = crate::load::Loaded::of_text(text, "a.toml", None, None).unwrap();
    let setup = loaded.setup(1).unwrap();
    for (restores, count) in [("10min,5min,20%", 20), ("10min,5min,20%,10min", 60)] {
        let mut world: crate::world::ChosenWorld = setup.build().unwrap();
        world.plan_events(&[restores.parse::<Restores>().unwrap().into()]);
        assert_eq!(world.changes.all.len(), count);
        for (_, node, change) in world.changes.all {
            assert_eq!(setup.schedule.profiles[node as usize], 1);
            assert_eq!(change, Change::Restore(Span::from_secs(300)));
        }
    }
    for wrong in ["10min,5min", "10min,5min,120%", "10min,5min,20%,0s"] {
        assert!(wrong.parse::<Restores>().is_err(), "{wrong}");
    }
}
