//! No reply leaves before what it reports is on disk. Spec DRV-34.
//!
//! A driver stores in the order of the outputs, but does not answer a removal. So the engine follows a request's changes
//! with an empty record, the barrier, and holds the reply until the driver has answered that.

use alloc::collections::BTreeSet;
use alloc::vec::Vec;

use tom_core::api::RecordKind;
use tom_core::error::Refusal;
use tom_core::identity::Keys;

use super::{Reply, Request, RequestError, RequestId};
use crate::sorted::SortedMap;
use crate::{Engine, Output, StoreKey};

/// With so many replies waiting for the disk, further requests that change it are refused.
pub(crate) const MAX_WAITING: usize = 4_096;

/// What a request writes to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Change {
    /// Only a durable node stores it.
    Mail,
    Decision,
}

impl Request {
    const fn change(&self) -> Option<Change> {
        match self {
            Self::Join(_)
            | Self::OpenPort(_)
            | Self::ClosePort(_)
            | Self::Block(_)
            | Self::Unblock(_)
            | Self::Grant(_)
            | Self::Revoke(_)
            | Self::ConfirmGrants(_)
            | Self::CreateGroup(_)
            | Self::InviteMember(_)
            | Self::AcceptInvitation(_)
            | Self::RemoveMember(_)
            | Self::SetAdmin(_)
            | Self::LeaveGroup(_) => Some(Change::Decision),
            Self::Submit(_)
            | Self::Recall(_)
            | Self::SendFile(_)
            | Self::GetFile(_)
            | Self::CancelTransfer(_)
            | Self::DeclineInvitation(_)
            | Self::Post(_)
            | Self::PostFile(_)
            | Self::FetchFile(_) => Some(Change::Mail),
            // The core signs an anchor only once its record is stored.
            Self::SetAnchor(_) => None,
            Self::Read(_)
            | Self::Outbox(_)
            | Self::Path(_)
            | Self::Broadcast(_)
            | Self::Status(_)
            | Self::Peers(_)
            | Self::LookUp(_)
            | Self::Invite(_)
            | Self::Keep(_)
            | Self::Dial(_)
            | Self::Anchor(_)
            | Self::Ports(_)
            | Self::Blocked(_)
            | Self::Serve(_)
            | Self::Unserve(_)
            | Self::Services(_)
            | Self::Accept(_)
            | Self::ReplyTo(_)
            | Self::Connect(_)
            | Self::Call(_)
            | Self::StreamRead(_)
            | Self::StreamWrite(_)
            | Self::StreamWait(_)
            | Self::StreamClose(_)
            | Self::Find(_)
            | Self::Grants(_)
            | Self::Transfers(_)
            | Self::Groups(_)
            | Self::Members(_)
            | Self::Posts(_)
            | Self::Proofs(_)
            | Self::Subscribe(_)
            | Self::Unsubscribe(_)
            | Self::Subscriptions(_)
            | Self::Publish(_)
            | Self::Publications(_) => None,
        }
    }
}

#[derive(Debug)]
struct Held {
    id: RequestId,
    reply: Reply,
    change: Change,
    /// The version of the barrier that follows its changes.
    barrier: u32,
}

/// The replies that wait for the disk.
#[derive(Debug, Default)]
pub(crate) struct Waiting {
    /// The requests that change the store, and have no reply yet.
    changing: SortedMap<RequestId, Change>,
    held: Vec<Held>,
    /// The versions of the last barrier that was output, and of the last that is stored. They wrap around.
    written: u32,
    stored: u32,
    /// The messages of the core's outbox whose last write failed. The core offers them again.
    unstored: BTreeSet<StoreKey>,
}

impl Waiting {
    pub(super) fn cancel(&mut self, id: RequestId) {
        self.changing.remove(&id);
        self.held.retain(|held| held.id != id);
    }
}

impl<K: Keys> Engine<K> {
    /// Notes whether the reply to a request will have to wait.
    pub(super) fn note_request(&mut self, id: RequestId, request: &Request) -> Result<(), Refusal> {
        let is_stored = |change: &Change| match change {
            Change::Mail => self.is_durable(),
            Change::Decision => self.is_durable() || self.stores_decisions,
        };
        let Some(change) = request.change().filter(is_stored) else {
            return Ok(());
        };
        let waiting = &mut self.requests.waiting;
        if waiting.changing.len() + waiting.held.len() >= MAX_WAITING {
            return Err(Refusal::Backpressure);
        }
        waiting.changing.insert(id, change);
        Ok(())
    }

    pub(crate) fn reply(&mut self, id: RequestId, result: Result<Reply, RequestError>) {
        let waiting = &mut self.requests.waiting;
        match (waiting.changing.remove(&id), result) {
            (Some(change), Ok(reply)) => waiting.held.push(Held {
                id,
                reply,
                change,
                barrier: waiting.written.wrapping_add(1),
            }),
            (_, result) => self.outputs.push_back(Output::Reply { id, result }),
        }
    }

    /// Call it when nothing else is left to do, so that it follows every record. Returns false if no reply needs one.
    pub(crate) fn write_barrier(&mut self) -> bool {
        let waiting = &mut self.requests.waiting;
        let version = waiting.written.wrapping_add(1);
        if waiting
            .held
            .last()
            .is_none_or(|held| held.barrier != version)
        {
            return false;
        }
        waiting.written = version;
        self.outputs.push_back(Output::Store {
            key: StoreKey::BARRIER,
            version,
            expires: None,
            bytes: Vec::new().into(),
        });
        self.outputs.push_back(Output::Forget(StoreKey::BARRIER));
        true
    }

    /// Takes the driver's answer for any record.
    pub(crate) fn note_stored(&mut self, key: StoreKey, version: u32, ok: bool) {
        let waiting = &mut self.requests.waiting;
        let is_message = key.0[0] == RecordKind::Outbox.code();
        if is_message && ok {
            self.note_settled_record(key);
        } else if is_message {
            self.note_unstored_message(key);
        } else if !ok && (key.is_above() || key.is_spooled()) {
            // Nobody writes these again.
            for Held { id, .. } in core::mem::take(&mut waiting.held) {
                self.reply(id, Err(RequestError::NotStored));
            }
        } else if key == StoreKey::BARRIER {
            waiting.stored = version;
            self.release_replies();
        }
    }

    fn note_unstored_message(&mut self, key: StoreKey) {
        // One that has ended meanwhile is not offered again.
        let StoreKey([_, id @ ..]) = key;
        if self
            .node
            .unsettled()
            .iter()
            .any(|message| message.id.0 == id)
        {
            self.requests.waiting.unstored.insert(key);
        }
    }

    /// The record is stored, or is no longer needed.
    pub(crate) fn note_settled_record(&mut self, key: StoreKey) {
        if self.requests.waiting.unstored.remove(&key) {
            self.release_replies();
        }
    }

    fn release_replies(&mut self) {
        let waiting = &mut self.requests.waiting;
        let is_free = |held: &mut Held| {
            let is_passed = waiting.stored.wrapping_sub(held.barrier).cast_signed() >= 0;
            is_passed && (held.change == Change::Decision || waiting.unstored.is_empty())
        };
        for Held { id, reply, .. } in waiting.held.extract_if(.., is_free) {
            let result = Ok(reply);
            self.outputs.push_back(Output::Reply { id, result });
        }
    }
}
