//! A computer in memory, for the store's tests and the simulator. Its disk fills up, fails, flips bits and loses power.
//! The same seed and the same calls leave the same bytes on it.

mod contents;
mod disk;
mod threadless;

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard};

use tom_core::entropy::{Drbg, Seed};
use tom_core::time::{Instant, UnixTime};

use super::machine;
pub use super::machine::Loan;
use super::original::{Mark, mark};
use crate::lock::lock;
use contents::Contents;
#[cfg(all(test, unix))]
pub(super) use contents::tear;
pub use threadless::Threadless;

type Inode = Arc<Mutex<Contents>>;
type Names = BTreeMap<PathBuf, Inode>;

/// What is wrong with a disk.
#[derive(Clone, Copy, Debug, Default)]
pub struct Faults {
    /// The most bytes that its files have together. Overwriting takes no room.
    pub capacity: Option<u64>,
    /// It does not tell how much is free, as on Windows.
    pub hides_free: bool,
    /// So many more writes, syncs and renames succeed, and then none.
    pub changes_left: Option<usize>,
    /// No read succeeds.
    pub reads_fail: bool,
}

/// The files of a disk at one moment.
#[derive(Clone, Default)]
pub struct Image(Vec<(PathBuf, Contents)>);

struct State {
    names: Names,
    synced_names: Names,
    files_made: u64,
    faults: Faults,
    secret: Option<[u8; 32]>,
    now: Instant,
    unix: UnixTime,
    boot: u128,
    random: Drbg,
}

impl State {
    fn used(&self) -> u64 {
        let lengths = self.names.values().map(|inode| lock(inode).bytes.len());
        lengths.sum::<usize>() as u64
    }

    fn new_mark(&mut self) -> Mark {
        self.files_made += 1;
        mark(self.files_made, self.files_made)
    }

    /// These files are all that it has, and are durable.
    fn install(&mut self, files: Vec<(PathBuf, Contents)>) {
        let with_inode = |(path, contents)| (path, Arc::new(Mutex::new(contents)));
        self.names = files.into_iter().map(with_inode).collect();
        self.synced_names = self.names.clone();
    }
}

/// A handle to such a computer.
#[derive(Clone)]
pub struct Simulated(Arc<Mutex<State>>);

impl Simulated {
    /// Its disk is empty and sound.
    #[must_use]
    pub fn new(seed: &Seed) -> Self {
        Self(Arc::new(Mutex::new(State {
            names: Names::new(),
            synced_names: Names::new(),
            files_made: 0,
            faults: Faults::default(),
            secret: None,
            now: Instant::ZERO,
            unix: UnixTime::from_secs(0),
            boot: 1,
            random: Drbg::new(seed, "machine"),
        })))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        lock(&self.0)
    }

    /// Has the stores that this thread calls run on it.
    pub fn lend(&self) -> Loan {
        machine::lend(Arc::new(self.clone()))
    }

    /// Its stores are those of a locked folder with this secret.
    pub fn lock_folder(&self, secret: [u8; 32]) {
        self.state().secret = Some(secret);
    }

    /// Sets its monotonic clock and its wall clock, which stand still in between.
    pub fn set_clocks(&self, now: Instant, unix: UnixTime) {
        let mut state = self.state();
        (state.now, state.unix) = (now, unix);
    }

    /// Changes what is wrong with its disk.
    pub fn change_faults(&self, change: impl FnOnce(&mut Faults)) {
        change(&mut self.state().faults);
    }

    /// Makes its disk so small that only these bytes are free.
    pub fn leave_free(&self, bytes: u64) {
        let mut state = self.state();
        state.faults.capacity = Some(state.used() + bytes);
    }

    /// The bytes of all its files.
    #[must_use]
    pub fn used(&self) -> u64 {
        self.state().used()
    }

    /// The length of a file without the zeros at its end, or 0 if it is missing.
    #[must_use]
    pub fn log_len(&self, path: &Path) -> usize {
        let inode = self.state().find(path).ok();
        let last = inode.and_then(|it| lock(&it).bytes.iter().rposition(|byte| *byte != 0));
        last.map_or(0, |last| last + 1)
    }

    /// Flips a bit in this byte of a file, if there is one.
    pub fn flip(&self, path: &Path, at: usize) {
        self.harm(path, |bytes| {
            bytes.get_mut(at).into_iter().for_each(|byte| *byte ^= 4)
        });
    }

    /// Cuts a file down to this length.
    pub fn truncate(&self, path: &Path, len: usize) {
        self.harm(path, |bytes| bytes.truncate(len));
    }

    /// Harm comes to what is on the disk, so the system has written all of the file by then.
    fn harm(&self, path: &Path, harm: impl FnOnce(&mut Vec<u8>)) {
        if let Ok(inode) = self.state().find(path) {
            let mut contents = lock(&inode);
            harm(&mut contents.bytes);
            contents.sync();
        }
    }

    /// Begins another boot. What was not synced is lost in part, and each name has its meaning of the directory's last
    /// sync or its present one. No store may be open.
    pub fn cut_power(&self) {
        let state = &mut *self.state();
        let both = [&state.names, &state.synced_names];
        let paths: BTreeSet<&PathBuf> = both.iter().flat_map(|names| names.keys()).collect();
        let what_is_left = |path: &PathBuf| {
            let inode = both[state.random.below(2) as usize].get(path)?;
            Some((path.clone(), lock(inode).after_power_cut(&mut state.random)))
        };
        let files = paths.into_iter().filter_map(what_is_left).collect();
        state.install(files);
        state.boot += 1;
    }

    /// Copies its disk.
    #[must_use]
    pub fn image(&self) -> Image {
        let state = self.state();
        let copy = |(path, inode): (&PathBuf, &Inode)| (path.clone(), lock(inode).clone());
        Image(state.names.iter().map(copy).collect())
    }

    /// Replaces its disk, either block by block or with copies of the files. No store may be open.
    pub fn put_back(&self, Image(mut files): Image, as_copies: bool) {
        let mut state = self.state();
        for (_, contents) in &mut files {
            contents.sync();
            if as_copies {
                contents.mark = state.new_mark();
            }
        }
        state.install(files);
    }
}
