//! The wire format: codecs for envelopes, contents and link frames.
//!
//! A parser checks a slice once and returns a view of it. A writer fills the caller's buffer.
//! Neither copies or allocates. Integers are little endian, and a parsed value encodes to the same
//! bytes again. Bad input gives a numbered [`crate::error::DropReason`].

mod bytes;
mod candidates;
mod content;
mod control;
mod describe;
mod envelope;
mod flags;
mod frame;
mod ids;
pub mod open;
mod payload;
#[doc(hidden)]
pub mod port;
pub mod punch;
#[cfg(test)]
mod testing;

pub use bytes::TooShort;
pub use candidates::{Candidate, CandidateList, Candidates, MAX_CANDIDATES};
pub(crate) use content::KIND;
pub use content::{Content, ContentBody, ContentHead, ContentKind, References};
pub(crate) use control::MAX_REACH_TTL;
pub use control::{Hello, Ping, Profile, REACH_UNKNOWN, ReachAnswer, ReachAsk};
pub use describe::{
    Value, Visit, describe_check, describe_content, describe_datagram, describe_envelope,
};
pub use envelope::*;
pub use flags::{Class, Flags, Kind, VERSION};
pub use frame::*;
pub use ids::{Commit, Handle, MessageId, Reference, Secret, Sid, Stamp};
pub use payload::{MaxEnvelope, RespPayload, SealPayload, Terms, Window};
