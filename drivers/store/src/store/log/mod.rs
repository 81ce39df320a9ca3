//! The records as a log: each commit is appended and synced once, and an index in memory says where the records lie.
//!
//! A commit counts only if all its blocks are whole. So a power cut loses nothing but the commit that it interrupts,
//! which nobody was told of. Spec DRV-18.

mod block;
pub(super) mod head;
mod room;
mod salvage;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_engine::StoreKey;
use tom_engine::sorted::LargeMap;
use tom_host::beside;

use super::cipher::Cipher;
use super::disk;
use super::health::explain;
use super::mail::Mail;
use super::original::{Mark, mark_of};
use super::record::{Change, Kept, Key, REMOVAL_LEN, read_change, write_change};
use super::refusal::{damage, is_damage};
use super::repair::INCOMPLETE;
use block::Block;
use head::{Head, VERSION};
use room::Usage;
pub(super) use salvage::Salvage;

/// How many removed bytes may gather beyond the size of the records themselves.
const SLACK: u64 = if crate::flavour::ROUTER {
    1 << 20
} else {
    32 << 20
};
/// The most bytes that a busy log appends before its head is told.
const UNMARKED: u64 = 256 << 10;
/// The most bytes that wait in memory to be written.
const BUFFER: usize = 64 << 10;

/// A key as numbers, which compare without a call.
type IndexKey = (u8, u64, u64);

const fn index_key([kind, id @ ..]: &Key) -> IndexKey {
    let id = u128::from_le_bytes(*id);
    (*kind, id as u64, (id >> 64) as u64)
}

fn store_key((kind, low, high): &IndexKey) -> StoreKey {
    let mut key = [*kind; 17];
    key[1..9].copy_from_slice(&low.to_le_bytes());
    key[9..].copy_from_slice(&high.to_le_bytes());
    StoreKey(key)
}

/// Where a record's latest version lies.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Position {
    block: u64,
    offset: u32,
    size: u32,
}

impl Position {
    fn new(block: &Block, offset: usize, kept: &Kept) -> Self {
        // A longer block cannot be sealed.
        let [offset, size] =
            [offset, kept.size()].map(|number| u32::try_from(number).unwrap_or(u32::MAX));
        Self {
            block: block.at,
            offset,
            size,
        }
    }

    fn size(self) -> u64 {
        self.size.into()
    }
}

/// An open log. A commit that fails changes no record. It then has to be opened again for the next, unless
/// [the disk is full](disk::is_full).
pub(super) struct Log {
    file: disk::File,
    /// `file` is a stand-in, which must not pass for a damaged log.
    is_detached: bool,
    pub(super) head: Head,
    cipher: Cipher,
    index: BTreeMap<IndexKey, Position>,
    /// The block that was read or written last. A session's record is replaced with each message.
    cached: Option<Block>,
    len: u64,
    opened_len: u64,
    /// Where the zeros that follow the log end.
    zeroed: u64,
    usage: Usage,
    /// The free bytes on its disk after the last commit.
    free: u64,
    holds_removed: bool,
    /// A block cannot be read.
    is_damaged: bool,
    /// The number of records that damage has cost since the last report, if it has found any damage.
    losses: Option<u64>,
    /// It has taken the place of a damaged log since it was opened.
    pub(super) was_repaired: bool,
    /// No record expires before this, in seconds since 1970.
    first_end: u64,
}

/// A commit that is being written.
struct Commit {
    block: Block,
    /// The sealed blocks before it that are not in the file yet.
    unwritten: Vec<u8>,
    /// They enter the index once the commit is durable.
    entries: Vec<Entry>,
}

/// A change that a commit has to write.
struct Step<'a> {
    key: &'a Key,
    change: &'a Change,
    /// Where the earlier version of a record lies that is written again.
    replaced: Option<Position>,
}

/// Where the file is written that is to replace the one at `path`.
pub(super) fn aside(path: &Path) -> PathBuf {
    beside(path, ".new")
}

fn put_in_place(path: &Path) -> io::Result<()> {
    disk::rename(&aside(path), path).inspect_err(|_| {
        let _ = disk::remove(&aside(path));
    })
}

fn damaged(what: &str) -> io::Error {
    damage(&format!("{what} cannot be read"))
}

/// A key, with its record's position and expiry unless it is removed.
type Entry = (Key, Option<(Position, u64)>);

fn entries(block: &Block) -> io::Result<Vec<Entry>> {
    let mut entries = Vec::new();
    let mut rest = block.changes.as_slice();
    while !rest.is_empty() {
        let offset = block.changes.len() - rest.len();
        let (key, change) = read_change(&mut rest).ok_or_else(|| damaged("a record"))?;
        let new = change.map(|kept| (Position::new(block, offset, &kept), kept.end_secs()));
        entries.push((key, new));
    }
    Ok(entries)
}

impl Log {
    fn empty(file: disk::File, head: Head, cipher: Cipher) -> Self {
        Self {
            file,
            is_detached: false,
            head,
            cipher,
            index: BTreeMap::new(),
            cached: None,
            len: head::LEN as u64,
            opened_len: head::LEN as u64,
            zeroed: head::LEN as u64,
            usage: Usage::default(),
            free: u64::MAX,
            holds_removed: false,
            is_damaged: false,
            losses: None,
            was_repaired: false,
            first_end: u64::MAX,
        }
    }

    /// Puts a new file with these records in the place of `path`. The caller syncs the directory.
    pub(super) fn replace(
        path: &Path,
        owner: &PublicKey,
        cipher: Cipher,
        all: &mut dyn Iterator<Item = io::Result<(Key, Kept)>>,
    ) -> io::Result<Self> {
        let new = Self::make_aside(path, owner, cipher, all)?;
        put_in_place(path)?;
        Ok(new)
    }

    /// The same with what is `left` of its own intact records. After an error the file is unchanged.
    pub(super) fn renew(
        &mut self,
        path: &Path,
        owner: &PublicKey,
        cipher: Cipher,
        left: impl Fn(Key, Kept) -> Option<Kept>,
    ) -> io::Result<()> {
        // One that a killed process has left takes room.
        let _usually_absent = disk::remove(&aside(path));
        self.measure_free();
        if !self.has_room_to_renew() {
            return Err(room::no_room());
        }
        let (was_damaged, lost) = (self.is_damaged, Cell::new(0));
        let intact = self.records().filter_map(|record| match record {
            Ok((key, kept)) => Some(Ok((key, left(key, kept)?))),
            Err(error) if is_damage(&error) => {
                lost.set(lost.get() + 1);
                None
            }
            Err(error) => Some(Err(error)),
        });
        let is_damaged = || was_damaged || lost.get() > 0;
        let mark = || is_damaged().then(|| Ok((INCOMPLETE, Kept::lasting(Vec::new()))));
        let mut all = intact.chain(std::iter::once_with(mark).flatten());
        let mut new = Self::make_aside(path, owner, cipher, &mut all)?;
        drop(all);
        new.was_repaired = self.was_repaired || is_damaged();
        new.losses = match lost.get() {
            0 => self.losses,
            lost => Some(self.losses.unwrap_or(0) + lost),
        };
        // On Windows, some file systems cannot replace an open file. The stand-in takes no writes.
        self.file = disk::open_to_read(&aside(path))?;
        self.is_detached = true;
        if let Err(error) = put_in_place(path) {
            self.file = disk::open(path)?;
            self.is_detached = false;
            return Err(error);
        }
        *self = new;
        Ok(())
    }

    fn make_aside(
        path: &Path,
        owner: &PublicKey,
        cipher: Cipher,
        all: &mut dyn Iterator<Item = io::Result<(Key, Kept)>>,
    ) -> io::Result<Self> {
        let aside = aside(path);
        // Left behind by a process that was killed. Nobody else makes one: the keys are locked.
        let _ = disk::remove(&aside);
        Self::make(&aside, owner, cipher, all).inspect_err(|_| {
            let _ = disk::remove(&aside);
        })
    }

    fn make(
        path: &Path,
        owner: &PublicKey,
        cipher: Cipher,
        all: &mut dyn Iterator<Item = io::Result<(Key, Kept)>>,
    ) -> io::Result<Self> {
        let file = disk::create(path)?;
        let head = Head {
            version: VERSION,
            owner: *owner.as_bytes(),
            key: cipher.id,
            file: mark_of(path)?,
            whole: 0,
        };
        let mut log = Self::empty(file, head, cipher);
        let mut commit = log.begin();
        for record in all {
            let (key, kept) = record?;
            log.append(&mut commit, key, Some(&kept))?;
        }
        for (key, new) in std::mem::take(&mut commit.entries) {
            log.note(key, new);
        }
        log.finish(commit, log.usage.reserve())?;
        log.opened_len = log.len;
        log.write_head(Head {
            whole: log.len,
            ..log.head
        })?;
        Ok(log)
    }

    /// Verifies every block, and drops a commit that was interrupted.
    pub(super) fn open(file: disk::File, head: Head, cipher: Cipher) -> io::Result<Self> {
        let (file_len, mut log) = (file.len()?, Self::empty(file, head, cipher));
        let (mut at, mut pending) = (log.len, Vec::new());
        while let Some(block) = Block::read(&log.file, &log.cipher, at, file_len)?
            .filter(|block| block.commit == log.len)
        {
            pending.extend(entries(&block)?);
            at = block.end();
            if block.is_last {
                log.len = at;
                pending.drain(..).for_each(|(key, new)| log.note(key, new));
            }
        }
        if log.len < head.whole
            || Block::any_commit_after(&log.file, &log.cipher, log.len, file_len)?
        {
            return Err(damaged(&format!("what follows byte {}", log.len)));
        }
        log.prepare_to_append()?;
        Ok(log)
    }

    /// Also syncs: a killed process may have left its last commit in the system's cache alone.
    fn prepare_to_append(&mut self) -> io::Result<()> {
        self.opened_len = self.len;
        self.zeroed = self.file.len()?;
        self.wipe_tail()
    }

    /// Enters a record's new position and expiry, or its removal.
    fn note(&mut self, key: Key, new: Option<(Position, u64)>) {
        let old = match new {
            Some((position, end)) => {
                self.first_end = self.first_end.min(end);
                self.index.insert(index_key(&key), position)
            }
            None => self.index.remove(&index_key(&key)),
        };
        let new_size = new.map(|(position, _)| position.size());
        self.usage.change(&key, old.map(Position::size), new_size);
        self.holds_removed |= old.is_some();
    }

    const fn begin(&self) -> Commit {
        Commit {
            block: Block::first(self.len),
            unwritten: Vec::new(),
            entries: Vec::new(),
        }
    }

    fn append(&self, commit: &mut Commit, key: Key, change: Option<&Kept>) -> io::Result<()> {
        let Commit {
            block,
            unwritten,
            entries,
        } = commit;
        if block.changes.len() >= block::FULL {
            block.seal(&self.cipher, unwritten)?;
            if unwritten.len() >= BUFFER {
                self.file
                    .write_at(block.at - unwritten.len() as u64, unwritten)?;
                unwritten.clear();
            }
        }
        let position = |kept| Position::new(block, block.changes.len(), kept);
        entries.push((key, change.map(|kept| (position(kept), kept.end_secs()))));
        write_change(&key, change, &mut block.changes);
        Ok(())
    }

    /// Makes the commit durable, with at least `reserve` zeros after it.
    fn finish(&mut self, commit: Commit, reserve: u64) -> io::Result<()> {
        let Commit {
            mut block,
            mut unwritten,
            entries,
        } = commit;
        if block.changes.is_empty() {
            return Ok(());
        }
        block.is_last = true;
        let last = block.clone();
        block.seal(&self.cipher, &mut unwritten)?;
        self.file
            .write_at(block.at - unwritten.len() as u64, &unwritten)?;
        let zeroed = self.zero_after(block.at, reserve)?;
        self.file.sync()?;
        self.len = block.at;
        self.zeroed = zeroed;
        self.cached = Some(last);
        for (key, new) in entries {
            self.note(key, new);
        }
        Ok(())
    }

    /// Makes the changes durable, all or none.
    pub(super) fn commit(&mut self, changes: &LargeMap<Key, Change>) -> io::Result<()> {
        let mut steps = Vec::with_capacity(changes.len());
        let (mut bytes, mut after) = (0, self.usage);
        for (key, change) in changes {
            let old = self.index.get(&index_key(key)).copied();
            let size = change.as_ref().map(|kept| kept.size() as u64);
            if old.is_some() || size.is_some() {
                bytes += size.unwrap_or(REMOVAL_LEN as u64);
                after.change(key, old.map(Position::size), size);
                let replaced = old.filter(|_| change.is_some());
                steps.push(Step {
                    key,
                    change,
                    replaced,
                });
            }
        }
        if steps.is_empty() {
            return Ok(());
        }
        let has_new = |log: &Self| {
            let is_new = |step: &Step<'_>| Mail::is_new(step.key, step.change, |key| log.has(key));
            steps.iter().any(is_new)
        };
        let reserve = self.check_room(bytes, after, has_new)?;
        // In the order of the file, so that each block is read once.
        steps.sort_by_key(|step| step.replaced);
        let written = self.write(&steps, reserve);
        written.map_err(|error| self.take_back(error))
    }

    fn write(&mut self, steps: &[Step<'_>], reserve: u64) -> io::Result<()> {
        let mut commit = self.begin();
        for step in steps {
            let old = step
                .replaced
                .map_or(Ok(None), |at| self.read_if_intact(at))?;
            let later = step.change.as_ref().zip(old).map(|(kept, old)| Kept {
                place: old.place,
                since: kept.since_after(step.key, &old),
                ..kept.clone()
            });
            self.append(
                &mut commit,
                *step.key,
                later.as_ref().or(step.change.as_ref()),
            )?;
        }
        self.finish(commit, reserve)
    }

    /// Erases a commit that has failed, and returns the error to report. After a failed sync, the system may show bytes
    /// that the disk does not have.
    fn take_back(&mut self, error: io::Error) -> io::Error {
        let erased = self
            .file
            .set_len(self.zeroed)
            .and_then(|()| self.wipe_tail());
        if erased.is_ok() {
            return error;
        }
        let _open_tries_again = self.file.set_len(self.len);
        if disk::is_full(&error) {
            return io::Error::other(explain(&error));
        }
        error
    }

    fn read(&mut self, at: Position) -> io::Result<(Key, Kept)> {
        if self.is_detached {
            return Err(io::Error::other("its file could not be opened again"));
        }
        if self
            .cached
            .as_ref()
            .is_none_or(|block| block.at != at.block)
        {
            self.cached = Block::read(&self.file, &self.cipher, at.block, self.len)?;
        }
        let bytes = self
            .cached
            .as_ref()
            .and_then(|block| block.changes.get(at.offset as usize..));
        let record = bytes.and_then(|mut bytes| read_change(&mut bytes));
        record
            .and_then(|(key, change)| Some((key, change?)))
            .ok_or_else(|| damaged("a record"))
    }

    pub(super) fn get(&mut self, key: &Key) -> io::Result<Option<Kept>> {
        let position = self.index.get(&index_key(key)).copied();
        position.map(|at| Ok(self.read(at)?.1)).transpose()
    }

    /// Like [`get`](Self::get), but a damaged record is given up and counted.
    pub(super) fn get_if_intact(&mut self, key: &Key) -> io::Result<Option<Kept>> {
        let Some(at) = self.index.get(&index_key(key)).copied() else {
            return Ok(None);
        };
        let record = self.read_if_intact(at)?;
        if record.is_none() {
            self.note(*key, None);
            *self.losses.get_or_insert(0) += 1;
        }
        Ok(record)
    }

    fn read_if_intact(&mut self, at: Position) -> io::Result<Option<Kept>> {
        match self.read(at) {
            Ok((_, kept)) => Ok(Some(kept)),
            Err(error) if is_damage(&error) => {
                self.is_damaged = true;
                self.holds_removed = true;
                self.losses.get_or_insert(0);
                Ok(None)
            }
            Err(error) => Err(error),
        }
    }

    /// The number of lost records, if damage was found since the last call.
    pub(super) const fn take_losses(&mut self) -> Option<u64> {
        self.losses.take()
    }

    /// Whether records may be missing.
    pub(super) fn is_incomplete(&self) -> bool {
        self.is_damaged || self.has(&INCOMPLETE)
    }

    pub(super) fn has(&self, key: &Key) -> bool {
        self.index.contains_key(&index_key(key))
    }

    /// All records, in the order in which they lie in the file.
    pub(super) fn records(&mut self) -> impl Iterator<Item = io::Result<(Key, Kept)>> {
        self.records_of(|_| true)
    }

    /// The same for those with some keys.
    pub(super) fn records_of(
        &mut self,
        is_wanted: fn(StoreKey) -> bool,
    ) -> impl Iterator<Item = io::Result<(Key, Kept)>> {
        let wanted = self
            .index
            .iter()
            .filter(|(key, _)| is_wanted(store_key(key)));
        let mut positions: Vec<Position> = wanted.map(|(_, at)| *at).collect();
        positions.sort_unstable();
        positions.into_iter().map(|at| self.read(at))
    }

    /// Also makes its name durable on systems that cannot sync a directory.
    pub(super) fn sync(&self) -> io::Result<()> {
        self.file.sync()
    }

    /// Stores the file's mark, and that the log is whole up to its present end.
    pub(super) fn update_head(&mut self, file: Mark) -> io::Result<()> {
        // A log that was cut stays known as that.
        let whole = self.head.whole.max(self.len);
        if (self.head.file, self.head.whole) == (file, whole) {
            return Ok(());
        }
        self.write_head(Head {
            file,
            whole,
            ..self.head
        })
    }

    pub(super) fn write_head(&mut self, head: Head) -> io::Result<()> {
        head.write(&self.file)?;
        self.file.sync()?;
        self.head = head;
        Ok(())
    }

    /// Stores where the log ends, so that a cut does not pass for an interrupted commit. It needs no sync of its own,
    /// since an older head is true as well.
    pub(super) fn mark_end(&mut self) -> io::Result<()> {
        if self.len <= self.head.whole {
            return Ok(());
        }
        let head = Head {
            whole: self.len,
            ..self.head
        };
        head.write(&self.file)?;
        self.head = head;
        Ok(())
    }

    /// Whether [`mark_end`](Self::mark_end) should not wait for a pause.
    pub(super) fn has_much_unmarked(&self) -> bool {
        self.len.saturating_sub(self.head.whole) > (self.len / 8).min(UNMARKED)
    }

    pub(super) const fn holds_removed(&self) -> bool {
        self.holds_removed
    }

    /// Seconds until the file holds readable data that was removed, was replaced or has expired.
    pub(super) fn until_stale(&self, now: UnixTime) -> u64 {
        if self.holds_removed {
            return 0;
        }
        self.first_end
            .saturating_add(1)
            .saturating_sub(now.as_secs())
    }

    const fn has_room_to_renew(&self) -> bool {
        self.usage.renewed_len() < self.free
    }

    /// Whether a renewal should not wait, because of damage or of the room that removed data takes.
    pub(super) fn is_renewal_urgent(&self) -> bool {
        let live = self.usage.bytes;
        let is_bloated = self.holds_removed && self.len - live > (live + SLACK).min(self.free / 4);
        (is_bloated || self.is_damaged) && self.has_room_to_renew()
    }
}
