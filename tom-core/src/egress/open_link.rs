//! The part of a link's entry that only builds with the feature `open` have.

use crate::policy::Bucket;
use crate::time::Instant;

/// How two ends of a link stand to each other.
#[derive(Clone, Debug)]
pub(crate) struct OpenLink {
    /// The peer takes part in the open network.
    pub(crate) member: bool,
    /// Both ends keep the link.
    pub(crate) active: bool,
    /// When this end asked for that; `None` once there is an answer, or none came.
    pub(crate) asked: Option<Instant>,
    /// It asked in order to part with a neighbour that is farther away.
    pub(crate) instead: bool,
    /// The node itself had it dialled, not the driver by its own wish.
    pub(crate) ours: bool,
    /// This end dialled for a purpose that ends: it closes the link when it is idle.
    pub(crate) visit: bool,
    /// When the peer last said no.
    pub(crate) refused: Option<Instant>,
    /// When the link came up.
    pub(crate) since: Instant,
    /// When it last carried an envelope; `None`: never.
    pub(crate) used: Option<Instant>,
    /// The PING under way, and when it left.
    pub(crate) pinged: Option<(u32, Instant)>,
    /// The own HELLO was repeated.
    pub(crate) greeted_again: Option<Instant>,
    pub(crate) beats: Bucket,
    pub(crate) requests: Bucket,
    pub(crate) stores: Bucket,
    pub(crate) proofs: Bucket,
    /// What the peer's own clock shows, like [`Link::epoch`](super::Link::epoch).
    pub(crate) own_epoch: u32,
    pub(crate) twin: Twin,
}

impl OpenLink {
    pub(crate) const fn new() -> Self {
        Self {
            member: false,
            active: false,
            asked: None,
            instead: false,
            ours: false,
            visit: false,
            refused: None,
            since: Instant::ZERO,
            used: None,
            pinged: None,
            greeted_again: None,
            beats: Bucket::full(64),
            requests: Bucket::full(32),
            stores: Bucket::full(128),
            proofs: Bucket::full(512),
            own_epoch: 0,
            twin: Twin::None,
        }
    }
}

/// What becomes of the question whether two links of one peer lead to two nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Twin {
    /// Nobody asks.
    #[default]
    None,
    /// It is to be asked.
    Due,
    /// It was asked.
    Asked,
    /// It has answered.
    Here,
    /// Both ends know.
    Told,
}
