//! Twins: two plays of one story, which differ in something that must not matter.

use serde::{Deserialize, Serialize};

use super::{Action, Event, Plan, Settings};
use crate::time::Span;

/// A wrong clock is set right between the end of a brief run and the next start.
pub(super) const CLOCK_GAP: Span = Span::from_secs(1);

/// What a seed may draw as the difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Change {
    /// A node restarts after every act.
    Restart,
    /// It runs with other settings before every act.
    BriefRun,
    /// It runs with a wrong clock before every act.
    WrongClock,
    /// It is of another kind.
    Kind,
    /// It has carriers in place of UDP.
    Guest,
    /// Nothing but keys, delays and randomness.
    Keys,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Play {
    First,
    Second,
}

impl Plan {
    pub(crate) fn has_twins(&self) -> bool {
        self.hunt.as_ref().is_some_and(|hunt| hunt.twins)
    }

    /// One of the two plays, as an ordinary plan.
    pub(crate) fn of_play(&self, play: Play) -> Self {
        let mut plan = self.clone();
        plan.hunt.iter_mut().for_each(|hunt| hunt.twins = false);
        let is_second = play == Play::Second;
        plan.carriers.retain(|carrier| is_second || !carrier.twin);
        plan.nodes.retain(|entry| is_second || !entry.twin);
        // The first table of a node counts.
        plan.nodes.sort_by_key(|entry| !entry.twin);
        let events = self.events.iter();
        plan.events = events.flat_map(|event| event.in_play(play)).collect();
        plan.events.sort_by_key(|event| event.at);
        plan
    }
}

impl Event {
    fn in_play(&self, play: Play) -> Vec<Self> {
        let Action::Detour {
            node,
            lasts,
            crash,
            settings,
            clock_off,
            behind,
        } = self.action
        else {
            return vec![self.clone()];
        };
        let after = |wait: u64, action| Self {
            at: Span(self.at.0 + wait),
            action,
            ..self.clone()
        };
        if play == Play::First {
            return vec![after(lasts.0, Action::start(node))];
        }
        let end = if crash {
            Action::Crash { node }
        } else {
            Action::Stop { node }
        };
        let mut events = vec![after(0, end)];
        if lasts == Span::ZERO {
            events.push(after(0, Action::start(node)));
            return events;
        }
        if let Some(by) = clock_off {
            let lasts = Span(lasts.0 - CLOCK_GAP.0 / 2);
            let wrong_clock = Action::WrongClock {
                node,
                by,
                behind,
                lasts,
            };
            events.push(after(0, wrong_clock));
        }
        events.push(after(0, Action::StartWith { node, settings }));
        events.push(after(lasts.0 - CLOCK_GAP.0, Action::Stop { node }));
        let settings = Settings::Usual;
        events.push(after(lasts.0, Action::StartWith { node, settings }));
        events
    }
}
