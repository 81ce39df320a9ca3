//! Records, and the confirmations that depend on them. Spec: driver, "Records".

use alloc::collections::{BTreeMap, VecDeque};
use alloc::vec::Vec;

use tom_core::api::{DeliveryId, Input, Record, RecordKey, RecordKind};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::time::Span;
use tom_core::wire::MessageId;

use super::confirmed::Confirmed;
use super::{Messenger, accepted};
use crate::order::delivery_id;
use crate::output::Outputs;
use crate::sorted::SortedMap;
use crate::store_key::BadRecord;
use crate::{Config, Contacts, Output, Port, StoreKey};

/// The first byte of the key of a confirmed message. Kinds of the core's records begin at 1.
const CONFIRMED: u8 = 0;
/// No copy of a message comes later: it lives for 24 hours, and two clocks may be off by one each.
const CONFIRMED_LIFETIME: Span = Span::from_secs(26 * 3_600);
/// The most answers that wait until all records are restored: twice the core's longest output queue.
const MAX_DEFERRED: usize = 16_384;

fn confirmed_key(id: [u8; 16]) -> StoreKey {
    let mut key = [CONFIRMED; 17];
    key[1..].copy_from_slice(&id);
    StoreKey(key)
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
    pub(super) earlier_age: SortedMap<MessageId, Span>,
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
            earlier_age: SortedMap::new(),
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

    /// Whether it is still the turn of this key's kind.
    pub(crate) fn is_in_turn(&self, key: StoreKey) -> bool {
        self.restoring.is_some_and(|lowest| key.0[0] >= lowest)
    }

    /// Records of lower kinds come too late from now on.
    pub(crate) const fn note_restored(&mut self, key: StoreKey) {
        self.restoring = Some(key.0[0]);
    }

    pub(super) fn persist(&mut self, outputs: &mut Outputs, record: &Record<'_>) {
        if let (RecordKind::Inbox, Some(unstored)) = (record.key.kind, &mut self.unstored) {
            unstored.entry(record.key.id).or_default().version = record.version;
        }
        outputs.push(Output::Store {
            key: record.key.into(),
            version: record.version,
            expires: record.end(),
            bytes: record.bytes.to_vec().into(),
        });
    }

    pub(super) fn forget(&mut self, outputs: &mut Outputs, key: RecordKey) {
        if key.kind == RecordKind::Outbox {
            self.earlier_age.remove(&MessageId(key.id));
            outputs.note_settled_message(key.into());
        }
        if let (RecordKind::Inbox, Some(unstored)) = (key.kind, &mut self.unstored) {
            unstored.remove(&key.id);
        }
        outputs.push(Output::Forget(key.into()));
    }

    /// A received message is durable. Returns its id if the application has confirmed it meanwhile.
    fn note_stored_message(&mut self, id: &[u8; 16], version: u32) -> Option<DeliveryId> {
        let unstored = self.unstored.as_mut()?;
        if unstored.get(id)?.version != version {
            return None;
        }
        unstored.remove(id)?.confirmed
    }
}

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
        if kind == CONFIRMED {
            self.records.confirmed.as_mut().ok_or(BadRecord)?.add(id);
            self.arrivals.restore(now, delivery_id(id));
        } else if key.is_spooled() {
            self.restore_spooled(key, bytes, age)?;
        } else if key == StoreKey::CONTACTS {
            let memory = Contacts::parse(str::from_utf8(bytes).map_err(|_| BadRecord)?);
            if let Some(earlier) = &mut self.contacts.earlier {
                earlier.note_friends(&memory);
            }
            self.network.seeker.restore(memory, now);
        } else {
            let key = RecordKey::from_bytes(key.0).ok_or(BadRecord)?;
            accepted(self.feed_or_drain(|| {
                Input::Restored(Record {
                    key,
                    version,
                    bytes,
                })
            }))?;
            if key.kind == RecordKind::Outbox {
                let id = MessageId(id);
                self.records.earlier_age.insert(id, age);
                let port = self.base.node.port_of(id).unwrap_or_default();
                self.base.outputs.note_message(id, Port(port));
            }
            if let (RecordKind::Session, Some(earlier)) = (key.kind, &mut self.contacts.earlier) {
                earlier.note_session(bytes);
            }
        }
        Ok(())
    }

    /// No record may be restored from now on. Spec DRV-16.
    pub(crate) fn end_restoring(&mut self) {
        if self.records.restoring.take().is_some() {
            self.forgive_contacts();
            self.note_all_pins();
            for answer in core::mem::take(&mut self.records.deferred) {
                let _not_deferred_again = self.feed_or_defer(answer);
            }
        }
    }

    /// Takes the driver's answer for a record of the core.
    pub(crate) fn stored(&mut self, key: RecordKey, version: u32, ok: bool) -> Result<(), Refusal> {
        if key.kind == RecordKind::Outbox {
            self.note_stored_outgoing(key, ok);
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

    fn note_stored_outgoing(&mut self, key: RecordKey, ok: bool) {
        if ok {
            return self.base.outputs.note_settled_message(key.into());
        }
        // One that has ended meanwhile is not offered again, so no reply must wait for it.
        let unsettled = self.base.node.unsettled();
        if unsettled.iter().any(|message| message.id.0 == key.id) {
            self.base.outputs.note_unstored_message(key.into());
        }
    }

    /// The application has a message safely. Spec DRV-12.
    pub(crate) fn confirm(&mut self, id: DeliveryId) -> Result<(), Refusal> {
        if self.confirm_spooled(id) {
            return Ok(());
        }
        self.confirm_in_core(id)
    }

    fn confirm_in_core(&mut self, id: DeliveryId) -> Result<(), Refusal> {
        let unstored = self.records.unstored(&id.to_bytes());
        let waits_for_store = unstored.is_some_and(|message| message.confirmed.is_some());
        let is_repeated = waits_for_store || self.records.deferred.contains(&Answer::Taken(id));
        if is_repeated || self.base.node.end_of(id).is_none() {
            return Err(Refusal::Misuse(Misuse::UnknownId));
        }
        self.take(id, self.records.proof_waits)
    }

    /// Frees the core's entry of a message that waits in the store. Its proof waits until it is durable.
    pub(super) fn release_from_core(&mut self, id: DeliveryId) {
        let _delivered_again_after_a_restart = self.take(id, true);
    }

    fn take(&mut self, id: DeliveryId, once_stored: bool) -> Result<(), Refusal> {
        // First, so that it is durable before the message's own record is gone.
        self.store_confirmation(id.to_bytes());
        if once_stored && let Some(message) = self.records.unstored(&id.to_bytes()) {
            message.confirmed = Some(id);
            return Ok(());
        }
        self.feed_or_defer(Answer::Taken(id))
    }

    fn store_confirmation(&mut self, id: [u8; 16]) {
        let Some(confirmed) = self.records.confirmed.as_mut().filter(|ids| !ids.has(&id)) else {
            return;
        };
        let evicted = confirmed.add(id);
        let base = &mut self.base;
        if !base.node.settings().durable {
            return;
        }
        base.outputs.push(Output::Store {
            key: confirmed_key(id),
            version: 1,
            expires: Some(base.time().plus(CONFIRMED_LIFETIME)),
            bytes: Vec::new().into(),
        });
        if let Some(evicted) = evicted {
            base.outputs.push(Output::Forget(confirmed_key(evicted)));
        }
    }

    /// Confirms a message that the application had before. Returns false if there is none.
    pub(super) fn take_redelivered(&mut self) -> bool {
        let Some(id) = self.records.redelivered.pop() else {
            return false;
        };
        let _may_have_come_twice = self.confirm_in_core(id);
        true
    }

    /// Gives the core an answer. While records are restored it must get no other input, so the answer then waits.
    /// Spec DRV-16.
    fn feed_or_defer(&mut self, answer: Answer) -> Result<(), Refusal> {
        if self.records.is_restoring() {
            if self.records.deferred.len() >= MAX_DEFERRED {
                return Err(Refusal::Backpressure);
            }
            self.records.deferred.push_back(answer);
            return Ok(());
        }
        // The core refuses it only if the message or the record has ended meanwhile, and then nothing is owed.
        self.feed_or_drain(|| match answer {
            Answer::Taken(id) => Input::Taken(id),
            Answer::Persisted { key, version, ok } => Input::Persisted { key, version, ok },
        });
        Ok(())
    }
}
