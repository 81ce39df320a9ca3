//! This node's FINDs, which are repeated until they are answered. Spec OVL-42.

use crate::api::LinkId;
use crate::context::Context;
use crate::open::ring::Ring;
use crate::time::{Instant, Span};
use crate::wire::Handle;

const AGAIN: Span = Span::from_secs(2);
const REPEATS: u8 = 4;

/// A FIND beyond these is sent only once.
#[derive(Clone, Debug, Default)]
pub(crate) struct Finds(heapless::Vec<Find, 16>);

#[derive(Clone, Copy, Debug)]
struct Find {
    handle: Handle,
    /// How many relays in the record are to be dialled. It is 0 for the application's lookup.
    relays: u8,
    due: Instant,
    left: u8,
    /// The link of the last try.
    over: LinkId,
    /// Whether an answer came without the record.
    denied: bool,
}

impl Finds {
    /// Starts the search for a peer record. Returns false if there is nobody to ask.
    pub(crate) fn start(
        &mut self,
        ring: &mut Ring<'_>,
        cx: &mut Context<'_>,
        handle: Handle,
        relays: u8,
    ) -> bool {
        let Some(over) = ring.send_find(cx, handle, relays, None) else {
            return false;
        };
        let due = ring.review_in(cx, AGAIN);
        self.0.retain(|find| find.handle != handle);
        let _room = self.0.push(Find {
            handle,
            relays,
            due,
            left: REPEATS,
            over,
            denied: false,
        });
        true
    }

    pub(crate) fn on_answer(&mut self, ring: &Ring<'_>, handle: Handle) {
        let Some(find) = self.0.iter_mut().find(|find| find.handle == handle) else {
            return;
        };
        // The application's FIND goes on until it has the record, whose owner may be between homes.
        if find.relays == 0 && ring.peers.get(handle).is_none() {
            find.denied = true;
        } else {
            self.0.retain(|find| find.handle != handle);
        }
    }

    /// Repeats those that are due, if possible over another link.
    pub(super) fn repeat(&mut self, ring: &mut Ring<'_>, cx: &mut Context<'_>) {
        for find in &mut self.0 {
            if !ring.is_due_or_plan(cx, find.due) {
                continue;
            }
            if let Some(over) = ring.send_find(cx, find.handle, find.relays, Some(find.over)) {
                find.over = over;
            }
            find.due = ring.review_in(cx, AGAIN);
            find.left -= 1;
        }
        self.0.retain(|find| find.left > 0);
    }

    /// How many have had no answer.
    pub(crate) fn unanswered(&self) -> u32 {
        self.0.iter().filter(|find| !find.denied).count() as u32
    }
}
