//! The store's clock. Wall time may be set, or reset by a reboot, while records are stored. A stored reading tells
//! what it would show otherwise. Spec DRV-31.

mod boot;

use tom_core::api::RecordKind;
use tom_core::time::{Instant, Span, UnixTime};
use tom_engine::sorted::LargeMap;

use super::Store;
use super::machine::clock;
use super::record::{Kept, Key};

/// The key of the clock's record. Other keys begin with an engine record kind, or 0.
pub(super) const KEY: Key = [0xff; 17];
/// The key of the seconds by which the confirmed time is behind that reading. Spec DRV-45.
pub(super) const UNCONFIRMED: Key = [0xfa; 17];
/// How often the reading is saved, in case the next start cannot tell how long the machine was off.
const AGAIN: Span = Span::from_secs(3_600);
/// The rounding error of counting whole seconds.
const ROUNDED: u64 = 3;

/// The wall time `unix`, paired with a reading of the machine's own clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Reading {
    boot: Option<u128>,
    at: Instant,
    unix: UnixTime,
}

impl Reading {
    /// What the wall clock shows.
    fn new(unix: UnixTime) -> Self {
        let (boot, at) = (boot::id(), clock::now());
        Self { boot, at, unix }
    }

    fn to_bytes(self) -> Vec<u8> {
        let boot = self.boot.unwrap_or_default().to_le_bytes();
        let (at, unix) = (self.at.as_millis(), self.unix.as_secs());
        [&boot[..], &at.to_le_bytes(), &unix.to_le_bytes()].concat()
    }

    pub(super) fn read(bytes: &[u8]) -> Option<Self> {
        let (boot, rest) = bytes.split_first_chunk()?;
        let (at, unix) = rest.split_first_chunk()?;
        Some(Self {
            boot: Some(u128::from_le_bytes(*boot)).filter(|boot| *boot != 0),
            at: Instant::from_millis(u64::from_le_bytes(*at)),
            unix: UnixTime::from_secs(u64::from_le_bytes(unix.try_into().ok()?)),
        })
    }

    /// The current time according to this reading. After a reboot it is the wall clock's, unless that went back.
    pub(super) fn now(self) -> UnixTime {
        self.continued()
            .unwrap_or_else(|| self.unix.max(clock::unix()))
    }

    /// `None` after a reboot.
    fn continued(self) -> Option<UnixTime> {
        let is_same_boot = self.boot.is_some() && self.boot == boot::id();
        is_same_boot.then(|| self.unix.plus(clock::now().since(self.at)))
    }
}

/// The time by which records are erased. It never depends on the wall clock, unless the store has no reading.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Confirmed {
    reading: Option<Reading>,
    unconfirmed: u64,
}

impl Confirmed {
    pub(super) fn of(all: &LargeMap<Key, Kept>) -> Self {
        let mut confirmed = Self::default();
        for key in [KEY, UNCONFIRMED] {
            confirmed.note(key, all.get(&key));
        }
        confirmed
    }

    /// Takes one of the clock's two records, if it is there.
    pub(super) fn note(&mut self, key: Key, kept: Option<&Kept>) {
        let Some(Kept { bytes, .. }) = kept else {
            return;
        };
        if key == KEY {
            self.reading = Reading::read(bytes);
        } else if let Some(secs) = bytes.first_chunk() {
            self.unconfirmed = u64::from_le_bytes(*secs);
        }
    }

    pub(super) fn now(self) -> UnixTime {
        let Some(reading) = self.reading else {
            return clock::unix();
        };
        let reached = reading.continued().unwrap_or(reading.unix);
        UnixTime::from_secs(reached.as_secs().saturating_sub(self.unconfirmed))
    }
}

/// The clock for a store that is being opened.
pub(super) fn reading(all: &LargeMap<Key, Kept>) -> Reading {
    let told = all.get(&KEY).and_then(|kept| Reading::read(&kept.bytes));
    // The reading is saved seldom, so the last write shows better when the machine last ran.
    let last = all.values().map(|kept| kept.since).max();
    let now = match (told, last) {
        (Some(told), Some(last)) if told.boot != boot::id() => told.now().max(last),
        (Some(told), _) => told.now(),
        (None, _) => clock::unix(),
    };
    Reading::new(now)
}

impl Kept {
    /// When it was first put, given its previous version. A message's expiry moves only when the clock steps. Its
    /// start then moves by as much, so that its age stays right.
    pub(super) fn since_after(&self, [kind, ..]: &Key, old: &Self) -> UnixTime {
        let is_message = *kind == RecordKind::Outbox.code();
        let ends = old.end.zip(self.end).filter(|_| is_message);
        ends.map_or(old.since, |(old_end, end)| {
            let sum = old.since.as_secs().saturating_add(end.as_secs());
            UnixTime::from_secs(sum.saturating_sub(old_end.as_secs()))
        })
    }

    /// How old it is at this time.
    pub fn age(&self, unix: UnixTime) -> Span {
        Span::from_secs(unix.as_secs().saturating_sub(self.since.as_secs()))
    }
}

impl Store {
    /// The current time for stored records.
    #[must_use]
    pub fn time(&self) -> UnixTime {
        self.clock.now()
    }

    /// The time that stored records have certainly reached. `None` if the store has no reading.
    pub fn confirmed_time(&self) -> Option<UnixTime> {
        self.confirmed.reading.map(|_| self.confirmed.now())
    }

    /// Whether the machine has restarted since the reading was written.
    pub fn is_of_earlier_boot(&self) -> bool {
        let reading = self.confirmed.reading;
        reading.is_some_and(|reading| reading.continued().is_none())
    }

    /// The engine uses the time `unix` from now on, and deletes by `confirmed`.
    pub fn set_times(&mut self, unix: UnixTime, confirmed: UnixTime) {
        let unconfirmed = unix.as_secs().saturating_sub(confirmed.as_secs());
        if unconfirmed != self.confirmed.unconfirmed {
            self.confirmed.unconfirmed = unconfirmed;
            self.write(UNCONFIRMED, 1, None, unconfirmed.to_le_bytes());
            // Both records share a commit.
            self.timed = false;
        }
        self.set_time(unix);
    }

    /// The engine uses this time from now on.
    pub fn set_time(&mut self, unix: UnixTime) {
        let off = self.time().as_secs().abs_diff(unix.as_secs());
        let new = Reading::new(unix);
        if off > ROUNDED || !self.timed || new.at.since(self.clock.at) >= AGAIN {
            self.timed = true;
            self.clock = new;
            self.confirmed.reading = Some(new);
            self.write(KEY, 1, None, new.to_bytes());
            self.flush();
        }
    }
}

#[cfg(test)]
mod tests;
