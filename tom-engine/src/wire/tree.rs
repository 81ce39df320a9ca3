//! Spec: files, "Tree".

use core::ops::Range;

use super::{Hash, hash};

pub const PIECE: u64 = 65_536;
const MAX_GROUPS: u64 = 1_024;

#[must_use]
pub fn leaf(piece: &[u8]) -> Hash {
    hash(&[&[0], piece])
}

#[must_use]
pub fn root(hashes: &[Hash]) -> Hash {
    match hashes {
        [] => hash(&[]),
        [only] => *only,
        _ => {
            let (left, right) = hashes.split_at(hashes.len().next_power_of_two() / 2);
            hash(&[&[1], &root(left), &root(right)])
        }
    }
}

/// How contents of a size are cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Shape {
    pub size: u64,
}

impl Shape {
    #[must_use]
    pub const fn pieces(self) -> u64 {
        self.size.div_ceil(PIECE)
    }

    /// The pieces in a full group.
    #[must_use]
    pub fn group_len(self) -> u64 {
        self.pieces()
            .div_ceil(MAX_GROUPS)
            .next_power_of_two()
            .max(1_024)
    }

    #[must_use]
    pub fn groups(self) -> u64 {
        self.pieces().div_ceil(self.group_len())
    }

    /// The pieces of the group that has this one.
    pub(crate) fn group_around(self, piece: u64) -> Range<u64> {
        let first = piece - piece % self.group_len();
        first..self.pieces().min(first + self.group_len())
    }

    pub(crate) fn bytes_of(self, pieces: Range<u64>) -> Range<u64> {
        pieces.start * PIECE..self.size.min(pieces.end * PIECE)
    }
}
