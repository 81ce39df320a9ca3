//! The frames of encounters. Spec: encounters, "Frames".

use core::ops::RangeInclusive;

use super::frame::{close, open};
use crate::error::DropReason;
use crate::wire::bytes::{Reader, TooShort};
use crate::wire::frame::FRAME_HEAD_LEN;
use crate::wire::ids::Reference;

/// The most entries in an OFFER.
pub const MAX_OFFERED: usize = 64;
/// The highest level of an acquaintance. A level measures how often two nodes have met.
pub(crate) const MAX_LEVEL: u8 = 8;
/// The budget of copies with which an envelope starts, and the most that one copy can have.
pub(crate) const MAX_BUDGET: u8 = 16;
/// Where the envelope begins in a CARRY frame.
pub(crate) const CARRIED_ENVELOPE_AT: usize = FRAME_HEAD_LEN + 2;

numbered! {
    /// The type of a frame that roaming nodes exchange when they meet.
    pub enum EncounterFrameType {
        /// Names envelopes that the sender holds.
        Offer = 34,
        /// Asks for an envelope that was offered.
        Want = 35,
        /// Hands over an envelope that was asked for.
        Carry = 36,
    }
}

/// An entry of an OFFER.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Offered {
    /// The reference of the offered envelope.
    pub reference: Reference,
    /// The first four bytes of the recipient's handle.
    pub head: [u8; 4],
    /// The lowest level of acquaintance with the recipient that a node needs to take the envelope, 0..=9.
    pub bar: u8,
}

impl Offered {
    fn read(reader: &mut Reader<'_>) -> Result<Self, DropReason> {
        Ok(Self {
            reference: Reference(reader.array()?),
            head: reader.array()?,
            bar: within(reader, 0..=MAX_LEVEL + 1)?,
        })
    }
}

/// The checked entries of an OFFER, as they were received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Offers<'a>(Reader<'a>);

impl Iterator for Offers<'_> {
    type Item = Offered;

    fn next(&mut self) -> Option<Offered> {
        Offered::read(&mut self.0).ok()
    }
}

/// A validated view of one frame that roaming nodes exchange when they meet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EncounterFrame<'a> {
    /// Names envelopes that the sender holds.
    Offer(Offers<'a>),
    /// Asks for an envelope.
    Want {
        /// The reference of the wanted envelope.
        reference: Reference,
        /// The sender's level of acquaintance with the envelope's recipient, 0..=8.
        level: u8,
    },
    /// Hands over an envelope.
    Carry {
        /// The budget of this copy, 1..=16.
        budget: u8,
        /// The highest level of acquaintance with the recipient among the nodes that have held this copy, 0..=8.
        mark: u8,
        /// The envelope, not yet parsed.
        envelope: &'a [u8],
    },
}

impl<'a> EncounterFrame<'a> {
    /// Checks the body of a frame. Spec ENC-3.
    ///
    /// # Errors
    /// The drop reason, if the body is malformed.
    pub fn parse(kind: EncounterFrameType, body: &'a [u8]) -> Result<Self, DropReason> {
        let mut reader = Reader::new(body);
        let frame = match kind {
            EncounterFrameType::Offer => {
                let count = within(&mut reader, 1..=MAX_OFFERED as u8)?;
                let entries = Offers(reader);
                for _ in 0..count {
                    Offered::read(&mut reader)?;
                }
                Self::Offer(entries)
            }
            EncounterFrameType::Want => Self::Want {
                reference: Reference(reader.array()?),
                level: within(&mut reader, 0..=MAX_LEVEL)?,
            },
            EncounterFrameType::Carry => {
                return Ok(Self::Carry {
                    budget: within(&mut reader, 1..=MAX_BUDGET)?,
                    mark: within(&mut reader, 0..=MAX_LEVEL)?,
                    envelope: reader.rest(),
                });
            }
        };
        reader.end()?;
        Ok(frame)
    }

    /// Writes an OFFER frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short, or there are not 1 to 64 entries.
    pub fn offer(out: &mut [u8], entries: &[Offered]) -> Result<usize, TooShort> {
        if !(1..=MAX_OFFERED).contains(&entries.len()) {
            return Err(TooShort);
        }
        let mut w = open(out, EncounterFrameType::Offer.code())?;
        w.u8(entries.len() as u8)?;
        for entry in entries {
            w.put(&entry.reference.0)?;
            w.put(&entry.head)?;
            w.u8(entry.bar)?;
        }
        close(w)
    }

    /// Writes a WANT frame and returns its length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn want(out: &mut [u8], reference: Reference, level: u8) -> Result<usize, TooShort> {
        let mut w = open(out, EncounterFrameType::Want.code())?;
        w.put(&reference.0)?;
        w.u8(level)?;
        close(w)
    }

    /// Writes a CARRY frame and returns its length. `fill` writes the envelope and returns the
    /// envelope's length.
    ///
    /// # Errors
    /// [`TooShort`] when `out` is too short.
    pub fn carry(
        out: &mut [u8],
        budget: u8,
        mark: u8,
        fill: impl FnOnce(&mut [u8]) -> Option<usize>,
    ) -> Result<usize, TooShort> {
        let space = out.get_mut(CARRIED_ENVELOPE_AT..).ok_or(TooShort)?;
        let len = fill(space).ok_or(TooShort)?;
        let mut w = open(out, EncounterFrameType::Carry.code())?;
        w.put(&[budget, mark])?;
        w.skip(len)?;
        close(w)
    }
}

fn within(reader: &mut Reader<'_>, range: RangeInclusive<u8>) -> Result<u8, DropReason> {
    let value = reader.u8()?;
    range
        .contains(&value)
        .then_some(value)
        .ok_or(DropReason::BadCount)
}
