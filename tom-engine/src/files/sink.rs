//! What a recipient has on its disk, and what it writes and syncs next. Spec: files, "Pulling".

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use tom_core::time::{Instant, Span};

use super::names::{self, Doubt};
use super::pull::{Mismatch, Piece, Pull};
use super::stage::{Naming, Stage, hidden_folder};
use super::unwritten::Unwritten;
use super::{Contents, PIECES_PER_JOB};
use crate::output::FileStep;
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
    pub(super) manifest: Option<Manifest>,
    /// The names in it that are still to be tried on the disk.
    pub(super) doubts: Vec<Doubt>,
    /// Those of all entries as they came, or empty if the sender has none. They are not stored either.
    pub(super) attributes: Option<Vec<u8>>,
    pub(super) naming: Naming,
    /// It comes from the store, and so may have got further than it knows.
    pub(super) is_restored: bool,
    pub(super) stage: Stage,
    /// The pieces that the running job completes.
    writing: u64,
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
    /// When it stops waiting to hear why the sender has refused a pull.
    pub(super) fail_at: Option<Instant>,
}

impl Sink {
    pub(super) fn resuming_at(pieces: u64, naming: Naming) -> Self {
        Self {
            naming,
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
            // The attributes follow the last piece, so that may have to come again.
            self.received.min(all_pieces - 1)..all_pieces
        } else if self.received > manifest_pieces {
            // A second pull then skips what is written.
            0..manifest_pieces
        } else {
            0..all_pieces
        }
    }

    /// Whether nothing is left to pull.
    pub(super) const fn has_received_all(&self) -> bool {
        self.attributes.is_some()
    }

    fn has_all_pieces(&self, contents: &Contents) -> bool {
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
        if let Some(manifest) = &self.manifest
            && let Some(attributes) = self.pull.attributes(manifest.entries.len(), stream)
        {
            self.attributes = Some(attributes);
        }
        Ok(())
    }

    /// When the pieces that wait have to be written, if there are any.
    pub(super) fn write_due(&self, contents: &Contents, buffered_pieces: u64) -> Option<Instant> {
        let count = self.unwritten.count();
        if count == 0 || !matches!(self.stage, Stage::Write) {
            return None;
        }
        let fills_job = count >= PIECES_PER_JOB.min(buffered_pieces / 2);
        if fills_job || self.has_all_pieces(contents) {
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

    /// The steps of the job that writes the pieces that wait.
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
        self.writing = writes.pieces;
        self.write_at = now.plus(WRITE_EVERY);
        steps
    }

    pub(super) fn end_write(&mut self) {
        self.written += self.writing;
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
        self.doubts = names::doubts(&manifest.entries);
        self.manifest = Some(manifest);
        Ok(())
    }
}
