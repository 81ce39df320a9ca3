//! The confirmed time of the last run, which tells how much of this run's time only the clock vouches for.
//! Spec DRV-45, DRV-47.

use alloc::vec::Vec;
use core::ops::Range;

use tom_core::config::MAX_LIFE;
use tom_core::report::Unconfirmed;
use tom_core::time::{Instant, Span, UnixTime};

use crate::store_key::BadRecord;
use crate::wire::Reader;

/// How often the record is written. An older one only delays deletions until a neighbour confirms the time.
const WRITE_AGAIN: Span = Span::from_secs(3_600);
/// The same while messages with a chosen life are written, which need the time of their run. Spec CON-30.
const WRITE_AGAIN_FOR_CHOSEN_LIFE: Span = Span::from_secs(60);

/// What a run leaves for the next.
#[derive(Clone, Copy, Debug)]
struct Reading {
    confirmed: UnixTime,
    /// The part of the unconfirmed time that the expiries of messages have followed.
    stepped: u64,
    /// What the clock showed when it was first doubted.
    doubted_since: UnixTime,
    time: UnixTime,
    /// The latest time of any run since the time was last confirmed.
    latest: UnixTime,
}

/// The restored messages whose expiry is among `ends` were dated by a wrong clock, and move by `secs`.
#[derive(Debug)]
pub(super) struct Redating {
    /// `None` selects those whose life must not grow.
    pub(super) ends: Option<Range<u64>>,
    pub(super) secs: i64,
}

#[derive(Debug, Default)]
pub(super) struct LastRun {
    stored: Option<Reading>,
    /// What the driver knows to have been reached.
    reached: Option<UnixTime>,
    /// `None` while the time is confirmed.
    doubted_since: Option<UnixTime>,
    /// When the record was written in this run, and what was unconfirmed then.
    written: Option<(Instant, Unconfirmed)>,
    /// The confirmed time in the record.
    confirmed: Option<UnixTime>,
    /// Whether the time has gone back behind that.
    was_behind: bool,
    /// [`Reading::latest`], until the time is confirmed.
    latest: Option<UnixTime>,
}

impl LastRun {
    pub(super) fn restore(&mut self, record: &[u8]) -> Result<(), BadRecord> {
        let mut reader = Reader(record);
        let mut number = || reader.u64().ok_or(BadRecord);
        let reading = Reading {
            confirmed: UnixTime::from_secs(number()?),
            stepped: number()?,
            doubted_since: UnixTime::from_secs(number()?),
            time: UnixTime::from_secs(number()?),
            latest: UnixTime::from_secs(number()?),
        };
        // Runs with other settings use another key.
        if self
            .stored
            .is_none_or(|it| it.confirmed <= reading.confirmed)
        {
            self.stored = Some(reading);
            self.confirmed = Some(reading.confirmed);
            self.latest = Some(reading.latest);
        }
        Ok(())
    }

    pub(super) const fn note_reached(&mut self, time: UnixTime) {
        self.reached = Some(time);
    }

    /// How much of the `time` at which this run begins is not confirmed.
    pub(super) fn resume(&mut self, time: UnixTime) -> Unconfirmed {
        let mut confirmed = self.reached.max(self.stored.map(|last| last.confirmed));
        self.doubted_since = None;
        if let Some(last) = self.stored {
            // Otherwise a node that never meets a neighbour, and runs only briefly, would keep everything.
            if time >= last.doubted_since.plus(MAX_LIFE) {
                confirmed = confirmed.max(Some(last.doubted_since));
            } else if last.doubted_since > last.confirmed {
                self.doubted_since = Some(last.doubted_since.min(time));
            }
        }
        // The clock may have stood still, unless the driver has measured the absence. Spec CON-32.
        let least = u64::from(self.reached < Some(time));
        let absence = |confirmed: UnixTime| time.as_secs().saturating_sub(confirmed.as_secs());
        let secs = confirmed.map_or(0, |confirmed| absence(confirmed).max(least));
        let stepped = self.stored.map_or(0, |last| last.stepped.min(secs));
        Unconfirmed {
            while_off: secs - stepped,
            stepped,
        }
    }

    pub(super) fn is_behind(&self, time: UnixTime, skew: Span) -> bool {
        Some(time.plus(skew)) < self.confirmed
    }

    /// Returns true once, when the time has gone back behind the confirmed time.
    pub(super) fn note_time(&mut self, time: UnixTime, skew: Span) -> bool {
        let is_behind = self.is_behind(time, skew);
        !core::mem::replace(&mut self.was_behind, is_behind) && is_behind
    }

    /// Neighbours have corrected the time, so the one in the record may be wrong.
    pub(super) const fn drop_confirmed(&mut self) {
        self.confirmed = None;
        self.written = None;
    }

    /// The messages of a last run whose clock was behind, unless this run's is too.
    pub(super) fn dated_too_early(&self, time: UnixTime, skew: Span) -> Option<Redating> {
        let last = self.stored?;
        let was_behind = last.time.plus(skew) < last.confirmed;
        (was_behind && last.confirmed <= time.plus(skew)).then_some(())?;
        let last_possible = last.time.plus(WRITE_AGAIN).plus(MAX_LIFE);
        Some(Redating {
            ends: Some(0..last.confirmed.min(last_possible).as_secs()),
            secs: (last.confirmed.as_secs() - last.time.as_secs()).cast_signed(),
        })
    }

    /// The step back that the core has not seen, if `time` is before that of the last run. Spec CON-30.
    pub(super) fn gone_back(&self, time: UnixTime, skew: Span) -> Option<Redating> {
        let last = self.stored.filter(|last| time.plus(skew) < last.time)?;
        Some(Redating {
            ends: None,
            secs: -(last.time.as_secs() - time.as_secs()).cast_signed(),
        })
    }

    pub(super) fn note_chosen_life(&mut self, now: Instant) {
        self.written
            .take_if(|(at, _)| now.since(*at) >= WRITE_AGAIN_FOR_CHOSEN_LIFE);
    }

    /// The messages of an earlier run whose clock was ahead. Call it when `time` is confirmed.
    pub(super) fn take_dated_too_late(
        &mut self,
        time: UnixTime,
        uptime: Span,
        skew: Span,
    ) -> Option<Redating> {
        let latest = self.latest.take().filter(|it| time.plus(skew) < *it)?;
        Some(Redating {
            ends: Some(time.plus(MAX_LIFE).as_secs()..u64::MAX),
            secs: -(latest.plus(uptime).as_secs() - time.as_secs()).cast_signed(),
        })
    }

    /// Whether this node has such a record.
    pub(super) const fn is_stored(&self) -> bool {
        self.stored.is_some() || self.written.is_some()
    }

    /// The record, if it is time to write it.
    pub(super) fn due_record(
        &mut self,
        now: Instant,
        time: UnixTime,
        unconfirmed: Unconfirmed,
    ) -> Option<Vec<u8>> {
        let is_current = |(at, then)| then == unconfirmed && now.since(at) < WRITE_AGAIN;
        if self.written.is_some_and(is_current) {
            return None;
        }
        self.written = Some((now, unconfirmed));
        let since = self.doubted_since.unwrap_or(time);
        self.doubted_since = (unconfirmed.secs() > 0).then_some(since);
        let mut confirmed = UnixTime::from_secs(time.as_secs().saturating_sub(unconfirmed.secs()));
        if unconfirmed.secs() > 0 {
            confirmed = self.confirmed.map_or(confirmed, |it| it.max(confirmed));
        }
        self.confirmed = Some(confirmed);
        let numbers = [
            confirmed.as_secs(),
            unconfirmed.stepped,
            self.doubted_since.unwrap_or(time).as_secs(),
            time.as_secs(),
            self.latest.map_or(time, |it| it.max(time)).as_secs(),
        ];
        Some(numbers.into_iter().flat_map(u64::to_le_bytes).collect())
    }
}
