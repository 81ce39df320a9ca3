//! Follows the records that the driver has taken, and tells the application when the store fails. Spec DRV-39.

use tom_core::time::{Instant, Span};

use crate::StoreKey;
use crate::api::Event;
use crate::sorted::LargeMap;

/// A store that leaves a record unanswered for this long counts as failing. A memory card may need ten seconds.
#[doc(hidden)]
pub const WRITE_TIMEOUT: Span = Span::from_secs(30);

#[derive(Debug)]
struct Write {
    /// The latest version that was output.
    version: u32,
    /// When the driver took the record, or last answered an earlier version.
    since: Instant,
    /// It has failed or is overdue.
    is_stuck: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Writes {
    /// The records that are not durable yet. Each leaves with its `Forget` at the latest, so the node's tables bound them.
    open: LargeMap<StoreKey, Write>,
    /// How many of them are stuck. One small record that succeeds does not show that the store works.
    stuck: usize,
    check_at: Option<Instant>,
    /// Nothing has succeeded since the last failure.
    has_failed: bool,
    /// What a driver that repeats its writes has said.
    driver_fails: bool,
    /// The application was told that the store fails, and not yet that it works.
    is_reported: bool,
}

impl Writes {
    pub(super) fn note_store(&mut self, now: Instant, key: StoreKey, version: u32) {
        let write = self.open.entry(key).or_insert(Write {
            version,
            since: now,
            is_stuck: false,
        });
        write.version = version;
        self.check_at.get_or_insert(now.plus(WRITE_TIMEOUT));
    }

    pub(super) fn note_forget(&mut self, key: StoreKey) {
        // Replies wait for the barrier's answer, although its removal follows at once.
        if key != StoreKey::BARRIER {
            self.close(key);
        }
    }

    pub(crate) fn note_answer(&mut self, now: Instant, key: StoreKey, version: u32, ok: bool) {
        let Some(write) = self.open.get_mut(&key) else {
            self.has_failed |= !ok;
            return;
        };
        let is_offered_again = key.of_core().is_some();
        if ok && version == write.version {
            self.has_failed = false;
            self.close(key);
        } else if ok {
            write.since = now;
        } else if is_offered_again {
            self.has_failed = true;
            self.stuck += usize::from(!write.is_stuck);
            write.is_stuck = true;
        } else {
            self.has_failed = true;
            self.close(key);
        }
    }

    pub(crate) const fn note_driver(&mut self, fails: bool) {
        self.driver_fails = fails;
        self.has_failed = fails;
    }

    fn close(&mut self, key: StoreKey) {
        if let Some(write) = self.open.remove(&key) {
            self.stuck -= usize::from(write.is_stuck);
        }
        if self.open.is_empty() {
            self.check_at = None;
        }
    }

    pub(crate) const fn deadline(&self) -> Option<Instant> {
        self.check_at
    }

    /// Marks the records that are overdue.
    pub(crate) fn tick(&mut self, now: Instant) {
        if self.check_at.take_if(|at| *at <= now).is_none() {
            return;
        }
        for write in self.open.values_mut().filter(|write| !write.is_stuck) {
            let due = write.since.plus(WRITE_TIMEOUT);
            if due <= now {
                write.is_stuck = true;
                self.stuck += 1;
                self.has_failed = true;
            } else {
                self.check_at = Some(self.check_at.map_or(due, |at| at.min(due)));
            }
        }
    }

    #[inline]
    pub(super) const fn has_event(&self) -> bool {
        let fails = self.driver_fails || self.has_failed || self.stuck > 0;
        fails != self.is_reported
    }

    /// The event that the application has not had yet.
    pub(super) const fn take_event(&mut self) -> Option<Event> {
        if !self.has_event() {
            return None;
        }
        self.is_reported = !self.is_reported;
        Some(if self.is_reported {
            Event::StoreFails
        } else {
            Event::StoreWorks
        })
    }
}
