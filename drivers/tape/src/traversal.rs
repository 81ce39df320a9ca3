//! NAT traversal and anchors on a tape. They are extra keys of a `tick`.

use serde::{Deserialize, Serialize};
use tom_core::config::TraversalSettings;

use crate::entry::{Entry, Header};

/// The whole first line of a tape.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FirstLine {
    /// The fields that every tape's first line has.
    #[serde(flatten)]
    pub header: Header,
    /// The settings for NAT traversal, if it was on.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traversal: Option<TraversalConfig>,
}

impl FirstLine {
    /// The first line for a node with these settings for NAT traversal.
    #[must_use]
    pub fn new(header: Header, traversal: Option<TraversalSettings>) -> Self {
        let traversal = traversal.map(|settings| TraversalConfig {
            search: settings.search,
            low_ports: settings.low_ports,
            relayed: settings.relayed,
        });
        Self { header, traversal }
    }
}

/// A node's settings for NAT traversal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
#[expect(missing_docs, reason = "named as in `TraversalSettings`")]
pub struct TraversalConfig {
    pub search: bool,
    pub low_ports: bool,
    pub relayed: bool,
}

/// A line of a tape after the first: an entry, and what it says about NAT traversal or anchors.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Line {
    /// What happened, and when. It is a tick if `traversal` or `anchor` is set.
    #[serde(flatten)]
    pub entry: Entry,
    /// An input or output of NAT traversal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub traversal: Option<Traversal>,
    /// A command about an anchor.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub anchor: Option<AnchorCommand>,
}

impl From<Entry> for Line {
    fn from(entry: Entry) -> Self {
        Self {
            entry,
            traversal: None,
            anchor: None,
        }
    }
}

/// An input or output of NAT traversal, without addresses and tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
#[non_exhaustive]
#[expect(missing_docs, reason = "the specification lists the fields")]
pub enum Traversal {
    /// A connectivity check arrived.
    Check { socket: u16 },
    /// The peer of a link has a new address.
    Moved { link: u32 },
    /// Output: a check got through, and the node dials.
    Connect { peer: u32, socket: u16 },
    /// A kind that a later version wrote.
    #[serde(other)]
    Unknown,
}

/// A command about an anchor, without its owner and state.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "is", rename_all = "snake_case")]
#[non_exhaustive]
pub enum AnchorCommand {
    /// Set the node's own anchor.
    Set,
    /// Read an identity's anchor.
    Read,
    /// A kind that a later version wrote.
    #[serde(other)]
    Unknown,
}
