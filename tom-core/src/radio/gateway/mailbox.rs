//! The envelopes that wait at a gateway until their guests wake. Spec SLP-9.

use core::ops::Range;

use super::rows::{Blank, Rows};
use crate::radio::packet::Short;
use crate::radio::queue::NEVER;
use crate::radio::trail::Back;
use crate::time::Instant;
use crate::wire::{Handle, Reference};

const ENTRIES_PER_LINK: usize = 24;
const BYTES_PER_LINK: usize = 3_584;
/// For one guest, the gateway's node has so many entries, and all others together as many.
const ENTRIES_PER_GUEST: usize = 8;

/// An envelope in the mailbox.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    pub(super) dst: Handle,
    pub(super) reference: Reference,
    pub(super) back: Back,
    pub(super) len: u16,
    /// The gateway's own node wrote it.
    pub(super) is_own: bool,
    pub(super) is_in_session: bool,
    pub(super) attempt: u8,
    pub(super) hop: u8,
    pub(super) handovers_left: u8,
    /// Until then its last copy may still be answered.
    pub(super) sent_until: Instant,
    pub(super) until: Instant,
}

impl Blank for Entry {
    const BLANK: Self = Self {
        dst: Handle::NONE,
        reference: Reference([0; 8]),
        back: Back::Air(Short::ALL),
        len: 0,
        is_own: false,
        is_in_session: false,
        attempt: 0,
        hop: 0,
        handovers_left: 0,
        sent_until: Instant::ZERO,
        until: NEVER,
    };
}

/// Entries in the order of their arrival, with their bytes in the same order.
#[derive(Clone, Debug)]
pub(super) struct Mailbox<const GUESTS: usize> {
    entries: Rows<Entry, ENTRIES_PER_LINK, GUESTS>,
    bytes: Rows<u8, BYTES_PER_LINK, GUESTS>,
    /// No entry expires before.
    pub(super) due: Instant,
}

impl<const GUESTS: usize> Mailbox<GUESTS> {
    pub(super) const EMPTY: Self = Self {
        entries: Rows::EMPTY,
        bytes: Rows::EMPTY,
        due: NEVER,
    };

    pub(super) fn held(&self) -> usize {
        self.bytes.len()
    }

    /// An entry that is here already only learns its new way back.
    pub(super) fn put(&mut self, entry: Entry, envelope: &[u8]) -> Option<()> {
        if let Some((known, _)) = self.get(entry.reference) {
            known.back = entry.back;
            return Some(());
        }
        self.admits(&entry).then_some(())?;
        self.bytes.append(envelope)?;
        self.due = self.due.min(entry.until);
        self.entries.append(&[entry])
    }

    /// Anybody can write to a guest, so other nodes leave a quarter to the gateway's own.
    fn admits(&self, entry: &Entry) -> bool {
        let reserve = |capacity: usize| if entry.is_own { 0 } else { capacity / 4 };
        let alike = self
            .of(entry.dst)
            .filter(|other| other.is_own == entry.is_own);
        let alike_bytes: usize = alike.clone().map(|other| usize::from(other.len)).sum();
        // Holders offer SEALs that a guest refuses again and again, which must not keep a command out.
        let is_first_in_session =
            entry.is_in_session && alike.clone().all(|other| !other.is_in_session);
        (is_first_in_session || alike.count() < ENTRIES_PER_GUEST && alike_bytes < BYTES_PER_LINK)
            && self.entries.free() > reserve(self.entries.capacity())
            && self.bytes.free() >= usize::from(entry.len) + reserve(self.bytes.capacity())
    }

    fn of(&self, guest: Handle) -> impl Iterator<Item = &Entry> + Clone {
        self.entries.iter().filter(move |entry| entry.dst == guest)
    }

    pub(super) fn is_under_way(&self, guest: Handle, now: Instant) -> bool {
        self.of(guest).any(|entry| entry.sent_until > now)
    }

    /// One that the guest has ignored must not hold up the others.
    pub(super) fn next_for(&self, guest: Handle) -> Option<Entry> {
        let rank = |entry: &&Entry| (!entry.is_own, core::cmp::Reverse(entry.handovers_left));
        self.of(guest).min_by_key(rank).copied()
    }

    fn find(&self, reference: Reference) -> Option<(usize, Range<usize>)> {
        let mut start = 0;
        for (at, entry) in self.entries.iter().enumerate() {
            let end = start + usize::from(entry.len);
            if entry.reference == reference {
                return Some((at, start..end));
            }
            start = end;
        }
        None
    }

    pub(super) fn get(&mut self, reference: Reference) -> Option<(&mut Entry, &[u8])> {
        let (at, range) = self.find(reference)?;
        Some((self.entries.get_mut(at)?, self.bytes.get(range)?))
    }

    pub(super) fn remove(&mut self, reference: Reference) -> Option<()> {
        let (at, range) = self.find(reference)?;
        self.entries.remove(at..at + 1);
        self.bytes.remove(range);
        Some(())
    }

    pub(super) fn purge(&mut self, now: Instant) {
        if now < self.due {
            return;
        }
        while let Some(entry) = self.entries.iter().find(|entry| entry.until <= now) {
            self.remove(entry.reference);
        }
        self.due = self
            .entries
            .iter()
            .map(|entry| entry.until)
            .min()
            .unwrap_or(NEVER);
    }
}
