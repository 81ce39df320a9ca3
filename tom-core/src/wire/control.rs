//! The bodies of control frames, encoded with postcard. Spec: link, "Frame".
//!
//! Postcard accepts overlong integers. So a body is rejected unless it re-encodes to exactly the
//! bytes received. This gives each value one encoding.

#[cfg(test)]
mod tests;

use postcard::Error;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use super::bytes::{TooShort, Writer};
use super::flags::VERSION;
use super::ids::Handle;
use crate::error::DropReason;

/// The most hops that a reachability probe travels.
pub(crate) const MAX_REACH_TTL: u8 = 2;
/// The distance in a REACH! that means "no route known".
pub const REACH_UNKNOWN: u8 = 255;

/// An upper bound on a control body. The longest is a HELLO of 18 bytes.
const MAX_BODY: usize = 24;

/// The services that a node offers its neighbours. Unknown numbers are preserved, and such a node
/// is still a neighbour.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Profile(pub u8);

impl Profile {
    /// A node that sends and receives only for itself.
    pub const LEAF: Self = Self(1);
    /// A node that sends, receives and forwards for others.
    pub const RELAY: Self = Self(2);
    /// A node that forwards, and does everything else that a node can do for others.
    pub const FULL: Self = Self(3);

    /// Whether a neighbour of this profile forwards envelopes.
    #[must_use]
    pub fn forwards(self) -> bool {
        self == Self::RELAY || self == Self::FULL
    }
}

/// The first frame on a link, from each side.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hello {
    version: u8,
    /// The node's profile.
    pub profile: Profile,
    /// The longest frame that the node accepts, in bytes.
    pub max_frame: u32,
    /// The node's wall time in Unix seconds, if it knows the time.
    pub unix: Option<u32>,
    /// Feature bits. Unknown bits are ignored.
    pub features: u32,
}

impl Hello {
    /// A HELLO of this version of the protocol.
    #[must_use]
    pub const fn new(profile: Profile, max_frame: u32, unix: Option<u32>, features: u32) -> Self {
        Self {
            version: VERSION,
            profile,
            max_frame,
            unix,
            features,
        }
    }

    pub(super) fn parse(body: &[u8]) -> Result<Self, DropReason> {
        // Check the version first, because another version may have another layout.
        match body.first() {
            Some(&VERSION) => canonical(body),
            Some(_) => Err(DropReason::BadVersion),
            None => Err(DropReason::Truncated),
        }
    }
}

/// A reachability probe (REACH?), which asks a neighbour for its distance to a handle. Spec LNK-23.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReachAsk {
    /// The destination.
    pub handle: Handle,
    /// Matches the answer to the probe.
    pub nonce: u32,
    /// How many more times the probe may be passed on, 0..=2.
    pub ttl: u8,
}

#[derive(Serialize, Deserialize)]
struct ReachAskWire([u8; 8], u32, u8);

impl ReachAsk {
    pub(super) fn parse(body: &[u8]) -> Result<Self, DropReason> {
        let ReachAskWire(handle, nonce, ttl) = canonical(body)?;
        if ttl > MAX_REACH_TTL {
            return Err(DropReason::BadHop);
        }
        Ok(Self {
            handle: Handle(handle),
            nonce,
            ttl,
        })
    }
}

/// The answer to a [`ReachAsk`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReachAnswer {
    /// The destination.
    pub handle: Handle,
    /// Matches the answer to the probe.
    pub nonce: u32,
    /// 0 for the answering node itself, 1 for its neighbour, and so on. 255 means that no route is
    /// known.
    pub distance: u8,
}

#[derive(Serialize, Deserialize)]
struct ReachAnswerWire([u8; 8], u32, u8);

impl ReachAnswer {
    pub(super) fn parse(body: &[u8]) -> Result<Self, DropReason> {
        let ReachAnswerWire(handle, nonce, distance) = canonical(body)?;
        Ok(Self {
            handle: Handle(handle),
            nonce,
            distance,
        })
    }
}

/// A liveness check, or its reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ping {
    /// Chosen by the sender and echoed in the reply.
    pub nonce: u32,
    /// Whether this is the reply.
    pub reply: bool,
}

impl Ping {
    pub(super) fn parse(body: &[u8]) -> Result<Self, DropReason> {
        canonical(body)
    }
}

/// Parses a body, and rejects any encoding other than the canonical one. Spec LNK-7, CON-5.
fn canonical<T: Serialize + DeserializeOwned>(body: &[u8]) -> Result<T, DropReason> {
    let (value, rest) = postcard::take_from_bytes::<T>(body).map_err(|error| {
        if error == Error::DeserializeUnexpectedEnd {
            DropReason::Truncated
        } else {
            DropReason::NotCanonical
        }
    })?;
    let read = body.strip_suffix(rest).ok_or(DropReason::BadLength)?;
    let mut again = [0; MAX_BODY];
    let again = postcard::to_slice(&value, &mut again).map_err(|_| DropReason::NotCanonical)?;
    if again != read {
        return Err(DropReason::NotCanonical);
    }
    if !rest.is_empty() {
        return Err(DropReason::BadLength);
    }
    Ok(value)
}

fn write<T: Serialize>(value: &T, w: &mut Writer<'_>) -> Result<(), TooShort> {
    let mut body = [0; MAX_BODY];
    let body = postcard::to_slice(value, &mut body).map_err(|_| TooShort)?;
    w.put(body)
}

pub(super) fn write_hello(hello: &Hello, w: &mut Writer<'_>) -> Result<(), TooShort> {
    write(hello, w)
}

pub(super) fn write_ask(ask: &ReachAsk, w: &mut Writer<'_>) -> Result<(), TooShort> {
    let ttl = ask.ttl.min(MAX_REACH_TTL);
    write(&ReachAskWire(ask.handle.0, ask.nonce, ttl), w)
}

pub(super) fn write_answer(answer: &ReachAnswer, w: &mut Writer<'_>) -> Result<(), TooShort> {
    let wire = ReachAnswerWire(answer.handle.0, answer.nonce, answer.distance);
    write(&wire, w)
}

pub(super) fn write_ping(ping: &Ping, w: &mut Writer<'_>) -> Result<(), TooShort> {
    write(ping, w)
}
