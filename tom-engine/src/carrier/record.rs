//! What a sealed cell holds. Spec: carriers, "Records".

use alloc::vec::Vec;

use tom_core::time::Span;

pub(super) const LANES: usize = 3;
/// The bytes of a PIECE before those of its lane.
pub(super) const PIECE_HEAD: usize = 5;

/// No frame has such a type.
const PIECE: u8 = 0xC0;
const LAST_PIECE: u8 = PIECE + LANES as u8 - 1;
const PING: u8 = 0xC3;
const RECEIPT: u8 = 0xC4;
const TERMS: u8 = 0xC5;
const CLOSED: u8 = 0xC6;

const METERED: u8 = 1;

/// What one end says at the start of each session.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Terms {
    /// The number of the link that it has, or 0.
    pub(super) link: u64,
    pub(super) bytes_per_second: Option<u32>,
    pub(super) round_trip: Span,
    pub(super) is_metered: bool,
}

/// Which cells have arrived.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Receipt {
    pub(super) newest: u32,
    /// Bit i stands for the cell `newest - i`.
    pub(super) bitmap: u32,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Record<'a> {
    /// Whole frames, which are not repaired.
    Frames(&'a [u8]),
    Piece {
        lane: usize,
        offset: u32,
        bytes: &'a [u8],
    },
    Ping,
    Receipt(Receipt),
    Terms(Terms),
    Closed,
}

fn take<const N: usize>(bytes: &mut &[u8]) -> Option<[u8; N]> {
    bytes.split_off(..N)?.try_into().ok()
}

impl<'a> Record<'a> {
    /// Reads the next record. `None`: the cell ends, or the rest cannot be read. Spec CAR-9.
    pub(super) fn read(bytes: &mut &'a [u8]) -> Option<Self> {
        if *bytes.first()? < PIECE {
            return Some(Self::Frames(core::mem::take(bytes)));
        }
        Some(match *bytes.split_off_first()? {
            kind @ PIECE..=LAST_PIECE => Self::Piece {
                lane: (kind - PIECE).into(),
                offset: u32::from_le_bytes(take(bytes)?),
                bytes: core::mem::take(bytes),
            },
            PING => Self::Ping,
            RECEIPT => Self::Receipt(Receipt {
                newest: u32::from_le_bytes(take(bytes)?),
                bitmap: u32::from_le_bytes(take(bytes)?),
            }),
            TERMS => {
                let link = u64::from_le_bytes(take(bytes)?);
                let speed = u32::from_le_bytes(take(bytes)?);
                let round_trip = u32::from_le_bytes(take(bytes)?);
                let [flags] = take(bytes)?;
                // Later versions may say more.
                *bytes = &[];
                Self::Terms(Terms {
                    link,
                    bytes_per_second: (speed > 0).then_some(speed),
                    round_trip: Span::from_millis(round_trip.into()),
                    is_metered: flags & METERED != 0,
                })
            }
            CLOSED => Self::Closed,
            _ => return None,
        })
    }

    pub(super) fn write(self, out: &mut Vec<u8>) {
        match self {
            Self::Frames(frames) => out.extend(frames),
            Self::Piece {
                lane,
                offset,
                bytes,
            } => {
                out.push(PIECE + lane as u8);
                out.extend(offset.to_le_bytes());
                out.extend(bytes);
            }
            Self::Ping => out.push(PING),
            Self::Receipt(receipt) => {
                out.push(RECEIPT);
                out.extend(receipt.newest.to_le_bytes());
                out.extend(receipt.bitmap.to_le_bytes());
            }
            Self::Terms(terms) => {
                let round_trip = u32::try_from(terms.round_trip.as_millis()).unwrap_or(u32::MAX);
                out.push(TERMS);
                out.extend(terms.link.to_le_bytes());
                out.extend(terms.bytes_per_second.unwrap_or(0).to_le_bytes());
                out.extend(round_trip.to_le_bytes());
                out.push(if terms.is_metered { METERED } else { 0 });
            }
            Self::Closed => out.push(CLOSED),
        }
    }

    pub(super) fn to_bytes(self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.write(&mut bytes);
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The examples in carriers, "Records".
    // Covers: CAR-9
    #[test]
    fn the_examples_of_the_specification_are_read_and_written() {
        let piece = Record::Piece {
            lane: 1,
            offset: 258,
            bytes: b"hi",
        };
        let receipt = Record::Receipt(Receipt {
            newest: 3,
            bitmap: 0b1101,
        });
        let terms = Record::Terms(Terms {
            link: 7,
            bytes_per_second: Some(300),
            round_trip: Span::from_secs(30),
            is_metered: true,
        });
        for (record, bytes) in [
            (
                Record::Frames(b"\x08\x02\0\x01\0"),
                &b"\x08\x02\0\x01\0"[..],
            ),
            (piece, b"\xc1\x02\x01\0\0hi"),
            (Record::Ping, b"\xc3"),
            (receipt, b"\xc4\x03\0\0\0\x0d\0\0\0"),
            (terms, b"\xc5\x07\0\0\0\0\0\0\0\x2c\x01\0\0\x30\x75\0\0\x01"),
            (Record::Closed, b"\xc6"),
        ] {
            assert_eq!(record.to_bytes(), bytes);
            assert_eq!(Record::read(&mut &*bytes), Some(record));
        }
        for bad in [&b""[..], b"\xc0\0\0\0", b"\xc4\0\0\0\0", b"\xc7"] {
            assert_eq!(Record::read(&mut &*bad), None);
        }
    }
}
