//! Builds scenarios in Rust.

use super::error::ScenarioError;
use super::model::{
    Adversary, Assert, Churn, Fault, Latency, Loss, Op, Open, Pattern, Profile, Scenario, Shape,
    SuiteKind, Topology, Traffic,
};
use super::names::{Invariant, Metric, Situation};
use super::{defaults, parse};
use crate::draw::Chance;
use crate::scenario::Behaviour;
use crate::time::Span;

/// Builds a scenario. [`Builder::build`] checks it as it would a file.
#[derive(Clone, Debug)]
pub struct Builder {
    scenario: Scenario,
    shaped: bool,
}

impl Scenario {
    /// Starts building a scenario with this name. Set at least [`Builder::nodes`] and [`Builder::duration`].
    ///
    /// ```
    /// use tom_sim::scenario::{Scenario, model::{Op, Shape}, names::Metric};
    /// use tom_sim::time::Span;
    ///
    /// let scenario = Scenario::builder("steady")
    ///     .nodes(50)
    ///     .duration(Span::from_secs(600))
    ///     .shape(Shape::Regular { degree: 8 })
    ///     .loss(0.01)
    ///     .everybody_writes(6.0)
    ///     .require(Metric::DeliveryRate, Op::AtLeast, 0.99)
    ///     .build()?;
    /// assert!(scenario.to_toml().contains("nodes = 50\n"));
    /// # Ok::<(), tom_sim::scenario::ScenarioError>(())
    /// ```
    #[must_use]
    pub fn builder(name: &str) -> Builder {
        let mut scenario = Self::default();
        scenario.scenario.name = name.to_owned();
        Builder {
            scenario,
            shaped: false,
        }
    }
}

/// Setters of one field each.
macro_rules! setters {
    ($($(#[$doc:meta])* $name:ident($value:ident: $type:ty) $($path:ident).+ = $expr:expr;)+) => {
        impl Builder {
            $($(#[$doc])*
            #[must_use]
            pub fn $name(mut self, $value: $type) -> Self {
                self.scenario.$($path).+ = $expr;
                self
            })+
        }
    };
}

setters! {
    /// One sentence on what the scenario shows.
    about(text: &str) scenario.about = text.to_owned();
    /// How long the run lasts.
    duration(span: Span) scenario.duration = span;
    /// The time from which metrics count.
    warmup(span: Span) scenario.warmup = span;
    /// The time at which faults end.
    faults_until(span: Span) scenario.faults_until = Some(span);
    /// The time allowed for proving all messages after faults end.
    converge_within(span: Span) scenario.converge_within = Some(span);
    /// The cryptographic suite.
    suite(suite: SuiteKind) scenario.suite = suite;
    /// Marks the scenario as an expected failure, with the reason.
    xfail(why: &str) scenario.xfail = Some(why.to_owned());
    /// How nodes find each other.
    open(open: Open) open = Some(open);
    /// The number of nodes.
    nodes(nodes: u32) topology.nodes = nodes;
    /// One-way delay.
    latency(latency: Latency) topology.latency = latency;
    /// The chance that a packet is lost.
    loss(p: f64) topology.loss = Loss::Bernoulli(Chance::from_unit(p));
}

/// What may be added more than once.
macro_rules! adders {
    ($($(#[$doc:meta])* $name:ident($type:ty) $list:ident;)+) => {
        impl Builder {
            $($(#[$doc])*
            #[must_use]
            pub fn $name(mut self, one: $type) -> Self {
                self.scenario.$list.push(one);
                self
            })+
        }
    };
}

adders! {
    /// Adds a kind of node.
    profile(Profile) profile;
    /// Adds churn.
    churn(Churn) churn;
    /// Adds a fault.
    fault(Fault) fault;
    /// Adds traffic.
    traffic(Traffic) traffic;
    /// Adds adversaries.
    adversary(Adversary) adversary;
    /// Adds an assertion.
    assert(Assert) assert;
}

impl Builder {
    /// Sets which nodes keep a link to each other.
    #[must_use]
    pub fn shape(mut self, shape: Shape) -> Self {
        self.scenario.topology.shape = shape;
        self.shaped = true;
        self
    }

    /// Changes any field of the topology.
    #[must_use]
    pub fn topology(mut self, change: impl FnOnce(&mut Topology)) -> Self {
        let before = self.scenario.topology.shape.clone();
        change(&mut self.scenario.topology);
        self.shaped |= self.scenario.topology.shape != before;
        self
    }

    /// Adds traffic from each node to random nodes, at this rate per hour.
    #[must_use]
    pub fn everybody_writes(self, per_hour: f64) -> Self {
        self.traffic(Traffic {
            pattern: Pattern::Uniform { per_hour },
            ..Traffic::default()
        })
    }

    /// Adds pairs that write to each other in turn, at this rate per hour.
    #[must_use]
    pub fn conversations(self, pairs: u32, per_hour: f64) -> Self {
        self.traffic(Traffic {
            pattern: Pattern::Conversations { pairs, per_hour },
            ..Traffic::default()
        })
    }

    /// Makes this share of the nodes adversaries from the start.
    #[must_use]
    pub fn some_are(self, kind: Behaviour, fraction: f64) -> Self {
        self.adversary(Adversary {
            kind,
            fraction: Chance::from_unit(fraction),
            ..Adversary::default()
        })
    }

    /// Names an invariant, so that it appears in the table of results.
    #[must_use]
    pub fn always(self, invariant: Invariant) -> Self {
        self.assert(Assert::Always(invariant.to_string()))
    }

    /// Asserts that a situation occurs.
    #[must_use]
    pub fn sometimes(self, situation: Situation) -> Self {
        self.assert(Assert::Sometimes(situation.to_string()))
    }

    /// Asserts a bound on a metric over the whole run.
    #[must_use]
    pub fn require(self, metric: Metric, op: Op, value: f64) -> Self {
        self.assert(Assert::Metric {
            metric: metric.to_string(),
            class: None,
            window: None,
            op,
            value,
        })
    }

    /// Validates and returns the scenario.
    ///
    /// # Errors
    /// The same errors as for a file. Line numbers refer to [`Scenario::to_toml`].
    pub fn build(mut self) -> Result<Scenario, ScenarioError> {
        if !self.shaped {
            self.scenario.topology.shape = defaults::shape(self.scenario.topology.nodes);
        }
        let name = format!("{}.toml", self.scenario.scenario.name);
        parse(&self.scenario.to_toml(), &name)
    }
}
