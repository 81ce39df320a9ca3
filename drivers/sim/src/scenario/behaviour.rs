//! The open successor of [`AdversaryKind`].

use serde::{Deserialize, Serialize};

use super::LineError;
use super::format::values;
use super::model::AdversaryKind;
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

impl From<AdversaryKind> for Behaviour {
    fn from(kind: AdversaryKind) -> Self {
        match kind {
            AdversaryKind::SELECTIVE => Self::Selective,
            AdversaryKind::FORGE => Self::Forge,
            AdversaryKind::BlackHole => Self::BlackHole,
            AdversaryKind::Delay(by) => Self::Delay(by),
            AdversaryKind::Replay(chance) => Self::Replay(chance),
            AdversaryKind::Spam(rate) => Self::Spam(rate),
            AdversaryKind::Corrupt(chance) => Self::Corrupt(chance),
            AdversaryKind::Lie => Self::Lie,
        }
    }
}

/// Fails for a behaviour that the closed enum cannot express. Only an [`Action::Turn`](super::Action::Turn) can name
/// such a behaviour.
impl TryFrom<Behaviour> for AdversaryKind {
    type Error = LineError;

    fn try_from(behaviour: Behaviour) -> Result<Self, LineError> {
        Ok(match behaviour {
            Behaviour::Selective => Self::SELECTIVE,
            Behaviour::Forge => Self::FORGE,
            Behaviour::BlackHole => Self::BlackHole,
            Behaviour::Delay(by) => Self::Delay(by),
            Behaviour::Replay(chance) => Self::Replay(chance),
            Behaviour::Spam(rate) => Self::Spam(rate),
            Behaviour::Corrupt(chance) => Self::Corrupt(chance),
            Behaviour::Lie => Self::Lie,
        })
    }
}
