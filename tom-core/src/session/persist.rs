//! When the records of sessions are written. Spec: driver, "Records".

use super::{ContactRef, Sessions};
use crate::api::{RecordKey, RecordKind};
use crate::context::Context;
use crate::egress::LocalJob;
use crate::wire::Sid;

/// The record of a session.
pub(crate) fn session_key(sid: Sid) -> RecordKey {
    let [a, b, c, d] = sid.0;
    RecordKey {
        kind: RecordKind::Session,
        id: [a, b, c, d, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0],
    }
}

impl Sessions<'_> {
    /// Queues a session's record, once.
    pub(crate) fn persist(&mut self, cx: &mut Context<'_>, sid: Sid) {
        let Some(idx) = self.sessions.find(&sid.0) else {
            return;
        };
        let Some(session) = self.sessions.get_mut(idx) else {
            return;
        };
        if !session.persist_queued {
            session.persist_queued = cx.out.push_local(LocalJob::PersistSession(sid));
        }
    }

    /// Queues the records of a contact's sessions, whose windows remember what was received.
    pub(crate) fn persist_windows(&mut self, cx: &mut Context<'_>, contact: ContactRef) {
        let mut next = self.sessions.oldest();
        while let Some(idx) = next {
            next = self.sessions.after(idx);
            let session = self.sessions.get(idx);
            if let Some(sid) = session.filter(|s| s.contact == contact).map(|s| s.sid) {
                self.persist(cx, sid);
            }
        }
    }

    /// Offers the session records that storage refused again. Spec DRV-15.
    pub(crate) fn offer_again(&mut self, cx: &mut Context<'_>) {
        let mut next = self.sessions.oldest();
        while let Some(idx) = next {
            next = self.sessions.after(idx);
            let session = self.sessions.get(idx);
            if let Some(sid) = session.filter(|s| s.reserved != s.reserving).map(|s| s.sid) {
                self.persist(cx, sid);
            }
        }
    }
}
