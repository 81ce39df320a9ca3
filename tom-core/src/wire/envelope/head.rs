//! The 15 bytes every envelope begins with. Spec: envelope, "Header".

use super::{HEAD_LEN, MAX_ATTEMPT, MAX_HOPS};
use crate::error::DropReason;
use crate::wire::flags::{Flags, Kind, VERSION};
use crate::wire::ids::Handle;

/// The header of an envelope.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    /// What the envelope carries.
    pub kind: Kind,
    /// The end-to-end flags; zero for RESP, ACK and NACK.
    pub flags: Flags,
    /// Which attempt of the sender this copy belongs to, 0..=15.
    pub attempt: u8,
    /// How many more times the envelope may be forwarded, 0..=8.
    pub hop: u8,
    /// When the envelope expires, in Unix seconds.
    pub expiry: u32,
    /// The recipient. It is [`Handle::NONE`] for RESP, ACK and NACK, which follow the return route
    /// of their reference.
    pub dst: Handle,
}

impl Head {
    /// The header of an answer (RESP, ACK or NACK): no flags, no destination, attempt 0.
    /// Spec ENV-4, ENV-5.
    #[must_use]
    pub const fn answer(kind: Kind, expiry: u32) -> Self {
        Self {
            kind,
            flags: Flags::NONE,
            attempt: 0,
            hop: MAX_HOPS,
            expiry,
            dst: Handle::NONE,
        }
    }

    /// Parses a header as [`super::Envelope::parse`] does, and returns it with the remaining bytes.
    /// Fields are checked in order, and the first failure gives the drop reason. Spec ENV-1, ENV-2,
    /// ENV-4, ENV-5.
    ///
    /// # Errors
    /// `Truncated`, `BadVersion`, `BadKind`, `BadFlags`, `BadHop`, `BadDst`.
    pub fn parse(bytes: &[u8]) -> Result<(Self, &[u8]), DropReason> {
        let (fixed, rest) = bytes
            .split_first_chunk::<HEAD_LEN>()
            .ok_or(DropReason::Truncated)?;
        let [vt, flags, path, e0, e1, e2, e3, dst @ ..] = *fixed;
        if vt >> 4 != VERSION {
            return Err(DropReason::BadVersion);
        }
        let kind = Kind::from_code(vt & 0x0F).ok_or(DropReason::BadKind)?;
        let flags = Flags::from_byte(flags).ok_or(DropReason::BadFlags)?;
        if kind.is_answer() && flags != Flags::NONE {
            return Err(DropReason::BadFlags);
        }
        let (attempt, hop) = (path >> 4, path & 0x0F);
        if hop > MAX_HOPS {
            return Err(DropReason::BadHop);
        }
        let dst = Handle(dst);
        if kind.is_answer() != dst.is_none() {
            return Err(DropReason::BadDst);
        }
        let head = Self {
            kind,
            flags,
            attempt,
            hop,
            expiry: u32::from_le_bytes([e0, e1, e2, e3]),
            dst,
        };
        Ok((head, rest))
    }

    /// The header's bytes.
    pub(super) fn bytes(&self) -> [u8; HEAD_LEN] {
        let [e0, e1, e2, e3] = self.expiry.to_le_bytes();
        let [d0, d1, d2, d3, d4, d5, d6, d7] = self.dst.0;
        let path = path_byte(self.attempt, self.hop);
        let flags = self.flags.byte();
        [
            self.kind.vt(),
            flags,
            path,
            e0,
            e1,
            e2,
            e3,
            d0,
            d1,
            d2,
            d3,
            d4,
            d5,
            d6,
            d7,
        ]
    }
}

/// Builds the path byte, clamping both values to their maximum.
pub(super) fn path_byte(attempt: u8, hop: u8) -> u8 {
    (attempt.min(MAX_ATTEMPT) << 4) | hop.min(MAX_HOPS)
}
