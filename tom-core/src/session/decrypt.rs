//! Decrypts envelopes. Spec: session, "Opening".
//!
//! The cheap checks come first, then authentication, then the commitment. Only then does any state
//! change.

use core::ops::Range;

use super::handshake::Offer;
use super::keys::{Located, Unusable};
use super::{Contact, ContactRef, Me, PairKeys, Recover, Session, Sessions, take_mark};
use crate::api::ports::Admission;
use crate::config::Settings;
use crate::crypto::noise::{NoiseError, PAYLOAD1_AT, Read1};
use crate::crypto::{self, Suite, TAG_LEN};
use crate::error::DropReason;
use crate::flow::IfHeap;
use crate::identity::{Keys, PublicKey, SharedSecret, XPublic};
use crate::time::Instant;
use crate::wire::{
    Commit, ContentHead, ContentKind, Handle, Head, KID_AT, Kind, Reference, SealPayload, Secret,
    Sid, data_sealed_at, seal_noise_at,
};

/// A decrypted 0-RTT message.
#[derive(Debug)]
pub(crate) struct Decrypted {
    pub(crate) contact: ContactRef,
    /// The content's range in the envelope.
    pub(crate) content: Range<usize>,
    pub(crate) secret: Secret,
    /// The session created for it, whose RESP is due.
    pub(crate) answer: Option<Sid>,
    /// No table that others have filled may keep it out. Spec DEV-29.
    pub(crate) is_from_recovery_key: bool,
    pub(crate) is_hybrid: IfHeap<bool>,
    /// Whether the earlier envelopes of its message were hybrid too.
    pub(crate) was_always_hybrid: IfHeap<bool>,
}

/// A decrypted session message.
#[derive(Debug)]
pub(crate) struct DecryptedData {
    pub(crate) contact: ContactRef,
    pub(crate) content: Range<usize>,
    pub(crate) secret: Option<Secret>,
    pub(crate) sid: Sid,
    /// Whether this message was the first to show that the peer has our RESP.
    pub(crate) confirmed: bool,
    /// It is a command from the owner's records, and a later one has run. Spec DEV-28.
    pub(crate) is_overtaken: bool,
    pub(crate) was_always_hybrid: IfHeap<bool>,
}

/// Why a session message gave no plaintext.
#[derive(Debug)]
pub(crate) enum DataRefused {
    Drop(DropReason),
    /// This or another envelope already spent the counter. `secret` is the counter's ACK secret.
    Again {
        contact: ContactRef,
        secret: Option<Secret>,
    },
}

impl From<DropReason> for DataRefused {
    fn from(reason: DropReason) -> Self {
        Self::Drop(reason)
    }
}

impl Sessions<'_> {
    /// Decrypts a 0-RTT message in place. Creates the session that it offers, if that is allowed.
    /// Spec ENV-10, ENV-20, SES-3, SES-10.
    ///
    /// A drop leaves the tables unchanged, except that a contact may cache a key agreement.
    #[expect(
        clippy::too_many_arguments,
        reason = "an envelope's parts, parsed once by the caller"
    )]
    pub(crate) fn decrypt_seal<K: Keys, C: Suite>(
        &mut self,
        now: Instant,
        config: &Settings,
        me: &Me<'_, K>,
        bytes: &mut [u8],
        head: &Head,
        reference: Reference,
        admission: Option<&dyn Admission>,
        mut pair_keys: impl PairKeys,
        evicted: &mut Option<Contact>,
    ) -> Result<Decrypted, DropReason> {
        let noise_at = seal_noise_at(head.flags);
        let kid = *bytes.get(KID_AT).ok_or(DropReason::Truncated)?;
        // With prekeys, the caller has already selected this key and put it in `me`.
        #[cfg(not(feature = "open"))]
        if kid != 0 {
            return Err(DropReason::UnknownKid);
        }
        let commit = seal_commit(bytes, head);
        let prologue = crypto::seal_prologue(
            Kind::Seal.vt(),
            head.flags.byte(),
            head.expiry,
            kid,
            me.public,
        );
        let buf = bytes.get_mut(noise_at..).ok_or(DropReason::Truncated)?;
        let first = Read1::start::<C>(me.keys, me.x, &prologue, buf).map_err(noise_drop)?;
        let sender_x = *first.sender_x();
        // One curve operation serves all that follows. An invalid key is rejected only after the
        // tag check, which decides the drop reason.
        let claimed = PublicKey::from_x(&sender_x, false).ok();
        let ss = self.agreement(me.keys, claimed.filter(|_| kid == 0), &sender_x)?;
        let finished = pair_keys.finish::<C>(first, claimed, &ss, buf);
        let (responder, is_hybrid) = finished.map_err(noise_drop)?;
        let secret = crypto::ack_secret_seal::<C>(responder.ck());
        if let Some(Commit(commit)) = commit
            && !crypto::verify_proof::<C>(&commit, head.expiry, &me.handle, &secret)
        {
            return Err(DropReason::BadCommit);
        }

        let (payload, content) = seal_payload(bytes, noise_at)?;
        let sign = payload.sign;
        let sender = claimed.ok_or(DropReason::WeakKey)?.with_sign(sign);
        if sender == *me.public {
            return Err(DropReason::BadContent);
        }
        // A RESP would show that this node is there. Spec PRT-14, DEV-7.
        if config.shuts_out(&sender) || admission.is_some_and(|it| it.is_blocked(&sender)) {
            return Err(DropReason::UnknownContent);
        }
        let is_from_recovery_key = config.is_recovery_key(&sender);
        let contact = self
            .contacts
            .obtain(&sender, Some(sender_x), is_from_recovery_key, evicted)
            .map_err(|_| DropReason::ContactsFull)?;
        if let Some(entry) = self.contacts.get_mut(contact).filter(|_| kid == 0) {
            entry.ss.get_or_insert(ss);
        }
        let answer = payload.sid.and_then(|sid| {
            let offer = Offer {
                sid,
                peer: payload.terms,
                reference,
                expiry: head.expiry,
                explicit: bytes.get(content.clone()).is_some_and(is_empty_pad),
                is_hybrid,
            };
            self.answer::<C>(me.public, now, config, contact, &responder, offer)
        });
        Ok(Decrypted {
            was_always_hybrid: take_mark(is_hybrid, bytes.get_mut(content.start)),
            contact,
            content,
            secret: Secret(secret),
            answer,
            is_from_recovery_key,
            is_hybrid,
        })
    }

    /// The static-static agreement with a sender. Only that of two identity keys is cached, so
    /// `sender` is `None` for a message to a prekey.
    #[cfg_attr(not(feature = "heap"), inline(never))]
    fn agreement(
        &self,
        keys: &impl Keys,
        sender: Option<PublicKey>,
        x: &XPublic,
    ) -> Result<SharedSecret, DropReason> {
        let known = sender.and_then(|key| self.contact_of_either_sign(key));
        match known.and_then(|at| self.contacts.get(at)?.ss.clone()) {
            Some(ss) => Ok(ss),
            None => keys.agree(x).map_err(|_| DropReason::WeakKey),
        }
    }

    /// Finds the contact with this key under either sign. Both have the same X25519 form.
    fn contact_of_either_sign(&self, key: PublicKey) -> Option<ContactRef> {
        [false, true]
            .into_iter()
            .find_map(|sign| self.contacts.find(&key.with_sign(sign)))
    }

    /// Decrypts a session message in place. If `admit` refuses its content, its counter is not spent. Spec ENV-20, SES-26,
    /// PRT-6.
    #[expect(
        clippy::too_many_arguments,
        reason = "an envelope's parts, parsed once by the caller"
    )]
    pub(crate) fn decrypt_data<K: Keys, C: Suite>(
        &mut self,
        now: Instant,
        clock: &crate::clock::Clock,
        config: &Settings,
        me: &Me<'_, K>,
        bytes: &mut [u8],
        head: &Head,
        sid: Sid,
        n16: u16,
        commit: Option<Commit>,
        room: bool,
        admit: impl FnOnce(&mut super::Contacts<'_>, &Session, &[u8]) -> Result<(), DropReason>,
    ) -> Result<DecryptedData, DataRefused> {
        let idx = self.sessions.find(&sid.0);
        let session = idx.and_then(|idx| self.sessions.get_mut(idx));
        let session = session.ok_or(DropReason::UnknownSession)?;
        let at = data_sealed_at(head.flags);
        let sealed = bytes.get(at..).ok_or(DropReason::Truncated)?;
        let (n, key) = match session.rx.locate::<C>(n16) {
            Ok(Located { n, key }) => (n, key),
            Err(Unusable::Replay(n)) => {
                let (secret, proven) =
                    ack_secret::<C>(session, n, sealed, commit, head, &me.handle);
                if commit.is_some() && !proven {
                    return Err(DropReason::UnknownSession.into());
                }
                let (contact, secret) = (session.contact, proven.then_some(secret));
                return Err(DataRefused::Again { contact, secret });
            }
            Err(unusable) => return Err(unusable.reason().into()),
        };
        if !room {
            return Err(DropReason::InboxFull.into());
        }
        let (secret, proven) = ack_secret::<C>(session, n, sealed, commit, head, &me.handle);
        let aad = crypto::data_aad(
            Kind::Data.vt(),
            head.flags.byte(),
            head.expiry,
            me.public,
            &sid.0,
            n,
            None,
        );
        let (front, tag) = bytes.split_last_chunk_mut().ok_or(DropReason::Truncated)?;
        let body = front.get_mut(at..).ok_or(DropReason::Truncated)?;
        C::aead_open(key.as_bytes(), u64::from(n), aad.as_bytes(), body, tag)
            .map_err(|_| DropReason::BadTag)?;
        if commit.is_some() && !proven {
            return Err(DropReason::BadCommit.into());
        }
        let was_always_hybrid = take_mark(session.is_hybrid, body.first_mut());
        admit(&mut self.contacts, session, body)?;
        let contact = session.contact;
        let (mut len, mut is_overtaken) = (body.len(), false);
        if self.contacts.is_owner(config, contact) {
            let expires = clock.when(head.expiry.into()).unwrap_or(now);
            let last = &mut self.state.last_command;
            // That reason makes the owner begin a new session.
            (len, is_overtaken) =
                (last.take(now, expires, config, session, n, body)).ok_or(DropReason::TooOld)?;
        }
        if session.shows_reset(n)
            && let Some(device) = self.contacts.get_mut(contact)
            && device.send == Some(sid)
        {
            device.renew = true;
        }
        if !session.rx.commit::<C>(n, now) {
            return Err(DropReason::Replay.into());
        }
        let was_open = session.handshake.is_open();
        session.handshake = session.handshake.after_data();
        session.resp = super::CachedResp::NONE;
        Ok(DecryptedData {
            contact,
            content: at..at + len,
            secret: proven.then_some(secret),
            sid,
            was_always_hybrid,
            confirmed: !was_open,
            is_overtaken,
        })
    }

    /// Decrypts our own envelope in place, and returns the content's range.
    pub(crate) fn decrypt_own<C: Suite>(
        envelope: &mut [u8],
        recover: &Recover,
        recipient: &PublicKey,
    ) -> Option<Range<usize>> {
        if matches!(recover, Recover::Plain) {
            return Some(0..envelope.len());
        }
        let (head, _) = Head::parse(envelope).ok()?;
        match recover {
            Recover::Plain => None,
            Recover::Seal(key) => {
                let noise_at = seal_noise_at(head.flags);
                key.open::<C>(envelope.get_mut(noise_at..)?).ok()?;
                Some(seal_payload(envelope, noise_at).ok()?.1)
            }
            Recover::Data { key, n } => {
                let at = data_sealed_at(head.flags);
                let sid: [u8; 4] = envelope.get(15..19)?.try_into().ok()?;
                let commit: [u8; 8] = envelope.get(21..29)?.try_into().ok()?;
                let end = envelope.len().checked_sub(TAG_LEN)?;
                let (front, tag) = envelope.split_last_chunk_mut()?;
                let body = front.get_mut(at..)?;
                // A stored envelope may be from a session that was not bound, whose AAD ends with the commitment.
                let mut opens = |commit: Option<&[u8; 8]>| {
                    let aad = crypto::data_aad(
                        Kind::Data.vt(),
                        head.flags.byte(),
                        head.expiry,
                        recipient,
                        &sid,
                        *n,
                        commit,
                    );
                    C::aead_open(key.as_bytes(), u64::from(*n), aad.as_bytes(), body, tag).is_ok()
                };
                if !opens(None) && !opens(Some(&commit)) {
                    return None;
                }
                Some(at..end)
            }
        }
    }
}

/// Parses the payload of a decrypted SEAL. Also returns the content's range in the envelope.
fn seal_payload(
    bytes: &[u8],
    noise_at: usize,
) -> Result<(SealPayload<'_>, Range<usize>), DropReason> {
    let at = noise_at + PAYLOAD1_AT;
    let end = bytes
        .len()
        .checked_sub(TAG_LEN)
        .ok_or(DropReason::Truncated)?;
    let payload = SealPayload::parse(bytes.get(at..end).ok_or(DropReason::BadContent)?)?;
    let content = at + payload.head_len()..end;
    Ok((payload, content))
}

/// The ACK secret of received counter `n`, and whether the envelope commits to it.
///
/// Another commitment suggests another session: the sender may have answered our 0-RTT message
/// twice, across a restart. Spec SES-31.
fn ack_secret<C: Suite>(
    session: &Session,
    n: u32,
    sealed: &[u8],
    commit: Option<Commit>,
    head: &Head,
    me: &Handle,
) -> (Secret, bool) {
    let secret = session.ack_secret::<C>(session.dir_in(), n, sealed);
    let matches = |Commit(commit)| crypto::verify_proof::<C>(&commit, head.expiry, me, &secret);
    (Secret(secret), commit.is_some_and(matches))
}

fn seal_commit(bytes: &[u8], head: &Head) -> Option<Commit> {
    let commit = bytes.get(16..24)?.try_into().ok()?;
    head.flags.has_commit().then_some(Commit(commit))
}

fn noise_drop(error: NoiseError) -> DropReason {
    match error {
        NoiseError::Short => DropReason::Truncated,
        NoiseError::WeakKey => DropReason::WeakKey,
        NoiseError::BadTag => DropReason::BadSeal,
    }
}

fn is_empty_pad(content: &[u8]) -> bool {
    content.len() == 1
        && ContentHead::parse(content).is_ok_and(|(head, _)| head.kind == ContentKind::Pad)
}
