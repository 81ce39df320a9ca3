//! Why the Noise link dropped a packet.

/// Why a packet was dropped. This is never fatal and changes no state; the driver counts it. The
/// numbers come after those of [`DropReason`](crate::error::DropReason) and never change meaning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
#[repr(u8)]
#[non_exhaustive]
pub enum Reject {
    /// The first byte is not a known packet type.
    UnknownPacket = 80,
    /// The length is wrong for the packet's type.
    BadLength = 81,
    /// The first MAC is wrong: the sender does not know the receiver's key.
    BadMac = 82,
    /// There are too many handshakes. This one has a valid cookie and stamp, but must be retried.
    Overloaded = 83,
    /// This handshake and cookie were already admitted recently.
    Repeated = 84,
    /// The packet's session or handshake is unknown.
    UnknownSid = 85,
    /// The packet does not authenticate.
    BadTag = 86,
    /// The counter was used before, or is older than the window.
    Replay = 87,
    /// The counter is beyond the session's life or more than one key ahead.
    TooFar = 88,
    /// A key in the handshake is of small order or belongs to no identity.
    WeakKey = 89,
    /// The peer is not the one this link is for.
    WrongPeer = 90,
    /// A reserved flag in the handshake's payload is set.
    BadFlags = 91,
    /// The handshake is no newer than an earlier one from the same peer.
    Stale = 92,
    /// Both ends dialled at once, and this end's handshake wins.
    Crossed = 93,
    /// A COOKIE asks for more work than allowed, or comes too often for one handshake.
    BadCookie = 94,
}

impl Reject {
    /// The reason's number in the spec.
    #[must_use]
    pub const fn code(self) -> u8 {
        self as u8
    }
}
