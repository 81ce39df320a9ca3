//! Reads the answer to a pull, and checks it against the offer's root. Spec: files, "Pulling".

use alloc::vec::Vec;
use core::ops::Range;

use super::Contents;
use crate::streams::Stream;
use crate::wire::{Hash, tree};

#[derive(Debug, Default)]
pub(super) struct Pull {
    pub(super) pieces: Range<u64>,
    roots: Vec<Hash>,
    /// The first piece of a group, and its leaves.
    leaves: Option<(u64, Vec<Hash>)>,
    /// The start of the next roots, leaves or piece.
    partial: Vec<u8>,
    /// The manifest, while it is not whole.
    pub(super) head: Vec<u8>,
}

impl Pull {
    pub(super) fn of(pieces: Range<u64>) -> Self {
        Self {
            pieces,
            ..Self::default()
        }
    }

    /// Reads until there are so many bytes.
    fn fill(&mut self, stream: &mut Stream, len: u64) -> Option<Vec<u8>> {
        stream
            .incoming
            .read(len as usize - self.partial.len(), &mut self.partial);
        (self.partial.len() as u64 == len).then(|| core::mem::take(&mut self.partial))
    }

    /// The next piece, once it is there. `Err`: something does not match its hash. Spec FIL-6.
    pub(super) fn next_piece(
        &mut self,
        contents: &Contents,
        stream: &mut Stream,
    ) -> Option<Result<Vec<u8>, ()>> {
        let (shape, piece) = (contents.shape(), self.pieces.clone().next()?);
        let group = shape.group_around(piece);
        if self.roots.is_empty() {
            self.roots = self.fill(stream, 32 * shape.groups())?.as_chunks().0.into();
            if tree::root(&self.roots) != contents.root {
                return Some(Err(()));
            }
        }
        if self
            .leaves
            .as_ref()
            .is_none_or(|(first, _)| *first != group.start)
        {
            let leaves: Vec<_> = self
                .fill(stream, 32 * (group.end - group.start))?
                .as_chunks()
                .0
                .into();
            if tree::root(&leaves) != self.roots[(piece / shape.group_len()) as usize] {
                return Some(Err(()));
            }
            self.leaves = Some((group.start, leaves));
        }
        let range = shape.bytes_of(piece..piece + 1);
        let bytes = self.fill(stream, range.end - range.start)?;
        self.pieces.start += 1;
        let is_right =
            self.leaves.as_ref()?.1[(piece - group.start) as usize] == tree::leaf(&bytes);
        Some(is_right.then_some(bytes).ok_or(()))
    }
}
