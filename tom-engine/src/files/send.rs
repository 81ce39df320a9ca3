//! The sender of a transfer: it hashes the contents, and serves pulls. Spec: files, "Pulling".

use alloc::string::String;
use alloc::{format, vec::Vec};
use core::ops::Range;

use tom_core::identity::{Keys, PublicKey};

use super::listing::Listing;
use super::notices::SOURCE_CHANGED;
use super::{
    BATCH, Contents, FileAnswer, FileError, FileStep, Side, State, Transfer, TransferId, Transfers,
};
use crate::Engine;
use crate::sorted::SortedMap;
use crate::streams::{Reason, Stream, StreamId};
use crate::wire::tree::{self, PIECE, Shape};
use crate::wire::{Hash, Reader};

/// The leaves that one transfer keeps, for 8 GiB. Other groups are hashed again when they are wanted.
const MAX_LEAVES: usize = 1 << 17;
const PULL_LEN: usize = 24;

#[derive(Debug, Default)]
pub(super) struct Source {
    listing: Option<Listing>,
    /// Of the listing, so that a restart notices a change. Zero before the first scan.
    pub(super) fingerprint: Hash,
    pub(super) roots: Vec<Hash>,
    /// Of whole groups, by their first piece.
    leaves: SortedMap<u64, Vec<Hash>>,
    /// The first piece of the group that is being hashed, and its leaves so far.
    hashing: (u64, Vec<Hash>),
    /// The pieces that the job reads, and whether they are to be hashed.
    reading: (Range<u64>, bool),
    /// What is left of the pull, and the group whose leaves it has had.
    pull: (Range<u64>, Option<u64>),
    /// In pieces: hashed, and later sent.
    pub(super) progress: u64,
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

    pub(super) fn is_scanned(&self) -> bool {
        self.fingerprint != Hash::default()
    }

    pub(super) fn is_hashed(&self, shape: Shape) -> bool {
        self.listing.is_some() && self.roots.len() as u64 == shape.groups()
    }

    /// `None`: the group is not what it was.
    fn note_hashed(&mut self, shape: Shape, bytes: &[u8]) -> Option<()> {
        let group = shape.group_around(self.hashing.0);
        self.hashing
            .1
            .extend(bytes.chunks(PIECE as usize).map(tree::leaf));
        if self.hashing.1.len() as u64 == group.end - group.start {
            let leaves = core::mem::take(&mut self.hashing.1);
            let (root, known) = (
                tree::root(&leaves),
                self.roots.get((group.start / shape.group_len()) as usize),
            );
            let is_full = (self.leaves.len() + 1) * shape.group_len() as usize > MAX_LEAVES;
            match known {
                Some(known) if *known != root => return None,
                Some(_) if is_full => _ = self.leaves.pop_first(),
                Some(_) => {}
                None => self.roots.push(root),
            }
            if !is_full || !self.pull.0.is_empty() {
                self.leaves.insert(group.start, leaves);
            }
        }
        Some(())
    }

    /// The next pieces to read, and whether they are to be hashed. It writes the leaves that are due. Spec FIL-5.
    fn next_read(
        &mut self,
        shape: Shape,
        stream: Option<&mut Stream>,
    ) -> Option<(Range<u64>, bool)> {
        let group = if (self.roots.len() as u64) < shape.groups() {
            shape.group_around(self.roots.len() as u64 * shape.group_len())
        } else {
            let (wanted, told) = &mut self.pull;
            let stream = stream.filter(|stream| {
                !wanted.is_empty() && stream.outgoing.unsent() as u64 <= BATCH * PIECE
            })?;
            let group = shape.group_around(wanted.start);
            if let Some(leaves) = self.leaves.get(&group.start) {
                if told.replace(group.start) != Some(group.start) {
                    stream.outgoing.write(leaves.as_flattened(), false);
                }
                return Some((
                    wanted.start..wanted.end.min(group.end).min(wanted.start + BATCH),
                    false,
                ));
            }
            group
        };
        if self.hashing.0 != group.start {
            self.hashing = (group.start, Vec::new());
        }
        let first = group.start + self.hashing.1.len() as u64;
        Some((first..group.end.min(first + BATCH), true))
    }
}

impl Contents {
    /// Takes what the source has turned out to be. `Err(None)`: a post has said otherwise.
    fn settle(&mut self, found: Self) -> Result<(), Option<String>> {
        if self.root != Hash::default() && *self != found {
            return Err(None);
        }
        *self = found;
        Ok(())
    }
}

impl Transfer {
    /// `Err(None)`: the source has changed.
    fn take_read(
        &mut self,
        answer: FileAnswer,
        stream: Option<&mut Stream>,
    ) -> Result<(), Option<String>> {
        let (Side::Sending(source), contents) = (&mut self.side, &mut self.contents) else {
            return Ok(());
        };
        let Some(listing) = &source.listing else {
            let listing = Listing::new(&contents.name, answer.found)?;
            // What the first scan has found holds for good, also across a restart. Spec FIL-8.
            if source.is_scanned() && listing.fingerprint() != source.fingerprint {
                return Err(None);
            }
            if self.state == State::Hashing {
                contents.settle(Contents {
                    size: listing.manifest.size(),
                    manifest_len: listing.bytes.len() as u32,
                    files: listing.manifest.files(),
                    ..contents.clone()
                })?;
                *source = Source::with_tree(listing.fingerprint(), Vec::new());
            }
            source.listing = Some(listing);
            return Ok(());
        };
        let (shape, (pieces, is_for_hashing)) = (contents.shape(), source.reading.clone());
        let bytes = listing
            .complete(shape.bytes_of(pieces.clone()), answer.bytes)
            .ok_or(None)?;
        if is_for_hashing {
            source.note_hashed(shape, &bytes).ok_or(None)?;
        } else if let Some(stream) =
            stream.filter(|_| source.pull.1.is_some() && source.pull.0.start == pieces.start)
        {
            (source.pull.0.start, source.progress) = (pieces.end, pieces.end);
            stream.outgoing.write(&bytes, source.pull.0.is_empty());
        }
        if self.state == State::Hashing {
            source.progress = pieces.end % shape.pieces();
            if source.is_hashed(shape) {
                contents.settle(Contents {
                    root: tree::root(&source.roots),
                    ..contents.clone()
                })?;
            }
        }
        Ok(())
    }
}

impl Transfers {
    pub(crate) fn is_offered_to(&self, peer: &PublicKey) -> bool {
        self.all.values().any(|transfer| {
            transfer.peer == *peer && transfer.is_outgoing() && !transfer.has_ended()
        })
    }

    pub(crate) fn welcome(&mut self, stream: StreamId) {
        self.pulls.push(stream);
    }
}

impl<K: Keys> Engine<K> {
    pub(super) fn take_pulls(&mut self) {
        for id in core::mem::take(&mut self.transfers.pulls) {
            let Some(stream) = self.streams.get(id) else {
                continue;
            };
            if stream.failure.is_none()
                && !stream.incoming.is_complete()
                && stream.incoming.available() <= PULL_LEN
            {
                self.transfers.pulls.push(id);
            } else if self.begin_pull(id).is_none() {
                self.streams.abort(id, Reason::NotAllowed, false);
            }
        }
    }

    /// It takes the place of an earlier one.
    fn begin_pull(&mut self, id: StreamId) -> Option<()> {
        let (time, mut request, stream) = (self.time(), Vec::new(), self.streams.get(id)?);
        stream.incoming.read(PULL_LEN, &mut request).then_some(())?;
        let mut r = Reader(&request);
        let (number, first, count) = (r.array()?, r.u64()?, r.u64()?);
        let transfer = self.transfers.numbered(&stream.peer, number)?;
        let end = first
            .checked_add(count)
            .filter(|end| count > 0 && *end <= transfer.contents.shape().pieces())?;
        let (Side::Sending(source), State::Offered | State::Moving) =
            (&mut transfer.side, transfer.state)
        else {
            return None;
        };
        (source.pull, stream.is_bulk) = ((first..end, None), true);
        stream.outgoing.write(source.roots.as_flattened(), false);
        if transfer.state == State::Offered || time.as_secs() > transfer.moved.as_secs() + 60 {
            transfer.enter(State::Moving, None);
        }
        let earlier = transfer.stream.replace(id);
        earlier
            .into_iter()
            .for_each(|earlier| self.streams.abort(earlier, Reason::Aborted, false));
        Some(())
    }

    pub(super) fn continue_sending(
        &mut self,
        id: TransferId,
        transfer: &mut Transfer,
    ) -> Result<(), String> {
        let was_scanned = transfer.source().is_some_and(Source::is_scanned);
        let answer = transfer.answer.take().map(|answer| match answer {
            Ok(answer) => {
                transfer.take_read(answer, transfer.stream.and_then(|id| self.streams.get(id)))
            }
            Err(FileError::Changed) => Err(None),
            Err(FileError::Other(why)) => Err(Some(why)),
        });
        if let Some(Err(why)) = answer {
            if transfer.state != State::Hashing {
                transfer.tell_cancelled(SOURCE_CHANGED);
            }
            return Err(why.unwrap_or_else(|| {
                format!(
                    "{} is gone or has changed; send it again once nothing writes to it",
                    transfer.path
                )
            }));
        }
        if answer.is_some() && !was_scanned && transfer.repeat.is_none() {
            self.store_transfer(id, transfer);
        }
        // Its record must outlast a long pull.
        transfer.is_changed |=
            answer.is_some() && self.time().as_secs() > transfer.moved.as_secs() + 3_600;
        let is_over = |id: &mut StreamId| {
            self.streams
                .get(*id)
                .is_none_or(|stream| stream.failure.is_some() || stream.outgoing.has_ended)
        };
        transfer
            .stream
            .take_if(is_over)
            .into_iter()
            .for_each(|id| self.streams.release(id));
        let (Side::Sending(source), None) = (&mut transfer.side, transfer.job) else {
            return Ok(());
        };
        let (shape, stream) = (
            transfer.contents.shape(),
            transfer.stream.and_then(|id| self.streams.get(id)),
        );
        let steps = if source.listing.is_none() {
            (transfer.state == State::Hashing || stream.is_some())
                .then(|| alloc::vec![FileStep::Scan(transfer.path.clone())])
        } else {
            source
                .next_read(shape, stream)
                .zip(source.listing.as_ref())
                .map(|(reading, listing)| {
                    source.reading = reading;
                    listing.reads(&transfer.path, shape.bytes_of(source.reading.0.clone()))
                })
        };
        steps
            .into_iter()
            .for_each(|steps| self.start_job(transfer, steps));
        Ok(())
    }
}
