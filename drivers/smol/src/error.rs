//! What can go wrong, and what to do about it.

use std::io;
use std::net::SocketAddr;

use tom_core::error::{ConfigError, Refusal};

use crate::endpoint::DialError;

/// Why a call failed. No error means that delivery failed: see [`tom_core::api::MessageState`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The socket cannot be opened.
    #[error("cannot bind UDP {0}: {1}; choose another port, or 0 for any")]
    Bind(SocketAddr, #[source] io::Error),
    /// The identity cannot be used, or the system gives no random bytes.
    #[error(transparent)]
    Host(#[from] tom_host::Error),
    /// The settings break a rule of the engine.
    #[error("these settings cannot work: {0:?}")]
    Config(ConfigError),
    /// A peer cannot be kept.
    #[error("a peer cannot be kept: {0}")]
    Peer(#[source] DialError),
    /// The engine refused it.
    #[error("refused: {0:?}")]
    Refused(Refusal),
    /// The node has ended.
    #[error("the node has ended")]
    Ended,
    /// A request has failed.
    #[error(transparent)]
    Request(tom_engine::api::RequestError),
}
