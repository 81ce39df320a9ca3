//! Expiry of pending handshakes: a timeout, cut short once the SEAL that offered the session has left the outbox.
//! Spec: session, "Answer".

use super::Messages;
use crate::context::Context;
use crate::session::{ContactRef, Sessions};
use crate::time::Span;

/// A handshake outlives its message by this much.
const PENDING_GRACE: Span = Span::from_secs(60);

impl Messages<'_> {
    /// Whether a 0-RTT message may offer a session. Expired handshakes do not count against the
    /// limit. Spec SES-11.
    #[inline(never)]
    pub(crate) fn ready_to_offer(
        &self,
        cx: &Context<'_>,
        session: &mut Sessions<'_>,
        contact: ContactRef,
    ) -> bool {
        if !session.may_offer(cx.config, contact) {
            self.purge_handshakes(cx, session);
        }
        session.may_offer(cx.config, contact)
    }

    /// Forgets handshakes whose answer will not come. Spec SES-11.
    pub(crate) fn purge_handshakes(&self, cx: &Context<'_>, session: &mut Sessions<'_>) {
        let (now, unix) = (cx.now, cx.unix());
        let skew = cx.config.skew.as_secs();
        let (outbox, links) = (&self.outbox, &cx.out.links);
        // Spec SES-39.
        let is_late = |age: Span| {
            age >= PENDING_GRACE
                && links
                    .iter()
                    .all(|(_, link)| age >= link.patience(0).times(4))
        };
        session.purge_pending(|pending| {
            // RESP travels with the proof, so it is unlikely to come a minute later.
            let gone = outbox.find(&pending.reference.0).is_none();
            let end = u64::from(pending.expiry) + skew;
            (gone && is_late(now.since(pending.created))) || unix.is_some_and(|unix| end < unix)
        });
    }
}
