//! Errors. Each text says what happened and what to do about it.

use std::io;
use std::net::SocketAddr;
use std::path::PathBuf;

use tom_core::error::Refusal;
use tom_engine::api::{Code, RequestError};

/// Why a call failed. Only [`Client::deliver`](crate::Client::deliver) takes a missing proof for an error: see
/// [`Delivery`](crate::Delivery).
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum Error {
    /// The identity cannot be used, or the system lacks something that every node needs.
    #[error(transparent)]
    Host(#[from] tom_host::Error),
    /// The store is unusable. Its contents are unchanged.
    #[error("cannot use the store {}: {what}; {remedy}", path.display())]
    Store {
        /// The file.
        path: PathBuf,
        /// The cause, for programs.
        code: Code,
        /// What is wrong with the store.
        what: String,
        /// What the user can do about it.
        remedy: String,
    },
    /// Another node uses the store.
    #[error("another program uses the store {}; end it, or name another file", .0.display())]
    StoreInUse(PathBuf),
    /// The listening socket could not be opened.
    #[error(
        "cannot listen on {addr}: {source}; choose another address or end the program that uses it"
    )]
    Bind {
        /// The address that the node was to listen on.
        addr: SocketAddr,
        /// The system's reason.
        source: io::Error,
    },
    /// A setting of the node cannot work.
    #[error("a setting cannot work: {0}")]
    Settings(String),
    /// The node refused a command; nothing changed.
    #[error("{}", RequestError::Refused(*.0))]
    Refused(Refusal),
    /// The transport cannot stay connected with more peers.
    #[error("too many peers are kept connected; forget one or raise the transport's `max_kept`")]
    TooManyPeers,
    /// The node has been shut down.
    #[error("this node has been shut down; start a new one")]
    Stopped,
    /// A TCP listener could not be opened.
    #[error("cannot listen on {addr} (tcp): {source}; {}", tcp_remedy(source))]
    BindTcp {
        /// The address that the node was to listen on.
        addr: SocketAddr,
        /// The system's reason.
        source: io::Error,
    },
    /// The anchor is not set yet, because no observer has told its current version.
    #[error(
        "no observer answered, so the anchor is not set yet; the node goes on trying while it runs"
    )]
    NoObserver,
    /// The anchor has the highest version there is, and cannot change.
    #[error(
        "the anchor has no version left, so somebody else may have this key; make a new identity"
    )]
    LastAnchor,
    /// The radio's modem cannot be used.
    #[cfg(feature = "radio")]
    #[error("cannot use the radio at {}: {source}", port.display())]
    Radio {
        /// The modem's serial port.
        port: PathBuf,
        /// What is wrong, and what to do.
        source: crate::RNodeError,
    },
    /// [`Client::deliver`](crate::Client::deliver) got no proof in time. The message may still arrive: the node goes
    /// on trying while it runs.
    #[error("no proof of delivery has come; the message is `{}`, and the node goes on trying while it runs", .0.state().name())]
    Unproven(crate::Delivery),
    /// Another node runs with the identity in this file.
    #[error("another node runs with the identity {}; end it, or give this one its own data directory", .0.display())]
    IdentityInUse(PathBuf),
    /// A request has failed.
    #[error(transparent)]
    Request(RequestError),
    /// A carrier cannot be attached.
    #[error(transparent)]
    Carrier(tom_engine::CarrierError),
}

impl Error {
    /// The cause, for programs.
    #[must_use]
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others come from a start"
    )]
    pub fn code(&self) -> Code {
        match self {
            Self::Request(error) => error.code(),
            Self::Refused(refusal) => RequestError::Refused(*refusal).code(),
            Self::TooManyPeers => Code::Limit,
            Self::LastAnchor => Code::LastAnchor,
            Self::Stopped => Code::NodeStopped,
            Self::Unproven(delivery) if delivery.state() == crate::MessageState::Expired => {
                Code::Expired
            }
            Self::Unproven(_) | Self::NoObserver => Code::Unproven,
            Self::Store { code, .. } => *code,
            _ => Code::CannotStart,
        }
    }
}

impl From<tom_store::Error> for Error {
    fn from(error: tom_store::Error) -> Self {
        match error {
            tom_store::Error::Host(error) => Self::Host(error),
            tom_store::Error::Store {
                path,
                code,
                what,
                remedy,
            } => Self::Store {
                path,
                code,
                what,
                remedy,
            },
            tom_store::Error::StoreInUse(path) => Self::StoreInUse(path),
        }
    }
}

impl From<RequestError> for Error {
    #[expect(
        clippy::wildcard_enum_match_arm,
        reason = "the others have no variant of their own"
    )]
    fn from(error: RequestError) -> Self {
        match error {
            RequestError::Refused(refusal) => Self::Refused(refusal),
            RequestError::TooManyPeers => Self::TooManyPeers,
            RequestError::LastAnchor => Self::LastAnchor,
            other => Self::Request(other),
        }
    }
}

fn tcp_remedy(why: &io::Error) -> &'static str {
    if why.kind() == io::ErrorKind::PermissionDenied {
        "allow this program low ports (CAP_NET_BIND_SERVICE on Linux), or forward the port to a higher one"
    } else {
        "choose another address or end the program that uses it"
    }
}
