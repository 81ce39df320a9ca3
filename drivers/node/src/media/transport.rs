//! What a link runs over, for reports.

use std::net::SocketAddr;

pub use tom_engine::TransportKind;

/// What one link runs over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LinkTransport {
    /// The protocol.
    pub kind: TransportKind,
    /// The other end of its TCP connection, if it has one.
    pub tcp_remote: Option<SocketAddr>,
}
