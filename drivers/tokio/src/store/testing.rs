//! Temporary files for tests.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use redb::{Database, TableDefinition};
use tom_core::time::UnixTime;
use tom_host::beside;

use super::record::{Kept, Key};

/// A file in a directory of its own, which is removed on drop.
pub(crate) struct Place(PathBuf);

impl Place {
    pub(crate) fn new(name: &str) -> Self {
        Self::under(&std::env::temp_dir(), name)
    }

    /// For a test that syncs thousands of times.
    pub(super) fn in_memory(name: &str) -> Self {
        match Path::new("/dev/shm") {
            memory if memory.is_dir() => Self::under(memory, name),
            _ => Self::new(name),
        }
    }

    fn under(parent: &Path, name: &str) -> Self {
        let dir = parent.join(format!("tom-store-{}-{name}", std::process::id()));
        let _ = fs::remove_dir_all(&dir);
        fs::create_dir_all(&dir).unwrap();
        Self(dir.join("store"))
    }

    /// A copy of everything in the directory, as a process that is killed now leaves it.
    pub(super) fn copy(&self, name: &str) -> Self {
        let copy = Self::new(name);
        for file in fs::read_dir(self.0.parent().unwrap()).unwrap() {
            let file = file.unwrap();
            fs::copy(file.path(), copy.0.with_file_name(file.file_name())).unwrap();
        }
        copy
    }

    pub(crate) fn path(&self) -> &Path {
        &self.0
    }

    pub(super) fn keys(&self) -> PathBuf {
        beside(&self.0, ".key")
    }

    /// Whether these bytes occur anywhere in a file of the directory.
    pub(super) fn holds(&self, bytes: &[u8]) -> bool {
        let files = fs::read_dir(self.0.parent().unwrap()).unwrap();
        let mut files = files.map(|file| fs::read(file.unwrap().path()).unwrap());
        files.any(|file| file.windows(bytes.len()).any(|it| it == bytes))
    }

    pub(super) fn about(&self) -> fs::Metadata {
        fs::metadata(&self.0).unwrap()
    }

    #[cfg(unix)]
    pub(super) fn set_mode(&self, mode: u32) {
        let rights = std::os::unix::fs::PermissionsExt::from_mode(mode);
        fs::set_permissions(&self.0, rights).unwrap();
    }

    #[cfg(not(unix))]
    pub(super) fn set_mode(&self, _mode: u32) {}
}

impl Drop for Place {
    fn drop(&mut self) {
        let _ = self.0.parent().map(fs::remove_dir_all);
    }
}

pub(super) fn owner() -> crate::Address {
    crate::Identity::from_seed([1; 32]).address()
}

/// A store as the first release wrote it.
pub(super) fn first_release(place: &Place, secret: &[u8]) -> BTreeMap<Key, Kept> {
    let about = TableDefinition::<&str, &[u8]>::new("tom-store");
    let records = TableDefinition::<&[u8], (u32, u64, u64, u64, &[u8])>::new("records");
    let ends = TableDefinition::<(u64, &[u8]), ()>::new("ends");
    let database = Database::create(place.path()).unwrap();
    let write = database.begin_write().unwrap();
    {
        let mut about = write.open_table(about).unwrap();
        about
            .insert("version", 1_u64.to_le_bytes().as_slice())
            .unwrap();
        about
            .insert("owner", owner().as_bytes().as_slice())
            .unwrap();
        let mut records = write.open_table(records).unwrap();
        let key = [7; 17];
        records
            .insert(key.as_slice(), (3, 2_000_000_000, 5, 1_005, secret))
            .unwrap();
        let mut ends = write.open_table(ends).unwrap();
        ends.insert((2_000_000_000, key.as_slice()), ()).unwrap();
    }
    write.commit().unwrap();
    drop(database);
    place.set_mode(0o600);
    let kept = Kept {
        version: 3,
        end: Some(UnixTime::from_secs(2_000_000_000)),
        place: 5,
        since: UnixTime::from_secs(1_005),
        bytes: secret.to_vec(),
    };
    BTreeMap::from([([7; 17], kept)])
}
