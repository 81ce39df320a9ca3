//! The datagrams that are for the link itself, and the bit of HELLO that announces them.

use alloc::vec::Vec;

use tom_core::wire::{FRAME_HEAD_LEN, Frame, FrameType, Hello};

/// In HELLO's features: the sender takes these datagrams on this link. Spec NLK-43.
pub(super) const FEATURE: u32 = 1 << 7;
/// The bytes of a FRAGMENT before its part of the datagram.
pub(super) const FRAGMENT_HEAD: usize = 7;
/// One bit of a MISSING for each.
pub(super) const MAX_FRAGMENTS: usize = 64;

/// No frame has this type.
const MARK: u8 = 0;
const FRAGMENT: u8 = 1;
const FRAGMENT_ASKING: u8 = 2;
const MISSING: u8 = 3;
const CLOSED: u8 = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Fragment<'a> {
    pub(super) id: u16,
    pub(super) round: u8,
    pub(super) index: u8,
    pub(super) count: u8,
    /// It is the last of its round, and asks for a MISSING.
    pub(super) asks: bool,
    pub(super) bytes: &'a [u8],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Control<'a> {
    Fragment(Fragment<'a>),
    Missing { id: u16, round: u8, bitmap: u64 },
    Closed,
}

pub(super) fn is_control(datagram: &[u8]) -> bool {
    datagram.first() == Some(&MARK)
}

impl<'a> Control<'a> {
    /// Spec NLK-44.
    pub(super) fn parse(datagram: &'a [u8]) -> Option<Self> {
        match *datagram {
            [
                MARK,
                kind @ (FRAGMENT | FRAGMENT_ASKING),
                low,
                high,
                round,
                index,
                count,
                ref bytes @ ..,
            ] if index < count && usize::from(count) <= MAX_FRAGMENTS && !bytes.is_empty() => {
                let id = u16::from_le_bytes([low, high]);
                let asks = kind == FRAGMENT_ASKING;
                Some(Self::Fragment(Fragment {
                    id,
                    round,
                    index,
                    count,
                    asks,
                    bytes,
                }))
            }
            [MARK, MISSING, low, high, round, ref bitmap @ ..] => Some(Self::Missing {
                id: u16::from_le_bytes([low, high]),
                round,
                bitmap: u64::from_le_bytes(bitmap.try_into().ok()?),
            }),
            [MARK, CLOSED] => Some(Self::Closed),
            _ => None,
        }
    }

    pub(super) fn to_bytes(self) -> Vec<u8> {
        match self {
            Self::Fragment(Fragment {
                id,
                round,
                index,
                count,
                asks,
                bytes,
            }) => {
                let kind = if asks { FRAGMENT_ASKING } else { FRAGMENT };
                [
                    &[MARK, kind][..],
                    &id.to_le_bytes(),
                    &[round, index, count],
                    bytes,
                ]
                .concat()
            }
            Self::Missing { id, round, bitmap } => [
                &[MARK, MISSING][..],
                &id.to_le_bytes(),
                &[round],
                &bitmap.to_le_bytes(),
            ]
            .concat(),
            Self::Closed => [MARK, CLOSED].into(),
        }
    }
}

/// More than the longest HELLO, with its frame's head.
const HELLO_BUFFER_LEN: usize = 32;

/// The datagram with each HELLO changed, or `None` if there is none to change. A HELLO that cannot be read stays as it is.
///
/// An edit may change a HELLO's length, so the datagram is rebuilt. Nothing is copied until a HELLO is found.
pub(super) fn edit_hellos(datagram: &[u8], mut edit: impl FnMut(&mut Hello)) -> Option<Vec<u8>> {
    let mut edited = Vec::new();
    let mut copied_up_to = 0;
    let mut at = 0;
    while let Some(&[ftype, low, high]) = datagram.get(at..).and_then(<[u8]>::first_chunk) {
        let end = at + FRAME_HEAD_LEN + usize::from(u16::from_le_bytes([low, high]));
        if ftype == FrameType::Hello.code()
            && let Some(body) = datagram.get(at + FRAME_HEAD_LEN..end)
            && let Ok(Frame::Hello(mut hello)) = Frame::parse(ftype, body)
        {
            edit(&mut hello);
            let mut frame = [0; HELLO_BUFFER_LEN];
            // This cannot fail, since every HELLO fits.
            let len = Frame::Hello(hello).emit(&mut frame).ok()?;
            edited.extend_from_slice(&datagram[copied_up_to..at]);
            edited.extend_from_slice(&frame[..len]);
            copied_up_to = end;
        }
        at = end;
    }
    (copied_up_to > 0).then(|| [&edited, &datagram[copied_up_to..]].concat())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// The examples in link-noise, "Long frames".
    // Covers: NLK-44
    #[test]
    fn the_examples_of_the_specification_are_read_and_written() {
        let (id, round) = (0x0102, 1);
        let fragment = Fragment {
            id,
            round,
            index: 2,
            count: 3,
            asks: true,
            bytes: b"hi",
        };
        for (control, bytes) in [
            (
                Control::Fragment(fragment),
                &b"\x00\x02\x02\x01\x01\x02\x03hi"[..],
            ),
            (
                Control::Missing {
                    id,
                    round,
                    bitmap: 0b10,
                },
                b"\x00\x03\x02\x01\x01\x02\0\0\0\0\0\0\0",
            ),
            (Control::Closed, b"\x00\x04"),
        ] {
            assert_eq!(
                (Control::parse(bytes), &control.to_bytes()[..]),
                (Some(control), bytes)
            );
        }
        for bad in [
            &b"\0\x01\0\0\0\x03\x03x"[..],
            b"\0\x01\0\0\0\0\x41x",
            b"\0\x01\0\0\0\0\x01",
            b"\0\x03\0\0\0",
            b"\0\x05",
        ] {
            assert_eq!(Control::parse(bad), None, "{bad:?}");
        }
    }

    // Covers: NLK-43
    #[test]
    fn a_hello_is_changed_wherever_it_stands() {
        let (ping, hello) = (&[8, 2, 0, 1, 0][..], &[1, 6, 0, 1, 3, 0xe7, 0x09, 0, 0][..]);
        let announcing = &[1, 7, 0, 1, 3, 0xe7, 0x09, 0, 0x80, 1][..];
        let announce = |datagram: &[u8]| edit_hellos(datagram, |hello| hello.features |= FEATURE);
        assert_eq!(
            announce(&[ping, hello, ping].concat()),
            Some([ping, announcing, ping].concat())
        );
        assert_eq!(announce(ping), None);
    }

    proptest! {
        #[test]
        fn what_is_read_is_written_back(bytes in prop::collection::vec(prop_oneof![0..5_u8, any::<u8>()], 0..20)) {
            let same = Control::parse(&bytes).is_none_or(|control| control.to_bytes() == bytes);
            prop_assert!(same);
            let same = edit_hellos(&bytes, |_| {}).is_none_or(|edited| edited == bytes);
            prop_assert!(same);
        }
    }
}
