//! Random valid scenarios.

mod events;

use crate::draw::{Chance, Stream};
use crate::scenario::model::*;
use crate::scenario::names::{Invariant, Measure, Metric, Situation};
use crate::time::Span;

/// The end of every random run.
const END: u64 = 7_200;

/// Draws one thing after another.
pub(super) struct Maker(pub(super) Stream);

impl Maker {
    fn int(&mut self, from: u32, to: u32) -> u32 {
        from + self.0.below(u64::from(to - from) + 1) as u32
    }

    fn yes(&mut self) -> bool {
        self.0.below(2) == 1
    }

    fn real(&mut self) -> f64 {
        match self.0.below(3) {
            0 => self.0.unit() * 1_000.0 + 0.001,
            1 => f64::from(self.int(1, 50_000)),
            _ => f64::from(self.int(1, 1_000)) / 10.0,
        }
    }

    fn chance(&mut self) -> Chance {
        match self.0.below(3) {
            0 => Chance(self.0.below((1 << 32) + 1)),
            1 => Chance::from_unit(f64::from(self.int(0, 100)) / 100.0),
            _ => Chance::from_unit(f64::from(self.int(0, 1_000)) / 1_000.0),
        }
    }

    /// Before `to` seconds.
    fn span(&mut self, to: u64) -> Span {
        match self.0.below(3) {
            0 => Span(self.0.below(to * 1_000_000_000)),
            1 => Span::from_millis(self.0.below(to * 1_000)),
            _ => Span::from_secs(self.0.below(to)),
        }
    }

    fn maybe<T>(&mut self, make: impl FnOnce(&mut Self) -> T) -> Option<T> {
        self.yes().then(|| make(self))
    }

    fn word(&mut self, stem: &str) -> String {
        let odd = ["", " x", "\"q\"", "'", "\\", "\n", "é", "\u{1}"];
        format!("{stem}{}", odd[self.0.below(8) as usize])
    }

    fn dist(&mut self, positive: bool) -> Dist {
        let (a, b) = (self.real(), self.real());
        let low = if positive { a.min(b) } else { -a };
        match self.0.below(6) {
            0 => Dist::Constant(low),
            1 => Dist::Uniform(low, a.max(b)),
            2 => Dist::Normal(low, b),
            3 => Dist::Exponential(a),
            4 => Dist::Lognormal(a, self.0.unit() * 3.0),
            _ => Dist::Weibull(a, 0.1 + self.0.unit()),
        }
    }

    fn loss(&mut self) -> Loss {
        if self.yes() {
            return Loss::Bernoulli(self.chance());
        }
        Loss::Burst {
            good: self.chance(),
            bad: self.chance(),
            good_for: self.span(100),
            bad_for: self.span(10),
        }
    }

    fn clock(&mut self) -> ClockModel {
        ClockModel {
            offset_ms: self.dist(false),
            drift_ppm: self.dist(false),
            without: self.chance(),
        }
    }

    fn bandwidth(&mut self) -> Bandwidth {
        Bandwidth {
            up: self.0.below(3) * self.0.below(1 << 30),
            down: u64::from(self.int(0, 100)) * 1_000_000,
            queue: self.int(1_500, 1 << 20),
        }
    }

    fn shape(&mut self, nodes: u32) -> Shape {
        match self.0.below(12) {
            0 => Shape::None,
            10 => Shape::Open {
                seeds: self.int(1, 3),
            },
            1 => Shape::Line,
            2 => Shape::Ring,
            3 => Shape::Star,
            4 => Shape::Tree {
                children: self.int(1, 5),
            },
            5 => Shape::Grid {
                width: self.int(1, nodes),
            },
            6 => Shape::Complete,
            7 => Shape::Regular {
                degree: self.int(1, 4) * 2,
            },
            8 => Shape::Core {
                relays: self.int(5, nodes),
                degree: 4,
                uplinks: self.int(1, 5),
            },
            9 => Shape::Pairs(vec![(0, 1), (2, 5)]),
            _ => Shape::Contacts {
                file: self.word("contacts"),
            },
        }
    }

    fn latency(&mut self) -> Latency {
        let (a, b) = (self.span(1), self.span(1));
        let file = self.word("latency");
        match self.0.below(5) {
            0 => Latency::Constant(a),
            1 => Latency::Uniform(a.min(b), a.max(b)),
            2 => Latency::Plane {
                across: a.max(b),
                least: a.min(b),
            },
            3 => Latency::Coordinates { file },
            _ => Latency::Matrix { file },
        }
    }

    fn topology(&mut self) -> Topology {
        let nodes = self.int(10, 60);
        Topology {
            nodes,
            shape: self.shape(nodes),
            dial_within: self.span(100),
            transport: Transport::Radio,
            latency: self.latency(),
            jitter: match self.0.below(3) {
                0 => Jitter::None,
                1 => Jitter::Uniform(self.span(1)),
                _ => Jitter::Lognormal {
                    sigma: self.0.unit(),
                },
            },
            loss: self.loss(),
            reorder: self.chance(),
            reorder_by: self.span(1),
            duplicate: self.chance(),
            corrupt: self.chance(),
            mtu: self.int(64, 65_535),
            asymmetry: self.int(100, 1_000),
            bandwidth: self.bandwidth(),
            clock: self.clock(),
        }
    }

    fn profile(&mut self, class: &str, share: f64) -> Profile {
        let sizes = [Size::Server, Size::Mcu, Size::SimLight, Size::Starved];
        let nats = [Nat::None, Nat::FullCone, Nat::Cgnat, Nat::PortRestricted];
        Profile {
            class: class.to_owned(),
            share,
            size: sizes[self.0.below(4) as usize],
            relays: self.yes(),
            service: self.int(0, 4),
            durable: self.yes(),
            nat: nats[self.0.below(4) as usize],
            duty: self.maybe(|m| (Span::from_secs(30), Span(m.span(500).0 + 30_000_000_000))),
            bandwidth: self.maybe(Self::bandwidth),
            clock: self.maybe(Self::clock),
            takes_after_ms: self.dist(true),
            reads: self.chance(),
            radio: self.maybe(|m| Radio {
                sf: m.int(7, 12) as u8,
                bandwidth: 125_000,
                coding: m.int(5, 8) as u8,
                duty: Chance((1 << 32) - m.0.below(0xFF00_0000)),
            }),
        }
    }

    fn some<T>(&mut self, mut make: impl FnMut(&mut Self) -> T) -> Vec<T> {
        (0..self.0.below(3)).map(|_| make(self)).collect()
    }

    /// A valid scenario; with data files only when `files`.
    pub(super) fn scenario(&mut self, files: bool) -> Scenario {
        let until = self.maybe(|_| Span::from_secs(END / 2 + 60));
        let suites = [SuiteKind::Real, SuiteKind::RealMemo, SuiteKind::SimFast];
        let mut scenario = Scenario {
            scenario: Head {
                name: self.word("random"),
                about: self.word("about"),
                schema: 1,
                duration: Span::from_secs(END),
                warmup: self.span(END / 4),
                faults_until: until,
                converge_within: until.and_then(|_| self.maybe(|m| m.span(60))),
                suite: suites[self.0.below(3) as usize],
                xfail: self.maybe(|m| m.word("issue 5")),
            },
            topology: self.topology(),
            open: self.maybe(|m| Open {
                wanted: m.int(1, 8),
                most: m.int(8, 64),
                peers: m.int(16, 600),
                epoch: Span::from_secs(u64::from(m.int(10, 600))),
            }),
            profile: vec![self.profile("some", 0.3), self.profile("other", 0.7)],
            churn: self.some(|m| m.churn(files)),
            fault: self.some(Self::fault),
            traffic: self.some(|m| m.traffic(files)),
            adversary: self.some(Self::adversary),
            assert: self.some(Self::assert),
        };
        scenario.traffic.push(self.traffic(files));
        if !files {
            scenario.topology.latency = Latency::Constant(Span::from_millis(5));
            if matches!(scenario.topology.shape, Shape::Contacts { .. }) {
                scenario.topology.shape = Shape::Ring;
            }
        }
        scenario
    }
}

/// The random scenario of a seed.
pub(crate) fn scenario(seed: u64, files: bool) -> Scenario {
    Maker(Stream::new(seed, "random scenario")).scenario(files)
}
