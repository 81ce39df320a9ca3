//! SLOW, with which a relay tells a sender of a slow hop. Spec: carriers, "Slow ways".

use crate::error::DropReason;
use crate::wire::Reference;

/// The body of SLOW.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Slow {
    pub(crate) reference: Reference,
    pub(crate) bytes_per_second: u16,
    /// In tenths of a second.
    pub(crate) round_trip: u16,
}

impl Slow {
    pub(crate) const TYPE: u8 = 37;
    const LEN: u8 = 12;

    pub(crate) const fn parse(body: &[u8]) -> Result<Self, DropReason> {
        match body.split_first_chunk() {
            Some((reference, &[speed_low, speed_high, time_low, time_high])) => Ok(Self {
                reference: Reference(*reference),
                bytes_per_second: u16::from_le_bytes([speed_low, speed_high]),
                round_trip: u16::from_le_bytes([time_low, time_high]),
            }),
            Some(_) if body.len() > Self::LEN as usize => Err(DropReason::BadLength),
            Some(_) | None => Err(DropReason::Truncated),
        }
    }

    /// Writes the whole frame, and returns its length. `None`: there is no room.
    pub(crate) fn emit(self, space: &mut [u8]) -> Option<usize> {
        let parts: [&[u8]; 4] = [
            &[Self::TYPE, Self::LEN, 0],
            &self.reference.0,
            &self.bytes_per_second.to_le_bytes(),
            &self.round_trip.to_le_bytes(),
        ];
        let mut len = 0;
        for part in parts {
            space.get_mut(len..len + part.len())?.copy_from_slice(part);
            len += part.len();
        }
        Some(len)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The example in carriers, "Slow ways".
    #[test]
    fn the_example_of_the_specification_is_read_and_written() {
        let frame = b"\x25\x0c\x00\x01\x02\x03\x04\x05\x06\x07\x08\xc0\x03\x2c\x01";
        let slow = Slow::parse(&frame[3..]).unwrap();
        assert_eq!((slow.bytes_per_second, slow.round_trip), (960, 300));
        let mut space = [0; 15];
        assert_eq!((slow.emit(&mut space), &space), (Some(15), frame));
        assert_eq!(Slow::parse(&frame[4..]), Err(DropReason::Truncated));
        assert_eq!(Slow::parse(&frame[2..]), Err(DropReason::BadLength));
    }
}
