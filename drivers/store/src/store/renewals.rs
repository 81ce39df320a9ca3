//! When the store's files are written anew: to erase what was removed, to free its room, and to repair damage.

use tom_core::time::{Instant, Span};

use super::files::{Files, Location};
use super::machine::clock;

/// Removed data is readable until the file is renewed. This is the minimum interval between renewals.
/// A router spares its flash.
const RENEW: Span = Span::from_secs(if crate::flavour::ROUTER { 3_600 } else { 60 });
/// The delay of a renewal after a start or the first change, so that other records are written first.
const FIRST: Span = Span::from_secs(2);
/// With a large store or a slow disk, renewals take at most a thousandth of the time.
const SHARE: u64 = 1_000;
/// The delay before a failed renewal is retried, unless it is urgent. The usual cause is a full disk.
const TRY_AGAIN: Span = Span::from_secs(3_600);
/// Seconds.
const DAY: u64 = 86_400;

pub(super) struct Renewals {
    /// The earliest time for the next.
    next_at: Instant,
    /// The same for one that is urgent.
    urgent_at: Instant,
}

/// The files hold no removed data.
fn is_clean(files: &Files) -> bool {
    files.until_stale() > 0
}

impl Renewals {
    pub(super) const fn new(now: Instant) -> Self {
        Self {
            next_at: now.plus(FIRST),
            urgent_at: now,
        }
    }

    pub(super) fn before_change(&mut self, files: &Files, now: Instant) {
        if is_clean(files) {
            self.next_at = self.next_at.max(now.plus(FIRST));
        }
    }

    /// How long until the files are to be renewed.
    pub(super) fn rest(&self, files: &Files, now: Instant) -> Span {
        let stale = Span::from_secs(files.until_stale().min(DAY));
        self.next_at.since(now).max(stale)
    }

    pub(super) fn renew_if_due(&mut self, files: &mut Files, location: &Location, now: Instant) {
        if now >= self.next_at || now >= self.urgent_at && files.is_renewal_urgent() {
            self.renew(files, location, now);
        }
    }

    /// Renews the files if they hold removed data.
    pub(super) fn renew(&mut self, files: &mut Files, location: &Location, now: Instant) {
        if is_clean(files) {
            return;
        }
        let begin = clock::now();
        let Err(error) = files.renew() else {
            let took = clock::now().since(begin);
            self.next_at = now.plus(took.times(SHARE).max(RENEW));
            return;
        };
        let path = location.path.display();
        tracing::warn!("what was removed from the store {path} can still be read in it: {error}");
        self.next_at = now.plus(TRY_AGAIN);
        // One that has only lacked room is not urgent until there is some.
        if files.is_renewal_urgent() {
            self.urgent_at = now.plus(RENEW);
        }
    }
}
