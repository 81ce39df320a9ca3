//! Episodes about the last step of a message: between a node, its store and its reader.

use strum::VariantArray;

use super::dice::Dice;
use super::features::{ask, message};
use super::{CROWD, Story};
use crate::draw::Chance;
use crate::play::{SETTLING, TURN};
use crate::scenario::model::Priority;
use crate::scenario::{Action, Plan};
use crate::time::Span;

/// One seed in so many has such an episode.
const RARITY: u32 = 3;
/// The rest of a story uses a lower one.
const PORT: u32 = 2;
const STEADY_PACE: Span = Span::from_millis(40);
const STEADY_COUNT: u32 = 250;
const BURST_PACE: Span = Span::from_millis(10);
/// Each half of a backlog. The longest costs as much as ten other seeds.
const HALVES: [u32; 8] = [150, 150, 150, 150, 150, 200, 300, 1_000];

#[derive(Clone, Copy, VariantArray)]
enum Episode {
    ShortRestart,
    Gaps,
    Backlog,
    SmallDisk,
    BadBit,
    BadDisk,
    BadReader,
    OldClock,
}

/// Who writes to whom, and where.
#[derive(Clone, Copy)]
struct Flow {
    from: u32,
    to: u32,
    port: Option<u32>,
}

impl Story {
    /// Returns whether it has drawn an episode. These dice leave the rest of the story as it is.
    pub(super) fn strain_an_inbox(&mut self, plan: &Plan, mut dice: Dice) -> bool {
        if self.nodes >= CROWD || !plan.carriers.is_empty() || !dice.one_in(RARITY) {
            return false;
        }
        let others = std::mem::replace(&mut self.dice, dice);
        let episode = self.dice.pick(Episode::VARIANTS);
        // The other episodes with steady traffic restart nodes too, on either port.
        let is_named = self.dice.one_in(2) || matches!(episode, Episode::ShortRestart);
        let flow = self.open_flow(is_named.then_some(PORT));
        match episode {
            Episode::ShortRestart => self.restart_briefly(flow),
            Episode::Gaps => self.restart_after_gaps(flow),
            Episode::Backlog => self.build_backlog(flow),
            Episode::SmallDisk => self.fill_disk(flow),
            Episode::BadBit => self.flip_bit(flow),
            Episode::BadDisk => self.break_disk(flow),
            Episode::BadReader => self.hamper_reader(flow),
            Episode::OldClock => self.boot_with_old_clock(flow),
        }
        self.wait(SETTLING);
        self.dice = others;
        true
    }

    /// The two know each other, and have settled.
    fn open_flow(&mut self, port: Option<u32>) -> Flow {
        let (from, to) = self.pair();
        self.end_blocks();
        if let Some(port) = port {
            self.add(Action::OpenPort {
                node: to,
                port,
                only: None,
            });
        }
        self.send(to, from);
        self.send(from, to);
        self.wait(SETTLING);
        self.wait(Span::from_secs(10));
        Flow { from, to, port }
    }

    fn write(&mut self, flow: Flow, count: u32, size: u32, pace: Span) {
        self.repeat(message(flow.from, flow.to, size, flow.port), count, pace);
        self.wait(pace);
    }

    /// What is added next happens two seconds into it.
    fn begin_steady_traffic(&mut self, flow: Flow) {
        let begun = self.now;
        self.write(flow, STEADY_COUNT, 16, STEADY_PACE);
        self.now = begun;
        self.wait(Span::from_secs(2));
    }

    fn stay_away(&mut self, node: u32, seconds: u64) {
        let lasts = Span::from_secs(seconds);
        self.add(Action::StayAway { node, lasts });
    }

    fn go_down(&mut self, node: u32) {
        let ends = [
            Action::Stop { node },
            Action::Crash { node },
            Action::PowerCut { node },
        ];
        let end = self.dice.pick(&ends);
        self.add(end);
    }

    fn restart(&mut self, node: u32, seconds: u64) {
        self.go_down(node);
        self.wait(Span::from_secs(seconds));
        self.add(Action::start(node));
    }

    fn restart_briefly(&mut self, flow: Flow) {
        if !self.dice.one_in(3) {
            self.stay_away(flow.to, 60);
        }
        self.begin_steady_traffic(flow);
        let seconds = self.dice.pick(&[1, 4, 4]);
        self.restart(flow.to, seconds);
    }

    /// Loss makes some messages late, and their reader gets some of those again after a restart.
    fn restart_after_gaps(&mut self, flow: Flow) {
        let (node, lasts) = (flow.to, Span::from_secs(70));
        self.add(Action::FailToRead { node, lasts });
        let (chance, lasts) = (Chance::from_unit(0.7), Span::from_secs(20));
        self.add(Action::Weather { chance, lasts });
        self.write(flow, 20, 16, Span::from_millis(500));
        self.wait(TURN);
    }

    /// It has a gap near its beginning, by an expiry, or in its middle, by a recall.
    fn build_backlog(&mut self, flow: Flow) {
        let Flow { from, to, .. } = flow;
        let (half, is_away) = (self.dice.pick(&HALVES), !self.dice.one_in(4));
        if is_away {
            self.go_down(to);
        } else {
            self.stay_away(to, 120);
        }
        self.write(flow, 1, 16, BURST_PACE);
        if !self.dice.one_in(4) {
            self.write_short_lived(flow);
        }
        self.write(flow, half, 16, BURST_PACE);
        self.wait(Span::from_secs(30));
        if !self.dice.one_in(4) {
            self.restart(from, 1);
        }
        if self.dice.one_in(2) {
            self.add(ask(from, "recall", Some(to)));
        }
        self.write(flow, half, 16, BURST_PACE);
        self.wait(Span::from_secs(30));
        // A recipient still takes what has expired a few minutes ago.
        let lasts = Span::from_secs(10 * 60);
        if is_away {
            self.add(Action::Pause { lasts });
            self.wait(lasts);
            self.wait(Span::from_secs(20));
            self.add(Action::start(to));
        }
        if self.dice.one_in(2) {
            self.stay_away(to, 30);
            self.wait(Span::from_secs(12));
            self.restart(to, 1);
        }
        self.wait(TURN);
    }

    fn write_short_lived(&mut self, Flow { from, to, port }: Flow) {
        self.add(Action::Send {
            from,
            to,
            size: 16,
            lifetime: Some(Span::from_secs(30)),
            priority: Priority::Normal,
            port,
        });
        self.wait(BURST_PACE);
    }

    /// Unread mail fills the disk, or another program does. It stays full while the reader comes back.
    fn fill_disk(&mut self, flow: Flow) {
        let (node, lasts) = (flow.to, Span::from_secs(150));
        self.stay_away(node, 40);
        if self.dice.one_in(2) {
            self.add(Action::FullDisk {
                node,
                room: 300_000,
                lasts,
            });
            self.write(flow, 400, 200, BURST_PACE);
        } else {
            self.write(flow, 300, 16, BURST_PACE);
            self.wait(Span::from_secs(10));
            self.add(Action::FullDisk {
                node,
                room: 0,
                lasts,
            });
            self.write(flow, 100, 200, BURST_PACE);
        }
        self.wait(Span::from_secs(10));
        if self.dice.one_in(3) {
            self.restart(node, 1);
        }
        self.wait(lasts);
    }

    /// Most of the file is unread mail then, or the sender's own. The running node meets the damage, or the next start.
    fn flip_bit(&mut self, flow: Flow) {
        let node = self.dice.pick(&[flow.to, flow.to, flow.from]);
        self.stay_away(flow.to, 90);
        self.write(flow, 300, 200, BURST_PACE);
        let seconds = self.dice.pick(&[0, 70, 70]);
        self.wait(Span::from_secs(seconds));
        self.add(Action::FlipBit { node });
        if self.dice.one_in(3) {
            self.restart(node, 1);
        }
        self.wait(TURN);
    }

    fn break_disk(&mut self, flow: Flow) {
        let node = self.dice.pick(&[flow.to, flow.from]);
        let (reads, seconds) = (self.dice.one_in(2), self.dice.pick(&[1, 10, 40]));
        let lasts = Span::from_secs(seconds);
        self.begin_steady_traffic(flow);
        self.add(Action::FailingDisk { node, reads, lasts });
        if self.dice.one_in(2) {
            self.wait_a_moment();
            self.restart(node, 1);
        }
        self.wait(lasts);
    }

    fn hamper_reader(&mut self, flow: Flow) {
        let (node, lasts) = (flow.to, Span::from_secs(30));
        let each = Span::from_millis(self.dice.pick(&[100, 300]));
        let habit = self.dice.pick(&[
            Action::ReadSlowly { node, each, lasts },
            Action::FailToRead { node, lasts },
        ]);
        self.add(habit);
        self.begin_steady_traffic(flow);
        if self.dice.one_in(3) {
            self.restart(node, 1);
        }
        self.wait(lasts);
    }

    /// The sender has no clock battery. After a long power cut it starts with the time of its last run.
    fn boot_with_old_clock(&mut self, flow: Flow) {
        let Flow { from, to, .. } = flow;
        let off = self.dice.long_span();
        self.go_down(to);
        self.write_short_lived(flow);
        self.wait(Span::from_secs(1));
        self.add(Action::PowerCut { node: from });
        self.add(Action::Pause { lasts: off });
        self.wait(off);
        self.wait(Span::from_secs(1));
        self.add(Action::start(to));
        let lasts = Span::from_secs(self.dice.pick(&[1, 3, 10]));
        self.add(Action::WrongClock {
            node: from,
            by: off,
            behind: true,
            lasts,
        });
        self.add(Action::start(from));
    }
}
