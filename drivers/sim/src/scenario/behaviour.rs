//! The behaviours of adversaries.

use serde::{Deserialize, Serialize};

use super::format::values;
use crate::draw::Chance;
use crate::time::Span;

/// What an adversary does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
#[derive(strum::IntoStaticStr, strum::VariantNames)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Behaviour {
    /// Accepts envelopes, answers TAKEN and forwards nothing.
    BlackHole,
    /// Forwards after this delay.
    #[serde(with = "values::delay")]
    Delay(Span),
    /// Replays each packet with this probability.
    #[serde(with = "values::per_packet")]
    Replay(Chance),
    /// Sends each neighbour this many meaningless packets per second.
    #[serde(with = "values::spam")]
    Spam(u32),
    /// Corrupts forwarded envelopes with this probability.
    #[serde(with = "values::per_packet")]
    Corrupt(Chance),
    /// Sends false PASSED, REACH!, ACK and NACK messages.
    Lie,
    /// Swallows the messages of applications, but forwards probes. It never confuses the two.
    Selective,
    /// Answers a counter that is used twice with the secret of its first ACK, and answers some messages with NO_KEY.
    Forge,
}
