//! What the engine and the core tell each other of slow links. Spec: carriers.
#![allow(missing_docs, reason = "only the engine uses them")]

use super::LinkId;
use crate::identity::PublicKey;
use crate::time::Span;

/// What a driver says of a spare link.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SpareLink {
    pub link: LinkId,
    pub bytes_per_second: u32,
    pub round_trip: Span,
    pub is_metered: bool,
}

/// The slowest part of the way to a peer.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SlowWay {
    pub bytes_per_second: u32,
    pub round_trip: Span,
    /// `None` if a relay has reported it.
    pub own_link: Option<LinkId>,
}

/// The neighbour through which a guest or a closed node reaches the open network.
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Gateway {
    pub peer: PublicKey,
    /// If not, it is a peer of a closed node.
    pub is_carried: bool,
    pub is_metered: bool,
    /// How many carriers lie between this node and the open network. 0: it holds mail, but does not lead there.
    pub depth: u8,
    pub holds_mail: bool,
    /// Whether it finds the keepers of the directory.
    pub locates: bool,
    /// The least wait for its answer.
    pub patience: Span,
}
