//! The core's records, and the confirmations that depend on them. Spec: driver, "Records".
//!
//! It follows the write-ahead rule: a confirmation goes to the store before the core is told, and so before the core
//! removes the message's record.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::{DeliveryId, Input, Record, RecordKey, RecordKind};
use tom_core::error::{Misuse, Refusal};
use tom_core::identity::Keys;
use tom_core::time::{Span, UnixTime};
use tom_core::wire::MessageId;

use super::confirmed::{Confirmation, Confirmed, Mark};
use super::ends::Ends;
use super::prompt::PromptReader;
use super::restored::RestoredInbox;
use crate::base::Base;
use crate::order::{Arrivals, delivery_id};
use crate::output::Outputs;
use crate::sorted::LargeMap;
use crate::spool::on_port;
use crate::store_key::BadRecord;
use crate::{Config, Output, Port, StoreKey};

/// The first byte of the key of a confirmed message. Kinds of the core's records begin at 1.
pub(crate) const CONFIRMED: u8 = 0;
/// No copy of a message comes later: it lives for 24 hours, and two clocks may be off by one each.
pub(crate) const CONFIRMED_LIFETIME: Span = Span::from_secs(26 * 3_600);
/// The most answers that wait until all records are restored: twice the core's longest output queue.
const MAX_DEFERRED: usize = 16_384;
/// The most records of one sort that are removed at a time because they have ended.
const MAX_ENDED: usize = 1_024;

pub(super) fn confirmed_key(id: [u8; 16]) -> StoreKey {
    let mut key = [CONFIRMED; 17];
    key[1..].copy_from_slice(&id);
    StoreKey(key)
}

/// What the core waits to hear of a message or a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Answer {
    Taken(DeliveryId),
    Persisted {
        key: RecordKey,
        version: u32,
        ok: bool,
    },
}

impl Answer {
    pub(super) const fn input(self) -> Input<'static> {
        match self {
            Self::Taken(id) => Input::Taken(id),
            Self::Persisted { key, version, ok } => Input::Persisted { key, version, ok },
        }
    }
}

/// When a confirmed message may be proven. Spec DRV-48.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Proof {
    /// The program may have the message only in memory.
    OnceStored,
    /// The program has handled it.
    AtOnce,
}

/// A received message whose record is not durable yet.
#[derive(Debug, Default)]
struct Unstored {
    version: u32,
    lingers: bool,
    /// It came outside a session, so it may have brought keys whose records precede its own.
    is_zero_rtt: bool,
    confirmed: Option<DeliveryId>,
}

#[derive(Debug)]
pub(crate) struct Records {
    /// The lowest kind of record that may still be restored.
    restoring: Option<u8>,
    /// Answers that came meanwhile. Spec DRV-16.
    deferred: VecDeque<Answer>,
    confirmed: Option<Confirmed>,
    /// `None` if the node is volatile.
    ends: Option<Ends>,
    time_key: StoreKey,
    /// Messages that were confirmed before the last restart. Their senders wait for the proof alone.
    redelivered: Vec<DeliveryId>,
    /// A subset of the core's inbox. `None` if nothing waits for the store.
    unstored: Option<LargeMap<[u8; 16], Unstored>>,
    proof_waits: bool,
    /// `None` until the program has reported a message as handled.
    prompt: Option<PromptReader>,
}

impl Records {
    pub(super) fn new(durable: bool, config: &Config) -> Self {
        let has_own_records = config.stores_confirmations || config.spool.is_some();
        Self {
            restoring: (durable || config.stores_decisions).then_some(0),
            deferred: VecDeque::new(),
            confirmed: has_own_records.then(Confirmed::default),
            ends: durable.then(Ends::default),
            time_key: if has_own_records {
                StoreKey::TIME
            } else {
                StoreKey::TIME_AS_SESSION
            },
            redelivered: Vec::new(),
            unstored: (config.proof_waits_for_store || config.spool.is_some()).then(LargeMap::new),
            proof_waits: config.proof_waits_for_store,
            prompt: None,
        }
    }

    pub(crate) const fn is_restoring(&self) -> bool {
        self.restoring.is_some()
    }

    pub(super) fn may_restore_inbox(&self) -> bool {
        let inbox = RecordKind::Inbox.code();
        self.restoring.is_some_and(|lowest| lowest <= inbox)
    }

    /// Treats a message that waits in the store as one that the application has. Returns whether that is news.
    pub(crate) fn note_spooled(&mut self, id: [u8; 16], time: UnixTime) -> bool {
        let unknown = self.confirmed.as_mut().filter(|ids| !ids.has(&id));
        unknown
            .map(|ids| ids.add(id, time.plus(CONFIRMED_LIFETIME)))
            .is_some()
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

    pub(super) fn note_zero_rtt(&mut self, id: DeliveryId) {
        if let Some(message) = self.unstored(&id.to_bytes()) {
            message.is_zero_rtt = true;
        }
    }

    /// Whether it is still the turn of this key's kind.
    pub(crate) fn is_in_turn(&self, key: StoreKey) -> bool {
        self.restoring.is_some_and(|lowest| key.0[0] >= lowest)
    }

    /// Records of lower kinds come too late from now on.
    pub(crate) const fn note_restored(&mut self, key: StoreKey) {
        self.restoring = Some(key.0[0]);
    }

    pub(super) fn persist<K: Keys>(&mut self, base: &mut Base<K>, record: &Record<'_>) {
        let is_message = record.key.kind == RecordKind::Inbox;
        let may_linger = is_message && self.expects_handling(base, record.key.id);
        if is_message && let Some(unstored) = &mut self.unstored {
            let message = unstored.entry(record.key.id).or_default();
            message.version = record.version;
            message.lingers = may_linger;
        }
        let expires = record
            .end()
            .filter(|end| !self.takes_over(base, record.key, *end));
        base.outputs.push(Output::Store {
            key: record.key.into(),
            version: record.version,
            expires,
            bytes: record.bytes.to_vec().into(),
            may_linger,
        });
    }

    /// Whether a message that has just arrived is likely to be handled before the store's next commit.
    fn expects_handling<K: Keys>(&mut self, base: &mut Base<K>, id: [u8; 16]) -> bool {
        let Some(prompt) = &mut self.prompt else {
            return false;
        };
        let port = base.node.port_of_received(delivery_id(id));
        port.is_some_and(|port| prompt.note_arrived(base.now, id, Port(port)))
    }

    /// Returns false if the driver has to remove this record when it ends.
    fn takes_over<K: Keys>(&mut self, base: &mut Base<K>, key: RecordKey, end: UnixTime) -> bool {
        let Some(ends) = self.ends.as_mut().filter(|_| Ends::covers(key.kind)) else {
            return false;
        };
        if !base.has_stored_time() {
            base.store_time(self.time_key);
        }
        // The core forgets each message that it has, and there may be thousands a second.
        if key.kind == RecordKind::Outbox {
            ends.remove(key);
            return true;
        }
        ends.note(key, end)
    }

    /// Call it whether or not the core takes the record: one that no run reads has to go too.
    pub(super) fn note_end_of_restored(&mut self, record: &Record<'_>) {
        if let Some((ends, end)) = self.ends.as_mut().zip(record.end())
            && Ends::covers(record.key.kind)
        {
            let _noted_at_a_later_start = ends.note(record.key, end);
        }
    }

    /// Stores the confirmed time, and removes the records that have ended by it. Spec DRV-29, DRV-45.
    pub(crate) fn follow_time<K: Keys>(&mut self, base: &mut Base<K>) {
        let (Some(ends), None) = (&mut self.ends, self.restoring) else {
            return;
        };
        if base.has_stored_time() {
            base.store_time(self.time_key);
        }
        let time = base.confirmed_time();
        for key in ends.take_ended(time, MAX_ENDED) {
            if key.kind != RecordKind::Outbox || base.end_inherited(MessageId(key.id)) {
                base.outputs.push(Output::Forget(key.into()));
            }
        }
        let take_ended = || self.confirmed.as_mut()?.take_ended(time);
        for id in core::iter::from_fn(take_ended).take(MAX_ENDED) {
            base.outputs.push(Output::Forget(confirmed_key(id)));
        }
    }

    pub(super) fn forget(&mut self, outputs: &mut Outputs, key: RecordKey) {
        if key.kind == RecordKind::Outbox {
            outputs.note_settled_message(key.into());
        }
        if let (RecordKind::Inbox, Some(unstored)) = (key.kind, &mut self.unstored) {
            unstored.remove(&key.id);
        }
        if let Some(ends) = &mut self.ends {
            ends.remove(key);
        }
        outputs.push(Output::Forget(key.into()));
    }

    /// A received message is durable. Returns its id if the application has confirmed it meanwhile.
    pub(super) fn note_stored_message(
        &mut self,
        id: &[u8; 16],
        version: u32,
    ) -> Option<DeliveryId> {
        let unstored = self.unstored.as_mut()?;
        if unstored.get(id)?.version != version {
            return None;
        }
        unstored.remove(id)?.confirmed
    }

    pub(super) fn restore_confirmed(
        &mut self,
        id: [u8; 16],
        version: u32,
        record: &[u8],
    ) -> Result<(), BadRecord> {
        let confirmation = Confirmation::read(id, record).ok_or(BadRecord)?;
        let confirmed = self.confirmed.as_mut().ok_or(BadRecord)?;
        confirmed.restore(version, confirmation)
    }

    /// Goes through the confirmations that were read back, in their old order. Call it once all have come.
    pub(super) fn replay_confirmed<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        arrivals: &mut Arrivals,
        restored: &mut RestoredInbox,
    ) {
        let Some(confirmed) = &mut self.confirmed else {
            return;
        };
        for Confirmation {
            id,
            end,
            port,
            mark,
        } in confirmed.take_restored()
        {
            if let Some(mark) = mark {
                restored.note_mark(id, mark);
                continue;
            }
            let came = end.as_secs().saturating_sub(CONFIRMED_LIFETIME.as_secs());
            let ends = UnixTime::from_secs(came).plus(base.node.settings().max_lifetime());
            arrivals.restore(base.now, on_port(port, delivery_id(id)), ends);
            if let Some(evicted) = confirmed.add(id, end) {
                base.outputs.push(Output::Forget(confirmed_key(evicted)));
            }
        }
    }

    /// Returns the answers that were deferred, or `None` if restoring has ended before.
    #[inline]
    pub(super) fn end_restoring(&mut self) -> Option<VecDeque<Answer>> {
        self.restoring.take()?;
        Some(core::mem::take(&mut self.deferred))
    }

    pub(super) fn defer(&mut self, answer: Answer) -> Result<(), Refusal> {
        if self.deferred.len() >= MAX_DEFERRED {
            return Err(Refusal::Backpressure);
        }
        self.deferred.push_back(answer);
        Ok(())
    }

    #[inline]
    pub(super) fn next_redelivered(&mut self) -> Option<DeliveryId> {
        self.redelivered.pop()
    }

    /// Confirms a message of the core's inbox. Returns the answer for the core, unless that waits for the store.
    pub(super) fn confirm<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        id: DeliveryId,
        proof: Proof,
    ) -> Result<Option<Answer>, Refusal> {
        let unstored = self.unstored(&id.to_bytes());
        let is_zero_rtt = unstored.as_ref().is_some_and(|message| message.is_zero_rtt);
        let waits_for_store = unstored.is_some_and(|message| message.confirmed.is_some());
        let is_repeated = waits_for_store || self.deferred.contains(&Answer::Taken(id));
        if is_repeated || base.node.end_of(id).is_none() {
            return Err(Refusal::Misuse(Misuse::UnknownId));
        }
        let is_handled = proof == Proof::AtOnce && !is_zero_rtt;
        if is_handled {
            let prompt = self.prompt.get_or_insert_default();
            prompt.note_handled(base.now, id.to_bytes());
        }
        Ok(self.take(base, id, self.proof_waits && !is_handled))
    }

    /// The same for a message that now waits in the spool. Its proof always waits until it is durable.
    pub(super) fn release<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        id: DeliveryId,
    ) -> Option<Answer> {
        self.take(base, id, true)
    }

    fn take<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        id: DeliveryId,
        once_stored: bool,
    ) -> Option<Answer> {
        // First, so that it is durable before the message's own record is gone.
        self.store_confirmation(base, id.to_bytes());
        if once_stored && let Some(message) = self.unstored(&id.to_bytes()) {
            message.confirmed = Some(id);
            if message.lingers
                && let Some(prompt) = &mut self.prompt
            {
                prompt.note_wrong_guess();
            }
            return None;
        }
        Some(Answer::Taken(id))
    }

    fn store_confirmation<K: Keys>(&mut self, base: &mut Base<K>, id: [u8; 16]) {
        let Some(confirmed) = self.confirmed.as_mut().filter(|ids| !ids.has(&id)) else {
            return;
        };
        let evicted = confirmed.add(id, base.time().plus(CONFIRMED_LIFETIME));
        self.store_handed(base, id, None);
        if let Some(evicted) = evicted.filter(|_| base.node.settings().durable) {
            base.outputs.push(Output::Forget(confirmed_key(evicted)));
        }
    }

    /// Stores the mark of a message in the core's inbox, or without one its confirmation.
    pub(super) fn store_handed<K: Keys>(
        &mut self,
        base: &mut Base<K>,
        id: [u8; 16],
        mark: Option<Mark>,
    ) {
        let is_durable = base.node.settings().durable;
        let Some(confirmed) = self.confirmed.as_mut().filter(|_| is_durable) else {
            return;
        };
        if !base.has_stored_time() {
            base.store_time(self.time_key);
        }
        let end = base.time().plus(CONFIRMED_LIFETIME);
        let port = base.node.port_of_received(delivery_id(id));
        let port = Port(port.unwrap_or_default());
        base.outputs.push(Output::Store {
            key: confirmed_key(id),
            version: confirmed.next_version(),
            expires: None,
            bytes: Confirmation {
                id,
                end,
                port,
                mark,
            }
            .to_record()
            .into(),
            may_linger: false,
        });
    }
}
