//! The frames that open, carry and end a stream. Spec: streams, "Frames".

use alloc::vec::Vec;

use super::name::ServiceId;
use super::{Reader, put_fields};

/// The bytes before those of a SEGMENT: its type, `stream`, `flags` and `offset`.
pub const SEGMENT_HEAD: usize = 1 + 8 + 1 + 8;
/// Every SEGMENT ends below this offset. Spec STR-1.
const OFFSET_LIMIT: u64 = 1 << 62;

/// The first byte of a frame.
mod frame_type {
    pub(super) const ASK: u8 = 1;
    pub(super) const TOKEN: u8 = 2;
    pub(super) const OPEN: u8 = 3;
    pub(super) const SEGMENT: u8 = 4;
    pub(super) const CREDIT: u8 = 5;
    pub(super) const RESET: u8 = 6;
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Frame<'a> {
    Ask {
        nonce: u64,
    },
    Token {
        nonce: u64,
        token: u64,
    },
    Open {
        stream: u64,
        service: ServiceId,
        call: bool,
        patience: u32,
        grant: &'a [u8],
    },
    Segment {
        stream: u64,
        end: bool,
        offset: u64,
        bytes: &'a [u8],
    },
    Credit {
        stream: u64,
        done: bool,
        limit: u64,
    },
    Reset {
        stream: u64,
        unseen: bool,
        reason: u8,
        age: u32,
    },
}

impl<'a> Frame<'a> {
    /// Spec STR-1.
    #[must_use]
    pub fn parse(bytes: &'a [u8]) -> Option<Self> {
        let mut reader = Reader(bytes);
        let frame = match reader.u8()? {
            frame_type::ASK => Self::Ask {
                nonce: reader.u64()?,
            },
            frame_type::TOKEN => Self::Token {
                nonce: reader.u64()?,
                token: reader.u64()?,
            },
            frame_type::OPEN => Self::Open {
                stream: reader.u64()?,
                service: reader.array()?,
                call: reader.flag()?,
                patience: reader.u32()?,
                grant: reader.rest(),
            },
            frame_type::SEGMENT => Self::read_segment(&mut reader)?,
            frame_type::CREDIT => Self::Credit {
                stream: reader.u64()?,
                done: reader.flag()?,
                limit: reader.u64()?,
            },
            frame_type::RESET => Self::Reset {
                stream: reader.u64()?,
                unseen: reader.flag()?,
                reason: reader.u8()?,
                age: reader.u32()?,
            },
            _ => return None,
        };
        reader.is_empty().then_some(frame)
    }

    fn read_segment(reader: &mut Reader<'a>) -> Option<Self> {
        let stream = reader.u64()?;
        let end = reader.flag()?;
        let offset = reader.u64()?;
        let bytes = reader.rest();
        if offset.saturating_add(bytes.len() as u64) >= OFFSET_LIMIT {
            return None;
        }
        Some(Self::Segment {
            stream,
            end,
            offset,
            bytes,
        })
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        let mut put = |frame_type: u8, nonce_or_stream: u64, fields: &[&[u8]]| {
            out.push(frame_type);
            out.extend(nonce_or_stream.to_le_bytes());
            put_fields(out, fields);
        };
        match *self {
            Self::Ask { nonce } => put(frame_type::ASK, nonce, &[]),
            Self::Token { nonce, token } => put(frame_type::TOKEN, nonce, &[&token.to_le_bytes()]),
            Self::Open {
                stream,
                service,
                call,
                patience,
                grant,
            } => put(
                frame_type::OPEN,
                stream,
                &[&service, &[call.into()], &patience.to_le_bytes(), grant],
            ),
            Self::Segment {
                stream,
                end,
                offset,
                bytes,
            } => put(
                frame_type::SEGMENT,
                stream,
                &[&[end.into()], &offset.to_le_bytes(), bytes],
            ),
            Self::Credit {
                stream,
                done,
                limit,
            } => put(
                frame_type::CREDIT,
                stream,
                &[&[done.into()], &limit.to_le_bytes()],
            ),
            Self::Reset {
                stream,
                unseen,
                reason,
                age,
            } => put(
                frame_type::RESET,
                stream,
                &[&[unseen.into(), reason], &age.to_le_bytes()],
            ),
        }
    }
}
