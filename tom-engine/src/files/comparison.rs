//! Whether a path holds the contents of a transfer already. Spec FIL-12.
//!
//! A node may be killed after the last rename and before any record tells of it. Only the bytes can then show that the
//! name is taken by the transfer itself.

use alloc::{format, vec, vec::Vec};

use super::Contents;
use super::listing::Listing;
use super::source::Source;
use crate::output::{FileAnswer, FileStep};
use crate::wire::tree;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    Open,
    /// They are there, and durable.
    Same,
    Other,
}

/// It hashes the path as a sender would.
#[derive(Debug, Default)]
pub(super) struct Comparison(Source);

impl Comparison {
    pub(super) fn next_steps(&mut self, path: &str, contents: &Contents) -> Vec<FileStep> {
        let Self(source) = self;
        let Some(listing) = &source.listing else {
            return vec![FileStep::Scan(path.into())];
        };
        if !source.is_hashed(contents.shape()) {
            let reads = source.next_reads(path, contents.shape(), None, 0);
            return reads.unwrap_or_default();
        }
        let mut steps = Vec::new();
        for entry in &listing.manifest.entries {
            let inner = &entry.path[contents.name.len()..];
            steps.push(FileStep::Sync(format!("{path}{inner}")));
        }
        steps
    }

    pub(super) fn take_answer(&mut self, answer: FileAnswer, contents: &Contents) -> Verdict {
        let Self(source) = self;
        let shape = contents.shape();
        if source.is_hashed(shape) {
            return Verdict::Same;
        }
        let may_be_same = if source.listing.is_none() {
            source.listing = Listing::new(&contents.name, answer.found, Vec::new()).ok();
            let listing = source.listing.as_ref();
            listing.is_some_and(|listing| contents.agrees_with(&listing.manifest))
        } else {
            source.take_read(shape, answer.bytes, None).is_ok()
                && (!source.is_hashed(shape) || tree::root(&source.roots) == contents.root)
        };
        if may_be_same {
            Verdict::Open
        } else {
            Verdict::Other
        }
    }
}
