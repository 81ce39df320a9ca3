//! Whose turn it is to send. Spec: streams, "Turns".
//!
//! Peers take turns frame by frame, and so do the streams of each, while its window has room. As in FQ-CoDel
//! (RFC 8290), a *sparse* stream, which has little to send, goes before those that are *backlogged*.

use alloc::collections::VecDeque;

use tom_core::error::Refusal;
use tom_core::identity::PublicKey;

use super::peer::Peer;
use super::{StreamId, Streams};
use crate::context::Context;

/// So many bytes of sparse streams may pass a closed window, or a backlogged stream that waits.
const MAX_OVERTAKEN: usize = 16 << 10;
/// What a frame counts beside its payload, so that the smallest ones are bounded too.
const FRAME_COST: usize = 256;

/// The queue from which a stream has got its turn.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Queue {
    Sparse,
    Backlogged,
}

/// A stream's places in its peer's queues.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Places {
    in_sparse: bool,
    in_backlogged: bool,
}

impl Peer {
    /// Takes out the stream that may send now, if one may. Spec STR-18.
    fn next_turn(&mut self, cx: &mut dyn Context, key: &PublicKey) -> Option<(StreamId, Queue)> {
        // One that may have gone gets just enough frames to notice its return.
        if self.is_silent && !cx.live().has_few(key) {
            return None;
        }
        let is_open = cx.live().has_room(key) && cx.has_live_window(key);
        if is_open && self.backlogged.is_empty() {
            self.overtaken = 0;
        }
        let may_overtake = self.overtaken < MAX_OVERTAKEN && cx.live().has_room_for_short(key);
        if may_overtake && let Some(id) = self.sparse.pop_front() {
            return Some((id, Queue::Sparse));
        }
        if !is_open {
            return None;
        }
        self.overtaken = 0;
        Some((self.backlogged.pop_front()?, Queue::Backlogged))
    }

    /// Takes a stream that is dropped out of the queues.
    pub(super) fn dequeue(&mut self, id: StreamId, places: Places) {
        if places.in_sparse {
            self.sparse.retain(|other| *other != id);
        }
        if places.in_backlogged {
            self.backlogged.retain(|other| *other != id);
        }
    }
}

impl Streams {
    /// Puts a stream at the end of each queue that it needs, and is not in.
    pub(super) fn enqueue(&mut self, id: StreamId) {
        let Some(stream) = self.all.get_mut(&id) else {
            return;
        };
        let Some(peer) = self.peers.get_mut(&stream.peer) else {
            return;
        };
        let has_payload = stream.has_payload();
        let is_sparse = stream.is_sparse();
        if !stream.places.in_sparse && (stream.owes_credit() || has_payload && is_sparse) {
            stream.places.in_sparse = true;
            peer.sparse.push_back(id);
        }
        if !stream.places.in_backlogged && has_payload && !is_sparse {
            stream.places.in_backlogged = true;
            peer.backlogged.push_back(id);
        }
        if !peer.has_turn && peer.has_work() {
            peer.has_turn = true;
            self.turns.push_back(stream.peer);
        }
    }

    /// Sends until no peer may. Those that have to wait keep their order for the next round.
    pub(super) fn send_in_turns(&mut self, cx: &mut dyn Context) {
        let mut waiting = VecDeque::new();
        while let Some(key) = self.turns.pop_front() {
            let may_go_on = self.take_turn(cx, &key);
            let Some(peer) = self.peers.get_mut(&key) else {
                continue;
            };
            if !peer.has_work() {
                peer.has_turn = false;
            } else if may_go_on {
                self.turns.push_back(key);
            } else {
                waiting.push_back(key);
            }
        }
        self.turns.append(&mut waiting);
    }

    /// Sends at most one frame to a peer. Returns false if it has to wait for the next round.
    fn take_turn(&mut self, cx: &mut dyn Context, key: &PublicKey) -> bool {
        let Some(peer) = self.peers.get_mut(key) else {
            return false;
        };
        let Some((id, queue)) = peer.next_turn(cx, key) else {
            return false;
        };
        let Some(stream) = self.all.get_mut(&id) else {
            return true;
        };
        match queue {
            Queue::Sparse => stream.places.in_sparse = false,
            Queue::Backlogged => stream.places.in_backlogged = false,
        }
        // It may have been given more to send since it was queued.
        let may_send_bytes = queue == Queue::Backlogged || stream.is_sparse();
        let mut payload = stream.take_credit();
        if payload.is_none() && may_send_bytes && stream.has_payload() {
            let segment_len = stream.segment_len(cx);
            payload = stream.next_payload(segment_len);
        }
        if let Some(payload) = payload {
            if queue == Queue::Sparse {
                peer.overtaken += payload.len() + FRAME_COST;
            }
            if let Err(refusal) = stream.send(cx, id, payload) {
                // The next round queues it again. A frame that is too long says nothing about those of others.
                self.mark_changed(id);
                return matches!(refusal, Refusal::Misuse(_));
            }
            // That has made room, for which a write may be waiting.
            self.answer_write(cx, id);
        }
        self.enqueue(id);
        true
    }
}
