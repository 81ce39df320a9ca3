//! The frames of the broadcast tree. Spec: gossip, "Frames".

use crate::crypto::sha256;
use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort, Writer};
use crate::wire::frame::FRAME_HEAD_LEN;

#[cfg(test)]
mod tests;

/// The longest payload of a broadcast, in bytes. Every link can carry this much.
pub(crate) const MAX_GOSSIP: usize = 1_000;
/// The maximum number of ids in an IHAVE.
pub const MAX_HAVES: usize = 64;

coded! {
    /// The type of a frame of the broadcast tree.
    pub enum GossipFrameType {
        /// A broadcast.
        Gossip = 17,
        /// Announces the ids of broadcasts that the sender has.
        Have = 18,
        /// Requests a broadcast, and all future ones in full.
        Graft = 19,
        /// Asks for only the ids of future broadcasts.
        Prune = 20,
    }
}

/// The id of a broadcast: the first 8 bytes of a hash of its expiry and payload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct GossipId(pub [u8; 8]);

impl GossipId {
    /// Stands for "none" in a GRAFT.
    pub const NONE: Self = Self([0; 8]);

    /// The id of a broadcast. Spec GSP-3.
    #[must_use]
    pub fn of(expiry: u32, payload: &[u8]) -> Self {
        let digest = sha256(&[b"tom-gsp", &expiry.to_le_bytes(), payload]);
        let [a, b, c, d, e, f, g, h, ..] = digest;
        Self([a, b, c, d, e, f, g, h])
    }
}

/// A checked list of ids as it was received: `count 1 | (id 8, round 1)*`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Haves<'a> {
    entries: Reader<'a>,
    left: u8,
}

impl<'a> Haves<'a> {
    fn read(reader: &mut Reader<'a>) -> Result<Self, DropReason> {
        let count = reader.u8()?;
        if count == 0 || usize::from(count) > MAX_HAVES {
            return Err(DropReason::BadCount);
        }
        let entries = *reader;
        for _ in 0..count {
            let _entry: [u8; 9] = reader.array()?;
        }
        Ok(Self {
            entries,
            left: count,
        })
    }
}

impl Iterator for Haves<'_> {
    type Item = (GossipId, u8);

    fn next(&mut self) -> Option<Self::Item> {
        self.left = self.left.checked_sub(1)?;
        let id = GossipId(self.entries.array().ok()?);
        Some((id, self.entries.u8().ok()?))
    }
}

/// A validated view of one frame of the broadcast tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum GossipFrame<'a> {
    /// A broadcast.
    Gossip {
        /// How many nodes have forwarded the broadcast.
        round: u8,
        /// When the broadcast expires, in Unix seconds.
        expiry: u32,
        /// The application's bytes.
        payload: &'a [u8],
    },
    /// Announces the ids of broadcasts that the sender has, each with its round.
    Have(Haves<'a>),
    /// Requests this broadcast, if any, and all future ones in full.
    Graft(GossipId),
    /// Asks for only the ids of future broadcasts.
    Prune,
}

impl<'a> GossipFrame<'a> {
    /// Checks the body of a frame. Spec GSP-2.
    ///
    /// # Errors
    /// The drop reason, if the body is malformed.
    pub fn parse(kind: GossipFrameType, body: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(body);
        let frame = match kind {
            GossipFrameType::Gossip => {
                let (round, expiry) = (reader.u8()?, reader.u32()?);
                let payload = reader.rest();
                if payload.len() > MAX_GOSSIP {
                    return Err(DropReason::TooBig);
                }
                return Ok(Self::Gossip {
                    round,
                    expiry,
                    payload,
                });
            }
            GossipFrameType::Have => Self::Have(Haves::read(&mut reader)?),
            GossipFrameType::Graft => Self::Graft(GossipId(reader.array()?)),
            GossipFrameType::Prune => Self::Prune,
        };
        reader.end()?;
        Ok(frame)
    }

    /// Writes a GOSSIP frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn gossip(
        out: &mut [u8],
        round: u8,
        expiry: u32,
        payload: &[u8],
    ) -> Result<usize, TooShort> {
        let mut w = open(out, GossipFrameType::Gossip)?;
        w.u8(round)?;
        w.u32(expiry)?;
        w.put(payload)?;
        close(w)
    }

    /// Writes a GRAFT frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn graft(out: &mut [u8], id: GossipId) -> Result<usize, TooShort> {
        let mut w = open(out, GossipFrameType::Graft)?;
        w.put(&id.0)?;
        close(w)
    }

    /// Writes a PRUNE frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn prune(out: &mut [u8]) -> Result<usize, TooShort> {
        close(open(out, GossipFrameType::Prune)?)
    }
}

/// Writes an IHAVE frame, one id at a time.
pub struct HaveWriter<'a> {
    out: Writer<'a>,
    count: u8,
}

impl<'a> HaveWriter<'a> {
    /// Begins the frame.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn start(out: &'a mut [u8]) -> Result<Self, TooShort> {
        let mut out = open(out, GossipFrameType::Have)?;
        out.u8(0)?;
        Ok(Self { out, count: 0 })
    }

    /// Adds an id. Returns `false` and changes nothing if the frame or the buffer is full.
    #[must_use]
    pub fn push(&mut self, id: GossipId, round: u8) -> bool {
        let [a, b, c, d, e, f, g, h] = id.0;
        let entry = [a, b, c, d, e, f, g, h, round];
        if usize::from(self.count) >= MAX_HAVES || self.out.put(&entry).is_err() {
            return false;
        }
        self.count += 1;
        self.out.patch(FRAME_HEAD_LEN, &[self.count]).is_ok()
    }

    /// Ends the frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when there is no id in it.
    pub fn finish(self) -> Result<usize, TooShort> {
        if self.count == 0 {
            return Err(TooShort);
        }
        close(self.out)
    }
}

fn open(out: &mut [u8], kind: GossipFrameType) -> Result<Writer<'_>, TooShort> {
    super::frame::open(out, kind.code())
}

fn close(w: Writer<'_>) -> Result<usize, TooShort> {
    super::frame::close(w)
}
