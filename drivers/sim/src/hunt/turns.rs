//! Episodes in which two people are never online together.

use super::Story;
use super::features::{Feature, ask};
use super::kinds::BRIEF;
use crate::play::{TURN, TURNS};
use crate::scenario::{Action, Settings};
use crate::time::Span;

/// After two of the longest, a message has expired.
const TURN_GAPS_S: [u64; 5] = [0, 0, 3_600, 12 * 3_600, 12 * 3_600];
/// How long a sender and its reader are both away, while the others run.
const ABSENCES_S: [u64; 4] = [10, 10 * 60, 2 * 3_600, 3 * 3_600];
/// Among so many nodes, all relays are asked about every message. Spec CUS-4.
pub(super) const VILLAGE: u32 = 6;

impl Story {
    /// Two people are online only one after the other, with up to half a day between them. A fault strikes first.
    pub(super) fn take_turns(&mut self) {
        let (mut away, mut here) = self.focus;
        let habit = self.draw_habit();
        if self.dice.one_in(2) {
            self.add(Action::Stop { node: away });
            self.trouble(false);
        } else {
            self.trouble(false);
            self.add(Action::Stop { node: away });
        }
        let gap = Span::from_secs(self.dice.pick(&TURN_GAPS_S));
        let only_reader = self.dice.one_in(2).then_some(here);
        // A town would cost minutes, and three nodes a second a day.
        let are_all_off = self.nodes > 4 || !self.dice.one_in(6);
        for turn in 0..=TURNS + 1 {
            if only_reader != Some(here) {
                self.wait(Span::from_secs(5));
                self.send(here, away);
            }
            if turn < 2 {
                let feature = self.dice.pick(&self.features);
                self.use_once(feature, (here, away));
            }
            self.wait(TURN);
            self.wait(Span::from_secs(10));
            self.add(Action::Stop { node: here });
            self.wait(Span::from_secs(1));
            if gap > TURN && are_all_off {
                self.add(Action::Pause { lasts: gap });
            }
            self.wait(gap);
            self.wait(Span::from_secs(1));
            self.come_back(away, habit);
            std::mem::swap(&mut here, &mut away);
        }
        self.add(Action::start(away));
    }

    /// A sender comes a few times while its reader is away, and then stays away until that has had its time.
    pub(super) fn leave_mail(&mut self) {
        let (sender, reader) = self.focus;
        let habit = self.draw_habit();
        self.leave(reader);
        self.wait_seconds(&[5, 60, 300]);
        for visit in 0..self.dice.pick(&[1, 2, 2, 5]) {
            if visit > 0 {
                self.come_back(sender, habit);
                self.wait_seconds(&[5, 30]);
            }
            match self.dice.below(6) {
                0 | 1 if visit > 0 => self.add(ask(sender, "recall", Some(reader))),
                2 => {
                    let feature = self.dice.pick(&self.features);
                    self.use_once(feature, self.focus);
                }
                _ => self.use_once(Feature::Messages, self.focus),
            }
            self.wait_seconds(&[20, 70, 130]);
            self.leave(sender);
            self.wait_seconds(&[1, 30]);
        }
        self.wait_seconds(&ABSENCES_S);
        self.come_back(reader, habit);
        self.wait(self.time_for_held_mail());
        self.add(Action::start(sender));
    }

    /// A reader who stays so long has had all that holders keep for it. Spec: recovery.
    pub(super) const fn time_for_held_mail(&self) -> Span {
        Span::from_secs(if self.nodes > VILLAGE {
            33 * 60
        } else {
            5 * 60
        })
    }

    fn wait_seconds(&mut self, choices: &[u64]) {
        let seconds = self.dice.pick(choices);
        self.wait(Span::from_secs(seconds));
    }

    fn leave(&mut self, node: u32) {
        let end = if self.dice.one_in(4) {
            Action::Crash { node }
        } else {
            Action::Stop { node }
        };
        self.add(end);
    }

    /// Sometimes one of the two in focus runs a command with other settings before each start.
    fn draw_habit(&mut self) -> Option<(u32, Settings)> {
        let node = self.dice.pick(&[self.focus.0, self.focus.1]);
        let settings = self.odd_settings(node);
        self.dice.one_in(3).then_some((node, settings))
    }

    fn come_back(&mut self, node: u32, habit: Option<(u32, Settings)>) {
        let Some((_, settings)) = habit.filter(|(owner, _)| *owner == node) else {
            return self.add(Action::start(node));
        };
        self.add(Action::StartWith { node, settings });
        self.wait(BRIEF);
        let settings = Settings::Usual;
        self.add(Action::StartWith { node, settings });
    }
}
