//! What an offer says of a file or a folder. Spec: files, "Contents".

use alloc::string::String;

use super::TransferNumber;
use crate::output::FileError;
use crate::wire::Hash;
use crate::wire::manifest::Manifest;
use crate::wire::notice::Notice;
use crate::wire::tree::Shape;

/// Names the contents of a transfer: its manifest, followed by the bytes of its files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Contents {
    /// Zero until it is known.
    pub(super) root: Hash,
    /// With the manifest.
    pub(super) size: u64,
    pub(super) manifest_len: u32,
    pub(super) files: u32,
    pub(super) name: String,
}

impl Contents {
    pub(crate) const fn size(&self) -> u64 {
        self.size
    }

    /// What a notice offers, or the body of a post.
    pub(crate) fn offered_in(bytes: &[u8]) -> Option<Self> {
        match Notice::parse(bytes)? {
            Notice::Offer {
                root,
                size,
                manifest,
                files,
                name,
                ..
            } => Some(Self {
                root,
                size,
                manifest_len: manifest,
                files,
                name: name.into(),
            }),
            Notice::Done { .. } | Notice::Cancel { .. } | Notice::Stopped { .. } => None,
        }
    }

    pub(super) fn offer(&self, number: TransferNumber) -> Notice<'_> {
        Notice::Offer {
            transfer: number,
            root: self.root,
            size: self.size,
            manifest: self.manifest_len,
            files: self.files,
            name: &self.name,
        }
    }

    pub(super) const fn shape(&self) -> Shape {
        Shape { size: self.size }
    }

    /// Spec FIL-6.
    pub(super) fn agrees_with(&self, manifest: &Manifest) -> bool {
        manifest.size() == self.size
            && manifest.files() == self.files
            && manifest.entries[0].path == self.name
    }

    /// Takes what a sender has found at its path. If a post has named the contents before, they have to be the same.
    pub(super) fn settle(&mut self, found: Self) -> Result<(), FileError> {
        let is_known = self.root != Hash::default();
        if is_known && *self != found {
            return Err(FileError::Changed);
        }
        *self = found;
        Ok(())
    }
}
