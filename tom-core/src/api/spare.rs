//! What the engine and the core tell each other of slow links. Spec: carriers.
#![allow(missing_docs, reason = "only the engine uses them")]

use super::LinkId;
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
