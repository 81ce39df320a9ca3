//! Wall time: what the driver's clock shows, and the corrected time that the node uses.

use tom_core::identity::Keys;
use tom_core::report::Unconfirmed;
use tom_core::time::{Instant, Span, UnixTime};

use super::Base;
use super::last_run::Redating;
use crate::store_key::{BadRecord, Kind};
use crate::{Message, Output, StoreKey};

/// A jump of up to this many seconds is rounding or drift.
const MAX_DRIFT_SECS: u64 = 3;
/// A message that arrives with less left of its life may have had a short one, or may have waited for nearly a day.
const SHORT_LIFE: Span = Span::from_secs(3_600);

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

    /// Moves the messages of a last run whose clock differed from this one's. Call it once all are restored.
    /// Spec DRV-47.
    pub(crate) fn redate_restored(&mut self) {
        let skew = self.node.settings().skew;
        let redating = self.last_run.dated_too_early(self.time(), skew);
        self.redate(redating);
        self.redate(self.last_run.gone_back(self.time(), skew));
    }

    pub(crate) fn is_behind_last_run(&self) -> bool {
        let skew = self.node.settings().skew;
        self.last_run.gone_back(self.time(), skew).is_some()
    }

    pub(crate) fn note_chosen_life(&mut self) {
        self.last_run.note_chosen_life(self.now);
    }

    fn redate(&mut self, redating: Option<Redating>) {
        if let Some(Redating { ends, secs }) = redating.filter(|_| self.wall_offset.is_some()) {
            self.node.redate_messages(ends.as_ref(), secs);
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

    /// Works out when a message was written, which only its expiry tells.
    pub(crate) fn date(&mut self, message: &mut Message) {
        let arrived = message.arrived;
        let settings = self.node.settings();
        let has_default_life = message.ends > arrived.plus(SHORT_LIFE).plus(settings.skew);
        let lifetime = settings.max_lifetime().as_secs();
        // The messages of a small device seldom have it, and it sends them at once.
        let is_sent_at_once = self.node.is_small_device(&message.from);
        message.is_written_known = is_sent_at_once || has_default_life;
        let life = if is_sent_at_once { 0 } else { lifetime };
        message.written =
            UnixTime::from_secs(message.ends.as_secs().saturating_sub(life)).min(arrived);
    }

    /// Call it once the core has had the clock, which it may correct.
    pub(crate) fn note_jump(&mut self) {
        if !self.jumps.note(self.time(), self.offset_in_use()) {
            return;
        }
        let (key, record) = (Kind::Jumps.only_key(), self.jumps.to_record());
        self.outputs.store_unless_empty(key, record);
    }

    pub(crate) fn restore_jumps(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        self.jumps.restore(record, self.time())
    }
}
