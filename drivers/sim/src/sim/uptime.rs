//! When a node was online: up and awake.

use crate::time::{Span, Time};

#[derive(Default)]
pub(crate) struct Uptime {
    /// In order. The last may begin in the future, when the node wakes, and ends never while it is up.
    periods: Vec<(Time, Time)>,
}

impl Uptime {
    pub(super) fn begin(&mut self, at: Time) {
        self.periods.push((at, Time::NEVER));
    }

    pub(super) fn end(&mut self, now: Time) {
        self.periods.pop_if(|(begin, _)| *begin > now);
        if let Some((_, end)) = self.periods.last_mut() {
            *end = now.min(*end);
        }
    }

    pub(crate) fn between(&self, from: Time, until: Time) -> Span {
        let first = self.periods.partition_point(|(_, end)| *end <= from);
        let later = self.periods[first..].iter();
        let within = later.take_while(|(begin, _)| *begin < until);
        let length = |(begin, end): &(Time, Time)| until.min(*end).since(from.max(*begin)).0;
        Span(within.map(length).sum())
    }

    /// The longest time within a period for which both were online without a break.
    pub(crate) fn longest_with(&self, other: &Self, from: Time, until: Time) -> Span {
        let mut longest = Span::ZERO;
        for (begin, end) in &self.periods {
            for (other_begin, other_end) in &other.periods {
                let first = from.max(*begin).max(*other_begin);
                longest = longest.max(until.min(*end).min(*other_end).since(first));
            }
        }
        longest
    }
}

#[test]
fn sleep_does_not_count_and_a_stop_during_it_cancels_the_waking() {
    let mut uptime = Uptime::default();
    uptime.begin(Time(10));
    for (asleep, until) in [(20, 30), (25, 40), (50, 90)] {
        uptime.end(Time(asleep));
        uptime.begin(Time(until));
    }
    uptime.end(Time(60));
    assert_eq!(uptime.between(Time(0), Time(100)), Span(20));
    assert_eq!(uptime.between(Time(15), Time(42)), Span(7));
}
