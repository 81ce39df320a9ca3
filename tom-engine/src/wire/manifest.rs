//! The list of the files and folders in a transfer. Spec: files, "Contents".

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::{Reader, put_counted};

// The limits of spec FIL-1, in bytes: of a manifest, of all its files, of a path, and of one of its components.
pub const MAX_LEN: usize = 4 << 20;
pub const MAX_SIZE: u64 = 1 << 44;
const MAX_PATH: usize = 1_024;
pub(crate) const MAX_COMPONENT: usize = 255;

/// The kind of an entry in a file transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileKind {
    /// A plain file.
    File = 0,
    /// A file that its owner may execute.
    Executable = 1,
    /// A folder.
    Folder = 2,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    pub kind: FileKind,
    pub size: u64,
    pub path: String,
}

impl Entry {
    fn read(reader: &mut Reader<'_>) -> Option<Self> {
        let kind = match reader.u8()? {
            0 => FileKind::File,
            1 => FileKind::Executable,
            2 => FileKind::Folder,
            _ => return None,
        };
        let size = reader.u64()?;
        if kind == FileKind::Folder && size != 0 {
            return None;
        }
        let path = str::from_utf8(reader.counted()?).ok()?;
        if !is_path(path) {
            return None;
        }
        let path = path.into();
        Some(Self { kind, size, path })
    }

    /// Whether it may come next: the first entry is the top, and each other lies in an earlier folder. Spec FIL-1.
    fn may_follow(&self, earlier: &[Self]) -> bool {
        let Some((parent, _name)) = self.path.rsplit_once('/') else {
            return earlier.is_empty();
        };
        let is_ascending = earlier.last().is_some_and(|last| last.path < self.path);
        let parent_at = earlier.binary_search_by(|entry| entry.path.as_str().cmp(parent));
        is_ascending && parent_at.is_ok_and(|at| earlier[at].kind == FileKind::Folder)
    }

    /// Appends its bytes.
    pub fn write(&self, out: &mut Vec<u8>) {
        out.push(self.kind as u8);
        out.extend(self.size.to_le_bytes());
        put_counted(out, self.path.as_bytes());
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Manifest {
    pub entries: Vec<Entry>,
    /// Where in the contents each entry begins, and where the last one ends.
    starts: Vec<u64>,
}

/// Whether a text may be the name of a file or a folder. Spec FIL-1.
#[must_use]
pub fn is_component(text: &str) -> bool {
    let is_barred = |character| is_hidden(character) || matches!(character, '/' | '\\');
    (1..=MAX_COMPONENT).contains(&text.len())
        && text != "."
        && text != ".."
        && !text.contains(is_barred)
}

/// Whether a character controls a terminal, or the direction of text.
pub(crate) fn is_hidden(character: char) -> bool {
    let embeds_or_overrides = matches!(character, '\u{202a}'..='\u{202e}');
    let isolates = matches!(character, '\u{2066}'..='\u{2069}');
    character.is_control() || embeds_or_overrides || isolates
}

pub(crate) fn is_path(text: &str) -> bool {
    text.len() <= MAX_PATH && text.split('/').all(is_component)
}

impl Manifest {
    /// Spec FIL-1.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        if !(1..=MAX_LEN).contains(&bytes.len()) {
            return None;
        }
        // The contents begin with the manifest itself.
        let manifest_len = bytes.len() as u64;
        let mut reader = Reader(bytes);
        let mut entries = Vec::new();
        let mut starts = Vec::new();
        let mut files_size = 0_u64;
        while !reader.is_empty() {
            let entry = Entry::read(&mut reader)?;
            starts.push(manifest_len + files_size);
            files_size = files_size.checked_add(entry.size)?;
            if files_size > MAX_SIZE || !entry.may_follow(&entries) {
                return None;
            }
            entries.push(entry);
        }
        starts.push(manifest_len + files_size);
        Some(Self { entries, starts })
    }

    /// The length of the contents.
    pub(crate) fn size(&self) -> u64 {
        self.starts[self.entries.len()]
    }

    /// How many of its entries are no folders.
    pub(crate) fn files(&self) -> u32 {
        let entries = self.entries.iter();
        entries
            .filter(|entry| entry.kind != FileKind::Folder)
            .count() as u32
    }

    /// The entries within a range of the contents: the index of each, and which of its own bytes. One without bytes
    /// belongs to the byte that follows it, or to the last.
    pub(crate) fn within(&self, range: Range<u64>) -> impl Iterator<Item = (usize, Range<u64>)> {
        let Range { start, end } = range;
        // The last entry that begins before the range may reach into it.
        let begun_before = self
            .starts
            .partition_point(|entry_start| *entry_start < start);
        let first = begun_before.saturating_sub(1);
        let has_last_byte = end == self.size();
        (first..self.entries.len())
            .take_while(move |entry| self.start_of(*entry) < end || has_last_byte)
            .filter(move |entry| self.start_of(*entry) >= start || self.end_of(*entry) > start)
            .map(move |entry| {
                let own_start = start.saturating_sub(self.start_of(entry));
                let own_end = self.end_of(entry).min(end) - self.start_of(entry);
                (entry, own_start..own_end)
            })
    }

    fn end_of(&self, entry: usize) -> u64 {
        self.starts[entry + 1]
    }

    /// Where in the contents an entry begins.
    pub(crate) fn start_of(&self, entry: usize) -> u64 {
        self.starts[entry]
    }
}
