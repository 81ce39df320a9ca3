//! This node's FINDs, which are repeated until they are answered. Spec OVL-42.

use super::{Aim, Requester, Ring, point};
use crate::api::LinkId;
use crate::context::Context;
use crate::time::{Instant, Span};
use crate::wire::open::{MAX_BEAT, OpenFrame};
use crate::wire::{FRAME_HEAD_LEN, Handle};

const AGAIN: Span = Span::from_secs(2);
const REPEATS: u8 = 4;

/// A FIND beyond these is sent only once.
pub(super) type Finds = heapless::Vec<Find, 16>;

#[derive(Clone, Copy, Debug)]
pub(super) struct Find {
    handle: Handle,
    relays: u8,
    due: Instant,
    left: u8,
    /// The link of the last try.
    over: LinkId,
    /// Whether an answer came without the record.
    denied: bool,
}

impl Ring<'_> {
    /// Sends FIND along the ring. False: there is nobody to ask.
    pub(crate) fn find_peer_record(
        &mut self,
        cx: &mut Context<'_>,
        handle: Handle,
        origin: Requester,
    ) -> bool {
        let over = self.send_find(cx, handle, origin, None);
        if let (Some(over), Requester::Find(_, relays)) = (over, origin) {
            let due = self.review_in(cx, AGAIN);
            let finds = &mut self.state.finds;
            finds.retain(|find| find.handle != handle);
            let _room = finds.push(Find {
                handle,
                relays,
                due,
                left: REPEATS,
                over,
                denied: false,
            });
        }
        over.is_some()
    }

    fn send_find(
        &mut self,
        cx: &mut Context<'_>,
        handle: Handle,
        origin: Requester,
        avoid: Option<LinkId>,
    ) -> Option<LinkId> {
        let mut frame = [0; 15];
        OpenFrame::find(&mut frame, 0, handle).ok()?;
        let aim = Aim {
            avoid,
            anywhere: origin == Requester::Find(handle, 0),
            ..Aim::at_node(handle, 0)
        };
        let to = self.first_hop(cx, aim)?;
        self.request_over(cx, to, aim.target, origin, &frame)
            .then_some(to.id)
    }

    /// The application's FIND goes on until it has the record, whose owner may be between homes.
    pub(crate) fn find_answered(&mut self, handle: Handle) {
        let found = self.peers.get(handle).is_some();
        self.state.finds.retain_mut(|find| {
            find.denied |= find.handle == handle;
            find.handle != handle || find.relays == 0 && !found
        });
    }

    pub(super) fn repeat_finds(&mut self, cx: &mut Context<'_>) {
        let mut finds = core::mem::take(&mut self.state.finds);
        finds.retain_mut(|find| {
            if self.is_due(cx, find.due) {
                let origin = Requester::Find(find.handle, find.relays);
                find.over = self
                    .send_find(cx, find.handle, origin, Some(find.over))
                    .unwrap_or(find.over);
                (find.due, find.left) = (self.review_in(cx, AGAIN), find.left - 1);
            }
            find.left > 0
        });
        self.state.finds = finds;
    }

    /// Sends a peer record to the member nearest to its handle. Spec OVL-21, BRG-1.
    pub(crate) fn place_peer_record(&mut self, cx: &mut Context<'_>, handle: Handle) {
        let mut frame = [0; FRAME_HEAD_LEN + MAX_BEAT];
        let len = self
            .peers
            .peer_record_of(cx.me, handle)
            .and_then(|peer_record| OpenFrame::keep(&mut frame, peer_record).ok());
        if let Some(frame) = len.and_then(|len| frame.get(..len)) {
            self.request(cx, Aim::at(point(handle), 0), Requester::Notice, frame);
        }
    }

    /// How many of this node's searches for a record have had no answer.
    pub(crate) fn unanswered_finds(&self) -> u32 {
        self.state.finds.iter().filter(|find| !find.denied).count() as u32
    }
}
