//! How the application's messages have ended, until a program has seen that. Spec: driver, "Outcomes".
//!
//! An outcome's record is written before its message's is removed. The proof of a message of this run gets none, unless
//! the driver says that nobody has taken it.

mod proven;
mod record;
mod table;

use alloc::vec::Vec;

use tom_core::api::{MessageState, Proven};
use tom_core::config::MAX_LIFE;
use tom_core::identity::{Keys, PublicKey};
use tom_core::wire::{MessageId, Reference};

use super::Base;
use crate::api::{Event, reply};
use crate::sorted::{LargeSet, SortedMap};
use crate::store_key::BadRecord;
use crate::{Output, StoreKey};
use proven::Checkpoint;
pub(crate) use record::Ending;
use record::Outcome;
use table::Table;

#[derive(Debug, Default)]
pub(super) struct Outcomes {
    table: Table,
    /// The names of the unsettled messages that an earlier run has accepted. The store bounds them.
    inherited: LargeSet<u128>,
    /// The recipients of those among them that the core has no room for.
    refused: SortedMap<MessageId, PublicKey>,
    /// How many outcomes were dropped unseen.
    dropped: u64,
    checkpoint: Checkpoint,
}

const fn number(name: Reference) -> u128 {
    u64::from_le_bytes(name.0) as u128
}

impl<K: Keys> Base<K> {
    /// A message of an earlier run was read back. Nobody waits for its end.
    pub(crate) fn inherit(&mut self, id: MessageId) {
        if !self.outputs.is_own_message(id) {
            self.outcomes.inherited.insert(number(id.reference()));
        }
    }

    /// The same for one whose record the core has refused.
    pub(crate) fn inherit_refused(&mut self, id: MessageId, to: PublicKey) {
        self.inherit(id);
        self.outcomes.refused.insert(id, to);
    }

    /// The life of a record that was read back is over. Returns false if the core has its message, and will end that.
    pub(crate) fn end_inherited(&mut self, id: MessageId) -> bool {
        if let Some(to) = self.outcomes.refused.remove(&id) {
            self.end_outside_core(id, to, Ending::Expired);
        }
        self.node.unsettled_message(id).is_none()
    }

    /// Takes the core's event, before the application does.
    #[inline]
    pub(crate) fn note_state(&mut self, id: MessageId, state: MessageState) {
        let ending = match state {
            MessageState::Delivered => Ending::Delivered,
            MessageState::Read => Ending::Read,
            MessageState::Expired => Ending::Expired,
            MessageState::Pending
            | MessageState::Sent
            | MessageState::Relayed
            | MessageState::Passed
            | _ => return,
        };
        if !self.outputs.is_own_message(id) {
            self.note_end(id, ending);
        }
    }

    fn note_end(&mut self, id: MessageId, ending: Ending) {
        let name = id.reference();
        self.outcomes.checkpoint.is_outdated |= ending.is_proven();
        if let Some(known) = self.outcomes.table.get(name) {
            // A proof may follow the expiry. An expiry follows a recall, which says more.
            if ending.is_proven() {
                let is_seen = known.is_seen && known.ending.is_proven();
                self.put_outcome(Outcome {
                    ending,
                    is_seen,
                    ..known
                });
            }
        } else if !ending.is_proven() || self.outcomes.inherited.contains(&number(name)) {
            self.keep_end(id, ending);
        }
    }

    /// Keeps the end of one of the core's messages, unless it has one.
    pub(crate) fn keep_end(&mut self, id: MessageId, ending: Ending) {
        if self.outputs.is_own_message(id) || self.outcomes.table.get(id.reference()).is_some() {
            return;
        }
        match self.node.recipient_of(id) {
            Some(to) => self.add_outcome(id.reference(), to, ending),
            None => self.outcomes.dropped += 1,
        }
    }

    /// A message that the core does not have has ended without a proof.
    pub(crate) fn end_outside_core(&mut self, id: MessageId, to: PublicKey, ending: Ending) {
        if !self.outputs.is_own_message(id) {
            self.add_outcome(id.reference(), to, ending);
        }
        self.report_expired(id);
    }

    fn report_expired(&mut self, id: MessageId) {
        self.node.count_expired();
        let state = MessageState::Expired.into();
        self.outputs.emit(Event::Message { id, state });
    }

    fn add_outcome(&mut self, name: Reference, to: PublicKey, ending: Ending) {
        let is_inherited = self.outcomes.inherited.remove(&number(name));
        self.put_outcome(Outcome {
            name,
            to,
            ending,
            at: self.time(),
            is_seen: false,
            is_inherited,
        });
    }

    fn put_outcome(&mut self, outcome: Outcome) {
        self.remember_outcome(outcome);
        let key = outcome.key();
        if !outcome.is_seen && self.outputs.is_stored(key) {
            self.outputs.push(Output::Store {
                key,
                version: 1,
                expires: None,
                bytes: outcome.to_record(self.outcomes.dropped).into(),
                may_linger: true,
            });
        }
    }

    fn remember_outcome(&mut self, outcome: Outcome) {
        let evicted = self.outcomes.table.put(outcome);
        if let Some(evicted) = evicted.filter(|evicted| !evicted.is_seen) {
            self.outcomes.dropped += 1;
            self.outputs.unstore(evicted.key());
        }
    }

    /// Returns the state in which a message has ended, if that is kept.
    #[inline]
    pub(crate) fn see_outcome(&mut self, name: Reference) -> Option<MessageState> {
        let outcome = self.outcomes.table.get(name)?;
        if !outcome.is_seen {
            self.outputs.unstore(outcome.key());
            self.remember_outcome(Outcome {
                is_seen: true,
                ..outcome
            });
        }
        Some(outcome.ending.state())
    }

    /// The reply to `outcomes`. With `sees`, those that it lists are seen.
    pub(crate) fn list_outcomes(&mut self, sees: bool) -> Vec<reply::Ended> {
        let time = self.time().as_secs();
        let mut listed = Vec::new();
        for outcome in self.outcomes.table.unseen() {
            listed.push(reply::Ended {
                id: self.outputs.public_id(outcome.name).into(),
                to: outcome.to.into(),
                state: outcome.ending.state().into(),
                code: outcome.ending.code(),
                ago_s: time.saturating_sub(outcome.at.as_secs()),
            });
            if sees {
                self.see_outcome(outcome.name);
            }
        }
        listed
    }

    /// How many unseen outcomes are expiries, and how many outcomes were dropped unseen.
    pub(crate) const fn count_outcomes(&self) -> (u32, u64) {
        (self.outcomes.table.unseen_expired, self.outcomes.dropped)
    }

    /// The unseen outcomes of the messages that earlier runs have accepted.
    pub(crate) fn inherited_events(&self) -> Vec<Event> {
        let unseen = self.outcomes.table.unseen().into_iter();
        let inherited = unseen.filter(|it| it.is_inherited);
        let as_event = |outcome: Outcome| Event::Message {
            id: self.outputs.public_id(outcome.name),
            state: outcome.ending.state().into(),
        };
        inherited.map(as_event).collect()
    }

    /// The core and the spool have had their messages by now.
    pub(crate) fn restore_outcome(
        &mut self,
        key: StoreKey,
        record: &[u8],
    ) -> Result<(), BadRecord> {
        let (outcome, dropped) = Outcome::read(key, record).ok_or(BadRecord)?;
        self.outcomes.dropped = self.outcomes.dropped.max(dropped);
        if self.outcomes.inherited.contains(&number(outcome.name)) {
            // A crash has come before the removal of its message, which will end again.
            self.outputs.unstore(key);
        } else if self.outcomes.table.get(outcome.name).is_none() {
            self.remember_outcome(outcome);
            if outcome.ending.is_proven() {
                self.node.restore_proven(Proven {
                    name: outcome.name,
                    to: outcome.to.handle(),
                    until: outcome.at.plus(MAX_LIFE).as_secs(),
                    is_read: outcome.ending == Ending::Read,
                });
            } else {
                self.node.count_expired();
            }
        }
        Ok(())
    }

    /// Takes [what is left](StoreKey::remains) of a message's record. Returns false if the record is whole.
    pub(crate) fn restore_remains(&mut self, key: StoreKey, record: &[u8]) -> bool {
        let Some((outcome, _)) = Outcome::read(key, record) else {
            return false;
        };
        self.put_outcome(outcome);
        self.outputs.unstore(key);
        let StoreKey([_, id @ ..]) = key;
        self.report_expired(MessageId(id));
        true
    }
}

#[cfg(test)]
mod tests;
