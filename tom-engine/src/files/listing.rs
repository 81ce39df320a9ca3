//! What a sender's scan has found, and where each byte of the contents comes from. Spec: files, "Contents".

use alloc::string::String;
use alloc::{format, vec::Vec};
use core::ops::Range;

use super::{FileKind, FileStep, Found};
use crate::sorted::sort_by;
use crate::wire::manifest::{Entry, MAX_SIZE, Manifest, is_path};
use crate::wire::{Hash, hash};

#[derive(Debug)]
pub(super) struct Listing {
    pub(super) bytes: Vec<u8>,
    pub(super) manifest: Manifest,
    versions: Vec<u64>,
}

impl Listing {
    pub(super) fn new(name: &str, mut found: Vec<Found>) -> Result<Self, String> {
        sort_by(&mut found, |one, other| one.path.cmp(&other.path));
        let mut bytes = Vec::new();
        for Found {
            path, kind, size, ..
        } in &found
        {
            let path = format!("{name}{path}");
            if !is_path(&path) {
                return Err(format!(
                    "`{}` is too long or has a character that cannot be sent; rename it",
                    path.escape_debug()
                ));
            }
            Entry {
                kind: *kind,
                size: *size,
                path,
            }
            .write(&mut bytes);
        }
        let manifest = Manifest::parse(&bytes)
            .filter(|manifest| manifest.size() <= MAX_SIZE)
            .ok_or("the folder has too many files or bytes; send it in parts, or as an archive")?;
        let versions = found
            .iter()
            .map(|found| {
                if found.kind == FileKind::Folder {
                    0
                } else {
                    found.version
                }
            })
            .collect();
        Ok(Self {
            bytes,
            manifest,
            versions,
        })
    }

    pub(super) fn fingerprint(&self) -> Hash {
        hash(&[
            &self.bytes,
            &self
                .versions
                .iter()
                .flat_map(|version| version.to_le_bytes())
                .collect::<Vec<_>>(),
        ])
    }

    pub(super) fn reads(&self, path: &str, range: Range<u64>) -> Vec<FileStep> {
        let name = self.manifest.entries[0].path.len();
        let parts = self
            .manifest
            .within(range)
            .filter(|(_, part)| !part.is_empty());
        let read = |(at, part): (usize, Range<u64>)| {
            let Entry {
                kind,
                size,
                path: inner,
            } = &self.manifest.entries[at];
            let file = Found::new(
                format!("{path}{}", &inner[name..]),
                *kind,
                *size,
                self.versions[at],
            );
            FileStep::Read {
                file,
                offset: part.start,
                len: (part.end - part.start) as usize,
            }
        };
        parts.map(read).collect()
    }

    /// Puts the manifest's part of a range before what the files have given.
    pub(super) fn complete(&self, range: Range<u64>, read: Vec<u8>) -> Option<Vec<u8>> {
        let within = |at: u64| at.min(self.bytes.len() as u64) as usize;
        let head = &self.bytes[within(range.start)..within(range.end)];
        let bytes = if head.is_empty() {
            read
        } else {
            [head, &read].concat()
        };
        (bytes.len() as u64 == range.end - range.start).then_some(bytes)
    }
}
