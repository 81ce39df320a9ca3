//! What a recipient has on its disk, and which job comes next. Spec: files, "Pulling".
//!
//! Files grow in a hidden folder inside the chosen one, and get their name when all is there.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::{format, vec, vec::Vec};
use core::ops::Range;

use tom_core::time::{Instant, Span};

use super::pull::{Mismatch, Piece, Pull};
use super::unwritten::Unwritten;
use super::{Contents, PIECES_PER_JOB};
use crate::api::Hex;
use crate::output::{FileStep, Found};
use crate::streams::{Reason, Stream, StreamId};
use crate::wire::manifest::Manifest;
use crate::wire::tree::PIECE;

/// Pieces that do not fill a job are written so often.
const WRITE_EVERY: Span = Span::from_millis(50);
/// The pause between two syncs. A restart repeats only what was written since the last one began.
const SYNC_PAUSE: Span = Span::from_millis(250);
/// A job that changes this many files syncs them itself, since its driver can then do so at once for all.
const MANY_FILES: usize = 128;
/// So does every job while this many wait for the next sync.
const MAX_DIRTY: usize = 1_024;
/// This many bytes of the root are in the name of the hidden folder.
const ROOT_BYTES_IN_NAME: usize = 8;

/// What a recipient's jobs do, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Task {
    /// Sees that the name is free, and makes the hidden folder.
    Prepare,
    /// Writes all pieces before `end`. There are many of these.
    Write { end: u64 },
    /// Scans what was written.
    Check,
    /// Gives it its name.
    Rename,
}

#[derive(Debug, Default)]
pub(super) struct Sink {
    /// The pieces that a crash would leave. Spec FIL-7.
    pub(super) durable: u64,
    /// The pieces that have been written, durable or not.
    pub(super) written: u64,
    /// The pieces that have been checked, written or not.
    received: u64,
    unwritten: Unwritten,
    /// It is not stored, so a restart has to pull it again.
    manifest: Option<Manifest>,
    /// That of the last job that was started, apart from syncs.
    pub(super) task: Option<Task>,
    write_at: Instant,
    /// The files and folders that the running job changes, and leaves to a later sync.
    changing: BTreeSet<String>,
    /// Those that have changed since the last sync began.
    dirty: BTreeSet<String>,
    /// The pieces that were written by then.
    syncing: u64,
    sync_at: Instant,
    pub(super) pull: Pull,
    pub(super) is_connecting: bool,
    /// The outcome of the attempt to reach the sender, until the transfer takes it.
    pub(super) connected: Option<Result<StreamId, Option<Reason>>>,
    pub(super) connect_at: Instant,
    /// When the last attempt began, unless the sender has answered it.
    pub(super) unanswered_since: Option<Instant>,
    /// The pulls and attempts that have ended since a piece last came.
    pub(super) failures: u64,
}

/// It is named after the contents, so that a later transfer of them finds what an earlier one has left.
pub(super) fn hidden_folder(into: &str, contents: &Contents) -> String {
    let root = Hex(contents.root[..ROOT_BYTES_IN_NAME].into());
    format!("{into}/.tom-{root}.part")
}

impl Sink {
    pub(super) fn resuming_at(pieces: u64) -> Self {
        Self {
            durable: pieces,
            written: pieces,
            received: pieces,
            ..Self::default()
        }
    }

    /// The pieces to ask for. Spec FIL-7.
    pub(super) fn wanted(&self, contents: &Contents) -> Range<u64> {
        let all_pieces = contents.shape().pieces();
        let manifest_pieces = u64::from(contents.manifest_len).div_ceil(PIECE);
        if self.manifest.is_some() {
            self.received..all_pieces
        } else if self.received > manifest_pieces {
            // A second pull then skips what is written.
            0..manifest_pieces
        } else {
            0..all_pieces
        }
    }

    /// Whether nothing is left to pull.
    pub(super) fn has_received_all(&self, contents: &Contents) -> bool {
        self.manifest.is_some() && self.received == contents.shape().pieces()
    }

    /// Whether it holds as many pieces as it may.
    pub(super) fn is_full(&self, buffered_pieces: u64) -> bool {
        self.unwritten.count() >= buffered_pieces
    }

    /// Checks and keeps the pieces that have come, as far as it has room.
    pub(super) fn receive(
        &mut self,
        contents: &Contents,
        stream: &mut Stream,
        buffered_pieces: u64,
    ) -> Result<(), Mismatch> {
        while !self.is_full(buffered_pieces)
            && let Some(piece) = self.pull.next_piece(contents, stream)?
        {
            self.failures = 0;
            self.gather_manifest(contents, &piece)?;
            if piece.index < self.received {
                // It has come again only for the manifest in it.
                continue;
            }
            self.received = piece.index + 1;
            if self.manifest.is_some() {
                self.unwritten.push(piece);
            } else {
                // It holds nothing but a part of the manifest, so there is nothing to write.
                self.written = self.received;
            }
        }
        Ok(())
    }

    /// When the pieces that wait have to be written, if there are any.
    pub(super) fn write_due(&self, contents: &Contents, buffered_pieces: u64) -> Option<Instant> {
        let count = self.unwritten.count();
        if count == 0 {
            return None;
        }
        let fills_job = count >= PIECES_PER_JOB.min(buffered_pieces / 2);
        if fills_job || self.has_received_all(contents) {
            Some(Instant::ZERO)
        } else {
            Some(self.write_at)
        }
    }

    /// When what is written has to be synced, if there is any.
    pub(super) fn sync_due(&self, contents: &Contents) -> Option<Instant> {
        if self.written == self.durable {
            None
        } else if self.written == contents.shape().pieces() {
            Some(Instant::ZERO)
        } else {
            Some(self.sync_at)
        }
    }

    /// The steps of the next job that is no write and no sync, if its time has come. It notes the job's task.
    pub(super) fn next_task(&mut self, contents: &Contents, into: &str) -> Option<Vec<FileStep>> {
        let has_all = self.manifest.is_some() && self.durable == contents.shape().pieces();
        if self.task.is_some() && !has_all {
            return None;
        }
        let folder = hidden_folder(into, contents);
        let name = &contents.name;
        let steps = if self.task.is_none() {
            self.task = Some(Task::Prepare);
            vec![
                FileStep::ExpectFree(format!("{into}/{name}")),
                FileStep::MakeFolder(folder),
                FileStep::Sync(into.into()),
            ]
        } else if self.task == Some(Task::Check) {
            self.task = Some(Task::Rename);
            vec![
                FileStep::Rename(format!("{folder}/{name}"), format!("{into}/{name}")),
                FileStep::Sync(into.into()),
                FileStep::RemoveFolder(folder),
            ]
        } else {
            self.task = Some(Task::Check);
            vec![FileStep::Scan(format!("{folder}/{name}"))]
        };
        Some(steps)
    }

    /// The steps of the job that writes the pieces that wait. It notes the job's task.
    pub(super) fn begin_write(
        &mut self,
        now: Instant,
        contents: &Contents,
        into: &str,
    ) -> Vec<FileStep> {
        let Some(manifest) = &self.manifest else {
            return Vec::new();
        };
        let folder = hidden_folder(into, contents);
        let writes = self
            .unwritten
            .take_writes(manifest, contents.shape(), &folder);
        let mut steps = writes.steps;
        if writes.changed.len() >= MANY_FILES || self.dirty.len() >= MAX_DIRTY {
            steps.extend(writes.changed.into_iter().map(FileStep::Sync));
        } else {
            self.changing = writes.changed;
        }
        let end = self.written + writes.pieces;
        self.task = Some(Task::Write { end });
        self.write_at = now.plus(WRITE_EVERY);
        steps
    }

    pub(super) fn end_write(&mut self, end: u64) {
        self.written = end;
        self.dirty.extend(core::mem::take(&mut self.changing));
    }

    /// The steps that make all that is written durable. There are none if its jobs have seen to that themselves.
    pub(super) fn begin_sync(&mut self) -> Vec<FileStep> {
        self.syncing = self.written;
        let dirty = core::mem::take(&mut self.dirty);
        dirty.into_iter().map(FileStep::Sync).collect()
    }

    pub(super) const fn end_sync(&mut self, now: Instant) {
        self.durable = self.syncing;
        self.sync_at = now.plus(SYNC_PAUSE);
    }

    /// Takes the manifest's bytes from the first pieces, and checks it once it is whole. Spec FIL-1, FIL-6.
    fn gather_manifest(&mut self, contents: &Contents, piece: &Piece) -> Result<(), Mismatch> {
        if self.manifest.is_some() {
            return Ok(());
        }
        let gathered = &mut self.pull.partial_manifest;
        let missing = contents.manifest_len as usize - gathered.len();
        if piece.bytes.len() < missing {
            gathered.extend_from_slice(&piece.bytes);
            return Ok(());
        }
        let mut bytes = core::mem::take(gathered);
        bytes.extend_from_slice(&piece.bytes[..missing]);
        let manifest = Manifest::parse(&bytes).ok_or(Mismatch::Manifest)?;
        if !contents.agrees_with(&manifest) {
            return Err(Mismatch::Manifest);
        }
        self.manifest = Some(manifest);
        Ok(())
    }

    /// Whether a scan has found as many files and bytes as the manifest has. A file system may take two names for one.
    pub(super) fn is_whole(&self, found: &[Found]) -> bool {
        let Some(Manifest { entries, .. }) = &self.manifest else {
            return false;
        };
        let found_bytes: u64 = found.iter().map(|file| file.size).sum();
        let listed_bytes: u64 = entries.iter().map(|entry| entry.size).sum();
        found.len() == entries.len() && found_bytes == listed_bytes
    }
}
