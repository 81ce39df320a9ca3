//! This node's FINDs, which are repeated until they are answered. Spec OVL-42.

use super::{Aim, Origin};
use crate::api::LinkId;
use crate::context::Context;
use crate::open::overlay::Tables;
use crate::time::{Instant, Span};
use crate::wire::Handle;
use crate::wire::open::OpenFrame;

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

impl Tables<'_> {
    /// Sends FIND along the ring. False: there is nobody to ask.
    pub(crate) fn find_record(
        &mut self,
        cx: &mut Context<'_>,
        handle: Handle,
        origin: Origin,
    ) -> bool {
        let over = self.send_find(cx, handle, origin, None);
        if let (Some(over), Origin::Find(_, relays)) = (over, origin) {
            let due = self.review_in(cx, AGAIN);
            let finds = &mut self.state.ring.finds;
            finds.retain(|it| it.handle != handle);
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
        origin: Origin,
        avoid: Option<LinkId>,
    ) -> Option<LinkId> {
        let mut frame = [0; 15];
        OpenFrame::find(&mut frame, 0, handle).ok()?;
        let aim = Aim {
            avoid,
            anywhere: origin == Origin::Find(handle, 0),
            ..Aim::at_node(handle, 0)
        };
        let to = self.first_hop(cx, aim)?;
        self.request_over(cx, to, aim.target, origin, &frame)
            .then_some(to.id)
    }

    /// The application's FIND goes on until it has the record, whose owner may be between homes.
    pub(super) fn find_answered(&mut self, handle: Handle) {
        let found = self.peer(handle).is_some();
        self.state.ring.finds.retain_mut(|it| {
            it.denied |= it.handle == handle;
            it.handle != handle || it.relays == 0 && !found
        });
    }

    pub(super) fn repeat_finds(&mut self, cx: &mut Context<'_>) {
        let mut finds = core::mem::take(&mut self.state.ring.finds);
        finds.retain_mut(|it| {
            if self.is_due(cx, it.due) {
                let origin = Origin::Find(it.handle, it.relays);
                it.over = self
                    .send_find(cx, it.handle, origin, Some(it.over))
                    .unwrap_or(it.over);
                (it.due, it.left) = (self.review_in(cx, AGAIN), it.left - 1);
            }
            it.left > 0
        });
        self.state.ring.finds = finds;
    }

    /// How many of this node's searches for a record have had no answer.
    pub(crate) fn open_finds(&self) -> u32 {
        self.state.ring.finds.iter().filter(|it| !it.denied).count() as u32 + self.lookups.len()
    }
}
