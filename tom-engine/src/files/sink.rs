//! What a recipient has on its disk, and which job comes next. Spec: files, "Pulling".
//!
//! Files grow in a hidden folder inside the chosen one, and get their name when all is there.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::{format, vec, vec::Vec};
use core::ops::Range;

use tom_core::time::{Instant, Span};

use super::pull::{Mismatch, Piece, Pull};
use super::{Contents, PIECES_PER_JOB};
use crate::api::Hex;
use crate::output::{FileKind, FileStep, Found};
use crate::streams::{Reason, Stream, StreamId};
use crate::wire::manifest::Manifest;
use crate::wire::tree::PIECE;

/// What is written becomes durable so often. A restart repeats no more.
const SYNC_EVERY: Span = Span::from_millis(250);
/// This many bytes of the root are in the name of the hidden folder.
const ROOT_BYTES_IN_NAME: usize = 8;

/// What a recipient's jobs do, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Task {
    /// Sees that the name is free, and makes the hidden folder.
    Prepare,
    /// Writes all pieces before `end`. There are many of these.
    Write { end: u64, syncs: bool },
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
    /// It is not stored, so a restart has to pull it again.
    manifest: Option<Manifest>,
    /// That of the last job that was started.
    pub(super) task: Option<Task>,
    /// The files and folders that have changed since the last sync.
    dirty: BTreeSet<String>,
    pub(super) sync_at: Instant,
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
            ..Self::default()
        }
    }

    /// The pieces to ask for. Spec FIL-7.
    pub(super) fn wanted(&self, contents: &Contents) -> Range<u64> {
        let all_pieces = contents.shape().pieces();
        let manifest_pieces = u64::from(contents.manifest_len).div_ceil(PIECE);
        if self.manifest.is_some() {
            self.written..all_pieces
        } else if self.written > manifest_pieces {
            // A second pull then skips what is written.
            0..manifest_pieces
        } else {
            0..all_pieces
        }
    }

    /// The steps of the next job, whose task it notes. There is none while it waits for pieces.
    pub(super) fn next_job(
        &mut self,
        now: Instant,
        contents: &Contents,
        into: &str,
        stream: Option<&mut Stream>,
    ) -> Result<Option<Vec<FileStep>>, Mismatch> {
        let folder = hidden_folder(into, contents);
        let name = &contents.name;
        let has_all = self.manifest.is_some() && self.durable == contents.shape().pieces();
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
        } else if has_all {
            self.task = Some(Task::Check);
            vec![FileStep::Scan(format!("{folder}/{name}"))]
        } else {
            return self.next_writes(now, contents, &folder, stream);
        };
        Ok(Some(steps))
    }

    /// The steps that write what has come, and sync it when that is due.
    fn next_writes(
        &mut self,
        now: Instant,
        contents: &Contents,
        folder: &str,
        stream: Option<&mut Stream>,
    ) -> Result<Option<Vec<FileStep>>, Mismatch> {
        let mut steps = Vec::new();
        let mut end = self.written;
        if let Some(stream) = stream {
            while end < self.written + PIECES_PER_JOB
                && let Some(piece) = self.pull.next_piece(contents, stream)?
            {
                self.failures = 0;
                self.gather_manifest(contents, &piece)?;
                // An earlier piece has come again only for the manifest in it.
                if piece.index >= self.written {
                    end = end.max(piece.index + 1);
                    self.add_writes(contents, folder, piece, &mut steps);
                }
            }
        }
        let is_last = end == contents.shape().pieces();
        let syncs = end > self.durable && (is_last || now >= self.sync_at);
        if syncs {
            self.sync_at = now.plus(SYNC_EVERY);
            for path in core::mem::take(&mut self.dirty) {
                steps.push(FileStep::Sync(path));
            }
        } else if end == self.written {
            return Ok(None);
        }
        self.task = Some(Task::Write { end, syncs });
        Ok(Some(steps))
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

    /// Adds a step for each file and folder that has a part in this piece.
    fn add_writes(
        &mut self,
        contents: &Contents,
        folder: &str,
        mut piece: Piece,
        steps: &mut Vec<FileStep>,
    ) {
        let Some(manifest) = &self.manifest else {
            // The piece holds nothing but a part of the manifest.
            return;
        };
        let range = contents.shape().bytes_of(piece.index..piece.index + 1);
        for (index, part) in manifest.within(range.clone()) {
            let entry = &manifest.entries[index];
            let path = format!("{folder}/{}", entry.path);
            // A new name is durable only once its folder is synced.
            if part.start == 0
                && let Some((parent, _)) = path.rsplit_once('/')
            {
                self.dirty.insert(parent.into());
            }
            self.dirty.insert(path.clone());
            if entry.kind == FileKind::Folder {
                steps.push(FileStep::MakeFolder(path));
                continue;
            }
            let start = (manifest.start_of(index) + part.start - range.start) as usize;
            let len = (part.end - part.start) as usize;
            steps.push(FileStep::Write {
                path,
                executable: entry.kind == FileKind::Executable,
                offset: part.start,
                bytes: take_part(&mut piece.bytes, start, len),
            });
        }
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
