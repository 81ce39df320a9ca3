//! The frames that neighbours exchange. A datagram is a sequence of frames. Spec: link, "Frame".
//!
//! A frame is `ftype 1 | len u16 | body`. ENVELOPE, TAKEN and PASSED have fixed layouts, because
//! every message uses them. Control frames use postcard.

mod emit;
mod parse;
#[cfg(test)]
mod tests;
mod trailers;

pub use emit::{TakenWriter, wrap_envelope};
pub use parse::Frames;
pub(crate) use trailers::{MAX_TRACE, MAX_TRACE_LEN};
pub(super) use trailers::{TAG_STAMP, TAG_TRACE};
pub use trailers::{Trace, TraceEntry, Trailers};

use super::candidates::Candidates;
use super::content::References;
use super::control::{Hello, Ping, ReachAnswer, ReachAsk};
use super::ids::Reference;

/// The length of a frame's header: type and body length.
pub const FRAME_HEAD_LEN: usize = 3;
/// Where the envelope begins in an ENVELOPE frame.
pub const ENVELOPE_AT: usize = FRAME_HEAD_LEN + 2;
/// The longest envelope that fits an ENVELOPE frame with no trailers, in bytes. Spec ENV-6.
pub(crate) const MAX_FRAMED_ENVELOPE: usize = 65_533;
/// The most references one TAKEN names.
#[cfg(test)]
pub(crate) const MAX_TAKEN: usize = 255;

coded! {
    /// The type of a frame. Numbers 9 (FRAG) and 10 (BUNDLE) are reserved.
    pub enum FrameType {
        /// The first frame from each side.
        Hello = 1,
        /// An envelope with optional trailers.
        Envelope = 2,
        /// Envelopes that the neighbour has accepted.
        Taken = 3,
        /// An envelope the neighbour handed to the recipient's link.
        Passed = 4,
        /// A reachability probe.
        ReachAsk = 5,
        /// The answer to a reachability probe.
        ReachAnswer = 6,
        /// The receiver's own addresses as the sender sees them.
        Candidates = 7,
        /// A liveness check, or its reply.
        Ping = 8,
    }
}

/// A checked view of one frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    /// The first frame from each side.
    Hello(Hello),
    /// An envelope with optional trailers.
    Envelope {
        /// The envelope's bytes, for [`super::Envelope::parse`].
        bytes: &'a [u8],
        /// The trailers after the envelope.
        trailers: Trailers<'a>,
    },
    /// Envelopes that the neighbour has accepted, 1..=255.
    Taken(References<'a>),
    /// An envelope the neighbour handed to the recipient's link.
    Passed(Reference),
    /// A reachability probe.
    ReachAsk(ReachAsk),
    /// The answer to a reachability probe.
    ReachAnswer(ReachAnswer),
    /// The receiver's own addresses as the sender sees them.
    Candidates(Candidates<'a>),
    /// A liveness check, or its reply.
    Ping(Ping),
}

impl Frame<'_> {
    /// The frame's type.
    #[must_use]
    pub const fn frame_type(&self) -> FrameType {
        match self {
            Self::Hello(_) => FrameType::Hello,
            Self::Envelope { .. } => FrameType::Envelope,
            Self::Taken(_) => FrameType::Taken,
            Self::Passed(_) => FrameType::Passed,
            Self::ReachAsk(_) => FrameType::ReachAsk,
            Self::ReachAnswer(_) => FrameType::ReachAnswer,
            Self::Candidates(_) => FrameType::Candidates,
            Self::Ping(_) => FrameType::Ping,
        }
    }
}
