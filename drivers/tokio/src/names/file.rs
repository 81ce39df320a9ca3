//! The text of the file `names`. It is read only when it has changed, and one more line costs the same at any size.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::folder::{self, Turn};

/// A write within one page reaches readers and the disk whole, or not at all.
const PAGE_BYTES: u64 = 4_096;

#[derive(Clone, Debug)]
pub(super) struct File {
    pub(super) path: PathBuf,
    text: String,
    /// `None` if there was no file.
    stamp: Option<Stamp>,
    /// This process has written the file's end, so that is no remnant of a crash.
    has_own_end: bool,
}

/// What changes whenever the file is edited or replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Stamp {
    len: u64,
    modified: Option<SystemTime>,
    /// Its inode, and when that was changed. Unlike `modified`, no program can set this time back.
    #[cfg(unix)]
    inode: (u64, i64, i64),
}

impl Stamp {
    fn of(path: &Path) -> Option<Self> {
        #[cfg(unix)]
        use std::os::unix::fs::MetadataExt;

        let about = fs::metadata(path).ok()?;
        Some(Self {
            len: about.len(),
            modified: about.modified().ok(),
            #[cfg(unix)]
            inode: (about.ino(), about.ctime(), about.ctime_nsec()),
        })
    }
}

impl File {
    /// A missing file counts as empty.
    pub(super) fn read(path: PathBuf) -> io::Result<Self> {
        // Taken first, so that a change in between shows at the next look.
        let stamp = Stamp::of(&path);
        let text = match folder::read_to_string(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => String::new(),
            text => text?,
        };
        // A power cut may leave zeros in place of an appended line.
        let text = text.trim_end_matches('\0');
        Ok(Self {
            text: text.into(),
            path,
            stamp,
            has_own_end: false,
        })
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// Whether nobody else has changed it.
    pub(super) fn is_current(&self) -> bool {
        Stamp::of(&self.path) == self.stamp
    }

    pub(super) fn replace(&mut self, text: String, _: &Turn) -> io::Result<()> {
        folder::replace(&self.path, &text)?;
        self.text = text;
        self.note_written();
        Ok(())
    }

    /// Adds a line. If that could leave a part of it behind, the whole file is replaced.
    pub(super) fn append(&mut self, line: &str, turn: &Turn) -> io::Result<()> {
        let encoded = folder::encode(&self.path, line)?;
        let len = self.stamp.map_or(0, |stamp| stamp.len);
        let fits_page = len % PAGE_BYTES + encoded.len() as u64 <= PAGE_BYTES;
        if !self.has_own_end || !fits_page {
            let lines = self.text.lines().flat_map(|old| [old, "\n"]);
            return self.replace(lines.chain([line]).collect(), turn);
        }
        let mut file = OpenOptions::new().append(true).open(&self.path)?;
        let written = file.write_all(encoded.as_bytes());
        if let Err(error) = written.and_then(|()| tom_host::sync_all(&file)) {
            let _the_next_read_shows_what_is_left = file.set_len(len);
            return Err(error);
        }
        self.text += line;
        self.note_written();
        Ok(())
    }

    fn note_written(&mut self) {
        self.stamp = Stamp::of(&self.path);
        self.has_own_end = true;
    }
}
