//! No reply leaves before what it reports is on disk. Spec DRV-34.
//!
//! A driver stores in the order of the outputs, but does not answer a removal. So the engine follows a request's changes
//! with an empty record, the barrier, and holds the reply until the driver has answered that.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::DeliveryId;
use tom_core::error::Refusal;
use tom_core::time::Instant;

use super::writes::WRITE_TIMEOUT;
use super::{Output, Outputs};
use crate::StoreKey;
use crate::api::durable::Change;
use crate::api::{Reply, RequestError, RequestId};
use crate::sorted::SortedMap;
use crate::sorted::SortedSet;

/// With this many replies waiting for the disk, further requests that change it are refused.
pub(crate) const MAX_WAITING: usize = 4_096;

#[derive(Debug)]
struct Held {
    id: RequestId,
    reply: Reply,
    change: Change,
    /// The version of the barrier that follows its changes.
    barrier: u32,
    /// When it is given up. It has none before its barrier is output.
    deadline: Option<Instant>,
}

/// The replies that wait for the disk.
#[derive(Debug, Default)]
pub(super) struct Waiting {
    /// The requests that change the store, and have no reply yet.
    changing: SortedMap<RequestId, Change>,
    held: Vec<Held>,
    /// The versions of the last barrier that was output, and of the last that is stored. They wrap around.
    written: u32,
    stored: u32,
    /// The messages of the core's outbox whose last write failed. The core offers them again.
    unstored: SortedSet<StoreKey>,
    /// The version of the barrier that follows the last decision, until that is stored.
    decided: Option<u32>,
    /// The messages whose proofs wait, each with its barrier. They are a part of the core's inbox.
    notices: VecDeque<(DeliveryId, u32)>,
}

impl Waiting {
    /// An answer for a barrier that was never output must release nothing.
    const fn has_written(&self, version: u32) -> bool {
        self.written.wrapping_sub(version).cast_signed() >= 0
    }

    const fn has_stored(&self, version: u32) -> bool {
        self.stored.wrapping_sub(version).cast_signed() >= 0
    }
}

impl Outputs {
    const fn stores(&self, change: Change) -> bool {
        match change {
            Change::Mail => self.is_durable,
            Change::Decision => self.stores_decisions,
        }
    }

    /// Whether one more reply may wait for a change of this kind.
    pub(crate) const fn check_room_for_reply(&self, change: Change) -> Result<(), Refusal> {
        let waiting = self.replies.changing.len() + self.replies.held.len();
        if self.stores(change) && waiting >= MAX_WAITING {
            return Err(Refusal::Backpressure);
        }
        Ok(())
    }

    /// Makes the reply to a request wait until its change is on disk, if the driver stores such changes.
    pub(crate) fn hold_reply(&mut self, id: RequestId, change: Change) {
        if self.stores(change) {
            self.replies.changing.insert(id, change);
        }
    }

    /// Call it for each record that is written. Those of a node that is not durable are all decisions.
    pub(super) const fn note_decision(&mut self) {
        self.replies.decided = Some(self.replies.written.wrapping_add(1));
    }

    /// Holds back the proof of a message that may have led to a decision, until that is on disk. Returns false if there
    /// is no need: a durable node has stored the message itself. Spec DRV-44.
    pub(crate) fn hold_notice(&mut self, id: DeliveryId) -> bool {
        let barrier = self.replies.decided.filter(|_| !self.is_durable);
        self.replies.notices.extend(barrier.map(|it| (id, it)));
        barrier.is_some()
    }

    /// The next such message that may be confirmed.
    pub(crate) fn take_stored_notice(&mut self) -> Option<DeliveryId> {
        let (id, barrier) = *self.replies.notices.front()?;
        self.replies.has_stored(barrier).then(|| {
            self.replies.notices.pop_front();
            id
        })
    }

    pub(crate) fn cancel_reply(&mut self, id: RequestId) {
        self.replies.changing.remove(&id);
        self.replies.held.retain(|held| held.id != id);
    }

    pub(crate) fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) {
        let waiting = &mut self.replies;
        match (waiting.changing.remove(&id), result) {
            (Some(change), Ok(reply)) => waiting.held.push(Held {
                id,
                reply,
                change,
                barrier: waiting.written.wrapping_add(1),
                deadline: None,
            }),
            (_, result) => self.push(Output::Reply { id, result }),
        }
    }

    /// Call it when nothing else is left to do, so that it follows every record. Returns false if no reply needs one.
    #[inline]
    pub(crate) fn write_barrier(&mut self, now: Instant) -> bool {
        let is_any_held = !self.replies.held.is_empty() || !self.replies.notices.is_empty();
        is_any_held && self.write_barrier_if_needed(now)
    }

    fn write_barrier_if_needed(&mut self, now: Instant) -> bool {
        let version = self.replies.written.wrapping_add(1);
        let of_reply = self.replies.held.last().map(|held| held.barrier);
        let of_notice = self.replies.notices.back().map(|(_, barrier)| *barrier);
        if ![of_reply, of_notice].contains(&Some(version)) {
            return false;
        }
        self.replies.written = version;
        let newest_first = self.replies.held.iter_mut().rev();
        for held in newest_first.take_while(|held| held.barrier == version) {
            held.deadline = Some(now.plus(WRITE_TIMEOUT));
        }
        self.push_barrier();
        true
    }

    pub(crate) fn reply_deadline(&self) -> Option<Instant> {
        self.replies.held.first()?.deadline
    }

    /// Their changes stay in force, and are stored if the disk recovers before the node stops.
    pub(crate) fn fail_overdue_replies(&mut self, now: Instant) {
        let held = &mut self.replies.held;
        let overdue = held.partition_point(|it| it.deadline.is_some_and(|at| at <= now));
        for Held { id, .. } in held.drain(..overdue) {
            let result = Err(RequestError::NotStored);
            self.queue.push_back(Output::Reply { id, result });
        }
    }

    pub(crate) fn push_barrier(&mut self) {
        self.push(Output::Store {
            key: StoreKey::BARRIER,
            version: self.replies.written,
            expires: None,
            bytes: Vec::new().into(),
            may_linger: false,
        });
        self.push(Output::Forget(StoreKey::BARRIER));
    }

    /// Takes the driver's answer for any record that is not the core's.
    pub(crate) fn note_stored(&mut self, key: StoreKey, version: u32, ok: bool) {
        if !ok && (key.is_above() || key.is_spooled() || key == StoreKey::CONTACTS) {
            // Nobody writes these again.
            self.replies.notices.clear();
            for Held { id, .. } in core::mem::take(&mut self.replies.held) {
                self.reply(id, Err(RequestError::NotStored));
            }
        } else if key == StoreKey::BARRIER && self.replies.has_written(version) {
            self.replies.stored = version;
            self.replies.decided =
                (self.replies.decided).filter(|it| !self.replies.has_stored(*it));
            self.release_replies();
        }
    }

    /// A message of the core's outbox could not be written. Replies about mail wait until it is.
    pub(crate) fn note_unstored_message(&mut self, key: StoreKey) {
        self.replies.unstored.insert(key);
    }

    /// The record of such a message is stored, or is no longer needed.
    pub(crate) fn note_settled_message(&mut self, key: StoreKey) {
        if self.replies.unstored.remove(&key) {
            self.release_replies();
        }
    }

    fn release_replies(&mut self) {
        let waiting = &mut self.replies;
        let is_free = |held: &mut Held| {
            let is_passed = waiting.stored.wrapping_sub(held.barrier).cast_signed() >= 0;
            is_passed && (held.change == Change::Decision || waiting.unstored.first().is_none())
        };
        for Held { id, reply, .. } in waiting.held.extract_if(.., is_free) {
            let result = Ok(reply);
            self.queue.push_back(Output::Reply { id, result });
        }
    }
}
