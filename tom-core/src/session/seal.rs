//! Seals plaintext into envelopes. Spec: session, "0-RTT" and "Transport".

use super::commands::{CAN_OWN_DEVICES, Issued, TRAILER_LEN, put_trailer};
use super::{ContactRef, Cover, LentKey, Me, Offered, Sealing, Sessions, own_terms};
use crate::config::{CARRIED_BY_ALL, Settings};
use crate::crypto::noise::{self, Reopen};
use crate::crypto::{self, Key, Suite, TAG_LEN};
use crate::error::{Misuse, Refusal};
use crate::flow::IfHeap;
use crate::identity::{Keys, SharedSecret, WeakKey, XPublic};
use crate::time::Instant;
use crate::wire::port::{PortContent, PortHeader};
use crate::wire::{
    Class, Commit, ContentHead, ContentKind, Flags, Handle, Head, Kind, MAX_HOPS, MessageId,
    SealPayload, Secret, Sid, data_sealed_at, emit_data_head, emit_seal_head, message_id,
    seal_noise_at, set_commit,
};

/// The parameters for sealing the content at the start of the scratch buffer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct SealRequest {
    pub(crate) contact: ContactRef,
    pub(crate) content_len: usize,
    pub(crate) class: Class,
    pub(crate) trace: bool,
    pub(crate) expiry: u32,
    pub(crate) issued: IfHeap<Issued>,
    /// The content asks for an ACK and counts against the session's window.
    pub(crate) wants_ack: bool,
    /// The prekey for a 0-RTT message. Without one, the identity key is used. Spec PRE-5.
    #[cfg(feature = "open")]
    pub(crate) prekey: Option<crate::wire::open::Prekey>,
    pub(crate) cover: IfHeap<Cover>,
    /// The pair key for a 0-RTT message. Without one, that is classical. Spec HYB-1.
    pub(crate) pair_key: IfHeap<Option<LentKey>>,
}

impl SealRequest {
    /// Whether the content at the start of `scratch` is an empty PAD, which has nothing to protect. Spec DLV-35.
    pub(crate) fn asks_for_session(&self, scratch: &[u8]) -> bool {
        let content = scratch.get(..self.content_len).unwrap_or_default();
        ContentHead::parse(content)
            .is_ok_and(|(head, body)| head.kind == ContentKind::Pad && body.is_empty())
    }

    /// The header of the envelope's first attempt.
    const fn head(&self, kind: Kind, dst: Handle) -> Head {
        Head {
            kind,
            flags: Flags::new(self.class)
                .with_commit(true)
                .with_trace(self.trace),
            attempt: 0,
            hop: MAX_HOPS,
            expiry: self.expiry,
            dst,
        }
    }
}

/// The key that a 0-RTT message is sealed to, with its number and its agreement with our identity
/// key.
struct SealedTo {
    kid: u8,
    key: XPublic,
    ss: SharedSecret,
}

/// An envelope, now at the start of the scratch buffer.
#[derive(Debug)]
pub(crate) struct Sealed {
    pub(crate) len: usize,
    pub(crate) id: MessageId,
    pub(crate) secret: Secret,
    pub(crate) recover: Recover,
    /// The session it was sealed in, and whether that session now needs a new record.
    pub(crate) session: Option<Sid>,
    pub(crate) persist: bool,
    pub(crate) cover: IfHeap<Cover>,
}

/// The key to decrypt our own envelope again, so that no copy of the plaintext is stored.
#[derive(Clone, Debug)]
pub(crate) enum Recover {
    /// A 0-RTT message's payload key.
    Seal(Reopen),
    /// A session's epoch key and the counter.
    Data { key: Key, n: u32 },
    /// It is not sealed yet: it waits for a session.
    Plain,
}

/// What a 0-RTT message that offers a session adds to its content.
const ONE_SHOT: usize = 24 + 96 + 1 + Sid::LEN;

impl Recover {
    /// The counter it was sealed under, in session.
    pub(crate) const fn n(&self) -> Option<u32> {
        match self {
            Self::Seal(_) | Self::Plain => None,
            Self::Data { n, .. } => Some(*n),
        }
    }
}

impl Sessions<'_> {
    /// Seals the content at the start of `scratch`, in session where there is one. Spec SES-5.
    ///
    /// Fails without any change if the contact is unknown. Also fails if the envelope would be too
    /// long, which callers rule out. A handshake may have been evicted in that case.
    pub(crate) fn seal<K: Keys, C: Suite>(
        &mut self,
        (now, unix): (Instant, u64),
        config: &Settings,
        me: &Me<'_, K>,
        scratch: &mut [u8],
        request: SealRequest,
    ) -> Result<Sealed, Refusal> {
        if request.cover.is(Sealing::AwaitsKey) {
            return Ok(self.hold(request));
        }
        if request.cover.is(Sealing::Exchange) {
            return self.seal_one_shot::<K, C>(now, config, me, scratch, request, None);
        }
        match self.sendable(now, config, &request) {
            Some(sid) => self.seal_data::<C>((now, unix), scratch, request, sid, config),
            None if request.content_len + ONE_SHOT > CARRIED_BY_ALL as usize => {
                Ok(self.hold(request))
            }
            // It waits for a direct link, so it must not use up the offers of a session. Spec NAT-29.
            None if config.direct_only() && is_for_application(scratch) => Ok(self.hold(request)),
            None if port_header(scratch).is_some_and(|header| header.has(PortHeader::SESSION)) => {
                Ok(self.hold(request))
            }
            None if !planted!(NackDowngrades)
                && self.is_obstructed(now, request.contact)
                && !request.asks_for_session(scratch) =>
            {
                Ok(self.hold(request))
            }
            None => {
                // The handshake gives a binding id later.
                let offer = self
                    .may_offer(config, request.contact)
                    .then_some(Sid([0; 4]));
                if offer.is_some() && self.pending.is_full() {
                    let oldest = self.pending.oldest();
                    oldest.into_iter().for_each(|idx| self.drop_pending(idx));
                }
                self.seal_one_shot::<K, C>(now, config, me, scratch, request, offer)
            }
        }
    }

    /// Takes back an envelope that has not left. Its counter stays spent.
    #[cfg(feature = "open")]
    pub(crate) fn discard(&mut self, sealed: Sealed) {
        if let Some(sid) = sealed.session {
            let _outdated = self.settled(sid, None, false);
        } else if let Some(offer) = self.pending.find(&sealed.id.reference().0) {
            self.drop_pending(offer);
        }
    }

    /// Seals the content for custody, as a 0-RTT message that offers no session. It may exceed what
    /// relays carry. Returns `None` if it exceeds the recipient's known limit. Spec CUS-3.
    #[cfg(feature = "open")]
    pub(crate) fn seal_for_custody<K: Keys, C: Suite>(
        &mut self,
        now: Instant,
        config: &Settings,
        me: &Me<'_, K>,
        scratch: &mut [u8],
        request: SealRequest,
    ) -> Option<Sealed> {
        let longest = self.accepts(request.contact, config);
        if longest.is_some_and(|longest| request.content_len + ONE_SHOT > longest) {
            return None;
        }
        self.seal_one_shot::<K, C>(now, config, me, scratch, request, None)
            .ok()
    }

    /// The session for this message. It must be young enough and durable, and have room in its
    /// window and a large enough size limit.
    fn sendable(&mut self, now: Instant, config: &Settings, request: &SealRequest) -> Option<Sid> {
        self.carries(now, config, request.contact, request.content_len)
    }

    /// The session that carries this much content to a contact now. Spec ENV-8.
    pub(crate) fn carries(
        &self,
        now: Instant,
        config: &Settings,
        at: ContactRef,
        content_len: usize,
    ) -> Option<Sid> {
        let session = self.sending(now, config, at)?;
        fits(session, content_len).then_some(session.sid)
    }

    /// Whether the contact's latest session shows that it cannot take this much content. Spec ENV-8.
    #[cfg(feature = "open")]
    pub(crate) fn is_too_long(&self, at: ContactRef, content_len: usize) -> bool {
        let sid = self.contacts.get(at).and_then(|contact| contact.send);
        let session = sid.and_then(|sid| self.sessions.get(self.sessions.find(&sid.0)?));
        session.is_some_and(|session| !fits(session, content_len))
    }

    /// Leaves a long message unsealed, under a random id, until a session gives the recipient's
    /// size limit. Relays and the recipient might refuse it as a 0-RTT message. Spec ENV-8.
    pub(crate) fn hold(&mut self, request: SealRequest) -> Sealed {
        let mut id = [0; 16];
        self.state.rng.fill(&mut id);
        let cover = if request.cover.is(Sealing::AwaitsKey) {
            request.cover
        } else {
            request.cover.with(Sealing::Unsealed)
        };
        Sealed {
            len: request.content_len,
            id: MessageId::beginning_a_run(id),
            secret: Secret(self.state.rng.array()),
            recover: Recover::Plain,
            session: None,
            persist: false,
            cover,
        }
    }

    /// Seals a session message. Its nonce is the full counter. Spec SES-19.
    fn seal_data<C: Suite>(
        &mut self,
        (now, unix): (Instant, u64),
        scratch: &mut [u8],
        mut request: SealRequest,
        sid: Sid,
        config: &Settings,
    ) -> Result<Sealed, Refusal> {
        let gone = Refusal::Misuse(Misuse::UnknownId);
        let contact = self.contacts.get(request.contact).ok_or(gone)?;
        let (recipient, handle) = (contact.key, contact.handle);
        let idx = self.sessions.find(&sid.0).ok_or(gone)?;
        let session = self.sessions.get_mut(idx).ok_or(gone)?;

        let head = request.head(Kind::Data, handle);
        let at = data_sealed_at(head.flags);
        let too_long = too_long(scratch.len(), at + TAG_LEN);
        if CAN_OWN_DEVICES && session.has_deadlines {
            let deadline = session.deadline(now, unix, request.expiry);
            let issued = request.issued.get().copied().unwrap_or_default();
            request.content_len =
                put_trailer(scratch, request.content_len, issued, deadline).ok_or(too_long)?;
        }
        let end = at + request.content_len;
        if end + TAG_LEN > scratch.len() {
            return Err(too_long);
        }
        scratch.copy_within(..request.content_len, at);
        request
            .cover
            .put_mark(session.is_hybrid.is_set(), scratch.get_mut(at));
        let (n, key) = session.tx.take::<C>().ok_or(gone)?;
        let dir = session.dir_out();
        // The commitment depends on the ciphertext, so it cannot be in the AAD. Spec HRD-3.
        let aad = crypto::data_aad(
            Kind::Data.vt(),
            head.flags.byte(),
            request.expiry,
            &recipient,
            &session.peer_sid.0,
            n,
            None,
        );
        let len = end + TAG_LEN;
        let sealed = scratch.get_mut(at..len).ok_or(too_long)?;
        let (body, tag) = sealed.split_last_chunk_mut().ok_or(too_long)?;
        *tag = C::aead_seal(key.as_bytes(), u64::from(n), aad.as_bytes(), body);
        let secret = session.ack_secret::<C>(dir, n, sealed);
        let commit = crypto::commit::<C>(request.expiry, &handle, &secret);
        let n16 = (n & 0xFFFF) as u16;
        emit_data_head(scratch, &head, session.peer_sid, n16, Some(Commit(commit)))
            .map_err(|_| too_long)?;
        if request.wants_ack {
            session.unacked += 1;
        }
        // The record has the time of issue, which the clock may be behind after a restart. Spec DEV-28.
        let is_dated = |issued: &Issued| session.has_deadlines && *issued != Issued::UNKNOWN;
        let persist = config.keeps_records()
            && (n.saturating_add(session.block() / 2) >= session.reserved
                || request.issued.get().is_some_and(is_dated));
        let id = message_id(scratch.get(..len).ok_or(too_long)?).ok_or(too_long)?;
        let sealing = if session.is_hybrid.is_set() {
            Sealing::InHybridSession
        } else {
            Sealing::Classical
        };
        Ok(Sealed {
            len,
            id,
            secret: Secret(secret),
            recover: Recover::Data { key, n },
            session: Some(sid),
            persist,
            cover: request.cover.with(sealing),
        })
    }

    /// Seals a 0-RTT message with a fresh ephemeral key. Spec ENT-4, SES-2, SES-5.
    pub(super) fn seal_one_shot<K: Keys, C: Suite>(
        &mut self,
        now: Instant,
        config: &Settings,
        me: &Me<'_, K>,
        scratch: &mut [u8],
        request: SealRequest,
        mut offer: Option<Sid>,
    ) -> Result<Sealed, Refusal> {
        let gone = Refusal::Misuse(Misuse::UnknownId);
        let contact = self.contacts.get_mut(request.contact).ok_or(gone)?;
        let mut to = sealed_to(me.keys, contact, &request).map_err(|_| gone)?;
        let pair_key = request.pair_key.get().and_then(Option::as_ref);
        if let Some(pair_key) = pair_key {
            to.ss = pair_key.mix::<C>(&to.ss).map_err(|_| gone)?;
        }
        let sealing = pair_key.map_or(Sealing::Classical, |key| Sealing::UnderKey(key.serial));
        let (recipient, handle) = (contact.key, contact.handle);
        let head = request.head(Kind::Seal, handle);
        let noise_at = seal_noise_at(head.flags);
        let payload_at = noise_at + noise::PAYLOAD1_AT;
        let payload = SealPayload {
            sign: me.public.sign_bit(),
            sid: offer,
            terms: own_terms(config),
            content: &[],
        };
        let content_at = payload_at + payload.head_len();
        let len = content_at + request.content_len + TAG_LEN;
        let too_long = too_long(scratch.len(), content_at + TAG_LEN);
        if len > scratch.len() {
            return Err(too_long);
        }
        scratch.copy_within(..request.content_len, content_at);
        request
            .cover
            .put_mark(pair_key.is_some(), scratch.get_mut(content_at));
        let space = scratch.get_mut(payload_at..).ok_or(too_long)?;
        payload.emit_head(space).map_err(|_| too_long)?;
        emit_seal_head(scratch, &head, to.kid).map_err(|_| too_long)?;
        let prologue = crypto::seal_prologue(
            Kind::Seal.vt(),
            head.flags.byte(),
            request.expiry,
            to.kid,
            &recipient,
        );
        let mut e = [0; 32];
        self.state.rng.fill(&mut e);
        let plaintext = scratch.get(payload_at..len - TAG_LEN).ok_or(too_long)?;
        e = crypto::hedged_ephemeral::<C>(&e, &prologue, plaintext);
        let is_to_owner = config.is_owner(&recipient);
        let mut bind = |ck: &[u8; 32], payload: &mut [u8]| {
            if offer.is_some() {
                offer = self.binding_sid::<C>(ck, 0, is_to_owner);
                if let (Some(sid), Some([_pflags, slot @ ..])) =
                    (offer, payload.first_chunk_mut::<{ 1 + Sid::LEN }>())
                {
                    *slot = sid.0;
                }
            }
        };
        let buf = scratch.get_mut(noise_at..len).ok_or(too_long)?;
        let written = noise::write1_with::<C>(buf, &prologue, &e, me.x, &to.ss, &to.key, &mut bind)
            .map_err(|_| gone)?;
        zeroize::Zeroize::zeroize(&mut e);
        let secret = crypto::ack_secret_seal::<C>(written.initiator.ck());
        let commit = crypto::commit::<C>(request.expiry, &handle, &secret);
        set_commit(scratch, Kind::Seal, Commit(commit)).map_err(|_| too_long)?;
        let id = message_id(scratch.get(..len).ok_or(too_long)?).ok_or(too_long)?;
        if let Some(sid) = offer {
            let pending = Offered {
                reference: id.reference(),
                sid,
                contact: request.contact,
                initiator: written.initiator,
                is_hybrid: IfHeap::new(pair_key.is_some()),
                expiry: request.expiry,
                created: now,
            };
            if self.pending.insert(pending).is_ok()
                && let Some(contact) = self.contacts.get_mut(request.contact)
            {
                contact.pending += 1;
            }
        }
        Ok(Sealed {
            len,
            id,
            secret: Secret(secret),
            recover: Recover::Seal(written.reopen),
            session: None,
            persist: false,
            cover: request.cover.with(sealing),
        })
    }

    /// The contact's limit on envelope length, if known, capped at our own.
    pub(crate) fn accepts(&self, at: ContactRef, config: &Settings) -> Option<usize> {
        let sid = self.contacts.get(at)?.send?;
        let session = self.sessions.get(self.sessions.find(&sid.0)?)?;
        Some((session.peer.max_envelope.bytes()).min(config.max_envelope) as usize)
    }

    /// Whether a 0-RTT message may offer a session. Pending handshakes are limited per peer. Spec
    /// SES-11.
    pub(crate) fn may_offer(&self, config: &Settings, contact: ContactRef) -> bool {
        let most = match config.profile {
            crate::config::Profile::Leaf | crate::config::Profile::Relay => 1,
            crate::config::Profile::Full => 4,
        };
        self.contacts
            .get(contact)
            .is_some_and(|contact| contact.pending < most)
    }
}

#[inline(always)]
fn fits(session: &super::Session, content_len: usize) -> bool {
    let trailer = usize::from(CAN_OWN_DEVICES && session.has_deadlines) * TRAILER_LEN;
    content_len + trailer + 29 + TAG_LEN <= session.peer.max_envelope.bytes() as usize
}

pub(crate) fn is_for_application(content: &[u8]) -> bool {
    ContentHead::parse(content).is_ok_and(|(head, _)| head.kind == ContentKind::Bytes)
        || port_header(content).is_some()
}

#[inline(always)]
fn port_header(content: &[u8]) -> Option<PortHeader> {
    let port = cfg!(feature = "heap").then(|| PortContent::parse(content))??;
    port.ok().map(|port| port.header)
}

/// Chooses the key for a 0-RTT message: a valid prekey, or else the identity key, whose agreement
/// is cached.
fn sealed_to<K: Keys>(
    keys: &K,
    contact: &mut super::Contact,
    request: &SealRequest,
) -> Result<SealedTo, WeakKey> {
    #[cfg(feature = "open")]
    if let Some(prekey) = request.prekey
        && let Ok(ss) = keys.agree(&XPublic(prekey.key))
    {
        let (kid, key) = (prekey.kid, XPublic(prekey.key));
        return Ok(SealedTo { kid, key, ss });
    }
    #[cfg(not(feature = "open"))]
    let _no_prekeys = request;
    let key = contact.x();
    let ss = match &contact.ss {
        Some(ss) => ss.clone(),
        None => contact.ss.insert(keys.agree(&key)?).clone(),
    };
    Ok(SealedTo { kid: 0, key, ss })
}

fn too_long(scratch: usize, overhead: usize) -> Refusal {
    let max = u32::try_from(scratch.saturating_sub(overhead)).unwrap_or(u32::MAX);
    Refusal::Misuse(Misuse::TooLong { max })
}
