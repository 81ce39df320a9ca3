//! The everyday life of a town: hours in which people come and go, write to each other, and newcomers arrive.

use super::Story;
use super::features::message;
use crate::scenario::Action;
use crate::time::Span;

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;
/// Hours of a larger town cost minutes.
const LARGE: u32 = 30;
/// The features are used once in this time.
const ROUND: Span = Span::from_secs(10 * MINUTE);

impl Story {
    /// The last nodes stay off until later, one in five.
    pub(super) fn hold_newcomers_back(&mut self) {
        self.newcomers = self.nodes / 5;
        let joining = std::mem::replace(&mut self.now, Span::ZERO);
        for node in self.nodes - self.newcomers..self.nodes {
            self.add(Action::Stop { node });
        }
        self.now = joining;
    }

    /// At its end all nodes run.
    pub(super) fn grow_old(&mut self) {
        let begun = self.now;
        let most = if self.nodes > LARGE { 1 } else { 5 };
        let age = self.dice.pick(&[1, 1, 1, 2, 5]).min(most) * HOUR;
        let end = Span(begun.0 + Span::from_secs(age).0);
        for node in self.seeds..self.nodes {
            self.now = begun;
            if node >= self.nodes - self.newcomers {
                self.wait_up_to(age);
                self.add(Action::start(node));
            }
            if !self.cast.contains(&node) {
                self.come_and_go(node, end);
            }
        }
        if self.dice.one_in(4) {
            self.now = begun;
            self.report_to_collector(age);
        }
        self.now = begun;
        while self.now.0 + ROUND.0 <= end.0 {
            self.renew_subscriptions();
            self.wait(Span(ROUND.0 / 2));
            self.focus = self.pair();
            let next = Span(self.now.0 + ROUND.0 / 2);
            self.use_some(2);
            self.now = self.now.max(next);
        }
        self.now = self.now.max(end);
    }

    fn wait_up_to(&mut self, seconds: u64) {
        let wait = self.dice.below(seconds as u32);
        self.wait(Span::from_secs(wait.into()));
    }

    /// A phone is awake for minutes, and a computer for hours. Each writes to somebody while it is.
    fn come_and_go(&mut self, node: u32, end: Span) {
        let is_phone = self.phones.contains(&node);
        let (awake, away) = if is_phone {
            (4 * MINUTE, HOUR)
        } else {
            (6 * HOUR, 2 * HOUR)
        };
        loop {
            self.wait(Span::from_secs(20));
            self.wait_up_to(awake);
            if self.now >= end {
                return;
            }
            let others = self.nodes - 1;
            let to = (node + 1 + self.dice.below(others)) % self.nodes;
            self.add(message(node, to, 200, None));
            self.wait(Span::from_secs(15));
            let lasts = Span::from_secs(MINUTE + u64::from(self.dice.below(away as u32)));
            let lasts = Span(lasts.0.min(end.0.saturating_sub(self.now.0)));
            if lasts == Span::ZERO {
                return;
            }
            self.go_away(node, lasts, is_phone);
        }
    }

    fn go_away(&mut self, node: u32, lasts: Span, is_phone: bool) {
        let moves = self.dice.one_in(3);
        if is_phone || self.dice.one_in(2) {
            self.add(Action::Suspend { node, lasts });
            if moves {
                self.add(Action::Move { node });
            }
            return self.wait(lasts);
        }
        let end = self
            .dice
            .pick(&[Action::Stop { node }, Action::Crash { node }]);
        self.add(end);
        self.wait(lasts);
        self.add(Action::Start {
            node,
            moves,
            forget: false,
        });
    }

    /// Strangers write once a minute to one of the cast, who reads nothing.
    fn report_to_collector(&mut self, age: u64) {
        let (node, begun) = (self.cast[0], self.now);
        let lasts = Span::from_secs(age);
        self.add(Action::StayAway { node, lasts });
        for from in (0..12).filter(|from| *from != node) {
            self.now = begun;
            self.wait_up_to(MINUTE);
            let times = (age / MINUTE) as u32 - 1;
            self.repeat(
                message(from, node, 20, None),
                times,
                Span::from_secs(MINUTE),
            );
        }
    }
}
