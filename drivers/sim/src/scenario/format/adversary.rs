//! The kinds of adversaries as files name them.

use serde::{Deserialize, Serialize};

use super::values;
use crate::draw::Chance;
use crate::scenario::model::AdversaryKind;
use crate::time::Span;

/// [`AdversaryKind`], with a name for [`AdversaryKind::SELECTIVE`].
#[derive(Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Written {
    BlackHole,
    #[serde(with = "values::delay")]
    Delay(Span),
    #[serde(with = "values::per_packet")]
    Replay(Chance),
    #[serde(with = "values::spam")]
    Spam(u32),
    #[serde(with = "values::per_packet")]
    Corrupt(Chance),
    Lie,
    Selective,
}

impl From<Written> for AdversaryKind {
    fn from(kind: Written) -> Self {
        match kind {
            Written::Selective => Self::SELECTIVE,
            Written::BlackHole => Self::BlackHole,
            Written::Delay(by) => Self::Delay(by),
            Written::Replay(chance) => Self::Replay(chance),
            Written::Spam(rate) => Self::Spam(rate),
            Written::Corrupt(chance) => Self::Corrupt(chance),
            Written::Lie => Self::Lie,
        }
    }
}

impl From<AdversaryKind> for Written {
    fn from(kind: AdversaryKind) -> Self {
        match kind {
            AdversaryKind::SELECTIVE => Self::Selective,
            AdversaryKind::BlackHole => Self::BlackHole,
            AdversaryKind::Delay(by) => Self::Delay(by),
            AdversaryKind::Replay(chance) => Self::Replay(chance),
            AdversaryKind::Spam(rate) => Self::Spam(rate),
            AdversaryKind::Corrupt(chance) => Self::Corrupt(chance),
            AdversaryKind::Lie => Self::Lie,
        }
    }
}
