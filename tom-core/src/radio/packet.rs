//! Packets and their records. Spec: radio, "Packets".

use crate::crypto::{Suite, Tom1};
use crate::error::DropReason;
use crate::wire::{HEAD_LEN, Handle, Kind, PATH_AT};

const MAGIC: u8 = 0xA6;
/// The length of a packet's header.
pub(super) const HEAD: usize = 5;
/// The least that a medium's longest packet may be.
pub(super) const LEAST_PACKET: u8 = 32;
/// The length of a packet with one ACK.
pub(super) const ACK_PACKET: usize = HEAD + 20;
/// What a FRAG adds to its part, the record's length included.
pub(super) const FRAG_HEAD: usize = 8;
/// The most parts that an item has.
pub(super) const MAX_PARTS: usize = 128;
/// The header of a DATA up to its commitment: what NEXT leaves out.
pub(super) const DATA_HEAD: usize = HEAD_LEN + 6;
const DST_AT: usize = 7;

/// The first byte of a record.
pub(super) mod tag {
    use super::Kind;

    pub(crate) const FRAG: u8 = 0x09;
    pub(crate) const GOT: u8 = 0x0A;
    pub(crate) const MISSING: u8 = 0x0B;
    pub(crate) const AWAKE: u8 = 0x0C;
    pub(crate) const MAIL: u8 = 0x0D;
    pub(crate) const STRANGER: u8 = 0x0E;
    pub(crate) const SEAL: u8 = Kind::Seal.vt();
    pub(crate) const RESP: u8 = Kind::Resp.vt();
    pub(crate) const DATA: u8 = Kind::Data.vt();
    pub(crate) const ACK: u8 = Kind::Ack.vt();
    pub(crate) const NACK: u8 = Kind::Nack.vt();
    /// Added to the tag of an envelope that leaves out its destination.
    pub(crate) const NEAR: u8 = 0x10;
    pub(crate) const NEAR_SEAL: u8 = SEAL + NEAR;
    pub(crate) const NEAR_DATA: u8 = DATA + NEAR;
    /// An ACK that stands for a GOT, and gets none.
    pub(crate) const ACK_GOT: u8 = 0x24;
    pub(crate) const NEXT: u8 = 0x33;
    pub(crate) const CALL: u8 = 0x41;
    pub(crate) const BEACON: u8 = 0x42;
    pub(crate) const JOIN: u8 = 0x43;
    pub(crate) const REJOIN: u8 = 0x44;
    pub(crate) const TIME: u8 = 0x46;

    /// Whether items with this tag are routed by their destination, and have a path byte.
    pub(crate) const fn is_routed(tag: u8) -> bool {
        matches!(tag, SEAL | DATA | CALL | BEACON | JOIN | REJOIN)
    }
}

/// A node's name on the air. It is not unique, and proves nothing. Spec RAD-3.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Short(pub(super) [u8; 2]);

impl Short {
    /// Whoever hears it.
    pub(super) const ALL: Self = Self([0xFF; 2]);

    pub(super) const fn of(handle: Handle) -> Self {
        match handle.0 {
            [0xFF, 0xFF, ..] => Self([0xFF, 0xFE]),
            [a, b, ..] => Self([a, b]),
        }
    }
}

/// A word about a guest, which follows an item in its packet. Spec SLP-2, SLP-12.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mark {
    /// This guest wrote the item, and listens for an answer.
    Awake(Short),
    Mail(Short),
    Stranger(Short),
    /// A gateway's answer gets one of the two above, or none, when it leaves.
    Undecided(Short),
}

impl Mark {
    pub(super) const fn parse(record: &[u8]) -> Option<Self> {
        match *record {
            [tag::AWAKE, a, b] => Some(Self::Awake(Short([a, b]))),
            [tag::MAIL, a, b] => Some(Self::Mail(Short([a, b]))),
            [tag::STRANGER, a, b] => Some(Self::Stranger(Short([a, b]))),
            _ => None,
        }
    }

    pub(super) const fn to_bytes(self) -> Option<[u8; 3]> {
        match self {
            Self::Awake(Short([a, b])) => Some([tag::AWAKE, a, b]),
            Self::Mail(Short([a, b])) => Some([tag::MAIL, a, b]),
            Self::Stranger(Short([a, b])) => Some([tag::STRANGER, a, b]),
            Self::Undecided(_) => None,
        }
    }
}

/// Names an item between neighbours.
pub(super) type Id = [u8; 2];

/// The hash of an item. It starts with the item's id. Spec RAD-4.
pub(super) fn digest(item: &[u8]) -> [u8; 32] {
    match item {
        [tag, flags, path, rest @ ..] if tag::is_routed(*tag) => {
            Tom1::sha256(&[b"tom-item", &[*tag, *flags, path & 0xF0], rest])
        }
        _ => Tom1::sha256(&[b"tom-item", item]),
    }
}

pub(super) fn id_of(item: &[u8]) -> Id {
    let [a, b, ..] = digest(item);
    [a, b]
}

/// A received packet. Iterate over it for its records.
#[derive(Clone, Copy, Debug)]
pub(super) struct Packet<'a> {
    pub(super) from: Short,
    pub(super) to: Short,
    rest: &'a [u8],
}

impl<'a> Packet<'a> {
    /// Checks the header and the lengths of all records. Spec RAD-5.
    pub(super) fn parse(bytes: &'a [u8]) -> Result<Self, DropReason> {
        let (&[magic, f0, f1, t0, t1], rest) =
            bytes.split_first_chunk().ok_or(DropReason::Truncated)?;
        if magic != MAGIC {
            return Err(DropReason::BadVersion);
        }
        let packet = Self {
            from: Short([f0, f1]),
            to: Short([t0, t1]),
            rest,
        };
        if packet.from == Short::ALL {
            return Err(DropReason::BadDst);
        }
        let mut walk = packet;
        if walk.by_ref().any(<[u8]>::is_empty) || !walk.rest.is_empty() {
            return Err(DropReason::BadLength);
        }
        Ok(packet)
    }
}

impl<'a> Iterator for Packet<'a> {
    type Item = &'a [u8];

    fn next(&mut self) -> Option<&'a [u8]> {
        let (len, rest) = self.rest.split_first()?;
        let (record, rest) = rest.split_at_checked((*len).into())?;
        self.rest = rest;
        Some(record)
    }
}

/// A FRAG: one part of an item.
#[derive(Clone, Copy, Debug)]
pub(super) struct Frag<'a> {
    pub(super) id: Id,
    /// The length of the whole item.
    pub(super) len: u16,
    pub(super) index: u8,
    pub(super) count: u8,
    pub(super) part: &'a [u8],
}

impl<'a> Frag<'a> {
    /// Reads a record's bytes after its tag. Spec RAD-16.
    pub(super) fn parse(body: &'a [u8]) -> Result<Self, DropReason> {
        let (&[i0, i1, l0, l1, index, count], part) =
            body.split_first_chunk().ok_or(DropReason::Truncated)?;
        let len = u16::from_le_bytes([l0, l1]);
        if index >= count || usize::from(count) > MAX_PARTS {
            return Err(DropReason::BadCount);
        }
        if part.is_empty() || part.len() != part_of(len, index, count).len() {
            return Err(DropReason::BadLength);
        }
        Ok(Self {
            id: [i0, i1],
            len,
            index,
            count,
            part,
        })
    }
}

/// Which bytes of an item a part holds. Spec RAD-15.
pub(super) fn part_of(len: u16, index: u8, count: u8) -> core::ops::Range<usize> {
    let (len, index) = (usize::from(len), usize::from(index));
    let size = len.div_ceil(count.max(1).into());
    (index * size).min(len)..((index + 1) * size).min(len)
}

/// Gives the envelopes of one packet their full headers back. Spec RAD-7, RAD-8.
pub(super) struct Expander {
    bytes: [u8; 255 + DATA_HEAD],
    /// The buffer starts with the header of the record before, which was a DATA.
    follows_data: bool,
}

impl Expander {
    pub(super) const fn new() -> Self {
        Self {
            bytes: [0; 255 + DATA_HEAD],
            follows_data: false,
        }
    }

    /// The item that a record stands for. `own` is this node's handle, if the packet is for it.
    pub(super) fn expand(&mut self, record: &[u8], own: Option<Handle>) -> Option<&[u8]> {
        let previous = self
            .bytes
            .first_chunk()
            .copied()
            .filter(|_| core::mem::take(&mut self.follows_data));
        let len = match *record {
            [near @ (tag::NEAR_SEAL | tag::NEAR_DATA), ref rest @ ..] => {
                let (before, after) = rest.split_at_checked(DST_AT - 1)?;
                join(
                    &mut self.bytes,
                    &[&[near - tag::NEAR], before, &own?.0, after],
                )?
            }
            [tag::NEXT, later, ref rest @ ..] => {
                join(&mut self.bytes, &[&next_head(previous?, later), rest])?
            }
            _ => join(&mut self.bytes, &[record])?,
        };
        self.follows_data = self.bytes[0] == tag::DATA && len >= DATA_HEAD;
        self.bytes.get(..len)
    }
}

/// The header of the next DATA of a session, which expires `later` seconds after this one.
fn next_head(mut head: [u8; DATA_HEAD], later: u8) -> [u8; DATA_HEAD] {
    let [_, _, _, e0, e1, e2, e3, .., n0, n1] = &mut head;
    [*e0, *e1, *e2, *e3] = u32::from_le_bytes([*e0, *e1, *e2, *e3])
        .wrapping_add(later.into())
        .to_le_bytes();
    [*n0, *n1] = u16::from_le_bytes([*n0, *n1]).wrapping_add(1).to_le_bytes();
    head
}

/// Writes the pieces one after the other, and returns their length.
pub(super) fn join(out: &mut [u8], pieces: &[&[u8]]) -> Option<usize> {
    pieces.iter().try_fold(0, |at, piece| {
        out.get_mut(at..at + piece.len())?.copy_from_slice(piece);
        Some(at + piece.len())
    })
}

/// Fills a packet. Each call adds a whole record, or returns false and adds nothing.
pub(super) struct Writer<'a> {
    out: &'a mut [u8],
    len: usize,
    to: Short,
    /// The header of the last record, if that was a DATA.
    previous: Option<[u8; DATA_HEAD]>,
}

impl<'a> Writer<'a> {
    pub(super) fn new(out: &'a mut [u8], from: Short, to: Short) -> Option<Self> {
        let len = join(out, &[&[MAGIC], &from.0, &to.0])?;
        Some(Self {
            out,
            len,
            to,
            previous: None,
        })
    }

    pub(super) fn record(&mut self, pieces: &[&[u8]]) -> bool {
        let Some([len, space @ ..]) = self.out.get_mut(self.len..) else {
            return false;
        };
        let Some(written) = join(space, pieces) else {
            return false;
        };
        *len = written as u8;
        self.len += 1 + written;
        self.previous = None;
        true
    }

    /// Adds a whole item in its shortest form. `near`: its destination is the node that the packet is for.
    pub(super) fn item(&mut self, item: &[u8], near: bool) -> bool {
        let data = item
            .split_first_chunk::<DATA_HEAD>()
            .filter(|(head, _)| head[0] == tag::DATA);
        let next = self
            .previous
            .zip(data)
            .and_then(|(previous, (head, rest))| {
                let later = head[PATH_AT + 1].wrapping_sub(previous[PATH_AT + 1]);
                (next_head(previous, later) == *head).then_some((later, rest))
            });
        let added = match (next, item.split_first_chunk::<HEAD_LEN>()) {
            (Some((later, rest)), _) => self.record(&[&[tag::NEXT, later], rest]),
            (None, Some((head @ [first @ (tag::SEAL | tag::DATA), ..], rest)))
                if near && self.to != Short::ALL =>
            {
                self.record(&[&[first + tag::NEAR], &head[1..DST_AT], rest])
            }
            _ => self.record(&[item]),
        };
        if added {
            self.previous = data.map(|(head, _)| *head);
        }
        added
    }

    /// The packet's length, unless it has no record.
    pub(super) const fn finish(self) -> Option<usize> {
        if self.len > HEAD {
            Some(self.len)
        } else {
            None
        }
    }
}
