//! The pieces that a recipient has checked, and the steps that write them.

use alloc::collections::{BTreeSet, VecDeque};
use alloc::string::String;
use alloc::{format, vec::Vec};

use super::pull::Piece;
use crate::output::{FileKind, FileStep};
use crate::wire::manifest::{Entry, Manifest};
use crate::wire::tree::Shape;

/// Each step holds a path, and one piece may have all empty files of a folder.
const MAX_WRITES_PER_JOB: usize = 8_192;

/// What one job writes.
#[derive(Debug, Default)]
pub(super) struct Writes {
    pub(super) steps: Vec<FileStep>,
    /// The files and folders that have to be synced afterwards.
    pub(super) changed: BTreeSet<String>,
    /// How many pieces it completes.
    pub(super) pieces: u64,
}

impl Writes {
    fn add(&mut self, folder: &str, entry: &Entry, offset: u64, bytes: Vec<u8>) {
        let path = format!("{folder}/{}", entry.path);
        // A new name is durable only once its folder is synced.
        if offset == 0
            && let Some((parent, _)) = path.rsplit_once('/')
            && !self.changed.contains(parent)
        {
            self.changed.insert(parent.into());
        }
        self.changed.insert(path.clone());
        let step = if entry.kind == FileKind::Folder {
            FileStep::MakeFolder(path)
        } else {
            FileStep::Write {
                path,
                executable: entry.kind == FileKind::Executable,
                offset,
                bytes,
            }
        };
        self.steps.push(step);
    }
}

#[derive(Debug, Default)]
pub(super) struct Unwritten {
    /// In order, and without gaps.
    pieces: VecDeque<Piece>,
    /// The entries within the first piece that earlier jobs have taken.
    entries_taken: usize,
}

impl Unwritten {
    pub(super) fn count(&self) -> u64 {
        self.pieces.len() as u64
    }

    pub(super) fn push(&mut self, piece: Piece) {
        self.pieces.push_back(piece);
    }

    /// Takes out as much as one job may write into `folder`.
    pub(super) fn take_writes(
        &mut self,
        manifest: &Manifest,
        shape: Shape,
        folder: &str,
    ) -> Writes {
        let mut writes = Writes::default();
        while let Some(piece) = self.pieces.front_mut() {
            let range = shape.bytes_of(piece.index..piece.index + 1);
            for (index, part) in manifest.within(range.clone()).skip(self.entries_taken) {
                if writes.steps.len() == MAX_WRITES_PER_JOB {
                    return writes;
                }
                let start = (manifest.start_of(index) + part.start - range.start) as usize;
                let len = (part.end - part.start) as usize;
                let bytes = take_part(&mut piece.bytes, start, len);
                writes.add(folder, &manifest.entries[index], part.start, bytes);
                self.entries_taken += 1;
            }
            self.pieces.pop_front();
            self.entries_taken = 0;
            writes.pieces += 1;
        }
        writes
    }
}

/// One file's part of a piece. Most pieces lie within one file, and those are moved and not copied.
fn take_part(piece: &mut Vec<u8>, start: usize, len: usize) -> Vec<u8> {
    if len == 0 {
        // An empty file may follow the one that has taken the whole piece.
        Vec::new()
    } else if len == piece.len() {
        core::mem::take(piece)
    } else {
        piece[start..start + len].to_vec()
    }
}
