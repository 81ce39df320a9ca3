//! A second application beside the user's: the one that plays a scenario.

use std::any::Any;
use std::collections::VecDeque;

use super::{Error, Event, Sim};
use crate::time::Time;

pub(crate) trait Script: Any + Send + Sync {
    /// Does the next thing that is due before `until`. Returns false if there is none, and the time is `until`.
    fn advance(&mut self, sim: &mut Sim, until: Time) -> bool;

    /// Does all that is due before `until`, up to the first violation.
    fn run_before(&mut self, sim: &mut Sim, until: Time);
}

/// The script, and the events of whichever application does not have the turn.
#[derive(Default)]
pub(super) struct Stage {
    script: Option<Box<dyn Script>>,
    others_events: Option<VecDeque<(u32, Event)>>,
    pub(super) is_scripts_turn: bool,
}

impl Sim {
    /// The events and requests so far are the script's.
    pub(crate) fn follow(&mut self, script: Box<dyn Script>) {
        for request in self
            .hosts
            .iter_mut()
            .flat_map(|host| host.requests.values_mut())
        {
            request.is_scripts = true;
        }
        self.stage.script = Some(script);
        self.stage.others_events = Some(std::mem::take(&mut self.events));
    }

    /// Gives the script the turn, if there is one.
    pub(crate) fn with_script<T>(
        &mut self,
        work: impl FnOnce(&mut dyn Script, &mut Self) -> T,
    ) -> Option<T> {
        let mut script = self.stage.script.take()?;
        self.change_turns();
        let result = work(script.as_mut(), self);
        self.change_turns();
        self.stage.script = Some(script);
        Some(result)
    }

    fn change_turns(&mut self) {
        self.stage.is_scripts_turn ^= true;
        std::mem::swap(
            &mut self.events,
            self.stage.others_events.get_or_insert_default(),
        );
    }

    /// Lets time pass without events for the user, and returns the first violation.
    pub(crate) fn run_unwatched(&mut self, until: Time) -> Result<(), Error> {
        let mut first = self.violations.pop_front();
        loop {
            let scripted = self.with_script(|script, sim| {
                sim.stage.others_events = None;
                script.run_before(sim, until);
            });
            while scripted.is_none() && self.violations.is_empty() && self.step_before(until) {
                self.events.clear();
            }
            self.events.clear();
            let Some(violation) = self.violations.pop_front() else {
                return first.map_or(Ok(()), |violation| Err(Error::Violation(violation)));
            };
            first.get_or_insert(violation);
        }
    }

    /// Returns false if nothing was due before `until`.
    pub(super) fn advance(&mut self, until: Time) -> bool {
        let scripted = self.with_script(|script, sim| script.advance(sim, until));
        scripted.unwrap_or_else(|| self.step_before(until))
    }

    pub(super) fn emit(&mut self, node: u32, event: Event) {
        if let Some(events) = &mut self.stage.others_events {
            events.push_back((node, event.clone()));
        }
        self.events.push_back((node, event));
    }

    /// Only the application that has asked gets a reply.
    pub(super) fn emit_reply(&mut self, node: u32, reply: Event, is_scripts: bool) {
        match &mut self.stage.others_events {
            _ if is_scripts == self.stage.is_scripts_turn => self.events.push_back((node, reply)),
            Some(events) => events.push_back((node, reply)),
            None => {}
        }
    }
}
