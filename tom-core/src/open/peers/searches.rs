//! How often a destination is searched for. Spec OVL-24.

use super::Peers;
use crate::time::{Instant, Span};
use crate::wire::Handle;

/// The first delay before searching for a destination again. It triples each time. Spec OVL-24.
const SEEK_AGAIN: Span = Span::from_secs(10);
const SEEK_LEAST_OFTEN: Span = Span::from_secs(300);

/// A destination that was looked for.
#[derive(Clone, Copy, Debug)]
pub(super) struct RecentSearch {
    dst: Handle,
    at: Instant,
    /// The delay before the next search.
    wait: Span,
    /// Whether a probe was sent since the search.
    asked: bool,
    /// The time of its peer record at the search. A newer record means that it is back.
    known: u32,
}

impl Peers<'_> {
    /// Records a search for a destination. Returns `false` if the last one is too recent. Spec
    /// OVL-24.
    pub(crate) fn begin_search(&mut self, dst: Handle, now: Instant) -> bool {
        let known = self.signed_at(dst);
        let searches = &mut self.state.searches;
        let position = searches.iter().position(|search| search.dst == dst);
        let mut wait = SEEK_AGAIN;
        if let Some(last) = position.and_then(|at| searches.get(at).copied()) {
            let (passed, news) = (now.since(last.at), known > last.known);
            let least = if news { SEEK_AGAIN } else { last.wait };
            if passed < least {
                return false;
            }
            // A newer peer record or a long pause resets the backoff.
            if !news && passed < SEEK_LEAST_OFTEN {
                wait = last.wait.times(3).min(SEEK_LEAST_OFTEN);
            }
        }
        if let Some(at) = position {
            searches.remove(at);
        } else if searches.is_full() {
            searches.remove(0);
        }
        let begun = RecentSearch {
            dst,
            at: now,
            wait,
            asked: false,
            known,
        };
        searches.push(begun).is_ok()
    }

    /// Whether a probe for a destination is allowed. One is allowed after each search. Spec OVL-24.
    pub(crate) fn may_probe_reach(&mut self, dst: Handle, now: Instant) -> bool {
        let mut searches = self.state.searches.iter_mut();
        let last = searches.find(|search| search.dst == dst && now.since(search.at) < search.wait);
        last.is_none_or(|last| !core::mem::replace(&mut last.asked, true))
    }
}
