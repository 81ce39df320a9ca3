//! The recipient of a transfer: it pulls, verifies and writes. Spec: files, "Pulling".
//!
//! Files grow in a hidden folder inside the chosen one, and get their name when all is there.

use alloc::collections::BTreeSet;
use alloc::string::String;
use alloc::{format, vec, vec::Vec};
use core::ops::Range;

use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use super::notices::WRONG_PIECE;
use super::pull::Pull;
use super::{
    BATCH, Contents, FileAnswer, FileError, FileKind, FileStep, SERVICE, Side, State, Transfer,
    TransferId,
};
use crate::Engine;
use crate::api::Hex;
use crate::services::{Attempt, Owner};
use crate::streams::{Reason, Stream, StreamId};
use crate::wire::manifest::Manifest;
use crate::wire::name;
use crate::wire::notice::Notice;
use crate::wire::tree::PIECE;

/// What is written becomes durable so often. A restart repeats no more.
const SYNC_EVERY: Span = Span::from_millis(250);
const CONNECT_PATIENCE: Span = Span::from_secs(10);
const LONGEST_PAUSE: Span = Span::from_secs(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Job {
    Prepare,
    Write { pieces: u64, syncs: bool },
    Check,
    Rename,
}

#[derive(Debug, Default)]
pub(super) struct Sink {
    /// In pieces.
    pub(super) durable: u64,
    pub(super) written: u64,
    manifest: Option<Manifest>,
    /// The last one that was started.
    job: Option<Job>,
    pull: Pull,
    is_connecting: bool,
    pub(super) connected: Option<Result<StreamId, Option<Reason>>>,
    connect_at: Instant,
    /// Since a piece last came.
    failures: u64,
    /// The files and folders that have changed since the last sync.
    dirty: BTreeSet<String>,
    sync_at: Instant,
}

fn staging(into: &str, contents: &Contents) -> String {
    format!("{into}/.tom-{}.part", Hex(contents.root[..8].into()))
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
    fn wanted(&self, contents: &Contents) -> Range<u64> {
        let (head, all) = (
            u64::from(contents.manifest_len).div_ceil(PIECE),
            contents.shape().pieces(),
        );
        match self.manifest {
            Some(_) => self.written..all,
            None if self.written > head => 0..head,
            None => 0..all,
        }
    }

    /// Turns a verified piece into steps. `None`: the manifest is wrong.
    fn use_piece(
        &mut self,
        contents: &Contents,
        folder: &str,
        piece: u64,
        mut bytes: Vec<u8>,
        steps: &mut Vec<FileStep>,
    ) -> Option<()> {
        let (head, len) = (&mut self.pull.head, contents.manifest_len as usize);
        if self.manifest.is_none() {
            head.extend(bytes.iter().take(len - head.len()));
            if head.len() == len {
                let is_as_offered = |manifest: &Manifest| {
                    (manifest.size(), manifest.files(), &manifest.entries[0].path)
                        == (contents.size, contents.files, &contents.name)
                };
                self.manifest =
                    Some(Manifest::parse(&core::mem::take(head)).filter(is_as_offered)?);
            }
        }
        let Some(manifest) = self.manifest.as_ref().filter(|_| piece >= self.written) else {
            return Some(());
        };
        for (at, part) in manifest.within(contents.shape().bytes_of(piece..piece + 1)) {
            let (entry, len) = (&manifest.entries[at], (part.end - part.start) as usize);
            let (path, start) = (
                format!("{folder}/{}", entry.path),
                (manifest.start_of(at) + part.start - piece * PIECE) as usize,
            );
            self.dirty.extend(
                path.rsplit_once('/')
                    .filter(|_| part.start == 0)
                    .map(|(parent, _)| parent.into()),
            );
            self.dirty.insert(path.clone());
            let bytes = match len {
                0 => Vec::new(),
                _ if len == bytes.len() => core::mem::take(&mut bytes),
                _ => bytes[start..start + len].into(),
            };
            steps.push(match entry.kind {
                FileKind::Folder => FileStep::MakeFolder(path),
                FileKind::File | FileKind::Executable => FileStep::Write {
                    path,
                    executable: entry.kind == FileKind::Executable,
                    offset: part.start,
                    bytes,
                },
            });
        }
        Some(())
    }

    /// The job that writes what has come. `Err`: something is wrong with that.
    fn next_writes(
        &mut self,
        now: Instant,
        contents: &Contents,
        folder: &str,
        stream: Option<&mut Stream>,
    ) -> Result<Option<(Job, Vec<FileStep>)>, ()> {
        let (mut steps, mut pieces) = (Vec::new(), self.written);
        if let Some(stream) = stream {
            while pieces < self.written + BATCH
                && let Some(bytes) = self.pull.next_piece(contents, stream)
            {
                let piece = self.pull.pieces.start.saturating_sub(1);
                match bytes
                    .ok()
                    .and_then(|bytes| self.use_piece(contents, folder, piece, bytes, &mut steps))
                {
                    Some(()) => (pieces, self.failures) = (pieces.max(piece + 1), 0),
                    None => return Err(()),
                }
            }
        }
        let syncs =
            pieces > self.durable && (now >= self.sync_at || pieces == contents.shape().pieces());
        if syncs {
            self.sync_at = now.plus(SYNC_EVERY);
            steps.extend(
                core::mem::take(&mut self.dirty)
                    .into_iter()
                    .map(FileStep::Sync),
            );
        }
        Ok((syncs || pieces > self.written).then_some((Job::Write { pieces, syncs }, steps)))
    }

    /// Whether a scan has found exactly the manifest's files. A file system may take two names for one.
    fn is_whole(&self, answer: FileAnswer) -> bool {
        self.manifest.as_ref().is_some_and(|manifest| {
            let sizes = |sizes: &mut dyn Iterator<Item = u64>| {
                sizes.fold((0, 0), |(count, sum), size| (count + 1, sum + size))
            };
            sizes(&mut answer.found.iter().map(|found| found.size))
                == sizes(&mut manifest.entries.iter().map(|entry| entry.size))
        })
    }
}

impl<K: Keys> Engine<K> {
    pub(super) fn continue_receiving(
        &mut self,
        id: TransferId,
        transfer: &mut Transfer,
    ) -> Result<(), String> {
        if transfer.state != State::Moving {
            return Ok(());
        }
        if let Some(answer) = transfer.answer.take() {
            self.take_written(id, transfer, answer)?;
        }
        let (Side::Receiving(sink), None, State::Moving) =
            (&mut transfer.side, transfer.job, transfer.state)
        else {
            return Ok(());
        };
        let (contents, into) = (&transfer.contents, &transfer.path);
        let folder = staging(into, contents);
        let (part, whole) = (
            format!("{folder}/{}", contents.name),
            format!("{into}/{}", contents.name),
        );
        let next = match sink.job {
            None => Some((
                Job::Prepare,
                vec![
                    FileStep::ExpectFree(whole),
                    FileStep::MakeFolder(folder),
                    FileStep::Sync(into.clone()),
                ],
            )),
            Some(Job::Check) => Some((
                Job::Rename,
                vec![
                    FileStep::Rename(part, whole),
                    FileStep::Sync(into.clone()),
                    FileStep::RemoveFolder(folder),
                ],
            )),
            Some(_) if sink.manifest.is_some() && sink.durable == contents.shape().pieces() => {
                Some((Job::Check, vec![FileStep::Scan(part)]))
            }
            Some(_) => match sink.next_writes(
                self.now,
                contents,
                &folder,
                transfer.stream.and_then(|id| self.streams.get(id)),
            ) {
                Ok(next) => next,
                Err(()) => {
                    transfer.tell_cancelled(WRONG_PIECE);
                    return Err("a piece does not match the offer, and was not written; ask for the file again".into());
                }
            },
        };
        if sink.written > sink.durable {
            self.transfers
                .wake(sink.sync_at.max(self.now.plus(Span::from_millis(1))));
        }
        let Some((job, steps)) = next else {
            return self.keep_pulling(id, transfer);
        };
        sink.job = Some(job);
        self.start_job(transfer, steps);
        Ok(())
    }

    /// Spec FIL-4, FIL-7.
    fn take_written(
        &mut self,
        id: TransferId,
        transfer: &mut Transfer,
        answer: Result<FileAnswer, FileError>,
    ) -> Result<(), String> {
        let Side::Receiving(sink) = &mut transfer.side else {
            return Ok(());
        };
        let answer = answer.and_then(|answer| {
            (sink.job != Some(Job::Check) || sink.is_whole(answer))
                .then_some(())
                .ok_or(FileError::Changed)
        });
        match (answer, sink.job) {
            (Err(FileError::Other(why)), _) => return Err(why),
            (Err(FileError::Changed), _) => {
                sink.durable = 0;
                let folder = staging(&transfer.path, &transfer.contents);
                return Err(format!(
                    "{folder} is not as it was written, or this file system takes two of its names for one; remove it, and get the file again"
                ));
            }
            (Ok(()), Some(Job::Write { pieces, syncs })) => {
                sink.written = pieces;
                if syncs {
                    sink.durable = pieces;
                    self.store_transfer(id, transfer);
                }
            }
            (Ok(()), Some(Job::Rename)) => {
                transfer.tell(Notice::Done {
                    transfer: transfer.number,
                });
                transfer.enter(State::Done, None);
            }
            (Ok(()), Some(Job::Prepare | Job::Check) | None) => {}
        }
        Ok(())
    }

    /// All that has come is written. Opens a stream if there is none.
    fn keep_pulling(&mut self, id: TransferId, transfer: &mut Transfer) -> Result<(), String> {
        let (now, Side::Receiving(sink)) = (self.now, &mut transfer.side) else {
            return Ok(());
        };
        let mut ended = sink.connected.take().and_then(|connected| {
            sink.is_connecting = false;
            connected.map(|stream| transfer.stream = Some(stream)).err()
        });
        if let Some((id, stream)) = transfer
            .stream
            .and_then(|id| Some((id, self.streams.get(id)?)))
        {
            if !stream.outgoing.has_ended {
                let pieces = sink.wanted(&transfer.contents);
                stream.outgoing.write(
                    &[
                        transfer.number,
                        pieces.start.to_le_bytes(),
                        (pieces.end - pieces.start).to_le_bytes(),
                    ]
                    .concat(),
                    true,
                );
                sink.pull = Pull::of(pieces);
            }
            if stream.failure.is_some()
                || stream.incoming.is_complete()
                || sink.pull.pieces.is_empty()
            {
                ended = Some(stream.failure.map(|failure| failure.reason));
                transfer.stream = None;
                self.streams.release(id);
            }
        }
        if ended == Some(Some(Reason::NotAllowed)) {
            return Err("the sender does not offer it any more; ask for the file again".into());
        } else if ended.is_some() {
            sink.connect_at =
                now.plus(Span::from_secs(sink.failures * sink.failures / 4).min(LONGEST_PAUSE));
            sink.failures += 1;
        }
        if transfer.stream.is_some() || sink.is_connecting {
            return Ok(());
        }
        if now < sink.connect_at {
            self.transfers.wake(sink.connect_at);
        } else {
            sink.is_connecting = true;
            self.add_attempt(Attempt::new(
                now,
                Owner::Transfer(id),
                name::service(SERVICE),
                [transfer.peer].into(),
                CONNECT_PATIENCE,
            ));
        }
        Ok(())
    }
}
