//! A node that may soon stop gives its mail and its recalls to holders. The requests for that poll until each message
//! has a holder and each recall is confirmed, or until a timeout. Spec CUS-19.

use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use crate::api::{Reply, RequestId};
use crate::base::Base;
use crate::spool::MaybeSpool;

const TIMEOUT: Span = Span::from_secs(2);
const POLL_INTERVAL: Span = Span::from_millis(50);
/// A holder confirms a recall only when it is asked again, once its own replicas have confirmed. Spec CUS-26.
const ASK_AGAIN: Span = Span::from_millis(500);
/// So a recall may take this many round trips over a carrier.
const RECALL_ROUND_TRIPS: u64 = 3;
const MAX_WAITING: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Deposits {
    /// The requests that wait for holders, each with its time.
    waiting: Vec<(RequestId, Instant)>,
    poll_at: Option<Instant>,
    /// The time of the last request that has timed out. Earlier messages have had their chance.
    given_up: Option<Instant>,
    last_recall: Option<Instant>,
    /// When the core last got the command `Deposit` for a request.
    hurried_at: Option<Instant>,
}

impl Deposits {
    pub(super) const fn deadline(&self) -> Option<Instant> {
        self.poll_at
    }

    pub(super) fn cancel(&mut self, id: RequestId) {
        self.waiting.retain(|(other, _)| *other != id);
    }

    pub(super) const fn check_room(&self) -> Result<(), Refusal> {
        if self.waiting.len() >= MAX_WAITING {
            return Err(Refusal::Backpressure);
        }
        Ok(())
    }

    pub(super) fn push(&mut self, now: Instant, id: RequestId) {
        self.waiting.push((id, now));
        self.poll_at = Some(now);
        self.hurried_at = Some(now);
    }

    pub(super) const fn note_recall(&mut self, now: Instant) {
        self.last_recall = Some(now);
    }

    /// The age of the newest message that only this node has, or of the newest recall while any is open.
    pub(super) fn youngest_undone<K: Keys>(
        &self,
        base: &mut Base<K>,
        spool: &MaybeSpool,
    ) -> Option<Span> {
        let recalled = self.last_recall.unwrap_or(base.started);
        let open = base
            .node
            .has_open_recalls()
            .then(|| base.now.since(recalled));
        open.into_iter().chain(youngest_unkept(base, spool)).min()
    }

    #[inline]
    pub(super) fn is_due(&self, now: Instant) -> bool {
        self.poll_at.is_some_and(|at| at <= now)
    }

    /// Answers the requests that have no reason to wait any longer. Returns whether the holders are to be asked again.
    pub(super) fn poll<K: Keys>(&mut self, base: &mut Base<K>, spool: &MaybeSpool) -> bool {
        let now = base.now;
        self.poll_at = None;
        let undone = self.youngest_undone(base, spool);
        let is_untried = |age| self.given_up.is_none_or(|at| age < now.since(at));
        let has_hope = undone.is_some_and(is_untried);
        // A guest's mail has to cross its carrier first.
        let holder = base.gateway().filter(|gateway| gateway.holds_mail);
        let patience = holder.map_or(Span::ZERO, |it| it.patience);
        let is_recalling = base.node.has_open_recalls();
        let round_trips = if is_recalling { RECALL_ROUND_TRIPS } else { 1 };
        let timeout = TIMEOUT.plus(Span::from_millis(round_trips * patience.as_millis()));
        for (id, asked) in core::mem::take(&mut self.waiting) {
            if has_hope && now.since(asked) < timeout {
                self.waiting.push((id, asked));
                self.poll_at = Some(now.plus(POLL_INTERVAL));
                continue;
            }
            if has_hope {
                self.given_up = Some(asked);
            }
            base.outputs.reply(id, Ok(Reply::done(undone.is_none())));
        }
        let is_due = |at: Instant| now.since(at) >= ASK_AGAIN.plus(patience);
        let asks_again =
            is_recalling && self.poll_at.is_some() && self.hurried_at.is_some_and(is_due);
        if asks_again {
            self.hurried_at = Some(now);
        }
        asks_again
    }
}

/// The age of the newest message that only this node has. Those of its guests count as new.
fn youngest_unkept<K: Keys>(base: &mut Base<K>, spool: &MaybeSpool) -> Option<Span> {
    if crate::HAS_CARRIERS && base.node.would_strand_guests() {
        return Some(Span::ZERO);
    }
    let mut messages = base.node.unsettled();
    if let Some(spool) = spool.get() {
        spool.list_outgoing(base.now, base.time(), &mut messages);
    }
    let unkept = messages.iter().filter(|message| message.holders == 0);
    unkept.map(|message| message.age).min()
}
