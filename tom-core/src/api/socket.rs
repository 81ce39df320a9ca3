//! UDP sockets and the connectivity checks that they carry. Spec: traversal, "The driver's part".

use core::net::SocketAddr;
use core::ops::RangeInclusive;

/// One of the driver's UDP sockets. All but [`Self::LISTENER`] are IPv4 sockets that the driver opens on first use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SocketId(pub u16);

impl SocketId {
    /// The socket that listens for links.
    pub const LISTENER: Self = Self(0);
    /// The highest socket number that a node uses.
    pub const MAX: Self = Self(258);
    /// The ports to which a socket may be bound if [`is_low`](Self::is_low) is true for it.
    pub const LOW_PORTS: RangeInclusive<u16> = 600..=1023;
    pub(crate) const FIRST_LOW: u16 = 257;

    /// Whether the socket must be bound to one of [`Self::LOW_PORTS`].
    #[must_use]
    pub const fn is_low(self) -> bool {
        self.0 >= Self::FIRST_LOW
    }
}

/// A connectivity check: a UDP datagram outside any link. See [`crate::wire::punch::is_check`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Check<'a> {
    /// The socket at this end.
    pub socket: SocketId,
    /// The address of the other end. An IPv4 address is not mapped into IPv6.
    pub remote: SocketAddr,
    /// The datagram.
    pub bytes: &'a [u8],
}
