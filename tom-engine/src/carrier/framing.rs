//! Cells on a stream of bytes, or in packets. Spec: carriers, "Cells".

use alloc::collections::VecDeque;
use alloc::{vec, vec::Vec};

use tom_framing::{Deframer, Step, encoded};

/// Spec CAR-1.
pub(super) const LONGEST_CELL: usize = 1_232;

const FIRST: u8 = 0x80;
const LAST: u8 = 0x40;
const NUMBERS: usize = 64;
const MAX_PARTS: usize = 32;
/// A packet may overtake so many others.
const MAX_AHEAD: usize = 16;

/// Takes COBS frames out of a stream.
#[derive(Debug)]
pub(super) struct Frames {
    deframer: Deframer,
    buf: Vec<u8>,
    is_damaged: bool,
}

impl Frames {
    pub(super) fn new(longest: usize) -> Self {
        Self {
            deframer: Deframer::new(),
            buf: vec![0; longest],
            is_damaged: false,
        }
    }

    pub(super) fn feed(&mut self, byte: u8) -> Option<&[u8]> {
        match self.deframer.feed(byte, &mut self.buf) {
            Step::Frame(frame) => Some(frame),
            Step::More => None,
            Step::Bad => {
                self.is_damaged = true;
                None
            }
        }
    }

    /// Whether a frame has been too long or malformed since the last call.
    pub(super) fn take_damage(&mut self) -> bool {
        core::mem::take(&mut self.is_damaged)
    }
}

/// Joins the packets of each cell. Spec CAR-3.
#[derive(Debug)]
struct Parts {
    longest: usize,
    next_number: u8,
    /// By number, each with its header. Those that are missing are empty.
    received: Vec<Vec<u8>>,
}

impl Parts {
    fn cut(&mut self, cell: &[u8], packets: &mut VecDeque<Vec<u8>>) {
        let count = cell.len().div_ceil(self.longest - 1);
        for (index, part) in cell.chunks(self.longest - 1).enumerate() {
            let first = if index == 0 { FIRST } else { 0 };
            let last = if index + 1 == count { LAST } else { 0 };
            packets.push_back([&[first | last | self.next_number], part].concat());
            self.next_number = (self.next_number + 1) % NUMBERS as u8;
        }
    }

    /// Returns the cell that this packet completes.
    fn join(&mut self, packet: &[u8]) -> Option<Vec<u8>> {
        let header = packet
            .first()
            .filter(|_| packet.len() <= 1 + LONGEST_CELL)?;
        let number = usize::from(*header) % NUMBERS;
        for stale in MAX_AHEAD + 1..=MAX_PARTS {
            self.received[(number + stale) % NUMBERS].clear();
        }
        self.received[number] = packet.to_vec();
        let first = self.end_of_cell(number, NUMBERS - 1, FIRST)?;
        let last = self.end_of_cell(number, 1, LAST)?;
        let count = (last + NUMBERS - first) % NUMBERS + 1;
        let mut cell = Vec::new();
        for index in first..first + count {
            let packet = core::mem::take(&mut self.received[index % NUMBERS]);
            cell.extend(packet.into_iter().skip(1));
        }
        (cell.len() <= LONGEST_CELL).then_some(cell)
    }

    /// Walks from a packet to the one with this flag, unless one on the way is missing.
    fn end_of_cell(&self, mut number: usize, step: usize, flag: u8) -> Option<usize> {
        for _ in 0..MAX_PARTS {
            if self.received[number].first()? & flag != 0 {
                return Some(number);
            }
            number = (number + step) % NUMBERS;
        }
        None
    }
}

#[derive(Debug)]
enum Kind {
    Stream(Frames),
    Packets(Parts),
}

#[derive(Debug)]
pub(super) struct Framing {
    kind: Kind,
    /// What the driver has not taken of the last cell.
    unsent: VecDeque<Vec<u8>>,
}

impl Framing {
    pub(super) fn stream() -> Self {
        Self {
            kind: Kind::Stream(Frames::new(LONGEST_CELL)),
            unsent: VecDeque::new(),
        }
    }

    pub(super) fn packets(longest: u16) -> Self {
        let parts = Parts {
            longest: longest.into(),
            next_number: 0,
            received: vec![Vec::new(); NUMBERS],
        };
        Self {
            kind: Kind::Packets(parts),
            unsent: VecDeque::new(),
        }
    }

    /// The length of a cell that is about as long as wanted, and fills its packets.
    pub(super) fn cell_len(&self, wanted: usize) -> usize {
        let Kind::Packets(parts) = &self.kind else {
            return wanted;
        };
        let part = (parts.longest - 1).min(LONGEST_CELL);
        // One long packet is lost as easily as a short one.
        let most = (LONGEST_CELL / part).min(MAX_PARTS);
        part * wanted.div_ceil(part).min(most)
    }

    pub(super) fn has_unsent(&self) -> bool {
        !self.unsent.is_empty()
    }

    /// Returns how many bytes the cell takes on the medium. Spec CAR-2.
    pub(super) fn send(&mut self, cell: &[u8], follows_pause: bool) -> usize {
        match &mut self.kind {
            Kind::Stream(_) => {
                // It ends any noise that has come meanwhile.
                let zero = follows_pause.then_some(0);
                self.unsent
                    .push_back(zero.into_iter().chain(encoded(cell)).collect());
            }
            Kind::Packets(parts) => parts.cut(cell, &mut self.unsent),
        }
        self.unsent.iter().map(Vec::len).sum()
    }

    /// Writes the next packet, or as many bytes of a stream as fit.
    pub(super) fn take(&mut self, buf: &mut [u8]) -> Option<usize> {
        let next = self.unsent.front_mut()?;
        let len = next.len().min(buf.len());
        if len == 0 || len < next.len() && matches!(self.kind, Kind::Packets(_)) {
            return None;
        }
        buf[..len].copy_from_slice(&next[..len]);
        next.drain(..len);
        self.unsent.pop_front_if(|next| next.is_empty());
        Some(len)
    }

    /// Reads from `bytes` up to the end of the next cell. A damaged frame gives an empty one.
    pub(super) fn next_cell(&mut self, bytes: &mut &[u8]) -> Option<Vec<u8>> {
        match &mut self.kind {
            Kind::Packets(parts) => parts.join(core::mem::take(bytes)),
            Kind::Stream(frames) => loop {
                if let Some(cell) = frames.feed(*bytes.split_off_first()?) {
                    return Some(cell.to_vec());
                }
                if frames.take_damage() {
                    return Some(Vec::new());
                }
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn packets_of(framing: &mut Framing, cell: &[u8]) -> Vec<Vec<u8>> {
        framing.send(cell, true);
        let mut buf = [0; 2_048];
        core::iter::from_fn(|| framing.take(&mut buf).map(|len| buf[..len].to_vec())).collect()
    }

    /// The examples in carriers, "Cells".
    // Covers: CAR-2, CAR-3
    #[test]
    fn the_examples_of_the_specification_are_written() {
        let cell = b"\x01\x00abcdefg";
        let stream = packets_of(&mut Framing::stream(), cell);
        assert_eq!(stream, [b"\x00\x02\x01\x08abcdefg\x00"]);
        let packets = packets_of(&mut Framing::packets(8), cell);
        assert_eq!(packets, [&b"\x80\x01\x00abcde"[..], b"\x41fg"]);
    }

    proptest! {
        #[test]
        fn a_cell_survives_reordered_and_repeated_packets(
            cell in prop::collection::vec(any::<u8>(), 1..300),
            order in Just((0..16).collect::<Vec<usize>>()).prop_shuffle(),
        ) {
            let packets = packets_of(&mut Framing::packets(20), &cell);
            let mut receiver = Framing::packets(20);
            let twice = order.iter().filter_map(|at| packets.get(*at)).flat_map(|it| [it, it]);
            let cells: Vec<_> = twice.filter_map(|it| receiver.next_cell(&mut &it[..])).collect();
            prop_assert_eq!(cells.first(), Some(&cell));
        }
    }
}
