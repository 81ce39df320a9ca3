//! The requests `dial` with `retry` that wait for a link, until a timeout. The retries are those of any
//! [join](crate::join).

use alloc::vec::Vec;

use tom_core::error::Refusal;
use tom_core::identity::Keys;
use tom_core::time::{Instant, Span};

use crate::Peer;
use crate::api::{Reply, RequestId};
use crate::base::Base;
use crate::links::Links;

const TIMEOUT: Span = Span::from_secs(5);
const CAPACITY: usize = 256;

#[derive(Debug)]
struct RetryDial {
    id: RequestId,
    peer: Peer,
    until: Instant,
}

#[derive(Debug, Default)]
pub(super) struct RetryDials {
    pending: Vec<RetryDial>,
}

impl RetryDials {
    pub(super) const fn check_room(&self) -> Result<(), Refusal> {
        if self.pending.len() >= CAPACITY {
            return Err(Refusal::Backpressure);
        }
        Ok(())
    }

    pub(super) fn push(&mut self, now: Instant, id: RequestId, peer: Peer) {
        let until = now.plus(TIMEOUT);
        self.pending.push(RetryDial { id, peer, until });
    }

    /// Answers the requests that have a link to their peer or to one of its relays, and those that have timed out.
    pub(super) fn tick<K: Keys>(&mut self, base: &mut Base<K>, links: &Links) {
        for dial in core::mem::take(&mut self.pending) {
            let is_linked = dial.peer.address == base.address()
                || links.has(&dial.peer.address)
                || dial.peer.relays().any(|relay| links.has(&relay.address));
            if is_linked || dial.until <= base.now {
                base.outputs.reply(dial.id, Ok(Reply::done(is_linked)));
            } else {
                self.pending.push(dial);
            }
        }
    }

    pub(super) fn deadline(&self) -> Option<Instant> {
        self.pending.iter().map(|dial| dial.until).min()
    }

    pub(super) fn cancel(&mut self, id: RequestId) {
        self.pending.retain(|dial| dial.id != id);
    }
}
