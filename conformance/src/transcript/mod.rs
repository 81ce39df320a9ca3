//! Transcripts: the inputs of one node, and the outputs expected after each.
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the file |
//! | `play.rs` | feeding a step to a port |
//! | `pause.rs` | steps in which the runner plays the neighbours |
//! | `announced.rs` | steps that compare a HELLO with what the node does |
//! | `replay.rs` | judging a whole transcript |
//! | `same.rs` | comparing outputs |
//! | `conduct.rs` | rules for every datagram, which that comparison hides |
//! | `bundling.rs` | proofs that come a little later |
//! | `choices.rs` | options of the book in which a port differs from the reference |
//! | `decoded.rs`, `timeline.rs` | outputs and steps as text |
//! | `shrink.rs` | shortening a diverging transcript |

mod announced;
mod bundling;
mod choices;
mod conduct;
mod decoded;
mod pause;
mod play;
mod replay;
mod same;
mod shrink;
pub(crate) mod timeline;

use std::collections::BTreeSet;
use std::path::Path;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::cases::Unreadable;
use crate::profile::{Addon, Profile};

pub use play::Seat;
pub(crate) use play::{Stuck, ask, disk, drawn, nothing, step, until};
pub use replay::play;
pub(crate) use replay::play_to_fault;
pub use same::{Outputs, difference};
pub use shrink::{recorded, shrink, without_idle_ticks};

/// The inputs and expected outputs of one node.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Transcript {
    /// The behaviour, in words.
    pub name: String,
    /// The node's role in the scenario.
    pub seat: String,
    /// Chapter and heading.
    pub spec_ref: String,
    /// The rules it is about.
    pub rules: Vec<String>,
    /// The smallest profile that must pass it.
    pub profile: Profile,
    /// If set, it runs only when this add-on is requested.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub addon: Option<Addon>,
    /// For nodes with random timers: the frame types that are compared. Each step then includes all
    /// outputs since the step before.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watch: Option<BTreeSet<u8>>,
    /// The `reset` that begins it.
    pub reset: Map<String, Value>,
    /// What happens, in order.
    pub steps: Vec<Step>,
    /// `link:ref` of each TAKEN. These may be up to 20 ms late, so they belong to no step.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub taken: BTreeSet<String>,
    /// The number of entries in some tables at the end.
    pub end: Map<String, Value>,
}

/// An input or a restart, and its outputs.
#[derive(Clone, Debug, PartialEq, Deserialize, Serialize)]
#[serde(from = "StoredStep", into = "StoredStep")]
pub struct Step {
    /// The time, in milliseconds.
    pub now: u64,
    /// The random values that the node may use.
    pub entropy: Value,
    /// The input. `None` is a restart, and `{"disk": ..}` is a [backup operation](Self::disk).
    pub input: Option<Value>,
    /// Wall time at a restart.
    pub unix: Option<u64>,
    /// The expected outputs.
    pub out: Outputs,
    /// The expected drop reasons.
    pub drops: Vec<u8>,
}

impl Step {
    /// The backup operation, if this step is one.
    #[must_use]
    pub fn disk(&self) -> Option<Disk> {
        Disk::deserialize(self.input.as_ref()?.get("disk")?).ok()
    }

    /// The input for the node. Restarts and backup operations have none.
    fn node_input(&self) -> Option<&Value> {
        self.input.as_ref().filter(|_| self.disk().is_none())
    }
}

/// A step as files store it. It can gain fields; a new one in [`Step`] would break struct literals.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
struct StoredStep {
    now: u64,
    entropy: Value,
    #[serde(rename = "in", skip_serializing_if = "Option::is_none")]
    input: Option<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    unix: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    disk: Option<Disk>,
    out: Outputs,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    drops: Vec<u8>,
}

impl From<StoredStep> for Step {
    fn from(step: StoredStep) -> Self {
        Self {
            now: step.now,
            entropy: step.entropy,
            input: step.input.or(step.disk.map(Disk::input)),
            unix: step.unix,
            out: step.out,
            drops: step.drops,
        }
    }
}

impl From<Step> for StoredStep {
    fn from(step: Step) -> Self {
        Self {
            input: step.node_input().cloned(),
            disk: step.disk(),
            now: step.now,
            entropy: step.entropy,
            unix: step.unix,
            out: step.out,
            drops: step.drops,
        }
    }
}

/// A backup operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Disk {
    /// It is copied; the node goes on.
    Copied,
    /// The last copy takes its place, and the node restarts with that.
    Restored,
}

impl Disk {
    /// The operation as a [`Step::input`].
    pub(crate) fn input(self) -> Value {
        serde_json::json!({ "disk": self })
    }
}

/// Reads a transcript.
///
/// # Errors
/// The file is unreadable or is not a transcript.
pub fn read(path: &Path) -> Result<Transcript, Unreadable> {
    crate::cases::parse(path, |text| Ok(serde_json::from_str(text)?))
}

/// Formats a transcript with one line per step.
///
/// # Errors
/// It cannot be written as JSON.
pub fn text(transcript: &Transcript) -> serde_json::Result<String> {
    let mut head = serde_json::to_value(transcript)?;
    let steps = transcript.steps.iter().map(serde_json::to_string);
    let steps = steps.collect::<Result<Vec<_>, _>>()?.join(",\n");
    if let Some(head) = head.as_object_mut() {
        head.remove("steps");
    }
    let mut out = String::from("{\n");
    for (name, value) in head.as_object().into_iter().flatten() {
        out.push_str(&format!("\"{name}\": {value},\n"));
    }
    Ok(format!("{out}\"steps\": [\n{steps}\n]\n}}\n"))
}
