//! Temporary files for tests.

use std::fs;
use std::path::{Path, PathBuf};

use tom_host::beside;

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

    /// Replaces the store's two files with copies of themselves.
    pub(super) fn replace_with_copies(&self) {
        for path in ["", ".decisions"].map(|suffix| beside(&self.0, suffix)) {
            let copy = beside(&path, ".copy");
            if fs::copy(&path, &copy).is_ok() {
                fs::rename(copy, path).unwrap();
            }
        }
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

/// A file without the zeros at its end.
pub(super) fn log_in(path: &Path) -> Vec<u8> {
    let mut bytes = fs::read(path).unwrap();
    let last = bytes.iter().rposition(|byte| *byte != 0);
    bytes.truncate(last.map_or(0, |last| last + 1));
    bytes
}

pub(super) fn owner() -> crate::Address {
    crate::Identity::from_seed([1; 32]).address()
}
