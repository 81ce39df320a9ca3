//! A pull's request, and the reader that checks its answer against the offer's root. Spec: files, "Pulling".

use alloc::vec::Vec;
use core::ops::Range;

use super::attributes::Attributes;
use super::{Contents, TransferNumber};
use crate::streams::Stream;
use crate::wire::{Hash, Reader, tree};

/// All that a recipient writes to its stream.
#[derive(Debug)]
pub(super) struct PullRequest {
    pub(super) number: TransferNumber,
    pub(super) pieces: Range<u64>,
}

impl PullRequest {
    /// `transfer`, `first` and `count` have 8 bytes each.
    pub(super) const LEN: usize = 24;

    /// This ends the recipient's direction.
    pub(super) fn write_to(&self, stream: &mut Stream) {
        let first = self.pieces.start;
        let count = self.pieces.end - first;
        let fields = [self.number, first.to_le_bytes(), count.to_le_bytes()];
        let is_last = true;
        stream.outgoing.write(fields.as_flattened(), is_last);
    }

    /// There is none unless the stream holds exactly one, for at least one piece.
    pub(super) fn read_from(stream: &mut Stream) -> Option<Self> {
        let mut bytes = Vec::new();
        let has_ended = stream.incoming.read(Self::LEN, &mut bytes);
        let mut reader = Reader(&bytes);
        let number = reader.array()?;
        let first = reader.u64()?;
        let count = reader.u64()?;
        if !has_ended || count == 0 {
            return None;
        }
        let pieces = first..first.checked_add(count)?;
        Some(Self { number, pieces })
    }
}

/// The part of an answer that does not agree with the offer. Spec FIL-6.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mismatch {
    Roots,
    Leaves,
    Piece,
    Manifest,
}

/// A piece that has matched its leaf.
#[derive(Debug)]
pub(super) struct Piece {
    pub(super) index: u64,
    pub(super) bytes: Vec<u8>,
}

/// How far the answer to one request has been read.
#[derive(Debug, Default)]
pub(super) struct Pull {
    /// Those that are still to come.
    pub(super) pieces: Range<u64>,
    /// It reaches to the last piece, and what follows that has not come yet.
    awaits_attributes: bool,
    /// How many transfers follow, as the end of the answer has said. Spec FIL-14.
    pub(super) more: u32,
    /// Those of all groups. Empty until they have come.
    roots: Vec<Hash>,
    /// The first piece of the group to which `leaves` belong.
    group: Option<u64>,
    leaves: Vec<Hash>,
    /// The start of the next roots, leaves or piece.
    partial: Vec<u8>,
    /// The start of the manifest, while that is not whole.
    pub(super) partial_manifest: Vec<u8>,
}

impl Pull {
    pub(super) fn of(pieces: Range<u64>, contents: &Contents) -> Self {
        Self {
            awaits_attributes: pieces.end == contents.shape().pieces(),
            pieces,
            ..Self::default()
        }
    }

    pub(super) fn is_answered(&self) -> bool {
        self.pieces.is_empty() && !self.awaits_attributes
    }

    /// The attributes of all entries, once they have come. They are empty if the answer ends without. Spec FIL-11.
    pub(super) fn attributes(&mut self, entries: usize, stream: &mut Stream) -> Option<Vec<u8>> {
        if !self.pieces.is_empty() || !self.awaits_attributes {
            return None;
        }
        let len = entries * Attributes::LEN;
        let bytes = self.read_exactly(stream, len + size_of::<u32>());
        // A stream that has failed may have lost them.
        let has_ended = stream.incoming.is_complete() && stream.failure.is_none();
        if bytes.is_none() && !has_ended {
            return None;
        }
        self.awaits_attributes = false;
        let bytes = bytes.unwrap_or_else(|| core::mem::take(&mut self.partial));
        let (attributes, rest) = bytes.split_at_checked(len).unwrap_or_default();
        self.more = Reader(rest).u32().unwrap_or_default();
        Some(attributes.into())
    }

    /// The next piece, once it has come together with the hashes that prove it. Spec FIL-6.
    pub(super) fn next_piece(
        &mut self,
        contents: &Contents,
        stream: &mut Stream,
    ) -> Result<Option<Piece>, Mismatch> {
        if self.pieces.is_empty() {
            return Ok(None);
        }
        let shape = contents.shape();
        let index = self.pieces.start;
        let group = shape.group_around(index);

        if self.roots.is_empty() {
            let Some(roots) = self.read_hashes(stream, shape.groups()) else {
                return Ok(None);
            };
            if tree::root(&roots) != contents.root {
                return Err(Mismatch::Roots);
            }
            self.roots = roots;
        }

        if self.group != Some(group.start) {
            let Some(leaves) = self.read_hashes(stream, group.end - group.start) else {
                return Ok(None);
            };
            if tree::root(&leaves) != self.roots[(index / shape.group_len()) as usize] {
                return Err(Mismatch::Leaves);
            }
            self.group = Some(group.start);
            self.leaves = leaves;
        }

        let range = shape.bytes_of(index..index + 1);
        let Some(bytes) = self.read_exactly(stream, (range.end - range.start) as usize) else {
            return Ok(None);
        };
        if tree::leaf(&bytes) != self.leaves[(index - group.start) as usize] {
            return Err(Mismatch::Piece);
        }
        self.pieces.start += 1;
        Ok(Some(Piece { index, bytes }))
    }

    fn read_hashes(&mut self, stream: &mut Stream, count: u64) -> Option<Vec<Hash>> {
        let bytes = self.read_exactly(stream, count as usize * size_of::<Hash>())?;
        let (hashes, _) = bytes.as_chunks();
        Some(hashes.to_vec())
    }

    /// The next `len` bytes, once all of them have come. Until then it keeps those that have.
    fn read_exactly(&mut self, stream: &mut Stream, len: usize) -> Option<Vec<u8>> {
        let missing = len - self.partial.len();
        stream.incoming.read(missing, &mut self.partial);
        if self.partial.len() < len {
            return None;
        }
        Some(core::mem::take(&mut self.partial))
    }
}
