//! The frames of the ring. Spec: ring, "Frames".

use super::beat::{MAX_ADDRESSES, MAX_SERVICE};
use super::frame::{close, open};
use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::candidates::{self, Candidates};
use crate::wire::{FRAME_HEAD_LEN, Handle};

/// The number of slots in a neighbour list. A whole list fits the frame that every node accepts.
pub const MAX_LISTED: usize = 112;
/// The most members in a MEMBERS frame.
pub const MAX_MEMBERS: usize = 8;
/// The `hop` with which a ROUTE starts.
pub(crate) const ROUTE_HOPS: u8 = 16;
/// The length of a ROUTE or REPLY without the frame inside it.
pub const ROUTE_HEAD_LEN: usize = FRAME_HEAD_LEN + 13;

coded! {
    /// The type of a frame of the ring.
    #[non_exhaustive]
    pub enum RingFrameType {
        /// A node describes itself and its neighbours.
        Links = 24,
        /// A request that travels to a point on the ring.
        Route = 25,
        /// The answer to a ROUTE, which travels back to the node that asked.
        Reply = 26,
        /// Asks for the members near the target of its ROUTE.
        Near = 27,
        /// The answer to NEAR.
        Members = 28,
    }
}

impl RingFrameType {
    /// The frame type's name in the specification.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Links => "LINKS",
            Self::Route => "ROUTE",
            Self::Reply => "REPLY",
            Self::Near => "NEAR",
            Self::Members => "MEMBERS",
        }
    }
}

/// Where a node is, and what it can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Locator<'a> {
    /// The node's service class, as in a peer record.
    pub service: u8,
    /// The node's network coordinates in ms: x, y and height.
    pub coordinates: [i16; 3],
    /// The addresses at which the node can be dialled, at most [`MAX_ADDRESSES`].
    pub addresses: Candidates<'a>,
}

impl<'a> Locator<'a> {
    pub(super) fn read(reader: &mut Reader<'a>) -> Result<Self, DropReason> {
        let service = reader.u8()?;
        if service > MAX_SERVICE {
            return Err(DropReason::BadFlags);
        }
        let coordinates = [reader.u16()?, reader.u16()?, reader.u16()?].map(u16::cast_signed);
        if reader
            .rest()
            .first()
            .is_some_and(|count| usize::from(*count) > MAX_ADDRESSES)
        {
            return Err(DropReason::BadCount);
        }
        let addresses = Candidates::read(reader)?;
        Ok(Self {
            service,
            coordinates,
            addresses,
        })
    }

    pub(super) fn write(&self, w: &mut Writer<'_>) -> Result<(), TooShort> {
        w.u8(self.service)?;
        for value in self.coordinates {
            w.u16(value.cast_unsigned())?;
        }
        candidates::emit(w, self.addresses.take(MAX_ADDRESSES))
    }
}

/// One slot of a neighbour list.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Listed {
    /// The round trip to the neighbour in units of 4 ms, 1 to 127. The slot is empty if this is 0.
    pub delay: u8,
    /// Whether the neighbour is a server.
    pub server: bool,
    /// The upper half of the neighbour's position, or 0 if it is not in the ring.
    pub sector: u32,
    /// The first four bytes of the neighbour's handle, as a big-endian number.
    pub head: u32,
}

impl Listed {
    /// The neighbour's position, if it is in the ring.
    #[must_use]
    #[inline]
    pub fn position(&self) -> Option<u64> {
        (self.delay != 0 && self.sector != 0)
            .then(|| u64::from(self.sector) << 32 | u64::from(self.head))
    }

    fn read(reader: &mut Reader<'_>) -> Result<(u8, Self), DropReason> {
        let slot = reader.u8()?;
        if usize::from(slot) >= MAX_LISTED {
            return Err(DropReason::BadCount);
        }
        let link = reader.u8()?;
        let listed = Self {
            delay: link & 0x7f,
            server: link & 0x80 != 0,
            sector: u32::from_be_bytes(reader.array()?),
            head: u32::from_be_bytes(reader.array()?),
        };
        Ok((slot, listed))
    }
}

/// The checked slots of a LINKS frame, each with its number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Slots<'a>(Reader<'a>);

impl Iterator for Slots<'_> {
    type Item = (u8, Listed);

    fn next(&mut self) -> Option<Self::Item> {
        Listed::read(&mut self.0).ok()
    }
}

/// The checked entries of a MEMBERS frame: keys, which are not validated, and locators.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Members<'a>(Reader<'a>);

impl<'a> Iterator for Members<'a> {
    type Item = ([u8; 32], Locator<'a>);

    fn next(&mut self) -> Option<Self::Item> {
        member(&mut self.0).ok()
    }
}

fn member<'a>(reader: &mut Reader<'a>) -> Result<([u8; 32], Locator<'a>), DropReason> {
    Ok((reader.array()?, Locator::read(reader)?))
}

/// The part of a LINKS frame before its slots.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LinksHead<'a> {
    /// Whether the sender is in the ring.
    pub member: bool,
    /// Whether the sender needs this link.
    pub keep: bool,
    /// Whether the sender asks for the receiver's whole neighbour list.
    pub resend: bool,
    /// The version of the neighbour list that the slots change. If it is 0, the slots are the whole list.
    pub since: u32,
    /// The version of the neighbour list after the change. If it is 0, the frame has no list.
    pub version: u32,
    /// Where the sender is, and what it can do.
    pub locator: Locator<'a>,
}

/// A validated view of one frame of the ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RingFrame<'a> {
    /// A node describes itself and its neighbours.
    Links(LinksHead<'a>, Slots<'a>),
    /// A request that travels to a point on the ring.
    Route {
        /// Matches the answers to this request.
        nonce: u32,
        /// How many more times the request may be forwarded.
        hop: u8,
        /// The point on the ring to which the request travels.
        target: u64,
        /// One whole frame, of which only the length is checked.
        frame: &'a [u8],
    },
    /// The answer to a ROUTE, which travels back to the node that asked.
    Reply {
        /// The nonce of the request.
        nonce: u32,
        /// The `hop` with which the request arrived.
        hop: u8,
        /// The node that answers. This is not authenticated.
        from: Handle,
        /// One whole frame, of which only the length is checked.
        frame: &'a [u8],
    },
    /// Asks for the members near the target of its ROUTE.
    Near,
    /// The answer to NEAR.
    Members(Members<'a>),
}

impl<'a> RingFrame<'a> {
    /// A NEAR frame.
    pub const NEAR: [u8; 3] = [RingFrameType::Near.code(), 0, 0];

    /// Checks the body of a frame. Spec RNG-2.
    ///
    /// # Errors
    /// The drop reason, if the body is malformed.
    pub fn parse(kind: RingFrameType, body: &'a [u8]) -> Result<Self, DropReason> {
        let mut r = Reader::new(body);
        let frame = match kind {
            RingFrameType::Links => {
                let flags = r.u8()?;
                if flags > 7 {
                    return Err(DropReason::BadFlags);
                }
                let head = LinksHead {
                    member: flags & 1 != 0,
                    keep: flags & 2 != 0,
                    resend: flags & 4 != 0,
                    since: r.u32()?,
                    version: r.u32()?,
                    locator: Locator::read(&mut r)?,
                };
                Self::Links(head, Slots(counted(&mut r, MAX_LISTED, Listed::read)?))
            }
            RingFrameType::Route | RingFrameType::Reply => {
                let (nonce, hop) = (r.u32()?, r.u8()?);
                if hop > ROUTE_HOPS {
                    return Err(DropReason::BadCount);
                }
                let (point, frame) = (r.array()?, r.rest());
                let (_type, len) = (r.u8()?, r.u16()?);
                r.announced(len.into())?;
                if kind == RingFrameType::Route {
                    Self::Route {
                        nonce,
                        hop,
                        target: u64::from_be_bytes(point),
                        frame,
                    }
                } else {
                    Self::Reply {
                        nonce,
                        hop,
                        from: Handle(point),
                        frame,
                    }
                }
            }
            RingFrameType::Near => Self::Near,
            RingFrameType::Members => Self::Members(Members(counted(&mut r, MAX_MEMBERS, member)?)),
        };
        r.end()?;
        Ok(frame)
    }

    /// Writes a LINKS frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn links(
        out: &mut [u8],
        head: &LinksHead<'_>,
        slots: impl Iterator<Item = (u8, Listed)> + Clone,
    ) -> Result<usize, TooShort> {
        let mut w = open(out, RingFrameType::Links.code())?;
        w.u8(u8::from(head.member) | u8::from(head.keep) << 1 | u8::from(head.resend) << 2)?;
        w.u32(head.since)?;
        w.u32(head.version)?;
        head.locator.write(&mut w)?;
        let slots = slots.take(MAX_LISTED);
        w.u8(slots.clone().count() as u8)?;
        for (slot, listed) in slots {
            w.put(&[slot, listed.delay | u8::from(listed.server) << 7])?;
            w.put(&listed.sector.to_be_bytes())?;
            w.put(&listed.head.to_be_bytes())?;
        }
        close(w)
    }

    /// Writes a MEMBERS frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn members<'m>(
        out: &mut [u8],
        members: impl Iterator<Item = ([u8; 32], Locator<'m>)> + Clone,
    ) -> Result<usize, TooShort> {
        let mut w = open(out, RingFrameType::Members.code())?;
        let members = members.take(MAX_MEMBERS);
        w.u8(members.clone().count() as u8)?;
        for (key, locator) in members {
            w.put(&key)?;
            locator.write(&mut w)?;
        }
        close(w)
    }

    /// The bytes of a ROUTE or REPLY that precede a frame of `len` bytes. `point` is the `target` of a ROUTE, or the
    /// `from` of a REPLY.
    ///
    /// # Errors
    /// [`TooShort`] when the whole would be longer than a frame may be.
    pub fn wrapper(
        kind: RingFrameType,
        nonce: u32,
        hop: u8,
        point: [u8; 8],
        len: usize,
    ) -> Result<[u8; ROUTE_HEAD_LEN], TooShort> {
        let mut out = [0; ROUTE_HEAD_LEN];
        let mut w = Writer::new(&mut out);
        w.u8(kind.code())?;
        let body = len.saturating_add(ROUTE_HEAD_LEN - FRAME_HEAD_LEN);
        w.u16(body.try_into().map_err(|_| TooShort)?)?;
        w.u32(nonce)?;
        w.u8(hop)?;
        w.put(&point)?;
        Ok(out)
    }
}

/// Checks a counted list at the end of a frame, and returns a reader at its first entry.
fn counted<'a, T>(
    reader: &mut Reader<'a>,
    most: usize,
    entry: impl Fn(&mut Reader<'a>) -> Result<T, DropReason>,
) -> Result<Reader<'a>, DropReason> {
    let count = reader.u8()?;
    if usize::from(count) > most {
        return Err(DropReason::BadCount);
    }
    let first = *reader;
    for _ in 0..count {
        entry(reader)?;
    }
    Ok(first)
}
