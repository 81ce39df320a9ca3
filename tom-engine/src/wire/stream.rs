//! Spec: streams, "Frames".

use alloc::vec::Vec;

use super::Reader;
use super::name::ServiceId;

/// The bytes before those of a SEGMENT.
pub const SEGMENT_HEAD: usize = 18;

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
        let mut r = Reader(bytes);
        let frame = match (r.u8()?, r.u64()?) {
            (1, nonce) => Self::Ask { nonce },
            (2, nonce) => Self::Token {
                nonce,
                token: r.u64()?,
            },
            (3, stream) => Self::Open {
                stream,
                service: r.array()?,
                call: r.flag()?,
                patience: r.u32()?,
                grant: r.rest(),
            },
            (4, stream) => {
                let (end, offset, bytes) = (r.flag()?, r.u64()?, r.rest());
                offset
                    .checked_add(bytes.len() as u64)
                    .filter(|end| *end < 1 << 62)?;
                Self::Segment {
                    stream,
                    end,
                    offset,
                    bytes,
                }
            }
            (5, stream) => Self::Credit {
                stream,
                done: r.flag()?,
                limit: r.u64()?,
            },
            (6, stream) => Self::Reset {
                stream,
                unseen: r.flag()?,
                reason: r.u8()?,
                age: r.u32()?,
            },
            _ => return None,
        };
        r.is_empty().then_some(frame)
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        let mut put = |kind, first: u64, rest: &[&[u8]]| {
            out.push(kind);
            out.extend(first.to_le_bytes());
            rest.iter().for_each(|field| out.extend_from_slice(field));
        };
        match *self {
            Self::Ask { nonce } => put(1, nonce, &[]),
            Self::Token { nonce, token } => put(2, nonce, &[&token.to_le_bytes()]),
            Self::Open {
                stream,
                service,
                call,
                patience,
                grant,
            } => put(
                3,
                stream,
                &[&service, &[call.into()], &patience.to_le_bytes(), grant],
            ),
            Self::Segment {
                stream,
                end,
                offset,
                bytes,
            } => put(4, stream, &[&[end.into()], &offset.to_le_bytes(), bytes]),
            Self::Credit {
                stream,
                done,
                limit,
            } => put(5, stream, &[&[done.into()], &limit.to_le_bytes()]),
            Self::Reset {
                stream,
                unseen,
                reason,
                age,
            } => put(6, stream, &[&[unseen.into(), reason], &age.to_le_bytes()]),
        }
    }
}
