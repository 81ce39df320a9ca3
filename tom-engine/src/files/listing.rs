//! What a sender's scan has found, and where each byte of the contents comes from. Spec: files, "Contents".

use alloc::string::String;
use alloc::{format, vec::Vec};
use core::ops::Range;

use super::attributes::Attributes;
use crate::output::{FileError, FileKind, FileStep, Found};
use crate::sorted::sort_by;
use crate::wire::manifest::{Entry, MAX_SIZE, Manifest, is_hidden, is_path};
use crate::wire::{Hash, hash};

/// macOS keeps a folder's icon in a hidden file of this name, which has no bytes of its own. It is never sent.
const FOLDER_ICON: &str = "Icon\r";

/// The text with an escape for each character that controls a terminal.
pub(super) fn escaped(text: &str) -> String {
    let mut shown = String::new();
    for character in text.chars() {
        if is_hidden(character) {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    shown
}

#[derive(Debug)]
pub(super) struct Listing {
    /// The first bytes of the contents.
    pub(super) manifest_bytes: Vec<u8>,
    pub(super) manifest: Manifest,
    /// Those of all entries, as they follow the last piece.
    pub(super) attributes: Vec<u8>,
    /// What it has left out, for people.
    pub(super) unsendable: Vec<String>,
    /// The [version](Found::version) of each entry.
    versions: Vec<u64>,
}

impl Listing {
    /// Lists what was found below the name that is offered. The driver has left out `unsendable` already. The error is
    /// for people.
    pub(super) fn new(
        name: &str,
        mut found: Vec<Found>,
        mut unsendable: Vec<String>,
    ) -> Result<Self, String> {
        // A manifest's paths ascend. Spec FIL-1.
        sort_by(&mut found, |one, other| one.path.cmp(&other.path));
        let mut manifest_bytes = Vec::new();
        let mut attributes = Vec::new();
        let mut versions = Vec::with_capacity(found.len());
        for file in &found {
            let entry = Entry {
                kind: file.kind,
                size: file.size,
                path: format!("{name}{}", file.path),
            };
            if !is_path(&entry.path) {
                let (parent, last) = entry.path.rsplit_once('/').unwrap_or_default();
                // What is in a folder that cannot be sent needs no line of its own.
                if is_path(parent) && last != FOLDER_ICON {
                    unsendable.push(format!(
                        "`{}` is too long or has a character that cannot be sent",
                        escaped(&entry.path)
                    ));
                }
                continue;
            }
            Attributes::of(file).write(&mut attributes);
            entry.write(&mut manifest_bytes);
            // The manifest itself shows what is in a folder, so the folder's time does not count.
            let is_folder = file.kind == FileKind::Folder;
            versions.push(if is_folder { 0 } else { file.version });
        }
        match Manifest::parse(&manifest_bytes) {
            Some(manifest) if manifest.size() <= MAX_SIZE => Ok(Self {
                manifest_bytes,
                manifest,
                attributes,
                unsendable,
                versions,
            }),
            Some(_) | None => Err(
                "the folder has too many files or bytes; send it in parts, or as an archive".into(),
            ),
        }
    }

    /// It changes with the name, the size or the version of any file.
    pub(super) fn fingerprint(&self) -> Hash {
        let mut versions = Vec::new();
        for version in &self.versions {
            versions.extend_from_slice(&version.to_le_bytes());
        }
        hash(&[&self.manifest_bytes, &versions])
    }

    /// The steps that read the files' part of a range of the contents. `scanned` is the path that the user has sent.
    pub(super) fn reads(&self, scanned: &str, range: Range<u64>) -> Vec<FileStep> {
        // Each path in the manifest begins with the name in which `scanned` ends.
        let name_len = self.manifest.entries[0].path.len();
        let mut steps = Vec::new();
        for (index, part) in self.manifest.within(range) {
            if part.is_empty() {
                continue;
            }
            let entry = &self.manifest.entries[index];
            let path = format!("{scanned}{}", &entry.path[name_len..]);
            steps.push(FileStep::Read {
                file: Found::new(path, entry.kind, entry.size, self.versions[index]),
                offset: part.start,
                len: (part.end - part.start) as usize,
            });
        }
        steps
    }

    /// The bytes of a range of the contents: the manifest's part of it, and then what [`reads`](Self::reads) has given.
    pub(super) fn complete(&self, range: Range<u64>, read: Vec<u8>) -> Result<Vec<u8>, FileError> {
        let manifest_len = self.manifest_bytes.len() as u64;
        let start = range.start.min(manifest_len) as usize;
        let end = range.end.min(manifest_len) as usize;
        let bytes = match &self.manifest_bytes[start..end] {
            [] => read,
            head => [head, &read].concat(),
        };
        if bytes.len() as u64 != range.end - range.start {
            return Err(FileError::Changed);
        }
        Ok(bytes)
    }
}
