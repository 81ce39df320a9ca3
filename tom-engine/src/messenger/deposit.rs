//! A node that may soon stop gives its mail to holders. Spec CUS-19.

use alloc::vec::Vec;

use tom_core::api::{Command, Input};
use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use super::Messenger;
use crate::api::{Reply, RequestId};

const PATIENCE: Span = Span::from_secs(2);
const LOOK_EVERY: Span = Span::from_millis(50);
const MAX_WAITING: usize = 64;

#[derive(Debug, Default)]
pub(super) struct Deposits {
    /// The requests that wait for holders, each with its time.
    waiting: Vec<(RequestId, Instant)>,
    look_at: Option<Instant>,
    /// The time of the last request that has run out of patience. Earlier messages have had their chance.
    given_up: Option<Instant>,
}

impl Deposits {
    pub(super) const fn deadline(&self) -> Option<Instant> {
        self.look_at
    }

    pub(super) fn cancel(&mut self, id: RequestId) {
        self.waiting.retain(|(other, _)| *other != id);
    }
}

impl<K: Keys> Messenger<K> {
    /// Returns false if this node cannot reach any holder.
    pub(crate) fn deposit_now(&mut self) -> bool {
        self.network.links().next().is_some() && self.command(Command::Deposit).is_ok()
    }

    /// The reply says whether every message is proven or has a holder.
    pub(crate) fn deposit_on_request(&mut self, id: RequestId) -> Result<(), Refusal> {
        if self.deposits.waiting.len() >= MAX_WAITING {
            return Err(Refusal::Backpressure);
        }
        let is_safe = self.youngest_unkept().is_none();
        if is_safe || !self.deposit_now() {
            self.base.outputs.reply(id, Ok(Reply::done(is_safe)));
            return Ok(());
        }
        self.deposits.waiting.push((id, self.base.now));
        self.deposits.look_at = Some(self.base.now);
        Ok(())
    }

    pub(super) fn continue_deposits(&mut self) {
        let now = self.base.now;
        if self.deposits.look_at.take_if(|at| *at <= now).is_none() {
            return;
        }
        // The core's ages are those of its last input.
        self.feed_or_drain(|| Input::Tick);
        let unkept = self.youngest_unkept();
        let is_untried = |age| self.deposits.given_up.is_none_or(|at| age < now.since(at));
        let has_hope = unkept.is_some_and(is_untried);
        for (id, asked) in core::mem::take(&mut self.deposits.waiting) {
            if has_hope && now.since(asked) < PATIENCE {
                self.deposits.waiting.push((id, asked));
                self.deposits.look_at = Some(now.plus(LOOK_EVERY));
                continue;
            }
            if has_hope {
                self.deposits.given_up = Some(asked);
            }
            self.base
                .outputs
                .reply(id, Ok(Reply::done(unkept.is_none())));
        }
    }

    /// The age of the newest message that only this node has.
    fn youngest_unkept(&mut self) -> Option<Span> {
        let mut messages = self.base.node.unsettled();
        if let Some(spool) = self.spool.get() {
            spool.list_outgoing(self.base.now, self.base.time(), &mut messages);
        }
        let unkept = messages.iter().filter(|message| message.holders == 0);
        unkept.map(|message| message.age).min()
    }
}
