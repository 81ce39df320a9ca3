//! What has happened since the rooms last had their turn.

use alloc::collections::VecDeque;
use alloc::vec::Vec;

use tom_core::api::DeliveryId;
use tom_core::identity::PublicKey;
use tom_core::time::Instant;
use tom_core::wire::MessageId;

use super::returns::Returns;
use crate::Message;
use crate::sorted::SortedSet;

/// A live message for this node.
#[derive(Debug)]
pub(crate) struct Arrived {
    pub(crate) from: PublicKey,
    /// `None` if this node has sent it to itself.
    pub(crate) id: Option<DeliveryId>,
    pub(crate) payload: Vec<u8>,
}

/// What has become of a stream's frame.
#[derive(Debug)]
pub(crate) struct Settled {
    pub(crate) stream: u64,
    pub(crate) sent: Instant,
    /// Its payload, if it has to be sent again.
    pub(crate) unproven: Option<Vec<u8>>,
}

/// The core bounds each queue: a message keeps its place in the inbox until a room has taken it, and the others answer
/// something that a room has sent.
#[derive(Debug, Default)]
pub(crate) struct News {
    /// Whether the rooms need a round.
    pub(crate) is_due: bool,
    /// When they need one at the latest, since a pace has held a frame back.
    pub(crate) due_at: Option<Instant>,
    /// Stored messages for the engine's own ports.
    pub(crate) notices: VecDeque<Message>,
    pub(crate) arrived: VecDeque<Arrived>,
    pub(crate) settled: VecDeque<Settled>,
    /// Members of the ring, each with the tag of the search that has found it.
    pub(crate) members: Vec<(u32, [u8; 32])>,
    /// A loose frame has settled, so there is room for another.
    pub(crate) has_more_room: bool,
    /// The messages whose proof a room waits for. Each moves to `proven` when that comes.
    pub(crate) awaited: SortedSet<MessageId>,
    pub(crate) proven: Vec<MessageId>,
    pub(crate) returns: Returns,
    /// A retirement has been read back from the store.
    pub(crate) has_restored_retirement: bool,
}

impl News {
    pub(crate) fn note_due_at(&mut self, at: Instant) {
        self.due_at = Some(self.due_at.map_or(at, |earlier| earlier.min(at)));
    }

    pub(crate) fn note_proven(&mut self, id: MessageId) {
        if self.awaited.remove(&id) {
            self.proven.push(id);
            self.is_due = true;
        }
    }

    pub(crate) fn note_arrived(&mut self, from: PublicKey, id: Option<DeliveryId>, payload: &[u8]) {
        let payload = payload.to_vec();
        self.arrived.push_back(Arrived { from, id, payload });
        self.is_due = true;
    }
}
