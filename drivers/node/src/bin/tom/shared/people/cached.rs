//! What a file of the data folder holds, parsed only when it has changed. Commands look people up for each message.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::SystemTime;

/// What changes whenever a file is edited or replaced.
#[derive(PartialEq, Eq)]
struct Stamp {
    path: PathBuf,
    len: u64,
    modified: Option<SystemTime>,
    #[cfg(unix)]
    inode: u64,
}

impl Stamp {
    fn of(path: &Path) -> Option<Self> {
        let about = path.metadata().ok()?;
        Some(Self {
            path: path.into(),
            len: about.len(),
            modified: about.modified().ok(),
            #[cfg(unix)]
            inode: std::os::unix::fs::MetadataExt::ino(&about),
        })
    }
}

pub(super) struct Cached<T>(Mutex<Option<(Stamp, Arc<T>)>>);

impl<T> Cached<T> {
    pub(super) const fn new() -> Self {
        Self(Mutex::new(None))
    }

    /// What `read` makes of the file at `path`, or has made of it as it is now.
    pub(super) fn get(
        &self,
        path: &Path,
        read: impl FnOnce() -> anyhow::Result<T>,
    ) -> anyhow::Result<Arc<T>> {
        let mut last = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        // Taken first, so that a change during the reading shows at the next look.
        let stamp = Stamp::of(path);
        if let Some((known, contents)) = &*last
            && stamp.as_ref() == Some(known)
        {
            return Ok(contents.clone());
        }
        let contents = Arc::new(read()?);
        *last = stamp.map(|stamp| (stamp, contents.clone()));
        Ok(contents)
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_file_is_parsed_once_for_each_change() {
        let path = std::env::temp_dir().join(format!("tom-cached-{}", std::process::id()));
        let cached = Cached::new();
        let mut reads = 0;
        for text in ["Ann", "Ben", "Ben and Cat"] {
            tom_host::replace(&path, text).unwrap();
            for _ in 0..10 {
                let read = || {
                    reads += 1;
                    Ok(fs::read_to_string(&path)?)
                };
                assert_eq!(*cached.get(&path, read).unwrap(), text);
            }
        }
        assert_eq!(reads, 3);
        fs::remove_file(&path).unwrap();
        assert!(
            cached
                .get(&path, || Ok(fs::read_to_string(&path)?))
                .is_err()
        );
    }
}
