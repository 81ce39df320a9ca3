//! The tree of hashes over the pieces of a transfer, as in RFC 6962. Spec: files, "Tree".

use core::ops::Range;

use super::{Hash, hash};

/// The bytes in each piece but the last.
pub const PIECE: u64 = 65_536;
/// A group has at least this many pieces, and as many more as it takes to have no more than this many groups.
const MIN_GROUP_LEN: u64 = 1_024;
const MAX_GROUPS: u64 = 1_024;
/// The first byte of what is hashed, so that no piece can pass for a node of the tree.
const LEAF_PREFIX: u8 = 0;
const NODE_PREFIX: u8 = 1;

#[must_use]
pub fn leaf(piece: &[u8]) -> Hash {
    hash(&[&[LEAF_PREFIX], piece])
}

#[must_use]
pub fn root(hashes: &[Hash]) -> Hash {
    match hashes {
        [] => hash(&[]),
        [only] => *only,
        _ => {
            // The largest power of two that is less than their number.
            let left_len = hashes.len().next_power_of_two() / 2;
            let (left, right) = hashes.split_at(left_len);
            hash(&[&[NODE_PREFIX], &root(left), &root(right)])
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
        let least_len = self.pieces().div_ceil(MAX_GROUPS);
        // With a power of two, the root of each group is a node of the whole tree.
        least_len.next_power_of_two().max(MIN_GROUP_LEN)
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

    /// Where these pieces lie in the contents.
    pub(crate) fn bytes_of(self, pieces: Range<u64>) -> Range<u64> {
        pieces.start * PIECE..self.size.min(pieces.end * PIECE)
    }
}
