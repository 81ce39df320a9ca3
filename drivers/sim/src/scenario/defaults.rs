//! The defaults of a scenario.

use crate::draw::Chance;
use crate::scenario::Behaviour;
use crate::scenario::model::{
    Adversary, Assert, Bandwidth, ClockModel, Dist, Head, Jitter, Latency, Loss, Nat, Op, Open,
    Pattern, Pick, Priority, Profile, Radio, Scenario, Shape, Size, SuiteKind, Topology, Traffic,
    Transport,
};
use crate::time::Span;

/// The longest life an application may give a message; tom-core's own bound is a little less.
pub(crate) const LONGEST_LIFE: Span = Span::from_secs(24 * 60 * 60);
/// The degree of the random graph when no shape is given.
const DEGREE: u32 = 8;

/// The shape when none is given: everybody to everybody among few nodes, else a random graph.
pub(crate) fn shape(nodes: u32) -> Shape {
    if nodes <= DEGREE + 1 {
        Shape::Complete
    } else {
        Shape::Regular { degree: DEGREE }
    }
}

// serde takes a field's default from a function.

pub(super) fn int<const N: u32>() -> u32 {
    N
}

pub(super) fn real<const N: u32>() -> f64 {
    N.into()
}

pub(super) fn millis<const N: u64>() -> Span {
    Span::from_millis(N)
}

pub(super) fn secs<const N: u64>() -> Span {
    Span::from_secs(N)
}

pub(super) fn hours<const N: u64>() -> Span {
    Span::from_secs(N * 3_600)
}

pub(super) fn per_mille<const N: u32>() -> Chance {
    Chance::from_unit(f64::from(N) / 1e3)
}

pub(super) fn sigma() -> f64 {
    0.1
}

pub(super) fn no_loss() -> Loss {
    Loss::Bernoulli(Chance::NEVER)
}

pub(super) fn zero() -> Dist {
    Dist::Constant(0.0)
}

pub(super) fn session() -> Dist {
    Dist::Weibull(12_000.0, 0.6)
}

pub(super) fn outage() -> Dist {
    Dist::Exponential(30.0)
}

/// EU868: 125 kHz, coding rate 4/5, a duty cycle of 1 %.
pub(super) fn radio() -> Radio {
    Radio {
        sf: 9,
        bandwidth: 125_000,
        coding: 5,
        duty: per_mille::<10>(),
    }
}

impl Default for Scenario {
    fn default() -> Self {
        Self {
            scenario: Head {
                name: String::new(),
                about: String::new(),
                schema: 1,
                duration: Span::ZERO,
                warmup: Span::ZERO,
                faults_until: None,
                converge_within: None,
                suite: SuiteKind::SimFast,
                xfail: None,
            },
            topology: Topology::default(),
            open: None,
            profile: Vec::new(),
            churn: Vec::new(),
            fault: Vec::new(),
            traffic: Vec::new(),
            adversary: Vec::new(),
            assert: Vec::new(),
        }
    }
}

impl Default for Topology {
    fn default() -> Self {
        Self {
            nodes: 0,
            shape: Shape::None,
            dial_within: Span::from_secs(10),
            transport: Transport::Quic,
            latency: Latency::Uniform(Span::from_millis(10), Span::from_millis(150)),
            jitter: Jitter::Lognormal { sigma: sigma() },
            loss: no_loss(),
            reorder: Chance::NEVER,
            reorder_by: Span::from_millis(20),
            duplicate: Chance::NEVER,
            corrupt: Chance::NEVER,
            mtu: 1_452,
            asymmetry: 100,
            bandwidth: Bandwidth::default(),
            clock: ClockModel::default(),
        }
    }
}

impl Default for Open {
    fn default() -> Self {
        let core = tom_core::config::NetworkSettings::default();
        Self {
            wanted: core.wanted.into(),
            most: core.most.into(),
            peers: core.peers,
            epoch: Span::from_millis(core.epoch.as_millis()),
        }
    }
}

impl Default for Bandwidth {
    fn default() -> Self {
        Self {
            up: 0,
            down: 0,
            queue: 64 * 1024,
        }
    }
}

impl Default for ClockModel {
    fn default() -> Self {
        Self {
            offset_ms: zero(),
            drift_ppm: zero(),
            without: Chance::NEVER,
        }
    }
}

impl Default for Profile {
    fn default() -> Self {
        Self {
            class: "node".to_owned(),
            share: 1.0,
            size: Size::SimFull,
            relays: true,
            service: 3,
            durable: true,
            nat: Nat::None,
            duty: None,
            bandwidth: None,
            clock: None,
            takes_after_ms: zero(),
            reads: Chance::NEVER,
            radio: None,
        }
    }
}

impl Default for Traffic {
    fn default() -> Self {
        Self {
            class: "unicast".to_owned(),
            from: Span::ZERO,
            until: None,
            pattern: Pattern::Uniform { per_hour: 6.0 },
            size: Dist::Constant(200.0),
            lifetime: None,
            priority: Priority::Normal,
        }
    }
}

impl Default for Adversary {
    fn default() -> Self {
        Self {
            kind: Behaviour::BlackHole,
            fraction: Chance::NEVER,
            pick: Pick::Uniform,
            from: Span::ZERO,
            until: None,
        }
    }
}

impl Default for Assert {
    fn default() -> Self {
        Self::Metric {
            metric: String::new(),
            class: None,
            window: None,
            op: Op::AtLeast,
            value: 0.0,
        }
    }
}

impl Scenario {
    /// How the scenario's nodes find each other, or `None` if they do not.
    #[must_use]
    pub fn open(&self) -> Option<Open> {
        let found = || (self.seeds() > 0).then(Open::default);
        self.open.or_else(found)
    }

    /// The number of seed nodes. They are numbered from 0, and every node knows their addresses.
    #[must_use]
    pub const fn seeds(&self) -> u32 {
        if let Shape::Open { seeds } = self.topology.shape {
            seeds
        } else {
            0
        }
    }

    /// The scenario's profiles, or the default profile if it has none.
    #[must_use]
    pub fn profiles(&self) -> Vec<Profile> {
        if self.profile.is_empty() {
            vec![Profile::default()]
        } else {
            self.profile.clone()
        }
    }
}
