//! The content PORT: `type | orig? | flags | port | bytes`. Spec: ports, "Content".
//!
//! [`Content`](super::Content) cannot grow, and does not know this type.

use super::content::{ASKS_ACK, HAS_ORIG, KIND};
use super::ids::Reference;
use crate::error::DropReason;

const TYPE: u8 = 6;

/// The number of a port. BYTES belong to the default, 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Port(pub [u8; 4]);

impl Port {
    /// `tom.discard`, whose messages are proven and not kept. Spec PRT-17.
    #[doc(hidden)]
    pub const DISCARD: Self = Self([0xb2, 0x0e, 0x49, 0x2a]);
}

/// What the body of a PORT begins with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PortHeader {
    flags: u8,
    /// The port.
    pub port: Port,
}

impl PortHeader {
    /// Its length in bytes.
    pub const LEN: usize = 5;
    /// No custody, and no stored copy. Spec PRT-3.
    pub const LIVE: u8 = 1;
    /// Neither end tells its addresses. Spec PRT-4.
    pub const QUIET: u8 = 2;
    /// Never a 0-RTT message. Spec PRT-5.
    pub const SESSION: u8 = 4;
    const ALL: u8 = Self::LIVE | Self::QUIET | Self::SESSION;

    /// A header with any of the three flags.
    #[must_use]
    pub const fn new(port: Port, flags: u8) -> Self {
        Self {
            flags: flags & Self::ALL,
            port,
        }
    }

    /// Whether it has this flag.
    #[must_use]
    pub const fn has(self, flag: u8) -> bool {
        self.flags & flag != 0
    }

    /// Its bytes.
    #[must_use]
    pub const fn to_bytes(self) -> [u8; Self::LEN] {
        let [a, b, c, d] = self.port.0;
        [self.flags, a, b, c, d]
    }

    /// Splits the body of a PORT into this and the application's bytes. Spec PRT-2.
    #[must_use]
    #[inline]
    pub const fn split(body: &[u8]) -> Option<(Self, &[u8])> {
        match *body {
            [flags @ ..=Self::ALL, a, b, c, d, ref bytes @ ..] => {
                Some((Self::new(Port([a, b, c, d]), flags), bytes))
            }
            _ => None,
        }
    }
}

/// A checked view of a content of type PORT.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PortContent<'a> {
    /// Whether the recipient is asked for an ACK.
    pub asks_ack: bool,
    /// The first envelope of a message that was sealed again.
    pub orig: Option<Reference>,
    /// The start of `body`.
    pub header: PortHeader,
    /// The header's bytes, then the application's.
    pub body: &'a [u8],
}

impl<'a> PortContent<'a> {
    /// `None`: the content has another type.
    #[must_use]
    pub fn parse(content: &'a [u8]) -> Option<Result<Self, DropReason>> {
        let (&byte, rest) = content
            .split_first()
            .filter(|(byte, _)| *byte & KIND == TYPE)?;
        let parse = || {
            let (orig, body) = if byte & HAS_ORIG == 0 {
                (None, rest)
            } else {
                let (orig, body) = rest.split_first_chunk()?;
                (Some(Reference(*orig)), body)
            };
            let (asks_ack, (header, _)) = (byte & ASKS_ACK != 0, PortHeader::split(body)?);
            Some(Self {
                asks_ack,
                orig,
                header,
                body,
            })
        };
        Some(parse().ok_or(DropReason::BadContent))
    }
}

/// Gives a content that was written as BYTES the type PORT, or the other way round.
pub(crate) const fn swap_with_bytes(content: &mut [u8]) {
    if let [byte, ..] = content {
        *byte ^= TYPE ^ super::ContentKind::Bytes.code();
    }
}
