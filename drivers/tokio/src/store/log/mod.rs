//! The records as a log: each commit is appended and synced once, and an index in memory says where the records lie.
//!
//! A commit counts only if all its blocks are whole. So a power cut loses nothing but the commit that it interrupts,
//! which nobody was told of. Spec DRV-18.

mod block;
pub(super) mod head;
mod salvage;

use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use tom_core::identity::PublicKey;
use tom_core::time::UnixTime;
use tom_engine::StoreKey;
use tom_engine::sorted::LargeMap;
use tom_host::{beside, new_private};

use super::cipher::Cipher;
use super::disk;
use super::original::{Mark, mark_of};
use super::record::{Change, Kept, Key, read_change, write_change};
use super::refusal::damage;
use block::Block;
use head::{Head, VERSION};
pub(super) use salvage::Salvage;

/// How many removed bytes may gather beyond the size of the records themselves.
const SLACK: u64 = if crate::flavour::ROUTER {
    1 << 20
} else {
    32 << 20
};
/// The most zeros that are written ahead of the log. The flash of a router gains nothing from them.
const AHEAD: u64 = if crate::flavour::ROUTER { 0 } else { 256 << 10 };
const PAGE: u64 = 4 << 10;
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
}

/// An open log. After a failed commit it has to be opened again.
pub(super) struct Log {
    file: fs::File,
    pub(super) head: Head,
    cipher: Cipher,
    index: BTreeMap<IndexKey, Position>,
    /// The block that was read or written last. A session's record is replaced with each message.
    cached: Option<Block>,
    len: u64,
    /// Where the zeros that follow the log end.
    zeroed: u64,
    /// The bytes of the records in the index.
    live: u64,
    /// The free bytes on its disk after the last commit.
    free: u64,
    holds_removed: bool,
    /// No record expires before this, in seconds since 1970.
    first_end: u64,
}

/// A commit that is being written.
struct Commit {
    block: Block,
    /// The sealed blocks before it that are not in the file yet.
    unwritten: Vec<u8>,
}

/// Where the file is written that is to replace the one at `path`.
pub(super) fn aside(path: &Path) -> PathBuf {
    beside(path, ".new")
}

fn put_in_place(path: &Path) -> io::Result<()> {
    fs::rename(aside(path), path).inspect_err(|_| {
        let _ = fs::remove_file(aside(path));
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
    fn empty(file: fs::File, head: Head, cipher: Cipher) -> Self {
        Self {
            file,
            head,
            cipher,
            index: BTreeMap::new(),
            cached: None,
            len: head::LEN as u64,
            zeroed: 0,
            live: 0,
            free: u64::MAX,
            holds_removed: false,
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

    /// The same with those of its own records that are kept. After an error the file is unchanged.
    pub(super) fn renew(
        &mut self,
        path: &Path,
        owner: &PublicKey,
        cipher: Cipher,
        is_kept: impl Fn(&Kept) -> bool,
    ) -> io::Result<()> {
        let mut all = self.records().filter(|record| match record {
            Ok((_, kept)) => is_kept(kept),
            Err(_) => true,
        });
        let new = Self::make_aside(path, owner, cipher, &mut all)?;
        drop(all);
        // On Windows, some file systems cannot replace an open file. The stand-in takes no writes.
        self.file = fs::File::open(aside(path))?;
        if let Err(error) = put_in_place(path) {
            self.file = disk::open(path)?;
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
        let _ = fs::remove_file(&aside);
        Self::make(&aside, owner, cipher, all).inspect_err(|_| {
            let _ = fs::remove_file(&aside);
        })
    }

    fn make(
        path: &Path,
        owner: &PublicKey,
        cipher: Cipher,
        all: &mut dyn Iterator<Item = io::Result<(Key, Kept)>>,
    ) -> io::Result<Self> {
        new_private(path)?;
        let head = Head {
            version: VERSION,
            owner: *owner.as_bytes(),
            key: cipher.id,
            file: mark_of(path)?,
            whole: 0,
        };
        let mut log = Self::empty(disk::open(path)?, head, cipher);
        let mut commit = log.begin();
        for record in all {
            let (key, kept) = record?;
            log.append(&mut commit, key, Some(&kept))?;
        }
        log.finish(commit)?;
        log.head.whole = log.len;
        log.head.write(&log.file)?;
        Ok(log)
    }

    /// Verifies every block, and cuts off a commit that was interrupted.
    pub(super) fn open(file: fs::File, head: Head, cipher: Cipher) -> io::Result<Self> {
        let (file_len, mut log) = (file.metadata()?.len(), Self::empty(file, head, cipher));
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
        if file_len > log.len {
            log.file.set_len(log.len)?;
            log.holds_removed = true;
        }
        // A killed process may have left its last commit in the system's cache alone.
        disk::sync(&log.file)?;
        Ok(log)
    }

    /// Enters a record's new position and expiry, or its removal.
    fn note(&mut self, key: Key, new: Option<(Position, u64)>) {
        let old = match new {
            Some((position, end)) => {
                self.first_end = self.first_end.min(end);
                self.live += u64::from(position.size);
                self.index.insert(index_key(&key), position)
            }
            None => self.index.remove(&index_key(&key)),
        };
        self.live -= old.map_or(0, |old| old.size.into());
        self.holds_removed |= old.is_some();
    }

    const fn begin(&self) -> Commit {
        Commit {
            block: Block::first(self.len),
            unwritten: Vec::new(),
        }
    }

    fn append(&mut self, commit: &mut Commit, key: Key, change: Option<&Kept>) -> io::Result<()> {
        let Commit { block, unwritten } = commit;
        if block.changes.len() >= block::FULL {
            block.seal(&self.cipher, unwritten)?;
            if unwritten.len() >= BUFFER {
                disk::write_at(&self.file, block.at - unwritten.len() as u64, unwritten)?;
                unwritten.clear();
            }
        }
        self.note(
            key,
            change.map(|kept| {
                (
                    Position::new(block, block.changes.len(), kept),
                    kept.end_secs(),
                )
            }),
        );
        write_change(&key, change, &mut block.changes);
        Ok(())
    }

    fn finish(
        &mut self,
        Commit {
            mut block,
            mut unwritten,
        }: Commit,
    ) -> io::Result<()> {
        if block.changes.is_empty() {
            return Ok(());
        }
        block.is_last = true;
        let last = block.clone();
        block.seal(&self.cipher, &mut unwritten)?;
        disk::write_at(&self.file, block.at - unwritten.len() as u64, &unwritten)?;
        self.zero_ahead(block.at)?;
        disk::sync(&self.file)?;
        self.len = block.at;
        self.cached = Some(last);
        Ok(())
    }

    /// A sync costs less than half if the file need not grow. The zeros are in proportion to what was appended since the
    /// log was opened, so that a quiet node writes none.
    fn zero_ahead(&mut self, end: u64) -> io::Result<()> {
        let ahead = ((self.len - self.head.whole) / 2)
            .min(AHEAD)
            .min(self.free / 16);
        if end > self.zeroed && ahead >= PAGE {
            self.zeroed = end;
            // Page by page, or the system would treat them as one large page, which each commit makes dirty.
            while self.zeroed < end + ahead {
                let len = PAGE - self.zeroed % PAGE;
                disk::write_at(&self.file, self.zeroed, &[0; PAGE as usize][..len as usize])?;
                self.zeroed += len;
            }
        }
        Ok(())
    }

    /// Makes the changes durable, all or none.
    pub(super) fn commit(&mut self, changes: &LargeMap<Key, Change>) -> io::Result<()> {
        let committed = self.try_commit(changes);
        if committed.is_err() {
            // After a failed sync, the system may show bytes that the disk does not have.
            let _open_tries_again = self.file.set_len(self.len);
        }
        committed
    }

    fn try_commit(&mut self, changes: &LargeMap<Key, Change>) -> io::Result<()> {
        let (live, start, mut commit) = (self.live, self.len, self.begin());
        let free = disk::free(&self.file).unwrap_or(u64::MAX);
        // In the order of the file, so that each block is read once.
        let mut replacing = Vec::new();
        for (key, change) in changes {
            match (change, self.index.get(&index_key(key)).copied()) {
                (None, None) => {}
                (Some(kept), Some(old)) => replacing.push((old, kept)),
                _ => self.append(&mut commit, *key, change.as_ref())?,
            }
        }
        replacing.sort_unstable_by_key(|(old, _)| *old);
        for (old, kept) in replacing {
            let (key, old) = self.read(old)?;
            let later = Kept {
                place: old.place,
                since: kept.since_after(&key, &old),
                ..kept.clone()
            };
            self.append(&mut commit, key, Some(&later))?;
        }
        self.free = free.saturating_sub(commit.block.end() - start);
        // Only a renewal frees space, and it needs some. So the store must not fill the disk.
        if self.live > live && self.free < self.live + self.live / 2 {
            let why = "the disk is too full: the store leaves room to write its records anew";
            return Err(io::Error::new(io::ErrorKind::StorageFull, why));
        }
        self.finish(commit)
    }

    fn read(&mut self, at: Position) -> io::Result<(Key, Kept)> {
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
        disk::sync(&self.file)
    }

    /// Stores the file's mark, and that the log is whole up to its present end.
    pub(super) fn update_head(&mut self, file: Mark) -> io::Result<()> {
        if (self.head.file, self.head.whole) == (file, self.len) {
            return Ok(());
        }
        self.file.set_len(self.len)?;
        self.zeroed = 0;
        self.write_head(Head {
            file,
            whole: self.len,
            ..self.head
        })
    }

    pub(super) fn write_head(&mut self, head: Head) -> io::Result<()> {
        head.write(&self.file)?;
        self.head = head;
        Ok(())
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

    /// Whether removed data takes so much room that a renewal should not wait.
    pub(super) fn is_bloated(&self) -> bool {
        let removed = self.len - self.live;
        self.holds_removed
            && self.live < self.free
            && removed > (self.live + SLACK).min(self.free / 4)
    }
}
