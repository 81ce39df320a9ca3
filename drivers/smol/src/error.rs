//! What can go wrong, and what to do about it.

use std::io;
use std::net::SocketAddr;

use tom_core::error::{ConfigError, Refusal};

use crate::endpoint::DialError;

/// Why a call failed. A failed delivery is never reported as an error: see [`tom_core::api::MessageState`].
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The socket cannot be opened.
    #[error("cannot bind UDP {0}: {1}; choose another port, or 0 for any")]
    Bind(SocketAddr, #[source] io::Error),
    /// The identity cannot be used, or the system provides no random bytes.
    #[error(transparent)]
    Host(#[from] tom_host::Error),
    /// The settings break a rule of the engine.
    #[error("these settings cannot work: {0:?}")]
    Config(ConfigError),
    /// The node cannot stay linked with one of the configured peers.
    #[error("a peer cannot be kept: {0}")]
    Peer(#[source] DialError),
    /// The engine refused the call.
    #[error("refused: {0:?}")]
    Refused(Refusal),
    /// The node has ended.
    #[error("the node has ended")]
    Ended,
    /// A request has failed.
    #[error(transparent)]
    Request(tom_engine::api::RequestError),
}
