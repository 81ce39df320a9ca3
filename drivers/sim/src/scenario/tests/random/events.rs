//! Random events and assertions.

use super::*;
use crate::scenario::Behaviour;

impl Maker {
    pub(super) fn pick(&mut self) -> Pick {
        match self.0.below(4) {
            0 => Pick::Uniform,
            1 => Pick::ByDegree,
            2 => Pick::Class("some".to_owned()),
            _ => Pick::Nodes(vec![1, 7]),
        }
    }

    pub(super) fn churn(&mut self, files: bool) -> Churn {
        match self.0.below(if files { 5 } else { 4 }) {
            0 => Churn::Sessions {
                up_s: self.dist(true),
                down_s: self.dist(true),
                share: self.chance(),
                forget: self.yes(),
            },
            1 => Churn::Mass {
                at: self.span(END / 2),
                fraction: self.chance(),
                pick: self.pick(),
                back_after: self.maybe(|m| Span(m.span(1_000).0 + 1)),
                forget: self.yes(),
            },
            2 => Churn::Daily {
                away: self.span(80_000),
                share: self.chance(),
            },
            3 => Churn::FlashCrowd {
                at: self.span(END / 2),
                within: self.span(END / 2),
                fraction: self.chance(),
            },
            _ => Churn::Trace {
                file: self.word("churn"),
            },
        }
    }

    pub(super) fn fault(&mut self) -> Fault {
        let (at, lasts, fraction) = (self.span(END / 2), self.span(END), self.chance());
        let one_way = self.yes();
        match self.0.below(7) {
            0 => Fault::Partition {
                at,
                lasts,
                side: self.chance(),
                pick: self.pick(),
                one_way,
            },
            1 => Fault::Links {
                at,
                lasts,
                per_minute: self.0.unit() * 20.0,
                gone_s: self.dist(true),
                one_way,
            },
            2 => Fault::Weather {
                at,
                lasts,
                loss: self.loss(),
            },
            3 => Fault::ClockStep {
                at,
                fraction,
                by_ms: self.dist(false),
            },
            4 => Fault::Suspend {
                at,
                fraction,
                for_s: self.dist(true),
            },
            5 => Fault::Mtu {
                at,
                mtu: self.int(64, 2_000),
            },
            _ => Fault::Disk {
                at,
                lasts,
                fraction,
            },
        }
    }

    pub(super) fn traffic(&mut self, files: bool) -> Traffic {
        let per_hour = self.0.unit() * 60.0;
        let pattern = match self.0.below(if files { 6 } else { 5 }) {
            0 => Pattern::Uniform { per_hour },
            1 => Pattern::Conversations {
                pairs: self.int(0, 20),
                per_hour,
            },
            2 => Pattern::Broadcast {
                source: self.int(0, 9),
                per_hour,
            },
            3 => Pattern::Friends {
                each: self.int(1, 9),
                per_hour,
            },
            4 => Pattern::List(vec![(self.span(END), 0, 5), (self.span(END), 3, 1)]),
            _ => Pattern::Trace {
                file: self.word("traffic"),
                speedup: self.real(),
            },
        };
        let priorities = [Priority::Normal, Priority::Bulk, Priority::Interactive];
        Traffic {
            class: "some".to_owned(),
            from: self.span(END / 2),
            until: self.maybe(|m| Span(m.span(END / 2).0 + END / 2 * 1_000_000_000)),
            pattern,
            size: self.dist(true),
            lifetime: self.maybe(|m| Span(m.span(END).0 + 1_000_000_000)),
            priority: priorities[self.0.below(3) as usize],
        }
    }

    pub(super) fn adversary(&mut self) -> Adversary {
        let kind = match self.0.below(7) {
            0 => Behaviour::BlackHole,
            1 => Behaviour::Delay(self.span(10)),
            2 => Behaviour::Replay(self.chance()),
            3 => Behaviour::Spam(self.int(0, 100)),
            4 => Behaviour::Corrupt(self.chance()),
            5 => Behaviour::Selective,
            _ => Behaviour::Lie,
        };
        Adversary {
            kind,
            fraction: self.chance(),
            pick: self.pick(),
            from: self.span(END / 2),
            until: self.maybe(|_| Span::from_secs(END)),
        }
    }

    pub(super) fn assert(&mut self) -> Assert {
        let nth = self.0.bits() as usize;
        match self.0.below(3) {
            0 => Assert::Always(Invariant::ALL[nth % Invariant::ALL.len()].to_string()),
            1 => Assert::Sometimes(Situation::ALL[nth % Situation::ALL.len()].to_string()),
            _ => {
                let metric = Metric::ALL[nth % Metric::ALL.len()];
                let ops = [Op::Below, Op::AtMost, Op::AtLeast, Op::Above, Op::Equal];
                Assert::Metric {
                    metric: metric.to_string(),
                    class: self.maybe(|_| "some".to_owned()),
                    window: self.maybe(|m| (m.span(END / 2), Span::from_secs(END))),
                    op: ops[self.0.below(5) as usize],
                    value: match metric.measure() {
                        Measure::Ratio => self.0.unit(),
                        Measure::Seconds | Measure::Number => self.real(),
                    },
                }
            }
        }
    }
}
