//! The bytes of a simulated file, and what a power cut leaves of them.

use tom_core::entropy::Drbg;

use crate::store::original::Mark;

/// A disk writes so many bytes whole or not at all.
pub(super) const SECTOR: usize = 512;

#[derive(Clone)]
pub(super) struct Contents {
    pub(super) mark: Mark,
    pub(super) bytes: Vec<u8>,
    synced_len: usize,
    /// What has been overwritten or cut off since the last sync, oldest first. A copy for each sync would cost more
    /// than the store itself.
    replaced: Vec<(usize, Vec<u8>)>,
}

impl Contents {
    /// They count as durable.
    pub(super) const fn new(mark: Mark, bytes: Vec<u8>) -> Self {
        Self {
            mark,
            synced_len: bytes.len(),
            bytes,
            replaced: Vec::new(),
        }
    }

    fn remember(&mut self, from: usize, to: usize) {
        let to = to.min(self.synced_len).min(self.bytes.len());
        if from < to {
            self.replaced.push((from, self.bytes[from..to].into()));
        }
    }

    pub(super) fn write(&mut self, at: usize, bytes: &[u8]) {
        if bytes.is_empty() {
            return;
        }
        let end = at + bytes.len();
        self.remember(at, end);
        if self.bytes.len() < end {
            self.set_len(end);
        }
        self.bytes[at..end].copy_from_slice(bytes);
    }

    pub(super) fn set_len(&mut self, len: usize) {
        self.remember(len, usize::MAX);
        // `resize` takes a call for each byte, unless it is optimised.
        let missing = len.saturating_sub(self.bytes.len());
        self.bytes.extend_from_slice(&vec![0; missing]);
        self.bytes.truncate(len);
    }

    pub(super) fn sync(&mut self) {
        self.synced_len = self.bytes.len();
        self.replaced.clear();
    }

    pub(super) fn after_power_cut(&self, random: &mut Drbg) -> Self {
        let mut durable = self.bytes.clone();
        durable.resize(self.synced_len, 0);
        for (at, old) in self.replaced.iter().rev() {
            durable[*at..*at + old.len()].copy_from_slice(old);
        }
        Self::new(self.mark, tear(durable, &self.bytes, random))
    }
}

/// Of what was written since a file's last sync, each sector is there or not, and the file has any length in between.
pub(in crate::store) fn tear(durable: Vec<u8>, written: &[u8], random: &mut Drbg) -> Vec<u8> {
    let mut below = |bound: usize| random.below(bound as u64) as usize;
    let between = durable.len() + below(written.len().abs_diff(durable.len()) + 1);
    let between = between.next_multiple_of(SECTOR).min(written.len());
    let len = [durable.len(), between, written.len(), written.len()][below(4)];
    let mut left = durable;
    left.resize(len, 0);
    let losses = [0, 1, 8, 16][below(4)];
    for (old, new) in left.chunks_mut(SECTOR).zip(written.chunks(SECTOR)) {
        if below(16) >= losses {
            let len = old.len().min(new.len());
            old[..len].copy_from_slice(&new[..len]);
        }
    }
    left
}
