//! The room that a log keeps: zeros after its end for removing its messages, and free space for writing it anew.
//! Spec DRV-51.

use std::io;

use super::super::disk;
use super::super::mail::Mail;
use super::super::record::{Key, REMOVAL_LEN};
use super::{Log, block};
use crate::flavour::ROUTER;

/// A commit that removes one record. A router keeps no zeros: its flash takes new room for each write anyway.
const RESERVE_PER_MESSAGE: u64 = if ROUTER {
    0
} else {
    (block::FRAMING + REMOVAL_LEN) as u64
};
/// Zeros beyond the reserve. On a full disk they take the small changes of a start or a recall.
const SPARE: u64 = 16 << 10;
/// The most zeros that are written ahead of a busy log.
const AHEAD: u64 = if ROUTER { 0 } else { 256 << 10 };
const PAGE: u64 = 4 << 10;
const ZEROS: [u8; PAGE as usize] = [0; PAGE as usize];

/// What the records of a log take.
#[derive(Clone, Copy, Default)]
pub(super) struct Usage {
    pub(super) bytes: u64,
    own_messages: u64,
    received_messages: u64,
}

impl Usage {
    /// Enters a change of a record's size. `None` stands for no record.
    pub(super) fn change(&mut self, key: &Key, old: Option<u64>, new: Option<u64>) {
        self.bytes = self.bytes + new.unwrap_or(0) - old.unwrap_or(0);
        let count = match Mail::of(key) {
            Some(Mail::Own) => &mut self.own_messages,
            Some(Mail::Received) => &mut self.received_messages,
            None => return,
        };
        *count = *count + u64::from(new.is_some()) - u64::from(old.is_some());
    }

    /// The zeros in which each message can be removed by a commit of its own.
    pub(super) const fn reserve(self) -> u64 {
        (self.own_messages + self.received_messages) * RESERVE_PER_MESSAGE
    }

    /// The room that a renewal needs.
    pub(super) const fn renewed_len(self) -> u64 {
        block::sealed_len(self.bytes) + self.reserve()
    }

    /// The free bytes that a commit has to leave. Only a renewal frees space, and it needs some. Own messages and
    /// held envelopes are refused first, and received ones next, so that there is room for the records that let the
    /// others leave.
    ///
    /// For those records, `removed` bytes count as free: a new key has many waiting messages written again at once.
    fn margin_after(self, before: Self, removed: u64, has_new: bool) -> u64 {
        let len = self.renewed_len();
        if self.bytes <= before.bytes {
            0
        } else if has_new {
            len + len / 2
        } else if self.received_messages > before.received_messages {
            len + len * 3 / 8
        } else {
            len.saturating_sub(removed) + len / 4
        }
    }
}

pub(super) fn no_room() -> io::Error {
    let why = "the store leaves room to write its records anew";
    io::Error::new(io::ErrorKind::StorageFull, why)
}

impl Log {
    pub(super) fn measure_free(&mut self) {
        self.free = self.file.free().unwrap_or(u64::MAX);
    }

    /// Its own bytes and the free ones.
    pub(in crate::store) fn room(&mut self) -> u64 {
        self.measure_free();
        self.free.saturating_add(self.zeroed)
    }

    /// Refuses a commit with so many bytes of changes, or returns the zeros that have to follow it. `has_new` says
    /// whether it adds [new mail](Mail::is_new).
    pub(super) fn check_room(
        &mut self,
        bytes: u64,
        after: Usage,
        has_new: impl Fn(&Self) -> bool,
    ) -> io::Result<u64> {
        self.measure_free();
        let needed = block::sealed_len(bytes) + after.reserve();
        // The reserve is there for this commit. In a store that has none yet, it may fit all the same.
        if needed <= self.usage.reserve() {
            return Ok(0);
        }
        let growth = (self.len + needed).saturating_sub(self.zeroed);
        let removed = (self.len + bytes).saturating_sub(after.bytes);
        let left = self.free.checked_sub(growth);
        // Only a commit that is short of room is looked into.
        let margin = |has_new| after.margin_after(self.usage, removed, has_new);
        let left = left.filter(|left| *left >= margin(true) || *left >= margin(has_new(self)));
        self.free = left.ok_or_else(no_room)?;
        Ok(after.reserve())
    }

    /// Writes the zeros that follow a commit, and returns where they end.
    ///
    /// A sync costs less than half if the file need not grow. So there are more of them, in proportion to what was
    /// appended since the log was opened.
    pub(super) fn zero_after(&self, end: u64, reserve: u64) -> io::Result<u64> {
        let spare = if reserve > 0 { SPARE } else { 0 };
        let needed = end + reserve;
        if self.zeroed >= needed + spare / 2 {
            return Ok(self.zeroed);
        }
        let appended = self.len - self.opened_len;
        let ahead = (appended / 2).min(AHEAD).min(self.free / 16);
        let wanted = needed + spare + if ahead < PAGE { 0 } else { ahead };
        let mut zeroed = self.zeroed.max(end);
        // Page by page, or the system would treat them as one large page, which each commit makes dirty.
        while zeroed < wanted {
            let len = PAGE - zeroed % PAGE;
            match self.file.write_at(zeroed, &ZEROS[..len as usize]) {
                Ok(()) => zeroed += len,
                Err(error) if zeroed >= needed && disk::is_full(&error) => break,
                Err(error) => return Err(error),
            }
        }
        Ok(zeroed)
    }

    /// Overwrites what an interrupted commit has left. Cutting it off would give the reserve away.
    pub(super) fn wipe_tail(&mut self) -> io::Result<()> {
        let mut page = ZEROS;
        let mut at = self.len;
        while at < self.zeroed {
            let room = PAGE - at % PAGE;
            let len = self.file.read_at(at, &mut page[..room as usize])?;
            if page[..len] != ZEROS[..len] {
                self.holds_removed = true;
                self.file.write_at(at, &ZEROS[..len])?;
            }
            at += room;
        }
        self.file.sync()
    }
}
