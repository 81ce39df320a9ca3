//! The frames of the open network. Spec: overlay, "Frames".

use super::beat::Beat;
use super::contact::{Contacts, ContactsWriter, MAX_CONTACTS};
use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::frame::FRAME_HEAD_LEN;
use crate::wire::ids::Handle;

/// The maximum number of peer records in a list.
pub(crate) const MAX_BEATS: usize = 8;

coded! {
    /// The type of a frame of the open network.
    pub enum OpenFrameType {
        /// Negotiates whether two nodes stay neighbours.
        Neighbour = 11,
        /// A sample of peer records.
        Peers = 12,
        /// A node asks to be dialled.
        Meet = 13,
        /// A lookup request.
        Find = 14,
        /// The answer to a lookup request.
        Found = 15,
        /// A peer record to store for future lookups.
        Keep = 16,
    }
}

/// A step in the negotiation about staying neighbours.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub enum Attachment {
    /// Asks the receiver to become a neighbour.
    Ask = 1,
    /// Asks urgently to become neighbours, because the sender needs this node as a home or in its leaf set. Only a node
    /// with a full table refuses.
    Need = 2,
    /// Accepts a request to become neighbours.
    Yes = 3,
    /// Refuses a request to become neighbours, for lack of room.
    No = 4,
    /// Tells the receiver that the two are no longer neighbours.
    Bye = 5,
}

impl Attachment {
    const fn from_code(code: u8) -> Option<Self> {
        match code {
            1 => Some(Self::Ask),
            2 => Some(Self::Need),
            3 => Some(Self::Yes),
            4 => Some(Self::No),
            5 => Some(Self::Bye),
            _ => None,
        }
    }
}

/// A checked list of peer records as it was received: `count 1 | beat*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Beats<'a> {
    entries: Reader<'a>,
    left: u8,
}

impl<'a> Beats<'a> {
    fn read(reader: &mut Reader<'a>) -> Result<Self, DropReason> {
        let count = reader.u8()?;
        if usize::from(count) > MAX_BEATS {
            return Err(DropReason::BadCount);
        }
        let entries = *reader;
        for _ in 0..count {
            Beat::read(reader)?;
        }
        Ok(Self {
            entries,
            left: count,
        })
    }
}

impl<'a> Iterator for Beats<'a> {
    type Item = Beat<'a>;

    fn next(&mut self) -> Option<Beat<'a>> {
        self.left = self.left.checked_sub(1)?;
        Beat::read(&mut self.entries).ok()
    }
}

/// A validated view of one frame of the open network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenFrame<'a> {
    /// Negotiates whether two nodes stay neighbours.
    Neighbour(Attachment),
    /// A sample of peer records.
    Peers {
        /// Whether the receiver should answer with a sample of its own.
        wanted: bool,
        /// The peer records.
        beats: Beats<'a>,
    },
    /// A node asks to be dialled.
    Meet {
        /// The node that should dial. If none, any node that is not yet a neighbour may.
        by: Handle,
        /// The peer record of the node to dial.
        beat: Beat<'a>,
    },
    /// A lookup request.
    Find {
        /// Matches the answer to this request.
        nonce: u32,
        /// The handle to look up.
        handle: Handle,
    },
    /// The answer to a lookup request.
    Found {
        /// The nonce of the request.
        nonce: u32,
        /// Peer records of keys with that handle.
        beats: Beats<'a>,
        /// Nodes nearer to the handle.
        contacts: Contacts<'a>,
    },
    /// A peer record to store for future lookups.
    Keep(Beat<'a>),
}

impl<'a> OpenFrame<'a> {
    /// Checks the body of a frame of type `ftype`. Spec OVL-2.
    ///
    /// # Errors
    /// `UnknownFrame` if the type is not one of the open network's. Otherwise the drop reason of a
    /// malformed body.
    pub fn parse(ftype: u8, body: &'a [u8]) -> Result<Self, DropReason> {
        let kind = OpenFrameType::from_code(ftype).ok_or(DropReason::UnknownFrame)?;
        let mut reader = Reader::new(body);
        let frame = match kind {
            OpenFrameType::Neighbour => {
                let what = reader.u8()?;
                Self::Neighbour(Attachment::from_code(what).ok_or(DropReason::BadFlags)?)
            }
            OpenFrameType::Peers => {
                let flags = reader.u8()?;
                if flags > 1 {
                    return Err(DropReason::BadFlags);
                }
                Self::Peers {
                    wanted: flags == 1,
                    beats: Beats::read(&mut reader)?,
                }
            }
            OpenFrameType::Meet => Self::Meet {
                by: Handle(reader.array()?),
                beat: Beat::read(&mut reader)?,
            },
            OpenFrameType::Find => Self::Find {
                nonce: reader.u32()?,
                handle: Handle(reader.array()?),
            },
            OpenFrameType::Found => Self::Found {
                nonce: reader.u32()?,
                beats: Beats::read(&mut reader)?,
                contacts: Contacts::read(&mut reader, MAX_CONTACTS)?,
            },
            OpenFrameType::Keep => Self::Keep(Beat::read(&mut reader)?),
        };
        reader.end()?;
        Ok(frame)
    }

    /// Writes a NEIGHBOUR frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn neighbour(out: &mut [u8], what: Attachment) -> Result<usize, TooShort> {
        whole(out, OpenFrameType::Neighbour, |w| w.u8(what as u8))
    }

    /// Writes a MEET frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn meet(out: &mut [u8], by: Handle, beat: &[u8]) -> Result<usize, TooShort> {
        whole(out, OpenFrameType::Meet, |w| {
            w.put(&by.0)?;
            w.put(beat)
        })
    }

    /// Writes a FIND frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn find(out: &mut [u8], nonce: u32, handle: Handle) -> Result<usize, TooShort> {
        whole(out, OpenFrameType::Find, |w| {
            w.u32(nonce)?;
            w.put(&handle.0)
        })
    }

    /// Writes a KEEP frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn keep(out: &mut [u8], beat: &[u8]) -> Result<usize, TooShort> {
        whole(out, OpenFrameType::Keep, |w| w.put(beat))
    }
}

fn whole(
    out: &mut [u8],
    kind: OpenFrameType,
    write: impl FnOnce(&mut Writer<'_>) -> Result<(), TooShort>,
) -> Result<usize, TooShort> {
    let mut w = open(out, kind.code())?;
    write(&mut w)?;
    close(w)
}

pub(super) fn open(out: &mut [u8], code: u8) -> Result<Writer<'_>, TooShort> {
    let mut w = Writer::new(out);
    w.u8(code)?;
    w.u16(0)?;
    Ok(w)
}

pub(super) fn close(mut w: Writer<'_>) -> Result<usize, TooShort> {
    let body = w.len().checked_sub(FRAME_HEAD_LEN).ok_or(TooShort)?;
    let body = u16::try_from(body).map_err(|_| TooShort)?;
    w.patch(1, &body.to_le_bytes())?;
    Ok(w.len())
}

/// Appends a list of peer records to a frame.
struct BeatList {
    count_at: usize,
    count: u8,
}

impl BeatList {
    fn start(out: &mut Writer<'_>) -> Result<Self, TooShort> {
        let count_at = out.len();
        out.u8(0)?;
        Ok(Self { count_at, count: 0 })
    }

    fn push(&mut self, out: &mut Writer<'_>, beat: &[u8]) -> bool {
        if usize::from(self.count) >= MAX_BEATS || out.put(beat).is_err() {
            return false;
        }
        self.count += 1;
        out.patch(self.count_at, &[self.count]).is_ok()
    }
}

/// Writes a PEERS frame, one peer record at a time.
pub struct PeersWriter<'a> {
    out: Writer<'a>,
    list: BeatList,
}

impl<'a> PeersWriter<'a> {
    /// Starts the frame. `wanted` asks the receiver to answer with a sample of its own.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn start(out: &'a mut [u8], wanted: bool) -> Result<Self, TooShort> {
        let mut out = open(out, OpenFrameType::Peers.code())?;
        out.u8(u8::from(wanted))?;
        let list = BeatList::start(&mut out)?;
        Ok(Self { out, list })
    }

    /// Adds a peer record. Returns `false` and changes nothing if the frame or the buffer is full.
    #[must_use]
    pub fn push(&mut self, beat: &[u8]) -> bool {
        self.list.push(&mut self.out, beat)
    }

    /// Ends the frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when the body is longer than a frame may be.
    pub fn finish(self) -> Result<usize, TooShort> {
        close(self.out)
    }
}

/// Writes a FOUND frame: peer records first, then contacts.
pub struct FoundWriter<'a> {
    out: Writer<'a>,
    list: BeatList,
}

impl<'a> FoundWriter<'a> {
    /// Starts the answer to the request with this nonce.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn start(out: &'a mut [u8], nonce: u32) -> Result<Self, TooShort> {
        let mut out = open(out, OpenFrameType::Found.code())?;
        out.u32(nonce)?;
        let list = BeatList::start(&mut out)?;
        Ok(Self { out, list })
    }

    /// Adds a peer record. Returns `false` and changes nothing if the frame or the buffer is full.
    #[must_use]
    pub fn push(&mut self, beat: &[u8]) -> bool {
        self.list.push(&mut self.out, beat)
    }

    /// Adds the contacts that `fill` pushes, ends the frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn finish(
        mut self,
        fill: impl FnOnce(&mut ContactsWriter<'_, '_>),
    ) -> Result<usize, TooShort> {
        fill(&mut ContactsWriter::start(&mut self.out, MAX_CONTACTS)?);
        close(self.out)
    }
}
