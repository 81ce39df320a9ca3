//! What `tom-sim replay` asks of a run, whether of cores or of whole engines.

use super::{ChosenTraveller, describe, show_message, show_node};
use crate::check::Violation;
use crate::time::Time;

pub(crate) trait Steps {
    fn now(&self) -> Time;
    fn end(&self) -> Time;
    fn events(&self) -> u64;
    fn hash(&self) -> u64;
    fn violation(&self) -> Option<&Violation>;
    /// Goes forwards or back to just after this moment, but not past the first violation or the end.
    fn go(&mut self, to: Time);
    /// Plays one event and describes it. `None`: the run is over.
    fn step(&mut self) -> Option<String>;
    /// Describes the next events, one in each line.
    fn upcoming(&self, count: usize) -> Vec<String>;
    fn node(&mut self, node: u32) -> String;
    fn message(&self, number: u32) -> String;
}

impl Steps for ChosenTraveller {
    fn now(&self) -> Time {
        self.here.now()
    }

    fn end(&self) -> Time {
        self.end
    }

    fn events(&self) -> u64 {
        self.here.events()
    }

    fn hash(&self) -> u64 {
        self.here.hash().total()
    }

    fn violation(&self) -> Option<&Violation> {
        self.here.checks().broken()
    }

    fn go(&mut self, to: Time) {
        Self::go(self, to);
    }

    fn step(&mut self) -> Option<String> {
        let event = self.coming()?;
        let line = describe(&self.here, &event);
        Self::step(self);
        Some(line)
    }

    fn upcoming(&self, count: usize) -> Vec<String> {
        let events = self.here.upcoming(count);
        events
            .iter()
            .map(|event| describe(&self.here, event))
            .collect()
    }

    fn node(&mut self, node: u32) -> String {
        show_node(&self.here, node)
    }

    fn message(&self, number: u32) -> String {
        show_message(&self.here, number)
    }
}
