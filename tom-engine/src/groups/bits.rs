//! A set of members, by their numbers, laid out as in an OWED: member n has bit n mod 8 of byte n div 8.

use alloc::{vec, vec::Vec};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Bits(pub(super) Vec<u8>);

impl Bits {
    /// All of `count` members but these.
    pub(super) fn all_but(count: usize, left_out: &[usize]) -> Self {
        let mut bits = Self(vec![0; count.div_ceil(8)]);
        for number in 0..count {
            if !left_out.contains(&number) {
                bits.insert(number);
            }
        }
        bits
    }

    const fn mask(number: usize) -> u8 {
        1 << (number % 8)
    }

    pub(super) fn has(&self, number: usize) -> bool {
        self.0
            .get(number / 8)
            .is_some_and(|byte| byte & Self::mask(number) != 0)
    }

    pub(super) fn insert(&mut self, number: usize) {
        let place = number / 8;
        if self.0.len() <= place {
            self.0.resize(place + 1, 0);
        }
        self.0[place] |= Self::mask(number);
    }

    pub(super) fn remove(&mut self, number: usize) {
        if let Some(byte) = self.0.get_mut(number / 8) {
            *byte &= !Self::mask(number);
        }
    }

    /// Removes the members whose bit in `other` is clear. Those beyond its end stay.
    pub(super) fn narrow_to(&mut self, other: &[u8]) {
        for (own, theirs) in self.0.iter_mut().zip(other) {
            *own &= theirs;
        }
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = usize> {
        let used_bytes = self.0.iter().enumerate().filter(|(_, byte)| **byte != 0);
        let candidates = used_bytes.flat_map(|(place, _)| 8 * place..8 * (place + 1));
        candidates.filter(|number| self.has(*number))
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|byte| *byte == 0)
    }
}
