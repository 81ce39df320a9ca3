//! What a driver tells the engine of its store and its files. Spec: driver, "Records".

use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span, UnixTime};

use super::Engine;
use crate::messenger::Proof;
use crate::pacing::Counted;
use crate::store_key::{BadRecord, Kind};
use crate::{FileAnswer, FileError, HAS_STREAMS, StoreKey, upgrade};

impl<K: Keys> Engine<K> {
    /// Whether the node stores messages and sessions.
    #[must_use]
    pub const fn is_durable(&self) -> bool {
        self.messenger.base.node.settings().durable
    }

    /// Says that the last run's time has certainly reached `time`, as a driver knows whose machine was not restarted
    /// since. Call it after [`clock`](Self::clock) and before [`restore`](Self::restore). Spec DRV-45.
    #[doc(hidden)]
    pub fn resume_from(&mut self, time: UnixTime) {
        if self.messenger.records.is_in_turn(StoreKey::TIME) {
            self.messenger.base.note_time_reached(time);
        }
    }

    /// [`time`](Self::time), less what only the driver's clock vouches for. Delete by this time alone. Spec CON-26.
    #[doc(hidden)]
    #[must_use]
    pub fn confirmed_time(&self) -> UnixTime {
        self.messenger.base.confirmed_time()
    }

    /// Restores a stored record. `age` is the time since it was first stored, or zero if that is not known.
    ///
    /// # Errors
    /// After [`Misuse::BadRecord`] or [`Refusal::Full`], go on with the next record: this one is damaged, has expired or
    /// finds no room. [`Misuse::OutOfOrder`] and [`Misuse::NotDurable`] are mistakes of the driver.
    pub fn restore(
        &mut self,
        now: Instant,
        key: StoreKey,
        version: u32,
        bytes: &[u8],
        age: Span,
    ) -> Result<(), Refusal> {
        self.advance(now);
        if !self.messenger.base.outputs.is_stored(key) {
            return Err(Refusal::Misuse(Misuse::NotDurable));
        }
        let is_in_turn = self.messenger.records.is_in_turn(key);
        watched!(self.watch => restored(key, is_in_turn));
        if !is_in_turn {
            return Err(Refusal::Misuse(Misuse::OutOfOrder));
        }
        let base = &mut self.messenger.base;
        let upgraded = upgrade::record(key, bytes, base.time(), &mut base.outputs);
        let (new_key, bytes) = match &upgraded {
            Some((new_key, bytes)) => (*new_key, bytes.as_slice()),
            None => (key, bytes),
        };
        match Kind::of(new_key) {
            Some(kind) => self.restore_own(kind, new_key, bytes)?,
            None => self.messenger.restore(new_key, version, bytes, age)?,
        }
        self.messenger.records.note_restored(key);
        Ok(())
    }

    /// Gives one of the engine's own records to the part that has written it.
    fn restore_own(&mut self, kind: Kind, key: StoreKey, record: &[u8]) -> Result<(), BadRecord> {
        let Self {
            messenger, rooms, ..
        } = self;
        messenger.news.is_due = true;
        match kind {
            Kind::Unslowed => {
                messenger.pacing.count(messenger.base.now, Counted::None);
                Ok(())
            }
            Kind::Tickets => messenger.rendezvous.restore(record, messenger.base.now),
            Kind::Pin | Kind::Contact => messenger.restore_contact(kind, record),
            Kind::Blocked => {
                if let Some(peer) = messenger.restore_block(record)? {
                    rooms.ports.note_blocked(peer);
                }
                Ok(())
            }
            Kind::Outcome => messenger.base.restore_outcome(key, record),
            Kind::Proven => {
                messenger.base.restore_proven(record);
                Ok(())
            }
            Kind::Recalls => {
                messenger.outbox.recalls.restore(record);
                Ok(())
            }
            Kind::Port => rooms.ports.restore_port(record),
            // A crash has come between its writing and its removal.
            Kind::Barrier => {
                messenger.base.outputs.unstore(key);
                Ok(())
            }
            Kind::Metered if crate::HAS_CARRIERS => {
                messenger.network.carriers.restore_metered(record)
            }
            Kind::Metered => Err(BadRecord),
            _ if !HAS_STREAMS => Err(BadRecord),
            Kind::Name | Kind::Verified => messenger.contacts.people.restore(kind, record),
            Kind::Jumps => messenger.base.restore_jumps(record),
            Kind::Revoked => rooms.services.grants.restore_revoked(record),
            Kind::Issued => rooms.services.grants.restore_issued(record),
            Kind::Revoking => rooms.services.revoking.restore(messenger, record),
            Kind::Doubt => {
                rooms.services.restore_doubt(record);
                Ok(())
            }
            Kind::Transfer => rooms.transfers.restore(messenger, record),
            Kind::Group | Kind::Entry | Kind::Invitation => {
                rooms.groups.restore(messenger, kind, key, record)
            }
            Kind::Invited | Kind::Post | Kind::Owed => {
                let result = rooms.groups.restore(messenger, kind, key, record);
                // They have no expiry, so one whose group is gone would stay for ever.
                if result.is_err() {
                    messenger.base.outputs.unstore(key);
                }
                result
            }
        }
    }

    /// Answers an [`Output::Store`](crate::Output::Store), with its key and its version. Spec DRV-28.
    ///
    /// After a failure, a record of the core is offered again, and any other fails the replies that wait for it. The
    /// application gets the event [`StoreFails`](crate::api::Event::StoreFails), as it does if no answer comes for 30 s.
    /// A reply that has waited so long fails too.
    ///
    /// # Errors
    /// Too many answers are waiting for the restore to finish.
    pub fn stored(
        &mut self,
        now: Instant,
        key: StoreKey,
        version: u32,
        ok: bool,
    ) -> Result<(), Refusal> {
        self.advance(now);
        watched!(self.watch => stored(key, version, ok));
        let base = &mut self.messenger.base;
        base.outputs.writes.note_answer(base.now, key, version, ok);
        if let Some(key) = key.of_core() {
            return self.messenger.stored(key, version, ok);
        }
        self.messenger.base.outputs.note_stored(key, version, ok);
        if HAS_STREAMS {
            while let Some(notice) = self.messenger.base.outputs.take_stored_notice() {
                let _may_have_expired = self.messenger.confirm(notice, Proof::OnceStored);
            }
            self.rooms.groups.on_stored(&mut self.messenger, key, ok);
        }
        Ok(())
    }

    /// Says whether writes fail, for a driver that repeats them itself and answers a record only once it is durable.
    /// The application then hears of a failure at once.
    pub const fn set_store_fails(&mut self, fails: bool) {
        self.messenger.base.outputs.writes.note_driver(fails);
    }

    /// Says how many bytes the store and the free room of its disk have together. Unread messages of strangers then
    /// leave most of that to contacts. Spec FLW-39.
    #[doc(hidden)]
    pub fn set_disk_room(&mut self, bytes: u64) {
        // A store needs more than half of its disk for writing itself anew. One that is full now may get room later.
        self.messenger.stranger_limit = (bytes / 6).max(256 << 10);
    }

    /// Answers an [`Output::Load`](crate::Output::Load). `None`: the store has no such record.
    pub fn loaded(&mut self, now: Instant, key: StoreKey, bytes: Option<&[u8]>) {
        self.advance(now);
        watched!(self.watch => loaded(key));
        self.messenger.loaded(key, bytes);
    }

    /// Answers an [`Output::File`](crate::Output::File).
    pub fn file_job_done(
        &mut self,
        now: Instant,
        ticket: u64,
        answer: Result<FileAnswer, FileError>,
    ) {
        self.advance(now);
        watched!(self.watch => file_job_done(ticket));
        if self.rooms.transfers.job_done(ticket, answer) {
            self.messenger.news.is_due = true;
        }
    }
}
