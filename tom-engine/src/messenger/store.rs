//! What comes back from the driver's store: records after a restart, and the results of writes. Spec: driver, "Records".

use tom_core::api::{Command, Input, Record, RecordKey, RecordKind};
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::Span;
use tom_core::wire::MessageId;

use super::records::{Answer, CONFIRMED, confirmed_key};
use super::{Messenger, accepted};
use crate::spool::Direction;
use crate::store_key::{BadRecord, Kind};
use crate::{Contacts, Output, Port, StoreKey};

impl<K: Keys> Messenger<K> {
    /// Reads back a record about messages, sessions or peers. `age` is the time since it was first stored.
    pub(crate) fn restore(
        &mut self,
        key: StoreKey,
        version: u32,
        bytes: &[u8],
        age: Span,
    ) -> Result<(), Refusal> {
        let now = self.base.now;
        let StoreKey([kind, id @ ..]) = key;
        if key.is_time() {
            return Ok(self.base.restore_time(bytes)?);
        }
        if kind == CONFIRMED {
            return Ok(self.records.restore_confirmed(id, version, bytes)?);
        }
        self.records
            .replay_confirmed(&mut self.base, &mut self.arrivals, &mut self.restored);
        if key.is_spooled() {
            match Direction::of(key).ok_or(BadRecord)? {
                Direction::Outgoing => {
                    let Self { base, spool, .. } = self;
                    self.outbox
                        .restore_spooled(base, spool, key, version, bytes, age)?;
                }
                Direction::Incoming => self.inbound().restore_spooled(id, version, bytes, age)?,
            }
        } else if key == StoreKey::CONTACTS {
            let memory = Contacts::parse(str::from_utf8(bytes).map_err(|_| BadRecord)?);
            if let Some(earlier) = &mut self.contacts.earlier {
                earlier.note_friends(&memory);
            }
            self.network.seeker.restore(memory, now);
        } else {
            let key = RecordKey::from_bytes(key.0).ok_or(BadRecord)?;
            self.restore_to_core(
                Record {
                    key,
                    version,
                    bytes,
                },
                age,
            )?;
        }
        Ok(())
    }

    fn restore_to_core(&mut self, record: Record<'_>, age: Span) -> Result<(), Refusal> {
        let RecordKey { kind, id } = record.key;
        if kind == RecordKind::Outbox && self.base.restore_remains(record.key.into(), record.bytes)
        {
            return Ok(());
        }
        self.records.note_end_of_restored(&record);
        if let Err(refusal) = accepted(self.feed_or_drain(|| Input::Restored(record))) {
            if let Some((to, port)) = record.addressee() {
                self.outbox
                    .on_refused(&mut self.base, MessageId(id), to, Port(port));
            }
            // Its mark stays in the store too, for a run that has room.
            if kind == RecordKind::Inbox {
                self.restored.take_mark(&id);
            }
            return Err(refusal);
        }
        if kind == RecordKind::Outbox {
            self.outbox.on_restored(&mut self.base, MessageId(id), age);
        }
        if kind == RecordKind::Inbox {
            self.restored.note_record(id, record.version, age);
        }
        if let (RecordKind::Session, Some(earlier)) = (kind, &mut self.contacts.earlier) {
            earlier.note_session(record.bytes);
        }
        Ok(())
    }

    /// Reads back a contact or a pin. The core has had all its records by now. Spec HYB-22.
    pub(crate) fn restore_contact(&mut self, kind: Kind, record: &[u8]) -> Result<(), BadRecord> {
        let (peer, was_pinned) = self.contacts.restore(kind, record)?;
        if !was_pinned {
            return Ok(());
        }
        if !self.base.is_pinned(&peer) {
            let _has_room_after_draining = self.command(Command::Pin(peer));
        }
        self.contacts.on_pin_restored(&mut self.base, peer);
        Ok(())
    }

    /// No record may be restored from now on. Spec DRV-16.
    pub(crate) fn end_restoring(&mut self) {
        if let Some(deferred) = self.records.end_restoring() {
            self.records
                .replay_confirmed(&mut self.base, &mut self.arrivals, &mut self.restored);
            for (id, _) in self.restored.take_stray_marks() {
                self.base.outputs.push(Output::Forget(confirmed_key(id)));
            }
            self.peering().on_contacts_changed();
            self.base.redate_restored();
            for answer in deferred {
                let _not_deferred_again = self.feed_or_defer(answer);
            }
        }
    }

    /// Takes the driver's answer for a record of the core.
    pub(crate) fn stored(&mut self, key: RecordKey, version: u32, ok: bool) -> Result<(), Refusal> {
        if key.kind == RecordKind::Outbox {
            self.base.note_stored_outgoing(key, ok);
        }
        self.feed_or_defer(Answer::Persisted { key, version, ok })?;
        if ok
            && key.kind == RecordKind::Inbox
            && let Some(id) = self.records.note_stored_message(&key.id, version)
        {
            self.feed_or_defer(Answer::Taken(id))?;
        }
        Ok(())
    }

    /// Gives the core an answer. While records are restored it must get no other input, so the answer then waits.
    /// Spec DRV-16.
    pub(super) fn feed_or_defer(&mut self, answer: Answer) -> Result<(), Refusal> {
        if self.records.is_restoring() {
            return self.records.defer(answer);
        }
        // The core refuses it only if the message or the record has ended meanwhile, and then nothing is owed.
        self.feed_or_drain(|| answer.input());
        Ok(())
    }
}
