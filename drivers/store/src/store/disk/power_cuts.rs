//! Cuts the power in simulation, before each sync and after each answer, and opens what the disk may hold then.
//!
//! It takes real files, since old databases and locked folders are written without the store's machine.
//! Each name has its meaning of the directory's last sync, or its present one.
#![allow(clippy::unwrap_used, reason = "a test may fail loudly")]

mod locking;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsString;
use std::fs;
use std::io::Write;
use std::os::unix::fs::{FileExt, MetadataExt};
use std::path::PathBuf;

use tom_core::entropy::{Drbg, Seed};
use tom_core::time::UnixTime;

use super::super::decisions::GENERATION;
use super::super::file::{self, File};
use super::super::files::Location;
use super::super::record::{Change, Kept, Key};
use super::super::simulated::tear;
use super::super::testing::{Place, owner};
use super::super::upgrade::testing::{Writer, as_layout_3, first_release};
use super::super::upgrade::upgrade;

/// The outcomes that are tried for each cut.
const OUTCOMES: usize = 6;

/// The files of a directory.
type Image = BTreeMap<OsString, Vec<u8>>;
type Records = BTreeMap<Key, Kept>;

struct Disk {
    dir: PathBuf,
    /// The inodes of the names, at the last sync.
    names: BTreeMap<OsString, u64>,
    /// Each inode, and its contents at its last sync.
    files: BTreeMap<u64, (fs::File, Vec<u8>)>,
    images: Vec<Image>,
    random: Drbg,
}

thread_local!(static DISK: RefCell<Option<Disk>> = const { RefCell::new(None) });

/// `None` stands for the directory.
pub(super) fn at_sync(file: Option<&fs::File>) {
    DISK.with_borrow_mut(|disk| {
        let Some(disk) = disk else { return };
        disk.cut();
        match file.map(|file| file.metadata().unwrap().ino()) {
            Some(inode) => disk
                .files
                .get_mut(&inode)
                .map(|(file, durable)| *durable = contents(file))
                .unwrap(),
            None => disk.names = disk.list(),
        }
    });
}

fn contents(file: &fs::File) -> Vec<u8> {
    let mut bytes = vec![0; file.metadata().unwrap().len() as usize];
    file.read_exact_at(&mut bytes, 0).unwrap();
    bytes
}

fn below(random: &mut Drbg, bound: usize) -> usize {
    u32::from_le_bytes(random.array()) as usize % bound
}

impl Disk {
    /// What is there already counts as durable.
    fn new(place: &Place, seed: u8) -> Self {
        let mut disk = Self {
            dir: place.path().parent().unwrap().into(),
            names: BTreeMap::new(),
            files: BTreeMap::new(),
            images: Vec::new(),
            random: Drbg::new(&Seed::new([seed; 32]), "disk"),
        };
        disk.names = disk.list();
        disk.files
            .values_mut()
            .for_each(|(file, durable)| *durable = contents(file));
        disk
    }

    fn list(&mut self) -> BTreeMap<OsString, u64> {
        let entries = fs::read_dir(&self.dir).unwrap().map(Result::unwrap);
        let note = |entry: fs::DirEntry| {
            let file = fs::File::open(entry.path()).unwrap();
            let inode = file.metadata().unwrap().ino();
            self.files.entry(inode).or_insert((file, Vec::new()));
            (entry.file_name(), inode)
        };
        entries.map(note).collect()
    }

    fn cut(&mut self) {
        let (now, synced) = (self.list(), self.names.clone());
        let names: BTreeSet<_> = now.keys().chain(synced.keys()).collect();
        for _ in 0..OUTCOMES {
            let file = |name: &&OsString| {
                let inode = [&now, &synced][below(&mut self.random, 2)].get(*name)?;
                Some(((*name).clone(), self.what_is_left(*inode)))
            };
            let image = names.iter().filter_map(file).collect();
            self.images.push(image);
        }
    }

    fn what_is_left(&mut self, inode: u64) -> Vec<u8> {
        let (file, durable) = &self.files[&inode];
        let written = contents(file);
        // That library syncs its files itself.
        if written.starts_with(b"redb") {
            return written;
        }
        tear(durable.clone(), &written, &mut self.random)
    }
}

fn open(place: &Place) -> File {
    upgrade(&Location::with_file(place.path(), owner())).unwrap();
    File::open_or_make(place.path(), &owner()).unwrap()
}

/// Each image opens with one of these contents, and takes a further commit.
fn check(images: Vec<Image>, allowed: &[&Records], name: &str) {
    for image in images {
        let place = Place::new(name);
        for (name, bytes) in image {
            let mut file = tom_host::new_private(&place.path().with_file_name(name)).unwrap();
            file.write_all(&bytes).unwrap();
        }
        let mut file = open(&place);
        let mut found = file.read().unwrap();
        assert!(allowed.contains(&&found), "{:?}", found.keys());
        found.insert([99; 17], kept(99, 1));
        file.write(&[([99; 17], Some(kept(99, 1)))].into()).unwrap();
        drop(file);
        assert!(open(&place).read().unwrap() == found);
    }
}

fn kept(number: u8, len: usize) -> Kept {
    Kept {
        version: 1,
        end: None,
        place: number.into(),
        since: UnixTime::from_secs(1),
        bytes: vec![number; len],
    }
}

/// A cut during the work leaves `before` or `after`, and a later one `after`.
fn survives<T>(
    disk: &mut Option<Disk>,
    before: &Records,
    after: &Records,
    name: &str,
    work: impl FnOnce() -> T,
) -> T {
    DISK.set(disk.take());
    let result = work();
    let disk = disk.insert(DISK.take().unwrap());
    check(std::mem::take(&mut disk.images), &[before, after], name);
    disk.cut();
    check(std::mem::take(&mut disk.images), &[after], name);
    result
}

#[test]
fn a_power_cut_loses_nothing_that_was_called_durable_and_tears_no_commit() {
    let (place, name) = (Place::new("power"), "power-left");
    let (disk, mut all) = (&mut Some(Disk::new(&place, 1)), Records::new());
    let mut random = Drbg::new(&Seed::new([1; 32]), "changes");
    let mut file = survives(disk, &all, &all, name, || open(&place));
    for step in 1..=24 {
        let mut change = |_| -> (Key, Change) {
            let number = below(&mut random, 12) as u8;
            let len = [0, 40, 700, 9_000][below(&mut random, 4)] + step;
            (
                [number; 17],
                (below(&mut random, 3) > 0).then(|| kept(number, len)),
            )
        };
        let changes: BTreeMap<Key, Change> = (0..=step % 7).map(&mut change).collect();
        let before = all.clone();
        all.retain(|key, _| !changes.contains_key(key));
        all.extend(
            changes
                .iter()
                .filter_map(|(key, change)| Some((*key, change.clone()?))),
        );
        survives(disk, &before, &all, name, || file.write(&changes).unwrap());
        if step % 8 == 3 {
            survives(disk, &all, &all, name, || {
                file.renew(UnixTime::from_secs(1)).unwrap()
            });
        } else if step % 8 == 6 {
            file = survives(disk, &all, &all, name, || {
                file.close();
                open(&place)
            });
        }
    }
}

#[test]
fn a_power_cut_during_an_upgrade_loses_nothing() {
    let place = Place::new("power-upgrade");
    let all = first_release(&place, b"a message");
    survives(
        &mut Some(Disk::new(&place, 2)),
        &all,
        &all,
        "power-upgrade-left",
        || open(&place),
    );
}

#[test]
fn a_power_cut_during_the_upgrade_of_a_log_loses_nothing() {
    let place = Place::new("power-log");
    let mut file = open(&place);
    let changes = [[7; 17], GENERATION].map(|key| (key, Some(kept(7, 8))));
    file.write(&changes.into()).unwrap();
    drop(file);
    as_layout_3(&place, Writer::Release0_7);
    let all = file::heads(&mut file::peek(place.path(), &owner()).unwrap()).unwrap();
    let disk = &mut Some(Disk::new(&place, 4));
    survives(disk, &all, &all, "power-log-left", || open(&place));
}
