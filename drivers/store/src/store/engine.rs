//! What every driver does between an engine and its store. Spec: driver, "Records".

use tom_core::api::{Record, RecordKey};
use tom_core::identity::Keys;
use tom_core::time::{Instant, UnixTime};
use tom_engine::{Engine, StoreKey};

use super::machine::clock;
use super::{Kept, Store};

/// When the store may erase a record that the engine has asked it to keep until `expires`. It erases the core's by the
/// confirmed time too, and also in a run that reads no mail.
#[must_use]
pub fn end_of(
    key: StoreKey,
    version: u32,
    expires: Option<UnixTime>,
    bytes: &[u8],
) -> Option<UnixTime> {
    expires.or_else(|| {
        let key = RecordKey::from_bytes(key.0)?;
        Record {
            key,
            version,
            bytes,
        }
        .end()
    })
}

impl Store {
    /// Gives a new engine its records, with those of the core that opening has returned, and returns how many it has
    /// refused. They use the clock that they were written under, so their messages survive if it has been set since.
    /// The caller then drains the engine, and tells it the wall time. Spec DRV-16, DRV-31.
    pub fn restore<K: Keys>(
        &mut self,
        engine: &mut Engine<K>,
        now: Instant,
        of_core: &[(RecordKey, Kept)],
    ) -> usize {
        let then = if engine.is_durable() {
            self.time()
        } else {
            clock::unix()
        };
        engine.clock(now, then.as_secs().saturating_mul(1_000));
        if let Some(confirmed) = self.confirmed_time() {
            // After a reboot nothing is measured, even if the wall clock shows the time of the last reading.
            let unmeasured = u64::from(self.is_of_earlier_boot());
            let reached = confirmed.as_secs().saturating_sub(unmeasured);
            engine.resume_from(UnixTime::from_secs(reached));
        }
        self.restore_first(engine, now);
        let refused = of_core
            .iter()
            .filter(|(key, kept)| !kept.restore(engine, (*key).into(), now, then));
        refused.count() + self.restore_spooled(engine, now)
    }

    /// Sets its clock to the engine's time. Call it before each write, so that a wrong clock does not expire the
    /// record, and whenever the engine has been told the wall time. Spec DRV-31.
    pub fn follow_clock<K: Keys>(&mut self, engine: &Engine<K>) {
        let (time, confirmed) = (engine.time(), engine.confirmed_time());
        // The messages that a node leaves alone keep the clock that they were written by. But that has stood still
        // since a reboot, and they would never be erased.
        let has_later_time = || confirmed == time && self.confirmed_time() < Some(time);
        if engine.is_durable() || self.is_of_earlier_boot() && has_later_time() {
            self.set_times(time, confirmed);
        }
    }
}
