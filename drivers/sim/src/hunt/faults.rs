//! The faults that a hunt draws. Each has ended when its function returns.

use super::Story;
use super::features::{ask, message};
use crate::draw::Chance;
use crate::scenario::{Action, Behaviour, Settings};
use crate::sim::Restore;
use crate::time::Span;

/// The requests that add an entry to a table, those that remove it again, and how often each is made.
const FILLING: [(&str, Option<&str>, u32); 9] = [
    ("submit", Some("recall"), 1_100),
    ("block", Some("unblock"), 1_100),
    ("grant", Some("revoke"), 1_100),
    ("open_port", Some("close_port"), 270),
    ("call", None, 270),
    ("send_file", Some("cancel_transfer"), 270),
    ("serve", Some("unserve"), 70),
    ("create_group", Some("leave_group"), 70),
    ("subscribe", Some("unsubscribe"), 70),
];
const FILLING_PACE: Span = Span::from_millis(20);
/// So many nodes make that many requests of each kind, and the others one.
const FILLERS: u32 = 6;
const SMALL_FILLING: u32 = 20;
const SMALL_FILLING_PACE: Span = Span::from_millis(200);
/// A few more than a stranger may write at once. Spec PAC-3.
const FLOOD: u32 = 400;

#[derive(Clone, Copy)]
pub(super) enum Trouble {
    ShortAbsence,
    LongAbsence,
    Move,
    Suspend,
    Restore(Restore),
    Wipe,
    Upgrade,
    FullDisk,
    WrongClock,
    Partition,
    Cut,
    Weather,
    Adversary,
    FullTable,
    OtherSettings,
    AbsentReader,
}

/// Those whose effect depends most on their length and their victim stand twice.
pub(super) const TROUBLES: [Trouble; 22] = [
    Trouble::ShortAbsence,
    Trouble::LongAbsence,
    Trouble::LongAbsence,
    Trouble::Move,
    Trouble::Suspend,
    Trouble::Restore(Restore::Image),
    Trouble::Restore(Restore::Folder),
    Trouble::Restore(Restore::Backup),
    Trouble::Wipe,
    Trouble::Upgrade,
    Trouble::FullDisk,
    Trouble::WrongClock,
    Trouble::Partition,
    Trouble::Partition,
    Trouble::Cut,
    Trouble::Cut,
    Trouble::Weather,
    Trouble::Adversary,
    Trouble::FullTable,
    Trouble::OtherSettings,
    Trouble::OtherSettings,
    Trouble::AbsentReader,
];

impl Story {
    /// With `may_nest`, another fault may strike during this one.
    pub(super) fn trouble(&mut self, may_nest: bool) {
        let (peer, node) = self.focus;
        let lasts = self.dice.short_span();
        let spell = match self.dice.pick(&self.troubles) {
            Trouble::ShortAbsence => return self.absence(node, may_nest, None),
            Trouble::LongAbsence => {
                let pause = self.dice.long_span();
                return self.absence(node, false, Some(pause));
            }
            Trouble::Move => return self.add(Action::Move { node }),
            Trouble::Restore(with) => return self.restore(node, with),
            Trouble::Wipe => return self.wipe(node),
            Trouble::Upgrade => return self.add(Action::Upgrade { node }),
            Trouble::Adversary => return self.adversary(lasts),
            Trouble::FullTable => return self.fill_table(node),
            Trouble::OtherSettings => return self.other_settings(node),
            Trouble::AbsentReader => return self.absent_reader(node, lasts),
            Trouble::Suspend => Action::Suspend { node, lasts },
            Trouble::FullDisk => Action::FullDisk {
                node,
                room: 0,
                lasts,
            },
            Trouble::WrongClock => Action::WrongClock {
                node,
                by: self.dice.long_span(),
                behind: self.dice.one_in(2),
                lasts,
            },
            Trouble::Partition => Action::Partition {
                below: self.dice.pick(&[node, self.nodes / 2, self.nodes / 2]),
                lasts,
            },
            Trouble::Cut => {
                let lasts = Some(lasts);
                if !self.dice.one_in(3) {
                    let peer = self.bystander();
                    self.add(Action::Cut { node, peer, lasts });
                }
                Action::Cut { node, peer, lasts }
            }
            Trouble::Weather => Action::Weather {
                chance: Chance::from_unit(self.dice.pick(&[0.05, 0.3, 1.0])),
                lasts,
            },
        };
        self.add(spell);
        self.live_through(lasts, may_nest);
    }

    fn live_through(&mut self, lasts: Span, may_nest: bool) {
        let end = Span(self.now.0 + lasts.0);
        // At first nobody has noticed.
        for feature in self.features.clone() {
            self.wait_a_moment();
            self.use_once(feature, self.focus);
            self.use_once(feature, (self.bystander(), self.focus.1));
        }
        self.use_some(2);
        if may_nest && self.dice.one_in(3) {
            self.focus = self.pair();
            self.trouble(false);
        }
        self.now = self.now.max(end);
    }

    /// Simulating days would cost minutes, so everybody is off for most of a long absence.
    fn absence(&mut self, node: u32, may_nest: bool, pause: Option<Span>) {
        let end = [Action::Stop { node }, Action::Crash { node }];
        let end = self.dice.pick(&end);
        self.add(end);
        let lasts = self.dice.short_span();
        self.live_through(lasts, may_nest);
        if let Some(lasts) = pause {
            self.add(Action::Pause { lasts });
            self.wait(lasts);
        }
        let moves = self.dice.one_in(4);
        self.add(Action::Start {
            node,
            moves,
            forget: false,
        });
    }

    /// Mail waits for a node, which runs for a while with other settings. Or that happens to another node, a holder.
    fn other_settings(&mut self, absent: u32) {
        self.add(Action::Stop { node: absent });
        self.live_through(Span::from_secs(20), false);
        let other = self.dice.below(self.nodes);
        let node = self.dice.pick(&[absent, absent, other]);
        let settings = self.odd_settings(node);
        self.add(Action::StartWith { node, settings });
        self.use_some(2);
        let settings = Settings::Usual;
        self.add(Action::StartWith { node, settings });
        self.wait_a_moment();
        self.add(Action::start(absent));
    }

    /// Sometimes a stranger floods it meanwhile.
    fn absent_reader(&mut self, node: u32, lasts: Span) {
        if self.dice.one_in(2) {
            self.add(ask(node, "slow_strangers", Some(0)));
            self.add(Action::Restart { node, moves: false });
        }
        self.add(Action::StayAway { node, lasts });
        if self.dice.one_in(3) {
            self.repeat(message(0, node, 16, None), FLOOD, FILLING_PACE);
        }
        self.live_through(lasts, true);
    }

    /// Small tables fill up with little.
    pub(super) fn fill_small_tables(&mut self) {
        self.fill_small_custody();
        for request in ["anchor", "prepare", "submit", "broadcast", "set_anchor"] {
            for node in 0..self.nodes {
                let times = if node < FILLERS { SMALL_FILLING } else { 1 };
                self.repeat(ask(node, request, None), times, SMALL_FILLING_PACE);
            }
        }
        let (from, node) = self.focus;
        let lasts = Span::from_secs(10);
        self.add(Action::StayAway { node, lasts });
        for size in [200, 1_200, 20_000] {
            self.repeat(message(from, node, size, None), 8, FILLING_PACE);
            self.repeat(message(0, node, size, None), 8, FILLING_PACE);
        }
        self.wait(lasts);
    }

    /// One recipient has only a share of a holder's room.
    fn fill_small_custody(&mut self) {
        for node in self.cast {
            self.add(Action::Stop { node });
        }
        let cast = self.cast;
        for from in (0..self.nodes.min(2 * FILLERS)).filter(|node| !cast.contains(node)) {
            for to in cast {
                self.repeat(message(from, to, 16, None), 3, FILLING_PACE);
            }
        }
        self.wait(Span::from_secs(20));
        for node in cast {
            self.add(Action::start(node));
        }
        self.wait(Span::from_secs(10));
    }

    fn restore(&mut self, node: u32, with: Restore) {
        self.add(Action::BackUp { node });
        if self.dice.one_in(2) {
            self.add(Action::Restart { node, moves: false });
        }
        self.use_some(4);
        self.add(Action::RollBack { node, with });
        if self.dice.one_in(4) {
            self.add(ask(node, "confirm_grants", Some(0)));
        }
    }

    fn wipe(&mut self, node: u32) {
        self.add(Action::Crash { node });
        self.wait_a_moment();
        self.add(Action::Start {
            node,
            moves: false,
            forget: true,
        });
    }

    fn adversary(&mut self, lasts: Span) {
        let node = self.dice.below(self.nodes);
        let often = Chance::from_unit(0.5);
        let into = Some(self.dice.pick(&[
            Behaviour::BlackHole,
            Behaviour::Selective,
            Behaviour::Delay(Span::from_secs(3)),
            Behaviour::Replay(often),
            Behaviour::Corrupt(often),
            Behaviour::Spam(10),
            Behaviour::Lie,
            Behaviour::Forge,
        ]));
        self.add(Action::Turn { node, into });
        self.live_through(lasts, true);
        self.add(Action::Turn { node, into: None });
    }

    /// If each entry is removed at once, only what the node forgets to clear fills up.
    fn fill_table(&mut self, node: u32) {
        let (add, remove, times) = self.dice.pick(&FILLING);
        let begun = self.now;
        self.repeat(ask(node, add, None), times, FILLING_PACE);
        if let Some(remove) = remove.filter(|_| !self.dice.one_in(3)) {
            self.now = Span(begun.0 + FILLING_PACE.0 / 2);
            self.repeat(ask(node, remove, None), times, FILLING_PACE);
        }
    }
}
