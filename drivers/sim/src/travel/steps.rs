//! Steps through a run of bare cores.

use super::{ChosenTraveller, describe, show_message, show_node};
use crate::check::Violation;
use crate::steps::Steps;
use crate::time::Time;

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
