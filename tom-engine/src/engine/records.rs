//! Records, and the confirmations that depend on them. Spec: driver, "Records".

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use tom_core::api::{DeliveryId, Input, Record, RecordKey, RecordKind};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};
use tom_core::wire::{Handle, MessageId, Reference};

use super::confirmed::Confirmed;
use super::{Config, Engine, Output, accepted};
use crate::Contacts;

/// The first byte of the key of a confirmed message. Kinds of the core's records begin at 1.
const CONFIRMED: u8 = 0;
/// No copy of a message comes later: it lives for 24 hours, and two clocks may be off by one each.
const CONFIRMED_LIFETIME: Span = Span::from_secs(26 * 3_600);
/// The most answers that wait until all records are restored: twice the core's longest output queue.
const MAX_DEFERRED: usize = 16_384;

/// The key of a record in the driver's store: its kind, then its id. Records are restored in the order of their
/// kinds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StoreKey(pub [u8; 17]);

impl StoreKey {
    pub(super) const CONTACTS: Self = Self([0xfe; 17]);

    fn confirmed(id: [u8; 16]) -> Self {
        let mut key = [CONFIRMED; 17];
        key[1..].copy_from_slice(&id);
        Self(key)
    }
}

pub(crate) const fn delivery_id(id: [u8; 16]) -> DeliveryId {
    let [a, b, c, d, e, f, g, h, reference @ ..] = id;
    DeliveryId {
        sender: Handle([a, b, c, d, e, f, g, h]),
        reference: Reference(reference),
    }
}

impl From<RecordKey> for StoreKey {
    fn from(key: RecordKey) -> Self {
        Self(key.to_bytes())
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Answer {
    Taken(DeliveryId),
    Persisted {
        key: RecordKey,
        version: u32,
        ok: bool,
    },
}

/// A received message whose record is not durable yet.
#[derive(Debug, Default)]
struct Unstored {
    version: u32,
    confirmed: Option<DeliveryId>,
}

#[derive(Debug)]
pub(crate) struct Records {
    /// The lowest kind of record that may still be restored.
    restoring: Option<u8>,
    /// Answers that came meanwhile. Spec DRV-16.
    deferred: VecDeque<Answer>,
    confirmed: Option<Confirmed>,
    /// Messages that were confirmed before the last restart. Their senders wait for the proof alone.
    redelivered: Vec<DeliveryId>,
    /// A subset of the core's inbox. `None` if nothing waits for the store.
    unstored: Option<BTreeMap<[u8; 16], Unstored>>,
    proof_waits: bool,
    /// How old the messages of the outbox were when the core got them.
    pub(crate) earlier_age: BTreeMap<MessageId, Span>,
}

impl Records {
    pub(super) fn new(durable: bool, config: &Config) -> Self {
        Self {
            restoring: (durable || config.stores_decisions).then_some(0),
            deferred: VecDeque::new(),
            confirmed: (config.stores_confirmations || config.spool.is_some())
                .then(Confirmed::default),
            redelivered: Vec::new(),
            unstored: (config.proof_waits_for_store || config.spool.is_some()).then(BTreeMap::new),
            proof_waits: config.proof_waits_for_store,
            earlier_age: BTreeMap::new(),
        }
    }

    pub(crate) const fn is_restoring(&self) -> bool {
        self.restoring.is_some()
    }

    /// Treats a message that waits in the store as one that the application has. Returns whether that is news.
    pub(crate) fn note_spooled(&mut self, id: [u8; 16]) -> bool {
        let unknown = self.confirmed.as_mut().filter(|ids| !ids.has(&id));
        unknown.map(|ids| ids.add(id)).is_some()
    }

    /// Whether the application has this message already. It is then confirmed at the next poll.
    pub(super) fn is_redelivery(&mut self, id: DeliveryId) -> bool {
        let known = self
            .confirmed
            .as_ref()
            .is_some_and(|ids| ids.has(&id.to_bytes()));
        self.redelivered.extend(known.then_some(id));
        known
    }

    fn unstored(&mut self, id: &[u8; 16]) -> Option<&mut Unstored> {
        self.unstored.as_mut()?.get_mut(id)
    }
}

impl<K: Keys> Engine<K> {
    /// Whether a record with this key can still be restored: the node stores such records, and has had no input but the
    /// clock and records of the same or lower kinds.
    #[must_use]
    pub fn may_restore(&self, key: StoreKey) -> bool {
        let is_in_turn = |lowest| key.0[0] >= lowest;
        self.is_stored(key) && self.records.restoring.is_some_and(is_in_turn)
    }

    /// Reads a record back. `age` is the time since it was first stored, or zero if that is not known.
    ///
    /// # Errors
    /// The record is damaged, has expired, finds no room or [comes too late](Self::may_restore). Go on with the next.
    pub fn restore(
        &mut self,
        now: Instant,
        key: StoreKey,
        version: u32,
        bytes: &[u8],
        age: Span,
    ) -> Result<(), Refusal> {
        const BAD: Refusal = Refusal::Misuse(Misuse::BadRecord);
        self.advance(now);
        self.may_restore(key).then_some(()).ok_or(BAD)?;
        let StoreKey([kind, id @ ..]) = key;
        if kind == CONFIRMED {
            self.records.confirmed.as_mut().ok_or(BAD)?.add(id);
            self.arrivals.restore(self.now, delivery_id(id));
        } else if key.is_spooled() {
            self.restore_spooled(key, bytes, age)?;
        } else if key.is_above() {
            self.restore_above(key, bytes).ok_or(BAD)?;
        } else if key == StoreKey::CONTACTS {
            let text = str::from_utf8(bytes).map_err(|_| BAD)?;
            let memory = Contacts::parse(text);
            if let Some(earlier) = &mut self.contacts.earlier {
                earlier.note_friends(&memory);
            }
            self.seeker.restore(memory, self.now);
        } else {
            let key = RecordKey::from_bytes(key.0).ok_or(BAD)?;
            accepted(self.feed_or_drain(|| {
                Input::Restored(Record {
                    key,
                    version,
                    bytes,
                })
            }))?;
            if key.kind == RecordKind::Outbox {
                self.records.earlier_age.insert(MessageId(id), age);
            }
            if let (RecordKind::Session, Some(earlier)) = (key.kind, &mut self.contacts.earlier) {
                earlier.note_session(bytes);
            }
        }
        self.records.restoring = Some(kind);
        Ok(())
    }

    /// Answers an [`Output::Store`]. After a failure, a record of the core is offered again. Spec DRV-28.
    ///
    /// # Errors
    /// Too many answers wait for the end of restoring.
    pub fn stored(
        &mut self,
        now: Instant,
        key: StoreKey,
        version: u32,
        ok: bool,
    ) -> Result<(), Refusal> {
        self.advance(now);
        self.note_stored(key, version, ok);
        let Some(key) = RecordKey::from_bytes(key.0) else {
            if crate::ports::HAS_STREAMS {
                self.group_record_stored(key, ok);
            }
            return Ok(());
        };
        self.answer(Answer::Persisted { key, version, ok })?;
        if ok
            && key.kind == RecordKind::Inbox
            && let Some(unstored) = &mut self.records.unstored
            && unstored
                .get(&key.id)
                .is_some_and(|message| message.version == version)
            && let Some(id) = unstored
                .remove(&key.id)
                .and_then(|message| message.confirmed)
        {
            self.answer(Answer::Taken(id))?;
        }
        Ok(())
    }

    /// Confirms that the application has a message safely, so that its sender gets the proof. Spec DRV-12.
    ///
    /// # Errors
    /// No unconfirmed message has this id.
    pub fn confirm(&mut self, now: Instant, id: DeliveryId) -> Result<(), Refusal> {
        self.advance(now);
        self.confirm_spooled(id)
            .map_or_else(|| self.confirm_in_core(id), Ok)
    }

    fn confirm_in_core(&mut self, id: DeliveryId) -> Result<(), Refusal> {
        let bytes = id.to_bytes();
        let repeated = self.records.deferred.contains(&Answer::Taken(id))
            || self
                .records
                .unstored(&bytes)
                .is_some_and(|message| message.confirmed.is_some());
        if repeated || self.node.end_of(id).is_none() {
            return Err(Refusal::Misuse(Misuse::UnknownId));
        }
        self.take(id, self.records.proof_waits)
    }

    /// Frees the core's entry of a message that waits in the store. Its proof waits until it is durable.
    pub(crate) fn release_from_core(&mut self, id: DeliveryId) {
        let _delivered_again_after_a_restart = self.take(id, true);
    }

    fn take(&mut self, id: DeliveryId, once_stored: bool) -> Result<(), Refusal> {
        // First, so that it is durable before the message's own record is gone.
        self.store_confirmation(id.to_bytes());
        match self
            .records
            .unstored(&id.to_bytes())
            .filter(|_| once_stored)
        {
            Some(message) => message.confirmed = Some(id),
            None => self.answer(Answer::Taken(id))?,
        }
        Ok(())
    }

    fn store_confirmation(&mut self, id: [u8; 16]) {
        let expires = Some(self.time().plus(CONFIRMED_LIFETIME));
        if let Some(confirmed) = self.records.confirmed.as_mut().filter(|ids| !ids.has(&id)) {
            let evicted = confirmed.add(id).map(StoreKey::confirmed);
            if !self.node.settings().durable {
                return;
            }
            let (key, bytes) = (StoreKey::confirmed(id), Vec::new().into());
            self.outputs.push_back(Output::Store {
                key,
                version: 1,
                expires,
                bytes,
            });
            self.outputs.extend(evicted.map(Output::Forget));
        }
    }

    /// Returns false if there is none.
    pub(super) fn take_redelivered(&mut self) -> bool {
        let id = self.records.redelivered.pop();
        id.map(|id| self.confirm_in_core(id)).is_some()
    }

    fn answer(&mut self, answer: Answer) -> Result<(), Refusal> {
        if self.records.restoring.is_some() {
            if self.records.deferred.len() >= MAX_DEFERRED {
                return Err(Refusal::Backpressure);
            }
            self.records.deferred.push_back(answer);
            return Ok(());
        }
        self.feed_or_drain(|| match answer {
            Answer::Taken(id) => Input::Taken(id),
            Answer::Persisted { key, version, ok } => Input::Persisted { key, version, ok },
        });
        Ok(())
    }

    /// Advances time for an input after which no record may be restored. Spec DRV-16.
    pub(crate) fn start(&mut self, now: Instant) {
        self.advance(now);
        if self.records.restoring.take().is_some() {
            for answer in core::mem::take(&mut self.records.deferred) {
                let _not_deferred_again = self.answer(answer);
            }
        }
        self.complete_contact_list();
    }

    pub(super) fn persist(&mut self, record: &Record<'_>) {
        if let (RecordKind::Inbox, Some(unstored)) = (record.key.kind, &mut self.records.unstored) {
            unstored.entry(record.key.id).or_default().version = record.version;
        }
        self.outputs.push_back(Output::Store {
            key: record.key.into(),
            version: record.version,
            expires: record.end(),
            bytes: record.bytes.to_vec().into(),
        });
    }

    pub(super) fn forget(&mut self, key: RecordKey) {
        if key.kind == RecordKind::Outbox {
            self.records.earlier_age.remove(&MessageId(key.id));
            self.note_settled_record(key.into());
        }
        if let (RecordKind::Inbox, Some(unstored)) = (key.kind, &mut self.records.unstored) {
            unstored.remove(&key.id);
        }
        self.outputs.push_back(Output::Forget(key.into()));
    }
}
