//! Wall time: what the driver's clock shows, and the corrected time that the node uses.

use tom_core::identity::{Keys, PublicKey};
use tom_core::report::Unconfirmed;
use tom_core::time::{Instant, Span, UnixTime};

use super::Base;
use super::last_run::Redating;
use crate::store_key::{BadRecord, Kind};
use crate::{Output, StoreKey};

/// A jump of up to this many seconds is rounding or drift.
const MAX_DRIFT_SECS: u64 = 3;

/// Wall time less monotonic time, in seconds.
const fn offset(now: Instant, unix_ms: u64) -> i64 {
    (unix_ms / 1_000).cast_signed() - (now.as_millis() / 1_000).cast_signed()
}

impl<K: Keys> Base<K> {
    pub(crate) fn advance(&mut self, now: Instant) {
        self.now = self.now.max(now);
    }

    pub(crate) const fn set_wall_clock(&mut self, unix_ms: u64) {
        self.wall_offset = Some(offset(self.now, unix_ms));
    }

    pub(crate) fn wall_clock_has_jumped(&self, now: Instant, unix_ms: u64) -> bool {
        let has_jumped = |known: i64| known.abs_diff(offset(now, unix_ms)) > MAX_DRIFT_SECS;
        self.wall_offset.is_some_and(has_jumped)
    }

    /// What the driver's wall clock shows, within a second, whatever the neighbours say.
    pub(crate) fn wall_clock_ms(&self) -> u64 {
        let offset_ms = self.wall_offset.unwrap_or(0).saturating_mul(1_000);
        self.now.as_millis().saturating_add_signed(offset_ms)
    }

    /// The time that the node uses less monotonic time, in seconds.
    fn offset_in_use(&self) -> i64 {
        self.wall_offset.unwrap_or(0) - self.node.clock_ahead()
    }

    /// The wall time that the node uses. It differs from the driver's if the neighbours contradict that.
    pub(crate) fn time(&self) -> UnixTime {
        let unix = self.offset_in_use() - offset(self.now, 0);
        UnixTime::from_secs(u64::try_from(unix).unwrap_or(0))
    }

    /// The time by which something that is kept for `life` is erased: [`time`](Self::time), without the jumps ahead
    /// that have lasted less than that, and without an unconfirmed absence. Spec DRV-38.
    pub(crate) fn steady_time(&self, life: Span) -> UnixTime {
        let steady = self.time_without_jumps(life).as_secs();
        UnixTime::from_secs(steady.saturating_sub(self.unconfirmed_while_off()))
    }

    pub(crate) fn time_without_jumps(&self, life: Span) -> UnixTime {
        self.jumps.discount(self.time(), self.offset_in_use(), life)
    }

    /// The seconds that only the clock says have passed between this node's runs. Spec DRV-45.
    pub(crate) fn unconfirmed_while_off(&self) -> u64 {
        self.node.unconfirmed_time(self.now).while_off
    }

    /// The time by which records are removed. Spec CON-26.
    pub(crate) fn confirmed_time(&self) -> UnixTime {
        let unconfirmed = self.node.unconfirmed_time(self.now).secs();
        UnixTime::from_secs(self.time().as_secs().saturating_sub(unconfirmed))
    }

    pub(crate) fn restore_time(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        self.last_run.restore(record)?;
        self.resume_time();
        Ok(())
    }

    pub(crate) fn note_time_reached(&mut self, time: UnixTime) {
        self.last_run.note_reached(time);
        self.resume_time();
    }

    fn resume_time(&mut self) {
        if self.wall_offset.is_some() {
            let unconfirmed = self.last_run.resume(self.time());
            self.node.set_unconfirmed_time(self.now, unconfirmed);
        }
    }

    /// Gives their lifetime back to the messages of a last run whose clock was behind. Call it once all are restored.
    /// Spec DRV-47.
    pub(crate) fn redate_restored(&mut self) {
        let skew = self.node.settings().skew;
        let redating = self.last_run.dated_too_early(self.time(), skew);
        self.redate(redating);
    }

    fn redate(&mut self, redating: Option<Redating>) {
        if let Some(Redating { ends, secs }) = redating.filter(|_| self.wall_offset.is_some()) {
            self.node.redate_messages(&ends, secs);
            self.wake();
        }
    }

    /// Doubts a time that has gone back, and dates messages anew once the time is confirmed. Spec DRV-45, DRV-47.
    fn check_time(&mut self) {
        let (time, skew) = (self.time(), self.node.settings().skew);
        if self.node.clock_ahead() != 0 && self.last_run.is_behind(time, skew) {
            self.last_run.drop_confirmed();
        }
        if self.last_run.note_time(time, skew) {
            // Any amount makes the core look for witnesses.
            let least = Unconfirmed {
                while_off: 1,
                stepped: 0,
            };
            self.node.set_unconfirmed_time(self.now, least);
        }
        if self.node.unconfirmed_time(self.now).secs() == 0 {
            let uptime = self.now.since(self.started);
            let redating = self.last_run.take_dated_too_late(time, uptime, skew);
            self.redate(redating);
        }
    }

    pub(crate) const fn has_stored_time(&self) -> bool {
        self.last_run.is_stored()
    }

    /// Writes the confirmed time, if its record is out of date.
    pub(crate) fn store_time(&mut self, key: StoreKey) {
        if self.wall_offset.is_none() {
            return;
        }
        self.check_time();
        let (time, unconfirmed) = (self.time(), self.node.unconfirmed_time(self.now));
        if let Some(record) = self.last_run.due_record(self.now, time, unconfirmed) {
            self.outputs.push(Output::Store {
                key,
                version: 1,
                expires: None,
                bytes: record.into(),
                may_linger: false,
            });
        }
    }

    /// When a message with this expiry was written. Most messages live for as long as they can.
    /// Those of a small device seldom do, and it sends them at once.
    pub(crate) fn written(&mut self, from: &PublicKey, ends: UnixTime) -> UnixTime {
        if self.node.is_small_device(from) {
            return ends.min(self.time());
        }
        let lifetime = self.node.settings().max_lifetime().as_secs();
        UnixTime::from_secs(ends.as_secs().saturating_sub(lifetime)).min(self.time())
    }

    /// Call it once the core has had the clock, which it may correct.
    pub(crate) fn note_jump(&mut self) {
        if !self.jumps.note(self.time(), self.offset_in_use()) {
            return;
        }
        let key = Kind::Jumps.only_key();
        let record = self.jumps.to_record();
        if record.is_empty() {
            self.outputs.unstore(key);
        } else {
            self.outputs.store(key, record);
        }
    }

    pub(crate) fn restore_jumps(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        self.jumps.restore(record, self.time())
    }
}
