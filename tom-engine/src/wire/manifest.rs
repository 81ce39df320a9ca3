//! Spec: files, "Contents".

use alloc::string::String;
use alloc::vec::Vec;
use core::ops::Range;

use super::{Reader, put_counted};

pub const MAX_LEN: usize = 4 << 20;
pub const MAX_SIZE: u64 = 1 << 44;
const MAX_PATH: usize = 1_024;

/// What an entry of a transfer is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum FileKind {
    /// A plain file.
    File = 0,
    /// A file that its owner may run.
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

#[must_use]
pub fn is_component(text: &str) -> bool {
    let is_barred = |c| is_hidden(c) || c == '/' || c == '\\';
    (1..=255).contains(&text.len()) && text != "." && text != ".." && !text.contains(is_barred)
}

/// Whether a character controls a terminal, or the direction of text.
pub(super) fn is_hidden(c: char) -> bool {
    c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

pub(crate) fn is_path(text: &str) -> bool {
    text.len() <= MAX_PATH && text.split('/').all(is_component)
}

impl Manifest {
    /// Spec FIL-1.
    #[must_use]
    pub fn parse(bytes: &[u8]) -> Option<Self> {
        let mut r = Some(Reader(bytes)).filter(|_| (1..=MAX_LEN).contains(&bytes.len()))?;
        let (mut entries, mut starts, mut sum) = (Vec::<Entry>::new(), Vec::new(), 0_u64);
        while !r.is_empty() {
            let (kind, size) = match (r.u8()?, r.u64()?) {
                (0, size) => (FileKind::File, size),
                (1, size) => (FileKind::Executable, size),
                (2, 0) => (FileKind::Folder, 0),
                _ => return None,
            };
            let path = str::from_utf8(r.counted()?)
                .ok()
                .filter(|path| is_path(path))?;
            let is_folder = |path| {
                entries
                    .binary_search_by(|entry| entry.path.as_str().cmp(path))
                    .is_ok_and(|at| entries[at].kind == FileKind::Folder)
            };
            let fits = match (entries.last(), path.rsplit_once('/')) {
                (None, None) => true,
                (Some(last), Some((parent, _))) => last.path.as_str() < path && is_folder(parent),
                _ => false,
            };
            starts.push(bytes.len() as u64 + sum);
            sum = sum
                .checked_add(size)
                .filter(|sum| fits && *sum <= MAX_SIZE)?;
            entries.push(Entry {
                kind,
                size,
                path: path.into(),
            });
        }
        starts.push(bytes.len() as u64 + sum);
        Some(Self { entries, starts })
    }

    /// The length of the contents.
    pub(crate) fn size(&self) -> u64 {
        self.starts[self.entries.len()]
    }

    pub(crate) fn files(&self) -> u32 {
        self.entries
            .iter()
            .filter(|entry| entry.kind != FileKind::Folder)
            .count() as u32
    }

    /// The entries within a range of the contents: the index of each, and which of its own bytes. One without bytes
    /// belongs to the byte that follows it, or to the last.
    pub(crate) fn within(&self, range: Range<u64>) -> impl Iterator<Item = (usize, Range<u64>)> {
        let first = self
            .starts
            .partition_point(|start| *start < range.start)
            .saturating_sub(1);
        let all = (first..self.entries.len()).map(|at| (at, self.starts[at], self.starts[at + 1]));
        all.take_while(move |(_, start, _)| *start < range.end || range.end == self.size())
            .filter(move |(_, start, end)| *start >= range.start || *end > range.start)
            .map(move |(at, start, end)| {
                (
                    at,
                    range.start.saturating_sub(start)..end.min(range.end) - start,
                )
            })
    }

    pub(crate) fn start_of(&self, entry: usize) -> u64 {
        self.starts[entry]
    }
}
