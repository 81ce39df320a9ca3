//! What a simulation tells its application.

use tom_engine::Message;
use tom_engine::api::{self, Reply, RequestError, RequestId};

use crate::check::Violation;

/// What a node hands to its application.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum Event {
    /// A message has arrived. The simulator confirms it.
    Message(Message),
    /// The answer to a [request](super::Sim::request). None comes if the node stops first.
    Reply(RequestId, Result<Reply, RequestError>),
    /// The node reports something, such as the proof of a message.
    Report(api::Event),
    /// A broadcast has arrived.
    Broadcast(Vec<u8>),
}

/// Why a call of a [`Sim`](super::Sim) has failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// It cannot be done, for example because the node is down. The text says why.
    #[error("{0}")]
    Impossible(String),
    /// The node has refused a request.
    #[error(transparent)]
    Request(#[from] RequestError),
    /// A node has broken a promise of the protocol, which is a bug in ToM.
    #[error("node {} violates {} at {} s: {}", .0.node, .0.invariant, .0.at, .0.what)]
    Violation(Violation),
}

impl Error {
    pub(super) fn impossible(why: impl Into<String>) -> Self {
        Self::Impossible(why.into())
    }
}
