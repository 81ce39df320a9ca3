//! The table `[hunt]`: the seed draws the network and the events, and the promises of recovery judge them.

use std::ops::RangeInclusive;

use serde::{Deserialize, Serialize};
use tom_engine::kinds::Kind;

use super::{Change, Plan, Play};

/// What a hunt's file may give as the most nodes.
pub(crate) const HUNT_NODES: RangeInclusive<u32> = 4..=200;

/// What a run counts as having struck, and what a known failure can name as its cause.
pub(crate) const FAULTS: [&str; 29] = [
    "stop",
    "crash",
    "move",
    "pause",
    "suspend",
    "image",
    "folder",
    "backup",
    "wipe",
    "upgrade",
    "old-records",
    "full-disk",
    "failing-disk",
    "flip-bit",
    "power-cut",
    "wrong-clock",
    "partition",
    "cut",
    "weather",
    "turn",
    "fill",
    "crowd",
    "block",
    "unpin",
    "start-with",
    "stay-away",
    "read-slowly",
    "fail-to-read",
    "unplug",
];

/// What a seed draws unless the file gives it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize, strum::VariantArray)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Drawn {
    Profile,
    Shape,
    Bandwidth,
    Clock,
    Loss,
    Duplicate,
    Hybrid,
    Traversal,
    RecordsOf,
}

impl Drawn {
    pub(super) const fn key(self) -> &'static str {
        match self {
            Self::Profile => "profile",
            Self::Shape => "topology.shape",
            Self::Bandwidth => "topology.bandwidth",
            Self::Clock => "topology.clock",
            Self::Loss => "topology.loss",
            Self::Duplicate => "topology.duplicate",
            Self::Hybrid => "engine.hybrid",
            Self::Traversal => "engine.traversal",
            Self::RecordsOf => "engine.records_of",
        }
    }
}

impl Plan {
    /// Takes back from a hunt's file all that this gives.
    pub(crate) fn keep_given(&mut self, file: &Self) {
        let (drawn, given) = (&mut self.scenario.topology, &file.scenario.topology);
        let (engine, given_engine) = (
            self.engine.get_or_insert_default(),
            file.engine.unwrap_or_default(),
        );
        for part in file.hunt.iter().flat_map(|hunt| &hunt.given).flatten() {
            match part {
                Drawn::Profile => self.scenario.profile.clone_from(&file.scenario.profile),
                Drawn::Shape => {
                    drawn.shape.clone_from(&given.shape);
                    drawn.nodes = drawn
                        .nodes
                        .max(file.scenario.seeds() + HUNT_NODES.start() - 1);
                }
                Drawn::Bandwidth => drawn.bandwidth = given.bandwidth,
                Drawn::Clock => drawn.clock = given.clock,
                Drawn::Loss => drawn.loss = given.loss,
                Drawn::Duplicate => drawn.duplicate = given.duplicate,
                Drawn::Hybrid => engine.hybrid = given_engine.hybrid,
                Drawn::Traversal => engine.traversal = given_engine.traversal,
                Drawn::RecordsOf => engine.records_of = given_engine.records_of,
            }
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct HuntOptions {
    /// The seeds that are multiples of this draw a town. With 0 none does.
    pub(crate) town_every: u32,
    /// What the file gives, and no seed draws. A printed scenario has all keys, so it needs this list.
    pub(crate) given: Option<Vec<Drawn>>,
    /// Each story is played twice, and the outcomes are compared.
    pub(crate) twins: bool,
    /// The changes that seeds draw for twins, if not all.
    pub(crate) changes: Option<Vec<Change>>,
    /// The second play has other keys, delays and randomness.
    pub(crate) other_keys: bool,
    /// Only this play of twins is run, to look at it.
    pub(crate) play: Option<Play>,
    pub(crate) known: Vec<KnownFailure>,
}

impl Default for HuntOptions {
    fn default() -> Self {
        Self {
            town_every: 30,
            given: None,
            twins: false,
            changes: None,
            other_keys: false,
            play: None,
            known: Vec::new(),
        }
    }
}

/// A fault of the product that is not mended yet. It is counted, and fails no run.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct KnownFailure {
    pub(crate) name: String,
    /// The violation's text has one of these in it.
    says: Vec<String>,
    /// One of these kinds of fault has struck a node that it concerns, or the network. If empty, none need have.
    #[serde(default)]
    pub(crate) after: Vec<String>,
    /// A node that it concerns is of one of these kinds. If empty, none need be.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) kinds: Vec<String>,
    /// This table has been full at some node.
    pub(crate) full: Option<String>,
}

impl KnownFailure {
    pub(crate) fn explains(
        &self,
        violation: &str,
        has_struck: impl Fn(&str) -> bool,
        has_kind: impl Fn(&str) -> bool,
    ) -> bool {
        let has_cause = self.after.is_empty() || self.after.iter().any(|kind| has_struck(kind));
        let is_of_kind = self.kinds.is_empty() || self.kinds.iter().any(|kind| has_kind(kind));
        has_cause && is_of_kind && self.says.iter().any(|words| violation.contains(words))
    }
}

/// What a known failure calls a kind of node, such as `guest-on-bus`.
pub(crate) fn kind_name(kind: Kind) -> String {
    let mut name = String::new();
    for letter in format!("{kind:?}").chars() {
        if letter.is_ascii_uppercase() && !name.is_empty() {
            name.push('-');
        }
        name.push(letter.to_ascii_lowercase());
    }
    name
}
