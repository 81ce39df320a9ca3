//! Decrypts envelopes. Spec: session, "Opening".
//!
//! The cheap checks come first, then authentication, then the commitment. Only then does any state
//! change.

use core::ops::Range;

use super::keys::{Located, Unusable};
use super::{Contact, ContactRef, Me, Tables};
use crate::config::Settings;
use crate::crypto::noise::{NoiseError, PAYLOAD1_AT, Read1};
use crate::crypto::{self, Suite, TAG_LEN};
use crate::error::DropReason;
use crate::identity::{Keys, PublicKey};
use crate::time::Instant;
use crate::wire::{
    Commit, Head, KID_AT, Kind, Reference, SealPayload, Secret, Sid, data_sealed_at, seal_noise_at,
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

impl Tables<'_> {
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
        // Only the agreement between identity keys is cached.
        let known = claimed.filter(|_| kid == 0);
        let known = known.and_then(|key| self.contact_of_either_sign(key));
        let ss = match known
            .and_then(|at| self.contacts.get(at))
            .and_then(|c| c.ss.clone())
        {
            Some(ss) => ss,
            None => me.keys.agree(&sender_x).map_err(|_| DropReason::WeakKey)?,
        };
        let responder = first.finish::<C>(&ss, buf).map_err(noise_drop)?;
        let secret = crypto::ack_secret_seal::<C>(responder.ck());
        if let Some(Commit(commit)) = commit
            && !crypto::verify_proof::<C>(&commit, head.expiry, &me.handle, &secret)
        {
            return Err(DropReason::BadCommit);
        }

        let payload_at = noise_at + PAYLOAD1_AT;
        let end = bytes
            .len()
            .checked_sub(TAG_LEN)
            .ok_or(DropReason::Truncated)?;
        let inner = bytes.get(payload_at..end).ok_or(DropReason::BadContent)?;
        let payload = SealPayload::parse(inner)?;
        let (sign, offered, terms) = (payload.sign, payload.sid, payload.terms);
        let content_at = payload_at + payload.head_len();
        let sender = claimed.ok_or(DropReason::WeakKey)?.with_sign(sign);
        if sender == *me.public {
            return Err(DropReason::BadContent);
        }
        let contact = self
            .contacts
            .obtain(&sender, Some(sender_x), false, evicted)
            .map_err(|_| DropReason::ContactsFull)?;
        if let Some(entry) = self.contacts.get_mut(contact).filter(|_| kid == 0) {
            entry.ss.get_or_insert(ss);
        }
        let answer = match offered {
            Some(sid) => self.answer::<C>(
                me.public,
                now,
                config,
                contact,
                &responder,
                super::handshake::Offer {
                    sid,
                    peer: terms,
                    reference,
                    expiry: head.expiry,
                },
            ),
            None => None,
        };
        Ok(Decrypted {
            contact,
            content: content_at..end,
            secret: Secret(secret),
            answer,
        })
    }

    /// Finds the contact with this key under either sign. Both have the same X25519 form.
    fn contact_of_either_sign(&self, key: PublicKey) -> Option<ContactRef> {
        [false, true]
            .into_iter()
            .find_map(|sign| self.contacts.find(&key.with_sign(sign)))
    }

    /// Decrypts a session message in place. Spec ENV-20, SES-26.
    #[expect(
        clippy::too_many_arguments,
        reason = "an envelope's parts, parsed once by the caller"
    )]
    pub(crate) fn decrypt_data<K: Keys, C: Suite>(
        &mut self,
        now: Instant,
        me: &Me<'_, K>,
        bytes: &mut [u8],
        head: &Head,
        sid: Sid,
        n16: u16,
        commit: Option<Commit>,
        room: bool,
    ) -> Result<DecryptedData, DataRefused> {
        let idx = self
            .sessions
            .find(&sid.0)
            .ok_or(DropReason::UnknownSession)?;
        let session = self
            .sessions
            .get_mut(idx)
            .ok_or(DropReason::UnknownSession)?;
        let dir = session.dir_in();
        let root = session.ack_root.as_bytes();
        // Whether the envelope belongs to this session. Its sender may have answered our 0-RTT
        // message twice across a restart, and be using the other session. Spec SES-31.
        let proven = |secret: &[u8; 16]| {
            commit.is_some_and(|Commit(commit)| {
                crypto::verify_proof::<C>(&commit, head.expiry, &me.handle, secret)
            })
        };
        let (n, key) = match session.rx.locate::<C>(n16) {
            Ok(Located { n, key }) => (n, key),
            Err(Unusable::Replay(n)) => {
                let secret = crypto::ack_secret_data::<C>(root, dir, n);
                let proven = proven(&secret);
                if commit.is_some() && !proven {
                    return Err(DropReason::UnknownSession.into());
                }
                return Err(DataRefused::Again {
                    contact: session.contact,
                    secret: proven.then_some(Secret(secret)),
                });
            }
            Err(unusable) => return Err(unusable.reason().into()),
        };
        if !room {
            return Err(DropReason::InboxFull.into());
        }
        let at = data_sealed_at(head.flags);
        let end = bytes
            .len()
            .checked_sub(TAG_LEN)
            .ok_or(DropReason::Truncated)?;
        let aad = crypto::data_aad(
            Kind::Data.vt(),
            head.flags.byte(),
            head.expiry,
            me.public,
            &sid.0,
            n,
            commit.as_ref().map(|commit| &commit.0),
        );
        let (front, tag) = bytes
            .split_at_mut_checked(end)
            .ok_or(DropReason::Truncated)?;
        let tag: &[u8; TAG_LEN] = (&*tag).try_into().map_err(|_| DropReason::Truncated)?;
        let body = front.get_mut(at..).ok_or(DropReason::Truncated)?;
        let value = crypto::ack_secret_data::<C>(root, dir, n);
        let foreign = commit.is_some() && !proven(&value);
        let unused = session.rx.highest().is_none();
        C::aead_open(key.as_bytes(), u64::from(n), aad.as_bytes(), body, tag).map_err(|_| {
            if unused || foreign {
                DropReason::UnknownSession
            } else {
                DropReason::BadTag
            }
        })?;
        if foreign {
            return Err(DropReason::BadCommit.into());
        }
        let secret = commit.map(|_| Secret(value));
        if !session.rx.commit::<C>(n, now) {
            return Err(DropReason::Replay.into());
        }
        let confirmed = !session.confirmed;
        session.confirmed = true;
        session.resp = super::CachedResp::NONE;
        Ok(DecryptedData {
            contact: session.contact,
            content: at..end,
            secret,
            sid,
            confirmed,
        })
    }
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
