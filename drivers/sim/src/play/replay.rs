//! Steps through a run of whole engines. An engine cannot be copied, so going back plays the run from its start.

use super::{Player, Run, Task};
use crate::check::Violation;
use crate::run::QueueKind;
use crate::scenario::line::seconds;
use crate::steps::Steps;
use crate::time::{Span, Time};

pub(crate) struct Replay {
    player: Player,
    /// The run itself may be a nanosecond further.
    now: Time,
}

impl Replay {
    pub(crate) fn new(run: &Run) -> Self {
        Self {
            player: Player::new(run, QueueKind::Wheel, None),
            now: Time::ZERO,
        }
    }

    fn describe(&self, task: &Task) -> String {
        let run = &self.player.run;
        if let Task::Event(index) = task {
            format!("outside: {:?}", run.plan.events[*index].action)
        } else if let Task::External(index) = task {
            format!("outside: {}", run.setup.schedule.externals[*index].deed)
        } else {
            "an application acts".to_owned()
        }
    }
}

impl Steps for Replay {
    fn now(&self) -> Time {
        self.now
    }

    fn end(&self) -> Time {
        Time(self.player.scenario().scenario.duration.0)
    }

    fn events(&self) -> u64 {
        self.player.sim.hash.events()
    }

    fn hash(&self) -> u64 {
        self.player.sim.hash.total()
    }

    fn violation(&self) -> Option<&Violation> {
        self.player.verdicts.violation.as_ref()
    }

    fn go(&mut self, to: Time) {
        let to = to.min(self.end());
        if to < self.now {
            *self = Self::new(&self.player.run);
        }
        self.player.run_before(to.plus(Span(1)).min(self.end()));
        self.now = self.player.now().min(to);
    }

    fn step(&mut self) -> Option<String> {
        let line = self.upcoming(1).pop();
        let line = line.filter(|_| self.violation().is_none())?;
        let player = &mut self.player;
        player.step_before(Time::NEVER);
        self.now = player.now();
        while player.take_event(self.now) {}
        Some(line)
    }

    fn upcoming(&self, count: usize) -> Vec<String> {
        let tasks = self.player.agenda.iter().take(count);
        let tasks = tasks.map(|((at, _), (.., task))| (*at, self.describe(task)));
        let mut all: Vec<_> = tasks
            .chain(self.player.sim.upcoming().take(count))
            .collect();
        all.sort_by_key(|(at, _)| *at);
        let in_time = all.iter().take(count).filter(|(at, _)| *at < self.end());
        in_time
            .map(|(at, what)| format!("{} s  {what}", seconds(*at)))
            .collect()
    }

    fn node(&mut self, node: u32) -> String {
        self.player.sim.describe_node(self.now, node)
    }

    fn message(&self, number: u32) -> String {
        self.player.sim.describe_message(number)
    }
}
