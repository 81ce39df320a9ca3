//! Cuts the power at each sync of locking a folder, of changing its passphrase, and of undoing the lock.

use std::path::Path;

use super::super::super::cipher::Cipher;
use super::super::super::files::{Files, Location};
use super::super::super::log::head::{Head, VERSION};
use super::*;
use crate::Identity;
use crate::folder::{self, LockedIdentity, PassphraseKey, SEALED_FILES};

const TEXT: &str = "words that only the owner may read\n";
const MAIL: Key = [7; 17];
/// A block.
const DECISION: Key = [0x90; 17];

fn passphrase(number: u8) -> PassphraseKey {
    PassphraseKey::new([number; 16], &[number; 32])
}

fn dir(place: &Place) -> &Path {
    place.path().parent().unwrap()
}

fn open_store(place: &Place, identity: &Identity) -> Files {
    let location = Location::with_file(place.path(), identity.address());
    Files::open(&location).unwrap()
}

/// A folder with all files, as a node that is killed leaves it.
struct Used {
    place: Place,
    identity: Identity,
    identity_text: String,
}

impl Used {
    fn new(name: &str) -> Self {
        let place = Place::in_memory(name);
        let path = dir(&place).join("identity");
        let identity = Identity::load_or_create(&path).unwrap();
        let identity_text = fs::read_to_string(path).unwrap();
        for name in SEALED_FILES.into_iter().chain(["names.0123456789abcdef"]) {
            tom_host::replace(&dir(&place).join(name), TEXT).unwrap();
        }
        let mut records = [MAIL, DECISION].map(|key| (key, Some(kept(1, 9)))).into();
        open_store(&place, &identity).write(&mut records).unwrap();
        Self {
            place,
            identity,
            identity_text,
        }
    }

    /// Checks what each cut during the work leaves, and what one after it leaves. Those have to open with the last of
    /// the passphrases. `None` stands for a folder that is not locked.
    fn survives(&self, name: &str, passphrases: [Option<u8>; 2], work: impl FnOnce(&Path)) {
        DISK.set(Some(Disk::new(&self.place, 3)));
        work(dir(&self.place));
        let mut disk = DISK.take().unwrap();
        let during = std::mem::take(&mut disk.images);
        let found: BTreeSet<_> = during.iter().map(|image| self.check(image, name)).collect();
        assert_eq!(found, BTreeSet::from(passphrases));
        disk.cut();
        for image in &disk.images {
            assert_eq!(self.check(image, name), passphrases[1]);
        }
    }

    /// Opens an image as a command does, and returns the passphrase that it took.
    fn check(&self, image: &Image, name: &str) -> Option<u8> {
        let place = Place::in_memory(name);
        let dir = dir(&place);
        for (name, bytes) in image {
            let mut file = tom_host::new_private(&dir.join(name)).unwrap();
            file.write_all(bytes).unwrap();
        }
        let mut taken = None;
        if let Some(locked) = LockedIdentity::of(dir).unwrap() {
            let [number, ..] = locked.salt();
            let text = locked.open(&passphrase(number)).unwrap();
            assert_eq!(*text, self.identity_text);
            folder::import(dir).unwrap();
            folder::verify(dir).unwrap();
            self.assert_unreadable(&place);
            taken = Some(number);
        } else {
            let text = fs::read_to_string(dir.join("identity")).unwrap();
            assert_eq!(text, self.identity_text);
        }
        for name in SEALED_FILES {
            assert_eq!(folder::read_to_string(&dir.join(name)).unwrap(), TEXT);
        }
        let mut files = open_store(&place, &self.identity);
        assert_eq!(files.damage, []);
        let records = files.read().unwrap();
        for key in [MAIL, DECISION] {
            assert_eq!(records[&key].bytes, kept(1, 9).bytes);
        }
        taken
    }

    fn assert_unreadable(&self, place: &Place) {
        assert!(!place.holds(TEXT.as_bytes()));
        assert!(!place.holds(self.identity_text.trim().as_bytes()));
        // Whoever has the folder can try its key file, and the address.
        let key_file = fs::read(place.keys()).unwrap();
        let mut known: Vec<[u8; 32]> = key_file.as_rchunks().1.to_vec();
        known.push(*self.identity.address().as_bytes());
        for entry in fs::read_dir(dir(place)).unwrap() {
            let path = entry.unwrap().path();
            if let Ok(head) = Head::read(&super::super::open_to_read(&path).unwrap()) {
                let opens = known.iter().any(|key| Cipher::id_of(key) == head.key);
                assert!(!opens, "{}", path.display());
            }
        }
    }
}

// Covers: DRV-41
#[test]
fn a_power_cut_while_a_folder_is_locked_leaves_it_usable() {
    let used = Used::new("lock");
    used.survives("lock-left", [None, Some(1)], |dir| {
        folder::lock(dir, &passphrase(1)).unwrap();
    });
    used.assert_unreadable(&used.place);
}

// Covers: DRV-41
#[test]
fn a_power_cut_while_the_passphrase_changes_leaves_the_old_or_the_new_one() {
    let used = Used::new("change");
    folder::lock(dir(&used.place), &passphrase(1)).unwrap();
    used.survives("change-left", [Some(1), Some(2)], |dir| {
        folder::change_passphrase(dir, &passphrase(1), &passphrase(2)).unwrap();
    });
}

// Covers: DRV-41
#[test]
fn a_power_cut_while_a_lock_is_undone_leaves_the_folder_usable() {
    let used = Used::new("undo");
    folder::lock(dir(&used.place), &passphrase(1)).unwrap();
    used.survives("undo-left", [Some(1), None], |dir| {
        folder::undo(dir, &passphrase(1)).unwrap();
    });
}

#[test]
fn locking_leaves_nothing_of_a_store_that_the_first_release_wrote_in_the_clear() {
    let place = Place::in_memory("lock-first");
    let seed = "01".repeat(32);
    let identity = format!("tom-identity-1 {seed}\n");
    tom_host::replace(&dir(&place).join("identity"), &identity).unwrap();
    first_release(&place, TEXT.as_bytes());
    assert!(place.holds(TEXT.as_bytes()));
    folder::lock(dir(&place), &passphrase(1)).unwrap();
    assert!(!place.holds(TEXT.as_bytes()));
    assert_eq!(open(&place).log.head.version, VERSION);
}

#[test]
fn a_locked_store_with_a_bad_byte_in_its_key_or_head_is_repaired() {
    let used = Used::new("lock-repair");
    folder::lock(dir(&used.place), &passphrase(1)).unwrap();
    for path in [used.place.keys(), used.place.path().into()] {
        let mut bytes = fs::read(&path).unwrap();
        // The key that is in use may be either, and the head has the owner here.
        bytes[20] ^= 1;
        bytes[60] ^= 1;
        fs::write(&path, bytes).unwrap();
        let records = open_store(&used.place, &used.identity).read().unwrap();
        assert!(records.contains_key(&MAIL));
        used.assert_unreadable(&used.place);
    }
}
