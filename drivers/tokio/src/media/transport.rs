//! What a link runs over, for reports.

use std::net::SocketAddr;

pub use tom_engine::TransportKind;

/// What one link runs over.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct LinkTransport {
    /// The protocol that the link runs over.
    pub kind: TransportKind,
    /// The remote address of the link's TCP connection, if it has one.
    pub tcp_remote: Option<SocketAddr>,
}
