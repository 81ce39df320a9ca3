//! What a sender knows of its contents, and which pieces it has to read next. Spec: files, "Tree", "Pulling".
//!
//! It hashes all groups once, for the offer. A pull then needs the leaves of each group before its pieces. Where those
//! are not kept, as after a restart, the group is read twice: to be hashed again, and to be sent.

use alloc::vec::Vec;
use core::ops::Range;

use super::PIECES_PER_JOB;
use super::cause::Fault;
use super::listing::Listing;
use crate::api::Code;
use crate::output::{FileAnswer, FileError, FileStep};
use crate::sorted::SortedMap;
use crate::streams::Stream;
use crate::wire::Hash;
use crate::wire::tree::{self, PIECE, Shape};

/// The leaves that one transfer keeps, for 8 GiB. Other groups are hashed again when they are wanted.
const MAX_LEAVES: usize = 1 << 17;
/// The stream sends one job's bytes while the next job reads. What is in flight does not count.
const MAX_UNSENT_PIECES: u64 = 2 * PIECES_PER_JOB;

/// The pieces that one job reads.
#[derive(Clone, Debug, Default)]
struct Batch {
    pieces: Range<u64>,
    /// Otherwise they are to be sent.
    is_for_hashing: bool,
}

/// The group that is being hashed.
#[derive(Debug, Default)]
struct Hashing {
    first_piece: u64,
    leaves: Vec<Hash>,
}

/// The pull that is being answered.
#[derive(Debug, Default)]
struct Serving {
    /// What is left to send.
    pieces: Range<u64>,
    /// The first piece of the last group whose leaves it has had.
    told_group: Option<u64>,
    /// How many transfers follow this one.
    more: u32,
}

#[derive(Debug, Default)]
pub(super) struct Source {
    /// It is not stored, so a restart needs another scan.
    pub(super) listing: Option<Listing>,
    /// That of the first listing, so that a restart notices a change. Zero before the first scan.
    pub(super) fingerprint: Hash,
    /// Those of the groups that have been hashed.
    pub(super) roots: Vec<Hash>,
    /// Those of whole groups, by the first piece of each.
    leaves: SortedMap<u64, Vec<Hash>>,
    hashing: Hashing,
    reading: Batch,
    serving: Serving,
    /// In pieces: hashed, and later sent.
    pub(super) progress: u64,
}

/// Pieces follow them, so they never end the stream.
fn send_hashes(stream: &mut Stream, hashes: &[Hash]) {
    let is_last = false;
    stream.outgoing.write(hashes.as_flattened(), is_last);
}

fn unsent_pieces(stream: &Stream) -> u64 {
    (stream.outgoing.unsent() as u64).div_ceil(PIECE)
}

impl Source {
    pub(super) fn with_tree(fingerprint: Hash, roots: Vec<Hash>) -> Self {
        Self {
            fingerprint,
            roots,
            ..Self::default()
        }
    }

    pub(super) fn stopped_at(progress: u64) -> Self {
        Self {
            progress,
            ..Self::default()
        }
    }

    /// Frees all that a restart would lose too.
    pub(super) fn keep_only_tree(&mut self) {
        let roots = core::mem::take(&mut self.roots);
        *self = Self::with_tree(self.fingerprint, roots);
    }

    pub(super) fn is_scanned(&self) -> bool {
        self.fingerprint != Hash::default()
    }

    pub(super) fn is_hashed(&self, shape: Shape) -> bool {
        self.listing.is_some() && self.roots.len() as u64 == shape.groups()
    }

    /// Lists what a scan has found. What the first has found holds for good, also across a restart. Spec FIL-8.
    pub(super) fn check_scan(&self, name: &str, scan: FileAnswer) -> Result<Listing, Fault> {
        let listing = Listing::new(name, scan.found, scan.skipped)
            .map_err(|why| Fault::new(Code::TooLarge, why))?;
        if self.is_scanned() && listing.fingerprint() != self.fingerprint {
            return Err(Fault::Changed);
        }
        Ok(listing)
    }

    /// Begins the answer to a pull, in place of any earlier one.
    pub(super) fn begin_serving(&mut self, stream: &mut Stream, pieces: Range<u64>, more: u32) {
        self.serving = Serving {
            pieces,
            told_group: None,
            more,
        };
        stream.is_bulk = true;
        send_hashes(stream, &self.roots);
    }

    /// The steps that read the next pieces, if any are needed now. `path` is the one that was scanned.
    /// The stream is not to hold more than `buffered_pieces`.
    pub(super) fn next_reads(
        &mut self,
        path: &str,
        shape: Shape,
        stream: Option<&mut Stream>,
        buffered_pieces: u64,
    ) -> Option<Vec<FileStep>> {
        let hashed_groups = self.roots.len() as u64;
        self.reading = if hashed_groups < shape.groups() {
            let group = shape.group_around(hashed_groups * shape.group_len());
            self.next_to_hash(group)
        } else {
            self.next_for_pull(shape, stream?, buffered_pieces)?
        };
        let range = shape.bytes_of(self.reading.pieces.clone());
        self.listing
            .as_ref()
            .map(|listing| listing.reads(path, range))
    }

    fn next_to_hash(&mut self, group: Range<u64>) -> Batch {
        if self.hashing.first_piece != group.start {
            self.hashing = Hashing {
                first_piece: group.start,
                leaves: Vec::new(),
            };
        }
        let first = group.start + self.hashing.leaves.len() as u64;
        Batch {
            pieces: first..group.end.min(first + PIECES_PER_JOB),
            is_for_hashing: true,
        }
    }

    /// What the pull needs next, unless it is served. A group's leaves go first. Spec FIL-5.
    fn next_for_pull(
        &mut self,
        shape: Shape,
        stream: &mut Stream,
        buffered_pieces: u64,
    ) -> Option<Batch> {
        let wanted = self.serving.pieces.clone();
        if wanted.is_empty() {
            return None;
        }
        let group = shape.group_around(wanted.start);
        if self.serving.told_group != Some(group.start) {
            let Some(leaves) = self.leaves.get(&group.start) else {
                // They were not kept.
                return Some(self.next_to_hash(group));
            };
            self.serving.told_group = Some(group.start);
            send_hashes(stream, leaves);
        }

        let max_unsent = buffered_pieces.min(MAX_UNSENT_PIECES);
        let count = max_unsent / 2;
        if unsent_pieces(stream) + count <= max_unsent {
            return Some(Batch {
                pieces: wanted.start..wanted.end.min(group.end).min(wanted.start + count),
                is_for_hashing: false,
            });
        }
        // While the stream is full there is time to hash the next group, for which it would run dry later.
        let lacks_next_leaves = group.end < wanted.end && !self.leaves.contains_key(&group.end);
        lacks_next_leaves.then(|| self.next_to_hash(shape.group_around(group.end)))
    }

    /// Hashes or sends what the steps of [`next_reads`](Self::next_reads) have read.
    pub(super) fn take_read(
        &mut self,
        shape: Shape,
        read: Vec<u8>,
        stream: Option<&mut Stream>,
    ) -> Result<(), FileError> {
        let Some(listing) = &self.listing else {
            // Nothing is read before a scan.
            return Ok(());
        };
        let pieces = self.reading.pieces.clone();
        let mut bytes = listing.complete(shape.bytes_of(pieces.clone()), read)?;
        if self.reading.is_for_hashing {
            return self.hash_pieces(shape, &bytes);
        }
        // Another pull may have begun while the job ran. That one has had no leaves yet.
        let is_awaited =
            self.serving.told_group.is_some() && self.serving.pieces.start == pieces.start;
        if is_awaited && let Some(stream) = stream {
            self.serving.pieces.start = pieces.end;
            let is_last = self.serving.pieces.is_empty();
            if pieces.end == shape.pieces() {
                // Spec FIL-11, FIL-14.
                bytes.extend_from_slice(&listing.attributes);
                bytes.extend(self.serving.more.to_le_bytes());
            }
            stream.outgoing.write(&bytes, is_last);
        }
        Ok(())
    }

    /// Counts what has left the stream, and not what was read ahead.
    pub(super) fn note_sending_progress(&mut self, stream: &Stream) {
        let read = self.serving.pieces.start;
        self.progress = read.saturating_sub(unsent_pieces(stream));
    }

    /// Counts the last read as progress towards the offer. With the last piece that starts again from 0, for sending.
    pub(super) const fn note_hashing_progress(&mut self, shape: Shape) {
        self.progress = self.reading.pieces.end % shape.pieces();
    }

    fn hash_pieces(&mut self, shape: Shape, bytes: &[u8]) -> Result<(), FileError> {
        let leaves = bytes.chunks(PIECE as usize).map(tree::leaf);
        self.hashing.leaves.extend(leaves);
        let group = shape.group_around(self.hashing.first_piece);
        if self.hashing.leaves.len() as u64 == group.end - group.start {
            self.finish_group(shape, group.start)?;
        }
        Ok(())
    }

    /// Notes the root of a group whose leaves are whole, or checks it if the group has been hashed before.
    fn finish_group(&mut self, shape: Shape, first_piece: u64) -> Result<(), FileError> {
        let leaves = core::mem::take(&mut self.hashing.leaves);
        let root = tree::root(&leaves);
        let index = (first_piece / shape.group_len()) as usize;
        let is_full = (self.leaves.len() + 1) * shape.group_len() as usize > MAX_LEAVES;
        match self.roots.get(index) {
            None => self.roots.push(root),
            Some(known) if *known != root => return Err(FileError::Changed),
            Some(_) if is_full => {
                // A pull moves forwards, so the first group is the least likely to be needed again.
                self.leaves.pop_first();
            }
            Some(_) => {}
        }
        let is_pulled = !self.serving.pieces.is_empty();
        if is_pulled || !is_full {
            self.leaves.insert(first_piece, leaves);
        }
        Ok(())
    }
}
