//! How sessions plug into the node.

use super::{ContactRef, DecryptedData, Sessions, record as sessions};
use crate::api::{Event, RecordKind};
use crate::concern::Concern;
use crate::context::{Context, Fault};
use crate::egress::{Encoded, LinkRef, SessionJob};
use crate::entropy::Drbg;
use crate::error::DropReason;
use crate::identity::PublicKey;
use crate::session;
use crate::timer::Deadlines;
use crate::wire::{ENVELOPE_AT, Head, Kind, Sid, Trailers, emit_resp_head, wrap_envelope};

impl Concern for Sessions<'_> {
    /// Sessions expire during housekeeping.
    fn deadlines(&mut self, _: &mut Deadlines) {}

    fn streams(&mut self, visit: &mut impl FnMut(&mut Drbg)) {
        visit(&mut self.state.rng);
    }

    #[inline]
    fn has_ageing(&mut self) -> bool {
        !self.sessions.is_empty() || !self.pending.is_empty()
    }

    fn housekeeping(&mut self, cx: &mut Context<'_>) {
        self.purge(cx.now);
    }

    fn record_end(kind: RecordKind, bytes: &[u8]) -> Option<u64> {
        (kind == RecordKind::Session).then(|| sessions::end(bytes))?
    }
}

impl Sessions<'_> {
    pub(crate) fn encode(
        &mut self,
        _: &mut Context<'_>,
        _: LinkRef,
        job: SessionJob,
        space: &mut [u8],
    ) -> Encoded {
        self.encode_resp(job.sid, space)
    }

    /// Encodes a session's RESP, unless the session is already confirmed. Spec ENV-13.
    fn encode_resp(&self, sid: Sid, space: &mut [u8]) -> Encoded {
        let session = self
            .sessions
            .find(&sid.0)
            .and_then(|idx| self.sessions.get(idx));
        let answered = session.filter(|session| session.handshake.has_resp());
        let Some(resp) = answered.map(|session| session.resp) else {
            return Encoded::Gone;
        };
        let head = Head::answer(Kind::Resp, resp.expiry);
        let Some(slot) = space.get_mut(ENVELOPE_AT..) else {
            return Encoded::NoRoom;
        };
        let Ok(at) = emit_resp_head(slot, &head, resp.reference, resp.sid) else {
            return Encoded::NoRoom;
        };
        let Some(noise) = slot.get_mut(at..at + resp.noise.len()) else {
            return Encoded::NoRoom;
        };
        noise.copy_from_slice(&resp.noise);
        let len = at + resp.noise.len();
        wrap_envelope(space, len, &Trailers::NONE).map_or(Encoded::NoRoom, Encoded::Done)
    }

    /// Finds or creates a contact, and frees the state of any contact that it evicts.
    pub(crate) fn obtain_contact(
        &mut self,
        cx: &mut Context<'_>,
        key: &PublicKey,
        chosen: bool,
    ) -> Result<ContactRef, Fault> {
        let mut evicted = None;
        let contact = self.contacts.obtain(key, None, chosen, &mut evicted);
        self.evicted(cx, evicted);
        Ok(contact?)
    }

    /// Frees what an evicted contact held.
    pub(crate) fn evicted(&mut self, cx: &mut Context<'_>, evicted: Option<session::Contact>) {
        let Some(contact) = evicted else { return };
        if let Some(chain) = contact.intro.theirs {
            cx.out.pool.free(chain);
        }
        let handle = contact.handle;
        while let Some(idx) = self.session_of(handle) {
            self.drop_session(idx);
        }
        while let Some(idx) = self.pending_of(handle) {
            self.pending.discard(idx);
        }
    }

    /// Charges a 0-RTT message's public-key work to the neighbour's budget, then to the node's.
    /// Spec SES-9.
    pub(crate) fn seal_budget(
        &mut self,
        cx: &mut Context<'_>,
        link: LinkRef,
    ) -> Result<(), DropReason> {
        let per_minute = cx.config.seal_opens_per_second.saturating_mul(60);
        let now = cx.now;
        let share = cx
            .out
            .link_mut(link)
            .is_some_and(|link| link.seals.take(now, (per_minute / 2).max(60)));
        if share && self.state.opens.take(now, per_minute) {
            return Ok(());
        }
        Err(DropReason::SealBudget)
    }

    pub(crate) fn on_confirmed(&mut self, cx: &mut Context<'_>, decrypted: &DecryptedData) {
        if decrypted.confirmed {
            self.on_established(cx, decrypted.contact, decrypted.sid);
        }
    }

    /// Counts, reports and stores a session whose handshake is complete.
    pub(crate) fn on_established(&mut self, cx: &mut Context<'_>, with: ContactRef, sid: Sid) {
        cx.stats.sessions += 1;
        if let Some(contact) = self.contacts.get(with) {
            cx.out.notify(Event::Session { peer: contact.key });
        }
        if cx.config.keeps_records() {
            self.persist(cx, sid);
        }
    }
}
