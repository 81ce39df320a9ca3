//! The requests that this node has sent or forwarded, and where their replies go. Spec: ring, "Requests".

use super::Requester;
use crate::bounded::Table;
use crate::context::Context;
use crate::egress::LinkRef;
use crate::flow::{self, Waiter};
use crate::time::{Instant, Span};

/// How long a request waits for replies. Spec RNG-25.
const LIFE: Span = Span::from_secs(5);
/// The most replies to one request. Spec RNG-25.
const REPLIES: u8 = 16;

/// The way back for the replies to a request.
#[derive(Clone, Debug)]
pub(crate) struct PendingRequest {
    nonce: u32,
    origin: Requester,
    to: LinkRef,
    at: Instant,
    replies: u8,
}

keyed! { PendingRequest, |request| -> u32 { request.nonce } }

impl PendingRequest {
    fn waiter(&self, now: Instant) -> Waiter {
        if self.replies > 0 || self.origin == Requester::Notice || now.since(self.at) >= LIFE {
            return Waiter::Nobody;
        }
        self.origin.link().map_or(Waiter::ThisNode, Waiter::Link)
    }
}

pub(crate) struct PendingRequests<'a>(Table<'a, PendingRequest>);

impl<'a> PendingRequests<'a> {
    pub(super) const fn new(table: Table<'a, PendingRequest>) -> Self {
        Self(table)
    }

    /// Remembers where the replies to a request go. The oldest request makes room.
    pub(crate) fn note(&mut self, cx: &Context<'_>, nonce: u32, origin: Requester, to: LinkRef) {
        let at = cx.now;
        flow::spare_others(cx, &mut self.0, origin.link(), |old| old.waiter(at));
        let oldest = self.0.oldest().filter(|_| self.0.is_full());
        if let Some(idx) = self.0.find(&nonce).or(oldest) {
            self.0.discard(idx);
        }
        let _room = self.0.insert(PendingRequest {
            nonce,
            origin,
            to,
            at,
            replies: 0,
        });
    }

    /// Counts a reply, and returns who wants it. Spec RNG-25.
    pub(crate) fn match_reply(
        &mut self,
        now: Instant,
        nonce: u32,
        over: LinkRef,
    ) -> Option<Requester> {
        let request = self.0.by_key_mut(&nonce)?;
        let most = if matches!(request.origin, Requester::Link(_) | Requester::Mail) {
            REPLIES
        } else {
            1
        };
        if request.to != over || request.replies >= most || now.since(request.at) >= LIFE {
            return None;
        }
        request.replies += 1;
        Some(request.origin)
    }

    pub(crate) fn contains(&self, nonce: u32) -> bool {
        self.0.find(&nonce).is_some()
    }

    pub(crate) fn purge(&mut self, now: Instant) {
        while let Some(idx) = self.0.oldest()
            && let Some(request) = self.0.get(idx)
            && now.since(request.at) >= LIFE
        {
            self.0.discard(idx);
        }
    }
}
