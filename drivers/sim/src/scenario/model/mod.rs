//! A scenario as plain data. The serde attributes define the keys and defaults of its file.

mod events;
mod network;
mod profile;

use serde::{Deserialize, Serialize};

use crate::scenario::defaults;
use crate::scenario::format::assertion::{Keys, Shown};
use crate::scenario::format::values;
use crate::time::Span;

pub use events::{Adversary, Churn, Fault, Pattern, Pick, Priority, Traffic};
pub use network::{Bandwidth, ClockModel, Jitter, Latency, Loss, Open, Shape, Topology, Transport};
pub use profile::{Nat, Profile, Radio, Size};

/// A scenario: everything a run of cores needs but its seed. This struct is closed; its successor is
/// [`Plan`](super::Plan).
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Scenario {
    /// The name, duration and phases of a scenario.
    pub scenario: Head,
    /// The size, shape and link properties of the network.
    pub topology: Topology,
    /// How nodes take part in an open network; `None`: they know only the links of the shape, unless
    /// that is `open`.
    pub open: Option<Open>,
    /// The kinds of nodes, drawn by their shares; one `sim-full` profile when empty.
    #[serde(default)]
    pub profile: Vec<Profile>,
    /// How nodes go offline and return.
    #[serde(default)]
    pub churn: Vec<Churn>,
    /// The faults to inject.
    #[serde(default)]
    pub fault: Vec<Fault>,
    /// Who writes to whom.
    #[serde(default)]
    pub traffic: Vec<Traffic>,
    /// Misbehaving nodes: the normal core, with its inputs and outputs tampered with.
    #[serde(default)]
    pub adversary: Vec<Adversary>,
    /// What must hold.
    #[serde(default)]
    pub assert: Vec<Assert>,
}

impl Scenario {
    /// Whether the nodes traverse NATs, as `tom node` does. They do from `schema = 2` on. Schema 1 has
    /// the same keys and no traversal.
    #[must_use]
    pub const fn traversal(&self) -> bool {
        self.scenario.schema >= 2
    }

    /// From `schema = 3` on, nodes are whole engines with the settings of `tom node`.
    pub(crate) const fn runs_native_nodes(&self) -> bool {
        self.scenario.schema >= 3
    }

    /// Whether a file of coordinates has the sites of radios, and not delays.
    pub(crate) const fn places_radios(&self) -> bool {
        matches!(self.topology.transport, Transport::Radio)
            && matches!(self.topology.shape, Shape::None | Shape::Open { .. })
    }

    /// The radio of a profile's nodes. On the transport `radio` all have one.
    pub(crate) fn radio_of(&self, profile: &Profile) -> Option<Radio> {
        let all = self.topology.transport == Transport::Radio;
        profile.radio.or_else(|| all.then(defaults::radio))
    }

    /// Whether a profile's nodes have links other than a radio. With both they are gateways.
    pub(crate) fn has_ip(&self, profile: &Profile) -> bool {
        self.topology.transport != Transport::Radio
            && (profile.radio.is_none() || profile.nat != Nat::Blocked)
    }
}

/// The name, duration and phases of a scenario.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Head {
    /// A short name, usually that of the file.
    pub name: String,
    /// One sentence on what the scenario shows.
    #[serde(default)]
    pub about: String,
    /// The version of this format: 1 or 2. See [`Scenario::traversal`].
    #[serde(default = "defaults::int::<1>")]
    pub schema: u32,
    /// How long the run lasts, in simulated time.
    pub duration: Span,
    /// The time from which metrics count.
    #[serde(default)]
    pub warmup: Span,
    /// The safety phase ends here: all faults are mended and all nodes are started. `None`: there
    /// is no liveness phase.
    pub faults_until: Option<Span>,
    /// In the liveness phase everything unexpired must be proven within this time.
    pub converge_within: Option<Span>,
    /// The cryptographic suite.
    #[serde(default)]
    pub suite: SuiteKind,
    /// The reason or issue, if the scenario is expected to fail. The run then fails if the scenario passes.
    pub xfail: Option<String>,
}

/// Which cryptography the nodes run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuiteKind {
    /// The production suite.
    Real,
    /// Produces the same bytes as `Real`, but both ends share each key agreement and decryption.
    RealMemo,
    /// Has real lengths and identities, but SipHash tags and no secrecy.
    #[default]
    SimFast,
}

/// A probability distribution, in the unit of the field that holds it.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Dist {
    /// A fixed value.
    Constant(f64),
    /// A uniform distribution, by its lower and upper bound.
    Uniform(f64, f64),
    /// A normal distribution, by its mean and standard deviation.
    Normal(f64, f64),
    /// An exponential distribution, by its mean.
    Exponential(f64),
    /// A lognormal distribution, by its median and the standard deviation of the logarithm.
    Lognormal(f64, f64),
    /// A Weibull distribution, by its scale and shape.
    Weibull(f64, f64),
}

/// What must hold.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(try_from = "Keys<values::Scalar>", into = "Keys<Shown>")]
pub enum Assert {
    /// An invariant by name. All invariants are checked anyway, but a named one appears in the table of results.
    Always(String),
    /// A situation that must have come up at least once over the seeds of a run.
    Sometimes(String),
    /// A metric compared with a value.
    Metric {
        /// The metric's name.
        metric: String,
        /// Counts only the messages of this traffic class.
        class: Option<String>,
        /// Counts only the messages accepted in this part of the run.
        window: Option<(Span, Span)>,
        /// How the metric is compared with `value`.
        op: Op,
        /// The threshold: a ratio, a number or seconds.
        value: f64,
    },
}

/// A comparison.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
pub enum Op {
    /// `<`
    #[serde(rename = "<")]
    Below,
    /// `<=`
    #[serde(rename = "<=")]
    AtMost,
    /// `>=`
    #[serde(rename = ">=")]
    AtLeast,
    /// `>`
    #[serde(rename = ">")]
    Above,
    /// `==`
    #[serde(rename = "==")]
    Equal,
}

impl Op {
    /// The operator as it is written.
    #[must_use]
    pub fn sign(self) -> &'static str {
        match self {
            Self::Below => "<",
            Self::AtMost => "<=",
            Self::AtLeast => ">=",
            Self::Above => ">",
            Self::Equal => "==",
        }
    }
}
