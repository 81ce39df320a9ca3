//! Crash recovery of a session: it resumes from its record, and reserves new counters before it sends.
//! Spec: driver, "Records"; session, "Records put back".

use super::{SESSION_LIFE, Sessions, record};
use crate::context::{BAD, Context, Step};
use crate::crypto::Suite;
use crate::error::Refusal;
#[cfg(feature = "records")]
use crate::wire::Sid;
use crate::wire::{Handle, Reference};

impl Sessions<'_> {
    /// Reads a session's record back. `on_delivered` gets the sender and the id of each message that it lists.
    pub(crate) fn restore<C: Suite>(
        &mut self,
        cx: &mut Context<'_>,
        bytes: &[u8],
        version: u32,
        mut on_delivered: impl FnMut(Handle, Reference),
    ) -> Step {
        let unix = cx.unix();
        let restored = record::read::<C>(bytes, cx.now, unix.unwrap_or(0));
        // Also if the session is refused: its messages may be sealed again. Spec DLV-34.
        if let Some(restored) = &restored {
            for id in restored.known.iter().rev() {
                on_delivered(restored.session.contact.handle, *id);
            }
            if !(cfg!(feature = "heap") && restored.session.has_deadlines) {
                let last = &mut self.state.last_command;
                last.issued = last.issued.or_later(restored.issued);
            }
        }
        #[cfg(feature = "records")]
        if let Some(restored) = restored.as_ref().filter(|_| unix.is_none()) {
            note_undated(cx, restored.session.sid);
        }
        unix.ok_or(Refusal::NoClock)?;
        let mut restored = restored.ok_or(BAD)?;
        // Its counters may be spent. A session of this age only receives, and its next record says so. Spec HRD-6.
        let renews = cfg!(feature = "heap") && !cx.config.resumes_sessions;
        if renews || cx.config.copied {
            restored.session.aged = restored.session.aged.max(SESSION_LIFE);
        }
        let contact = self.obtain_contact(cx, &restored.peer, restored.chosen)?;
        if cfg!(feature = "heap")
            && restored.session.has_deadlines
            && let Some(device) = self.contacts.get_mut(contact)
        {
            device.note_issued(restored.issued);
        }
        let sid = restored.session.sid;
        // The peer answers a request at once, so no message need leave as a SEAL. Spec HRD-14.
        if renews && let Some(contact) = self.contacts.get_mut(contact) {
            contact.renew = true;
        }
        let terms = restored.session.peer;
        let calls_in = restored.session.peer_calls_in();
        crate::flow::note_terms(&mut self.contacts, contact, terms, calls_in);
        if !self.restore_session(contact, restored.session, version) {
            return Err(BAD.into());
        }
        // Its age would rest on the gateway's word. Spec DEV-24.
        self.state.last_command.bar_all(cx.now);
        // The next block of counters has to be durable before the first of them is used.
        self.persist(cx, sid);
        Ok(None)
    }
}

/// A device without a clock leaves a session's record behind at each start. Only the newest stay, for the ids
/// in them. Spec SLP-18.
#[cfg(feature = "records")]
#[inline]
fn note_undated(cx: &mut Context<'_>, sid: Sid) {
    let undated = &mut cx.own.undated;
    if undated.contains(&sid) {
        return;
    }
    if undated.is_full() {
        let oldest = super::session_key(undated.remove(0));
        cx.out.push_local(crate::egress::LocalJob::Forget(oldest));
    }
    let _has_room = undated.push(sid);
}
