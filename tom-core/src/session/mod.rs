//! End-to-end sessions: contacts, shared keys, sealing and decryption. Spec: session.
//!
//! The first message to a node is a 0-RTT message: Noise IK message 1, with the content and an
//! offered session id as its payload. The answer, message 2, gives both ends a session whose
//! messages need no public-key operation. Crossed handshakes and renewals can give a contact
//! several sessions for receiving. Only one is used for sending.
//!
//! `state.rs` has the transitions. This concern knows nothing about routes or the state of messages.

mod commands;
mod concern;
mod contact;
mod cover;
mod decrypt;
mod handshake;
mod introduction;
pub(crate) mod keys;
#[cfg(feature = "open")]
mod one_off;
mod persist;
pub(crate) mod record;
mod restore;
mod seal;
mod state;

pub(crate) use commands::{CAN_OWN_DEVICES, Issued, LastCommand, without_trailer};
pub(crate) use contact::{Contact, ContactRef, Contacts};
pub(crate) use cover::{Cover, LentKey, PairKeys, Pairing, Sealing, take_mark};
pub(crate) use decrypt::Decrypted;
pub(crate) use decrypt::{DataRefused, DecryptedData};
pub(crate) use introduction::TELL_EVERY;
pub(crate) use persist::session_key;
pub(crate) use seal::{Recover, SealRequest, Sealed, is_for_application};

use crate::bounded::{Entry, Idx, Table};
use crate::config::{MAX_ENVELOPE, Settings};
#[cfg(feature = "hybrid")]
use crate::context::Context;
use crate::crypto::noise::Initiator;
use crate::crypto::{self, Key, Suite};
use crate::entropy::Drbg;
use crate::flow::IfHeap;
use crate::identity::{PublicKey, XPublic};
use crate::policy::Bucket;
use crate::time::{Instant, Span};
use crate::wire::{Handle, MaxEnvelope, Reference, Sid, Terms, Window};
use keys::{RxChain, TxChain};
use state::{Handshake, Life};

/// A session sends for at most this long, then a new handshake replaces it.
pub(crate) const SESSION_LIFE: Span = Span::from_secs(24 * 3600);
/// How long a session still receives after it has stopped sending.
pub(crate) const SESSION_GRACE: Span = Span::from_secs(24 * 3600);
/// Sessions kept per contact: the sending one and those before it.
pub(crate) const SESSIONS_PER_CONTACT: u8 = 3;
/// Opposite handshakes within this time count as crossed.
pub(crate) const CROSSED: Span = Span::from_secs(120);
/// How many epochs with gaps a session parks. This depends on memory, not on the wire format.
pub(crate) const PARKED: usize = if cfg!(feature = "heap") { 16 } else { 2 };
/// How many counters a record usually reserves. It is half the smallest window, so the first counters after
/// a restart fit any recipient's window. Spec SES-20.
pub(crate) const RESERVE: u32 = 64;
/// Towards its owner, a device uses the binding ids from this one on. Spec DEV-25.
const SIDS_FOR_OWNER: usize = 4;

/// This node's own identity, with what is derived from it once.
pub(crate) struct Me<'a, K> {
    pub(crate) keys: &'a K,
    pub(crate) public: &'a PublicKey,
    pub(crate) handle: Handle,
    pub(crate) x: &'a XPublic,
}

/// One end of a session.
#[derive(Clone, Debug)]
pub(crate) struct Session {
    /// Our id: DATA that carries it is for this session.
    pub(crate) sid: Sid,
    /// Their id: what our DATA carries.
    pub(crate) peer_sid: Sid,
    pub(crate) contact: ContactRef,
    pub(crate) handshake: Handshake,
    /// Its handshake had a pair key. Spec HYB-1.
    pub(crate) is_hybrid: IfHeap<bool>,
    /// Its peer is a device of this node, whose commands carry a deadline. Spec DEV-25.
    pub(crate) has_deadlines: bool,
    /// When this process created or restored it, and its age at that time.
    pub(crate) created: Instant,
    pub(crate) aged: Span,
    pub(crate) tx: TxChain,
    pub(crate) rx: RxChain<PARKED>,
    pub(crate) ack_root: Key,
    /// The handshake hash: names the session the same way at both ends.
    pub(crate) h: [u8; 32],
    /// Our messages in it that ask for an ACK and are not settled.
    pub(crate) unacked: u32,
    /// One above the highest counter of ours that was proven.
    pub(crate) floor: u32,
    /// The floor its last record holds.
    pub(crate) floor_stored: u32,
    /// The peer's session parameters.
    pub(crate) peer: Terms,
    /// Our RESP, while the handshake has one. It is no field of that enum, whose unused bytes could pick up secrets
    /// from the stack.
    pub(crate) resp: CachedResp,
    /// Counters below this are durable (all of them on a volatile node).
    pub(crate) reserved: u32,
    /// Counters below this are durable once the last record is.
    pub(crate) reserving: u32,
    /// The version and the reservation of the oldest record that storage has not answered.
    pub(crate) awaited: Option<(u32, u32)>,
    /// The version of the last record written.
    pub(crate) version: u32,
    pub(crate) persist_queued: bool,
}

impl Entry for Session {
    type Key = [u8; 4];
    fn key(&self) -> [u8; 4] {
        self.sid.0
    }

    fn has_local_keys() -> bool {
        true
    }
}

impl Session {
    /// How long ago its handshake ended.
    pub(crate) fn age(&self, now: Instant) -> Span {
        let here = now.since(self.created).as_millis();
        Span::from_millis(self.aged.as_millis().saturating_add(here))
    }

    /// How many counters its next record reserves. A long stream would otherwise wait for the disk after every
    /// [`RESERVE`] messages. A larger block ends well inside the window, so that the session can still send after a
    /// restart. Spec SES-20.
    fn block(&self) -> u32 {
        let half = self.peer.window.messages() / 2;
        let is_busy =
            cfg!(feature = "heap") && self.unacked >= RESERVE / 2 && self.tx.peek() >= half;
        if !is_busy {
            return RESERVE;
        }
        let ahead = self.tx.peek().saturating_sub(self.floor);
        (2 * (half - RESERVE))
            .saturating_sub(ahead)
            .min(half)
            .max(RESERVE)
    }

    /// The ACK secret of DATA `n` in the direction `dir`. `sealed` is its ciphertext with the tag.
    fn ack_secret<C: Suite>(&self, dir: u8, n: u32, sealed: &[u8]) -> [u8; 16] {
        let sealed = if planted!(UnboundProof) { &[] } else { sealed };
        crypto::ack_secret_bound::<C>(self.ack_root.as_bytes(), dir, n, sealed)
    }

    /// Whether the peer could follow another message. Spec SES-21.
    pub(crate) fn has_room(&self) -> bool {
        let window = self.peer.window.messages();
        // The peer can follow only one window beyond what it has seen.
        self.tx.peek().saturating_sub(self.floor) < window && self.unacked < window
    }

    /// Whether only missing proofs keep it from sending.
    fn waits_for_proofs(&self) -> bool {
        self.unacked > 0 && !self.has_room()
    }

    /// The direction byte of what we send: 0 from the initiator, 1 from the responder.
    pub(crate) fn dir_out(&self) -> u8 {
        u8::from(!self.handshake.is_initiator())
    }

    /// The direction byte of what we receive.
    pub(crate) fn dir_in(&self) -> u8 {
        u8::from(self.handshake.is_initiator())
    }
}

/// A cached RESP, which is sent again if its 0-RTT message is repeated.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CachedResp {
    pub(crate) reference: Reference,
    pub(crate) expiry: u32,
    /// The initiator's id.
    pub(crate) sid: Sid,
    pub(crate) noise: [u8; crate::wire::NOISE2_LEN],
}

impl CachedResp {
    /// No answer is kept.
    pub(crate) const NONE: Self = Self {
        reference: Reference([0; 8]),
        expiry: 0,
        sid: Sid([0; 4]),
        noise: [0; crate::wire::NOISE2_LEN],
    };
}

/// A handshake we started and whose answer is not here yet.
#[derive(Clone, Debug)]
pub(crate) struct Offered {
    /// The 0-RTT message's reference: the answer names it.
    pub(crate) reference: Reference,
    pub(crate) sid: Sid,
    pub(crate) contact: ContactRef,
    pub(crate) initiator: Initiator,
    pub(crate) is_hybrid: IfHeap<bool>,
    pub(crate) expiry: u32,
    pub(crate) created: Instant,
}

keyed! { Offered, |pending| -> [u8; 8] { pending.reference.0 } }

/// This node's session parameters.
pub(crate) fn own_terms(config: &Settings) -> Terms {
    Terms {
        persists: config.keeps_records(),
        window: if config.is_small_device() {
            Window::Narrow
        } else {
            Window::Wide
        },
        max_envelope: match config.max_envelope {
            ..4_096 => MaxEnvelope::B1200,
            4_096..16_384 => MaxEnvelope::B4096,
            16_384..MAX_ENVELOPE => MaxEnvelope::B16384,
            _ => MaxEnvelope::B65535,
        },
    }
}

/// The concern's small state.
#[derive(Debug)]
#[cfg_attr(feature = "sim-suites", derive(Clone))]
pub(crate) struct SessionState {
    pub(crate) rng: Drbg,
    pub(crate) opens: Bucket,
    /// Sessions dropped during this input, whose records must be removed too.
    pub(crate) dropped: heapless::Vec<Sid, 13, u8>,
    pub(crate) last_command: LastCommand,
}

/// The concern's tables, lent by the storage for one input.
pub(crate) struct Sessions<'a> {
    pub(crate) contacts: Contacts<'a>,
    pub(crate) sessions: Table<'a, Session>,
    pub(crate) pending: Table<'a, Offered>,
    pub(crate) state: &'a mut SessionState,
}

impl Sessions<'_> {
    /// Whether neither a session nor a pending handshake uses this id. Spec SES-12.
    fn is_free(&self, sid: [u8; 4]) -> bool {
        let in_use = self.sessions.find(&sid).is_some()
            || self.pending.iter().any(|(_, pending)| pending.sid.0 == sid);
        !in_use && sid != [0; 4]
    }

    /// This node's id for a new session. It also tells the peer whether that is the owner. Spec HRD-1, DEV-25.
    fn binding_sid<C: Suite>(&self, ck: &[u8; 32], dir: u8, is_to_owner: bool) -> Option<Sid> {
        let all = crypto::binding_sids::<C>(ck, dir);
        let mut at = if is_to_owner { SIDS_FOR_OWNER } else { 0 };
        while !self.is_free(*all.get(at)?) {
            at += 1;
        }
        all.get(at).copied().map(Sid)
    }

    /// Frees a slot in the sending window after a message was `proven`, expired or was sealed
    /// again.
    ///
    /// Returns whether so many were proven that the session's record is out of date.
    pub(crate) fn settled(&mut self, sid: Sid, n: Option<u32>, proven: bool) -> bool {
        let idx = self.sessions.find(&sid.0);
        let Some(session) = idx.and_then(|idx| self.sessions.get_mut(idx)) else {
            return false;
        };
        session.unacked = session.unacked.saturating_sub(1);
        if let (Some(n), true) = (n, proven) {
            session.floor = session.floor.max(n.saturating_add(1));
        }
        session.floor.saturating_sub(session.floor_stored) >= session.block() / 2
    }

    /// The session in which messages to this contact are sealed.
    pub(crate) fn in_use(&self, now: Instant, at: ContactRef) -> Option<&Session> {
        let contact = self.contacts.get(at)?;
        let session = self.sessions.by_key(&contact.send?.0)?;
        (session.life(contact, now) == Life::InUse).then_some(session)
    }

    /// The session that can carry another message to this contact, ignoring its length.
    pub(crate) fn sending(
        &self,
        now: Instant,
        config: &Settings,
        at: ContactRef,
    ) -> Option<&Session> {
        let session = self.in_use(now, at)?;
        let is_reserved = !config.keeps_records() || session.tx.peek() < session.reserved;
        let usable = session.has_room() && is_reserved;
        usable.then_some(session)
    }

    /// Whether a third party may be the reason why no session carries a message to this contact: by a NACK, or by
    /// withholding proofs. Spec HRD-9.
    pub(crate) fn is_obstructed(&self, now: Instant, at: ContactRef) -> bool {
        self.is_renewing(at) || self.in_use(now, at).is_some_and(Session::waits_for_proofs)
    }

    /// Whether this session is with a device of this node.
    pub(crate) fn has_deadlines(&self, sid: Sid) -> bool {
        (self.sessions.by_key(&sid.0)).is_some_and(|session| session.has_deadlines)
    }

    /// Whether only missing proofs keep this session from sending.
    pub(crate) fn is_full(&self, sid: Sid) -> bool {
        let session = self.sessions.by_key(&sid.0);
        session.is_some_and(Session::waits_for_proofs)
    }

    /// Whether NO_KEY has started a renewal that no handshake has completed yet. Spec SES-32.
    pub(crate) fn is_renewing(&self, at: ContactRef) -> bool {
        self.contacts.get(at).is_some_and(|contact| contact.renew)
    }

    /// Some session with this contact.
    pub(crate) fn session_of(&self, handle: Handle) -> Option<Idx> {
        self.sessions
            .iter()
            .find(|(_, s)| s.contact.handle == handle)
            .map(|(idx, _)| idx)
    }

    /// Some handshake pending with this contact.
    pub(crate) fn pending_of(&self, handle: Handle) -> Option<Idx> {
        self.pending
            .iter()
            .find(|(_, p)| p.contact.handle == handle)
            .map(|(idx, _)| idx)
    }

    /// Gives up on a handshake.
    pub(crate) fn drop_pending(&mut self, idx: Idx) {
        let contact = self.pending.get(idx).map(|entry| entry.contact);
        self.pending.discard(idx);
        if let Some(contact) = contact.and_then(|at| self.contacts.get_mut(at)) {
            contact.pending = contact.pending.saturating_sub(1);
        }
    }

    /// Removes a session and its keys.
    pub(crate) fn drop_session(&mut self, idx: Idx) {
        let Some((sid, contact)) = self.sessions.get(idx).map(|s| (s.sid, s.contact)) else {
            return;
        };
        // Drop it in place, so that no move leaves a copy of its keys.
        self.sessions.discard(idx);
        // This overflows only if many are dropped at once. A leftover record just restores a spare
        // session.
        let _full = self.state.dropped.push(sid);
        if let Some(contact) = self.contacts.get_mut(contact) {
            contact.sessions = contact.sessions.saturating_sub(1);
            if contact.send == Some(sid) {
                contact.send = None;
            }
        }
    }

    /// Drops expired sessions, and wipes the keys of gaps that are a day old.
    pub(crate) fn purge(&mut self, now: Instant) {
        let life = SESSION_LIFE.as_millis() + SESSION_GRACE.as_millis();
        let mut next = self.sessions.oldest();
        while let Some(idx) = next {
            next = self.sessions.after(idx);
            let Some(session) = self.sessions.get_mut(idx) else {
                continue;
            };
            session.rx.expire(now);
            if session.age(now).as_millis() > life {
                self.drop_session(idx);
            }
        }
    }

    /// Drops the handshakes that `over` selects. Their RESPs can no longer be read.
    pub(crate) fn purge_pending(&mut self, mut over: impl FnMut(&Offered) -> bool) {
        let mut next = self.pending.oldest();
        while let Some(idx) = next {
            next = self.pending.after(idx);
            if self.pending.get(idx).is_some_and(&mut over) {
                self.drop_pending(idx);
            }
        }
    }

    /// Whether a hybrid session carries the next message, and the pair's entry needs no news.
    #[cfg(feature = "hybrid")]
    #[inline]
    pub(crate) fn has_hybrid_session(&self, cx: &Context<'_>, at: ContactRef) -> bool {
        let is_current = self.contacts.get(at).is_some_and(|contact| {
            let pairing = contact.pairing.get();
            pairing.is_some_and(|pairing| pairing.has_key && pairing.is_chosen == contact.chosen)
        });
        let session = self.sending(cx.now, cx.config, at);
        is_current && session.is_some_and(|session| session.is_hybrid.is_set())
    }
}

#[cfg(test)]
mod tests;
