//! A sender that is back lets its recipients hear of it, since their pauses may have grown to minutes. Spec FIL-7.

use tom_core::time::{Instant, Span};

use super::Transfer;
use super::round::Round;
use crate::api::TransferState as State;
use crate::context::Reach;

/// The first link need not lead to a recipient yet, so the sender keeps asking for this long.
const ASKS_FOR: Span = Span::from_secs(30);
const ASK_EVERY: Span = Span::from_secs(2);

#[derive(Debug)]
pub(super) struct Comeback {
    /// Since when the node has been seen with a link.
    linked_since: Option<Instant>,
}

impl Comeback {
    pub(super) const fn new() -> Self {
        Self { linked_since: None }
    }

    pub(super) fn run<'a>(
        &mut self,
        round: &mut Round<'_>,
        transfers: impl Iterator<Item = &'a Transfer>,
    ) {
        if round.cx.reach() == Reach::Nobody {
            self.linked_since = None;
            return;
        }
        let now = round.cx.now();
        let since = *self.linked_since.get_or_insert(now);
        if now.since(since) >= ASKS_FOR {
            return;
        }
        for transfer in transfers {
            let is_broken_off = transfer.is_outgoing()
                && transfer.state == State::Moving
                && transfer.stream.is_none();
            if is_broken_off && round.streams.tokens.heard(&transfer.peer) < Some(since) {
                round.streams.ask_provider(round.cx, transfer.peer);
                round.wake_at(now.plus(ASK_EVERY));
            }
        }
    }
}
